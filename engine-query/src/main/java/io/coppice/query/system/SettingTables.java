package io.coppice.query.system;

import io.coppice.engine.Table;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The tables settings, merge_tree_settings and warnings. Stateless. */
final class SettingTables {
  private SettingTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("settings", asked -> settings(SettingsRegistry.ofQueries(), asked.settings()));
    // As in ClickHouse, what a session sets is no matter of tables.
    sources.put("merge_tree_settings", asked -> settings(SettingsRegistry.ofTables(), Map.of()));
    sources.put("warnings", SettingTables::warnings);
  }

  private static List<SystemRow> settings(
      Map<String, RegisteredSetting> known, Map<String, String> set) {
    // Clients send no setting that is shown as read-only.
    boolean locked = set.getOrDefault("readonly", "0").matches("1|true");
    List<SystemRow> rows = new ArrayList<>();
    for (RegisteredSetting setting : known.values()) {
      if (!setting.listed()) {
        continue;
      }
      // Inserts are synchronous here unless asked otherwise; 26.7's default is 1.
      String unset = setting.name().equals("async_insert") ? "0" : setting.defaultValue();
      String value = set.getOrDefault(setting.name(), unset);
      rows.add(
          new SystemRow()
              .set("name", setting.name())
              .set("value", setting.text(new Literal.StringLiteral(value)))
              .set("default", setting.defaultValue())
              .set("changed", set.containsKey(setting.name()))
              .set("readonly", locked || setting.status() == RegisteredSetting.Status.REFUSED)
              .set("type", setting.type())
              .set("alias_for", setting.aliasFor())
              .set("is_obsolete", setting.obsolete())
              .set("tier", setting.obsolete() ? "Obsolete" : "Production")
              .set("status", setting.status().text())
              .set("status_reason", setting.reason()));
    }
    return rows;
  }

  private static List<SystemRow> warnings(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (Table table : asked.engine().tables()) {
      SettingsRegistry.warnings(table.name().text(), table.create().settings())
          .forEach(warning -> rows.add(new SystemRow().set("message", warning)));
    }
    return rows;
  }
}
