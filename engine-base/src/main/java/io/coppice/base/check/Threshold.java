package io.coppice.base.check;

/**
 * The sizes at which the engine takes another path to the same result. Each has its usual value,
 * and the range from which tests draw a small one, so that tiny tables reach every path. Only tests
 * change a size, and only between statements.
 *
 * <p>A size belongs here only if it changes no result that SQL defines, and no stored bytes of
 * given rows. Like the number of parts, it may change the order of unsorted rows and the rounding
 * of sums. The sizes of sketches, limits that refuse a statement, and constants of file formats
 * stay in their classes.
 *
 * <p>A comparison costs one read of a field. With assertions on, it also notes that the size was
 * crossed. The size of a piece counts as crossed when it is the bound that applies.
 */
@SuppressWarnings("ImmutableEnumChecker") // tests draw the sizes
public enum Threshold {
  // Sets and conditions

  /**
   * A larger set of IN stays a hash set, however large the table is. Shards refuse it in a row
   * policy.
   */
  SET_LIST_MEMBERS(4096, 0, 8),

  /** A set of this size becomes a list of constants, however small the table is. */
  SET_SHORT_LIST_MEMBERS(256, 0, 8),

  /** A mutation packs a set that would make its constants longer. Replicas have a lower limit. */
  MUTATION_SET_BYTES(4 << 20, 0, 8),

  /** A set of integers with more slots is fuller, and its slots are read ahead. */
  SET_CACHED_SLOTS(1 << 16, 8, 64),

  /** A set of integers with a wider range has no bitmap. */
  SET_BITMAP_BITS(1 << 23, 1, 64),

  /** The most ranges that stand for a hash set in the analysis of indexes. */
  SET_RANGES(32, 1, 4),

  /** A longer list is not compared with a key member by member. */
  KEY_SET_MEMBERS(4096, 0, 4),

  /** A list of this size is sorted, and searched for each range of a key. */
  KEY_SORTED_MEMBERS(8, 1, 4),

  /** The most keys of a primary index that one step of a search compares. */
  KEY_SEARCHED_ROWS(256, 2, 8),

  /** The most constants of a set, times the size of the conditions, that are tried one by one. */
  FILTER_TRIALS(2000, 0, 4),

  /** A longer list of tuples is not expanded into comparisons. */
  FILTER_TUPLES(200, 0, 2),

  /** The most comparisons of one filter that are solved for their column. */
  FILTER_SEARCHES(32, 0, 2),

  // Plans

  /** An expression that would grow by more nodes stays in its layer. */
  PLAN_ADDED_NODES(500, 0, 8),

  /** A join holds so many rows without looking for a better order of its tables. */
  PLAN_FEW_JOINED_ROWS(10_000, 0, 32),

  /** More tables are joined as written, because the search takes cubic time. */
  PLAN_ORDERED_TABLES(80, 2, 4),
  /** IN builds a set of so many rows without looking whether a join costs less. */
  PLAN_SET_ROWS(50_000, 0, 16),
  /** The most granules that are read for an estimate. */
  PLAN_SAMPLED_GRANULES(10, 2, 6),
  /** A join is grouped early if it adds strings with more values to the keys. */
  PLAN_EARLY_GROUPS(2048, 0, 2),

  /** A higher limit does not choose its rows before it reads their other columns. */
  PLAN_TOP_ROWS(10_000, 1, 16),

  /** More operands of a union are sorted, because a merge opens them all at once. */
  PLAN_MERGED_OPERANDS(16, 1, 2),

  // Scans and caches

  /** The rows in a batch of a query's scan. A batch has at least one granule. */
  SCAN_BATCH_ROWS(65_536, 8, 512),

  /** A scan of more rows is divided into runs. */
  SCAN_UNDIVIDED_ROWS(8192, 0, 32),

  /** Outside the cache, rows are selected in pieces of this size, to bound their heap. */
  SCAN_PIECE_ROWS(1 << 17, 8, 128),

  /** Passing over rows of a granule costs as much as decoding so many. */
  SCAN_SKIPPED_ROWS(256, 1, 8),

