package io.coppice.language.setting;

/** The table settings of merges and TTL. */
public final class MergeKeys {
  static final SettingTopic KEYS = new SettingTopic("Merges");

  public static final SettingKey<String> MERGE_SELECTOR_ALGORITHM =
      KEYS.choice(
          "merge_selector_algorithm",
          "MergeSelectorAlgorithm",
          "Simple|StochasticSimple|Trivial|Manual",
          "The rule that selects merges.");
  public static final SettingKey<Double> MERGE_SELECTOR_BASE =
      KEYS.float32(
          "merge_selector_base",
          5,
          "A merge must be about this many times as large as its largest source. A higher value means fewer rewrites and more parts.");
  public static final SettingKey<Long> MAX_BYTES_TO_MERGE_AT_MAX_SPACE_IN_POOL =
      KEYS.count(
          "max_bytes_to_merge_at_max_space_in_pool",
          161_061_273_600L,
          "The largest total size of a merge when the pool is mostly free, and so roughly the largest part. 0 turns merges off.");
  public static final SettingKey<Long> MAX_BYTES_TO_MERGE_AT_MIN_SPACE_IN_POOL =
      KEYS.count(
          "max_bytes_to_merge_at_min_space_in_pool",
          1_048_576,
          "The largest total size of a merge when the pool is full. A high value lets large merges delay small ones.");
  public static final SettingKey<Long> NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_LOWER_MAX_SIZE_OF_MERGE =
      KEYS.count(
          "number_of_free_entries_in_pool_to_lower_max_size_of_merge",
          8,
          "With fewer free slots, the size limit shrinks to keep room for small merges.");
  public static final SettingKey<Long>
      NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_EXECUTE_OPTIMIZE_ENTIRE_PARTITION =
          KEYS.count(
              "number_of_free_entries_in_pool_to_execute_optimize_entire_partition",
              25,
              "With fewer free slots, no whole partition is merged because of its age.");
  public static final SettingKey<Long> MAX_PARTS_TO_MERGE_AT_ONCE =
      KEYS.count(
          "max_parts_to_merge_at_once",
          100,
          "The most parts in one merge; 0 for no limit. More parts mean fewer rewrites, longer merges and more open files.");
  public static final SettingKey<Long> MIN_PARTS_TO_MERGE_AT_ONCE =
      KEYS.count(
          "min_parts_to_merge_at_once",
          0,
          "The fewest parts in one merge. A higher value means fewer rewrites and more waiting parts.");
  public static final SettingKey<Long> MERGE_SELECTOR_WINDOW_SIZE =
      KEYS.count(
          "merge_selector_window_size",
          1000,
          "How many of the newest parts of a range are considered. A larger window makes selection slower.");
  public static final SettingKey<Long> MERGE_SELECTOR_BLURRY_BASE_SCALE_FACTOR =
      KEYS.count(
          "merge_selector_blurry_base_scale_factor",
          0,
          "StochasticSimple randomises its base less as parts pile up. A higher value ends that sooner; 0 turns it off.");
  public static final SettingKey<Boolean>
      MERGE_SELECTOR_ENABLE_HEURISTIC_TO_REMOVE_SMALL_PARTS_AT_RIGHT =
          KEYS.flag(
              "merge_selector_enable_heuristic_to_remove_small_parts_at_right",
              true,
              "Leaves out trailing parts that are under 1 % of the merge.");
  public static final SettingKey<Boolean>
      MERGE_SELECTOR_ENABLE_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE =
          KEYS.flag(
              "merge_selector_enable_heuristic_to_lower_max_parts_to_merge_at_once",
              true,
              "Makes merges narrower as a partition nears parts_to_throw_insert, so that more run in parallel. It causes more rewrites.");
  public static final SettingKey<Long>
      MERGE_SELECTOR_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE_EXPONENT =
          KEYS.count(
              "merge_selector_heuristic_to_lower_max_parts_to_merge_at_once_exponent",
              5,
              "A lower exponent makes merges narrower earlier.");
  public static final SettingKey<Long> MIN_AGE_TO_FORCE_MERGE_SECONDS =
      KEYS.count(
          "min_age_to_force_merge_seconds",
          0,
          "Parts of this age are merged regardless of their number and sizes; 0 for never.");
  public static final SettingKey<Boolean> MIN_AGE_TO_FORCE_MERGE_ON_PARTITION_ONLY =
      KEYS.flag(
          "min_age_to_force_merge_on_partition_only",
          false,
          "Age forces only merges of whole partitions whose parts are all old enough.");
  public static final SettingKey<Boolean> ENABLE_MAX_BYTES_LIMIT_FOR_MIN_AGE_TO_FORCE_MERGE =
      KEYS.flag(
          "enable_max_bytes_limit_for_min_age_to_force_merge",
          true,
          "Applies the size limit of merges to partitions that are merged because of their age.");
  public static final SettingKey<Boolean> TTL_ONLY_DROP_PARTS =
      KEYS.flag(
          "ttl_only_drop_parts",
          false,
          "Drops a part when all its rows have expired, instead of removing single rows.");
  public static final SettingKey<Long> MAX_NUMBER_OF_MERGES_WITH_TTL_IN_POOL =
      KEYS.count(
          "max_number_of_merges_with_ttl_in_pool",
          2,
          "Concurrent TTL merges. With more, rows expire sooner and other merges may wait.");
  public static final SettingKey<Boolean> ALLOW_EXPERIMENTAL_REPLACING_MERGE_WITH_CLEANUP =
      KEYS.flag(
          "allow_experimental_replacing_merge_with_cleanup",
          false,
          "Allows OPTIMIZE … CLEANUP, which removes the rows that a ReplacingMergeTree marks as deleted.");
  public static final SettingKey<Boolean>
      ENABLE_REPLACING_MERGE_WITH_CLEANUP_FOR_MIN_AGE_TO_FORCE_MERGE =
          KEYS.flag(
              "enable_replacing_merge_with_cleanup_for_min_age_to_force_merge",
              false,
              "A merge of a whole partition because of its age also removes those rows.");
  public static final SettingKey<Long> MERGE_WITH_TTL_TIMEOUT =
      KEYS.signed(
          "merge_with_ttl_timeout",
          14_400,
          "Seconds between two merges of a partition that delete expired rows.");
  public static final SettingKey<Long> MERGE_WITH_RECOMPRESSION_TTL_TIMEOUT =
      KEYS.signed(
          "merge_with_recompression_ttl_timeout",
          14_400,
          "Seconds between two merges of a partition that recompress.");
  public static final SettingKey<Boolean> MATERIALIZE_TTL_RECALCULATE_ONLY =
      KEYS.flag(
          "materialize_ttl_recalculate_only",
          false,
          "MODIFY TTL and MATERIALIZE TTL only compute when rows expire. Later merges delete them.");
  public static final SettingKey<Boolean> MUTATIONS_ALLOW_CHANGED_DICTIONARIES =
      KEYS.flag(
              "mutations_allow_changed_dictionaries",
              false,
              "A mutation goes on although a dictionary or Join table has other rows than at its first part.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Long> MERGE_MAX_BLOCK_SIZE =
      KEYS.positive("merge_max_block_size", 8192, "Rows that a merge handles in one step.");
  public static final SettingKey<Long> MERGE_MAX_BLOCK_SIZE_BYTES =
      KEYS.count(
          "merge_max_block_size_bytes",
          10_485_760,
          "Bytes that a merge handles in one step; 0 for no limit.");
  public static final SettingKey<Long> ENABLE_VERTICAL_MERGE_ALGORITHM =
      KEYS.count(
          "enable_vertical_merge_algorithm",
          1,
          "Above 0, the columns outside the key may be merged one by one, which takes less memory.");
  public static final SettingKey<Long> VERTICAL_MERGE_ALGORITHM_MIN_ROWS_TO_ACTIVATE =
      KEYS.count(
          "vertical_merge_algorithm_min_rows_to_activate",
          131_072,
          "Rows from which a merge goes column by column.");
  public static final SettingKey<Long> VERTICAL_MERGE_ALGORITHM_MIN_BYTES_TO_ACTIVATE =
      KEYS.count(
          "vertical_merge_algorithm_min_bytes_to_activate",
          0,
          "Bytes from which a merge goes column by column.");
  public static final SettingKey<Long> VERTICAL_MERGE_ALGORITHM_MIN_COLUMNS_TO_ACTIVATE =
      KEYS.count(
          "vertical_merge_algorithm_min_columns_to_activate",
          11,
          "Columns outside the key from which a merge goes column by column.");
  public static final SettingKey<Boolean> ALLOW_VERTICAL_MERGES_FROM_COMPACT_TO_WIDE_PARTS =
      KEYS.flag(
          "allow_vertical_merges_from_compact_to_wide_parts",
          true,
          "A merge with Compact sources may go column by column.");
  public static final SettingKey<Long> MIN_ROWS_TO_FSYNC_AFTER_MERGE =
      KEYS.count(
          "min_rows_to_fsync_after_merge",
          0,
          "Rows from which a merged part is synced; 0 for never. In a durable engine the default is 1.");
  public static final SettingKey<Long> MIN_COMPRESSED_BYTES_TO_FSYNC_AFTER_MERGE =
      KEYS.count(
          "min_compressed_bytes_to_fsync_after_merge",
          0,
          "Compressed bytes from which a merged part is synced; 0 for never.");

  public static final SettingKey<Boolean> ALLOW_WRAPPED_AVERAGES =
      KEYS.flag(
              "allow_wrapped_averages",
              false,
              "A merge or FINAL joins states of avg even if their sum wraps, and states of deltaSumTimestamp even if their sum wraps or is unknown.")
          .with(SettingKey.Trait.OWN);

  private MergeKeys() {}
}
