package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.parts.format.TtlFile;
import java.io.IOException;
import java.util.Optional;

/** Chooses the disk for a new part of a table that has several. Thread-safe. */
@Internal
public interface Placement {
  /** Space for one part, which is kept until this is closed. */
  interface Place extends AutoCloseable {
    /** The table's directory, in which new directories are created on the chosen disk. */
    Disk directory();

    /** Whether new files are in memory, so that a sync takes no time. */
    default boolean isInMemory() {
      return false;
    }

    @Override
    void close();

    /** A directory that has only one disk. */
    static Place in(Disk directory) {
      return of(directory, false);
    }

    /** A directory whose new directories are in memory. */
    static Place inMemory(Disk directory) {
      return of(directory, true);
    }

    private static Place of(Disk directory, boolean inMemory) {
      return new Place() {
        @Override
        public boolean isInMemory() {
          return inMemory;
        }

        @Override
        public Disk directory() {
          return directory;
        }

        @Override
        public void close() {}
      };
    }
  }

  /**
   * Reserves space for a part of about this size.
   *
   * @throws io.coppice.base.error.EngineException NOT_ENOUGH_SPACE
   */
  Place reserve(long sizeBytes, Optional<TtlFile> ttl) throws IOException;
}