  /** So many rows are read without analysing a condition that no index knows. */
  SCAN_UNANALYSED_ROWS(1 << 17, 0, 512),

  /** A scan uses the bounds of granules where the indexes leave so many of a part. */
  SCAN_BOUNDED_GRANULES(4, 1, 2),

  /** The rows of more parts are sorted, because a merge opens them all at once. */
  SCAN_MERGED_PARTS(128, 1, 3),

  /** A segment of the cache of columns has the granules that begin within so many rows. */
  CACHE_SEGMENT_ROWS(8192, 8, 512),

  /** A segment with more rows is not cached, because it does not fit a core's cache. */
  CACHE_LARGE_SEGMENT_ROWS(1 << 17, 32, 1024),

  /** A part with so many granules uses the cache of conditions. */
  CACHE_CONDITION_GRANULES(64, 1, 4),

  /** A file of this size uses the cache of frames. Smaller parts are soon merged. */
  CACHE_FRAME_FILE_BYTES(1 << 20, 1, 256),

  // Unique keys

  /** A part with more rows keeps filters of its keys in memory, instead of the keys. */
  UNIQUE_KEPT_ROWS(256, 0, 16),

  /** The most keys of a new part that are looked for at once, unless one granule has more. */
  UNIQUE_SOUGHT_ROWS(1 << 16, 1, 64),

  // Vectors and dictionaries

  /** An array of this length is lent, and the next batch uses it again. */
  VECTOR_LENT_LENGTH(1024, 1, 16),

  /** A loop over more rows works in chunks, because its arrays would leave the second cache. */
  VECTOR_WHOLE_ROWS(1 << 14, 1, 32),

  /** Numbers are kept as runs if those have this mean length. */
  VECTOR_RUN_ROWS(64, 2, 8),

  /** A loop over strings takes so many bytes at once. */
  VECTOR_TEXT_PIECE_BYTES(1 << 18, 1, 64),

  /** A batch of this size reads a function of dates from a table. */
  VECTOR_DAY_TABLE_ROWS(1024, 1, 32),

  /** A batch of this size looks for the steps of a monotonic function. */
  VECTOR_STEPS_ROWS(1024, 2, 32),

  /** So many first strings of a larger batch show whether its strings repeat. */
  VECTOR_SAMPLED_STRINGS(1024, 8, 32),

  /** The most patterns that a function keeps compiled. */
  VECTOR_REMEMBERED_STRINGS(256, 1, 4),

  /** A held column with more values loses its codes, which have 16 bits. */
  DICTIONARY_HELD_VALUES(1 << 16, 1, 16),

  /** A collected column with more values loses its codes, which have 16 bits. */
  DICTIONARY_COLLECTED_VALUES(1 << 16, 1, 16),

  /** So many pieces of a held column are joined if together they have few rows. */
  DICTIONARY_JOINED_PIECES(64, 2, 4),

  // Groups

  /** A hash table of integers with more words is fuller, and its slots are read ahead. */
  TABLE_CACHED_WORDS(1 << 16, 128, 512),

  /** A hash table of strings with more slots reads them ahead. */
  TABLE_CACHED_SLOTS(1 << 16, 16, 128),

  /** From so many rows on, narrow keys find their groups in an array. */
  GROUP_DIRECT_ROWS(64, 1, 8),

  /** The most elements of the array in which narrow keys find their groups. */
  GROUP_DIRECT_PLACES(1 << 18, 2, 64),

  /** Of a run of so many equal keys, only the first is looked up. */
  GROUP_RUN_ROWS(64, 2, 8),

  /** Keys are packed anew so often at most, because each packing enters them all again. */
  GROUP_PACKINGS(12, 0, 2),

  /** A batch of this size is ordered by group if its groups are few and mixed. */
  GROUP_ORDERED_ROWS(1024, 8, 32),

  /** With more groups in its first batch, a scan partitions its rows. */
  GROUP_FIRST_TRIAL(24_000, 2, 64),

