package io.coppice.merge.run;

import io.coppice.parts.write.PartAppender;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Adds blocks to a part on another thread, in their order, while the merge makes the next. Blocks
 * are closed on the merge's thread, because their chunks are confined to it.
 *
 * <p>Confined to the merge's thread, which leaves the part alone until it has closed this.
 */
final class BlockLane implements AutoCloseable {
  private static final int MAX_BLOCKS = 64;
  private static final long MAX_BYTES = 16 << 20;

  private final PartAppender part;

  /** An empty element ends the lane. */
  private final BlockingQueue<Optional<Waiting>> queue = new LinkedBlockingQueue<>();

  /** Gets a permit for each element that the lane is done with. */
  private final Semaphore done = new Semaphore(0);

  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final Deque<Waiting> held = new ArrayDeque<>();
  private long heldBytes;
  private volatile boolean closed;

  private record Waiting(MergedBlock block, PartAppender.Block rows, long bytes) {
    void close() {
      rows.close();
      block.close();
    }
  }

  private BlockLane(PartAppender part) {
    this.part = part;
  }

  /** Starts a lane on an executor that gives it a thread at once. */
  static BlockLane start(PartAppender part, Executor executor) {
    BlockLane lane = new BlockLane(part);
    executor.execute(lane::run);
    return lane;
  }

  private void run() {
    for (boolean more = true; more; ) {
      Optional<Waiting> next;
      try {
        next = queue.take();
      } catch (InterruptedException e) {
        continue; // only the merge ends its lane
      }
      more = next.isPresent();
      try {
        if (more && !closed && failure.get() == null) {
          part.add(next.get().rows(), next.get().bytes());
        }
      } catch (Throwable e) {
        failure.set(e);
      }
      done.release();
    }
  }

  /**
   * Takes a block, and its rows as the part has sized them. Waits while too many are unwritten, and
   * throws what an earlier one failed with.
   */
  void take(MergedBlock block, PartAppender.Block rows, long bytes) throws IOException {
    Waiting waiting = new Waiting(block, rows, bytes);
    queue.add(Optional.of(waiting));
    held.add(waiting);
    heldBytes += bytes;
    while (done.availablePermits() > 0
        || held.size() > MAX_BLOCKS
        || (held.size() > 1 && heldBytes > MAX_BYTES)) {
      closeFirst();
    }
    ColumnLanes.rethrow(failure.get());
  }

  private void closeFirst() {
    done.acquireUninterruptibly();
    Waiting first = held.remove();
    heldBytes -= first.bytes();
    first.close();
  }

  /** Returns when all blocks are in the part, and closes this. */
  void finish() throws IOException {
    while (!held.isEmpty()) {
      closeFirst();
    }
    close();
    ColumnLanes.rethrow(failure.get());
  }

  /** Stops the lane at its next block, and waits for that. */
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      queue.add(Optional.empty());
      done.acquireUninterruptibly(held.size() + 1);
      held.forEach(Waiting::close);
      held.clear();
    }
  }
}
