package io.coppice.engine;

import java.util.List;

/**
 * A table with {@code ENGINE = Merge}, which reads other tables.
 *
 * <p>Thread-safe. Only Coppice implements this interface.
 */
public interface MergeTable extends Storage {
  /** The tables whose names match now, by database and name. */
  List<Storage> members();
}
