package io.coppice.expression.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.EnumNames;
import io.coppice.expression.parse.IpText;
import io.coppice.expression.parse.NumberParser;
import io.coppice.expression.parse.NumberParser.OutOfRange;
import io.coppice.expression.parse.NumberText;
import io.coppice.expression.parse.UuidText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Slices;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.TimeParser;
import java.math.BigInteger;

/**
 * Reads the values of a typed path that contain no others. Numbers may stand in quotes, and a
 * String takes any value as its text. Unlike 26.7, an integer type refuses a fraction. Confined to
 * one thread.
 */
final class TypedScalar extends TypedValue {

  private final int width;
  private final TimeParser times;
  private final EnumNames names;
  private final NumberParser decimals;
  private final UuidText id = new UuidText();
  private final IpText address = new IpText();
  private boolean refused;

  TypedScalar(DataType type, JsonContext context) {
    super(type, context);
    width = type.widthBytes();
    times =
        type.isDateOrInstant() || type.isTimeOrTime64()
            ? new TimeParser(type, context.zone, context.options.dayOrder(), TimeParser.Loss.NONE)
                .lenient(() -> refused = true)
            : null;
    names = type instanceof EnumType elements ? new EnumNames(elements) : null;
    decimals = type.isDecimal() ? new NumberParser(type, OutOfRange.REFUSE) : null;
  }

  private static void putZeros(int count, TextBytes out) {
    for (int left = count; left > 0; left -= Long.BYTES) {
      out.putWord(0, Math.min(left, Long.BYTES));
    }
  }

  @Override
  boolean read(int c, int depth, TextBytes out) {
    if (c == '"') {
      in.string();
    } else if (type.isStringOrFixedString()) {
      asText(depth);
    } else if (c == '{' || c == '[') {
      return false;
    } else if (c == 't' || c == 'f') {
      in.word();
      if (type == PlainType.BOOL) {
        out.put(c == 't' ? 1 : 0);
        return true;
      }
      return (type.isInteger() || type.isFloat())
          && put(new byte[] {(byte) (c == 't' ? '1' : '0')}, 0, 1, false, out);
    } else {
      int from = in.at;
      if (width > Long.BYTES && in.skipInteger()) {
        return put(in.bytes, from, in.at, false, out);
      }
      JsonScanner.Kind kind = in.number();
      return kind == JsonScanner.Kind.INT64 && type.isNativeInteger()
          ? putInteger(in.number, out)
          : put(in.bytes, from, in.at, false, out);
    }
    return put(in.text, in.textFrom, in.textTo, true, out);
  }

  /** Makes the text of the next value, without blanks, the string that was read last. */
  private void asText(int depth) {
    int from = in.at;
    in.skip(depth);
    TextBytes compact = new TextBytes();
    JsonPrinter.appendJson(new JsonScanner(in.bytes), Slices.of(from, in.at), compact);
    in.text =
        new String(compact.array(), 0, compact.size(), ISO_8859_1)
            .replace("/", "\\/")
            .getBytes(ISO_8859_1);
    in.textFrom = 0;
    in.textTo = in.text.length;
  }

