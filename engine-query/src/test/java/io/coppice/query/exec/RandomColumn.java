package io.coppice.query.exec;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * A column whose value is a function of a number, written in SQL that ClickHouse runs too.
 *
 * @param values an expression of the number {@code @}
 * @param path behind the column's name, it gives a value of the family
 */
record RandomColumn(String type, String values, Family family, String path) {
  /** The types that take the same functions. */
  enum Family {
    INTEGER,
    WIDE_INTEGER,
    DECIMAL,
    FLOAT,
    TIME,
    STRING,
    /** Other scalars, which are only compared. */
    ORDERED,
    ARRAY,
    MAP,
    OTHER
  }

  /** The values are an expression of the UInt64 {@code #}. */
  private record Type(String name, Family family, String values, String path) {
    Type(String name, Family family, String values) {
      this(name, family, values, "");
    }

    boolean isScalar() {
      return path.isEmpty() && family.compareTo(Family.ORDERED) <= 0;
    }
  }

  private static final List<Type> TYPES = types();

  static final int TYPE_COUNT = TYPES.size();

  private static List<Type> types() {
    List<Type> all = new ArrayList<>();
    for (int bits = 8; bits <= 64; bits *= 2) {
      all.add(new Type("UInt" + bits, Family.INTEGER, "~"));
      all.add(new Type("Int" + bits, Family.INTEGER, "~"));
    }
    String floats = "[nan, -0., 0., inf, -inf, toInt16(#) / 4, # % 9][# % 7 + 1]";
    String text = "repeat(concat('v', toString(#)), # % 4)";
    String time = "toDateTime(toUInt32(# % 4000000000), 'UTC')";
    String json = "concat('{\"a\":', toString(# % 70000), ',\"b\":\"', toString(# % 5), '\"}')";
    all.addAll(
        List.of(
            new Type("String", Family.STRING, text),
            new Type("Int128", Family.WIDE_INTEGER, "toInt128(toInt64(~)) * 3"),
            new Type("Decimal(9, 2)", Family.DECIMAL, decimal(9, "toInt32(# % 100000) - 500")),
            new Type("Float64", Family.FLOAT, floats),
            new Type("Date", Family.TIME, "toDate(toUInt16(19000 + # % 20000))"),
            new Type("Array(Int32)", Family.ARRAY, "arrayMap(i -> toInt32(~) + i, range(# % 4))"),
            new Type("Bool", Family.ORDERED, "# % 2 = 1"),
            new Type(
                "Decimal(18, 2)", Family.DECIMAL, decimal(18, "toInt64(~) % 1000000000000000000")),
            new Type("FixedString(3)", Family.ORDERED, "toFixedString(toString(# % 1000), 3)"),
            new Type("UInt256", Family.WIDE_INTEGER, "bitShiftLeft(toUInt256(#), # % 3 * 90)"),
            new Type("Float32", Family.FLOAT, floats),
            new Type("DateTime('UTC')", Family.TIME, time),
            new Type("Map(String, UInt16)", Family.MAP, "map('k', toUInt16(#), " + text + ", 1)"),
            new Type("String", Family.STRING, "toString(#)"),
            new Type("Decimal(9, 2)", Family.DECIMAL, decimal(9, "toInt32(999999999 - # % 70000)")),
            new Type(
                "Enum8('a' = -128, 'b' = 0, 'c' = 127)",
                Family.ORDERED,
                "['a', 'b', 'c'][# % 3 + 1]"),
            new Type(
                "Tuple(a Int64, b String)", Family.INTEGER, "(toInt64(~), " + text + ")", ".a"),
            new Type("Date32", Family.TIME, "toDate32('1969-12-01') + toInt32(# % 70000)"),
            new Type("UUID", Family.ORDERED, "reinterpretAsUUID(toString(# % 100000))"),
            new Type("Decimal(38, 2)", Family.DECIMAL, "toDecimal128(toInt64(~), 2)"),
            new Type(
                "Array(LowCardinality(String))",
                Family.ARRAY,
                "arrayResize([" + text + "], # % 3)"),
            new Type("Float64", Family.FLOAT, "toInt16(#) / 8"),
            new Type(
                "DateTime64(3, 'UTC')",
                Family.TIME,
                "fromUnixTimestamp64Milli(toInt64(1700000000000 + # % 5000000000), 'UTC')"),
            new Type("JSON(a UInt32)", Family.INTEGER, json, ".a"),
            new Type("IPv4", Family.ORDERED, "toUInt32(~)"),
            new Type("Decimal(18, 2)", Family.DECIMAL, decimal(18, "toInt64(# % 3100000000)")),
            new Type("Array(Nullable(Int16))", Family.ARRAY, "[nullIf(toInt16(#), 1), -1]"),
            new Type("BFloat16", Family.OTHER, "toFloat32(# % 200)"),
            new Type("JSON", Family.STRING, json, ".b.:String"),
            new Type("IPv6", Family.ORDERED, "toIPv6(concat('::', toString(# % 9000)))"),
            new Type("Dynamic", Family.OTHER, "if(# % 3 = 0, toString(#)::Dynamic, #::Dynamic)"),
            new Type("Enum16('x' = -32768, 'y' = 32767)", Family.ORDERED, "['x', 'y'][# % 2 + 1]"),
            new Type("Time", Family.OTHER, "toInt32(# % 90000)"),
            new Type("Variant(String, UInt64)", Family.OTHER, "nullIf(#, 1)"),
            new Type("Decimal(76, 2)", Family.DECIMAL, "toDecimal256(toInt64(~), 2)"),
            new Type("Point", Family.OTHER, "(# % 7, # % 300)")));
    return List.copyOf(all);
  }

