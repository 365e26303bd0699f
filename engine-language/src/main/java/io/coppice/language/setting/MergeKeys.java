package io.coppice.language.setting;

/** The table settings of merges and TTL. */
public final class MergeKeys {
  static final SettingTopic KEYS = new SettingTopic("Merges");

  public static final SettingKey<String> MERGE_SELECTOR_ALGORITHM =
      KEYS.choice(
          "merge_selector_algorithm",
          "MergeSelectorAlgorithm",
          "Simple|StochasticSimple|Trivial|Manual",
          "How the parts for a merge are chosen. Simple prefers the neighbouring parts"
              + " whose merge removes many parts and rewrites few bytes. StochasticSimple adds"
              + " some chance to that choice. Trivial merges ten neighbouring parts at a time."
              + " With Manual, the table does not merge parts just to reduce their number. In"
              + " ClickHouse you would request such merges with SYSTEM SCHEDULE MERGE, but"
              + " Coppice lacks that statement.");
  public static final SettingKey<Double> MERGE_SELECTOR_BASE =
      KEYS.float32(
          "merge_selector_base",
          5,
          "The parts of a merge must together be about this many times as large as the"
              + " largest of them. A higher value means that rows are rewritten less often,"
              + " and that the table has more parts.");
  public static final SettingKey<Long> MAX_BYTES_TO_MERGE_AT_MAX_SPACE_IN_POOL =
      KEYS.count(
          "max_bytes_to_merge_at_max_space_in_pool",
          161_061_273_600L,
          "The largest total size of a merge while most merge threads are free, and so"
              + " roughly the size of the largest part. 0 turns merges off.");
  public static final SettingKey<Long> MAX_BYTES_TO_MERGE_AT_MIN_SPACE_IN_POOL =
      KEYS.count(
          "max_bytes_to_merge_at_min_space_in_pool",
          1_048_576,
          "The largest total size of a merge while nearly all merge threads are busy. A"
              + " high value lets large merges delay small ones.");
  public static final SettingKey<Long> NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_LOWER_MAX_SIZE_OF_MERGE =
      KEYS.count(
          "number_of_free_entries_in_pool_to_lower_max_size_of_merge",
          8,
          "The background pool has a fixed number of slots, and each running or waiting"
              + " merge or mutation takes one. If fewer slots than this are free, the size"
              + " limit of merges shrinks, which keeps room for small merges.");
  public static final SettingKey<Long>
      NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_EXECUTE_OPTIMIZE_ENTIRE_PARTITION =
          KEYS.count(
              "number_of_free_entries_in_pool_to_execute_optimize_entire_partition",
              25,
              "If fewer slots of the background pool than this are free,"
                  + " min_age_to_force_merge_seconds starts no merge of a whole partition. Each"
                  + " running or waiting merge or mutation takes one slot.");
  public static final SettingKey<Long> MAX_PARTS_TO_MERGE_AT_ONCE =
      KEYS.count(
          "max_parts_to_merge_at_once",
          100,
          "The most parts in one merge. 0 means no limit. More parts mean fewer"
              + " rewrites, longer merges and more open files.");
  public static final SettingKey<Long> MIN_PARTS_TO_MERGE_AT_ONCE =
      KEYS.count(
          "min_parts_to_merge_at_once",
          0,
          "The fewest parts in one merge. A higher value means fewer rewrites and more waiting parts.");
  public static final SettingKey<Long> MERGE_SELECTOR_WINDOW_SIZE =
      KEYS.count(
          "merge_selector_window_size",
          1000,
          "When a merge is chosen from a run of neighbouring parts, only this many of"
              + " the newest parts are considered. A higher value makes the choice slower.");
  public static final SettingKey<Long> MERGE_SELECTOR_BLURRY_BASE_SCALE_FACTOR =
      KEYS.count(
          "merge_selector_blurry_base_scale_factor",
          0,
          "The selector StochasticSimple varies merge_selector_base at random, and does"
              + " so less as parts pile up. A higher value ends the variation sooner, and 0"
              + " turns it off.");
  public static final SettingKey<Boolean>
      MERGE_SELECTOR_ENABLE_HEURISTIC_TO_REMOVE_SMALL_PARTS_AT_RIGHT =
          KEYS.flag(
              "merge_selector_enable_heuristic_to_remove_small_parts_at_right",
              true,
              "A merge leaves out its newest parts if they are under 1 % of its size.");
  public static final SettingKey<Boolean>
      MERGE_SELECTOR_ENABLE_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE =
          KEYS.flag(
              "merge_selector_enable_heuristic_to_lower_max_parts_to_merge_at_once",
              true,
              "As a partition nears parts_to_throw_insert, each merge takes fewer parts, so"
                  + " that more merges run in parallel. Rows are then rewritten more often.");
  public static final SettingKey<Long>
      MERGE_SELECTOR_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE_EXPONENT =
          KEYS.count(
              "merge_selector_heuristic_to_lower_max_parts_to_merge_at_once_exponent",
              5,
              "Controls how early merges begin to take fewer parts as a partition nears"
                  + " parts_to_throw_insert. A lower exponent makes that happen earlier.");
  public static final SettingKey<Long> MIN_AGE_TO_FORCE_MERGE_SECONDS =
      KEYS.count(
          "min_age_to_force_merge_seconds",
          0,
          "Parts of this age are merged regardless of their number and sizes. 0 means never.");
  public static final SettingKey<Boolean> MIN_AGE_TO_FORCE_MERGE_ON_PARTITION_ONLY =
      KEYS.flag(
          "min_age_to_force_merge_on_partition_only",
          false,
          "min_age_to_force_merge_seconds applies only to whole partitions in which all"
              + " parts are old enough.");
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
          "The number of concurrent TTL merges. With more, rows expire sooner and other"
              + " merges may wait.");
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
              "When a whole partition is merged because of its age, the rows that a"
                  + " ReplacingMergeTree marks as deleted are removed too.");
  public static final SettingKey<Long> MERGE_WITH_TTL_TIMEOUT =
      KEYS.signed(
          "merge_with_ttl_timeout",
          14_400,
          "The number of seconds between two merges of a partition that delete expired rows.");
  public static final SettingKey<Long> MERGE_WITH_RECOMPRESSION_TTL_TIMEOUT =
      KEYS.signed(
          "merge_with_recompression_ttl_timeout",
          14_400,
          "The number of seconds between two merges of a partition that apply a TTL"
              + " RECOMPRESS rule, which gives old parts another codec.");
  public static final SettingKey<Boolean> MATERIALIZE_TTL_RECALCULATE_ONLY =
      KEYS.flag(
          "materialize_ttl_recalculate_only",
          false,
          "MODIFY TTL and MATERIALIZE TTL only compute when rows expire. Later merges delete them.");
  public static final SettingKey<Boolean> MUTATIONS_ALLOW_CHANGED_DICTIONARIES =
      KEYS.flag(
              "mutations_allow_changed_dictionaries",
              false,
              "A mutation continues although a dictionary or Join table that it reads has"
                  + " changed since it began. Parts can then get inconsistent values.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Long> MERGE_MAX_BLOCK_SIZE =
      KEYS.positive(
          "merge_max_block_size", 8192, "The number of rows that a merge handles in one step.");
  public static final SettingKey<Long> MERGE_MAX_BLOCK_SIZE_BYTES =
      KEYS.count(
          "merge_max_block_size_bytes",
          10_485_760,
          "The most bytes that a merge handles in one step. 0 means no limit.");
  public static final SettingKey<Long> ENABLE_VERTICAL_MERGE_ALGORITHM =
      KEYS.count(
          "enable_vertical_merge_algorithm",
          1,
          "Above 0, the columns outside the key may be merged one by one, which takes less memory.");
  public static final SettingKey<Long> VERTICAL_MERGE_ALGORITHM_MIN_ROWS_TO_ACTIVATE =
      KEYS.count(
          "vertical_merge_algorithm_min_rows_to_activate",
          131_072,
          "A merge needs at least this many rows to work column by column.");
  public static final SettingKey<Long> VERTICAL_MERGE_ALGORITHM_MIN_BYTES_TO_ACTIVATE =
      KEYS.count(
          "vertical_merge_algorithm_min_bytes_to_activate",
          0,
          "A merge needs at least this many bytes to work column by column.");
  public static final SettingKey<Long> VERTICAL_MERGE_ALGORITHM_MIN_COLUMNS_TO_ACTIVATE =
      KEYS.count(
          "vertical_merge_algorithm_min_columns_to_activate",
          11,
          "A merge needs at least this many columns outside the key to work column by column.");
  public static final SettingKey<Boolean> ALLOW_VERTICAL_MERGES_FROM_COMPACT_TO_WIDE_PARTS =
      KEYS.flag(
          "allow_vertical_merges_from_compact_to_wide_parts",
          true,
          "A merge with Compact sources may go column by column.");
  public static final SettingKey<Long> MIN_ROWS_TO_FSYNC_AFTER_MERGE =
      KEYS.count(
          "min_rows_to_fsync_after_merge",
          0,
          "A merged part with at least this many rows is synced to disk. 0 means never."
              + " The listed default applies only with durability: fast, or Durability.FAST in"
              + " Java. Otherwise the default is 1.");
  public static final SettingKey<Long> MIN_COMPRESSED_BYTES_TO_FSYNC_AFTER_MERGE =
      KEYS.count(
          "min_compressed_bytes_to_fsync_after_merge",
          0,
          "A merged part with at least this many compressed bytes is synced to disk. 0"
              + " means never.");

  public static final SettingKey<Boolean> ALLOW_WRAPPED_AVERAGES =
      KEYS.flag(
              "allow_wrapped_averages",
              false,
              "Lets merges and FINAL combine aggregate states in two cases that give"
                  + " wrong values. The first is states of avg whose sum overflows. The second"
                  + " is states of deltaSumTimestamp whose time ranges overlap. With 0, the"
                  + " merge or the query fails in these cases.")
          .with(SettingKey.Trait.OWN);

  private MergeKeys() {}
}
