package io.coppice.distributed.insert;

import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.send.RemoteSettings;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.write.BlockLimits;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a statement asks of an insert into a Distributed table. Immutable.
 *
 * @param settings of the statement
 * @param user who inserts
 * @param depth how many Distributed tables the rows have passed already
 */
public record InsertOptions(Map<String, Literal> settings, String user, long depth) {
  private static final long MOST_SECONDS = Duration.ofDays(36_500).toSeconds();

  public InsertOptions {
    settings = Map.copyOf(settings);
  }

  /** Those of an insert that begins here, by the default user. */
  public static InsertOptions of(Map<String, Literal> settings) {
    return new InsertOptions(settings, "default", 0);
  }

  /** The same with one more setting. */
  public InsertOptions with(String name, Literal value) {
    Map<String, Literal> more = new LinkedHashMap<>(settings);
    more.put(name, value);
    return new InsertOptions(more, user, depth);
  }

  boolean foreground() {
    return shardId() != 0
        || flag(false, "distributed_foreground_insert", "insert_distributed_sync");
  }

  Optional<Duration> timeout() {
    long seconds = whole(0, "distributed_background_insert_timeout", "insert_distributed_timeout");
    return Optional.of(Duration.ofSeconds(Math.min(seconds, MOST_SECONDS)))
        .filter(time -> !time.isZero());
  }

  /** 0 unless all rows go to one given shard. */
  long shardId() {
    return whole(0, "insert_shard_id");
  }

  boolean oneRandomShard() {
    return flag(false, "insert_distributed_one_random_shard");
  }

  boolean preferLocal() {
    return flag(true, "prefer_localhost_replica");
  }

  boolean compactNames() {
    return flag(true, "use_compact_format_in_distributed_parts_names");
  }

  /** 0 for no limit. */
  long mostDepth() {
    return whole(5, "max_distributed_depth");
  }

  /** Whether so much is a block of its own. */
  boolean enough(long rows, long bytes) {
    long minRows = whole(BlockLimits.DEFAULT.minRows(), "min_insert_block_size_rows");
    long minBytes = whole(BlockLimits.DEFAULT.minBytes(), "min_insert_block_size_bytes");
    return (minRows == 0 && minBytes == 0)
        || (minRows > 0 && rows >= minRows)
        || (minBytes > 0 && bytes >= minBytes);
  }

  /** Whether the shards are to drop rows that come again. */
  public boolean deduplicates() {
    return RemoteSettings.deduplicate(travelling());
  }

  /** The {@code insert_deduplication_token}. */
  public Optional<String> token() {
    return text(RemoteSettings.TOKEN).filter(token -> !token.isEmpty());
  }

  /** The settings that travel with the rows, but for those about deduplication. */
  public Map<String, String> remoteSettings() {
    Map<String, String> remote = travelling();
    remote.remove(RemoteSettings.DEDUPLICATE_MODE);
    remote.remove(RemoteSettings.TOKEN);
    remote.remove(RemoteSettings.DEDUPLICATE);
    remote.remove(BlockIds.SETTING);
    return remote;
  }

  private Map<String, String> travelling() {
    Map<String, String> remote = new TreeMap<>();
    for (String name : settings.keySet()) {
      if (RemoteSettings.travels(name)) {
        remote.put(name, text(name).orElseThrow());
      }
    }
    return remote;
  }

  private Optional<String> text(String name) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    return Optional.ofNullable(settings.get(name))
        .map(value -> known == null ? new SettingValue(name, value).text() : known.text(value));
  }

  private Optional<SettingValue> value(String... names) {
    for (String name : names) {
      if (settings.containsKey(name)) {
        return text(name).map(text -> new SettingValue(name, new Literal.StringLiteral(text)));
      }
    }
    return Optional.empty();
  }

  private boolean flag(boolean otherwise, String... names) {
    return value(names).map(SettingValue::flag).orElse(otherwise);
  }

  private long whole(long otherwise, String... names) {
    return value(names).map(SettingValue::whole).orElse(otherwise);
  }
}
