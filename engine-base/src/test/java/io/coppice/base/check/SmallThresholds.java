package io.coppice.base.check;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Makes some of the {@link Threshold}s small until it is closed. The sizes hold for the whole JVM,
 * so draw and close while no statement runs. A seed always gives the same draw, and a failed test
 * prints its last one.
 *
 * <ul>
 *   <li>{@code -Dcoppice.thresholds=REGEX} draws only those names, to find the one that matters
 *   <li>{@code -Dcoppice.draw=N} runs any test under the draw of seed N
 * </ul>
 */
public final class SmallThresholds implements AutoCloseable {
  private static SmallThresholds last;

  private final long seed;
  private final Map<Threshold, Long> sizes = new EnumMap<>(Threshold.class);
  private final Map<Threshold, Long> before = new EnumMap<>(Threshold.class);

  private SmallThresholds(long seed, Predicate<Threshold> allowed) {
    this.seed = seed;
    Pattern wanted = Pattern.compile(System.getProperty("coppice.thresholds", ""));
    // One small size can hide the path behind another, so the share of small ones varies.
    double share = new SplittableRandom(seed).nextDouble(0.3, 1);
    for (Threshold one : Threshold.values()) {
      // A new threshold does not change the draws of the others.
      SplittableRandom random = new SplittableRandom(seed * 1_000_003 + one.name().hashCode());
      // A size without a usual limit forces a path, such as a spill, that hides many others.
      double chance = one.usual == Long.MAX_VALUE ? share / 3 : share;
      if (random.nextDouble() < chance && allowed.test(one) && wanted.matcher(one.name()).find()) {
        double exponent =
            random.nextDouble(
                StrictMath.log(one.minDrawn + 1.0), StrictMath.log(one.maxDrawn + 2.0));
        before.put(one, one.size);
        one.size = (long) StrictMath.exp(exponent) - 1;
        one.crossed = false;
        sizes.put(one, one.size);
      }
    }
  }

  /** Applies the draw of a seed. */
  public static SmallThresholds draw(long seed) {
    return draw(seed, any -> true);
  }

  /** Applies the draw of a seed to the allowed thresholds. */
  public static SmallThresholds draw(long seed, Predicate<Threshold> allowed) {
    last = new SmallThresholds(seed, allowed);
    return last;
  }

  /** Applies the draw of an odd seed. An even seed keeps the usual sizes. */
  public static SmallThresholds drawIfOdd(long seed) {
    return draw(seed, any -> seed % 2 != 0);
  }

  /** Unless they are logged, small parts commit as large ones do: by synced files and renames. */
  public static SmallThresholds logging(boolean logged) {
    return usualOr(logged, Map.of(Threshold.BUFFERED_PART_BYTES, -1L));
  }

  /** Unless they are patches, changes of few rows rewrite their parts as large ones do. */
  public static SmallThresholds patching(boolean patches) {
    return usualOr(
        patches, Map.of(Threshold.PATCH_ROWS, 0L, Threshold.PATCH_SHARE, Long.MAX_VALUE));
  }

  private static SmallThresholds usualOr(boolean usual, Map<Threshold, Long> others) {
    SmallThresholds chosen = new SmallThresholds(0, any -> false);
    others.forEach(
        (one, size) -> {
          chosen.before.put(one, one.size);
          one.size = usual ? one.usual : size;
        });
    return chosen;
  }

  /** The last draw since the previous call. */
  public static Optional<SmallThresholds> takeLast() {
    Optional<SmallThresholds> taken = Optional.ofNullable(last);
    last = null;
    return taken;
  }

  /** The small thresholds that were crossed since the draw. */
  public List<Threshold> crossed() {
    return sizes.keySet().stream().filter(one -> one.crossed).toList();
  }

  @Override
  public void close() {
    before.forEach((one, size) -> one.size = size);
  }

  @Override
  public String toString() {
    return "thresholds of seed " + seed + ": " + sizes;
  }
}
