package io.coppice.rowformat.parse;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.BoolText;
import io.coppice.expression.parse.EnumNames;
import io.coppice.expression.parse.IpText;
import io.coppice.expression.parse.NumberParser;
import io.coppice.expression.parse.NumberParser.OutOfRange;
import io.coppice.expression.parse.NumberText;
import io.coppice.expression.parse.TextCursor;
import io.coppice.expression.parse.UuidText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.value.TimeParser;
import java.math.BigInteger;
import java.time.ZoneId;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;

/**
 * Puts the text of one scalar value into a vector. The text has no quotes and escapes. The parsers
 * are those of CAST, but a number, date or time that its type does not hold is refused, where
 * ClickHouse would wrap it round.
 *
 * <p>Confined to one thread.
 */
public abstract class LeafParser {
  private static final long FIRST_SECOND = -62_167_219_200L; // of the year 0
  private static final long LAST_SECOND = 253_402_300_799L; // of the year 9999
  private static final long MAX_SPAN = 3_599_999; // 999:59:59

  private LeafParser() {}

  /** Puts the value of the text [from, to) at row {@code row} of a vector being filled. */
  public abstract void text(byte[] bytes, int from, int to, FieldVector vector, int row);

  /** As {@link #text} for a bare number or word where the type's values stand in quotes. */
  void bare(byte[] bytes, int from, int to, FieldVector vector, int row) {
    text(bytes, from, to, vector, row);
  }

