package io.coppice.engine.storage;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.nio.file.Path;
import java.util.Optional;

/** A disk beside the data directory, which is the disk {@code default}. Immutable. */
public sealed interface DiskConfig {
  /** The name of the data directory. */
  String DEFAULT = "default";

  String name();

  /** A directory of this machine, which is created if it is missing. */
  static Plain local(String name, Path path) {
    return of(name, new LocalDisk(path));
  }

  /** Any disk, which nothing else may change while the engine is open. */
  static Plain of(String name, Disk disk) {
    return new Plain(name, disk, 0);
  }

  /** The objects below the endpoint's URL. It needs {@code engine-s3} on the class path. */
  static S3 s3(String name, S3Endpoint endpoint) {
    return new S3(name, endpoint, Optional.empty(), Optional.empty());
  }

  /** An S3 disk that is read through a cache in a directory of this machine. */
  static Cache cache(String name, String disk, Path path, long maxSizeBytes) {
    return new Cache(name, disk, new LocalDisk(path), maxSizeBytes);
  }

  /**
   * A disk that is used as it is.
   *
   * @param keepFreeBytes space that no part may take
   */
  record Plain(String name, Disk disk, long keepFreeBytes) implements DiskConfig {
    public Plain {
      Names.requirePlain("disk", name);
      Check.argument(
          keepFreeBytes >= 0,
          "disk %s is set to keep %s bytes free, expected 0 or more",
          name,
          keepFreeBytes);
    }

    public Plain withKeepFreeBytes(long bytes) {
      return new Plain(name, disk, bytes);
    }
  }

  /**
   * A disk whose files are objects in S3, with their names in a local directory.
   *
   * @param metadataPath that directory; {@code disks/NAME} in the data directory if empty
   * @param retries how often a request is repeated; the store's default if empty
   */
  record S3(String name, S3Endpoint endpoint, Optional<Path> metadataPath, Optional<Long> retries)
      implements DiskConfig {
    public S3 {
      Names.requirePlain("disk", name);
      if (!endpoint.url().matches("https?://[^/@?#]+(/[^?#{}]*)?")) {
        throw EngineException.of(
            ErrorCode.INVALID_CONFIG_PARAMETER,
            "the endpoint of disk %s must be a URL such as https://host/bucket/prefix/, without user, query or macros",
            name);
      }
      Check.argument(retries.orElse(0L) >= 0, "disk %s has a negative number of retries", name);
    }

    public S3 withMetadataPath(Path path) {
      return new S3(name, endpoint, Optional.of(path), retries);
    }

    public S3 withRetries(long count) {
      return new S3(name, endpoint, metadataPath, Optional.of(count));
    }
  }

  /**
   * The files of an object disk, read through a bounded cache.
   *
   * @param disk the name of the object disk
   * @param directory holds the cache, and nothing else
   */
  record Cache(String name, String disk, Disk directory, long maxSizeBytes) implements DiskConfig {
    public Cache {
      Names.requirePlain("disk", name);
      Check.argument(
          maxSizeBytes > 0,
          "the size of cache disk %s is %s bytes, expected 1 or more",
          name,
          maxSizeBytes);
    }
  }
}
