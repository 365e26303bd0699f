package io.coppice.engine.redo;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/** A directory whose files are in memory. Its monitor guards each change of its state. */
final class Buffered {
  /** Where a directory is. */
  enum State {
    /** It has a temporary name, and is only in memory. */
    TEMPORARY,
    /** Its record is being written. */
    COMMITTING,
    /** It is in the log, and not on the disk. */
    LOGGED,
    /** It is in the log. The disk may have anything under its name. */
    DOUBTFUL,
    /** It is in the log, and whole on the disk, where it may not be synced. */
    WRITTEN,
    /** It was renamed or deleted, or has become an ordinary directory. */
    GONE
  }

  private static final String COPY_PREFIX = "tmp_redo_";

  final String path;
  final MemoryDirectory files;
  final boolean durable;
  final boolean mayBeTorn;
  final long createdMillis;
  final long createdNanos;
  final long sizeBytes;
  volatile State state;

  Buffered(String path, RedoRecords.Logged logged, State state, long millis, long nanos) {
    this.path = path;
    this.files = logged.files();
    this.durable = logged.durable();
    this.mayBeTorn = logged.mayBeTorn();
    this.state = state;
    this.createdMillis = millis;
    this.createdNanos = nanos;
    this.sizeBytes = state == State.TEMPORARY ? 0 : files.totalSizeBytes();
  }

  RedoRecords.Logged logged() {
    return new RedoRecords.Logged(files, durable, mayBeTorn);
  }

  boolean isLogged() {
    State now = state;
    return now == State.LOGGED || now == State.DOUBTFUL || now == State.WRITTEN;
  }

  /** The path within this directory of one that {@link BufferedDirectories#holding} has found. */
  String within(String whole) {
    return whole.length() == path.length() ? "" : whole.substring(path.length() + 1);
  }

  /** The name under which {@link #writeBack} writes its files. */
  String copyName() {
    return COPY_PREFIX + DiskPath.name(path);
  }

  static boolean isCopy(String name) {
    return name.startsWith(COPY_PREFIX);
  }

  /** Gives a logged directory its files on the disk. The caller syncs its name. */
  synchronized void writeBack(Disk disk, boolean durably) throws IOException {
    if (state == State.WRITTEN && (!durably || trySync(disk.within(path)))) {
      return;
    }
    if (!isLogged()) {
      return;
    }
    String temporary = DiskPath.join(DiskPath.parent(path), copyName());
    disk.deleteRecursively(temporary);
    if (state == State.DOUBTFUL && disk.exists(path)) {
      disk.rename(path, temporary);
      disk.syncDirectory(DiskPath.parent(path));
      disk.deleteRecursively(temporary);
    }
    try {
      files.copyTo(disk.within(temporary), durably);
      state = State.DOUBTFUL;
      disk.rename(temporary, path);
      state = State.WRITTEN;
    } catch (IOException e) {
      try {
        disk.deleteRecursively(temporary);
      } catch (IOException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
  }

  /** After a failed sync only new files can be trusted. */
  private boolean trySync(Disk directory) {
    try {
      for (String file : files.files()) {
        directory.syncFile(file);
      }
      for (String below : files.directories()) {
        directory.syncDirectory(below);
      }
      return true;
    } catch (NoSuchFileException removed) {
      return true; // somebody else has changed it, as may happen to any part
    } catch (IOException | UnsupportedOperationException e) {
      state = State.DOUBTFUL;
      return false;
    }
  }
}
