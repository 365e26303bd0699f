package io.coppice.expression.vector;

import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The memory of the columns that one operator makes for one batch: lent arrays, and Arrow vectors.
 * The operator releases it before its next batch, and at its end. Confined to one thread at a time,
 * except that any thread may make vectors.
 */
public final class BatchMemory implements AutoCloseable {
  private final BufferAllocator allocator;
  private final ScratchArrays scratch;
  private final List<FieldVector> vectors = new ArrayList<>();

  public BatchMemory(BufferAllocator allocator) {
    this(allocator, new ScratchArrays());
  }

  private BatchMemory(BufferAllocator allocator, ScratchArrays scratch) {
    this.allocator = allocator;
    this.scratch = scratch;
  }

  /** Memory for batches that one thread fills and another releases. It keeps their arrays. */
  public static BatchMemory keeping(BufferAllocator allocator) {
    return new BatchMemory(allocator, ScratchArrays.keeping());
  }

  /** Memory for a look at columns that asks for no other form of an Arrow vector. */
  public static BatchMemory ofVectors() {
    return new BatchMemory(null);
  }

  /** Computes something with arrays that are valid until the release. */
  public <T> T lendingTo(Supplier<T> work) {
    return scratch.lendingTo(work);
  }

  /** The lender of those arrays. */
  public ScratchArrays scratch() {
    return scratch;
  }

  public BufferAllocator allocator() {
    return allocator;
  }

  /** Takes over a vector, which is closed at the release. */
  public synchronized FieldVector own(FieldVector vector) {
    vectors.add(vector);
    return vector;
  }

  /** Frees everything. The memory can then serve the next batch. */
  public synchronized void release() {
    Vectors.close(vectors);
    vectors.clear();
    scratch.takeBack();
  }

  @Override
  public void close() {
    release();
  }
}
