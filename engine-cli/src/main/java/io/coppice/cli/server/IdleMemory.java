package io.coppice.cli.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.coppice.base.thread.Periodic;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Gives the system the memory that an idle server does not need. A JVM shrinks its heap only after
 * a collection, and an idle one has none. Periodic collections all the time would keep it from
 * being idle, so they run only for a while after the heap has been busy. Confined to one thread.
 */
final class IdleMemory {
  private static final Duration ROUND = Duration.ofSeconds(5);

  /** The server is idle after so many rounds without a collection. */
  static final int QUIET_ROUNDS = 4;

  static final int SHRINKING_ROUNDS = 4;

  /** Less growth of the heap is not worth the collections. */
  private static final long MIN_GROWTH_BYTES = 128 << 20;

  /** The JVM of the server. */
  interface Jvm {
    long collectionCount();

    long committedBytes();

    /** Starts concurrent collections that leave little free heap. */
    void startShrinking();

    void stopShrinking();
  }

  private final Jvm jvm;
  private long collections;
  private long settledBytes;
  private int quietRounds;
  private int shrinkingRounds;

  IdleMemory(Jvm jvm) {
    this.jvm = jvm;
  }

  /**
   * Watches this process from now on, if it has the collector G1 and its periodic collections are
   * off.
   */
  static void start() {
    if (ModuleLayer.boot().findModule("jdk.management").isPresent()
        && ManagementFactory.getGarbageCollectorMXBeans().get(0).getName().startsWith("G1")) {
      G1 jvm = new G1();
      if (jvm.option(G1.INTERVAL).equals("0")) {
        new Periodic("coppice-idle-memory").start(ROUND, new IdleMemory(jvm)::round);
      }
    }
  }

  void round() {
    if (shrinkingRounds > 0) {
      if (--shrinkingRounds == 0) {
        jvm.stopShrinking();
        settledBytes = jvm.committedBytes();
      }
      return;
    }
    long count = jvm.collectionCount();
    quietRounds = count == collections ? quietRounds + 1 : 0;
    collections = count;
    settledBytes = Math.min(settledBytes, jvm.committedBytes());
    if (quietRounds >= QUIET_ROUNDS && jvm.committedBytes() > settledBytes + MIN_GROWTH_BYTES) {
      quietRounds = 0;
      shrinkingRounds = SHRINKING_ROUNDS;
      jvm.startShrinking();
    }
  }

  private static final class G1 implements Jvm {
    static final String INTERVAL = "G1PeriodicGCInterval";
    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";

    private final HotSpotDiagnosticMXBean options =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    private final String minFree = option(MIN_FREE);
    private final String maxFree = option(MAX_FREE);

    String option(String name) {
      return options.getVMOption(name).getValue();
    }

    @Override
    public long collectionCount() {
      return ManagementFactory.getGarbageCollectorMXBeans().stream()
          .mapToLong(GarbageCollectorMXBean::getCollectionCount)
          .sum();
    }

    @Override
    public long committedBytes() {
      return Runtime.getRuntime().totalMemory();
    }

    /** The JVM refuses a minimum above the maximum, so the order matters. */
    @Override
    public void startShrinking() {
      options.setVMOption(MIN_FREE, "0");
      options.setVMOption(MAX_FREE, "20");
      options.setVMOption(INTERVAL, "2000");
    }

    @Override
    public void stopShrinking() {
      options.setVMOption(INTERVAL, "0");
      options.setVMOption(MAX_FREE, maxFree);
      options.setVMOption(MIN_FREE, minFree);
      try {
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "systemTrimNativeHeap",
                null,
                null);
      } catch (JMException e) {
        System.getLogger(IdleMemory.class.getName())
            .log(System.Logger.Level.DEBUG, "this JVM cannot trim the memory of its C library", e);
      }
    }
  }
}
