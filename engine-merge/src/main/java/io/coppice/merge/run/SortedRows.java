package io.coppice.merge.run;

import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/** Rows that are in the order of the sorting key, some at a time. Confined to one thread. */
interface SortedRows {
  /** The next rows, or none of them, in vectors that the caller closes; empty at the end. */
  Optional<List<FieldVector>> next(List<ColumnDefinition> columns) throws IOException;

  /** The dictionaries that values of columns given last have in common with their part. */
  List<SharedDictionaries> shared(List<ColumnDefinition> columns);

  /** Whether a run that one of these rows begins ends before the next, even if its key is equal. */
  boolean apart();
}
