package io.coppice.query.context;

import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.LimitRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** A LIMIT that reads all of its input, for {@code exact_rows_before_limit}. */
public final class CountedLimitRows extends ForwardedRows {
  private final Rows whole;
  private final LimitRows limited;
  private boolean ended;
  private long laterRows;

  /** Takes over a limit and the rows that it reads. */
  public CountedLimitRows(LimitRows limited, Rows whole) {
    super(limited);
    this.limited = limited;
    this.whole = whole;
  }

  @Override
  public boolean next() throws IOException {
    if (from.next()) {
      return true;
    }
    while (!ended && limited.exhausted() && whole.next()) {
      laterRows += whole.batchRows();
    }
    ended = true;
    return false;
  }

  @Override
  public Optional<Rows> totals() throws IOException {
    return whole.totals();
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(from.rowsBeforeLimit().orElseThrow() + laterRows);
  }
}
