package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.parts.column.Vectors;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * What an INSERT does to the rows of a part before it is written, as a merge would to those with
 * equal keys. Several threads may call it at once.
 */
public interface BlockFold {
  /**
   * Folds the rows of a part.
   *
   * @param columns those that are stored, in the order of the sorting key; borrowed for the call
   * @param rows of each, at least one
   * @param allocator for the result
   */
  Folded fold(List<FieldVector> columns, int rows, BufferAllocator allocator);

  /** The same, with threads that may share the work. The result does not depend on them. */
  @Internal
  default Folded fold(
      List<FieldVector> columns, int rows, BufferAllocator allocator, Workers workers)
      throws IOException {
    return fold(columns, rows, allocator);
  }

  /**
   * What is left, perhaps nothing; the caller closes it.
   *
   * @param columns as those that were given; none without rows
   */
  record Folded(List<FieldVector> columns, int rows) implements AutoCloseable {
    public Folded {
      columns = List.copyOf(columns);
    }

    @Override
    public void close() {
      Vectors.close(columns);
    }
  }
}
