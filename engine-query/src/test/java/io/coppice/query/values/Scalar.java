package io.coppice.query.values;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A scalar type as the oracle knows it: its range, its awkward values, and how they are written and
 * read in SQL.
 *
 * @param scale digits after the point
 */
record Scalar(DataType type, Kind kind, BigDecimal min, BigDecimal max, int scale, ZoneId zone) {
  enum Kind {
    INTEGER,
    DECIMAL,
    FLOAT,
    DAY,
    INSTANT,
    SPAN,
    TEXT,
    ENUM,
    IPV4,
    ID;

    boolean number() {
      return this == INTEGER || this == DECIMAL || this == FLOAT;
    }

    boolean time() {
      return this == DAY || this == INSTANT;
    }
  }

  private static final List<String> WITH_PARAMETERS =
      List.of(
          "Decimal(9, 1)",
          "Decimal(9, 2)",
          "Decimal(18, 6)",
          "Decimal(38, 10)",
          "Decimal(76, 0)",
          "FixedString(2)",
          "FixedString(3)",
          "DateTime",
          "DateTime('Europe/Paris')",
          "DateTime('America/New_York')",
          "DateTime64(0)",
          "DateTime64(3, 'Europe/Paris')",
          "DateTime64(8, 'Asia/Kolkata')",
          "DateTime64(9)",
          "Time64(1)",
          "Time64(9)",
          "Enum8('a' = -128, 'b' = 44, 'c' = 127)",
          "Enum16('a' = -128, 'b' = 300, 'd' = 32767)");

  /**
   * Numbers that wrap round or round to each other, and both instants of a repeated hour in Paris
   * and in New York.
   */
  private static final List<String> AWKWARD =
      List.of(
          "0",
          "1",
          "-1",
          "2",
          "44",
          "300",
          "0.1",
          "0.29",
          "1.5",
          "1.55",
          "-1.55",
          "19.99",
          "90",
          "16777217",
          "9007199254740993",
          "20214",
          "1746489600",
          "1746525600",
          "1741000000.123",
          "1761438600",
          "1761442200",
          "1762061400",
          "1762065000");

  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

  /** Every plain type that can be stored, and some of each type with parameters. */
  static List<Scalar> all() {
    return Stream.<DataType>concat(
            Arrays.stream(PlainType.values()).filter(type -> type != PlainType.NOTHING),
            WITH_PARAMETERS.stream().map(Parser::type))
        .map(Scalar::of)
        .toList();
  }

  private static Scalar of(DataType type) {
    if (type instanceof DataType.DecimalType decimal) {
      BigDecimal most =
          new BigDecimal(
              BigInteger.TEN.pow(decimal.precision()).subtract(BigInteger.ONE), decimal.scale());
      return new Scalar(type, Kind.DECIMAL, most.negate(), most, decimal.scale(), ZoneOffset.UTC);
    }
    if (type instanceof DataType.DateTimeType time) {
      return new Scalar(
          type,
          Kind.INSTANT,
          BigDecimal.ZERO,
          BigDecimal.valueOf(0xffffffffL),
          0,
          ZoneId.of(time.zone().orElse("UTC")));
    }
    if (type instanceof DataType.DateTime64Type time) {
      int scale = time.scale();
      BigDecimal min =
          BigDecimal.valueOf(Long.MIN_VALUE, scale)
              .max(BigDecimal.valueOf(LocalDate.of(0, 1, 1).toEpochDay() * 86_400));
      BigDecimal max =
          BigDecimal.valueOf(Long.MAX_VALUE, scale)
              .min(below(LocalDate.of(10_000, 1, 1).toEpochDay() * 86_400, scale));
      return new Scalar(type, Kind.INSTANT, min, max, scale, ZoneId.of(time.zone().orElse("UTC")));
    }
    if (type instanceof DataType.Time64Type time) {
      BigDecimal most = below(3_600_000, time.scale());
      return new Scalar(type, Kind.SPAN, most.negate(), most, time.scale(), ZoneOffset.UTC);
    }
    if (!(type instanceof PlainType plain)) {
      return ranged(
          type,
          type instanceof DataType.EnumType ? Kind.ENUM : Kind.TEXT,
          Short.MIN_VALUE,
          Short.MAX_VALUE);
    }
    BigInteger count = BigInteger.ONE.shiftLeft(8 * plain.widthBytes());
    BigInteger first = plain.signed() ? count.shiftRight(1).negate() : BigInteger.ZERO;
    return switch (plain) {
      case UINT8,
          UINT16,
          UINT32,
          UINT64,
          UINT128,
          UINT256,
          INT8,
          INT16,
          INT32,
          INT64,
          INT128,
          INT256 ->
          new Scalar(
              type,
              Kind.INTEGER,
              new BigDecimal(first),
              new BigDecimal(first.add(count).subtract(BigInteger.ONE)),
              0,
              ZoneOffset.UTC);
      case FLOAT32, FLOAT64, BFLOAT16 -> {
        BigDecimal most =
            new BigDecimal(plain == PlainType.FLOAT64 ? Double.MAX_VALUE : Float.MAX_VALUE);
        yield new Scalar(type, Kind.FLOAT, most.negate(), most, 0, ZoneOffset.UTC);
      }
      case BOOL -> ranged(type, Kind.INTEGER, 0, 1);
      case STRING -> ranged(type, Kind.TEXT, 0, 0);
      case DATE -> ranged(type, Kind.DAY, 0, 65_535);
      case DATE32 ->
          ranged(
              type,
              Kind.DAY,
              LocalDate.of(1900, 1, 1).toEpochDay(),
              LocalDate.of(2299, 12, 31).toEpochDay());
      case TIME -> ranged(type, Kind.SPAN, -3_599_999, 3_599_999);
      case IPV4 -> ranged(type, Kind.IPV4, 0, 0xffffffffL);
      case UUID, IPV6 -> ranged(type, Kind.ID, 0, 0);
      case NOTHING -> throw new IllegalArgumentException("Nothing has no values");
    };
  }

