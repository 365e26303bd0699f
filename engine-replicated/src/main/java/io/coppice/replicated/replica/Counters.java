package io.coppice.replicated.replica;

import io.coppice.base.error.ErrorCode;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Warns of ZooKeeper's counters before they end at 2^31 - 1. Thread-safe. */
final class Counters {
  private static final long HALF = 1L << 30;
  private static final String REMEDY =
      "stop the replicas, delete the table's znodes and run SYSTEM RESTORE REPLICA,"
          + " which restarts the counter at 0";

  private final Replica replica;
  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  Counters(Replica replica) {
    this.replica = replica;
  }

  /** Warns once for each counter that has used half of its numbers. */
  void check(String counter, long number) {
    if (number >= HALF && warned.add(counter)) {
      replica.log(
          Level.WARNING,
          "the counter %s is at %d and ends at %d; before then, %s",
          counter,
          number,
          Integer.MAX_VALUE,
          REMEDY);
    }
  }

  /** Also refuses the last number, which ZooKeeper gives out again and again. */
  void require(String counter, long number) {
    check(counter, number);
    if (number >= Integer.MAX_VALUE) {
      throw replica.error(
          ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
          "the counter %s has run out of numbers; %s",
          counter,
          REMEDY);
    }
  }
}
