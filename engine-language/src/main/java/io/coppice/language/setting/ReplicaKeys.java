package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.OWN;

import java.time.Duration;

/** The table settings of replication. */
public final class ReplicaKeys {
  static final SettingTopic KEYS = new SettingTopic("Replication");

  public static final SettingKey<Long> REPLICATED_FORMAT_VERSION =
      KEYS.count(
              "replicated_format_version",
              8,
              "The newest format of replication log entries that this replica writes, from 4"
                  + " to 8. With 4, everything in ZooKeeper has the format of ClickHouse 18.16.")
          .with(OWN);
  public static final SettingKey<Boolean> SHARED_STORAGE =
      KEYS.flag(
              "shared_storage",
              false,
              "The replicas share one copy of each part on the table's S3 disk. Only CREATE sets it.")
          .with(OWN);
  public static final SettingKey<Long> SHARED_STORAGE_SWEEP_PERIOD =
      KEYS.count(
              "shared_storage_sweep_period",
              21_600,
              "The number of seconds between two searches for objects of a shared table that"
                  + " crashes have left.")
          .with(OWN);
  public static final SettingKey<Boolean> SHARED_STORAGE_ACCEPT_OLDER_LIST =
      KEYS.flag(
              "shared_storage_accept_older_list",
              false,
              "If ZooKeeper was restored from a copy, its list of a shared table's parts"
                  + " lacks the newer parts. With 1, the table accepts that older list, and"
                  + " deletes the newer parts from S3. Their rows are lost.")
          .with(OWN);
  public static final SettingKey<Boolean> SHARED_STORAGE_ALLOW_MISSING_PARTS =
      KEYS.flag(
              "shared_storage_allow_missing_parts",
              false,
              "A replica of a shared table answers queries without the rows of parts that it"
                  + " cannot load. With 0, such a query fails.")
          .with(OWN);
  public static final SettingKey<Long> REPLICATED_RESERVE_BLOCK_NUMBER_AFTER =
      KEYS.count(
              "replicated_reserve_block_number_after",
              8,
              "After a replica's inserts have got this many consecutive block numbers, each"
                  + " commit also reserves the next number, which saves a request to ZooKeeper. 0"
                  + " means never.")
          .with(OWN);
  public static final SettingKey<String> COMPATIBILITY =
      KEYS.text(
              "compatibility",
              "",
              "The oldest ClickHouse release that must read the parts, such as 25.3.")
          .with(OWN);
  public static final SettingKey<String> AUTO_STATISTICS_TYPES =
      KEYS.text(
          "auto_statistics_types",
          "basic, uniq_v2",
          "Matters only if the table also has ClickHouse replicas, whose merges add"
              + " statistics about the values of columns. Coppice does not build statistics,"
              + " so it leaves those merges to a ClickHouse replica. Set it to empty on all"
              + " replicas to turn the automatic statistics off, so that Coppice can run the"
              + " merges itself.");
  public static final SettingKey<Long> REPLICATED_DEDUPLICATION_WINDOW =
      KEYS.count(
          "replicated_deduplication_window",
          10_000,
          "The number of recent inserted blocks that a replicated table remembers, so"
              + " that it can discard a retry.");
  public static final SettingKey<Long> REPLICATED_DEDUPLICATION_WINDOW_SECONDS =
      KEYS.count(
          "replicated_deduplication_window_seconds",
          3600,
          "How long a block is remembered for deduplication.");
  public static final SettingKey<Long> REPLICATED_DEDUPLICATION_WINDOW_FOR_ASYNC_INSERTS =
      KEYS.count(
          "replicated_deduplication_window_for_async_inserts",
          10_000,
          "The number of asynchronous inserts that are remembered for deduplication.");
  public static final SettingKey<Long> REPLICATED_DEDUPLICATION_WINDOW_SECONDS_FOR_ASYNC_INSERTS =
      KEYS.count(
          "replicated_deduplication_window_seconds_for_async_inserts",
          604_800,
          "How long an asynchronous insert is remembered for deduplication.");
  public static final SettingKey<Long> MIN_REPLICATED_LOGS_TO_KEEP =
      KEYS.count(
          "min_replicated_logs_to_keep",
          10,
          "The number of log entries that are kept after all replicas have them.");
  public static final SettingKey<Long> MAX_REPLICATED_LOGS_TO_KEEP =
      KEYS.count(
          "max_replicated_logs_to_keep",
          1000,
          "The number of replication log entries that are kept for an offline replica."
              + " A replica that misses more entries copies the state of another replica when"
              + " it returns.");
  public static final SettingKey<Long> FINISHED_MUTATIONS_TO_KEEP =
      KEYS.count(
          "finished_mutations_to_keep",
          100,
          "The number of finished mutations that are kept. 0 means all.");
  public static final SettingKey<Long> CLEANUP_DELAY_PERIOD =
      KEYS.count(
          "cleanup_delay_period",
          30,
          "The seconds between a change of the table and the cleanup of its old log"
              + " entries and deduplication ids in ZooKeeper.");
  public static final SettingKey<Long> MAX_REPLICATED_MERGES_IN_QUEUE =
      KEYS.count(
          "max_replicated_merges_in_queue",
          1000,
          "No further merge is planned while the replication queue holds this many.");
  public static final SettingKey<Long> MAX_REPLICATED_MUTATIONS_IN_QUEUE =
      KEYS.count(
          "max_replicated_mutations_in_queue",
          8,
          "A mutation runs as one task for each part. No further task is planned while the"
              + " replication queue holds this many of them.");
  public static final SettingKey<Duration> EXECUTE_MERGES_ON_SINGLE_REPLICA_TIME_THRESHOLD =
      KEYS.seconds(
          "execute_merges_on_single_replica_time_threshold",
          0,
          "For this many seconds, only one replica runs a merge, and the others wait to"
              + " fetch its result. With 0, every replica merges.");
  public static final SettingKey<Duration> PREFER_FETCH_MERGED_PART_TIME_THRESHOLD =
      KEYS.seconds(
          "prefer_fetch_merged_part_time_threshold",
          3600,
          "A replica fetches the result of a merge instead of running it, if the merge"
              + " has waited this many seconds and exceeds prefer_fetch_merged_part_size_threshold.");
  public static final SettingKey<Long> PREFER_FETCH_MERGED_PART_SIZE_THRESHOLD =
      KEYS.count(
          "prefer_fetch_merged_part_size_threshold",
          10_737_418_240L,
          "A replica fetches the result of a merge instead of running it, if the merge"
              + " has this many bytes and has waited for prefer_fetch_merged_part_time_threshold.");
  public static final SettingKey<Long> MAX_POSTPONE_TIME_FOR_FAILED_REPLICATED_FETCHES_MS =
      KEYS.count(
          "max_postpone_time_for_failed_replicated_fetches_ms",
          60_000,
          "The longest wait after a failed fetch.");
  public static final SettingKey<Long> MAX_POSTPONE_TIME_FOR_FAILED_REPLICATED_MERGES_MS =
      KEYS.count(
          "max_postpone_time_for_failed_replicated_merges_ms",
          60_000,
          "The longest wait after a failed merge or mutation.");
  public static final SettingKey<Long> MAX_POSTPONE_TIME_FOR_FAILED_REPLICATED_TASKS_MS =
      KEYS.count(
          "max_postpone_time_for_failed_replicated_tasks_ms",
          300_000,
          "The longest wait after any other failed queue entry.");
  public static final SettingKey<Boolean> ALWAYS_FETCH_MERGED_PART =
      KEYS.flag(
          "always_fetch_merged_part",
          false,
          "This replica runs no merges, and fetches merged parts from the others.");
  public static final SettingKey<Boolean> REPLICATED_CAN_BECOME_LEADER =
      KEYS.flag("replicated_can_become_leader", true, "This replica plans merges.");
  public static final SettingKey<Double> REPLICATED_MAX_RATIO_OF_WRONG_PARTS =
      KEYS.float32(
          "replicated_max_ratio_of_wrong_parts",
          0.5,
          "At its start, a replica stays read-only if more than this share of its rows"
              + " is in parts that ZooKeeper does not list.");
  public static final SettingKey<Boolean> ENABLE_THE_ENDPOINT_ID_WITH_ZOOKEEPER_NAME_PREFIX =
      KEYS.flag(
          "enable_the_endpoint_id_with_zookeeper_name_prefix",
          false,
          "When a replica fetches a part, its request names the other replica by its path"
              + " in ZooKeeper. With 1, the name of the ZooKeeper is put before that path. All"
              + " replicas must have the same value of this setting.");

  private ReplicaKeys() {}
}