  private static String decimal(int precision, String unscaled) {
    String integer = precision == 9 ? "toInt32(" : "toInt64(";
    return "reinterpret(" + integer + unscaled + "), 'Decimal(" + precision + ", 2)')";
  }

  /** A column of one of the {@link #TYPE_COUNT} types, perhaps Nullable or LowCardinality. */
  static RandomColumn of(int typeNumber, Random random) {
    Type type = TYPES.get(Math.floorMod(typeNumber, TYPE_COUNT));
    String values = type.values.replace("~", "toUInt64(" + base(type, random) + " + #)");
    values = cast(values.replace("#", "toUInt64(" + spread(random) + ")"), type.name);
    String name = type.name;
    if (type.isScalar()) {
      if (random.nextInt(5) == 0 && !name.startsWith("Enum")) { // stored as a sparse column
        values = "if(%s %% 40 = 0, %s, %s)".formatted(hash(random), values, zero(name));
      }
      if (random.nextInt(3) == 0) {
        String missing =
            pick(random, hash(random) + " % 5 = 0", hash(random) + " % 50 > 0", "@ % 9000 > 8000");
        values = "if(" + missing + ", NULL, " + values + ")";
        name = "Nullable(" + name + ")";
      }
      int wrapper = random.nextInt(type.family == Family.STRING ? 2 : 7);
      boolean negativeZero = type.values.contains("-0."); // a stored dictionary makes it 0
      if (wrapper == 0 && !type.name.matches("(Decimal|Enum|DateTime64).*") && !negativeZero) {
        name = "LowCardinality(" + name + ")";
      } else if (wrapper == 2) {
        name = "SimpleAggregateFunction(anyLast, " + name + ")";
      }
    }
    return new RandomColumn(name, values, type.family, type.path);
  }

  private static String zero(String type) {
    return "defaultValueOfTypeName('" + type.replace("'", "''") + "')";
  }

  private static String cast(String value, String type) {
    return "CAST(" + value + " AS " + type + ")";
  }

  /** The least value of an integer: small, or so that the values lie around an edge of a width. */
  private static String base(Type type, Random random) {
    String digits = type.name.replaceAll("\\D", "");
    int bits = type.name.matches("U?Int\\d\\d?") ? Integer.parseInt(digits) : 64;
    long edge = pick(random, 0L, 0L, 1L << bits - 1, 1L << 31, 1L << 32, 1_000_000L);
    return Long.toUnsignedString(edge - pick(random, 0, 0, 1, 3, 256, 65536));
  }

  /** A number for each row, with the spans, runs and repetitions that choose a vector's form. */
  private static String spread(Random random) {
    String hash = hash(random);
    long span = pick(random, 1L << 8, 1L << 16, 1L << 32) - random.nextInt(2);
    return switch (random.nextInt(10)) {
      case 0, 1, 2 -> hash + " % " + pick(random, 2, 3, 7, 30);
      case 3 -> hash + " % " + pick(random, 256, 257, 1500, 5000);
      case 4 -> "intDiv(@, " + pick(random, 64, 100, 700, 9000) + ")";
      case 5 -> "%s %% %s + intDiv(@, 3000) * %<s".formatted(hash, pick(random, 3, 200, 2000));
      case 6 -> "[0, 1, %s][%s %% 3 + 1]".formatted(span, hash);
      case 7 -> "if(@ %% 9001 = 9000, %s, %s %% 4)".formatted(span, hash);
      case 8 -> "@";
      default -> hash;
    };
  }

  private static String hash(Random random) {
    return "intHash64(@ + " + 100_000L * random.nextInt(1000) + ")";
  }

  @SafeVarargs
  static <T> T pick(Random random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** The value for a number. A mutation of ClickHouse cannot cast to LowCardinality of a number. */
  String at(String number) {
    String plain = type.replaceFirst("^LowCardinality\\((.*)\\)$", "$1");
    return cast(values.replace("@", "toUInt64(" + number + ")"), plain);
  }

  boolean isScalar() {
    return path.isEmpty() && family.compareTo(Family.ORDERED) <= 0;
  }

  boolean isWrapped() {
    return type.matches("(Nullable|LowCardinality|SimpleAggregateFunction).*");
  }

  /** The same values as another type. */
  RandomColumn as(String other) {
    return new RandomColumn(other, at("@"), family, path);
  }
}
