package io.coppice.parts.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Heap;
import io.coppice.base.seed.Seeds;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Compactor;
import io.coppice.parts.expression.Values;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Which segments the cache admits, keeps and gives up. */
class ColumnCacheTest {
  private static final long SEED = Seeds.seed();
  private static final int CHUNK = 64;
  private static final CompactColumn ROWS =
      new Compactor().of(new Values.Longs(LongStream.range(0, 1000).toArray(), false, null));

  /** Room for four chunks, with their overhead. */
  private static final long LIMIT = 4 * (CHUNK * ROWS.sizeBytes() + 2000);

  private final AtomicLong free = new AtomicLong(Long.MAX_VALUE);
  private final ColumnCache cache =
      new ColumnCache(LIMIT, free::get, new LongAdder(), new LongAdder());
  private final CachedPart part = new CachedPart();

  private int scan(String column, int chunks) {
    return scan(part, column, chunks, new ColumnCache.Statement());
  }

  /** Reads the first chunks of a column, and returns how many segments the cache had. */
  private int scan(CachedPart of, String column, int chunks, ColumnCache.Statement statement) {
    ColumnCache.Column segments = cache.column(of, column, cache.beginScan(statement));
    int hits = 0;
    for (int segment = 0; segment < chunks * CHUNK; segment++) {
      long mark = (long) column.hashCode() * 10_000 + segment;
      ColumnCache.Segment found = segments.get(segment);
      if (found != null) {
        assertThat(found.storedBytes()).isEqualTo(mark);
        hits++;
      } else if (segments.admits(segment, ROWS.sizeBytes())) {
        segments.put(segment, new ColumnCache.Segment(ROWS, mark));
      }
      assertThat(cache.sizeBytes()).isBetween(0L, LIMIT);
    }
    return hits;
  }

  private void heat(CachedPart of, String column, int chunks) {
    scan(of, column, chunks, new ColumnCache.Statement());
    scan(of, column, chunks, new ColumnCache.Statement());
  }

  @Test
  void aVeryLargeStatementFillsTheCacheWithWhatItsHitsSave() {
    cache.setLimitBytes(Long.MAX_VALUE);
    ColumnCache.Segment tiny =
        new ColumnCache.Segment(new Compactor().of(new Values.Longs(new long[1])), 8);
    int all = 3 * ColumnCache.FREE_ADMISSIONS;
    List<Long> percentFound = new ArrayList<>();
    for (int run = 0; run < 10; run++) {
      ColumnCache.Column segments =
          cache.column(
              part, "c", cache.beginScan(new ColumnCache.Statement().reading(8192L * all)));
      long before = cache.hitCount();
      for (int segment = 0; segment < all; segment++) {
        if (segments.get(segment) == null && segments.admits(segment, 8)) {
          segments.put(segment, tiny);
        }
      }
      percentFound.add(Math.round(100.0 * (cache.hitCount() - before) / all));
    }
    assertThat(percentFound).containsExactly(0L, 0L, 6L, 14L, 24L, 37L, 53L, 74L, 100L, 100L);
  }

  @Test
  void aLargeStatementDisplacesNothingHoweverOftenItScans() {
    heat(part, "hot", 3);
    ColumnCache.Statement statement = new ColumnCache.Statement();
    for (int i = 0; i < 3; i++) {
      assertThat(scan(part, "large", 20, statement)).isZero();
    }
    assertThat(scan("hot", 3)).isEqualTo(3 * CHUNK);
  }

  @Test
  void aRepeatedScanThatDoesNotFitKeepsAPartOfItself() {
    heat(part, "large", 10);
    for (int i = 0; i < 3; i++) {
      assertThat(scan("large", 10)).isBetween(4 * CHUNK, 5 * CHUNK);
    }
  }

  @Test
  void aNewHotColumnDisplacesOnlyThoseThatWereNotUsedBetweenItsReads() {
    heat(part, "old", 2);
    heat(part, "used", 2);
    scan("new", 3);
    scan("used", 2);
    scan("new", 3);
    assertThat(scan("used", 2)).isEqualTo(2 * CHUNK);
    assertThat(scan("new", 3)).isGreaterThanOrEqualTo(2 * CHUNK);
    assertThat(scan("old", 2)).isZero();
  }

  @Test
  void itGivesUpWhatWasUsedLongestAgoWhenOtherWorkNeedsTheMemory() {
    heat(part, "old", 2);
    heat(part, "new", 2);
    free.set(LIMIT / 2);
    cache.shrink();
    assertThat(cache.sizeBytes()).isLessThanOrEqualTo(LIMIT / 2);
    assertThat(scan("new", 2)).isEqualTo(2 * CHUNK);
    free.set(0);
    cache.shrink();
    heat(part, "new", 2);
    assertThat(cache.sizeBytes()).isZero();
  }

  @Test
  void aReservationOfTheHeapEmptiesItInsteadOfBeingRefused() {
    heat(part, "hot", 2);
    Heap.add(cache);
    long all = Heap.budgetBytes() - Heap.reservedBytes();
    Heap.reserve(all, all, "a statement");
    try {
      assertThat(cache.sizeBytes()).isZero();
    } finally {
      Heap.release(all);
      Heap.remove(cache);
    }
  }

  @Test
  void theHeapDoesNotKeepACacheThatNobodyRemoves() {
    WeakReference<ColumnCache> forgotten = forgottenCache();
    for (int i = 0; i < 10 && !forgotten.refersTo(null); i++) {
      System.gc();
    }
    assertThat(forgotten.get()).isNull();
  }

  private static WeakReference<ColumnCache> forgottenCache() {
    ColumnCache other = new ColumnCache(LIMIT, () -> LIMIT, new LongAdder(), new LongAdder());
    Heap.add(other);
    return new WeakReference<>(other);
  }

  @Test
  void aRetiredPartLeavesWithItsProjectionsAndDoesNotComeBack() {
    CachedPart projection = new CachedPart();
    projection.belongTo(part);
    heat(part, "a", 1);
    assertThat(scan(projection, "a", 1, new ColumnCache.Statement())).isZero();
    heat(projection, "a", 1);
    part.retire();
    assertThat(cache.sizeBytes()).isZero();
    heat(part, "a", 1);
    heat(projection, "a", 1);
    assertThat(cache.sizeBytes()).isZero();
  }

  @Test
  void threadsThatScanShrinkAndRetireGetTheirOwnSegmentsAndLeaveTheSizeRight() {
    AtomicReferenceArray<CachedPart> parts =
        new AtomicReferenceArray<>(new CachedPart[] {part, new CachedPart()});
    List<CompletableFuture<Void>> threads = new ArrayList<>();
    for (int thread = 0; thread < 4; thread++) {
      Random random = new Random(SEED + thread);
      threads.add(
          CompletableFuture.runAsync(() -> work(parts, random), task -> new Thread(task).start()));
    }
    threads.forEach(CompletableFuture::join);
    parts.get(0).retire();
    parts.get(1).retire();
    assertThat(cache.sizeBytes()).isZero();
  }

  private void work(AtomicReferenceArray<CachedPart> parts, Random random) {
    for (int step = 0; step < 200; step++) {
      int which = random.nextInt(2);
      switch (random.nextInt(20)) {
        case 0 -> parts.getAndSet(which, new CachedPart()).retire();
        case 1 -> cache.setLimitBytes(random.nextLong(LIMIT));
        case 2 -> cache.clear();
        default -> scan(parts.get(which), "c" + random.nextInt(3), 2, new ColumnCache.Statement());
      }
    }
  }
}
