package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The result of a query, which fails beyond {@code max_result_rows}. */
final class BoundedRows implements Rows {
  private final Rows from;
  private final long mostRows;
  private long rowCount;

  private BoundedRows(Rows from, long mostRows) {
    this.from = from;
    this.mostRows = mostRows;
  }

  /** Rows, which are taken over, as far as the settings let them go. */
  static Rows of(Rows from, Context context) {
    long most = Settings.resultRows(context.settings());
    if (most == 0) {
      return from;
    }
    return Settings.breaksResult(context.settings())
        ? new LimitRows(from, most, 0, from.columns().size(), context.allocator())
        : new BoundedRows(from, most);
  }

  @Override
  public List<ResultColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    boolean more = from.next();
    rowCount += more ? from.batch().getRowCount() : 0;
    if (rowCount > mostRows) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_ROWS_OR_BYTES,
          "the result has more than max_result_rows, %d rows; add a LIMIT, or say result_overflow_mode = 'break'",
          mostRows);
    }
    return more;
  }

  @Override
  public VectorSchemaRoot batch() {
    return from.batch();
  }

  @Override
  public void close() throws IOException {
    from.close();
  }
}
