package io.coppice.query.system;

import io.coppice.engine.Table;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.settings.TableDefaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The tables settings, merge_tree_settings and warnings. Stateless. */
final class SettingTables {
  private SettingTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put(
        "settings",
        asked ->
            constrained(
                asked,
                settings(
                    SettingsRegistry.ofQueries(), SettingsRegistry::queryKey, asked.settings())));
    // As in ClickHouse, what a session sets is no matter of tables.
    sources.put(
        "merge_tree_settings",
        asked ->
            settings(SettingsRegistry.ofTables(), SettingsRegistry::tableKey, configured(asked)));
    sources.put("warnings", SettingTables::warnings);
  }

  private static List<SystemRow> settings(
      Map<String, RegisteredSetting> known,
      Function<String, Optional<SettingKey<?>>> keys,
      Map<String, String> set) {
    // Clients send no setting that is shown as read-only.
    boolean locked = LimitKeys.READONLY.inTexts(set) == 1;
    List<SystemRow> rows = new ArrayList<>();
    for (RegisteredSetting setting : known.values()) {
      if (!setting.listed()) {
        continue;
      }
      Optional<SettingKey<?>> key = keys.apply(setting.name());
      Optional<String> given =
          key.map(SettingKey::names).orElse(List.of(setting.name())).stream()
              .filter(set::containsKey)
              .findFirst()
              .map(set::get);
      String value =
          given.or(() -> key.map(SettingKey::defaultText)).orElse(setting.defaultValue());
      rows.add(
          new SystemRow()
              .set("name", setting.name())
              .set("value", value)
              .set("default", setting.defaultValue())
              .set("changed", given.isPresent())
              .set("readonly", locked || setting.status() == RegisteredSetting.Status.REFUSED)
              .set("type", setting.type())
              .set("alias_for", setting.aliasFor())
              .set("is_obsolete", setting.obsolete())
              .set("description", key.map(SettingKey::description).orElse(""))
              .set("tier", setting.obsolete() ? "Obsolete" : "Production")
              .set("status", setting.status().text())
              .set("status_reason", setting.reason()));
    }
    return rows;
  }

  private static Map<String, String> configured(SystemTables.Asked asked) {
    Map<String, String> texts = new HashMap<>();
    asked
        .engine()
        .config()
        .tableDefaults()
        .forEach((name, value) -> texts.put(name, SettingType.text(value)));
    return texts;
  }

  /** Adds the MIN, MAX and CONST of the user's profiles. */
  private static List<SystemRow> constrained(SystemTables.Asked asked, List<SystemRow> rows) {
    for (ProfileElement.Setting limit :
        asked.access().user().map(UserAccess::constraints).orElse(List.of())) {
      for (SystemRow row : rows) {
        if (row.text("name").equals(limit.name())) {
          row.set("min", limit.min().map(SettingType::text))
              .set("max", limit.max().map(SettingType::text));
          limit
              .writability()
              .filter(ProfileElement.Writability.CONST::equals)
              .ifPresent(any -> row.set("readonly", true));
        }
      }
    }
    return rows;
  }

  private static List<SystemRow> warnings(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    asked
        .engine()
        .reconfiguration()
        .problems()
        .forEach(problem -> rows.add(new SystemRow().set("message", problem.text())));
    for (Unserved table : asked.engine().unservedTables().values()) {
      rows.add(
          new SystemRow()
              .set(
                  "message",
                  Secrets.mask(
                      "table %s is not available: %s".formatted(table.name(), table.reason()))));
    }
    UnusableUsers.warnings(asked.engine())
        .forEach(warning -> rows.add(new SystemRow().set("message", warning)));
    TableDefaults.warnings(asked.engine())
        .forEach(warning -> rows.add(new SystemRow().set("message", warning)));
    CatalogVersion catalog = asked.engine().snapshots().catalog();
    catalog
        .names()
        .forEach(
            name ->
                catalog
                    .find(name)
                    .flatMap(table -> asked.engine().ambiguousTimes().warning(table.entry()))
                    .ifPresent(
                        text ->
                            rows.add(
                                new SystemRow()
                                    .set("message", "table " + name.text() + ": " + text))));
    BlendedRows.warnings(asked.engine())
        .forEach(warning -> rows.add(new SystemRow().set("message", warning)));
    for (Table table : asked.engine().tables()) {
      SettingsRegistry.warnings(table.name().text(), table.create().settings())
          .forEach(warning -> rows.add(new SystemRow().set("message", warning)));
      if (!Disks.policyName(table.create().settings()).equals(table.storagePolicy().name())) {
        rows.add(
            new SystemRow()
                .set(
                    "message",
                    "table %s names a storage policy or disk that is not configured; its parts are in the data directory"
                        .formatted(table.name().text())));
      }
    }
    return rows;
  }
}
