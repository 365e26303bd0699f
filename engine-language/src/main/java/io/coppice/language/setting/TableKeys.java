package io.coppice.language.setting;

import java.time.Duration;

/** The table settings of definitions, inserts, projections and limits. */
public final class TableKeys {
  static final SettingTopic KEYS = new SettingTopic("Definitions, inserts and limits");

  public static final SettingKey<Boolean> ALLOW_NULLABLE_KEY =
      KEYS.flag("allow_nullable_key", false, "Allows Nullable columns in keys.");
  public static final SettingKey<Boolean> ALLOW_FLOATING_POINT_PARTITION_KEY =
      KEYS.flag("allow_floating_point_partition_key", false, "Allows floats in the partition key.");
  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_INDICES =
      KEYS.flag(
          "allow_suspicious_indices",
          false,
          "Allows a key or a skip index that names an expression twice.");
  public static final SettingKey<Boolean> ALLOW_DIMENSIONS_OUTSIDE_SORTING_KEY =
      KEYS.flag(
          "allow_dimensions_outside_sorting_key",
          false,
          "Allows columns of an AggregatingMergeTree that are neither keys nor states. A merge keeps any one of their values.");
  public static final SettingKey<Boolean> ALLOW_SUMMING_COLUMNS_IN_PARTITION_OR_ORDER_KEY =
      KEYS.flag(
          "allow_summing_columns_in_partition_or_order_key",
          false,
          "Allows the list of summed columns of a SummingMergeTree to name a column of"
              + " the partition key or the sorting key.");
  public static final SettingKey<Boolean> ADD_MINMAX_INDEX_FOR_NUMERIC_COLUMNS =
      KEYS.flag(
          "add_minmax_index_for_numeric_columns", false, "Each numeric column has a minmax index.");
  public static final SettingKey<Boolean> ADD_MINMAX_INDEX_FOR_STRING_COLUMNS =
      KEYS.flag(
          "add_minmax_index_for_string_columns", false, "Each string column has a minmax index.");
  public static final SettingKey<Boolean> ADD_MINMAX_INDEX_FOR_TEMPORAL_COLUMNS =
      KEYS.flag(
          "add_minmax_index_for_temporal_columns",
          false,
          "Each date and time column has a minmax index.");
  public static final SettingKey<Boolean> ENFORCE_INDEX_STRUCTURE_MATCH_ON_PARTITION_MANIPULATION =
      KEYS.flag(
          "enforce_index_structure_match_on_partition_manipulation",
          false,
          "A statement that copies a partition from another table, such as ATTACH"
              + " PARTITION … FROM, fails unless both tables have the same skip indexes and"
              + " projections.");
  public static final SettingKey<Boolean> TABLE_READONLY =
      KEYS.flag(
          "table_readonly",
          false,
          "The table refuses every change of its rows or parts, and its merges stop."
              + " Replicated tables do not support this setting.");
  public static final SettingKey<String> STORAGE_POLICY =
      KEYS.text("storage_policy", "default", "The storage policy whose disks hold the parts.");
  public static final SettingKey<String> DISK =
      KEYS.text("disk", "", "The one disk that holds the parts, in place of a storage policy.");
  public static final SettingKey<Boolean> ALLOW_REMOTE_FS_ZERO_COPY_REPLICATION =
      KEYS.flag(
          "allow_remote_fs_zero_copy_replication",
          false,
          "Coppice has no zero-copy replication, so a replicated table on an S3 disk is"
              + " refused with 1. On other tables the setting has no effect.");
  public static final SettingKey<Long> MAX_PARTITIONS_TO_READ =
      KEYS.signed(
          "max_partitions_to_read",
          -1,
          "The most partitions that a query may read. 0 or less means no limit.");
  public static final SettingKey<Long> NUMBER_OF_MUTATIONS_TO_THROW =
      KEYS.count(
          "number_of_mutations_to_throw",
          1000,
          "A new mutation is refused if the table has this many unfinished ones. 0 means"
              + " no limit.");
  public static final SettingKey<Long> MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT =
      KEYS.count(
          "min_free_disk_bytes_to_perform_insert",
          0,
          "An insert is refused if the disk has fewer free bytes than this.");
  public static final SettingKey<Long> NON_REPLICATED_DEDUPLICATION_WINDOW =
      KEYS.count(
          "non_replicated_deduplication_window",
          0,
          "The number of recent inserted blocks that a non-replicated table remembers,"
              + " so that it can discard a retry. With 0, it does not deduplicate.");
  public static final SettingKey<Long> PARTS_TO_DELAY_INSERT =
      KEYS.count(
          "parts_to_delay_insert",
          1000,
          "Inserts are delayed if a partition has this many active parts.");
  public static final SettingKey<Long> PARTS_TO_THROW_INSERT =
      KEYS.count(
          "parts_to_throw_insert",
          3000,
          "Inserts are refused if a partition has this many active parts. Merges become"
              + " more eager as a partition nears this number.");
  public static final SettingKey<Long> INACTIVE_PARTS_TO_DELAY_INSERT =
      KEYS.count(
          "inactive_parts_to_delay_insert",
          0,
          "Inserts are delayed if a partition has this many replaced parts that are not"
              + " yet deleted. 0 means no limit.");
  public static final SettingKey<Long> INACTIVE_PARTS_TO_THROW_INSERT =
      KEYS.count(
          "inactive_parts_to_throw_insert",
          0,
          "Inserts are refused if a partition has this many replaced parts that are not"
              + " yet deleted. 0 means no limit.");
  public static final SettingKey<Long> MAX_AVG_PART_SIZE_FOR_TOO_MANY_PARTS =
      KEYS.count(
          "max_avg_part_size_for_too_many_parts",
          1_073_741_824,
          "If a partition's parts are on average larger than this many bytes, their"
              + " number neither delays nor refuses inserts.");
  public static final SettingKey<Long> MAX_PARTS_IN_TOTAL =
      KEYS.count(
          "max_parts_in_total",
          100_000,
          "Inserts are refused if the table has this many active parts in all partitions"
              + " together.");
  public static final SettingKey<Long> MIN_DELAY_TO_INSERT_MS =
      KEYS.count(
          "min_delay_to_insert_ms",
          10,
          "The shortest delay of an insert into a table with too many parts, in milliseconds.");
  public static final SettingKey<Long> MAX_DELAY_TO_INSERT =
      KEYS.count(
          "max_delay_to_insert",
          1,
          "The longest delay of an insert into a table with too many parts, in seconds.");
  public static final SettingKey<Duration> OLD_PARTS_LIFETIME =
      KEYS.seconds(
          "old_parts_lifetime",
          480,
          "The seconds for which a part stays on the disk after a merge has replaced it. A"
              + " longer time takes more space. But if a power cut destroys a merged part that"
              + " was not synced to disk, the old parts still have its rows.");
  public static final SettingKey<Boolean> REMOVE_EMPTY_PARTS =
      KEYS.flag("remove_empty_parts", true, "Parts without rows are dropped.");
  public static final SettingKey<Long> MAX_SUSPICIOUS_BROKEN_PARTS =
      KEYS.count(
          "max_suspicious_broken_parts",
          100,
          "When the table is loaded, up to this many broken parts are moved to"
              + " detached/. If there are more, the table is not loaded.");
  public static final SettingKey<Long> MAX_SUSPICIOUS_BROKEN_PARTS_BYTES =
      KEYS.count(
          "max_suspicious_broken_parts_bytes",
          1_073_741_824,
          "When the table is loaded, broken parts of up to this many bytes in total are"
              + " moved to detached/. If there are more, the table is not loaded.");
  public static final SettingKey<Long> MAX_PROJECTIONS =
      KEYS.count("max_projections", 25, "The most projections that the table may have.");
  public static final SettingKey<Boolean> MATERIALIZE_PROJECTIONS_ON_INSERT =
      KEYS.flag("materialize_projections_on_insert", true, "Inserts write the projections.");
  public static final SettingKey<Boolean> MATERIALIZE_PROJECTIONS_ON_MERGE =
      KEYS.flag(
          "materialize_projections_on_merge",
          false,
          "Merges also build the projections that no source part has.");
  public static final SettingKey<String> DEDUPLICATE_MERGE_PROJECTION_MODE =
      KEYS.choice(
          "deduplicate_merge_projection_mode",
          "DeduplicateMergeProjectionMode",
          "throw|drop|rebuild|ignore",
          "What happens to projections in a merge that combines or deduplicates rows,"
              + " as in a ReplacingMergeTree. rebuild builds them again, and drop leaves them"
              + " out of the merged part. With ignore, queries do not use the table's"
              + " projections, which may be wrong. With throw, a table whose engine combines"
              + " rows cannot have projections, and OPTIMIZE … DEDUPLICATE refuses a table"
              + " that has some.");
  public static final SettingKey<String> LIGHTWEIGHT_MUTATION_PROJECTION_MODE =
      KEYS.choice(
          "lightweight_mutation_projection_mode",
          "LightweightMutationProjectionMode",
          "throw|drop|rebuild",
          "What DELETE FROM does in a table with projections. throw refuses the"
              + " statement, drop removes the projections of the changed parts, and rebuild"
              + " builds them again.");

  private TableKeys() {}
}
