package io.coppice.simulation.size;

import com.sun.management.ThreadMXBean;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.replica.Znodes;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Counts what a simulated world asks of ZooKeeper, and what its threads allocate. */
final class Meter {
  private long requests;
  private long names;

  /**
   * @param requests reads, transactions and syncs, also where a client would pack several together
   * @param names that listings have returned, apart from the log, whose length the cleanup bounds
   */
  record Cost(long requests, long names, long bytes) {}

  Cost of(Runnable work) {
    requests = 0;
    names = 0;
    Map<Thread, Long> before = allocated();
    work.run();
    return new Cost(
        requests,
        names,
        allocated().entrySet().stream()
            .mapToLong(one -> Math.max(0, one.getValue() - before.getOrDefault(one.getKey(), 0L)))
            .sum());
  }

  private static Map<Thread, Long> allocated() {
    ThreadMXBean bean = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    Thread[] threads = new Thread[2 * Thread.activeCount()];
    return Arrays.stream(threads, 0, Thread.enumerate(threads))
        .filter(
            one -> one.equals(Thread.currentThread()) || one.getName().equals("coppice-simulation"))
        .collect(Collectors.toMap(one -> one, one -> bean.getThreadAllocatedBytes(one.getId())));
  }

  Coordinator around(Coordinator counted) {
    return new ForwardingCoordinator(counted) {
      @Override
      public List<MultiResult> pipeline(List<List<Op>> transactions) {
        requests += transactions.size();
        return session.pipeline(transactions);
      }

      @Override
      public List<Optional<Znode>> read(List<Read> reads) {
        requests += reads.size();
        List<Optional<Znode>> nodes = session.read(reads);
        for (int i = 0; i < reads.size(); i++) {
          names += reads.get(i).path().endsWith("/log") ? 0 : Znodes.names(nodes.get(i)).size();
        }
        return nodes;
      }

      @Override
      public void sync() {
        requests++;
        session.sync();
      }
    };
  }
}
