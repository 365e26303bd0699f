package io.coppice.query.exec;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Rows in order, as blocks in memory or in a temporary file. It is filled, then read once. One
 * thread at a time uses it.
 */
final class SortedRun implements AutoCloseable {
  private final Deque<Block> blocks = new ArrayDeque<>();
  private SpillFile file;
  private int blocksRead;
  private long largestBlockBytes;

  /** Appends a block, which is taken over. */
  void add(Block block) {
    largestBlockBytes = Math.max(largestBlockBytes, block.sizeBytes());
    blocks.add(block);
  }

  /** Moves the blocks that are in memory to the run's file. */
  void spill(SpillFiles files) {
    if (file == null) {
      file = files.create();
    }
    while (!blocks.isEmpty()) {
      try (Block block = blocks.remove()) {
        file.write(block.vectors(), block.rows());
      }
    }
  }

  /** Ends a run that is in a file. */
  void finish() {
    file.finish();
  }

  /** The memory that reading from the file takes. */
  long largestBlockBytes() {
    return largestBlockBytes;
  }

  /** The next block, which the caller closes; null at the end. */
  Block next() throws IOException {
    if (file == null || blocksRead == file.batchCount()) {
      return blocks.poll();
    }
    SpillFile.Batch batch = file.read(blocksRead++);
    return new Block(batch.vectors(), batch.rows());
  }

  @Override
  public void close() throws IOException {
    blocks.forEach(Block::close);
    blocks.clear();
    if (file != null) {
      file.close();
    }
  }
}
