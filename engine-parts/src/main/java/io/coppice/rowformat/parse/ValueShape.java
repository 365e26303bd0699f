package io.coppice.rowformat.parse;

import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The narrowest types that keep a value of a text input as it is written. */
public enum ValueShape {
  BOOL("Bool"),
  /** Integers that a Float64 holds too. */
  NATURAL("Int64"),
  INTEGER("Int64"),
  LARGE_NATURAL("Int64"),
  LARGE_INTEGER("Int64"),
  UNSIGNED("UInt64"),
  WIDE_INTEGER("Int128"),
  FLOAT("Float64"),
  /** Days that a DateTime holds too, in every zone. */
  DATE("Date"),
  EDGE_DATE("Date"),
  /** Days that a DateTime64(9) holds too. */
  WIDE_DATE("Date32"),
  FAR_DATE("Date32"),
  TIME("DateTime"),
  FINE_TIME("DateTime64(9)"),
  /** Times of which some name their offset from UTC. */
  OFFSET_TIME("DateTime64(9)"),
  TEXT("String");

  /** No type holds a longer number, and parsing one takes quadratic time. */
  private static final int MAX_NUMBER_CHARS = 1000;

  private static final Pattern NUMBER =
      Pattern.compile("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]{1,9})?");
  private static final Pattern NO_NUMBER = Pattern.compile("[+-]?(inf|nan)");
  private static final Pattern ZEROS_OR_PHONE = Pattern.compile("[+-]?0[0-9].*|\\+[0-9]{7,}");
  private static final Pattern ISO =
      Pattern.compile(
          "([0-9]{4}-[0-9]{2}-[0-9]{2})([ T](?:[01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]((?:\\.[0-9]{1,9})?(?:Z|[+-](?:0[0-9]|1[0-4])(?::?[0-5][0-9])?)?))?");
  private static final Pattern LOCAL = Pattern.compile("[+-]?[0-9][0-9.,:/ -]*[0-9]");
  private static final int MAX_SHAPED_NUMBER_CHARS = 400;

  private final String type;

  ValueShape(String type) {
    this.type = type;
  }

  String type() {
    return type;
  }

  /** The type in standard SQL, where a time without an offset has no zone. */
  String standardType() {
    return this == TIME || this == FINE_TIME
        ? DateTime64Type.withoutZone(this == TIME ? 0 : 9).text()
        : type;
  }

  /** A field of CSV or TSV, with {@code NaN}, {@code Infinity} and {@code 15.03.2024} respelled. */
  public static String respelled(String text, FormatSettings settings) {
    if (text.length() == 10
        && text.charAt(2) == '.'
        && text.charAt(5) == '.'
        && !settings.stated(FormatSetting.DATE_TIME_INPUT)) {
      return text.substring(6) + "-" + text.substring(3, 5) + "-" + text.substring(0, 2);
    }
    return switch (text) {
      case "NaN" -> "nan";
      case "Infinity", "+Infinity", "Inf", "+Inf" -> "inf";
      case "-Infinity", "-Inf" -> "-inf";
      default -> text;
    };
  }

  /** Whether a text looks like a number, date or truth value, also one that is kept as a String. */
  public static boolean typed(String text) {
    return text.length() <= MAX_SHAPED_NUMBER_CHARS
        && (text.equals("true")
            || text.equals("false")
            || Stream.of(NUMBER, NO_NUMBER, ISO, LOCAL)
                .anyMatch(form -> form.matcher(text).matches()));
  }

  /**
   * The shape of a text.
   *
   * @param numbers whether the text may be a number or a truth value, as it may without quotes
   * @param exponents whether {@code 12E3} is a number whatever the settings say, as in JSON
   */
  public static ValueShape of(
      String text, boolean numbers, boolean exponents, FormatSettings settings) {
    if (text.length() > MAX_SHAPED_NUMBER_CHARS) {
      return TEXT;
    }
    if (numbers && isShortNatural(text) && settings.is(FormatSetting.INFER_INTEGERS)) {
      return NATURAL;
    }
    if (numbers && (text.equals("true") || text.equals("false"))) {
      return BOOL;
    }
    if (numbers && NO_NUMBER.matcher(text).matches()) {
      return FLOAT;
    }
    if (numbers && NUMBER.matcher(text).matches()) {
      return ZEROS_OR_PHONE.matcher(text).matches() ? TEXT : number(text, exponents, settings);
    }
    Matcher iso = ISO.matcher(text);
    return iso.matches() ? moment(iso, settings) : TEXT;
  }

