package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** The settings that limit the size of one step of a query. */
public enum SizeLimit {
  GROUP_BY("GROUP BY", LimitKeys.MAX_ROWS_TO_GROUP_BY, null, ErrorCode.TOO_MANY_ROWS),
  SORT(
      "ORDER BY",
      LimitKeys.MAX_ROWS_TO_SORT,
      LimitKeys.MAX_BYTES_TO_SORT,
      ErrorCode.TOO_MANY_ROWS_OR_BYTES),
  DISTINCT(
      "DISTINCT",
      LimitKeys.MAX_ROWS_IN_DISTINCT,
      LimitKeys.MAX_BYTES_IN_DISTINCT,
      ErrorCode.SET_SIZE_LIMIT_EXCEEDED),
  SET(
      "the set of IN",
      LimitKeys.MAX_ROWS_IN_SET,
      LimitKeys.MAX_BYTES_IN_SET,
      ErrorCode.SET_SIZE_LIMIT_EXCEEDED);

  private final String step;

  @SuppressWarnings("ImmutableEnumChecker") // a declared key does not change
  private final SettingKey<Long> rowsSetting;

  @SuppressWarnings("ImmutableEnumChecker")
  private final SettingKey<Long> bytesSetting;

  private final ErrorCode code;

  /** {@code bytesSetting} is null if there is none. */
  SizeLimit(
      String step, SettingKey<Long> rowsSetting, SettingKey<Long> bytesSetting, ErrorCode code) {
    this.step = step;
    this.rowsSetting = rowsSetting;
    this.bytesSetting = bytesSetting;
    this.code = code;
  }

  private static long most(Map<String, Literal> settings, SettingKey<Long> name) {
    return name == null ? 0 : name.in(settings);
  }

  /** Whether the settings allow the step fewer rows. */
  public boolean hasTooManyRows(Map<String, Literal> settings, long rows) {
    long most = most(settings, rowsSetting);
    return most > 0 && rows > most;
  }

  /** Fails if the step has more rows or bytes than the settings allow. */
  public void check(Map<String, Literal> settings, long rows, long bytes) {
    check(settings, rowsSetting, rows, "rows");
    check(settings, bytesSetting, bytes, "bytes");
  }

  private void check(Map<String, Literal> settings, SettingKey<Long> name, long size, String unit) {
    long most = most(settings, name);
    if (most > 0 && size > most) {
      throw EngineException.of(
          code,
          "%s has more than %s = %d %s; make the query select less, or raise that setting",
          step,
          name,
          most,
          unit);
    }
  }

  /** Rows, which are taken over, and are checked after each batch. */
  public Rows over(Rows from, Map<String, Literal> settings) {
    return isSet(settings) ? new Checked(from, settings) : from;
  }

  /** Whether the settings limit the step. */
  public boolean isSet(Map<String, Literal> settings) {
    return most(settings, rowsSetting) > 0 || most(settings, bytesSetting) > 0;
  }

  private final class Checked extends ForwardedRows {
    private final Map<String, Literal> settings;
    private long rows;
    private long bytes;

    Checked(Rows from, Map<String, Literal> settings) {
      super(from);
      this.settings = settings;
    }

    @Override
    public boolean next() throws IOException {
      if (!from.next()) {
        return false;
      }
      rows += batchRows();
      bytes += from.batchBytes();
      check(settings, rows, bytes);
      return true;
    }

    @Override
    public Optional<Rows> totals() throws IOException {
      return from.totals();
    }
  }
}
