package io.coppice.query.settings;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.NearNames;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import java.math.BigInteger;
import java.util.Optional;

/**
 * Checks the names and values of query settings against the {@link SettingsRegistry}. Stateless.
 */
public final class KnownSettings {

  private KnownSettings() {}

  /**
   * Refuses an unknown setting, a value that its type does not have, and a refused setting with a
   * value other than its default.
   *
   * @throws EngineException UNKNOWN_SETTING, NOT_IMPLEMENTED, or what 26.7 says of such a value
   */
  public static void check(String name, Literal value) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    if (known == null) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_SETTING,
          "there is no setting %s%s",
          name,
          NearNames.hint(name, SettingsRegistry.ofQueries().keySet()));
    }
    checkValue(name, known.type(), value);
    known.check(value);
  }

  /** The value that a text is for a setting: a number, unless the setting takes texts. */
  public static Literal value(String name, String text) {
    String type =
        Optional.ofNullable(SettingsRegistry.ofQueries().get(name))
            .map(RegisteredSetting::type)
            .orElse("String");
    String number =
        type.equals("Bool") ? text.replaceFirst("^true$", "1").replaceFirst("^false$", "0") : text;
    return !type.equals("String") && !type.equals("Char") && number.matches("-?[0-9]{1,18}")
        ? Literal.IntegerLiteral.of(Long.parseLong(number))
        : new Literal.StringLiteral(text);
  }

  private static String plain(Literal value) {
    return value instanceof Literal.BoolLiteral flag
        ? flag.value() ? "1" : "0"
        : Settings.text(value);
  }

  private static void checkValue(String name, String type, Literal value) {
    switch (type) {
      case "Bool" -> checkBool(name, value);
      case "UInt64", "NonZeroUInt64", "Int64", "Int32", "MaxThreads", "UInt64Auto" ->
          checkInteger(name, type, value);
      case "Float", "Double", "Seconds", "Milliseconds" -> checkNumber(name, value);
      case "String" -> {
        if (!(value instanceof Literal.StringLiteral)) {
          throw refused(ErrorCode.BAD_GET, name, value, "a string");
        }
      }
      case "Char" -> {
        if (plain(value).length() > 1) {
          throw refused(
              ErrorCode.SIZE_OF_FIXED_STRING_DOESNT_MATCH, name, value, "a single character");
        }
      }
      default -> {} // names of ways, which those who serve them know
    }
  }

  private static void checkBool(String name, Literal value) {
    if (value instanceof Literal.IntegerLiteral number
        && !number.value().equals(BigInteger.ZERO)
        && !number.value().equals(BigInteger.ONE)) {
      throw refused(ErrorCode.CANNOT_CONVERT_TYPE, name, value, "0 or 1");
    }
    if (value instanceof Literal.StringLiteral text
        && SettingValue.parseFlag(text.value()).isEmpty()) {
      throw refused(ErrorCode.CANNOT_PARSE_BOOL, name, value, "0 or 1");
    }
  }

  private static void checkInteger(String name, String type, Literal value) {
    boolean signed = type.startsWith("Int");
    if (value instanceof Literal.StringLiteral text) {
      boolean auto =
          (type.equals("MaxThreads") || type.equals("UInt64Auto"))
              && text.value().startsWith("auto");
      if (!auto && !text.value().matches(signed ? "[+-]?\\d+" : "\\+?\\d+")) {
        throw refused(ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED, name, value, "a whole number");
      }
    }
    if (!signed && value instanceof Literal.IntegerLiteral number && number.value().signum() < 0) {
      throw refused(ErrorCode.CANNOT_CONVERT_TYPE, name, value, "a number from 0 on");
    }
  }

  private static void checkNumber(String name, Literal value) {
    if (value instanceof Literal.StringLiteral text) {
      try {
        double unused = Double.parseDouble(text.value());
      } catch (NumberFormatException e) {
        throw refused(ErrorCode.CANNOT_PARSE_NUMBER, name, value, "a number");
      }
    }
  }

  private static EngineException refused(
      ErrorCode code, String name, Literal value, String expected) {
    return EngineException.of(
        code, "setting %s: the value %s, expected %s", name, value.text(), expected);
  }
}