  /** With more groups in its first two batches, a scan partitions its rows. */
  GROUP_SECOND_TRIAL(40_000, 2, 128),

  /** More groups are partitioned if most rows have a group of their own. */
  GROUP_UNREPEATED(6_000, 1, 32),

  /** More groups are partitioned if the second batch adds nearly as many as the first. */
  GROUP_GROWING(20_000, 1, 32),

  /** More groups are partitioned if they have few rows each, or if one thread aggregates them. */
  GROUP_MANY(100_000, 1, 256),

  /** The table of a run with so many groups keeps its keys for the next run, if they repeat. */
  GROUP_KEPT_KEYS(256, 1, 4),

  /** No more groups are too few to keep the threads of partitions busy. */
  GROUP_VERY_FEW(64, 1, 4),

  /** More groups of a large input are always partitioned. */
  GROUP_TOO_MANY(1 << 20, 1, 256),

  /** Larger states are partitioned early in their input, because merging them costs too much. */
  GROUP_LARGE_BYTES(16 << 20, 256, 65_536),

  /** States go to their partitions in two stages if groups times partitions are more. */
  GROUP_SHARED_STEPS(1 << 23, 16, 4096),

  /** Partitioned rows of this size are aggregated before the input ends, if that saves memory. */
  GROUP_WAITING_BYTES(64 << 20, 256, 16_384),

  /** A batch of partitioned rows ends at this size, because ordering it takes as much again. */
  GROUP_SCATTERED_BYTES(4 << 20, 256, 4096),

  /** The groups in one run of a result. */
  GROUP_RESULT_RUN_ROWS(8192, 1, 32),

  /** Subtotals are merged from the finest groups if those times the sets are no more. */
  GROUP_SUBTOTAL_MERGES(1 << 22, 1, 64),

  // Aggregate states

  /** A run of so many rows of one group gets a loop of its own. */
  STATE_RUN_ROWS(16, 1, 4),

  /** The rows of more groups are ordered by group, because their states leave the cache. */
  STATE_CACHED_GROUPS(64, 1, 4),

  /** A larger store of chosen values drops those that were replaced. */
  STATE_KEPT_VALUES(4096, 1, 16),

  /** So many stored states of a chosen value are merged at once. */
  STATE_LOADED_VALUES(8192, 1, 8),

  /** The states of groupArraySorted drop their losers after so many further values. */
  STATE_SORTED_VALUES(1 << 14, 0, 16),

  /** The distinct pairs of group and value are sealed in blocks of this size. */
  STATE_OPEN_PAIRS(65_000, 4, 128), // from 2^16 longs on, G1 gives an array a region of its own

  /** A list of an exact quantile is sealed at this size, and not copied again. */
  STATE_OPEN_VALUES(1 << 12, 2, 32),

  /** Larger tables of counters read their slots ahead. */
  STATE_CACHED_BYTES(1 << 19, 1, 1024),

  // Sorts and windows

  /** More rows are sorted by radix. */
  SORT_INSERTED_ROWS(32, 2, 8),

  /** So many narrow keys are sorted in one word with their row numbers. */
  SORT_PACKED_ROWS(1024, 4, 64),

  /** An insert of so many rows sorts by several narrow keys at once. */
  SORT_JOINED_KEY_ROWS(1024, 2, 16),

  /** So many rows are sorted at once, and then merged with the others. */
  SORT_CHUNK_ROWS(1 << 19, 8, 256),

  /** The most rows in a block of a sorted run. */
  SORT_BLOCK_ROWS(1 << 14, 4, 64),

  /** The rows that a merge of sorted runs takes at once. */
  SORT_SLICE_ROWS(65_536, 4, 128),

  /** Up to this limit, one thread chooses among the first rows of all runs. */
  SORT_TOP_ROWS(8192, 0, 8),

  /** The first step of a sort with a limit. A small step gives a bound early. */
  SORT_TOP_STEP_ROWS(1024, 1, 16),

  /** A sorted result of this size is divided into runs. */
  SORT_DIVIDED_ROWS(16_384, 1, 32),

