package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.Ref;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingKey.Trait;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.settings.Settings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/** Applies changes of settings, and refuses those that the current settings forbid. Stateless. */
public final class SettingChanges {

  private SettingChanges() {}

  /**
   * Parses and checks the settings of a SET, a SETTINGS clause or a URL.
   *
   * @return all settings that hold afterwards, with their values in canonical form
   * @throws EngineException READONLY, QUERY_IS_PROHIBITED, SETTING_CONSTRAINT_VIOLATION, or as
   *     {@link Settings#check}
   */
  public static Map<String, Literal> apply(
      Map<String, Literal> current, Map<String, Literal> changes, ProfileConstraints constraints) {
    Map<String, Literal> all = new LinkedHashMap<>(current);
    if (changes.isEmpty()) {
      return all;
    }
    CustomSettings custom = constraints.custom();
    Map<String, Literal> parsed = Settings.parse(custom.without(changes));
    parsed.putAll(custom.only(changes));
    parsed.forEach(
        (name, value) -> {
          if (differs(current, name, value)) {
            if (!constraints.changeableInReadonly(name) || name.equals(Settings.READONLY)) {
              requireChangeable(current, name, value);
            }
            constraints.require(name, value);
          }
          SettingsRegistry.queryKey(name).ifPresent(key -> key.names().forEach(all::remove));
          all.put(name, value);
        });
    if (all.size() > CustomSettings.MAX_COUNT
        && custom.only(all).size() > CustomSettings.MAX_COUNT) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a session may have at most %d custom settings; reuse their names, or begin a new session",
          CustomSettings.MAX_COUNT);
    }
    return all;
  }

  /**
   * A session's settings after SET ROLE. A role that comes on brings its values, but lifts neither
   * {@code readonly} nor {@code allow_ddl = 0}. A role that goes off leaves its values.
   */
  public static Map<String, Literal> withRoles(
      Engine engine, Map<String, Literal> current, UserAccess before, UserAccess after) {
    Map<String, Literal> all = new LinkedHashMap<>(current);
    if (!before.enabledRoles().containsAll(after.enabledRoles())) {
      Map<String, Literal> former = ofProfile(engine, before);
      ofProfile(engine, after)
          .forEach(
              (name, value) -> {
                boolean lifts =
                    name.equals(Settings.READONLY)
                            && Settings.readOnly(current)
                            && LimitKeys.READONLY.parse(value) != 1
                        || name.equals(LimitKeys.ALLOW_DDL.name())
                            && !LimitKeys.ALLOW_DDL.in(current);
                if (!lifts && !value.equals(former.get(name))) {
                  SettingsRegistry.queryKey(name)
                      .ifPresent(key -> key.names().forEach(all::remove));
                  all.put(name, value);
                }
              });
    }
    return all;
  }

  /** The settings that a user's sessions begin with. Those of other programs are left out. */
  public static Map<String, Literal> ofProfile(Engine engine, UserAccess user) {
    return user.values(
        elements -> ofProfile(elements, ProfileConstraints.of(engine, Optional.empty())));
  }

  /**
   * Some settings of a user's profiles. A refused value of another setting does not matter.
   *
   * @param user empty for the profile {@code default}, which all users have
   */
  public static Map<String, Literal> ofProfile(
      Engine engine, Optional<UserAccess> user, Predicate<String> wanted) {
    AccessState state = engine.access().state();
    List<ProfileElement.Setting> elements = new ArrayList<>();
    if (user.isPresent()) {
      elements.addAll(user.get().settings());
    } else {
      state
          .find(EntityKind.SETTINGS_PROFILE, EntityName.of("default"))
          .ifPresent(profile -> collect(state, profile, new HashSet<>(), elements));
    }
    elements.removeIf(element -> !wanted.test(element.name()));
    return ofProfile(elements, ProfileConstraints.of(engine, Optional.empty()));
  }

  private static void collect(
      AccessState state, Entity profile, Set<UUID> seen, List<ProfileElement.Setting> to) {
    for (ProfileElement element :
        seen.add(profile.id()) ? profile.settings() : List.<ProfileElement>of()) {
      if (element instanceof ProfileElement.Setting setting) {
        to.add(setting);
      } else if (((ProfileElement.Parent) element).profile() instanceof Ref.Id parent) {
        state.find(parent.id()).ifPresent(one -> collect(state, one, seen, to));
      }
    }
  }

  private static Map<String, Literal> ofProfile(
      List<ProfileElement.Setting> elements, ProfileConstraints none) {
    return apply(Map.of(), Settings.ofProfile(elements, none.custom()::has), none);
  }

  /** As {@link #apply}, for the SETTINGS clause of a subquery. */
  static Map<String, Literal> applyNested(
      Map<String, Literal> current, Map<String, Literal> changes, ProfileConstraints constraints) {
    Map<String, Literal> all = apply(current, changes, constraints);
    changes.forEach(
        (name, value) -> {
          if (SettingsRegistry.has(name, Trait.WHOLE_STATEMENT) && differs(current, name, value)) {
            throw EngineException.of(
                ErrorCode.NOT_IMPLEMENTED,
                "setting %s applies to a whole statement; move it from the subquery to the end of the outermost query",
                name);
          }
        });
    return all;
  }

  private static boolean differs(Map<String, Literal> current, String name, Literal value) {
    RegisteredSetting setting = SettingsRegistry.ofQueries().get(name);
    Optional<Literal> present =
        SettingsRegistry.queryKey(name).map(SettingKey::names).orElse(List.of(name)).stream()
            .filter(current::containsKey)
            .findFirst()
            .map(current::get);
    return !present
        .map(now -> ProfileConstraints.text(name, now).equals(ProfileConstraints.text(name, value)))
        .orElseGet(() -> setting != null && setting.isDefault(value));
  }

  private static void requireChangeable(Map<String, Literal> current, String name, Literal value) {
    if (name.equals(Settings.READONLY) && Settings.readOnly(current)) {
      if (LimitKeys.READONLY.parse(value) != 1) {
        throw EngineException.of(
            ErrorCode.READONLY,
            "can't loosen the setting readonly once it is on; use another session or user that is not read-only");
      }
    } else if (locked(current, name) && !tightens(current, name, value)) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't change the setting %s with readonly = 1; readonly = 2 allows that, so use a session or a user that has readonly = 2 or 0",
          name);
    } else if (name.equals(LimitKeys.ALLOW_DDL.name()) && !LimitKeys.ALLOW_DDL.in(current)) {
      throw EngineException.of(
          ErrorCode.QUERY_IS_PROHIBITED,
          "can't change the setting allow_ddl once it is 0; use another session or user");
    }
  }

  /** Whether {@code readonly = 1} holds, and forbids changing a setting. */
  private static boolean locked(Map<String, Literal> current, String name) {
    return LimitKeys.READONLY.in(current) == 1
        && SettingsRegistry.queryKey(name)
            .map(key -> !key.has(Trait.READONLY_MAY_CHANGE))
            .orElseGet(() -> !SettingsRegistry.ofQueries().containsKey(name));
  }

  /** Whether a value lowers a limit or sets one, as drivers do for timeouts and row counts. */
  private static boolean tightens(Map<String, Literal> current, String name, Literal value) {
    if (name.equals(LimitKeys.RESULT_OVERFLOW_MODE.name())) {
      return !BoundedRows.isSetBy(current);
    }
    if (!SettingsRegistry.has(name, Trait.READONLY_MAY_LOWER)) {
      return false;
    }
    double wanted = new SettingValue(name, value).decimal();
    double now =
        current.containsKey(name) ? new SettingValue(name, current.get(name)).decimal() : 0;
    return wanted > 0 && (now <= 0 || wanted <= now);
  }
}
