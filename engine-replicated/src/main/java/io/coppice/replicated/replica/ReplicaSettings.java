package io.coppice.replicated.replica;

import io.coppice.base.setting.Setting;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.TableSettings.Profile;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** The settings of a table that are about replication, with ClickHouse's names. Immutable. */
public final class ReplicaSettings {
  /** The forms of 18.16.1, the oldest that are written. */
  public static final int CLASSIC_FORMAT = 4;

  public static final Setting FORMAT_VERSION =
      new Setting(
          "replicated_format_version",
          8,
          Setting.Unit.COUNT,
          CLASSIC_FORMAT,
          8,
          "The newest form of log entries that is written; with 4 all znodes are as 18.16 has them.");
  public static final Setting DEDUP_WINDOW =
      count("replicated_deduplication_window", 10_000, "Blocks remembered for deduplication.");
  public static final Setting DEDUP_SECONDS =
      seconds(
          "replicated_deduplication_window_seconds",
          3600,
          "How long a block is remembered for deduplication.");
  public static final Setting ASYNC_DEDUP_WINDOW =
      count(
          "replicated_deduplication_window_for_async_inserts",
          10_000,
          "Async inserts remembered for deduplication.");
  public static final Setting ASYNC_DEDUP_SECONDS =
      seconds(
          "replicated_deduplication_window_seconds_for_async_inserts",
          604_800,
          "How long an async insert is remembered for deduplication.");
  public static final Setting MIN_LOGS =
      count("min_replicated_logs_to_keep", 10, "Entries that stay although all have them.");
  public static final Setting MAX_LOGS =
      count("max_replicated_logs_to_keep", 1000, "Entries kept for an offline replica.");
  public static final Setting KEPT_MUTATIONS =
      count("finished_mutations_to_keep", 100, "Mutations that stay when done; 0 for all.");
  public static final Setting CLEANUP_PERIOD =
      seconds("cleanup_delay_period", 30, "Time between two cleanups.");
  public static final Setting QUEUED_MERGES =
      count("max_replicated_merges_in_queue", 1000, "With this many no merge is planned.");
  public static final Setting QUEUED_MUTATIONS =
      count("max_replicated_mutations_in_queue", 8, "Parts whose mutation is planned at once.");
  public static final Setting SINGLE_REPLICA =
      seconds(
          "execute_merges_on_single_replica_time_threshold",
          0,
          "How long a merge is left to one replica.");
  public static final Setting PREFER_FETCH_AGE =
      seconds(
          "prefer_fetch_merged_part_time_threshold",
          3600,
          "Large merges that are older are fetched.");
  public static final Setting PREFER_FETCH_BYTES =
      of(
          "prefer_fetch_merged_part_size_threshold",
          10L << 30,
          Setting.Unit.BYTES,
          "Old merges that are larger are fetched.");
  public static final Setting FETCH_BACKOFF =
      of(
          "max_postpone_time_for_failed_replicated_fetches_ms",
          60_000,
          Setting.Unit.MILLISECONDS,
          "The longest wait after a fetch failed.");
  public static final Setting MERGE_BACKOFF =
      of(
          "max_postpone_time_for_failed_replicated_merges_ms",
          60_000,
          Setting.Unit.MILLISECONDS,
          "The longest wait after a merge or mutation failed.");
  public static final Setting TASK_BACKOFF =
      of(
          "max_postpone_time_for_failed_replicated_tasks_ms",
          300_000,
          Setting.Unit.MILLISECONDS,
          "The longest wait after another entry failed.");
  public static final Setting ALWAYS_FETCH =
      Setting.flag("always_fetch_merged_part", false, "Leaves all merging to other replicas.");
  public static final Setting CAN_LEAD =
      Setting.flag("replicated_can_become_leader", true, "Whether it plans merges.");
  public static final Setting REMOVE_EMPTY =
      Setting.flag("remove_empty_parts", true, "Whether parts without rows are dropped.");

  public static final Setting PREFIXED_ENDPOINT =
      Setting.flag(
          "enable_the_endpoint_id_with_zookeeper_name_prefix",
          false,
          "Whether parts are requested by the name of the ZooKeeper too; the same on all replicas.");

  private final Map<String, Literal> given;
  private final int format;
  private final Optional<PartForms> compatibility;

  /**
   * The settings of a table.
   *
   * @throws EngineException ARGUMENT_OUT_OF_BOUND for a format that there is not
   */
  public ReplicaSettings(Map<String, Literal> given, Profile profile) {
    this.given = Map.copyOf(given);
    boolean classic = profile == Profile.CLASSIC && !given.containsKey(FORMAT_VERSION.name());
    this.format = classic ? CLASSIC_FORMAT : (int) FORMAT_VERSION.check(number(FORMAT_VERSION));
    this.compatibility =
        value("compatibility").map(SettingValue::text).flatMap(PartForms::ofRelease);
  }

  private static Setting of(String name, long usual, Setting.Unit unit, String text) {
    return new Setting(name, usual, unit, 0, Long.MAX_VALUE, text);
  }

  private static Setting count(String name, long usual, String text) {
    return of(name, usual, Setting.Unit.COUNT, text);
  }

  private static Setting seconds(String name, long usual, String text) {
    return of(name, usual, Setting.Unit.SECONDS, text);
  }

  private Optional<SettingValue> value(String name) {
    return Optional.ofNullable(given.get(name)).map(literal -> new SettingValue(name, literal));
  }

  /** The value of a count or a size. */
  public long number(Setting setting) {
    long number = value(setting.name()).map(SettingValue::whole).orElse(setting.defaultValue());
    return number < 0 ? Long.MAX_VALUE : number; // a UInt64
  }

  /** The value of a time; at most some decades, so that it can be added to a clock. */
  public Duration time(Setting setting) {
    long number = Math.min(number(setting), Integer.MAX_VALUE);
    return setting.unit() == Setting.Unit.SECONDS
        ? Duration.ofSeconds(number)
        : Duration.ofMillis(number);
  }

  /** The value of a flag. */
  public boolean flag(Setting setting) {
    return value(setting.name()).map(SettingValue::flag).orElse(setting.defaultValue() == 1);
  }

  /** The newest form of entries that is written. */
  public int format() {
    return format;
  }

  /** Whether all is written so that 18.16.1 understands it. */
  public boolean classic() {
    return format == CLASSIC_FORMAT;
  }

  /**
   * The share of rows in parts that the coordinator does not know above which a start is refused.
   */
  public double wrongPartsRatio() {
    return value("replicated_max_ratio_of_wrong_parts").map(SettingValue::decimal).orElse(0.5);
  }

  /** The forms of the release that the table's {@code compatibility} names. */
  Optional<PartForms> compatibility() {
    return compatibility;
  }

  /** False if {@code auto_statistics_types} says that the table's merges add no statistics. */
  public boolean automaticStatistics() {
    return value("auto_statistics_types").filter(types -> types.text().isBlank()).isEmpty();
  }
}
