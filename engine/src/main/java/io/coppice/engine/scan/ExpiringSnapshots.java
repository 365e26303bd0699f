package io.coppice.engine.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.snapshot.SnapshotSource;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The {@link ScanSnapshot}s of an engine that still keep files. Thread-safe. */
@Internal
public final class ExpiringSnapshots {
  private final TimeSource time;
  private final Map<Object, Open> open = new ConcurrentHashMap<>();

  private record Open(ScanSnapshot snapshot, long takenNanos, Duration lifetime) {}

  /** Takes a snapshot, which closes {@code ending} when it keeps no more files. */
  interface Taking {
    ScanSnapshot take(AutoCloseable ending) throws IOException;
  }

  public ExpiringSnapshots(TimeSource time) {
    this.time = time;
  }

  /** A catalog whose snapshots expire after some time. */
  public ScanCatalog catalog(SnapshotSource snapshots, Duration lifetime) {
    if (lifetime.isNegative() || lifetime.isZero()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "a snapshot's lifetime must be positive, not %s", lifetime);
    }
    return new EngineCatalog(snapshots, this, lifetime);
  }

  ScanSnapshot add(Duration lifetime, Taking taking) throws IOException {
    Object key = new Object();
    ScanSnapshot snapshot = taking.take(() -> open.remove(key));
    open.put(key, new Open(snapshot, time.monotonicNanos(), lifetime));
    return snapshot;
  }

  /** Ends those whose time has passed. Their open plans keep the files. */
  public void endExpired() {
    for (Open one : open.values()) {
      if (Duration.ofNanos(time.monotonicNanos() - one.takenNanos).compareTo(one.lifetime) > 0) {
        Cleanup.run(
            "end a snapshot",
            () -> one.snapshot.end("has expired after " + one.lifetime.toSeconds() + " s"));
      }
    }
  }
}