  /** A piece of this size is a block by itself, so that it is copied once. */
  SORT_WHOLE_PIECE_ROWS(4096, 1, 32),

  /** More rows with an equal sorted prefix get a sort that can spill. */
  SORT_PRESORTED_ROWS(1 << 18, 4, 128),

  /** The most rows that a read in key order gathers at once. */
  SORT_GATHERED_ROWS(16_384, 4, 128),

  /** A read in key order sorts parts together if their runs are shorter. */
  SORT_MIXED_RUN_ROWS(32, 2, 4),

  /** The first rows of partitions drop their losers when so many rows are held. */
  TOPS_HELD_ROWS(65_536, 2, 64),

  /** Runs drop rows of partitions at least until so many rows are wanted. */
  TOPS_TRIAL_ROWS(16_384, 2, 64),

  /** A slice of sorted rows ends with the partition that brings it to this size. */
  WINDOW_SLICE_ROWS(16_384, 1, 32),

  /** The most rows that a slice of sorted rows takes from a block at once. */
  WINDOW_STEP_ROWS(49_152, 4, 64),

  /** A slice that needs more memory is no run, because several runs are held at once. */
  WINDOW_RUN_BYTES(64 << 20, 64, 8192),

  /** The most rows in a piece of a window's input. */
  WINDOW_PIECE_ROWS(1 << 16, 4, 64),

  /** The most frames that are aggregated together. */
  WINDOW_FRAMES(1024, 1, 8),

  // Joins

  /** Keys with a wider range get hash tables, however dense they are. */
  JOIN_BITMAP_BITS(Long.MAX_VALUE, 0, 16),

  /** The index of more rows is read ahead, because it leaves a core's cache. */
  JOIN_CACHED_ROWS(1 << 14, 0, 16),

  /** A larger build side gives codes to strings that repeat, while it is read. */
  JOIN_CODED_ROWS(1 << 20, 1, 256),

  /** The rows of an ASOF index that one thread orders at once. */
  JOIN_ASOF_PIECE_ROWS(1 << 17, 2, 64),

  /** The size of a batch of joined rows. */
  JOIN_BATCH_BYTES(16 << 20, 256, 8192),

  /** The size of a batch of ARRAY JOIN. */
  JOIN_ARRAY_BATCH_BYTES(16 << 20, 64, 4096),

  /** The keys of more rows do not filter the other side as a set. */
  JOIN_FILTER_MEMBERS(65_536, 0, 16),

  // Spills

  /** A larger sort or window spills, whatever the settings allow. */
  SPILL_SORT_BYTES(Long.MAX_VALUE, 1024, 65_536),

  /** A larger GROUP BY or DISTINCT spills, whatever the settings allow. */
  SPILL_GROUP_BYTES(Long.MAX_VALUE, 1024, 65_536),

  /** A larger join or set spills, whatever the settings allow. */
  SPILL_JOIN_BYTES(Long.MAX_VALUE, 256, 65_536),

  /** The most files of a sort that are merged at once. */
  SPILL_OPEN_FILES(256, 2, 4),

  /** A partition of a join of this size is not split again, however little memory it has. */
  SPILL_SPLIT_BYTES(1 << 20, 4096, 16_384),

  /** The most rows that are tested against a spilled set in one round. */
  SPILL_ROUND_ROWS(1 << 30, 64, 512),

  /** The rows of a partition of groups are put together in batches of this size. */
  SPILL_BATCH_ROWS(8192, 2, 32),

  // Parts

  /** The list of active parts is kept in chunks of at most so many. */
  PART_LIST_CHUNK(512, 2, 8),
  /** More parts are dropped by a list, which ClickHouse would not know after a crash. */
  COVERED_PARTS(128, 2, 16),
  /** A mutation that would spare fewer parts renames them all, as ClickHouse does. */
  MUTATION_SPARED_PARTS(16, 1, 4),

  /** A larger new part is written to the disk, and not to the redo log. */
  BUFFERED_PART_BYTES(256 << 10, 16, 2048),

