package io.coppice.engine;

import io.coppice.language.expression.Literal;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.write.PartitionLimit;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.ReplicatedInsert;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Translates between {@link InsertSettings} and the named settings that spool files carry to a
 * shard. Stateless.
 */
final class ShardSettings {
  private static final String PARTITIONS = "max_partitions_per_insert_block";
  private static final String THROW_ON_PARTITIONS = "throw_on_max_partitions_per_insert_block";
  private static final String PARTS_TO_DELAY = "parts_to_delay_insert";
  private static final String PARTS_TO_THROW = "parts_to_throw_insert";
  private static final String WITHOUT_VIEWS = "materialized_views_ignore_errors";
  private static final String FOLDING = "optimize_on_insert";
  private static final String QUORUM = "insert_quorum";
  private static final String QUORUM_MILLIS = "insert_quorum_timeout";
  private static final String QUORUM_PARALLEL = "insert_quorum_parallel";
  private static final String VERSION = "insert_deduplication_version";

  private ShardSettings() {}

  /** The named settings that differ from their defaults. */
  static Map<String, Literal> named(InsertSettings settings) {
    Map<String, Literal> named = new HashMap<>();
    Map<String, Object> defaults = values(InsertSettings.DEFAULT);
    values(settings)
        .forEach(
            (name, value) -> {
              if (!value.equals(defaults.get(name))) {
                named.put(name, new Literal.StringLiteral(value.toString()));
              }
            });
    return named;
  }

  private static Map<String, Object> values(InsertSettings settings) {
    ReplicatedInsert replicated = settings.replicated();
    Map<String, Object> values = new HashMap<>();
    values.put("min_insert_block_size_rows", settings.blocks().minRows());
    values.put("min_insert_block_size_bytes", settings.blocks().minBytes());
    values.put(PARTITIONS, settings.partitions().most());
    values.put(THROW_ON_PARTITIONS, settings.partitions().refusing());
    values.put(PARTS_TO_DELAY, settings.partsToDelay().orElse(0));
    values.put(PARTS_TO_THROW, settings.partsToThrow().orElse(0));
    values.put(WITHOUT_VIEWS, settings.withoutViews());
    values.put(FOLDING, settings.folding());
    values.put(
        QUORUM, replicated.quorum() == ReplicatedInsert.MAJORITY ? "auto" : replicated.quorum());
    values.put(QUORUM_MILLIS, replicated.quorumTimeout().toMillis());
    values.put(QUORUM_PARALLEL, replicated.parallel());
    values.put(VERSION, replicated.version().name().toLowerCase(Locale.ROOT));
    return values;
  }

  /** What named settings ask of the shard's table. */
  static InsertSettings of(Map<String, Literal> named) {
    SettingValue quorum = value(named, QUORUM);
    String version = value(named, VERSION).text();
    return InsertSettings.DEFAULT
        .withPartitions(
            new PartitionLimit(
                value(named, PARTITIONS).whole(), value(named, THROW_ON_PARTITIONS).flag()))
        .withParts(
            OptionalLong.of(value(named, PARTS_TO_DELAY).whole()),
            OptionalLong.of(value(named, PARTS_TO_THROW).whole()))
        .withoutViews(value(named, WITHOUT_VIEWS).flag())
        .withFolding(value(named, FOLDING).flag())
        .withReplicated(
            ReplicatedInsert.DEFAULT
                .withQuorum(
                    quorum.text().startsWith("auto") ? ReplicatedInsert.MAJORITY : bounded(quorum),
                    Duration.ofMillis(bounded(value(named, QUORUM_MILLIS))))
                .withParallel(value(named, QUORUM_PARALLEL).flag())
                .withVersion(
                    Arrays.stream(DedupIds.Version.values())
                        .filter(one -> one.name().equalsIgnoreCase(version))
                        .findFirst()
                        .orElse(ReplicatedInsert.DEFAULT.version())));
  }

  private static int bounded(SettingValue value) {
    return (int) Math.min(Integer.MAX_VALUE, value.whole());
  }

  private static SettingValue value(Map<String, Literal> named, String name) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    String text = named.containsKey(name) ? known.text(named.get(name)) : known.defaultValue();
    return new SettingValue(name, new Literal.StringLiteral(text));
  }
}
