package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.parts.projection.Projection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Builds a projection from any number of rows in bounded memory. Rows are gathered to blocks as an
 * INSERT gathers them, and each block becomes a part, which the caller merges.
 *
 * <p>Confined to one thread; the owner closes it, and deletes what was written.
 */
@Internal
public final class ProjectionPieces implements AutoCloseable {
  /** A block is held about three times: gathered, with room to grow, and sorted. */
  private static final int SHARE_OF_MEMORY = 8;

  private final ProjectionWriter projection;
  private final PartWriter writer;
  private final Disk disk;
  private final BufferAllocator allocator;
  private final long mostBytes;
  private final List<String> written = new ArrayList<>();
  private BlockAccumulator block;
  private long bytes;

  /** Pieces are put into the root of {@code disk}. */
  public ProjectionPieces(Projection projection, Disk disk, BufferAllocator allocator) {
    this.projection = new ProjectionWriter(projection, allocator);
    this.disk = disk;
    this.allocator = allocator;
    long limit = Long.MAX_VALUE;
    for (BufferAllocator one = allocator; one != null; one = one.getParentAllocator()) {
      limit = Math.min(limit, one.getLimit());
    }
    this.mostBytes = Math.min(BlockLimits.DEFAULT.minBytes(), limit / SHARE_OF_MEMORY);
    this.writer = new PartWriter(allocator, Workers.NONE);
  }

  /** Adds a batch with the projection's inputs, which is borrowed for the call. */
  public void add(VectorSchemaRoot batch) throws IOException {
    if (batch.getRowCount() == 0) {
      return;
    }
    if (block == null) {
      block = new BlockAccumulator(batch.getSchema().getFields(), allocator);
    }
    block.append(batch.getFieldVectors(), 0, batch.getRowCount(), Workers.NONE);
    for (FieldVector vector : batch.getFieldVectors()) {
      bytes += vector.getBufferSize();
    }
    if (block.rows() >= BlockLimits.DEFAULT.minRows() || bytes >= mostBytes) {
      flush();
    }
  }

  private void flush() throws IOException {
    if (block == null) {
      return;
    }
    String name = "all_%1$s_%1$s_0".formatted(written.size() + 1);
    try (BlockAccumulator whole = block) {
      block = null;
      bytes = 0;
      projection.write(writer, disk, name, whole.finish(), whole.rows());
    }
    written.add(name);
  }

  /** Writes what is left, and gives the directories of all pieces in the order of their rows. */
  public List<String> finish() throws IOException {
    flush();
    return List.copyOf(written);
  }

  @Override
  public void close() {
    if (block != null) {
      block.close();
    }
    writer.close();
  }
}