  /** The most frequent values need no pattern. A Float64 holds 15 digits. */
  private static boolean isShortNatural(String text) {
    boolean digits =
        text.length() == 1 || (text.length() > 1 && text.length() <= 15 && text.charAt(0) != '0');
    for (int i = 0; digits && i < text.length(); i++) {
      digits = text.charAt(i) >= '0' && text.charAt(i) <= '9';
    }
    return digits;
  }

  private static ValueShape number(String text, boolean exponents, FormatSettings settings) {
    if (text.length() > MAX_NUMBER_CHARS) {
      return TEXT;
    }
    int exponent = Math.max(text.indexOf('e'), text.indexOf('E'));
    boolean point = text.indexOf('.') >= 0;
    if (exponent >= 0 && !exponents && !settings.is(FormatSetting.INFER_EXPONENTS)) {
      boolean code = !point && Character.isDigit(text.charAt(exponent + 1));
      if (code || settings.stated(FormatSetting.INFER_EXPONENTS)) {
        return TEXT;
      }
    }
    if (point || exponent >= 0 || !settings.is(FormatSetting.INFER_INTEGERS)) {
      return survivesFloat(text) ? FLOAT : TEXT;
    }
    BigInteger value = new BigInteger(text);
    boolean negative = value.signum() < 0;
    if (value.bitLength() <= 53) {
      return negative ? INTEGER : NATURAL;
    }
    if (value.bitLength() < Long.SIZE) {
      return negative ? LARGE_INTEGER : LARGE_NATURAL;
    }
    if (value.bitLength() == Long.SIZE && !negative) {
      return UNSIGNED;
    }
    return value.bitLength() < 2 * Long.SIZE ? WIDE_INTEGER : TEXT;
  }

  /** Whether the nearest Float64 has all the digits of a number. */
  public static boolean survivesFloat(String number) {
    double nearest = Double.parseDouble(number);
    if (Double.isInfinite(nearest)) {
      return false;
    }
    BigDecimal written = new BigDecimal(number).stripTrailingZeros();
    return new BigDecimal(nearest)
                .round(new MathContext(written.precision(), RoundingMode.HALF_EVEN))
                .compareTo(written)
            == 0
        || BigDecimal.valueOf(nearest).compareTo(written) == 0
        // The shortest form of a Float64 may round its 17th digit either way.
        || written.precision() == 17 && written.scale() > 2 && nearest != 0;
  }

  private static ValueShape moment(Matcher iso, FormatSettings settings) {
    LocalDate day;
    try {
      day = LocalDate.parse(iso.group(1));
    } catch (DateTimeException e) {
      return TEXT;
    }
    boolean inDateTime = day.toEpochDay() > 0 && day.getYear() < 2106;
    boolean inDateTime64 = day.getYear() >= 1900 && day.getYear() < 2262;
    if (iso.group(2) != null) {
      boolean plain = iso.group(3).isEmpty() && !settings.is(FormatSetting.INFER_ONLY_DATETIME64);
      if (!inDateTime64 || !settings.is(FormatSetting.INFER_DATETIMES)) {
        return TEXT;
      }
      boolean offset = iso.group(3).chars().anyMatch(c -> c == 'Z' || c == '+' || c == '-');
      return offset ? OFFSET_TIME : plain && inDateTime ? TIME : FINE_TIME;
    }
    if (day.getYear() < 1900 || day.getYear() > 2299 || !settings.is(FormatSetting.INFER_DATES)) {
      return TEXT;
    }
    if (0 <= day.toEpochDay() && day.toEpochDay() <= 0xFFFF) {
      return inDateTime ? DATE : EDGE_DATE;
    }
    return inDateTime64 ? WIDE_DATE : FAR_DATE;
  }

  /** The shape that keeps the values of both. */
  ValueShape with(ValueShape other) {
    if (compareTo(other) > 0) {
      return other.with(this);
    }
    if (this == other) {
      return this;
    }
    boolean number = compareTo(NATURAL) >= 0;
    boolean signed = this == INTEGER || this == LARGE_INTEGER;
    boolean moment = compareTo(DATE) >= 0;
    return switch (other) {
      case INTEGER, LARGE_INTEGER, WIDE_INTEGER -> number ? other : TEXT;
      case LARGE_NATURAL -> !number ? TEXT : signed ? LARGE_INTEGER : other;
      case UNSIGNED -> !number ? TEXT : signed ? WIDE_INTEGER : other;
      case FLOAT -> this == NATURAL || this == INTEGER ? FLOAT : TEXT;
      case EDGE_DATE, WIDE_DATE, FAR_DATE -> moment ? other : TEXT;
      case TIME, FINE_TIME -> !moment || this == FAR_DATE ? TEXT : this == DATE ? other : FINE_TIME;
      case OFFSET_TIME -> !moment || this == FAR_DATE ? TEXT : other;
      default -> TEXT;
    };
  }
}
