package io.coppice.replicated.replica;

import io.coppice.base.setting.Setting;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.setting.TableKeys;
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
          ReplicaKeys.REPLICATED_FORMAT_VERSION.name(),
          ReplicaKeys.REPLICATED_FORMAT_VERSION.defaultValue(),
          Setting.Unit.COUNT,
          CLASSIC_FORMAT,
          8,
          ReplicaKeys.REPLICATED_FORMAT_VERSION.description());
  public static final Setting DEDUP_WINDOW =
      ReplicaKeys.REPLICATED_DEDUPLICATION_WINDOW.asSetting(Setting.Unit.COUNT);
  public static final Setting DEDUP_SECONDS =
      ReplicaKeys.REPLICATED_DEDUPLICATION_WINDOW_SECONDS.asSetting(Setting.Unit.SECONDS);
  public static final Setting ASYNC_DEDUP_WINDOW =
      ReplicaKeys.REPLICATED_DEDUPLICATION_WINDOW_FOR_ASYNC_INSERTS.asSetting(Setting.Unit.COUNT);
  public static final Setting ASYNC_DEDUP_SECONDS =
      ReplicaKeys.REPLICATED_DEDUPLICATION_WINDOW_SECONDS_FOR_ASYNC_INSERTS.asSetting(
          Setting.Unit.SECONDS);
  static final Setting RESERVE_AFTER =
      ReplicaKeys.REPLICATED_RESERVE_BLOCK_NUMBER_AFTER.asSetting(Setting.Unit.COUNT);
  public static final Setting MIN_LOGS =
      ReplicaKeys.MIN_REPLICATED_LOGS_TO_KEEP.asSetting(Setting.Unit.COUNT);
  public static final Setting MAX_LOGS =
      ReplicaKeys.MAX_REPLICATED_LOGS_TO_KEEP.asSetting(Setting.Unit.COUNT);
  public static final Setting KEPT_MUTATIONS =
      ReplicaKeys.FINISHED_MUTATIONS_TO_KEEP.asSetting(Setting.Unit.COUNT);
  public static final Setting CLEANUP_PERIOD =
      ReplicaKeys.CLEANUP_DELAY_PERIOD.asSetting(Setting.Unit.SECONDS);
  public static final Setting SWEEP_PERIOD =
      ReplicaKeys.SHARED_STORAGE_SWEEP_PERIOD.asSetting(Setting.Unit.SECONDS);
  public static final Setting ACCEPT_OLDER_LIST =
      ReplicaKeys.SHARED_STORAGE_ACCEPT_OLDER_LIST.asSetting(Setting.Unit.FLAG);
  public static final Setting ALLOW_MISSING_PARTS =
      ReplicaKeys.SHARED_STORAGE_ALLOW_MISSING_PARTS.asSetting(Setting.Unit.FLAG);
  public static final Setting QUEUED_MERGES =
      ReplicaKeys.MAX_REPLICATED_MERGES_IN_QUEUE.asSetting(Setting.Unit.COUNT);
  public static final Setting QUEUED_MUTATIONS =
      ReplicaKeys.MAX_REPLICATED_MUTATIONS_IN_QUEUE.asSetting(Setting.Unit.COUNT);
  public static final Setting SINGLE_REPLICA =
      ReplicaKeys.EXECUTE_MERGES_ON_SINGLE_REPLICA_TIME_THRESHOLD.asSetting(Setting.Unit.SECONDS);
  public static final Setting PREFER_FETCH_AGE =
      ReplicaKeys.PREFER_FETCH_MERGED_PART_TIME_THRESHOLD.asSetting(Setting.Unit.SECONDS);
  public static final Setting PREFER_FETCH_BYTES =
      ReplicaKeys.PREFER_FETCH_MERGED_PART_SIZE_THRESHOLD.asSetting(Setting.Unit.BYTES);
  public static final Setting FETCH_BACKOFF =
      ReplicaKeys.MAX_POSTPONE_TIME_FOR_FAILED_REPLICATED_FETCHES_MS.asSetting(
          Setting.Unit.MILLISECONDS);
  public static final Setting MERGE_BACKOFF =
      ReplicaKeys.MAX_POSTPONE_TIME_FOR_FAILED_REPLICATED_MERGES_MS.asSetting(
          Setting.Unit.MILLISECONDS);
  public static final Setting TASK_BACKOFF =
      ReplicaKeys.MAX_POSTPONE_TIME_FOR_FAILED_REPLICATED_TASKS_MS.asSetting(
          Setting.Unit.MILLISECONDS);
  public static final Setting ALWAYS_FETCH =
      ReplicaKeys.ALWAYS_FETCH_MERGED_PART.asSetting(Setting.Unit.FLAG);
  public static final Setting CAN_LEAD =
      ReplicaKeys.REPLICATED_CAN_BECOME_LEADER.asSetting(Setting.Unit.FLAG);
  public static final Setting REMOVE_EMPTY =
      TableKeys.REMOVE_EMPTY_PARTS.asSetting(Setting.Unit.FLAG);

  public static final Setting PREFIXED_ENDPOINT =
      ReplicaKeys.ENABLE_THE_ENDPOINT_ID_WITH_ZOOKEEPER_NAME_PREFIX.asSetting(Setting.Unit.FLAG);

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
    this.compatibility = ReplicaKeys.COMPATIBILITY.given(given).flatMap(PartForms::ofRelease);
  }

  private Optional<SettingValue> value(String name) {
    return Optional.ofNullable(given.get(name)).map(literal -> new SettingValue(name, literal));
  }

  /** The value of a count or a size. */
  public long number(Setting setting) {
    return value(setting.name()).map(SettingValue::whole).orElse(setting.defaultValue());
  }

  /** The value of a time; at most some decades, so that it can be added to a clock. */
  public Duration time(Setting setting) {
    double number =
        value(setting.name()).map(SettingValue::decimal).orElse((double) setting.defaultValue());
    double bounded = Math.max(0, Math.min(number, Integer.MAX_VALUE));
    return Duration.ofMillis(
        (long) (setting.unit() == Setting.Unit.SECONDS ? bounded * 1000 : bounded));
  }

  /** The value of a flag. */
  public boolean flag(Setting setting) {
    return value(setting.name()).map(SettingValue::flag).orElse(setting.defaultValue() == 1);
  }

  /** Whether the table itself says {@code fsync_after_insert}, whatever the engine's durability. */
  public boolean syncsEachInsert() {
    return PartKeys.FSYNC_AFTER_INSERT.in(given);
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
    return ReplicaKeys.REPLICATED_MAX_RATIO_OF_WRONG_PARTS.in(given);
  }

  /** The forms of the release that the table's {@code compatibility} names. */
  Optional<PartForms> compatibility() {
    return compatibility;
  }

  /** False if {@code auto_statistics_types} says that the table's merges add no statistics. */
  public boolean automaticStatistics() {
    return !ReplicaKeys.AUTO_STATISTICS_TYPES.in(given).isBlank();
  }
}
