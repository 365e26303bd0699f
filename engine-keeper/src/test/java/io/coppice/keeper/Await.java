package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.apache.zookeeper.ZooKeeper;

/** Waits for what other threads and processes do. */
final class Await {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private Await() {}

  static void until(String what, Callable<Boolean> condition) throws Exception {
    TimeSource time = TimeSource.system();
    for (long start = time.monotonicNanos(); !condition.call(); time.pause(Duration.ofMillis(10))) {
      assertThat(time.monotonicNanos() - start)
          .as("waiting until " + what)
          .isLessThan(PATIENCE.toNanos());
    }
  }

  /** A real client, once it is connected. */
  static ZooKeeper client(String hosts) throws Exception {
    ZooKeeper client = new ZooKeeper(hosts, 60_000, event -> {});
    until("the client connects", () -> client.getState().isConnected());
    return client;
  }

  static ZooKeeper client(int port) throws Exception {
    return client("127.0.0.1:" + port);
  }
}
