package io.coppice.query.exec;

import java.util.concurrent.atomic.AtomicInteger;

/** A block that is closed with its last hold. Any thread may read, hold and close it. */
final class SharedBlock implements AutoCloseable {
  private final Block block;
  private final long rowBytes;
  private final Runnable release;
  private final AtomicInteger holds = new AtomicInteger(1);

  /** Takes a block over. The caller has the first hold. */
  SharedBlock(Block block) {
    this(block, block::close);
  }

  /**
   * @param release frees the block
   */
  SharedBlock(Block block, Runnable release) {
    this.block = block;
    this.rowBytes = block.rowBytes();
    this.release = release;
  }

  Block block() {
    return block;
  }

  int rows() {
    return block.rows();
  }

  long rowBytes() {
    return rowBytes;
  }

  SharedBlock hold() {
    holds.incrementAndGet();
    return this;
  }

  /** Gives up one hold. */
  @Override
  public void close() {
    if (holds.decrementAndGet() == 0) {
      release.run();
    }
  }
}
