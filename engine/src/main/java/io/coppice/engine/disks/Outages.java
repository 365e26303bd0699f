package io.coppice.engine.disks;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.catalog.Layout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps an engine from waiting for object stores that are away, and catches up later. Thread-safe.
 */
public final class Outages {
  /** How long it is believed that a store is there or away. */
  private static final long KNOWN_NANOS = Duration.ofSeconds(5).toNanos();

  private static final long DELETIONS_NANOS = Duration.ofSeconds(30).toNanos();

  private final Disks disks;
  private final TimeSource time;
  private final Map<String, Probe> probes = new ConcurrentHashMap<>();
  private volatile long deletionsNanos;

  private record Probe(long nanos, Optional<String> failure) {}

  Outages(Disks disks, TimeSource time) {
    this.disks = disks;
    this.time = time;
    this.deletionsNanos = time.monotonicNanos();
  }

  private List<ObjectDisk> objectDisks() {
    return disks.bases().stream().flatMap(disk -> disk.objects().stream()).toList();
  }

  /**
   * Takes a few seconds at most, where loading each table would use up all retries.
   *
   * @throws EngineException S3_ERROR if a table has parts in a store that is away
   */
  public void requireStoresOf(UUID table) throws IOException {
    for (StorageDisk disk : disks.bases()) {
      if (disk.root().requestThreads().isPresent()
          && disk.remote()
          && !DiskCheck.parts(disk.root().within(Layout.store(table))).isEmpty()) {
        Optional<String> failure = probe(disk).failure();
        if (failure.isPresent()) {
          throw EngineException.of(
              ErrorCode.S3_ERROR,
              "the object store of disk %s is not available: %s. Check the disk's endpoint,"
                  + " its credentials and the network, and try again",
              disk.name(),
              failure.get());
        }
      }
    }
  }

  private Probe probe(StorageDisk disk) throws IOException {
    ObjectDisk objects = disk.objects().orElseThrow();
    Probe last = probes.get(disk.name());
    if (last != null
        && time.monotonicNanos() - last.nanos() < KNOWN_NANOS
        && (last.failure().isPresent() || objects.store().trouble().isEmpty())) {
      return last;
    }
    Optional<String> failure = Optional.empty();
    try {
      objects.requireReachable();
    } catch (EngineException e) {
      if (e.code() != ErrorCode.S3_ERROR) {
        throw e;
      }
      failure = Optional.of(e.getMessage());
    }
    Probe probe = new Probe(time.monotonicNanos(), failure);
    probes.put(disk.name(), probe);
    return probe;
  }

  /** Sends the deletions again that have failed, if it is time. Called about once a second. */
  public void retryDeletions() {
    if (time.monotonicNanos() - deletionsNanos >= DELETIONS_NANOS) {
      deletionsNanos = time.monotonicNanos();
      objectDisks().forEach(ObjectDisk::retryDeletions);
    }
  }

  /** Limits how long the rest of the engine's work waits for a store. */
  public void beginClose() {
    objectDisks().forEach(disk -> disk.store().stopRetrying());
  }

  /** Gives the deletions that are under way a few seconds. */
  void close() {
    objectDisks().stream()
        .filter(disk -> disk.store().executor().isPresent())
        .forEach(ObjectDisk::retryDeletions);
  }
}
