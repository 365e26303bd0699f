package io.coppice.engine.redo;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.engine.runtime.Cleanup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Appends to one file of the redo log. The changes that arrive during a write share the next record
 * and its sync. After a failure it writes nothing more, because a second sync may report success
 * for lost bytes. Thread-safe.
 */
final class RedoLog {
  private final WritableFile file;
  private final LocalDisk.Fence fence;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition ended = lock.newCondition();

  @GuardedBy("lock")
  private List<byte[]> waiting = new ArrayList<>();

  /** The counts of the changes that were added, that must be synced, and that are done. */
  @GuardedBy("lock")
  private long added;

  @GuardedBy("lock")
  private long wanted;

  @GuardedBy("lock")
  private long written;

  @GuardedBy("lock")
  private long synced;

  @GuardedBy("lock")
  private boolean writing;

  /** Only the thread that is writing uses it. */
  private long syncedBytes;

  private final long firstBytes;
  private volatile long sizeBytes;

  /** Null until a write has failed. */
  private volatile Throwable failure;

  private volatile boolean inDoubt;

  private RedoLog(WritableFile file, LocalDisk.Fence fence) {
    this.file = file;
    this.fence = fence;
    this.firstBytes = file.sizeBytes();
    this.sizeBytes = firstBytes;
    this.syncedBytes = firstBytes;
  }

  /** Durably creates a log with its first record. After a failure it may exist. */
  static RedoLog create(Disk disk, long number, byte[] changes, LocalDisk.Fence fence)
      throws IOException {
    String temporary = RedoRecords.DIRECTORY + "/next" + AtomicFile.TEMPORARY_SUFFIX;
    disk.deleteRecursively(temporary);
    WritableFile file = disk.create(temporary);
    try {
      file.write(ByteBuffer.wrap(RedoRecords.HEAD));
      file.write(RedoRecords.record(List.of(changes), RedoRecords.HEAD.length, 0));
      file.sync();
      disk.rename(temporary, RedoRecords.path(number));
      disk.syncDirectory(RedoRecords.DIRECTORY);
      return new RedoLog(file, fence);
    } catch (IOException | RuntimeException | Error e) {
      Cleanup.run("close " + temporary, file::close);
      Cleanup.run("delete " + temporary, () -> disk.deleteRecursively(temporary)); // it takes room
      throw e;
    }
  }

  /**
   * Puts changes behind all earlier ones, and returns their number for {@link #flush}.
   *
   * @param durable whether whoever writes them must sync them, so that no later write can fail them
   */
  long add(byte[] changes, boolean durable) {
    lock.lock();
    try {
      waiting.add(changes);
      wanted = durable ? added + 1 : wanted;
      return ++added;
    } finally {
      lock.unlock();
    }
  }

  /** Returns when the changes up to a number are written, and synced if that is asked. */
  void flush(long number, boolean durably) throws IOException {
    List<byte[]> changes;
    long last;
    boolean syncs;
    lock.lock();
    try {
      wanted = durably ? Math.max(wanted, number) : wanted;
      while ((durably ? synced : written) < number && writing) {
        ended.awaitUninterruptibly();
      }
      if ((durably ? synced : written) >= number) {
        return;
      }
      if (failure != null) {
        throw new IOException(failure.getMessage(), failure);
      }
      changes = waiting;
      waiting = new ArrayList<>();
      last = added;
      syncs = wanted > synced;
      writing = true;
    } catch (OutOfMemoryError e) {
      failure = e; // no other thread may write changes whose owner has got an error
      inDoubt |= writing;
      throw e;
    } finally {
      lock.unlock();
    }
    try {
      write(changes, syncs);
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
      throw e;
    } finally {
      end(last, syncs);
    }
  }

  private void write(List<byte[]> changes, boolean syncs) throws IOException {
    fence.check();
    long end = sizeBytes;
    try {
      if (!changes.isEmpty()) {
        ByteBuffer record = RedoRecords.record(changes, end, syncedBytes);
        end += record.remaining();
        file.write(record);
      }
      if (syncs) {
        file.sync();
        syncedBytes = end;
      }
      fence.confirm(); // a writer that came meanwhile may have missed this record
    } catch (IOException | RuntimeException | Error e) {
      inDoubt |= file.sizeBytes() >= end;
      throw e;
    }
    sizeBytes = end;
  }

  private void end(long last, boolean syncs) {
    lock.lock();
    try {
      if (failure == null) {
        written = last;
        synced = syncs ? last : synced;
      }
      writing = false;
      ended.signalAll();
    } finally {
      lock.unlock();
    }
  }

  boolean hasFailed() {
    return failure != null;
  }

  /** Whether a start may find changes whose {@link #flush} has failed. */
  boolean isInDoubt() {
    return inDoubt;
  }

  /** The size of the records behind the first. */
  long appendedBytes() {
    return sizeBytes - firstBytes;
  }

  void close() throws IOException {
    file.close();
  }
}
