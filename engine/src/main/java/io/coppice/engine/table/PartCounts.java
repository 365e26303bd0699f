package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertSettings;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableSettings.Profile;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Delays or refuses an insert by the number of a table's parts. The settings are ClickHouse's:
 * {@code parts_to_delay_insert}, {@code parts_to_throw_insert}, {@code
 * inactive_parts_to_delay_insert}, {@code inactive_parts_to_throw_insert}, {@code
 * max_parts_in_total}, {@code max_avg_part_size_for_too_many_parts}, {@code max_delay_to_insert}
 * and {@code min_delay_to_insert_ms}. Immutable.
 */
public final class PartCounts {
  private static final String ADVICE =
      "insert more rows at once, or let async_insert = 1 batch small inserts";

  private final String table;
  private final Map<String, Literal> settings;
  private final InsertSettings insert;
  private final boolean classic;
  private final PartSet parts;
  private final Supplier<String> merges;

  /**
   * @param settings of the table
   * @param parts all of them, those too that wait to be deleted
   * @param merges tells what is being merged, or why nothing is
   */
  public PartCounts(
      String table,
      Map<String, Literal> settings,
      Profile profile,
      InsertSettings insert,
      PartSet parts,
      Supplier<String> merges) {
    this.table = table;
    this.settings = settings;
    this.insert = insert;
    this.classic = profile == Profile.CLASSIC;
    this.parts = parts;
    this.merges = merges;
  }

  private static long chosen(OptionalLong given, long otherwise) {
    return given.isPresent() && given.getAsLong() > 0 ? given.getAsLong() : otherwise;
  }

  /** Inserts add no patches, so slowing them down would not help. */
  private static List<Part> withoutPatches(List<Part> parts) {
    return parts.stream().filter(part -> !part.name().patch()).toList();
  }

  /**
   * How long an insert has to wait.
   *
   * @throws EngineException TOO_MANY_PARTS when it is refused
   */
  public Duration delay() {
    List<Part> active = parts.active();
    long total = TableKeys.MAX_PARTS_IN_TOTAL.in(settings);
    if (total > 0 && active.size() >= total) {
      active = withoutPatches(active);
    }
    if (total > 0 && active.size() >= total) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_PARTS,
          "table %s has %d active parts in all its partitions (%s), expected fewer than"
              + " max_parts_in_total = %d; %s; a coarser partition key gives fewer parts",
          table,
          active.size(),
          described(active),
          total,
          merges.get() + "; " + ADVICE);
    }

    long inactiveToThrow = TableKeys.INACTIVE_PARTS_TO_THROW_INSERT.in(settings);
    long inactiveToDelay = TableKeys.INACTIVE_PARTS_TO_DELAY_INSERT.in(settings);
    // Parts are counted only where a limit may be reached: every insert comes by here.
    long inactive = inactiveToThrow == 0 && inactiveToDelay == 0 ? 0 : parts.outdatedCount();
    if (inactiveToThrow > 0 && inactive >= inactiveToThrow) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_PARTS,
          "table %s has %d inactive parts, expected fewer than"
              + " inactive_parts_to_throw_insert = %d; retry later, because they are deleted"
              + " when they are older than old_parts_lifetime and no query reads them",
          table,
          inactive,
          inactiveToThrow);
    }

    long toThrow =
        chosen(
            insert.partsToThrow(),
            classic
                ? TableKeys.PARTS_TO_THROW_INSERT.given(settings).orElse(300L)
                : TableKeys.PARTS_TO_THROW_INSERT.in(settings));
    long toDelay =
        chosen(
            insert.partsToDelay(),
            classic
                ? TableKeys.PARTS_TO_DELAY_INSERT.given(settings).orElse(150L)
                : TableKeys.PARTS_TO_DELAY_INSERT.in(settings));
    long least =
        Math.min(toThrow == 0 ? Long.MAX_VALUE : toThrow, toDelay == 0 ? Long.MAX_VALUE : toDelay);
    List<Part> most = active.size() < least ? List.of() : parts.fullestPartition();
    if (!most.isEmpty() && most.size() >= least && most.get(0).name().patch()) {
      most =
          withoutPatches(active).stream()
              .collect(
                  Collectors.groupingBy(
                      part -> part.name().partition(), TreeMap::new, Collectors.toList()))
              .values()
              .stream()
              .max(Comparator.comparingInt(List::size))
              .orElse(List.of());
    }
    boolean large = most.size() >= least && large(most);
    if (toThrow > 0 && most.size() >= toThrow && !large) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_PARTS,
          "table %s has %d active parts in partition %s (%s), expected fewer than"
              + " parts_to_throw_insert = %d; %s",
          table,
          most.size(),
          most.get(0).name().partition(),
          described(most),
          toThrow,
          merges.get() + "; " + ADVICE);
    }
    double factor = 0;
    if (toDelay > 0 && most.size() >= toDelay && !large) {
      factor = factor(most.size(), toDelay, toThrow);
    }

    if (inactiveToDelay > 0 && inactive >= inactiveToDelay) {
      factor = Math.max(factor, factor(inactive, inactiveToDelay, inactiveToThrow));
    }
    if (factor == 0) {
      return Duration.ZERO;
    }
    long mostMillis = TableKeys.MAX_DELAY_TO_INSERT.in(settings) * 1000;
    return Duration.ofMillis(
        Math.max(
            TableKeys.MIN_DELAY_TO_INSERT_MS.in(settings),
            (long) ((mostMillis > 0 ? mostMillis : 1000) * factor)));
  }

  /** How far a count has come from where inserts wait to where they are refused. */
  private static double factor(long count, long toDelay, long toThrow) {
    long over = count - toDelay + 1;
    return toThrow > toDelay ? (double) over / (toThrow - toDelay) : over;
  }

  private boolean large(List<Part> some) {
    long limit = TableKeys.MAX_AVG_PART_SIZE_FOR_TOO_MANY_PARTS.in(settings);
    return limit > 0 && meanBytes(some) > limit;
  }

  private static String described(List<Part> some) {
    Part oldest =
        some.stream().min(Comparator.comparingLong(part -> part.name().minBlock())).orElseThrow();
    return "mean size " + meanBytes(some) + " bytes, the oldest is " + oldest.name().text();
  }

  private static long meanBytes(List<Part> some) {
    return (long)
        some.stream()
            .flatMap(part -> part.loaded().stream())
            .mapToLong(LoadedPart::sizeBytes)
            .average()
            .orElse(0);
  }
}
