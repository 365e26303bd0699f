package io.coppice.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.SharedExecutor;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class WorkerPoolTest {
  private static final long MILLISECOND = 1_000_000;

  private final AtomicLong nowNanos = new AtomicLong();
  private final WorkerPool pool = new WorkerPool(1, Thread::new, nowNanos::get);
  private final CountDownLatch release = new CountDownLatch(1);
  private final List<String> order = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() throws InterruptedException {
    release.countDown();
    pool.shutdown();
    assertThat(pool.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
  }

  /** Keeps the pool's thread at work for a statement until the release. */
  private void occupy(SharedExecutor statement) throws InterruptedException {
    CountDownLatch begun = new CountDownLatch(1);
    statement.execute(
        new FutureTask<>(
            () -> {
              begun.countDown();
              release.await();
              return null;
            }));
    begun.await();
  }

  private void add(SharedExecutor statement, String name) {
    statement.execute(() -> order.add(name));
  }

  @Test
  void aYoungStatementGoesFirstButAnOldOneIsOvertakenOnlyForAWhile() throws InterruptedException {
    SharedExecutor old = pool.forStatement();
    occupy(old);
    nowNanos.addAndGet(10_000 * MILLISECOND);
    add(old, "old 1");
    add(old, "old 2");
    nowNanos.addAndGet(100 * MILLISECOND);
    add(pool.forStatement(), "young");
    nowNanos.addAndGet(1000 * MILLISECOND);
    add(pool.forStatement(), "late");
    stop();
    assertThat(order).containsExactly("young", "old 1", "old 2", "late");
  }

  @Test
  void aShortQueryDoesItsOwnWorkWhileALongOneOccupiesThePool() throws Exception {
    SharedExecutor old = pool.forStatement();
    occupy(old);
    nowNanos.addAndGet(1000 * MILLISECOND);
    SharedExecutor young = pool.forStatement();
    assertThat(young.callerShouldRun()).isTrue();
    assertThat(old.callerShouldRun()).isFalse();
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    new Workers(young, 2).each(5, piece -> threads.add(Thread.currentThread()));
    assertThat(threads).containsExactly(Thread.currentThread());
  }

  @Test
  void clientsOfTheSameAgeAddNoBusyThreads() throws InterruptedException {
    SharedExecutor first = pool.forStatement();
    SharedExecutor second = pool.forStatement();
    assertThat(second.callerShouldRun()).isFalse();
    occupy(first);
    nowNanos.addAndGet(1000 * MILLISECOND);
    assertThat(second.callerShouldRun()).isFalse();
  }

  @Test
  @Tag("extended")
  void aJobEndsEvenIfThePoolNeverComesFree() throws Exception {
    SharedExecutor statement = pool.forStatement();
    occupy(statement);
    Workers workers = new Workers(statement, 2);
    AtomicLong sum = new AtomicLong(Workers.end(workers.begin(() -> 100L)));
    workers.each(5, sum::addAndGet);
    assertThat(sum).hasValue(110);
  }

  @Test
  void jobsMayBeAskedForWithinJobs() throws IOException {
    Workers workers = new Workers(pool.forStatement(), 3);
    AtomicLong count = new AtomicLong();
    workers.each(4, outer -> workers.each(4, inner -> count.incrementAndGet()));
    assertThat(count).hasValue(16);
  }
}
