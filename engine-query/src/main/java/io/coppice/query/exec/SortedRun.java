package io.coppice.query.exec;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Rows in order, as blocks in memory or in a temporary file. It is filled, then read once. A sorted
 * chain is a run too. One thread at a time uses it.
 */
final class SortedRun implements AutoCloseable {
  private final Deque<Block> blocks = new ArrayDeque<>();
  private SpillFile file;
  private int blocksRead;
  private long largestBlockBytes;

  /** Null unless the blocks come from elsewhere. */
  private final Block.Source source;

  SortedRun() {
    this(null);
  }

  /** The source is taken over. */
  SortedRun(Block.Source source) {
    this.source = source;
  }

  /** The rows of a chain, which is taken over. */
  static SortedRun of(Rows chain, BufferAllocator allocator) {
    return new SortedRun(
        new Block.Source() {
          @Override
          public Block next() throws IOException {
            while (chain.next()) {
              if (chain.batchRows() > 0) {
                return Block.copyOf(chain, allocator);
              }
            }
            return null;
          }

          @Override
          public void close() throws IOException {
            chain.close();
          }
        });
  }

  boolean isInFile() {
    return file != null;
  }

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
        file.write(block);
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
    if (source != null) {
      return source.next();
    }
    if (file == null || blocksRead == file.batchCount()) {
      return blocks.poll();
    }
    return file.readBlock(blocksRead++);
  }

  @Override
  public void close() throws IOException {
    blocks.forEach(Block::close);
    blocks.clear();
    if (file != null) {
      file.close();
    }
    if (source != null) {
      source.close();
    }
  }
}
