package io.coppice.expression.convert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.parse.BoolText;
import io.coppice.expression.parse.EnumNames;
import io.coppice.expression.parse.IpText;
import io.coppice.expression.parse.NumberReaders;
import io.coppice.expression.parse.TextRows;
import io.coppice.expression.parse.UuidText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.StringMemo;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.DocumentParser;
import io.coppice.parts.expression.Values;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.value.TimeParser;
import java.time.ZoneId;
import java.util.Objects;

/** Reads a column of texts as a type. Stateless. */
final class TextConversions {

  private TextConversions() {}

  /**
   * The values of texts of the type {@code from}. NULL stays NULL.
   *
   * @param lenient whether an invalid text, or an integer that the type does not hold, gives NULL
   */
  static Values read(Values.Strings texts, DataType from, DataType to, Call call, boolean lenient) {
    boolean padded = from.isFixedString() && !to.isFixedString() && to != PlainType.IPV6;
    TextRows in = new TextRows(texts, padded, to, lenient);
    Values values =
        switch (to.kind()) {
          case UINT8, UINT16, UINT32, UINT64, INT8, INT16, INT32, INT64, INTERVAL ->
              NumberReaders.integers(in);
          case UINT128, UINT256, INT128, INT256 -> NumberReaders.wideIntegers(in);
          case DECIMAL -> NumberReaders.decimals(in);
          case FLOAT32, FLOAT64, BFLOAT16 -> NumberReaders.floats(in);
          case BOOL -> bools(in);
          case ENUM -> elements(in);
          case IPV4 -> ipv4(in);
          case IPV6 -> ipv6(in);
          case UUID -> uuids(in);
          case STRING -> texts;
          case FIXED_STRING -> fixedStrings(in);
          case DATE, DATE32, DATE_TIME, DATE_TIME64, TIME, TIME64 -> times(in, call);
          case ARRAY, TUPLE, MAP ->
              byColumn(
                  in,
                  some ->
                      to.contains(DataType::isVariantOrDynamic)
                          ? VariantConversions.read(some, to, call)
                          : NestedText.read(some, to, call));
          case VARIANT, DYNAMIC -> VariantConversions.read(texts, to, call);
          case AGGREGATE -> {
            StateLayout layout = StateLayout.require((AggregateType) to);
            yield byColumn(in, some -> checkedStates(some, layout));
          }
          case JSON -> DocumentParser.read(in, call);
          case NOTHING, NULLABLE, LOW_CARDINALITY, ALIAS, OPAQUE ->
              throw EngineException.of(
                  ErrorCode.NOT_IMPLEMENTED,
                  "%s: a string cannot be converted to %s, because that type cannot be read from text; choose another type",
                  call.name(),
                  to.text());
        };
    return values.withNulls(in.nulls());
  }

  /** Reads with a function that can only throw. If a lenient one does, each row is tried alone. */
  private static Values byColumn(
      TextRows in, java.util.function.Function<Values.Strings, Values> read) {
    try {
      return read.apply(in.texts);
    } catch (EngineException e) {
      if (!in.lenient || e.code() == ErrorCode.NOT_IMPLEMENTED) {
        throw e;
      }
    }
    for (int row = 0; row < in.texts.size(); row++) {
      try {
        if (in.at(row)) {
          Objects.requireNonNull(read.apply(in.texts.pick(new int[] {row}, 1)));
        }
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        in.setNull();
      }
    }
    return read.apply(in.texts.withNulls(in.nulls()));
  }

  private static Values checkedStates(Values.Strings values, StateLayout layout) {
    for (int i = 0; i < values.size(); i++) {
      if (!values.isNull(i)) {
        layout.check(values.bytes, values.offsets[i], values.offsets[i + 1]);
      }
    }
    return values;
  }

  private static Values bools(TextRows in) {
    return Loops.rows(
        in.texts.size(),
        in.texts.constant(),
        in.type,
        row -> {
          int value = in.at(row) ? BoolText.read(in.bytes, in.from, in.to) : 0;
          return value >= 0 ? value : in.refuse(ErrorCode.CANNOT_PARSE_BOOL);
        });
  }

