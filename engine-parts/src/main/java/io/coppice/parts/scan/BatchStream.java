package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.SharedDictionaries;
import java.io.IOException;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The batches of a scan, one after another.
 *
 * <p>Confined to one thread. The caller closes it; closing early is fine and leaves nothing
 * allocated.
 */
public interface BatchStream extends AutoCloseable {
  /** The schema of every batch. */
  Schema schema();

  /** Moves to the next batch; false at the end. */
  boolean next() throws IOException;

  /**
   * The batch moved to, which stays owned by the stream and is valid until the next call of next.
   */
  VectorSchemaRoot batch();

  /**
   * Moves to the next batch and gives its columns, which an operator can hold without a copy; null
   * at the end. A caller keeps to one way of moving on.
   *
   * @param memory the caller's, which it releases before the next call
   */
  @Internal
  default ColumnBatch nextColumns(BatchMemory memory) throws IOException {
    return next() ? ColumnBatch.of(batch(), memory) : null;
  }

  /** As {@link #nextColumns}, for an operator that holds no rows, or copies them. */
  @Internal
  default ColumnBatch nextLent(BatchMemory memory) throws IOException {
    return nextColumns(memory);
  }

  /**
   * As {@link #nextColumns}, for rows that leave a query. They are read into Arrow vectors, but
   * strings may keep their codes.
   */
  @Internal
  default ColumnBatch nextOutput(BatchMemory memory) throws IOException {
    return nextColumns(memory);
  }

  /**
   * The dictionaries of columns that are indexes into one, as {@link Scan#dictionaries} asks for;
   * owned by the stream. They grow with the batches: what an index means does not change.
   */
  default DictionaryProvider dictionaries() {
    return new DictionaryProvider.MapDictionaryProvider();
  }

  /** The dictionaries that the values of a column in the batch have in common with their part. */
  default SharedDictionaries shared(String column) {
    return SharedDictionaries.NONE;
  }

  /** What was read and left out so far. */
  ScanReport report();

  @Override
  void close() throws IOException;
}
