package io.coppice.merge.select;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.setting.Setting;
import io.coppice.base.setting.Setting.Unit;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.setting.TableKeys;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The settings of a table that say what is merged when, under ClickHouse's names and with 26.7's
 * defaults. Immutable.
 *
 * @param maxBytesAtMaxSpace {@link #MAX_BYTES_AT_MAX_SPACE}
 * @param maxBytesAtMinSpace {@link #MAX_BYTES_AT_MIN_SPACE}
 * @param freeEntriesToLowerMaxSize {@link #FREE_ENTRIES_TO_LOWER_MAX_SIZE}
 * @param freeEntriesForWholePartition {@link #FREE_ENTRIES_FOR_WHOLE_PARTITION}
 * @param maxPartsAtOnce {@link #MAX_PARTS_AT_ONCE}
 * @param minPartsAtOnce {@link #MIN_PARTS_AT_ONCE}
 * @param algorithm {@code merge_selector_algorithm}
 * @param base {@code merge_selector_base}: a merge must be about that many times as large as its
 *     largest source. More: less is written again and again, but there are more parts
 * @param windowSize {@link #WINDOW_SIZE}
 * @param blurryBaseScale {@link #BLURRY_BASE_SCALE}
 * @param dropSmallAtRight {@link #DROP_SMALL_AT_RIGHT}
 * @param lowerMaxParts {@link #LOWER_MAX_PARTS}
 * @param lowerMaxPartsExponent {@link #LOWER_MAX_PARTS_EXPONENT}
 * @param partsToThrow {@link #PARTS_TO_THROW}
 * @param ageToForceSeconds {@link #AGE_TO_FORCE}
 * @param forceWholePartitionOnly {@link #FORCE_WHOLE_PARTITION_ONLY}
 * @param limitForced {@link #LIMIT_FORCED}
 * @param cleanupWhenForced whether both settings are on that let a merge which was forced by age
 *     remove deleted rows of a ReplacingMergeTree
 * @param ttlOnlyDropParts {@link #TTL_ONLY_DROP_PARTS}
 * @param ttlDelaySeconds {@code merge_with_ttl_timeout}: least time between two merges of a
 *     partition that delete expired rows
 * @param recompressionDelaySeconds {@code merge_with_recompression_ttl_timeout}: the same of merges
 *     that recompress
 * @param maxTtlMerges {@link #MAX_TTL_MERGES}
 */
public record MergeSettings(
    long maxBytesAtMaxSpace,
    long maxBytesAtMinSpace,
    long freeEntriesToLowerMaxSize,
    long freeEntriesForWholePartition,
    long maxPartsAtOnce,
    long minPartsAtOnce,
    Algorithm algorithm,
    double base,
    long windowSize,
    long blurryBaseScale,
    boolean dropSmallAtRight,
    boolean lowerMaxParts,
    long lowerMaxPartsExponent,
    long partsToThrow,
    long ageToForceSeconds,
    boolean forceWholePartitionOnly,
    boolean limitForced,
    boolean cleanupWhenForced,
    boolean ttlOnlyDropParts,
    long ttlDelaySeconds,
    long recompressionDelaySeconds,
    long maxTtlMerges) {

  /** Rules of {@code merge_selector_algorithm}. */
  public enum Algorithm {
    /** {@link SimpleMergeSelector}. */
    SIMPLE("Simple"),
    /** {@link SimpleMergeSelector} with a window and a base that chance moves. */
    STOCHASTIC_SIMPLE("StochasticSimple"),
    /** {@link TrivialMergeSelector}. */
    TRIVIAL("Trivial"),
    /** {@link ScheduledMergeSelector}. */
    MANUAL("Manual");

    private final String text;

    Algorithm(String text) {
      this.text = text;
    }

    /** The value of the setting. */
    public String text() {
      return text;
    }
  }

  public static final Setting MAX_BYTES_AT_MAX_SPACE =
      MergeKeys.MAX_BYTES_TO_MERGE_AT_MAX_SPACE_IN_POOL.asSetting(Unit.BYTES);

  public static final Setting MAX_BYTES_AT_MIN_SPACE =
      MergeKeys.MAX_BYTES_TO_MERGE_AT_MIN_SPACE_IN_POOL.asSetting(Unit.BYTES);

  public static final Setting FREE_ENTRIES_TO_LOWER_MAX_SIZE =
      MergeKeys.NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_LOWER_MAX_SIZE_OF_MERGE.asSetting(Unit.COUNT);

  public static final Setting FREE_ENTRIES_FOR_WHOLE_PARTITION =
      MergeKeys.NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_EXECUTE_OPTIMIZE_ENTIRE_PARTITION.asSetting(
          Unit.COUNT);

  public static final Setting MAX_PARTS_AT_ONCE =
      MergeKeys.MAX_PARTS_TO_MERGE_AT_ONCE.asSetting(Unit.COUNT);

  public static final Setting MIN_PARTS_AT_ONCE =
      MergeKeys.MIN_PARTS_TO_MERGE_AT_ONCE.asSetting(Unit.COUNT);

  public static final Setting WINDOW_SIZE =
      MergeKeys.MERGE_SELECTOR_WINDOW_SIZE.asSetting(Unit.COUNT);

  public static final Setting BLURRY_BASE_SCALE =
      MergeKeys.MERGE_SELECTOR_BLURRY_BASE_SCALE_FACTOR.asSetting(Unit.COUNT);

  public static final Setting DROP_SMALL_AT_RIGHT =
      MergeKeys.MERGE_SELECTOR_ENABLE_HEURISTIC_TO_REMOVE_SMALL_PARTS_AT_RIGHT.asSetting(Unit.FLAG);

  public static final Setting LOWER_MAX_PARTS =
      MergeKeys.MERGE_SELECTOR_ENABLE_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE.asSetting(
          Unit.FLAG);

  public static final Setting LOWER_MAX_PARTS_EXPONENT =
      MergeKeys.MERGE_SELECTOR_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE_EXPONENT.asSetting(
          Unit.COUNT);

  public static final Setting PARTS_TO_THROW =
      TableKeys.PARTS_TO_THROW_INSERT.asSetting(Unit.COUNT);

  public static final Setting AGE_TO_FORCE =
      MergeKeys.MIN_AGE_TO_FORCE_MERGE_SECONDS.asSetting(Unit.SECONDS);

  public static final Setting FORCE_WHOLE_PARTITION_ONLY =
      MergeKeys.MIN_AGE_TO_FORCE_MERGE_ON_PARTITION_ONLY.asSetting(Unit.FLAG);

  public static final Setting LIMIT_FORCED =
      MergeKeys.ENABLE_MAX_BYTES_LIMIT_FOR_MIN_AGE_TO_FORCE_MERGE.asSetting(Unit.FLAG);

  public static final Setting TTL_ONLY_DROP_PARTS =
      MergeKeys.TTL_ONLY_DROP_PARTS.asSetting(Unit.FLAG);

  public static final Setting MAX_TTL_MERGES =
      MergeKeys.MAX_NUMBER_OF_MERGES_WITH_TTL_IN_POOL.asSetting(Unit.COUNT);

  public MergeSettings {
    Check.argument(Double.isFinite(base), "base %s", base);
  }

  /** What holds when nothing is set. */
  public static MergeSettings defaults() {
    return of(Map.of());
  }

  /**
   * The settings of a CREATE TABLE over the defaults; those that do not steer merges are passed
   * over.
   *
   * @throws EngineException for a value that ClickHouse would refuse, with its code
   */
  public static MergeSettings of(Map<String, Literal> given) {
    String algorithm = MergeKeys.MERGE_SELECTOR_ALGORITHM.in(given);
    return new MergeSettings(
        MergeKeys.MAX_BYTES_TO_MERGE_AT_MAX_SPACE_IN_POOL.in(given),
        MergeKeys.MAX_BYTES_TO_MERGE_AT_MIN_SPACE_IN_POOL.in(given),
        MergeKeys.NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_LOWER_MAX_SIZE_OF_MERGE.in(given),
        MergeKeys.NUMBER_OF_FREE_ENTRIES_IN_POOL_TO_EXECUTE_OPTIMIZE_ENTIRE_PARTITION.in(given),
        MergeKeys.MAX_PARTS_TO_MERGE_AT_ONCE.in(given),
        MergeKeys.MIN_PARTS_TO_MERGE_AT_ONCE.in(given),
        Stream.of(Algorithm.values())
            .filter(one -> one.text.equals(algorithm))
            .findAny()
            .orElseThrow(),
        MergeKeys.MERGE_SELECTOR_BASE.in(given).floatValue(), // ClickHouse keeps it in 32 bits
        MergeKeys.MERGE_SELECTOR_WINDOW_SIZE.in(given),
        MergeKeys.MERGE_SELECTOR_BLURRY_BASE_SCALE_FACTOR.in(given),
        MergeKeys.MERGE_SELECTOR_ENABLE_HEURISTIC_TO_REMOVE_SMALL_PARTS_AT_RIGHT.in(given),
        MergeKeys.MERGE_SELECTOR_ENABLE_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE.in(given),
        MergeKeys.MERGE_SELECTOR_HEURISTIC_TO_LOWER_MAX_PARTS_TO_MERGE_AT_ONCE_EXPONENT.in(given),
        TableKeys.PARTS_TO_THROW_INSERT.in(given),
        MergeKeys.MIN_AGE_TO_FORCE_MERGE_SECONDS.in(given),
        MergeKeys.MIN_AGE_TO_FORCE_MERGE_ON_PARTITION_ONLY.in(given),
        MergeKeys.ENABLE_MAX_BYTES_LIMIT_FOR_MIN_AGE_TO_FORCE_MERGE.in(given),
        MergeKeys.ALLOW_EXPERIMENTAL_REPLACING_MERGE_WITH_CLEANUP.in(given)
            && MergeKeys.ENABLE_REPLACING_MERGE_WITH_CLEANUP_FOR_MIN_AGE_TO_FORCE_MERGE.in(given),
        MergeKeys.TTL_ONLY_DROP_PARTS.in(given),
        MergeKeys.MERGE_WITH_TTL_TIMEOUT.in(given),
        MergeKeys.MERGE_WITH_RECOMPRESSION_TTL_TIMEOUT.in(given),
        MergeKeys.MAX_NUMBER_OF_MERGES_WITH_TTL_IN_POOL.in(given));
  }

  /** From which age on a range is merged whatever its parts are; empty if age forces no ranges. */
  OptionalLong ageToForceRanges() {
    return ageToForceSeconds > 0 && !forceWholePartitionOnly
        ? OptionalLong.of(ageToForceSeconds)
        : OptionalLong.empty();
  }
}
