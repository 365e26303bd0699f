package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.FloatText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Numbers, enums, addresses and UUIDs read from text as CAST reads them. */
final class ScalarReaders {
  private static final Pattern FLOAT =
      Pattern.compile("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)(e[+-]?[0-9]+)?");
  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]{1,3})?");

  private ScalarReaders() {}

  /** A reader of one type's text: whole strings, no blanks around. */
  interface Reader<T> {
    T read(String text);
  }

  static EngineException cannot(ErrorCode code, String text, DataType type) {
    String shown = text.length() > 60 ? text.substring(0, 60) + "…" : text;
    return EngineException.of(
        code, "cannot read %s as %s", Identifiers.quoteString(shown), type.text());
  }

  /** Integers of 64 bits at most, and enums. */
  static Reader<Long> longs(DataType type) {
    if (type == PlainType.BOOL) {
      return text ->
          switch (text.toLowerCase(java.util.Locale.ROOT)) {
            case "true", "1", "yes", "on", "t", "y", "enable", "enabled" -> 1L;
            case "false", "0", "no", "off", "f", "n", "disable", "disabled" -> 0L;
            default -> throw cannot(ErrorCode.CANNOT_PARSE_BOOL, text, type);
          };
    }
    if (type.isIntegerOrBool()) {
      return text -> Types.wrap(whole(text, type), type).longValue();
    }
    if (type instanceof EnumType enumeration) {
      Map<String, Long> values = new HashMap<>();
      enumeration.entries().forEach(e -> values.put(e.name(), (long) e.value()));
      return text -> {
        Long value = values.get(text);
        if (value == null) {
          throw cannot(ErrorCode.UNKNOWN_ELEMENT_OF_ENUM, text, type);
        }
        return value;
      };
    }
    if (type == PlainType.IPV4) {
      return text -> {
        long value = IpText.readIpv4(text);
        if (value < 0) {
          throw cannot(ErrorCode.CANNOT_PARSE_IPV4, text, type);
        }
        return value;
      };
    }
    if (type instanceof DecimalType decimal) {
      return text -> decimal(text, decimal).longValueExact();
    }
    return text -> whole(text, type).longValue();
  }

  /** The integer that a text is, if it is one. */
  static Optional<BigInteger> wholeIfAny(String text) {
    return isWhole(text) ? Optional.of(new BigInteger(text)) : Optional.empty();
  }

  private static boolean isWhole(String text) {
    int start = !text.isEmpty() && (text.charAt(0) == '-' || text.charAt(0) == '+') ? 1 : 0;
    boolean digits = text.length() > start && text.length() < 120;
    for (int i = start; i < text.length() && digits; i++) {
      digits = text.charAt(i) >= '0' && text.charAt(i) <= '9';
    }
    return digits;
  }

  static BigInteger whole(String text, DataType type) {
    boolean negative = text.startsWith("-") && !Types.signed(type) && type instanceof PlainType;
    if (!isWhole(text) || negative) {
      boolean sign = negative || text.equals("-") || text.equals("+");
      throw cannot(
          text.isEmpty()
              ? ErrorCode.ATTEMPT_TO_READ_AFTER_EOF
              : sign ? ErrorCode.CANNOT_PARSE_NUMBER : ErrorCode.CANNOT_PARSE_TEXT,
          text,
          type);
    }
    return new BigInteger(text);
  }

  static double floating(String text, DataType type) {
    String lower = text.toLowerCase(java.util.Locale.ROOT);
    switch (lower) {
      case "nan", "+nan" -> {
        return Double.NaN;
      }
      case "-nan" -> {
        return FloatText.NEGATIVE_NAN;
      }
      case "inf", "+inf", "infinity", "+infinity" -> {
        return Double.POSITIVE_INFINITY;
      }
      case "-inf", "-infinity" -> {
        return Double.NEGATIVE_INFINITY;
      }
      default -> {}
    }
    if (!FLOAT.matcher(lower).matches()) {
      boolean begun = !text.isEmpty() && "+-.0123456789".indexOf(text.charAt(0)) >= 0;
      throw cannot(begun ? ErrorCode.CANNOT_PARSE_TEXT : ErrorCode.CANNOT_PARSE_NUMBER, text, type);
    }
    return type == PlainType.FLOAT64 ? Double.parseDouble(lower) : Float.parseFloat(lower);
  }

  static BigInteger decimal(String text, DecimalType type) {
    if (!DECIMAL.matcher(text).matches() || text.length() > 400) {
      throw cannot(
          text.isEmpty() ? ErrorCode.ATTEMPT_TO_READ_AFTER_EOF : ErrorCode.CANNOT_PARSE_TEXT,
          text,
          type);
    }
    BigInteger value =
        new BigDecimal(text).setScale(type.scale(), RoundingMode.DOWN).unscaledValue();
    if (value.abs().compareTo(Numbers.power10(type.precision())) >= 0) {
      throw cannot(ErrorCode.ARGUMENT_OUT_OF_BOUND, text, type);
    }
    return value;
  }

  /** UUID, IPv6, FixedString: bytes of a fixed size. */
  static byte[] bytes(byte[] text, DataType type) {
    if (type instanceof FixedStringType fixed) {
      if (text.length > fixed.sizeBytes()) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_STRING_SIZE,
            "string of %d bytes is too long for %s",
            text.length,
            type.text());
      }
      return java.util.Arrays.copyOf(text, fixed.sizeBytes());
    }
    String string = new String(text, StandardCharsets.UTF_8);
    if (type == PlainType.IPV6) {
      byte[] address = IpText.readIpv6(string);
      if (address == null) {
        throw cannot(ErrorCode.CANNOT_PARSE_IPV6, string, type);
      }
      return address;
    }
    String hex = string.replace("-", "");
    if (hex.length() != 32
        || !(string.length() == 36 || string.length() == 32)
        || !hex.chars().allMatch(c -> Character.digit(c, 16) >= 0)) {
      throw cannot(ErrorCode.CANNOT_PARSE_UUID, string, type);
    }
    byte[] out = new byte[16];
    for (int half = 0; half < 2; half++) {
      for (int i = 0; i < 8; i++) {
        int at = half * 16 + i * 2;
        out[half * 8 + 7 - i] = (byte) Integer.parseInt(hex.substring(at, at + 2), 16);
      }
    }
    return out;
  }
}
