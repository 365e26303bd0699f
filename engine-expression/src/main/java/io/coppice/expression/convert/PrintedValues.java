package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.StringMemo;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.value.ScalarText;
import io.coppice.parts.value.ValuePrinter;
import io.coppice.parts.value.ZoneOffsets;
import java.time.ZoneId;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/** Columns as {@code toString} prints them. NULL stays NULL. Stateless. */
public final class PrintedValues {
  private PrintedValues() {}

  /** The texts of values, with times that name no zone in {@code zone}. */
  static Values.Strings of(Values values, DataType type, String zone) {
    if (type.isAggregate()) {
      return (Values.Strings) values;
    }
    if (values instanceof Values.Strings strings
        && (type.isFixedString() || type == PlainType.UUID || type == PlainType.IPV6)) {
      return ofBytes(strings, type);
    }
    if (values instanceof Values.Doubles doubles) {
      double[] numbers = doubles.values();
      return type.bare() == PlainType.FLOAT64
          ? TextLoops.rows(values, (row, out) -> out.putDouble(numbers[row]))
          : TextLoops.rows(values, (row, out) -> out.putFloat((float) numbers[row]));
    }
    TextLoops.RowWriter direct =
        values instanceof Values.Longs longs ? ofLongs(longs, type, zone) : null;
    return direct != null
        ? TextLoops.rows(values, direct)
        : throughVector(values, type, ValuePrinter.plain(type, ZoneId.of(zone)));
  }

  /** Values as JSON. */
  public static Values.Strings json(
      Values values, DataType type, String zone, ValuePrinter.Json... options) {
    return throughVector(values, type, ValuePrinter.json(type, ZoneId.of(zone), options));
  }

  private static Values.Strings ofBytes(Values.Strings strings, DataType type) {
    if (type.isFixedString()) {
      return TextLoops.slices(
              strings,
              (bytes, from, to) -> Slices.of(from, ByteScans.startOfPadding(bytes, from, to)))
          .withNulls(strings.nulls());
    }
    return type == PlainType.UUID
        ? TextLoops.rows(
            strings,
            (row, out) -> ScalarText.uuid(half(strings, row, 0), half(strings, row, 1), out))
        : TextLoops.rows(
            strings,
            (row, out) ->
                ScalarText.ipv6(
                    Long.reverseBytes(half(strings, row, 0)),
                    Long.reverseBytes(half(strings, row, 1)),
                    out));
  }

  private static long half(Values.Strings strings, int row, int index) {
    return ByteScans.word(strings.bytes, strings.offsets[row] + index * Long.BYTES);
  }

  /** Null for the types that are left to {@link ValuePrinter}. */
  private static TextLoops.RowWriter ofLongs(Values.Longs values, DataType type, String zone) {
    long[] numbers = values.values();
    int scale = type.scale();
    if (type == PlainType.UINT64) {
      return (row, out) -> out.putUnsigned(numbers[row]);
    }
    if (type.isInteger()) {
      return (row, out) -> out.putLong(numbers[row]);
    }
    if (type.isDecimal()) {
      return (row, out) -> ScalarText.decimal(numbers[row], scale, out);
    }
    if (type.isDateOrDate32()) {
      return (row, out) -> ScalarText.date(numbers[row], out);
    }
    if (type.isDateTime()) {
      ZoneOffsets offsets = ZoneOffsets.of(ZoneId.of(type.zone().orElse(zone)));
      return (row, out) -> ScalarText.dateTime(numbers[row] & 0xFFFFFFFFL, offsets, ' ', out);
    }
    if (type == PlainType.IPV4) {
      return (row, out) -> ScalarText.ipv4((int) numbers[row], out);
    }
    return type instanceof EnumType names ? ofEnum(numbers, names) : null;
  }

  private static TextLoops.RowWriter ofEnum(long[] numbers, EnumType type) {
    int least = type.entries().stream().mapToInt(EnumType.Entry::value).min().orElse(0);
    int most = type.entries().stream().mapToInt(EnumType.Entry::value).max().orElse(0);
    Values.Strings[] names = new Values.Strings[most - least + 1];
    for (EnumType.Entry entry : type.entries()) {
      names[entry.value() - least] = Values.Strings.constant(ByteText.bytes(entry.name())).padded();
    }
    return (row, out) -> {
      long number = numbers[row];
      if (number < least || number > most || names[(int) number - least] == null) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%d is not an element of %s, so it has no name to print; cast the value to an"
                + " integer",
            number,
            type.text());
      }
      out.append(names[(int) number - least], 0);
    };
  }

  public static Values.Strings throughVector(Values values, DataType type, ValuePrinter printer) {
    try (BufferAllocator allocator = new RootAllocator();
        FieldVector vector = ArrowMapping.field("value", type).createVector(allocator)) {
      ResultVectors.write(values, type, vector, values.size());
      return TextLoops.rows(values, (row, out) -> printer.append(vector, row, out));
    }
  }

  /** Times, each in the zone that its row names. */
  public static Values.Strings inZones(Values times, DataType type, Values zones) {
    StringMemo<ZoneOffsets> offsets =
        new StringMemo<>(name -> ZoneOffsets.of(ZoneId.of(Types.checkedZone(ByteText.of(name)))));
    int scale = type.scale();
    long perSecond = NumberLimits.power10(scale).longValue();
    return TextLoops.rows(
        times,
        (row, out) -> {
          long ticks = ((Values.Longs) times).get(row);
          ScalarText.dateTime(Math.floorDiv(ticks, perSecond), offsets.get(zones, row), ' ', out);
          if (scale > 0) {
            out.put('.');
            out.putPadded(Math.floorMod(ticks, perSecond), scale);
          }
        });
  }
}