  /** A directory in memory that grows larger goes on on the disk. */
  BUFFERED_DIRECTORY_BYTES(1 << 20, 256, 16_384),

  /** With more commits in a second, a table's small parts wait in memory for their merges. */
  BUSY_COMMITS(20, 0, 4),

  /** A redo log that has grown by more is replaced. */
  REDO_LOG_BYTES(8 << 20, 512, 16_384),

  /** A change of one of so many rows, or of fewer, is a patch. */
  PATCH_SHARE(64, 1, 4),

  /** A transaction changes so many rows by a patch, however small their table is. */
  PATCH_ROWS(1024, 0, 3),

  /** The background writes no fewer patched rows into their parts, unless these are idle. */
  PATCH_APPLIED_ROWS(8192, 0, 4),

  // Merges and FINAL

  /** A merge orders about so many rows at once. */
  MERGE_WINDOW_ROWS(1 << 13, 4, 64),

  /** More slices of a merge are sorted by radix, which costs the same for any number. */
  MERGE_SLICES(4, 1, 2),

  /** So many rows wait to be folded, unless a block is larger. */
  MERGE_WAITING_ROWS(1 << 16, 1, 32),

  /** DEDUPLICATE remembers so many rows even if no equal one can come. */
  MERGE_IDLE_ROWS(1 << 16, 0, 8),

  /** Runs of so many rows on average are copied one by one, instead of picking their rows. */
  MERGE_COPIED_RUN_ROWS(128, 2, 8),

  /** FINAL divides more rows into ranges of the key. */
  FINAL_RANGE_ROWS(1 << 18, 8, 256),

  /** Opening a part costs FINAL about as much as reading so many rows. */
  FINAL_OPENING_ROWS(1 << 13, 1, 16),

  /** A stretch of so many rows that overlap no others is read without a merge. */
  FINAL_LONE_ROWS(1 << 15, 1, 64),

  /** In a part with so many times the rows of the others, FINAL searches for their keys. */
  FINAL_LARGE_PART_TIMES(4, 0, 1),

  /** FINAL looks for repeated keys in so many rows at once. */
  FINAL_CHECKED_ROWS(1 << 17, 8, 64),

  // Threads

  /** Runs are held as a whole, so an operator with less memory takes single batches. */
  THREAD_RUN_BYTES(64 << 20, 256, 4096),

  /** Work on so many values is worth handing to other threads. */
  THREAD_VALUES(1 << 15, 1, 64);

  private static final boolean NOTES_CROSSINGS = Threshold.class.desiredAssertionStatus();

  final long usual;
  final int minDrawn;
  final int maxDrawn;
  long size;
  boolean crossed;

  Threshold(long usual, int minDrawn, int maxDrawn) {
    this.usual = usual;
    this.minDrawn = minDrawn;
    this.maxDrawn = maxDrawn;
    this.size = usual;
  }

  /** The size, which must fit an int. */
  public int size() {
    return Math.toIntExact(size);
  }

  /** Whether an amount is greater than the size. */
  public boolean isExceededBy(long amount) {
    return noted(amount > size);
  }

  /** Whether an amount is at least the size. */
  public boolean isReachedBy(long amount) {
    return noted(amount >= size);
  }

  /** The lesser of an amount and the size. */
  public long cap(long amount) {
    return isExceededBy(amount) ? size : amount;
  }

  /** The lesser of an amount and the size. */
  public int cap(int amount) {
    return (int) cap((long) amount);
  }

  /** The greater of an amount and the size. */
  public long orMore(long amount) {
    return isExceededBy(amount) ? amount : size;
  }

  /** The greater of an amount and the size. */
  public int orMore(int amount) {
    return isExceededBy(amount) ? amount : size();
  }

  /** How often the size fits into an amount. */
  public long timesIn(long amount) {
    return isReachedBy(amount) ? amount / size : 0;
  }

  private boolean noted(boolean crossing) {
    if (NOTES_CROSSINGS && crossing && !crossed) {
      crossed = true;
    }
    return crossing;
  }
}
