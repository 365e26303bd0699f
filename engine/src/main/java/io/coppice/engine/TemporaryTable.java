package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.engine.view.MemoryMerge;
import io.coppice.engine.view.MemoryStorage;
import java.util.Map;
import java.util.Optional;

/** A Memory table that is in no database. Its owner closes it, or else the engine. */
@Internal
public final class TemporaryTable implements AutoCloseable {
  private final MemoryStorage storage;
  private final Optional<MemoryMerge> merge;
  private final Runnable forget;

  public TemporaryTable(MemoryStorage storage, Optional<MemoryMerge> merge, Runnable forget) {
    this.merge = merge;
    this.storage = storage;
    this.forget = forget;
  }

  /** The table, for inserts and reads. */
  public MemoryTable table() {
    return storage;
  }

  /** What a reader must do to the rows, if the table was created with a merging engine. */
  public Optional<MemoryMerge> merge() {
    return merge;
  }

  /** Deletes all rows. */
  public void truncate() {
    storage.truncate(Map.of());
  }

  @Override
  public void close() {
    storage.retire("was dropped", () -> {});
    forget.run();
  }
}
