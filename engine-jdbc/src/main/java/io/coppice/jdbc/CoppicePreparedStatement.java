package io.coppice.jdbc;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Template;
import io.coppice.parts.row.ZonedDay;
import io.coppice.query.InsertBatch;
import io.coppice.query.Prepared;
import io.coppice.query.QueryResult;
import java.sql.ParameterMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A statement that is parsed once. A batch of INSERT … VALUES becomes one columnar insert, and a
 * batch of changes by key becomes one upsert.
 */
final class CoppicePreparedStatement extends ParameterSetters {
  private static final Object UNSET = new Object();

  private final Prepared prepared;
  private final Object[] values;
  private final boolean columnar;

  /** The values of each statement of a batch that is not columnar. */
  private final List<Object[]> sets = new ArrayList<>();

  private InsertBatch rows;
  private int batchSize;

  CoppicePreparedStatement(CoppiceConnection connection, Prepared prepared) {
    super(connection);
    this.prepared = prepared;
    values = new Object[prepared.parameters().size()];
    Arrays.fill(values, UNSET);
    columnar =
        prepared.insertsValues()
            && prepared.parameters().stream().noneMatch(Template.Parameter::identifier);
  }

  @Override
  void set(int index, Object value) throws SQLException {
    requireOpen();
    values[Errors.index("parameter", index, values.length)] =
        value instanceof ZonedDay day && connection.isStandard() ? day.day() : value;
  }

  @Override
  public void clearParameters() throws SQLException {
    requireOpen();
    Arrays.fill(values, UNSET);
  }

  private void requireValues() throws SQLException {
    requireOpen();
    for (int i = 0; i < values.length; i++) {
      if (values[i] == UNSET) {
        throw Errors.of(
            ErrorCode.UNKNOWN_QUERY_PARAMETER,
            "parameter "
                + (i + 1)
                + " is not set; set every parameter before you execute the statement",
            null);
      }
    }
  }

  private Errors.Call<QueryResult> bound() throws SQLException {
    requireValues();
    Object[] present = values.clone();
    return () -> prepared.execute(present);
  }

  @Override
  Errors.Call<QueryResult> text(String sql) throws SQLException {
    throw Errors.usage(
        "a PreparedStatement cannot execute another SQL text; call the method without a"
            + " text, or use a Statement");
  }

  @Override
  public boolean execute() throws SQLException {
    return run(bound());
  }

  @Override
  public ResultSet executeQuery() throws SQLException {
    return query(bound());
  }

  @Override
  public long executeLargeUpdate() throws SQLException {
    return update(bound());
  }

  @Override
  public int executeUpdate() throws SQLException {
    return narrowed(executeLargeUpdate());
  }

  @Override
  public void addBatch() throws SQLException {
    if (!columnar) {
      requireValues();
      Object[] present = values.clone();
      addToBatch(() -> prepared.execute(present), present);
      sets.add(present);
      return;
    }
    requireValues();
    if (rows == null) {
      rows = connection.exclusively(prepared::batch);
    }
    try {
      rows.add(values);
    } catch (RuntimeException | Error e) {
      throw Errors.of(e);
    }
    batchSize++;
  }

  @Override
  public void clearBatch() throws SQLException {
    super.clearBatch();
    sets.clear();
    rows = null;
    batchSize = 0;
  }

  @Override
  public long[] executeLargeBatch() throws SQLException {
    if (batchSize == 0) {
      List<Object[]> all = List.copyOf(sets);
      sets.clear();
      return executeBatch(() -> prepared.executeTogether(all));
    }
    InsertBatch all = rows;
    int size = batchSize;
    long rowsEach = all.rowCount() / batchSize;
    clearBatch();
    try {
      long[] counts =
          connection.running(() -> connection.session().attempt(() -> Heap.longs(size)));
      QueryResult done = cancellably(() -> connection.running(all::execute));
      boolean duplicates = done.inserted().orElseThrow().duplicateRows() > 0;
      Arrays.fill(counts, !duplicates ? rowsEach : done.writtenRows() == 0 ? 0 : SUCCESS_NO_INFO);
      return counts;
    } catch (SQLException e) {
      throw batchFailed(e, new long[0]);
    }
  }

  /**
   * Before a run, it needs standard_sql. A parameter that is not set then counts as NULL, and the
   * result is null if that is not valid.
   */
  @Override
  public ResultSetMetaData getMetaData() throws SQLException {
    ResultSet last = getResultSet();
    if (last != null || !connection.isStandard()) {
      return last == null ? null : last.getMetaData();
    }
    Object[] known = Arrays.stream(values).map(value -> value == UNSET ? null : value).toArray();
    try {
      return connection
          .exclusively(() -> prepared.describe(known))
          .map(columns -> new CoppiceResultSetMetaData(columns, true))
          .orElse(null);
    } catch (SQLException e) {
      if (Arrays.asList(values).contains(UNSET)) {
        return null;
      }
      throw e;
    }
  }

  @Override
  public ParameterMetaData getParameterMetaData() throws SQLException {
    requireOpen();
    return new CoppiceParameterMetaData(prepared.parameters());
  }
}
