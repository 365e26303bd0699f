package io.coppice.parts.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Heap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DerivedCacheTest {
  private static final int VALUE_BYTES = 10_000;
  private static final int LIMIT_BYTES = 10 * VALUE_BYTES;

  private final DerivedCache cache = new DerivedCache(LIMIT_BYTES);
  private final CachedPart part = new CachedPart();

  private DerivedCache.Key put(CachedPart of, int number) {
    DerivedCache.Key key = new DerivedCache.Key(part, of, number);
    cache.put(key, Integer.class, number, VALUE_BYTES);
    return key;
  }

  private boolean has(DerivedCache.Key key) {
    return cache.get(key, Integer.class) != null;
  }

  @Test
  void staysWithinItsLimitAndKeepsWhatIsUsed() {
    IntStream.range(0, 20).forEach(number -> put(part, number));
    DerivedCache.Key used = put(part, -1);
    for (int number = 20; number < 100; number++) {
      put(part, number);
      assertThat(has(used)).as("after %s", number).isTrue();
      assertThat(cache.sizeBytes()).isBetween(LIMIT_BYTES * 8L / 10, (long) LIMIT_BYTES);
    }
    assertThat(IntStream.range(0, 160).filter(any -> cache.admits(VALUE_BYTES)).count())
        .isEqualTo(10);

    cache.put(used, Integer.class, -1, 2 * LIMIT_BYTES);
    assertThat(cache.sizeBytes()).isLessThanOrEqualTo(LIMIT_BYTES);
  }

  @Test
  void anEntryLeavesWithEitherPartOnceNobodyUsesIt() {
    CachedPart other = new CachedPart();
    DerivedCache.Key own = put(part, 1);
    DerivedCache.Key both = put(other, 2);
    other.retire();
    for (int round = 0; round < 3; round++) {
      cache.dropRetired();
      assertThat(has(both)).isTrue();
    }
    cache.dropRetired();
    cache.dropRetired();
    assertThat(has(both)).isFalse();
    assertThat(has(own)).isTrue();

    part.retire();
    cache.dropRetired();
    cache.dropRetired();
    assertThat(cache.sizeBytes()).isZero();
  }

  @Test
  void givesWayWhenTheBudgetIsShort() {
    IntStream.range(0, 9).forEach(number -> put(part, number));
    Heap.add(cache);
    Runnable restore = Heap.lowerBudget(3 * VALUE_BYTES);
    try {
      put(part, 10);
      assertThat(cache.sizeBytes()).isLessThanOrEqualTo(3 * VALUE_BYTES);
    } finally {
      restore.run();
      Heap.remove(cache);
    }
  }
}
