package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.LimitRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.settings.Settings;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** The result of a query, within {@code max_result_rows} and {@code max_result_bytes}. */
public final class BoundedRows extends ForwardedRows {

  /** The rows before any were cut off. */
  private final Rows whole;

  private final long maxRows;
  private final long maxBytes;
  private final boolean breaks;
  private long rowCount;
  private long sizeBytes;

  private BoundedRows(Rows from, Rows whole, long maxRows, long maxBytes, boolean breaks) {
    super(from);
    this.whole = whole;
    this.maxRows = maxRows;
    this.maxBytes = maxBytes;
    this.breaks = breaks;
  }

  /** Whether settings limit a result. */
  public static boolean isSetBy(Map<String, Literal> settings) {
    return Settings.resultRows(settings) > 0 || LimitKeys.MAX_RESULT_BYTES.in(settings) > 0;
  }

  /** Rows, which are taken over, as far as the settings let them go. */
  public static Rows of(Rows from, Context context) {
    if (!isSetBy(context.settings())) {
      return from;
    }
    long most = Settings.resultRows(context.settings());
    boolean breaks = Settings.breaksResult(context.settings());
    return new BoundedRows(
        breaks && most > 0
            ? new LimitRows(from, most, 0, from.columns().size(), context.allocator())
            : from,
        from,
        most,
        LimitKeys.MAX_RESULT_BYTES.in(context.settings()),
        breaks);
  }

  @Override
  public boolean next() throws IOException {
    if ((breaks && maxBytes > 0 && sizeBytes >= maxBytes) || !from.next()) {
      return false;
    }
    rowCount += batchRows();
    sizeBytes += maxBytes > 0 ? from.batchBytes() : 0;
    if (maxRows > 0 && rowCount > maxRows) {
      throw tooLarge("max_result_rows, " + maxRows + " rows");
    }
    if (!breaks && sizeBytes > maxBytes) {
      throw tooLarge(LimitKeys.MAX_RESULT_BYTES + ", " + maxBytes + " bytes");
    }
    return true;
  }

  private static EngineException tooLarge(String limit) {
    return EngineException.of(
        ErrorCode.TOO_MANY_ROWS_OR_BYTES,
        "the result has more than %s; add a LIMIT, raise that setting, or use result_overflow_mode = 'break' to get a truncated result",
        limit);
  }

  @Override
  public Optional<Rows> totals() throws IOException {
    return whole.totals();
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return whole.rowsBeforeLimit();
  }
}