  private static BigDecimal below(long end, int scale) {
    return BigDecimal.valueOf(end).subtract(BigDecimal.ONE.movePointLeft(scale));
  }

  private static Scalar ranged(DataType type, Kind kind, long min, long max) {
    return new Scalar(
        type, kind, BigDecimal.valueOf(min), BigDecimal.valueOf(max), 0, ZoneOffset.UTC);
  }

  /** Whether the values of both types measure the same thing. */
  boolean relatedTo(Scalar other) {
    return (kind.number() && other.kind.number())
        || (kind.time() && other.kind.time())
        || (kind == other.kind && (kind != Kind.ID || type.equals(other.type)));
  }

  BigDecimal unit() {
    return BigDecimal.ONE.movePointLeft(scale);
  }

  boolean inRange(BigDecimal number) {
    return number.compareTo(min) >= 0 && number.compareTo(max) <= 0;
  }

  List<DataType.EnumType.Entry> entries() {
    return ((DataType.EnumType) type).entries();
  }

  /** The extremes, and some values by chance. */
  List<Value> values(Random random) {
    List<Value> values = new ArrayList<>();
    switch (kind) {
      case TEXT -> {
        String bytes =
            IntStream.range(0, 256)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        for (String text :
            List.of(
                "",
                "a",
                "b",
                "ab",
                "a\0\0",
                "\0a",
                "abc",
                "'\\",
                "\377",
                type == PlainType.STRING ? bytes : "\n")) {
          int width = type.widthBytes();
          values.add(Value.of(width == 0 ? text : (text + "\0".repeat(width)).substring(0, width)));
        }
      }
      case ID ->
          (type == PlainType.UUID
                  ? List.of(
                      "00000000-0000-0000-0000-000000000000",
                      "61f0c404-5cb3-11e7-907b-a6006ad3dba0",
                      "ffffffff-ffff-ffff-ffff-ffffffffffff")
                  : List.of("::", "::ffff:0.0.0.44", "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"))
              .forEach(text -> values.add(Value.of(text)));
      case ENUM ->
          entries().forEach(entry -> values.add(Value.of(BigDecimal.valueOf(entry.value()))));
      case INTEGER, DECIMAL, FLOAT, DAY, INSTANT, SPAN, IPV4 -> {
        List<BigDecimal> numbers = new ArrayList<>(List.of(min, max, BigDecimal.ZERO));
        numbers.add(max.multiply(BigDecimal.valueOf(random.nextDouble())));
        numbers.add(
            BigDecimal.valueOf(random.nextLong() >> random.nextInt(64), random.nextInt(10)));
        random.ints(4, 0, AWKWARD.size()).forEach(i -> numbers.add(new BigDecimal(AWKWARD.get(i))));
        numbers.forEach(number -> values.add(narrowed(number)));
        if (kind == Kind.FLOAT) {
          Stream.of(Double.NaN, -0.0, Double.POSITIVE_INFINITY)
              .forEach(one -> values.add(Value.of(one)));
        }
      }
    }
    return values;
  }

  /**
   * What a careless conversion makes of a value of another type: it cuts, rounds and wraps round.
   */
  Optional<Value> narrowed(Value value, Scalar from) {
    if (value.number() == null || kind == Kind.TEXT || kind == Kind.ID || kind == Kind.ENUM) {
      return Optional.empty();
    }
    return Optional.of(
        narrowed(
            kind == Kind.INSTANT && from.kind == Kind.DAY
                ? startOf(value.number())
                : kind == Kind.DAY && from.kind == Kind.INSTANT
                    ? from.dayOf(value.number())
                    : value.number()));
  }

  Value narrowed(BigDecimal number) {
    if (kind == Kind.FLOAT) {
      return rounded(number.doubleValue());
    }
    BigInteger first = min.movePointRight(scale).toBigIntegerExact();
    BigInteger count =
        max.movePointRight(scale).toBigIntegerExact().subtract(first).add(BigInteger.ONE);
    return Value.of(
        new BigDecimal(
            number.movePointRight(scale).toBigInteger().subtract(first).mod(count).add(first),
            scale));
  }

