package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.distributed.insert.InsertOptions;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * An insert into a table of any engine. No row is visible before {@link #finish}.
 *
 * <p>Confined to one thread. Closing it without {@link #finish} leaves nothing behind.
 */
public interface StorageInsert extends AutoCloseable {
  /** Adds the rows of a batch as one block of the input. The batch is borrowed for the call. */
  void add(VectorSchemaRoot batch) throws IOException;

  /**
   * Adds some rows of a block of the input. The batch is borrowed for the call.
   *
   * @param ends whether the block ends after these rows
   */
  void add(VectorSchemaRoot batch, boolean ends) throws IOException;

  /** Names the columns that the input has. Call it before the first batch. */
  StorageInsert ofColumns(List<String> given);

  /** Deduplicates by this token instead of by the rows. Call it before the first batch. */
  StorageInsert withToken(String text);

  /** Accepts rows that the table has accepted before. Call it before the first batch. */
  StorageInsert withoutDeduplication();

  /** Tells what a statement asks of the Distributed tables that views lead to. */
  @Internal
  default StorageInsert withOptions(InsertOptions options) {
    return this;
  }

  /**
   * Says that a retry with the token may bring the rows in another order. The retry is refused
   * where that can lose or double rows. Call it before the first batch.
   *
   * @param computed the columns that get other values in each attempt
   */
  @Internal
  default void inAnyOrder(Set<String> computed) {}

  /** Commits all rows. */
  InsertResult finish() throws IOException;

  @Override
  void close() throws IOException;
}
