package io.coppice.expression.function.cast;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_CAST;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_NUMBERS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_INTEGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_TIME;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_NUMBERS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Casts;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.PrintedValues;
import io.coppice.expression.function.PerZoneCalls;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** toInt8 … toIPv6, CAST, toString, toTypeName, reinterpretAs…, toInterval…. */
public final class ConversionFunctions {
  /** 1900-01-01. */
  private static final long FIRST_DATE32 = -25_567;

  private ConversionFunctions() {}

  public static void register(Family family) {
    Family passing = family.with(PASSES_NULLS);
    for (PlainType type : PlainType.values()) {
      if (type.integer() || type.floating()) {
        String name = "to" + type.text();
        passing.add(
            name + "(Int32) | (Text(small))",
            "Converts to " + type.text() + ".",
            name + "('42') => 42",
            to(type),
            type.floating() ? SAFE_FOR_NUMBERS : SAFE_ON_INTEGER);
        LenientConversions.register(
            family, name, "Text(small)", "'42'", "42", type != PlainType.BFLOAT16);
      }
    }
    passing.add(
        "toBool(condition)",
        "Converts to Bool.",
        "toBool('yes') => true",
        to(PlainType.BOOL),
        EAGER);
    passing.add(
        "toString(Int32) | (Float64) | (DateTime) | (UUID)",
        "The value as text. A time takes a zone as the second argument.",
        "toString(42) => '42'",
        PerZoneCalls.of(1, to(PlainType.STRING)),
        ZONE,
        SAFE_FOR_NUMBERS);
    passing.add(
        "toFixedString(word, const 8)",
        "Pads a string with zero bytes to a FixedString.",
        "toFixedString('ab', 3) => 'ab\\0'",
        ConversionFunctions::toFixedString);
    passing.add(
        "toUUID(Text(UUID))",
        "Converts to UUID.",
        "toUUID('00000000-0000-0000-0000-00000000002A') => '00000000-0000-0000-0000-00000000002a'",
        to(PlainType.UUID));
    passing.add(
        "toIPv4(Text(IPv4)) | (UInt32)",
        "Converts to IPv4.",
        "toIPv4(16909060) => '1.2.3.4'",
        to(PlainType.IPV4));
    passing.add(
        "toIPv6(Text(IPv6))",
        "Converts to IPv6.",
        "toIPv6('1.2.3.4') => '::ffff:1.2.3.4'",
        to(PlainType.IPV6));
    passing.add(
        "toDate(DateTime) | (Text(Date)) | (UInt32)",
        "Converts to Date. A number counts days, or seconds if it is too large for that.",
        "toDate('2024-05-17 10:20:30') => '2024-05-17'",
        to(PlainType.DATE),
        ZONE_FOR_NUMBERS,
        SAFE_ON_TIME);
    passing.add(
        "toDate32(DateTime) | (Text(Date))",
        "Converts to Date32.",
        "toDate32('1950-05-17') => '1950-05-17'",
        to(PlainType.DATE32),
        ZONE_FOR_NUMBERS);
    passing.add(
        "toDateTime(Text(DateTime)) | (UInt32) | (Date, const 'Europe/Berlin')",
        "Converts to DateTime, in an optional zone. A precision above 0 before the zone gives a DateTime64.",
        "toDateTime(86400, 'Asia/Tokyo') => '1970-01-02 09:00:00'",
        ConversionFunctions::toDateTime,
        ZONE);
    passing.add(
        "toDateTime64(Text(DateTime64), const 3) | (DateTime, const 3)",
        "Converts to DateTime64 of a precision, in an optional zone.",
        "toDateTime64(1.5, 3, 'UTC') => '1970-01-01 00:00:01.500'",
        ConversionFunctions::toDateTime64,
        ZONE);
    passing.add(
        "toTime(Text(Time)) | (DateTime)",
        "Converts to Time. A DateTime gives its time of day.",
        "toTime('10:20:30') => '10:20:30'",
        call -> toTime(call, PlainType.TIME),
        ZONE);
    passing.add(
        "toTime64(Text(Time), const 3) | (DateTime, const 3)",
        "Converts to Time64 of a precision.",
        "toTime64('10:20:30', 1) => '10:20:30.0'",
        ConversionFunctions::toTime64,
        ZONE);
    for (int precision : List.of(9, 18, 38, 76)) {
      String type = "Decimal" + 8 * new DecimalType(precision, 0).widthBytes();
      passing.add(
          "to" + type + "(Float64, const 2) | (Text(small), const 2)",
          "Converts to " + type + " of a scale, cutting off further digits.",
          "to" + type + "('1.239', 2) => 1.23",
          call -> toDecimal(call, precision));
      LenientConversions.register(
          family, "to" + type, "Text(small), const 2", "'1.5', 2", "1.5", true);
    }
    LenientConversions.registerOthers(family);
    for (String order : List.of("", "US")) {
      String reads =
          "Reads one of the usual spellings of a time, with the "
              + (order.isEmpty() ? "day before the month" : "month before the day");
      String example =
          order
              + "('02/03/2024 10:20') => '2024-"
              + (order.isEmpty() ? "03-02" : "02-03")
              + " 10:20:00";
      passing.add(
          "parseDateTimeBestEffort" + order + "(Text(DateTime))",
          reads + ".",
          "parseDateTimeBestEffort" + example + "'",
          call -> order.isEmpty() ? toInstant(ofText(call)) : toDateTime(ofText(call)),
          ZONE);
      passing.add(
          "parseDateTime64BestEffort" + order + "(Text(DateTime64))",
          reads + ", as DateTime64.",
          "parseDateTime64BestEffort" + example + ".000'",
          call -> toDateTime64(ofText(call)),
          ZONE);
    }
    passing.add(
        "identity(Int32)",
        "The argument itself.",
        "identity(1) => 1",
        ConversionFunctions::identity,
        EAGER);
    passing.add(
        "materialize(Int32)",
        "The argument itself.",
        "materialize(1) => 1",
        ConversionFunctions::identity,
        EAGER);
    passing.add(
        "toLowCardinality(word)",
        "The same value in a LowCardinality type.",
        "toTypeName(toLowCardinality('a')) => 'LowCardinality(String)'",
        call -> {
          if (call.count() == 1 && call.type(0).isSemiStructured()) {
            throw call.illegalType(0);
          }
          return identity(call);
        });
    Family casts = family.with(HANDLES_NULLS, ZONE);
    casts.add(
        "CAST(Int32, const 'Float64') | (Text(small), const 'UInt8')",
        "Converts to a named type. NULL needs a Nullable type.",
        "CAST('[1, 2]', 'Array(UInt8)') => [1,2]",
        ConversionFunctions::cast,
        SAFE_CAST);
    casts.add(
        "_CAST(Int32, const 'Int64')",
        "The conversion for a column that stores the value, which refuses a value out of range.",
        "_CAST(1, 'String') => '1'",
        ConversionFunctions::cast,
        SAFE_CAST);
    Family types = family.with(HANDLES_NULLS, EAGER);
    types.add(
        "toTypeName(Int32)",
        "The name of the argument's type.",
        "toTypeName(-1) => 'Int8'",
        ConversionFunctions::toTypeName,
        DROPS_LOW_CARDINALITY);
    types.add(
        "defaultValueOfTypeName(const 'Int32')",
        "The default value of a named type.",
        "defaultValueOfTypeName('Date') => '1970-01-01'",
        ConversionFunctions::defaultOfName);
    types.add(
        "defaultValueOfArgumentType(Int32)",
        "The default value of the argument's type.",
        "defaultValueOfArgumentType('a') => ''",
        ConversionFunctions::defaultOfArgument);
    for (PlainType type : PlainType.values()) {
      if (type.integer() || type == PlainType.FLOAT32 || type == PlainType.FLOAT64) {
        String name = "reinterpretAs" + type.text();
        family.add(
            name + "(UInt64) | (word)",
            "The argument's bytes as a little-endian " + type.text() + ".",
            name + (type.integer() ? "('A') => 65" : "('') => 0"),
            call -> reinterpret(call, type),
            EAGER);
      }
    }
    family.add(
        "reinterpretAsString(UInt64)",
        "The little-endian bytes of a value of a fixed size, without trailing zero bytes.",
        "reinterpretAsString(65) => 'A'",
        ConversionFunctions::reinterpretAsString);
    for (IntervalType.Unit unit : IntervalType.Unit.values()) {
      String name = "toInterval" + unit.text();
      family.add(
          name + "(small)",
          "An interval of " + unit.text().toLowerCase(Locale.ROOT) + "s.",
          "toTypeName(" + name + "(2)) => 'Interval" + unit.text() + "'",
          call -> interval(call, unit));
    }
  }