  Value rounded(double number) {
    int mask = type == PlainType.BFLOAT16 ? 0xffff0000 : -1;
    return Value.of(
        type == PlainType.FLOAT64
            ? number
            : Float.intBitsToFloat(Float.floatToIntBits((float) number) & mask));
  }

  /** The second at which a day begins in this zone. */
  BigDecimal startOf(BigDecimal day) {
    return BigDecimal.valueOf(
        LocalDate.ofEpochDay(day.longValueExact()).atStartOfDay(zone).toEpochSecond());
  }

  BigDecimal dayOf(BigDecimal seconds) {
    return BigDecimal.valueOf(
        utc(seconds).atOffset(ZoneOffset.UTC).atZoneSameInstant(zone).toLocalDate().toEpochDay());
  }

  /** The seconds that the clocks of this type's zone show. */
  BigDecimal timeOfDay(BigDecimal seconds) {
    int whole =
        utc(seconds).atOffset(ZoneOffset.UTC).atZoneSameInstant(zone).toLocalTime().toSecondOfDay();
    return seconds.subtract(seconds.setScale(0, RoundingMode.FLOOR)).add(BigDecimal.valueOf(whole));
  }

  private static LocalDateTime utc(BigDecimal seconds) {
    return LocalDateTime.ofEpochSecond(
        seconds.setScale(0, RoundingMode.FLOOR).longValueExact(), 0, ZoneOffset.UTC);
  }

  private String fraction(BigDecimal seconds) {
    return seconds
        .subtract(seconds.setScale(0, RoundingMode.FLOOR))
        .setScale(scale)
        .toPlainString()
        .substring(1);
  }

  /** The text of a value; an instant is in UTC and does not say so. */
  String text(Value value) {
    BigDecimal number = value.number();
    return switch (kind) {
      case INTEGER, DECIMAL, ENUM, IPV4 -> number.toPlainString();
      case FLOAT ->
          value.isNaN() ? "nan" : Double.toString(value.floating()).replace("Infinity", "inf");
      case DAY -> LocalDate.ofEpochDay(number.longValueExact()).toString();
      case INSTANT -> CLOCK.format(utc(number)) + fraction(number);
      case SPAN -> {
        long whole = number.abs().longValue();
        yield String.format(
            Locale.ROOT,
            "%s%02d:%02d:%02d%s",
            number.signum() < 0 ? "-" : "",
            whole / 3600,
            whole / 60 % 60,
            whole % 60,
            fraction(number.abs()));
      }
      case TEXT, ID -> value.text();
    };
  }

  /** An expression of this type. */
  String sql(Value value) {
    String source =
        switch (kind) {
          case INTEGER, DECIMAL, DAY, SPAN, ID -> "'" + text(value) + "'";
          case FLOAT ->
              "reinterpretAsFloat64(toInt64(" + Double.doubleToLongBits(value.floating()) + "))";
          case ENUM, IPV4 -> kind == Kind.ENUM ? text(value) : "toUInt32(" + text(value) + ")";
          case INSTANT ->
              "toDateTime64(toDecimal128('"
                  + value.number().toPlainString()
                  + "', "
                  + scale
                  + "), "
                  + scale
                  + ")";
          case TEXT ->
              "unhex('" + HexFormat.of().formatHex(value.text().getBytes(ISO_8859_1)) + "')";
        };
    return "CAST(" + source + " AS " + type.text() + ")";
  }

  /** An expression whose text {@link #parse} reads. */
  String shown(String value) {
    return switch (kind) {
      case INTEGER -> type == PlainType.BOOL ? "toUInt8(" + value + ")" : value;
      case DECIMAL, ID, SPAN -> value;
      case FLOAT -> "toFloat64(" + value + ")";
      case DAY, ENUM, IPV4 -> (kind == Kind.IPV4 ? "toUInt32(" : "toInt32(") + value + ")";
      case INSTANT ->
          type instanceof DataType.DateTimeType
              ? "toUInt32(" + value + ")"
              : "toDecimal128(" + value + ", " + scale + ")";
      case TEXT -> "hex(" + value + ")";
    };
  }

  Value parse(String shown) {
    return switch (kind) {
      case INTEGER, DECIMAL, DAY, ENUM, IPV4, INSTANT -> Value.of(new BigDecimal(shown));
      case FLOAT ->
          Value.of(Double.parseDouble(shown.replace("inf", "Infinity").replace("nan", "NaN")));
      case TEXT -> Value.of(new String(HexFormat.of().parseHex(shown), ISO_8859_1));
      case ID -> Value.of(shown);
      case SPAN -> {
        BigDecimal seconds =
            Arrays.stream(shown.replace("-", "").split(":", -1))
                .map(BigDecimal::new)
                .reduce(
                    BigDecimal.ZERO, (sum, part) -> sum.multiply(BigDecimal.valueOf(60)).add(part));
        yield Value.of(shown.startsWith("-") ? seconds.negate() : seconds);
      }
    };
  }

  @Override
  public String toString() {
    return type.text();
  }
}
