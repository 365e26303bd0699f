package io.coppice.parts.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import java.math.BigInteger;
import java.util.Map;
import java.util.Optional;

/**
 * The value of a setting that has no {@link SettingKey}, read by {@link SettingType}. Immutable.
 *
 * @param name of the setting, for errors
 * @param literal as it was written
 */
public record SettingValue(String name, Literal literal) {

  /** Its words, without quotes; of a Bool 0 or 1. */
  public String text() {
    return SettingType.text(literal);
  }

  /** A {@link SettingType#UNSIGNED}, at most {@link Long#MAX_VALUE}. */
  public long whole() {
    BigInteger value = integer(SettingType.UNSIGNED);
    return value.bitLength() > 63 ? Long.MAX_VALUE : value.longValue();
  }

  /** A {@link SettingType#SIGNED}. */
  public long signed() {
    return integer(SettingType.SIGNED).longValue();
  }

  private BigInteger integer(SettingType type) {
    return ((Literal.IntegerLiteral) type.parse(name, literal)).value();
  }

  /**
   * A {@link SettingType#BOOL} in a definition. It refuses yes, on and their like, because
   * ClickHouse must be able to open the definition.
   *
   * @throws EngineException CANNOT_CONVERT_TYPE or CANNOT_PARSE_BOOL if it is neither 0 nor 1
   */
  public boolean flag() {
    if (literal instanceof Literal.StringLiteral && !text().matches("(?i)[01]|true|false")) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_BOOL, "setting %s = %s, expected 0 or 1", name, literal.text());
    }
    return integer(SettingType.BOOL).signum() != 0;
  }

  /**
   * Whether a setting is there and not off. It refuses no value, so that stored definitions open.
   */
  public static boolean isOn(Map<String, Literal> settings, String name) {
    return settings.containsKey(name)
        && parseFlag(new SettingValue(name, settings.get(name)).text()).orElse(true);
  }

  /** What a text means for a setting that is on or off, in any case; empty if it means neither. */
  public static Optional<Boolean> parseFlag(String text) {
    return SettingType.flag(text);
  }

  /**
   * A number with a fraction.
   *
   * @throws EngineException CANNOT_PARSE_NUMBER
   */
  public double decimal() {
    return Double.parseDouble(SettingType.FLOAT.parse(name, literal).text());
  }
}
