package io.coppice.query.settings;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingType;
import io.coppice.language.text.NearNames;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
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
    parse(name, value);
  }

  /** As {@link #check}; returns the canonical form of the value. */
  static Literal parse(String name, Literal value) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    if (known == null) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_SETTING,
          "there is no setting %s%s",
          name,
          NearNames.hint(name, SettingsRegistry.ofQueries().keySet()));
    }
    Literal parsed = SettingType.named(known.type()).check(name, value);
    known.check(value);
    if (value instanceof Literal.BoolLiteral && known.type().equals("Bool")) {
      return value;
    }
    return SettingsRegistry.queryKey(name).map(key -> key.canonical(parsed)).orElse(parsed);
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
}
