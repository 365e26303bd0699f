package io.coppice.parts.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingType;
import java.math.BigInteger;
import java.util.Locale;
import java.util.Set;

/**
 * A setting of ClickHouse 26.7, and what Coppice does with it.
 *
 * @param type ClickHouse's name for the kind of its values
 * @param aliasFor the setting that this is another name of; empty if it is none
 * @param group the key of its reason in {@link SettingsRegistry#reasons}; empty if it needs none
 */
public record RegisteredSetting(
    String name, String type, String defaultValue, String aliasFor, Status status, String group) {

  /** The limits that 0 does not lift. */
  private static final Set<String> WITHOUT_UNLIMITED =
      Set.of(
          "function_range_max_elements_in_block",
          "input_format_json_max_depth",
          "regexp_max_matches_per_row");

  /** What a value other than the default does. */
  public enum Status {
    /** It has the effect that it has in ClickHouse. */
    HONOURED,
    /** It is accepted and has no effect, which harms nothing. */
    IGNORED,
    /** It is an error. */
    REFUSED;

    /** The status as documents and system tables show it. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Why it has its status; empty for most that are honoured. */
  public String reason() {
    return SettingsRegistry.reasons().getOrDefault(group, "");
  }

  /** Whether ClickHouse itself only accepts and ignores it. */
  public boolean obsolete() {
    return group.equals("obsolete");
  }

  /** Whether ClickHouse lists it among the settings of its kind. */
  public boolean listed() {
    return !group.equals("own");
  }

  /**
   * Whether a server starts with a warning when a profile has it although it is refused. These are
   * common in profiles copied from ClickHouse, and guard neither data nor results.
   */
  public boolean toleratedInProfile() {
    return switch (group) {
      case "spill", "bandwidth", "http-server" -> true;
      default -> false;
    };
  }

  /** Whether a value is refused. */
  public boolean refuses(Literal value) {
    return status == Status.REFUSED
        && !isDefault(value)
        && !(group.equals("raised") && raises(value));
  }

  private boolean raises(Literal value) {
    String limit = text(value);
    return limit.equals("0")
        ? !WITHOUT_UNLIMITED.contains(name)
        : limit.matches("[0-9]+")
            && new BigInteger(limit).compareTo(new BigInteger(defaultValue)) > 0;
  }

  /** Whether a value is the default, however it is spelled. */
  public boolean isDefault(Literal value) {
    return same(value, new Literal.StringLiteral(defaultValue));
  }

  /** Whether two values mean the same. */
  public boolean same(Literal a, Literal b) {
    return text(a).equals(text(b));
  }

  /** The canonical text of a value, or its own text if the type has no such value. */
  public String text(Literal value) {
    try {
      return SettingType.text(SettingType.named(type).parse(name, value));
    } catch (EngineException e) {
      return SettingType.text(value);
    }
  }

  /**
   * Returns unless the value is refused.
   *
   * @throws EngineException NOT_IMPLEMENTED
   */
  public void check(Literal value) {
    if (refuses(value)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "setting %s = %s is not supported. %s Leave it at %s, its default",
          name,
          value.text(),
          reason(),
          defaultValue.isEmpty() ? "''" : defaultValue);
    }
  }
}