  private static Values elements(TextRows in) {
    EnumNames names = new EnumNames((EnumType) in.type);
    StringMemo<Integer> known =
        new StringMemo<>(name -> names.valueOfNameOrNumber(name, 0, name.length));
    return Loops.rows(
        in.texts.size(),
        in.texts.constant(),
        in.type,
        row -> {
          if (!in.at(row)) {
            return 0;
          }
          Integer number = known.get(in.bytes, in.from, in.to);
          return number != null ? number : in.refuse(ErrorCode.UNKNOWN_ELEMENT_OF_ENUM);
        });
  }

  private static Values times(TextRows in, Call call) {
    TimeParser.DayOrder order =
        !call.name().contains("BestEffort")
            ? TimeParser.DayOrder.UNKNOWN
            : call.name().contains("BestEffortUS")
                ? TimeParser.DayOrder.MONTH_FIRST
                : TimeParser.DayOrder.DAY_FIRST;
    TimeParser strict =
        new TimeParser(
            in.type,
            ZoneId.of(call.defaultZone()),
            order,
            call.stores() ? TimeParser.Loss.TIME_OF_DAY : TimeParser.Loss.RANGE);
    TimeParser parser = in.lenient ? strict.lenient(in::setNull) : strict;
    return Loops.rows(
        in.texts.size(),
        in.texts.constant(),
        in.type,
        row -> in.at(row) ? parser.parse(in.bytes, in.from, in.to) : 0);
  }

  private static Values ipv4(TextRows in) {
    return Loops.rows(
        in.texts.size(),
        in.texts.constant(),
        in.type,
        row -> {
          long address = in.at(row) ? IpText.readIpv4(in.bytes, in.from, in.to) : 0;
          return address >= 0 ? address : in.refuse(ErrorCode.CANNOT_PARSE_IPV4);
        });
  }

  private static Values.Strings ofWidth(byte[] bytes, TextRows in) {
    return Values.Strings.ofWidth(
        bytes, in.type.widthBytes(), in.texts.size(), in.texts.constant());
  }

  private static Values ipv6(TextRows in) {
    byte[] out = RawBytes.allocate(in.texts.size(), 16);
    IpText address = new IpText();
    Loops.each(
        in.texts.size(),
        row -> {
          if (!in.at(row)) {
            return;
          }
          if (address.read(in.bytes, in.from, in.to)) {
            Memory.putLong(out, 16 * row, Long.reverseBytes(address.high));
            Memory.putLong(out, 16 * row + 8, Long.reverseBytes(address.low));
          } else {
            in.refuse(ErrorCode.CANNOT_PARSE_IPV6);
          }
        });
    return ofWidth(out, in);
  }

  private static Values uuids(TextRows in) {
    UuidText id = new UuidText();
    byte[] out = RawBytes.allocate(in.texts.size(), 16);
    Loops.each(
        in.texts.size(),
        row -> {
          if (!in.at(row)) {
            return;
          }
          if (id.read(in.bytes, in.from, in.to)) {
            Memory.putLong(out, 16 * row, id.high);
            Memory.putLong(out, 16 * row + 8, id.low);
          } else {
            in.refuse(ErrorCode.CANNOT_PARSE_UUID);
          }
        });
    return ofWidth(out, in);
  }

  private static Values fixedStrings(TextRows in) {
    int width = in.type.widthBytes();
    byte[] out = RawBytes.allocate(in.texts.size(), width);
    Loops.each(
        in.texts.size(),
        row -> {
          if (!in.at(row)) {
            return;
          }
          int length = in.to - in.from;
          if (length > width && in.lenient) {
            in.setNull();
          } else if (length > width) {
            throw EngineException.of(
                ErrorCode.TOO_LARGE_STRING_SIZE,
                "string of %d bytes is too long for %s",
                length,
                in.type.text());
          } else if (length <= Long.BYTES) {
            Memory.putLong(
                out, row * width, ByteScans.word(in.bytes, in.from) & ByteScans.mask(length));
          } else {
            System.arraycopy(in.bytes, in.from, out, row * width, length);
          }
        });
    return ofWidth(out, in);
  }
}
