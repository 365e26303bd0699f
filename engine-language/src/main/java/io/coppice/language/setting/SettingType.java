package io.coppice.language.setting;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Literal.BoolLiteral;
import io.coppice.language.expression.Literal.FloatLiteral;
import io.coppice.language.expression.Literal.IntegerLiteral;
import io.coppice.language.expression.Literal.StringLiteral;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The kinds of values that settings have, and the only parser of their spellings. It takes each
 * spelling that ClickHouse 26.7 takes, and its errors have that release's codes. A number beyond
 * the range of its type stands for the nearest one inside.
 */
public enum SettingType {
  /** 0 or 1; in a string also true and false, yes and no, on and off, in any case. */
  BOOL,
  /** A fraction is cut off. A string may end in K, M, G or T, or Ki, Mi, Gi or Ti. */
  UNSIGNED,
  /** {@link #UNSIGNED} without 0. */
  POSITIVE,
  /** {@link #UNSIGNED} with negative numbers. */
  SIGNED,
  /** {@link #UNSIGNED} or the string auto. */
  AUTO,
  /** A finite number. */
  FLOAT,
  /** A string of at most one character. */
  CHAR,
  STRING,
  /** Any other type, such as a choice of words. The values are kept as they are written. */
  OTHER;

  private static final BigInteger MAX_UNSIGNED =
      BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);
  private static final BigInteger MIN_SIGNED = BigInteger.valueOf(Long.MIN_VALUE);
  private static final BigInteger MAX_SIGNED = BigInteger.valueOf(Long.MAX_VALUE);
  private static final Pattern INTEGER = Pattern.compile("([+-]?[0-9]{1,40})(?:([KMGTkmgt])(i)?)?");
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?");

  /** The type that ClickHouse's name in system.settings stands for. */
  public static SettingType named(String name) {
    return switch (name) {
      case "Bool" -> BOOL;
      case "UInt64", "UInt32", "Milliseconds" -> UNSIGNED;
      case "NonZeroUInt64" -> POSITIVE;
      case "Int64", "Int32" -> SIGNED;
      case "MaxThreads", "UInt64Auto" -> AUTO;
      case "Float", "Double", "Seconds" -> FLOAT;
      case "Char" -> CHAR;
      case "String", "Timezone", "Map" -> STRING;
      default -> OTHER;
    };
  }

  /** The text of a value, without the quotes of a string. A Bool is 0 or 1. */
  public static String text(Literal value) {
    if (value instanceof BoolLiteral flag) {
      return flag.value() ? "1" : "0";
    }
    return value instanceof StringLiteral text ? text.value() : value.text();
  }

  /** The meaning of a text for a {@link #BOOL}; empty if it has none. */
  public static Optional<Boolean> flag(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "1", "true", "t", "yes", "y", "on" -> Optional.of(true);
      case "0", "false", "f", "no", "n", "off" -> Optional.of(false);
      default -> Optional.empty();
    };
  }

  /**
   * Parses the value that a statement gives to a setting. Unlike {@link #parse}, it refuses the
   * spellings that only stored definitions may have.
   */
  public Literal check(String name, Literal value) {
    boolean quoted = value instanceof StringLiteral;
    String text = text(value);
    if (this == STRING && !quoted) {
      throw refused(ErrorCode.BAD_GET, name, value, "a string");
    }
    if (this == FLOAT && quoted && !NUMBER.matcher(text).matches()) {
      // '1d' and '1m' are neither a day nor a minute.
      boolean begins = NUMBER.matcher(text).lookingAt();
      throw refused(
          begins ? ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED : ErrorCode.CANNOT_PARSE_NUMBER,
          name,
          value,
          "a number");
    }
    boolean unsigned = this == UNSIGNED || this == POSITIVE || this == AUTO;
    if (unsigned && value instanceof FloatLiteral number && number.value() < 0) {
      throw refused(ErrorCode.CANNOT_CONVERT_TYPE, name, value, "a number of 0 or more");
    }
    return parse(name, value);
  }

  /**
   * The canonical form of a value: an integer wherever it is one, also for a {@link #BOOL}.
   *
   * @param name of the setting, for errors
   * @throws EngineException with ClickHouse's code if the type has no such value
   */
  public Literal parse(String name, Literal value) {
    return switch (this) {
      case BOOL -> IntegerLiteral.of(bool(name, value) ? 1 : 0);
      case UNSIGNED -> unsigned(name, value);
      case POSITIVE -> {
        IntegerLiteral number = unsigned(name, value);
        if (number.value().signum() == 0) {
          throw refused(ErrorCode.BAD_ARGUMENTS, name, value, "a number of 1 or more");
        }
        yield number;
      }
      case SIGNED -> new IntegerLiteral(integer(name, value).max(MIN_SIGNED).min(MAX_SIGNED));
      // ClickHouse sends the automatic number of threads as 'auto(8)', with or without the quotes.
      case AUTO ->
          text(value).startsWith("auto") || text(value).startsWith("'auto")
              ? new StringLiteral("auto")
              : unsigned(name, value);
      case FLOAT -> {
        double number = number(name, value);
        yield number == Math.rint(number) && Math.abs(number) < 1e15
            ? IntegerLiteral.of((long) number)
            : new FloatLiteral(number);
      }
      case CHAR -> {
        if (text(value).length() > 1) {
          throw refused(
              ErrorCode.SIZE_OF_FIXED_STRING_DOESNT_MATCH, name, value, "a single character");
        }
        yield new StringLiteral(text(value));
      }
      case STRING -> new StringLiteral(text(value));
      case OTHER -> value;
    };
  }

  private static boolean bool(String name, Literal value) {
    if (value instanceof StringLiteral text) {
      return flag(text.value())
          .orElseThrow(() -> refused(ErrorCode.CANNOT_PARSE_BOOL, name, value, "0 or 1"));
    }
    double number = number(name, value);
    if (number < 0 || number > 1) {
      throw refused(ErrorCode.CANNOT_CONVERT_TYPE, name, value, "0 or 1");
    }
    return number != 0; // ClickHouse takes a fraction for true
  }

  private static IntegerLiteral unsigned(String name, Literal value) {
    BigInteger number = integer(name, value);
    if (number.signum() < 0 && !(value instanceof FloatLiteral)) {
      throw refused(
          value instanceof StringLiteral
              ? ErrorCode.CANNOT_PARSE_NUMBER
              : ErrorCode.CANNOT_CONVERT_TYPE,
          name,
          value,
          "a number of 0 or more");
    }
    return new IntegerLiteral(number.max(BigInteger.ZERO).min(MAX_UNSIGNED));
  }

  private static BigInteger integer(String name, Literal value) {
    if (value instanceof IntegerLiteral number) {
      return number.value();
    }
    if (!(value instanceof StringLiteral text)) {
      return new BigDecimal(number(name, value)).toBigInteger();
    }
    Matcher parts = INTEGER.matcher(text.value());
    if (!parts.matches()) {
      throw refused(ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED, name, value, "an integer");
    }
    BigInteger number = new BigInteger(parts.group(1));
    if (parts.group(2) == null) {
      return number;
    }
    int power = "KMGT".indexOf(parts.group(2).toUpperCase(Locale.ROOT)) + 1;
    return number.multiply(BigInteger.valueOf(parts.group(3) == null ? 1000 : 1024).pow(power));
  }

  private static double number(String name, Literal value) {
    if (value instanceof Literal.NullLiteral) {
      throw refused(ErrorCode.CANNOT_CONVERT_TYPE, name, value, "a number");
    }
    String text = text(value);
    double number;
    try {
      number = value instanceof FloatLiteral written ? written.value() : Double.parseDouble(text);
    } catch (NumberFormatException e) {
      number = INTEGER.matcher(text).matches() ? integer(name, value).doubleValue() : Double.NaN;
    }
    if (!Double.isFinite(number)) {
      throw refused(ErrorCode.CANNOT_PARSE_NUMBER, name, value, "a finite number");
    }
    return number;
  }

  static EngineException refused(ErrorCode code, String name, Literal value, String expected) {
    return EngineException.of(code, "setting %s = %s, expected %s", name, value.text(), expected);
  }
}
