package io.coppice.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Signal;
import io.coppice.base.time.SimTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ThreadSchedulerTest {
  private final SimTime time = new SimTime(0);
  private final ThreadScheduler scheduler = new ThreadScheduler(time, 1, 3, 1);
  private final Semaphore done = new Semaphore(0);

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void tasksRunWhenTheClockSaysAndCloseDropsTheRest() throws InterruptedException {
    List<Integer> ran = new CopyOnWriteArrayList<>();
    for (int seconds : List.of(9, 2, 1, 0)) {
      scheduler.execute(
          Lane.MERGE,
          Duration.ofSeconds(seconds),
          () -> {
            ran.add(seconds);
            done.release();
          });
    }
    done.acquire();
    assertThat(ran).containsExactly(0);
    time.advance(Duration.ofSeconds(2));
    done.acquire(2);
    scheduler.close();
    assertThat(ran).containsExactly(0, 1, 2);
  }

  @Test
  void aLaneUsesItsWholeWidthAndHoldsUpNoOther() throws InterruptedException {
    for (int round = 0; round < 300; round++) {
      Semaphore gate = new Semaphore(0);
      for (int i = 0; i < 3; i++) {
        scheduler.execute(
            Lane.FETCH,
            Duration.ofSeconds((round >> i) & 1),
            () -> {
              done.release();
              gate.acquireUninterruptibly();
            });
      }
      time.advance(Duration.ofSeconds(1));
      assertThat(done.tryAcquire(3, 1, TimeUnit.MINUTES)).isTrue();
      scheduler.execute(
          Lane.COORDINATION,
          Duration.ZERO,
          () -> {
            gate.release(3);
            done.release();
          });
      done.acquire();
    }
  }

  @Test
  void aRaiseWhileTheConditionIsAskedIsNotLost() {
    Signal signal = scheduler.signal();
    AtomicInteger asked = new AtomicInteger();
    assertThat(
            signal.await(
                Duration.ofSeconds(Long.MAX_VALUE),
                () -> {
                  signal.raise();
                  return asked.incrementAndGet() == 3;
                }))
        .isTrue();
  }

  @Test
  void aWaitEndsAtItsLimitOrByAnInterrupt() {
    Signal signal = scheduler.signal();
    Duration limit = Duration.ofHours(1);
    assertThat(
            signal.await(
                limit,
                () -> {
                  scheduler.execute(Lane.MERGE, Duration.ZERO, () -> time.advance(limit));
                  return false;
                }))
        .isFalse();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> signal.await(Duration.ofDays(1), () -> false))
        .hasMessageContaining("interrupted");
    assertThat(Thread.interrupted()).isTrue();
  }
}