  private static Function to(DataType target) {
    return call -> to(call, target);
  }

  private static Resolved to(Call call, DataType target) {
    boolean day = target.isDateOrDate32();
    DataType from = call.count() == 0 ? PlainType.NOTHING : call.type(0).withoutNullable();
    boolean clock = target == PlainType.STRING && (from.isInstant() || from == PlainType.NOTHING);
    call.requireCount(1, day || clock ? 2 : 1);
    if (clock && call.count() == 2 && call.arguments().get(1).constant().isEmpty()) {
      return textInZones(call);
    }
    if (call.count() == 2) {
      String zone = Types.checkedZone(call.constantText(1));
      Argument first = call.arguments().get(0);
      Argument zoned = new Argument(Types.inZone(first.type(), zone), first.constant());
      return converting(call.withArguments(List.of(zoned)).withZone(zone), target);
    }
    return converting(call, target);
  }

  /** {@code toString(time, zone)} with a zone for each row. */
  private static Resolved textInZones(Call call) {
    if (call.type(1) != PlainType.STRING) {
      throw call.illegalType(1);
    }
    DataType from = call.type(0).withoutNullable();
    return new Resolved(
        call.type(0).nullable() ? new NullableType(PlainType.STRING) : PlainType.STRING,
        (args, rows) -> PrintedValues.inZones(args[0].full(rows), from, args[1]));
  }

