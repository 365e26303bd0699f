package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.ReadOnlyDisk;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectDisk;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.DiskInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/** An open disk of the configuration, and the space that is reserved on it. Thread-safe. */
public final class StorageDisk {
  private final String name;
  private final String base;
  private final Disk configured;
  private final Disk root;
  private volatile long keepFreeBytes;
  private final Optional<String> cachePath;
  private final AtomicLong reservedBytes = new AtomicLong();

  StorageDisk(
      String name,
      String base,
      Disk configured,
      boolean readOnly,
      long keepFreeBytes,
      Optional<String> cachePath) {
    this.name = name;
    this.base = base;
    this.configured = configured.underlying();
    this.root = readOnly ? ReadOnlyDisk.besideWriter(configured) : configured;
    this.keepFreeBytes = keepFreeBytes;
    this.cachePath = cachePath;
  }

  public String name() {
    return name;
  }

  /** The name of the disk that has the files: its own, or for a cache the disk below. */
  public String base() {
    return base;
  }

  /** The disk's files, which cannot be changed in a read-only engine. */
  public Disk root() {
    return root;
  }

  /** Whether it is the data directory. */
  public boolean isDefault() {
    return name.equals(DiskConfig.DEFAULT);
  }

  /** The disk itself, also in a read-only engine, if its bytes are in an object store. */
  public Optional<ObjectDisk> objects() {
    return configured instanceof ObjectDisk objects ? Optional.of(objects) : Optional.empty();
  }

  public boolean remote() {
    return objects().isPresent();
  }

  /** Its directory, if other processes of this machine can read the files there. */
  public Optional<Path> localPath() {
    return configured instanceof LocalDisk local ? Optional.of(local.root()) : Optional.empty();
  }

  /** What holds the names of its files. */
  Disk names() {
    return objects().map(ObjectDisk::metadata).orElse(configured);
  }

  long keepFreeBytes() {
    return keepFreeBytes;
  }

  void keepFree(long bytes) {
    keepFreeBytes = bytes;
  }

  private long freeBytes() throws IOException {
    return remote() ? Long.MAX_VALUE : Math.max(0, root.freeBytes() - keepFreeBytes);
  }

  /** The space that parts may take in all; empty if it is unknown or has no limit. */
  public OptionalLong totalBytes() throws IOException {
    OptionalLong total = remote() ? OptionalLong.empty() : root.totalBytes();
    return total.isEmpty()
        ? total
        : OptionalLong.of(Math.max(0, total.getAsLong() - keepFreeBytes));
  }

  /** The space that a new part may take. */
  public long unreservedBytes() throws IOException {
    return remote() ? Long.MAX_VALUE : Math.max(0, freeBytes() - reservedBytes.get());
  }

  /** Reserves space if there is enough. The caller releases it. */
  boolean tryReserve(long bytes) throws IOException {
    long free = freeBytes();
    if (reservedBytes.addAndGet(bytes) > free) {
      release(bytes);
      return false;
    }
    return true;
  }

  /** Counts space as reserved, whether or not there is enough. */
  void reserve(long bytes) {
    reservedBytes.addAndGet(bytes);
  }

  void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  public DiskInfo info() {
    String path = root.describe("");
    try {
      return new DiskInfo(
          name,
          path,
          remote(),
          freeBytes(),
          totalBytes(),
          unreservedBytes(),
          keepFreeBytes,
          cachePath,
          Optional.empty());
    } catch (IOException e) {
      return new DiskInfo(
          name,
          path,
          remote(),
          0,
          OptionalLong.empty(),
          0,
          keepFreeBytes,
          cachePath,
          Optional.of(IoFailures.describe(e)));
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
