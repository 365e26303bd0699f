package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.language.text.NearNames;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.settings.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The MIN, MAX and CONST of a user's profiles. Immutable. */
public final class ProfileConstraints {
  private static final Pattern NUMBER = Pattern.compile("-?[0-9]+(\\.[0-9]*)?([eE][+-]?[0-9]+)?");

  private final CustomSettings custom;
  private final Optional<UserAccess> user;

  private final List<ProfileElement.Setting> constraints;

  private ProfileConstraints(CustomSettings custom, Optional<UserAccess> user) {
    this.custom = custom;
    this.user = user;
    this.constraints = user.map(UserAccess::constraints).orElse(List.of());
  }

  public static ProfileConstraints of(Engine engine, Optional<UserAccess> user) {
    return new ProfileConstraints(CustomSettings.of(engine), user);
  }

  public static ProfileConstraints of(Context context) {
    return of(context.engine(), context.access().user());
  }

  CustomSettings custom() {
    return custom;
  }

  /** As {@link #check(ProfileElement.Setting)}, where the setting may be a custom one. */
  public static void check(ProfileElement.Setting setting, CustomSettings custom) {
    if (custom.has(setting.name())) {
      checkBounds(setting);
    } else {
      check(setting);
    }
  }

  /** Refuses an element of a profile whose setting is unknown, or whose values are wrong. */
  public static void check(ProfileElement.Setting setting) {
    if (!SettingsRegistry.ofQueries().containsKey(setting.name())) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_SETTING,
          "there is no setting %s%s",
          setting.name(),
          NearNames.hint(setting.name(), SettingsRegistry.ofQueries().keySet()));
    }
    setting.value().ifPresent(value -> Settings.check(Map.of(setting.name(), value)));
    checkBounds(setting);
  }

  private static void checkBounds(ProfileElement.Setting setting) {
    Stream.of(setting.min(), setting.max())
        .flatMap(Optional::stream)
        .forEach(bound -> number(setting.name(), bound));
  }

  /** The canonical text of a value, also of a custom setting. */
  static String text(String name, Literal value) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    return known == null ? SettingType.text(value) : known.text(value);
  }

  private static double number(String name, Literal value) {
    String text = text(name, value);
    if (text.startsWith("auto") || text.startsWith("'auto")) {
      return 0;
    }
    if (!NUMBER.matcher(text).matches()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "setting %s: a profile's limits MIN and MAX are for numbers, found %s",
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
    if (user.isPresent() && name.equals(LimitKeys.MAX_SESSIONS_FOR_USER.name())) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "the setting %s can only be set in a settings profile, not in a query or session",
          name);
    }
    requireWithin(name, value);
  }

  /** As {@link #require}, for a value that is put into a profile. */
  public void requireWithin(String name, Literal value) {
    for (ProfileElement.Setting constraint : of(name).toList()) {
      if (constraint.writability().equals(Optional.of(ProfileElement.Writability.CONST))) {
        throw EngineException.of(
            ErrorCode.SETTING_CONSTRAINT_VIOLATION,
            "the setting %s may not be changed, because the user's profile fixes it",
            name);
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

  /**
   * The settings, of which each that breaks a constraint has its profile's value, or else the
   * bound. A session may have got a value under other roles, or before the constraint was made. A
   * MAX also applies to a default of no limit.
   */
  public Map<String, Literal> enforced(Map<String, Literal> settings) {
    if (constraints.isEmpty()) {
      return settings;
    }
    Map<String, Literal> all = new LinkedHashMap<>(settings);
    for (ProfileElement.Setting constraint : constraints) {
      Optional<SettingKey<?>> key = SettingsRegistry.queryKey(constraint.name());
      if (key.isPresent() || custom.has(constraint.name())) {
        List<String> names = key.map(SettingKey::names).orElse(List.of(constraint.name()));
        Optional<Literal> present =
            names.stream().filter(all::containsKey).findFirst().map(all::get);
        Optional<Literal> allowed = allowed(constraint, present, key);
        if (!allowed.equals(present)) {
          names.forEach(all::remove);
          allowed.ifPresent(
              value ->
                  all.put(constraint.name(), key.map(own -> own.canonical(value)).orElse(value)));
        }
      }
    }
    return all;
  }

  private static Optional<Literal> allowed(
      ProfileElement.Setting constraint, Optional<Literal> present, Optional<SettingKey<?>> key) {
    String name = constraint.name();
    if (constraint.writability().equals(Optional.of(ProfileElement.Writability.CONST))) {
      return constraint.value();
    }
    Optional<Literal> value =
        present.or(() -> key.map(own -> new Literal.StringLiteral(own.defaultText())));
    if (value.isEmpty() || constraint.min().isEmpty() && constraint.max().isEmpty()) {
      return present;
    }
    if (key.isEmpty() && !NUMBER.matcher(text(name, value.get())).matches()) {
      return constraint.value();
    }
    double number = number(name, value.get());
    return constraint
        .max()
        .filter(max -> above(name, number, number(name, max)))
        .or(() -> constraint.min().filter(min -> present.isPresent() && number < number(name, min)))
        .map(bound -> constraint.value().orElse(bound))
        .or(() -> present);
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
        "the setting %s must be %s %s, because the user's profile limits it",
        name,
        side,
        bound.text());
  }
}
