package io.coppice.query.source;

import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.List;

/** Rows that lie in the objects of a program. Nothing is read before {@link #open}. Thread-safe. */
public interface ProgramTable {
  List<OutputColumn> columns();

  /** The columns as a statement's settings type them. */
  default List<OutputColumn> columns(Context context) {
    return columns();
  }

  /**
   * The rows, with some of the columns at least.
   *
   * @param name of the table, for messages
   */
  Rows open(Context context, String name, List<OutputColumn> wanted) throws IOException;
}
