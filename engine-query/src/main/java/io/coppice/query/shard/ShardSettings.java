package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSetting;
import io.coppice.protocol.Timeouts;
import io.coppice.protocol.WireSettings;
import io.coppice.query.settings.Settings;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The settings of a statement that concern its reading of shards. */
public record ShardSettings(Map<String, Literal> all) {
  /** They limit the client's result or session, and would cut a shard's share of the rows. */
  private static final Set<String> OF_INITIATOR =
      Set.of(
          "max_result_rows",
          "max_result_bytes",
          "result_overflow_mode",
          "readonly",
          "allow_ddl",
          "distributed_group_by_no_merge");

  /** A whole number or a flag, which has its default unless it is set. */
  public long number(String name) {
    return (long) Double.parseDouble(text(name));
  }

  /** Whether a flag is on. */
  public boolean flag(String name) {
    return number(name) != 0;
  }

  String text(String name) {
    RegisteredSetting setting = SettingsRegistry.ofQueries().get(name);
    return all.containsKey(name) ? setting.text(all.get(name)) : setting.defaultValue();
  }

  /**
   * A setting that is one of some words.
   *
   * @throws EngineException of the given code if it is another
   */
  String choice(String name, ErrorCode code, String... words) {
    String word = text(name);
    if (!List.of(words).contains(word)) {
      throw EngineException.of(
          code, "setting %s is '%s', expected one of %s", name, word, List.of(words));
    }
    return word;
  }

  Timeouts timeouts(boolean secure) {
    String connect =
        secure ? "connect_timeout_with_failover_secure_ms" : "connect_timeout_with_failover_ms";
    return new Timeouts(
        time(connect, 1),
        time("send_timeout", 1000),
        time("receive_timeout", 1000),
        time("handshake_timeout_ms", 1));
  }

  /** A timeout, of which 0 means none. */
  private Duration time(String name, long unitMillis) {
    double millis = Double.parseDouble(text(name)) * unitMillis;
    return Duration.ofMillis(millis > 0 ? (long) millis : Long.MAX_VALUE);
  }

  /**
   * Those that go with the query. The time zone always does, so that a shard's own zone does not
   * change what times without a zone mean.
   */
  WireSettings forShards() {
    Map<String, String> sent = new LinkedHashMap<>();
    all.keySet().stream()
        .filter(name -> !OF_INITIATOR.contains(name) && FormatSetting.named(name).isEmpty())
        .forEach(name -> sent.put(name, text(name)));
    boolean zoned = !List.of("", "UTC").contains(text(Settings.TIMEZONE));
    if (!zoned) {
      sent.put(Settings.TIMEZONE, "UTC");
    }
    return new WireSettings(sent, zoned ? Set.of(Settings.TIMEZONE) : Set.of());
  }
}
