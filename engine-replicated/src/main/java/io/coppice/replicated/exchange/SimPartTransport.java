package io.coppice.replicated.exchange;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;

/**
 * A transport that fails by chance. It waits by {@link TimeSource#pause} alone, under no lock. Safe
 * for many threads.
 */
public final class SimPartTransport implements PartTransport {
  /** What can befall a transfer; all but the first at a byte that is drawn. */
  public enum Fault {
    /** The request does not arrive: NETWORK_ERROR. */
    DROP,
    /** The peer is silent for less than the receive timeout. */
    DELAY,
    /** The peer is silent for good: SOCKET_TIMEOUT. */
    STALL,
    /** The connection breaks: NETWORK_ERROR. */
    CUT,
    /** A bit is flipped. */
    CORRUPT
  }

  private final PartTransport inner = new InProcessTransport();
  private final TimeSource time;
  private final AtomicReference<Runnable> beforeNext = new AtomicReference<>(() -> {});
  // These three are guarded by this.
  private final RandomGenerator random;
  private final Map<Fault, Double> chances = new EnumMap<>(Fault.class);
  private final Map<Fault, Long> counts = new EnumMap<>(Fault.class);

  /** Without faults, until they are given a chance. */
  public SimPartTransport(TimeSource time, RandomGenerator random) {
    this.time = time;
    this.random = random;
  }

  /** Sets the share of transfers, 0 to 1, that meet a fault from now on. */
  public synchronized SimPartTransport chance(Fault fault, double share) {
    Check.argument(0 <= share && share <= 1, "a chance of %s", share);
    chances.put(fault, share);
    return this;
  }

  /** Runs an action once, when the next transfer is about to begin. */
  public void beforeNext(Runnable action) {
    beforeNext.set(action);
  }

  /** No more faults in transfers that begin from now on. */
  public synchronized void calm() {
    chances.clear();
  }

  /** How often a fault has happened. */
  public synchronized long count(Fault fault) {
    return counts.getOrDefault(fault, 0L);
  }

  private synchronized boolean drawn(Fault fault) {
    return random.nextDouble() < chances.getOrDefault(fault, 0.0);
  }

  private synchronized long below(long bound) {
    return random.nextLong(Math.max(1, bound));
  }

  private synchronized void happened(Fault fault) {
    counts.merge(fault, 1L, Long::sum);
  }

  @Override
  public Runnable serve(ReplicaAddress address, String replicaPath, PartSource source) {
    return inner.serve(address, replicaPath, source);
  }

  @Override
  public PartStream fetch(
      ReplicaAddress address, String replicaPath, PartName part, Duration receiveTimeout)
      throws IOException {
    beforeNext.getAndSet(() -> {}).run();
    String what = "fetching " + part + " from " + replicaPath;
    if (drawn(Fault.DROP)) {
      happened(Fault.DROP);
      throw EngineException.of(
          ErrorCode.NETWORK_ERROR,
          "%s has failed: the connection was refused (a simulated fault)",
          what);
    }
    return new Transfer(
        inner.fetch(address, replicaPath, part, receiveTimeout), what, receiveTimeout);
  }

  private final class Transfer implements PartStream {
    private final PartStream sent;
    private final String what;
    private final Duration timeout;
    private final Map<Fault, Long> offsets = new EnumMap<>(Fault.class);
    private long doneBytes;

    Transfer(PartStream sent, String what, Duration timeout) {
      this.sent = sent;
      this.what = what;
      this.timeout = timeout;
      for (Fault fault : EnumSet.range(Fault.DELAY, Fault.CORRUPT)) {
        if (drawn(fault)) {
          offsets.put(fault, below(sent.totalBytes().orElseThrow()));
        }
      }
    }

    @Override
    public void read(byte[] target, int sizeBytes) throws IOException {
      if (due(Fault.DELAY, sizeBytes)) {
        time.pause(Duration.ofNanos(below(timeout.toNanos()) >> below(12)));
      }
      if (due(Fault.STALL, sizeBytes)) {
        time.pause(timeout);
        throw EngineException.of(
            ErrorCode.SOCKET_TIMEOUT,
            "%s has timed out: no data arrived for %d ms (a simulated fault)",
            what,
            timeout.toMillis());
      }
      if (due(Fault.CUT, sizeBytes)) {
        throw EngineException.of(
            ErrorCode.NETWORK_ERROR,
            "%s has failed: the connection broke (a simulated fault)",
            what);
      }
      sent.read(target, sizeBytes);
      if (due(Fault.CORRUPT, sizeBytes)) {
        target[(int) (offsets.get(Fault.CORRUPT) - doneBytes)] ^= (byte) (1 << (int) below(8));
      }
      doneBytes += sizeBytes;
    }

    private boolean due(Fault fault, int sizeBytes) {
      long ahead = offsets.getOrDefault(fault, -1L) - doneBytes;
      boolean due = 0 <= ahead && ahead < sizeBytes;
      if (due) {
        happened(fault);
      }
      return due;
    }

    @Override
    public OptionalLong totalBytes() {
      return sent.totalBytes();
    }

    @Override
    public Optional<byte[]> ttl() throws IOException {
      return sent.ttl();
    }

    @Override
    public Optional<File> next() throws IOException {
      return sent.next();
    }

    @Override
    public Hash128 hash() throws IOException {
      return sent.hash();
    }

    @Override
    public void close() throws IOException {
      sent.close();
    }
  }
}
