package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.Permissions;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.text.NearNames;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.settings.Settings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The MIN, MAX and CONST of a user's profiles. Immutable. */
public final class SettingConstraints {
  private static final SettingConstraints NONE = new SettingConstraints(List.of());

  private final List<ProfileElement.Setting> constraints;

  private SettingConstraints(List<ProfileElement.Setting> constraints) {
    this.constraints = constraints;
  }

  static SettingConstraints of(Permissions access) {
    return access.user().map(user -> new SettingConstraints(user.constraints())).orElse(NONE);
  }

  /**
   * Refuses an element of a profile whose setting is unknown, or whose values are wrong. Internal.
   */
  public static void check(ProfileElement.Setting setting) {
    if (!SettingsRegistry.ofQueries().containsKey(setting.name())) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_SETTING,
          "there is no setting %s%s",
          setting.name(),
          NearNames.hint(setting.name(), SettingsRegistry.ofQueries().keySet()));
    }
    setting.value().ifPresent(value -> Settings.check(Map.of(setting.name(), value)));
    Stream.of(setting.min(), setting.max())
        .flatMap(Optional::stream)
        .forEach(bound -> number(setting.name(), bound));
  }

  private static double number(String name, Literal value) {
    String text = SettingsRegistry.ofQueries().get(name).text(value);
    if (text.startsWith("auto") || text.startsWith("'auto")) {
      return 0;
    }
    if (!text.matches("-?[0-9]+(\\.[0-9]*)?([eE][+-]?[0-9]+)?")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "setting %s: MIN and MAX are for numbers, found %s",
          name,
          value.text());
    }
    return Double.parseDouble(text);
  }

  private Stream<ProfileElement.Setting> of(String name) {
    if (constraints.isEmpty()) {
      return Stream.empty();
    }
    List<String> names =
        SettingsRegistry.queryKey(name).map(SettingKey::names).orElse(List.of(name));
    return constraints.stream().filter(one -> names.contains(one.name()));
  }

  boolean changeableInReadonly(String name) {
    return of(name)
        .anyMatch(
            one ->
                one.writability()
                    .equals(Optional.of(ProfileElement.Writability.CHANGEABLE_IN_READONLY)));
  }

  /** Refuses a new value by SETTING_CONSTRAINT_VIOLATION. For a limit, 0 is above any MAX. */
  void require(String name, Literal value) {
    for (ProfileElement.Setting constraint : of(name).toList()) {
      if (constraint.writability().equals(Optional.of(ProfileElement.Writability.CONST))) {
        throw EngineException.of(
            ErrorCode.SETTING_CONSTRAINT_VIOLATION, "the setting %s may not be changed", name);
      }
      if (constraint.min().filter(min -> number(name, value) < number(name, min)).isPresent()) {
        throw violated(name, "at least", constraint.min().get());
      }
      if (constraint
          .max()
          .filter(max -> above(name, number(name, value), number(name, max)))
          .isPresent()) {
        throw violated(name, "at most", constraint.max().get());
      }
    }
  }

  private static boolean above(String name, double value, double max) {
    return value > max
        || value <= 0
            && max > 0
            && (name.startsWith("max_")
                || SettingsRegistry.has(name, SettingKey.Trait.READONLY_MAY_LOWER));
  }

  private static EngineException violated(String name, String side, Literal bound) {
    return EngineException.of(
        ErrorCode.SETTING_CONSTRAINT_VIOLATION,
        "the setting %s must be %s %s",
        name,
        side,
        bound.text());
  }
}
