package io.coppice.expression.vector;

/**
 * A batch that is put together of borrowed pieces and outlives them, so that another thread can
 * take it. Confined to one thread at a time.
 */
public interface OwnedBatch extends AutoCloseable {
  /** Copies the rows of a piece behind those that it has. */
  void add(ColumnBatch piece);

  /** Ends adding, and keeps so many rows. A later call may keep fewer. */
  void finish(int count);

  int rows();

  /** The memory that the rows take once it is finished. */
  long sizeBytes();

  /** The rows once it is finished; valid until this is closed or the memory is released. */
  ColumnBatch open(BatchMemory memory, DictionaryResults results);

  @Override
  void close();
}
