package io.coppice.base.disk;

import io.coppice.base.check.Internal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileLock;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * An open file or directory that an interrupt neither closes nor fails. The interrupted thread
 * stays interrupted.
 *
 * <p>The JDK closes a {@code FileChannel} when a thread that uses it is interrupted, which breaks a
 * commit, the code that undoes it, and every other user of the channel. It does not close an {@link
 * AsynchronousFileChannel}. On Unix that class hands each blocking system call to an executor. The
 * executor here runs the call on the calling thread, which is safe because no completion handler is
 * ever passed. On Windows an executor would cost each file a completion port and a thread, so all
 * files share those of the JDK.
 *
 * <p>Thread-safe.
 */
@Internal
public final class UninterruptibleFile implements Closeable {
  private static final ExecutorService CALLING_THREAD = new CallingThread();

  private static final long LOCK_OFFSET = 1 << 30;

  private final AsynchronousFileChannel channel;

  private UninterruptibleFile(AsynchronousFileChannel channel) {
    this.channel = channel;
  }

  /** Opens a file with the options of a {@code FileChannel}, except APPEND. */
  public static UninterruptibleFile open(Path path, OpenOption... options) throws IOException {
    return new UninterruptibleFile(
        AsynchronousFileChannel.open(
            path, Set.of(options), WindowsFiles.holds(path) ? null : CALLING_THREAD));
  }

  /** A read that opens its own channel and can be repeated. */
  interface Read<T> {
    T run() throws IOException;
  }

  /** Repeats a read that an interrupt has failed, for channels that only the JDK can open. */
  static <T> T repeating(Read<T> read) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        interrupted |= Thread.interrupted();
        try {
          return read.run();
        } catch (ClosedByInterruptException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Reads some bytes at an offset. Returns their number, or -1 at the end of the file. */
  public int read(ByteBuffer target, long offset) throws IOException {
    return result(channel.read(target, offset));
  }

  /** Writes some bytes at an offset, and returns their number. */
  public int write(ByteBuffer bytes, long offset) throws IOException {
    return result(channel.write(bytes, offset));
  }

  public long sizeBytes() throws IOException {
    return channel.size();
  }

  public void truncate(long sizeBytes) throws IOException {
    channel.truncate(sizeBytes);
  }

  /** Makes the content of the file, or the names in the directory, durable. */
  public void sync() throws IOException {
    channel.force(true);
  }

  /**
   * Locks the file against other processes; null if one has it. Windows lets nobody else read a
   * locked range, so the range lies after the content.
   */
  public FileLock tryLock() throws IOException {
    return tryLock(0);
  }

  /** Takes one of several independent locks, which count from 0. */
  public FileLock tryLock(int number) throws IOException {
    return channel.tryLock(LOCK_OFFSET + number, 1, false);
  }

  public boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static int result(Future<Integer> call) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return call.get();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static final class CallingThread extends AbstractExecutorService {
    @Override
    public void execute(Runnable call) {
      call.run();
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }
  }
}