  /**
   * @param standard whether skipped and repeated times follow standard SQL
   */
  static LeafParser of(DataType type, ZoneId zone, TimeParser.DayOrder order, boolean standard) {
    Supplier<TimeParser> times =
        () -> {
          TimeParser parser = new TimeParser(type, zone, order, TimeParser.Loss.NONE);
          return standard ? parser.preferringLater() : parser;
        };
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, INTERVAL, UINT8, UINT16, UINT32, UINT64 ->
          new OfInteger(type);
      case INT128, INT256, UINT128, UINT256, DECIMAL -> new OfWideNumber(type);
      case FLOAT32, FLOAT64, BFLOAT16 -> new OfFloat((PlainType) type);
      case BOOL -> new OfBool();
      case STRING -> new OfString();
      case FIXED_STRING -> new OfFixedString(type.widthBytes());
      case ENUM -> new OfEnum((EnumType) type);
      case AGGREGATE -> new OfState(StateLayout.require((DataType.AggregateType) type));
      case DATE -> new OfTime(times.get(), 4, 0, 65_535, type);
      case DATE32 -> new OfTime(times.get(), 4, -25_567, 120_529, type);
      case DATE_TIME -> new OfTime(times.get(), 4, 0, 0xFFFFFFFFL, type);
      case DATE_TIME64 ->
          OfTime.ofSeconds(times.get(), FIRST_SECOND, LAST_SECOND, type.scale(), type);
      case TIME -> new OfTime(times.get(), 4, -MAX_SPAN, MAX_SPAN, type);
      case TIME64 -> OfTime.ofSeconds(times.get(), -MAX_SPAN - 1, MAX_SPAN, type.scale(), type);
      case UUID -> new OfUuid();
      case IPV4 -> new OfIpv4();
      case IPV6 -> new OfIpv6();
      case NOTHING,
          NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          TUPLE,
          MAP,
          ALIAS,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "values of type %s cannot be read from text; leave the column out, or give it another type",
              type.text());
    };
  }

  private static EngineException wrong(
      ErrorCode code, String expected, byte[] bytes, int from, int to) {
    String found = from == to ? "nothing" : "'" + TextCursor.shown(bytes, from, to) + "'";
    return new EngineException(code, "expected " + expected + ", found " + found);
  }

  static long at(FieldVector vector, int row, int width) {
    return Vectors.data(vector) + (long) row * width;
  }

  private static EngineException wrongNumber(
      NumberParser parser, DataType type, byte[] bytes, int from, int to) {
    if (!parser.outOfRange()) {
      String expected = type.isDecimal() ? "a decimal number" : "a whole number";
      return wrong(ErrorCode.CANNOT_PARSE_NUMBER, expected, bytes, from, to);
    }
    ErrorCode code =
        type.isDecimal()
            ? ErrorCode.ARGUMENT_OUT_OF_BOUND
            : ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE;
    return wrong(code, "a number of " + type.text(), bytes, from, to);
  }

  private static void put(long value, int width, FieldVector vector, int row) {
    long at = at(vector, row, width);
    switch (width) {
      case 1 -> Memory.putByte(at, (byte) value);
      case 2 -> Memory.putShort(at, (short) value);
      case 4 -> Memory.putInt(at, (int) value);
      default -> Memory.putLong(at, value);
    }
  }

  private static final class OfInteger extends LeafParser {
    private final DataType type;
    private final int width;
    private final NumberParser parser;

    OfInteger(DataType type) {
      this.type = type;
      this.width = type.widthBytes();
      this.parser = new NumberParser(type, OutOfRange.REFUSE);
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (!parser.readInteger(bytes, from, to)) {
        throw wrongNumber(parser, type, bytes, from, to);
      }
      put(parser.low(), width, vector, row);
    }
  }

  /** Decimals and wide integers, which have 16 or 32 bytes in a vector. */
  private static final class OfWideNumber extends LeafParser {
    private final DataType type;
    private final boolean decimal;
    private final int width;
    private final NumberParser parser;

    OfWideNumber(DataType type) {
      this.type = type;
      this.decimal = type.isDecimal();
      this.width = Math.max(16, type.widthBytes());
      this.parser = new NumberParser(type, OutOfRange.REFUSE);
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (!(decimal
          ? parser.readDecimal(bytes, from, to)
          : parser.readWideInteger(bytes, from, to))) {
        throw wrongNumber(parser, type, bytes, from, to);
      }
      long at = at(vector, row, width);
      Memory.putLong(at, parser.word(0));
      Memory.putLong(at + 8, parser.word(1));
      if (width > 16) {
        Memory.putLong(at + 16, parser.word(2));
        Memory.putLong(at + 24, parser.word(3));
      }
    }
  }

  private static final class OfFloat extends LeafParser {
    private final int width;

    OfFloat(PlainType type) {
      this.width = type.widthBytes();
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      double value = NumberText.floating(bytes, from, to, width < 8);
      if (Double.isNaN(value)) {
        value = NumberText.named(bytes, from, to);
        if (value == 0) {
          throw wrong(ErrorCode.CANNOT_PARSE_NUMBER, "a number", bytes, from, to);
        }
      }
      // A BFloat16 is the upper half of a Float32.
      long bits =
          width == 8
              ? Double.doubleToRawLongBits(value)
              : Float.floatToRawIntBits((float) value) >>> (32 - 8 * width);
      put(bits, width, vector, row);
    }
  }

  private static final class OfBool extends LeafParser {
    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      int value = BoolText.read(bytes, from, to);
      if (value < 0) {
        throw wrong(ErrorCode.CANNOT_PARSE_BOOL, "true or false", bytes, from, to);
      }
      BitVectorHelper.setValidityBit(vector.getDataBuffer(), row, value);
    }
  }

  /** The bytes of one whole state. */
  private static final class OfState extends OfString {
    private final StateLayout layout;

    OfState(StateLayout layout) {
      this.layout = layout;
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      layout.check(bytes, from, to);
      super.text(bytes, from, to, vector, row);
    }
  }

  private static class OfString extends LeafParser {

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      BaseVariableWidthVector strings = (BaseVariableWidthVector) vector;
      long offsets = Vectors.offsets(strings) + row * 4L;
      int start = row == 0 ? 0 : Memory.getInt(offsets);
      int size = to - from;
      if ((long) start + size > Math.min(Vectors.MOST_BYTES, strings.getDataBuffer().capacity())) {
        Vectors.reserveBytes(strings, (long) start + size, vector.getName());
      }
      Memory.copy(bytes, from, Vectors.data(strings) + start, size);
      if (row == 0) {
        Memory.putInt(offsets, 0);
      }
      Memory.putInt(offsets + 4, start + size);
    }
  }

  private static final class OfFixedString extends LeafParser {
    private final int size;

    OfFixedString(int size) {
      this.size = size;
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (to - from > size) {
        throw wrong(ErrorCode.TOO_LARGE_STRING_SIZE, "at most " + size + " bytes", bytes, from, to);
      }
      long at = at(vector, row, size);
      Memory.copy(bytes, from, at, to - from);
      Memory.fill(at + (to - from), size - (to - from), (byte) 0);
    }
  }

  /** The name of an element, or else its number. */
  private static final class OfEnum extends LeafParser {
    private final EnumType type;
    private final EnumNames names;
    private final NumberParser numbers = new NumberParser(PlainType.INT16, OutOfRange.REFUSE);

    /** Whether an element has the value of another as its name. */
    private final boolean ambiguous;

    OfEnum(EnumType type) {
      this.type = type;
      this.names = new EnumNames(type);
      this.ambiguous =
          type.entries().stream()
              .filter(one -> one.name().matches("-?\\d{1,5}"))
              .anyMatch(
                  one ->
                      Integer.parseInt(one.name()) != one.value()
                          && names.has(Integer.parseInt(one.name())));
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      Integer value = names.valueOf(bytes, from, to);
      if (value == null && !(numbers.readInteger(bytes, from, to) && names.has(numbers.low()))) {
        String all = type.text();
        String shown = all.length() > 200 ? all.substring(0, 200) + "…" : all;
        throw wrong(ErrorCode.UNKNOWN_ELEMENT_OF_ENUM, "an element of " + shown, bytes, from, to);
      }
      put(value != null ? value : numbers.low(), type.widthBytes(), vector, row);
    }

    /** A number without quotes is an element's value. It is a name only if no name is ambiguous. */
    @Override
    void bare(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (numbers.readInteger(bytes, from, to) && names.has(numbers.low())) {
        put(numbers.low(), type.widthBytes(), vector, row);
      } else if (ambiguous) {
        throw wrong(
            ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
            "a value of the enum, or a name in quotes",
            bytes,
            from,
            to);
      } else {
        text(bytes, from, to, vector, row);
      }
    }
  }

  /** Dates and times: text in quotes, or the bare number that is stored. */
  private static final class OfTime extends LeafParser {
    private final NumberParser numbers = new NumberParser(PlainType.INT64, OutOfRange.REFUSE);
    private final TimeParser parser;
    private final int width;
    private final long min;
    private final long max;
    private final DataType type;

    OfTime(TimeParser parser, int width, long min, long max, DataType type) {
      this.parser = parser;
      this.width = width;
      this.min = min;
      this.max = max;
      this.type = type;
    }

    /** For ticks from the start of one second to the end of another, as far as 64 bits go. */
    static OfTime ofSeconds(TimeParser parser, long first, long last, int scale, DataType type) {
      BigInteger perSecond = BigInteger.TEN.pow(scale);
      BigInteger min = BigInteger.valueOf(first).multiply(perSecond);
      BigInteger max = BigInteger.valueOf(last + 1).multiply(perSecond).subtract(BigInteger.ONE);
      return new OfTime(
          parser,
          8,
          min.max(BigInteger.valueOf(Long.MIN_VALUE)).longValue(),
          max.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue(),
          type);
    }

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      put(parser.parse(bytes, from, to), width, vector, row);
    }

    @Override
    void bare(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (!numbers.readInteger(bytes, from, to)) {
        throw wrong(ErrorCode.CANNOT_PARSE_NUMBER, "a whole number", bytes, from, to);
      }
      long value = numbers.low();
      if (value < min || value > max) {
        throw wrong(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "a number from " + min + " to " + max + " for " + type.text(),
            bytes,
            from,
            to);
      }
      put(value, width, vector, row);
    }
  }

  private static final class OfUuid extends LeafParser {
    private final UuidText id = new UuidText();

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (!id.read(bytes, from, to)) {
        throw wrong(ErrorCode.CANNOT_PARSE_UUID, "a UUID", bytes, from, to);
      }
      long at = at(vector, row, 16);
      Memory.putLong(at, id.high);
      Memory.putLong(at + 8, id.low);
    }
  }

  private static final class OfIpv4 extends LeafParser {

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      long address = IpText.readIpv4(bytes, from, to);
      if (address < 0) {
        throw wrong(ErrorCode.CANNOT_PARSE_IPV4, "an IPv4 address", bytes, from, to);
      }
      Memory.putInt(at(vector, row, 4), (int) address);
    }
  }

  private static final class OfIpv6 extends LeafParser {
    private final IpText address = new IpText();

    @Override
    public void text(byte[] bytes, int from, int to, FieldVector vector, int row) {
      if (!address.read(bytes, from, to)) {
        throw wrong(ErrorCode.CANNOT_PARSE_IPV6, "an IPv6 address", bytes, from, to);
      }
      long at = at(vector, row, 16);
      Memory.putLong(at, Long.reverseBytes(address.high));
      Memory.putLong(at + 8, Long.reverseBytes(address.low));
    }
  }
}
