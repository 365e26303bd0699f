package io.coppice.language.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.math.BigDecimal;
import java.util.Locale;

/** What a quota limits, in the order of ClickHouse's columns. */
public enum QuotaResource {
  QUERIES,
  QUERY_SELECTS,
  QUERY_INSERTS,
  ERRORS,
  RESULT_ROWS,
  RESULT_BYTES,
  READ_ROWS,
  READ_BYTES,
  /** Counted in nanoseconds, and written in seconds. */
  EXECUTION_TIME,
  WRITTEN_BYTES,
  FAILED_SEQUENTIAL_AUTHENTICATIONS;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** An amount as it is written. */
  public String text(long amount) {
    return BigDecimal.valueOf(amount, digits()).stripTrailingZeros().toPlainString();
  }

  /** The amount that a text means; BAD_ARGUMENTS if it is none. */
  public long parse(String text) {
    if (text.matches("[0-9]{1,20}(\\.[0-9]{0,9})?([eE]\\+?[0-9]{1,2})?")) {
      return new BigDecimal(text)
          .movePointRight(digits())
          .min(BigDecimal.valueOf(Long.MAX_VALUE))
          .longValue();
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS, "the limit of %s is '%s', expected a number", text(), text);
  }

  private int digits() {
    return this == EXECUTION_TIME ? 9 : 0;
  }
}
