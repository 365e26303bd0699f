package io.coppice.base.seed;

import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/**
 * The seed of a randomized test, and the number of cases that it tries. The round chooses the seed,
 * and {@code .ci/run} derives the round from the commit. The seed also chooses the JVM's default
 * zone and locale. A test must therefore hold for every seed. Without these system properties a
 * test always runs the same cases:
 *
 * <ul>
 *   <li>{@code coppice.round=N}: the seed of this round
 *   <li>{@code coppice.seed=N}: this seed
 *   <li>{@code coppice.factor=N}: N times as many cases
 *   <li>{@code coppice.count=N}: N cases
 *   <li>{@code coppice.sweep=full}: the counts of {@code .ci/run full}
 * </ul>
 */
public final class Seeds {
  /**
   * The first seed of a random search for a planted fault. It is the same in every round, because
   * some seeds miss the fault.
   */
  public static final long FIXED = 0;

  /** Tests use consecutive seeds from the first one. Rounds are this far apart. */
  private static final long SEEDS_PER_ROUND = 10_000;

  private static final int DEFAULT_ROUND = 5;

  private static final List<String> COUNT_AND_ITS_ALIASES =
      List.of(
          "count",
          "kills",
          "scripts",
          "seeds",
          "keeper.seeds",
          "older.seeds",
          "view.seeds",
          "view.scripts",
          "projection.scripts");

  private Seeds() {}

  /** The first seed of this run. */
  public static long seed() {
    return property("seed").map(Long::decode).orElseGet(() -> round() * SEEDS_PER_ROUND);
  }

  /** The number of this round. */
  public static int round() {
    return property("round").map(Integer::parseInt).orElse(DEFAULT_ROUND);
  }

  /** The number of cases for a test that usually tries {@code usual}. */
  public static int count(int usual) {
    return count(usual, usual);
  }

  /** The number of cases for a test that tries {@code full} in {@code .ci/run full}. */
  public static int count(int usual, int full) {
    int unscaled = property("sweep").equals(Optional.of("full")) ? full : usual;
    int factor = property("factor").map(Integer::parseInt).orElse(1);
    return COUNT_AND_ITS_ALIASES.stream()
        .flatMap(name -> property(name).stream())
        .map(Integer::parseInt)
        .findFirst()
        .orElse(Math.multiplyExact(unscaled, factor));
  }

  /**
   * Seeds for a test that must reach a rare case: {@code count} consecutive ones, and then more
   * while {@code reached} is false. The stream is finite, so the test must still assert that it
   * reached the case.
   */
  public static LongStream until(int count, BooleanSupplier reached) {
    long first = seed();
    return LongStream.range(first, first + 10L * count + 100)
        .takeWhile(seed -> seed < first + count || !reached.getAsBoolean());
  }

  static Optional<String> property(String name) {
    return Optional.ofNullable(System.getProperty("coppice." + name)).filter(v -> !v.isEmpty());
  }
}
