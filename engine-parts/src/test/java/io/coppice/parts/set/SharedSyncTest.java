package io.coppice.parts.set;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.channels.ClosedByInterruptException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SharedSyncTest {
  private final Semaphore begun = new Semaphore(0);
  private final BlockingQueue<Optional<IOException>> outcomes = new LinkedBlockingQueue<>();

  /** Each sync of its disk lasts until the test gives it an outcome. */
  private final SharedSync shared =
      new SharedSync(
          (Disk)
              Proxy.newProxyInstance(
                  Disk.class.getClassLoader(),
                  new Class<?>[] {Disk.class},
                  (proxy, method, arguments) -> {
                    begun.release();
                    Optional<IOException> failure = outcomes.take();
                    if (failure.isPresent()) {
                      throw failure.get();
                    }
                    return null;
                  }));

  /** Starts a call, and returns when it waits. */
  private FutureTask<Boolean> call() {
    FutureTask<Boolean> task =
        new FutureTask<>(
            () -> {
              shared.sync();
              return true;
            });
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
    while (!(LockSupport.getBlocker(thread) instanceof Condition)) {
      Thread.onSpinWait();
    }
    return task;
  }

  /** Three calls that arrived during a sync, which has now ended; their own has begun. */
  private List<FutureTask<Boolean>> latecomers() throws Exception {
    FutureTask<Boolean> first = call();
    begun.acquire();
    List<FutureTask<Boolean>> late = List.of(call(), call(), call());
    outcomes.add(Optional.empty());
    assertThat(first.get()).isTrue();
    begun.acquire();
    assertThat(late).noneMatch(FutureTask::isDone);
    return late;
  }

  @Test
  void thoseWhoArriveDuringASyncShareTheNextOne() throws Exception {
    List<FutureTask<Boolean>> late = latecomers();
    outcomes.add(Optional.empty());
    for (FutureTask<Boolean> one : late) {
      assertThat(one.get()).isTrue();
    }
    assertThat(begun.availablePermits()).isZero();
  }

  @Test
  void aFailureReachesAllWhoSharedTheSync() throws Exception {
    List<FutureTask<Boolean>> late = latecomers();
    outcomes.add(Optional.of(new IOException("broken")));
    for (FutureTask<Boolean> one : late) {
      assertThatThrownBy(one::get).hasRootCauseMessage("broken");
    }
    outcomes.add(Optional.empty());
    shared.sync();
  }

  @Test
  void anInterruptFailsOnlyItsOwnThread() throws Exception {
    List<FutureTask<Boolean>> late = latecomers();
    outcomes.add(Optional.of(new ClosedByInterruptException()));
    begun.acquire();
    outcomes.add(Optional.empty());
    int failed = 0;
    for (FutureTask<Boolean> one : late) {
      try {
        one.get();
      } catch (ExecutionException e) {
        failed++;
      }
    }
    assertThat(failed).isOne();
  }
}
