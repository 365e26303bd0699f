package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingKey.Trait;
import io.coppice.language.setting.SettingTopic;
import io.coppice.language.setting.SettingType;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Every query setting and table setting of ClickHouse 26.7, each honoured, ignored or refused. The
 * checks of statements, the system tables and docs/reference/settings.md all come from here.
 * Thread-safe.
 *
 * <p>Each honoured setting is a {@link SettingKey}. The others are in resources beside this class.
 * {@code query-settings.tsv} and {@code table-settings.tsv} have a line a setting: name, type,
 * default, alias, status, group. {@code setting-reasons.tsv} has the reason of each group.
 */
public final class SettingsRegistry {
  private SettingsRegistry() {}

  /** Holders, so that a file is read when it is first needed. */
  private static final class Queries {
    static final Map<String, RegisteredSetting> ALL =
        read("query-settings.tsv", QueryKeysByName.ALL);
  }

  private static final class Tables {
    static final Map<String, RegisteredSetting> ALL =
        read("table-settings.tsv", TableKeysByName.ALL);
  }

  private static final class QueryKeysByName {
    static final Map<String, SettingKey<?>> ALL = byName(SettingTopic.ofQueries());
  }

  private static final class TableKeysByName {
    static final Map<String, SettingKey<?>> ALL = byName(SettingTopic.ofTables());
  }

  private static final class Reasons {
    static final Map<String, String> ALL = readReasons();
  }

  /** The settings of queries, in the order of their names. */
  public static Map<String, RegisteredSetting> ofQueries() {
    return Queries.ALL;
  }

  /** The settings of MergeTree tables, in the order of their names. */
  public static Map<String, RegisteredSetting> ofTables() {
    return Tables.ALL;
  }

  /** The honoured query setting with a name or an alias. */
  public static Optional<SettingKey<?>> queryKey(String name) {
    return Optional.ofNullable(QueryKeysByName.ALL.get(name));
  }

  /** The honoured query settings that pass a test, in the order of their declarations. */
  public static List<SettingKey<?>> queryKeys(Predicate<SettingKey<?>> test) {
    return SettingTopic.ofQueries().stream()
        .flatMap(topic -> topic.keys().stream())
        .filter(test)
        .toList();
  }

  /** The honoured table setting with a name. */
  public static Optional<SettingKey<?>> tableKey(String name) {
    return Optional.ofNullable(TableKeysByName.ALL.get(name));
  }

  /** Whether a query setting is honoured and has a trait. */
  public static boolean has(String name, Trait trait) {
    return queryKey(name).filter(key -> key.has(trait)).isPresent();
  }

  /** Whether Coppice ignores a setting with which a shard of ClickHouse would give other rows. */
  @Internal
  public static boolean changesResultOfClickHouse(String name) {
    return ofQueries().containsKey(name)
        && ofQueries()
            .get(name)
            .group()
            .matches("at-limit|odd-input|analyzer|newest|materialized|inference");
  }

  /** The reasons for statuses, by {@link RegisteredSetting#group}. */
  public static Map<String, String> reasons() {
    return Reasons.ALL;
  }

  /** A setting in a CREATE TABLE, which may also name those of queries. */
  public static Optional<RegisteredSetting> inTable(String name) {
    return Optional.ofNullable(ofTables().get(name))
        .or(() -> Optional.ofNullable(ofQueries().get(name)));
  }

  /**
   * Checks the settings that a new table or an ALTER names. Unknown names are left to {@link
   * TableSettings#of}.
   *
   * @throws io.coppice.base.error.EngineException as {@link RegisteredSetting#check}
   */
  public static void checkTable(Map<String, Literal> settings) {
    settings.forEach(
        (name, value) ->
            inTable(name)
                .ifPresent(
                    setting -> {
                      setting.check(value);
                      if (setting.listed()) {
                        SettingType.named(setting.type()).check(name, value);
                      }
                    }));
  }

  /** A sentence for each setting of a stored table that {@link #checkTable} would refuse. */
  public static List<String> warnings(String table, Map<String, Literal> settings) {
    List<String> warnings = new ArrayList<>();
    settings.forEach(
        (name, value) ->
            inTable(name)
                .filter(setting -> setting.refuses(value))
                .ifPresent(
                    setting ->
                        warnings.add(
                            "table %s has the setting %s = %s, which Coppice ignores. %s"
                                .formatted(table, name, value.text(), setting.reason()))));
    return warnings;
  }

  private static Map<String, RegisteredSetting> read(
      String resource, Map<String, SettingKey<?>> honoured) {
    Map<String, RegisteredSetting> all = new TreeMap<>();
    honoured.forEach(
        (name, key) ->
            all.put(
                name,
                new RegisteredSetting(
                    name,
                    key.typeName(),
                    key.clickHouseDefault(),
                    name.equals(key.name()) ? "" : key.name(),
                    RegisteredSetting.Status.HONOURED,
                    key.has(Trait.OWN) ? "own" : key.has(Trait.OF_HTTP) ? "http" : "")));
    for (String[] cells : lines(resource)) {
      all.put(
          cells[0],
          new RegisteredSetting(
              cells[0],
              cells[1],
              cells[2].translateEscapes(),
              cells[3],
              RegisteredSetting.Status.valueOf(cells[4].toUpperCase(Locale.ROOT)),
              cells[5]));
    }
    return Collections.unmodifiableMap(new LinkedHashMap<>(all));
  }

  private static Map<String, SettingKey<?>> byName(List<SettingTopic> topics) {
    Map<String, SettingKey<?>> keys = new HashMap<>();
    for (SettingTopic topic : topics) {
      for (SettingKey<?> key : topic.keys()) {
        for (String name : key.names()) {
          keys.put(name, key);
        }
      }
    }
    return keys;
  }

  private static Map<String, String> readReasons() {
    Map<String, String> all = new LinkedHashMap<>();
    lines("setting-reasons.tsv").forEach(cells -> all.put(cells[0], cells[1]));
    return Collections.unmodifiableMap(all);
  }

  private static List<String[]> lines(String resource) {
    try (InputStream in = SettingsRegistry.class.getResourceAsStream(resource)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .map(line -> line.split("\t", -1))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("can't read " + resource + " inside the library", e);
    }
  }
}
