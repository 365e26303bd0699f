package io.coppice.base.bytes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.duty.Cancellation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The estimates for a heap of 1,000 bytes, whose collections the test makes. */
class SharedHeapTest implements SharedHeap.Collector {
  private boolean concurrent = true;
  private long count;
  private long own;
  private long live;
  private long pausedMillis;
  private SharedHeap.Survivors last = new SharedHeap.Survivors(0, false);
  private final SharedHeap heap = new SharedHeap(this, 1000, () -> own);

  @Override
  public boolean isConcurrent() {
    return concurrent;
  }

  @Override
  public long count() {
    return count;
  }

  @Override
  public long usedBytes() {
    return last.sizeBytes();
  }

  @Override
  public SharedHeap.Survivors last() {
    return last;
  }

  @Override
  public void awaitNext(Duration pause) {
    pausedMillis += pause.toMillis();
    hostAfter(live, false);
  }

  private long hostAfter(long survived, boolean exact) {
    count++;
    last = new SharedHeap.Survivors(survived, exact);
    return heap.hostBytes();
  }

  @Test
  void theHostIsFollowedUpAndDownAndOwnGarbageIsNotTakenForIt() {
    assertThat(hostAfter(300, false)).isEqualTo(300);
    own = 200;
    assertThat(hostAfter(500, false)).isEqualTo(300);
    own = 0;
    assertThat(hostAfter(500, false)).isEqualTo(300);
    assertThat(hostAfter(600, false)).isEqualTo(400);
    assertThat(hostAfter(100, false)).isEqualTo(100);
    assertThat(hostAfter(500, false)).isEqualTo(500);
  }

  @Test
  void aStoppingCollectorIsBelievedOnlyAfterAFullCollection() {
    concurrent = false;
    assertThat(hostAfter(600, false)).isZero();
    assertThat(hostAfter(400, true)).isEqualTo(400);
  }

  @Test
  void garbageGoesFirstThenTheCachesAndOnlyThenIsWorkRefused() {
    Runnable clearing = () -> live -= 200;
    hostAfter(950, false);
    live = 800;
    assertThat(heap.admits(0, 100)).isFalse();
    assertThat(heap.admitsLater(0, 100, 0, clearing)).isTrue();
    assertThat(live).isEqualTo(800);
    assertThat(heap.admitsLater(100, 100, 0, clearing)).isTrue();
    assertThat(live).isEqualTo(600);
    assertThat(heap.admitsLater(400, 100, 0, clearing)).isFalse();
  }

  @Test
  void threadsInLineShareTheirWait() {
    live = 950;
    hostAfter(live, false);
    for (int thread = 0; thread < 50; thread++) {
      assertThat(heap.admitsLater(0, 100, 0, () -> {})).isFalse();
    }
    assertThat(pausedMillis).isEqualTo(3 * 990);
    assertThat(heap.admitsLater(0, 100, heap.refusalCount(), () -> live = 0)).isTrue();
  }

  @Test
  void aCancelledStatementStopsWaitingUnlessItIsFinishing() {
    live = 950;
    hostAfter(live, false);
    Cancellation statement = new Cancellation();
    try (Cancellation.Binding bound = statement.bind()) {
      assertThatThrownBy(() -> heap.admitsLater(0, 100, 0, () -> statement.cancel("killed")))
          .hasMessageContaining("killed");
      assertThat(pausedMillis).isEqualTo(10);
      try (Cancellation.Binding finishing = Cancellation.finishing()) {
        assertThat(heap.admitsLater(0, 100, 0, () -> live = 0)).isTrue();
      }
    }
  }

  @Test
  void otherStatementsCutUpOnlyTheHeapOfAConcurrentCollector() {
    assertThat(heap.scatteredBytes(20, 0)).isZero();
    assertThat(heap.scatteredBytes(20, 1)).isZero();
    assertThat(heap.scatteredBytes(20, 3)).isEqualTo(40);
    assertThat(heap.scatteredBytes(20, 100)).isEqualTo(80);
    assertThat(heap.scatteredBytes(Long.MAX_VALUE, 100)).isEqualTo(125);
    concurrent = false;
    assertThat(heap.scatteredBytes(20, 3)).isZero();
  }

  @Test
  void arraysThatTakeWholeRegionsCountBeforeTheNextCollection() {
    SharedHeap regions = new SharedHeap(this, 256 << 20, () -> 0);
    hostAfter(200 << 20, false);
    assertThat(regions.admits(0, 30 << 20)).isTrue();
    last = new SharedHeap.Survivors(240 << 20, false);
    for (int i = 0; i < 14; i++) {
      assertThat(regions.admits(0, 30 << 20)).isTrue();
      assertThat(regions.countRegions(1_100_000)).isEqualTo(2 << 20);
    }
    assertThat(regions.admits(0, 30 << 20)).isFalse();
  }

  @Test
  void theLowestLimitCountsUntilItEnds() {
    Runnable low = Heap.lowerBudget(1 << 20);
    Runnable high = Heap.lowerBudget(2 << 20);
    long first = Heap.limitBytes();
    low.run();
    long second = Heap.limitBytes();
    high.run();
    assertThat(List.of(first, second)).containsExactly(1L << 20, 2L << 20);
    assertThat(Heap.limitBytes()).isGreaterThan(second);
  }
}
