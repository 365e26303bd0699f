package io.coppice.parts.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.time.SimTime;
import io.coppice.expression.vector.Compactor;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What statements defer, and when the filler reads it. The filler runs on the test's thread. */
class CacheFillerTest {
  private static final int SEGMENTS = 640;
  private static final long LARGE_ROWS = 1L << 26;
  private static final ColumnCache.Segment SEGMENT =
      new ColumnCache.Segment(new Compactor().of(new Values.Longs(new long[1])), 8);

  private final SimTime time = new SimTime(0);
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final CachedPart part = new CachedPart();
  private final ColumnCache cache =
      new ColumnCache(Long.MAX_VALUE, () -> Long.MAX_VALUE, new LongAdder(), new LongAdder());

  /** How many segments the filler has read each time that it held the part. */
  private final List<Integer> turns = new ArrayList<>();

  private ColumnCache.Source source = (into, segments, allocator) -> fill(into, segments);
  private IntConsumer whileReading = segment -> {};
  private boolean statementRuns;

  @BeforeEach
  void start() {
    new CacheFiller(cache, time, null, tasks::add).start(() -> statementRuns);
  }

  /** The engine is idle again when it returns. */
  private void fill(ColumnCache.Column into, IntSupplier segments) {
    int count = 0;
    for (int segment; (segment = segments.getAsInt()) >= 0; count++) {
      assertThat(into.admits(segment, 8)).isTrue();
      whileReading.accept(segment);
      into.put(segment, SEGMENT);
    }
    turns.add(count);
    statementRuns = false;
    time.advance(Duration.ofSeconds(1));
  }

  /** Returns how many segments the statement has kept itself. */
  private int scan(long rows) {
    ColumnCache.Column column =
        cache.column(part, "c", cache.beginScan(new ColumnCache.Statement().reading(rows)));
    column.deferWith(source);
    int kept = 0;
    for (int segment = 0; segment < SEGMENTS; segment++) {
      if (column.get(segment) == null && column.admits(segment, 8)) {
        column.put(segment, SEGMENT);
        kept++;
      }
    }
    return kept;
  }

  private void deferAll() {
    assertThat(scan(LARGE_ROWS) + scan(LARGE_ROWS)).isZero();
    assertThat(cache.hasDeferred()).isTrue();
  }

  private void rest() {
    time.advance(Duration.ofSeconds(1));
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
    assertThat(cache.hasDeferred()).isFalse();
  }

  private long hitsOfScan() {
    long before = cache.hitCount();
    scan(LARGE_ROWS);
    return cache.hitCount() - before;
  }

  @Test
  void aLargeStatementLeavesAllToIdleTime() {
    deferAll();
    rest();
    assertThat(hitsOfScan()).isEqualTo(SEGMENTS);
  }

  @Test
  void aLargeStatementKeepsASixteenthOfWhatWasDeferredInVain() {
    deferAll();
    assertThat(scan(LARGE_ROWS)).isEqualTo(SEGMENTS / 16);
  }

  @Test
  void anotherStatementDefersOnlyAfterIdleTime() {
    scan(1);
    assertThat(scan(1)).isEqualTo(SEGMENTS);
    cache.clear();
    scan(1);
    rest();
    assertThat(scan(1)).isEqualTo(ColumnCache.SMALL_ADMISSIONS);
    assertThat(scan(1)).isEqualTo(SEGMENTS - ColumnCache.SMALL_ADMISSIONS);
  }

  @Test
  void itGivesWayToAStatementOrAScanAfterOneSegmentAndGoesOnLater() {
    whileReading =
        segment -> {
          statementRuns = segment == 2;
          if (segment == 9) {
            cache.beginScan(new ColumnCache.Statement());
          }
        };
    deferAll();
    rest();
    assertThat(turns).startsWith(3, 7, 54, 64);
    assertThat(hitsOfScan()).isEqualTo(SEGMENTS);
  }

  /** Regression: the rows entered under the number that the new size gave to the first of them. */
  @Test
  void aSegmentStaysOutIfATestChangesItsSizeDuringTheRead() {
    int before = Threshold.CACHE_SEGMENT_ROWS.size();
    source =
        (into, segments, allocator) -> {
          int segment = segments.getAsInt();
          assertThat(into.admits(segment, 8)).isTrue();
          try (SmallThresholds small =
              SmallThresholds.draw(segment, Threshold.CACHE_SEGMENT_ROWS::equals)) {
            if (Threshold.CACHE_SEGMENT_ROWS.size() != before) {
              into.put(segment * before / Threshold.CACHE_SEGMENT_ROWS.size(), SEGMENT);
              turns.add(1);
            }
          }
        };
    deferAll();
    rest();
    assertThat(turns).hasSizeGreaterThan(1);
    assertThat(cache.sizeBytes()).isZero();
  }

  @Test
  void aReadThatFailsIsNotRepeated() {
    source =
        (into, segments, allocator) -> {
          turns.add(0);
          throw new IOException("damaged");
        };
    deferAll();
    rest();
    assertThat(turns).hasSize(SEGMENTS / 64);
    assertThat(cache.sizeBytes()).isZero();
  }
}
