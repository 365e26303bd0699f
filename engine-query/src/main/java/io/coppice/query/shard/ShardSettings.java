package io.coppice.query.shard;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingKey.Trait;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.protocol.CustomValues;
import io.coppice.protocol.Timeouts;
import io.coppice.protocol.WireSettings;
import io.coppice.query.settings.Settings;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The settings of a statement that concern its reading of shards. */
public record ShardSettings(Map<String, Literal> all) {

  /**
   * A whole number or a flag, which has its default unless it is set.
   *
   * @deprecated Use {@link #get}.
   */
  @Deprecated
  public long number(String name) {
    return (long) Double.parseDouble(text(name));
  }

  /**
   * Whether a flag is on.
   *
   * @deprecated Use {@link #get}.
   */
  @Deprecated
  public boolean flag(String name) {
    return Double.parseDouble(text(name)) != 0;
  }

  /** The value of a setting. */
  public <T> T get(SettingKey<T> key) {
    return key.in(all);
  }

  private String text(String name) {
    RegisteredSetting setting = SettingsRegistry.ofQueries().get(name);
    if (setting == null) {
      return CustomValues.text(all.get(name));
    }
    return all.containsKey(name) ? setting.text(all.get(name)) : setting.defaultValue();
  }

  Timeouts timeouts(boolean secure) {
    SettingKey<Duration> connect =
        secure
            ? ClusterKeys.CONNECT_TIMEOUT_WITH_FAILOVER_SECURE_MS
            : ClusterKeys.CONNECT_TIMEOUT_WITH_FAILOVER_MS;
    return new Timeouts(
        time(connect),
        time(ServerKeys.SEND_TIMEOUT),
        time(ServerKeys.RECEIVE_TIMEOUT),
        time(ClusterKeys.HANDSHAKE_TIMEOUT_MS));
  }

  /** A timeout, of which 0 means none. */
  private Duration time(SettingKey<Duration> key) {
    Duration time = get(key);
    return time.isZero() ? Duration.ofMillis(Long.MAX_VALUE) : time;
  }

  /**
   * Those that go with the query. The time zone always does, so that a shard's own zone does not
   * change what times without a zone mean.
   */
  WireSettings forShards() {
    Map<String, String> sent = new LinkedHashMap<>();
    all.keySet().stream()
        .filter(
            name ->
                !SettingsRegistry.has(name, Trait.NOT_SENT_WITH_QUERY)
                    || SettingsRegistry.has(name, Trait.CHANGES_VALUES))
        .filter(name -> !SettingsRegistry.changesResultOfClickHouse(name))
        .forEach(name -> sent.put(name, text(name)));
    boolean zoned = !List.of("", "UTC").contains(text(Settings.TIMEZONE));
    if (!zoned) {
      sent.put(Settings.TIMEZONE, "UTC");
    }
    Set<String> custom = new HashSet<>(sent.keySet());
    custom.removeIf(SettingsRegistry.ofQueries()::containsKey);
    // A shard that does not know one of these must fail, because it would give other rows.
    Set<String> important = new HashSet<>(zoned ? Set.of(Settings.TIMEZONE) : Set.of());
    Stream.of(QueryKeys.TRANSFORM_NULL_IN, QueryKeys.AGGREGATE_FUNCTIONS_NULL_FOR_EMPTY)
        .filter(this::get)
        .forEach(key -> important.add(key.name()));
    return new WireSettings(sent, important, custom);
  }
}
