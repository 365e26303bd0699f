package io.coppice.query.system;

import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import java.util.List;

/**
 * A setting that ClickHouse 26.7 has. {@link SettingsRegistry} also tells its status.
 *
 * @param type its name for the kind of values
 * @param otherwise the value that it has unless it is set
 * @param aliasFor the setting that this is another name of; empty if it is none
 */
public record KnownSetting(String name, String type, String otherwise, String aliasFor) {
  /** All settings of statements. */
  public static List<KnownSetting> ofStatements() {
    return SettingsRegistry.ofQueries().values().stream()
        .filter(RegisteredSetting::listed)
        .map(one -> new KnownSetting(one.name(), one.type(), one.defaultValue(), one.aliasFor()))
        .toList();
  }
}
