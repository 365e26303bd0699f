package io.coppice.spark;

import io.coppice.engine.scan.ScanPlan;
import java.io.IOException;
import java.lang.ref.Cleaner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a plan open while Spark can still run it. Spark never closes a scan, and runs it again for
 * a second action or a lost partition. So the plan is closed when this object is unreachable, or
 * when the JVM ends. Thread-safe.
 */
final class HeldPlan {
  private static final Cleaner CLEANER = Cleaner.create();
  private static final Set<ScanPlan> OPEN = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> OPEN.forEach(HeldPlan::release), "coppice-leases"));
  }

  private final ScanPlan plan;

  HeldPlan(ScanPlan plan) {
    this.plan = plan;
    OPEN.add(plan);
    CLEANER.register(this, () -> release(plan));
  }

  ScanPlan plan() {
    return plan;
  }

  /** For a plan that Spark will not read. */
  void close() {
    release(plan);
  }

  private static void release(ScanPlan plan) {
    OPEN.remove(plan);
    try {
      plan.close();
    } catch (IOException e) {
      System.getLogger(HeldPlan.class.getName())
          .log(System.Logger.Level.WARNING, "a scan's lease is left for the next plan", e);
    }
  }
}