  private static Call ofText(Call call) {
    if (call.count() > 0
        && !call.type(0).withoutNullable().isStringOrFixedString()
        && !Types.isNothing(call.type(0))) {
      throw call.illegalType(0);
    }
    return call;
  }

  /** As {@link #toDateTime}, but a number before the zone is a scale, as that of DateTime64. */
  private static Resolved toInstant(Call call) {
    if (call.count() < 2 || !call.type(1).isInteger()) {
      return toDateTime(call);
    }
    Resolved scaled = toDateTime64(call);
    return call.constantLong(1) > 0
        ? scaled
        : converting(call, new DateTimeType(scaled.type().withoutNullable().zone()));
  }

  private static Resolved toDateTime(Call call) {
    boolean scaled = call.count() > 1 && call.type(1).isInteger();
    if (scaled && !call.name().equals("toDateTime")) {
      throw call.illegalType(1);
    }
    if (scaled && call.constantLong(1) != 0) {
      return toDateTime64(call);
    }
    int zoneAt = scaled ? 2 : 1;
    call.requireCount(1, zoneAt + 1);
    Optional<String> zone =
        call.count() > zoneAt
            ? Optional.of(Types.checkedZone(call.constantText(zoneAt)))
            : call.type(0).withoutNullable().zone();
    return converting(call, new DateTimeType(zone));
  }

