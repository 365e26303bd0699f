package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import java.math.BigInteger;

/**
 * How many rows a Memory table keeps. An insert drops the oldest batches while there are more than
 * {@code maxRows}, as long as {@code minRows} remain. It never drops its own rows.
 *
 * @param maxRows 0 for no limit
 */
public record KeptRowCount(long minRows, long maxRows) {
  private static final String MIN = "min_rows_to_keep";
  private static final String MAX = "max_rows_to_keep";

  /** Whether a setting of a Memory table is one of these. */
  public static boolean isSetting(String name) {
    return name.equals(MIN) || name.equals(MAX);
  }

  /** Reads and checks the settings of a table. */
  public static KeptRowCount of(CreateTable table) {
    KeptRowCount kept = new KeptRowCount(count(table, MIN), count(table, MAX));
    if (kept.minRows > kept.maxRows) {
      throw EngineException.of(
          ErrorCode.SETTING_CONSTRAINT_VIOLATION,
          "table %s: the setting %s is greater than %s; lower the minimum, or raise the"
              + " maximum",
          table.table(),
          MIN,
          MAX);
    }
    return kept;
  }

  private static long count(CreateTable table, String setting) {
    Literal value = table.settings().getOrDefault(setting, Literal.IntegerLiteral.of(0));
    if (!(value instanceof Literal.IntegerLiteral number) || number.value().signum() < 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: %s is %s; give a number of rows",
          table.table(),
          setting,
          value.text());
    }
    return number.value().min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
  }
}