  private boolean put(byte[] text, int from, int to, boolean quoted, TextBytes out) {
    return switch (type.kind()) {
      case STRING -> {
        out.putVarUInt(to - from);
        out.put(text, from, to - from);
        yield true;
      }
      case FIXED_STRING -> {
        out.put(text, from, to - from);
        putZeros(width - (to - from), out);
        yield to - from <= width;
      }
      case INT8,
          INT16,
          INT32,
          INT64,
          INT128,
          INT256,
          UINT8,
          UINT16,
          UINT32,
          UINT64,
          UINT128,
          UINT256 -> {
        BigInteger value = NumberText.scaled(text, from, to, 0, true);
        yield value != null
            && (type.isSignedInteger()
                ? value.bitLength() < 8 * width
                : value.signum() >= 0 && value.bitLength() <= 8 * width)
            && putWide(value, out);
      }
      case BOOL -> {
        BigInteger value = NumberText.scaled(text, from, to, 0, true);
        out.put(value == null ? 0 : value.signum());
        yield value != null && value.signum() >= 0 && value.bitLength() <= 8;
      }
      case DECIMAL -> {
        boolean valid = decimals.readDecimal(text, from, to);
        for (int word = 0; word * Long.BYTES < width; word++) {
          out.putWord(decimals.word(word), Math.min(width, Long.BYTES));
        }
        yield valid;
      }
      case FLOAT32, FLOAT64, BFLOAT16 -> putFloat(text, from, to, out);
      case DATE, DATE32, DATE_TIME, DATE_TIME64, TIME, TIME64 ->
          quoted ? putTime(text, from, to, out) : putTicks(text, from, to, out);
      case ENUM -> putElement(text, from, to, quoted, out);
      case UUID -> {
        boolean valid = quoted && id.read(text, from, to);
        out.putWord(id.high, Long.BYTES);
        out.putWord(id.low, Long.BYTES);
        yield valid;
      }
      case IPV4 -> {
        long value = quoted ? IpText.readIpv4(text, from, to) : -1;
        out.putWord(value, width);
        yield value >= 0;
      }
      case IPV6 -> {
        boolean valid = quoted && address.read(text, from, to);
        out.putWord(Long.reverseBytes(address.high), Long.BYTES);
        out.putWord(Long.reverseBytes(address.low), Long.BYTES);
        yield valid;
      }
      case NOTHING -> false;
      case INTERVAL,
          AGGREGATE,
          NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          TUPLE,
          MAP,
          ALIAS,
          VARIANT,
          DYNAMIC,
          JSON,
          OPAQUE ->
          throw EngineException.of(
              ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
              "a path of type %s cannot be read from JSON; declare another type for that"
                  + " path in the JSON type",
              type.text());
    };
  }

  private boolean putInteger(long value, TextBytes out) {
    out.putWord(value, width);
    int spare = Long.SIZE - 8 * width;
    return type.isSignedInteger()
        ? value << spare >> spare == value
        : value >= 0 && value << spare >>> spare == value;
  }

  private boolean putWide(BigInteger value, TextBytes out) {
    for (int done = 0; done < width; done += Long.BYTES) {
      out.putWord(value.shiftRight(8 * done).longValue(), Math.min(width, Long.BYTES));
    }
    return true;
  }

  private boolean putFloat(byte[] text, int from, int to, TextBytes out) {
    double value = NumberText.floating(text, from, to, false);
    if (Double.isNaN(value)) {
      value = NumberText.named(text, from, to);
      if (value == 0) {
        return false;
      }
    }
    out.putWord(
        type == PlainType.FLOAT64
            ? Double.doubleToRawLongBits(value)
            : Float.floatToRawIntBits((float) value) >>> (Integer.SIZE - 8 * width),
        width);
    return true;
  }

  private boolean putTime(byte[] text, int from, int to, TextBytes out) {
    refused = false;
    out.putWord(times.parse(text, from, to), width);
    return !refused;
  }

  /** An integer is the number that is stored, and one with a fraction counts seconds. */
  private boolean putTicks(byte[] text, int from, int to, TextBytes out) {
    boolean whole = ByteScans.endOfDigits(text, from + 1, to) == to;
    if (type.isDateOrDate32() || (!whole && width < Long.BYTES)) {
      return false;
    }
    BigInteger value = NumberText.scaled(text, from, to, whole ? 0 : type.scale(), false);
    return value != null
        && (type.isDateTime()
            ? value.signum() >= 0 && value.bitLength() <= Integer.SIZE
            : value.bitLength() < 8 * width)
        && putWide(value, out);
  }

  private boolean putElement(byte[] text, int from, int to, boolean quoted, TextBytes out) {
    Integer value = quoted ? names.valueOf(text, from, to) : null;
    if (!quoted) {
      BigInteger number = NumberText.scaled(text, from, to, 0, true);
      boolean known = number != null && number.bitLength() < 16 && names.has(number.intValue());
      value = known ? number.intValue() : null;
    }
    out.putWord(value == null ? 0 : value, width);
    return value != null;
  }
}