  private static Resolved toDateTime64(Call call) {
    call.requireCount(1, 3);
    long scale = call.count() > 1 ? call.constantLong(1) : 3;
    if (scale < 0 || scale > 9) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "the scale of a DateTime64 is %d, expected at most 9",
          scale);
    }
    Optional<String> zone =
        call.count() == 3
            ? Optional.of(Types.checkedZone(call.constantText(2)))
            : call.type(0).withoutNullable().zone();
    return converting(call, new DateTime64Type((int) scale, zone));
  }

  /** A time of day; of a moment, what the clock shows then. */
  private static Resolved toTime(Call call, DataType target) {
    if (target == PlainType.TIME) {
      call.requireCount(1, 1);
    }
    DataType from = call.type(0).withoutNullable();
    if (from.isDateOrDate32()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s of %s is not supported yet, because a date has no time of day; convert it with toDateTime first",
          call.name(),
          from.text());
    }
    return converting(call, target);
  }

  private static Resolved toTime64(Call call) {
    call.requireCount(1, 2);
    long scale = call.count() > 1 ? call.constantLong(1) : 3;
    return toTime(call, Parser.type("Time64(" + scale + ")"));
  }

  private static Resolved toDecimal(Call call, int precision) {
    call.requireCount(2, 2);
    long scale = call.constantLong(1);
    if (scale < 0 || scale > precision) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%s: the scale is %d, expected at most %d",
          call.name(),
          scale,
          precision);
    }
    return converting(call, new DecimalType(precision, (int) scale));
  }

  private static Resolved toFixedString(Call call) {
    call.requireCount(2, 2);
    long size = call.constantLong(1);
    return converting(call, Parser.type("FixedString(" + size + ")"));
  }

  private static Resolved cast(Call call) {
    call.requireCount(2, 2);
    DataType named = Parser.type(call.constantText(1));
    DataType target = keepingNull(call, named).withoutLowCardinality();
    if (emptied(call.type(0), target)) {
      throw EngineException.of(
          ErrorCode.CANNOT_CONVERT_TYPE,
          "%s: cannot convert NULL to %s, which is not Nullable",
          call.name(),
          named.text());
    }
    Resolved plain = Casts.resolve(call, target);
    return new Resolved(target, plain.kernel(), plain.monotonicity());
  }

  /** The target, as Nullable if cast_keep_nullable asks for that. */
  static DataType keepingNull(Call call, DataType target) {
    boolean mayBeNull = call.type(0).nullable() || call.type(0).isVariantOrDynamic();
    return mayBeNull
            && !target.isLowCardinality()
            && !call.stores()
            && call.setting(TypeKeys.CAST_KEEP_NULLABLE)
        ? Types.nullable(target.withoutLowCardinality())
        : target;
  }

  /** Whether a NULL, or a tuple's element that is always one, would become something else. */
  private static boolean emptied(DataType from, DataType target) {
    if (from instanceof DataType.TupleType a && target instanceof DataType.TupleType b) {
      boolean emptied = false;
      for (int i = 0; i < Math.min(a.elements().size(), b.elements().size()); i++) {
        emptied |=
            emptied(
                a.elements().get(i).type().withoutLowCardinality(),
                b.elements().get(i).type().withoutLowCardinality());
      }
      return emptied;
    }
    return from.nullable()
        && Types.isNothing(from)
        && !target.nullable()
        && !target.isVariantOrDynamic()
        && !Types.isNothing(target);
  }

  /** The target takes Nullable from the argument. */
  private static Resolved converting(Call call, DataType target) {
    if (call.type(0).nullable() && Types.isNothing(call.type(0))) {
      return new Resolved(call.type(0), (args, rows) -> args[0]);
    }
    boolean nullable = call.type(0).nullable();
    return Casts.resolve(call, nullable ? new NullableType(target) : keepingNull(call, target));
  }

  private static Resolved toTypeName(Call call) {
    call.requireCount(1, 1);
    return nameOf(call.type(0));
  }

  public static Resolved nameOf(DataType type) {
    Values name = Values.Strings.constant(ByteText.bytes(type.text()));
    return new Resolved(PlainType.STRING, (args, rows) -> name);
  }

  private static Resolved defaultOfName(Call call) {
    call.requireCount(1, 1);
    return ofDefault(Parser.type(call.constantText(0)));
  }

  private static Resolved defaultOfArgument(Call call) {
    call.requireCount(1, 1);
    return ofDefault(call.type(0));
  }

  private static Resolved ofDefault(DataType type) {
    // The default of a Date32 column is the day 0, that of the type its first day.
    Values value =
        type.withoutLowCardinality() == PlainType.DATE32
            ? Values.Longs.constant(FIRST_DATE32)
            : DefaultValues.of(type);
    return new Resolved(type.withoutLowCardinality(), (args, rows) -> value);
  }

  private static Resolved identity(Call call) {
    call.requireCount(1, 1);
    return new Resolved(call.type(0), (args, rows) -> args[0], MonotonicityRule.INCREASING);
  }

  private static Resolved reinterpret(Call call, PlainType target) {
    call.requireCount(1, 1);
    DataType from = call.type(0);
    return new Resolved(target, (args, rows) -> RawBytes.asNumbers(args[0], from, target));
  }

  private static Resolved reinterpretAsString(Call call) {
    call.requireCount(1, 1);
    DataType from = call.type(0);
    if (from == PlainType.STRING) {
      return new Resolved(from, (args, rows) -> args[0]);
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) ->
            TextLoops.slices(
                RawBytes.of(args[0], from),
                (bytes, start, end) ->
                    Slices.of(start, ByteScans.startOfPadding(bytes, start, end))));
  }

  private static Resolved interval(Call call, IntervalType.Unit unit) {
    call.requireCount(1, 1);
    IntervalType target = new IntervalType(unit);
    DataType from = call.type(0);
    if (from == PlainType.UUID || from == PlainType.IPV4 || from == PlainType.IPV6) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: cannot make an interval from %s; pass a number",
          call.name(),
          from.text());
    }
    if (from.isInterval()) {
      return new Resolved(
          target, (args, rows) -> Conversions.convert(args[0], from, target, call, rows));
    }
    return new Resolved(
        target, (args, rows) -> Conversions.convert(args[0], from, PlainType.INT64, call, rows));
  }
}
