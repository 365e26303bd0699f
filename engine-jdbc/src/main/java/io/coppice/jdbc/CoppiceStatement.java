package io.coppice.jdbc;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.language.parse.Script;
import io.coppice.language.text.Identifiers;
import io.coppice.query.QueryResult;
import io.coppice.query.ResultColumn;
import io.coppice.query.Session;
import java.io.IOException;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.apache.arrow.memory.BufferAllocator;

/** Runs statements, one at a time. Any thread may cancel or close it. */
class CoppiceStatement extends Unwrappable implements Statement {
  /** Found in each text of several statements, and in some others. */
  private static final Pattern SEVERAL = Pattern.compile(";\\s*+\\S");

  final CoppiceConnection connection;
  final Warnings warnings = new Warnings();

  /** Held while a statement starts, so that closing waits for the result that it must close. */
  private final Lock running = new ReentrantLock();

  private final List<Errors.Call<QueryResult>> batch = new ArrayList<>();
  private volatile Cancellation cancellation = new Cancellation();
  private volatile boolean closed;
  private volatile CoppiceResultSet result;
  private volatile ResultSet keys;
  private long updateCount = -1;
  private long maxRows;
  private int timeoutSeconds;
  private int fetchSize;
  private boolean poolable;
  private boolean closeOnCompletion;

  CoppiceStatement(CoppiceConnection connection) {
    this.connection = connection;
  }

  final void requireOpen() throws SQLException {
    if (closed) {
      connection.requireOpen();
      throw Errors.usage("the statement is closed");
    }
  }

  // Running

  /** Closes the last result, and does work that can be cancelled and may time out. */
  final <T> T cancellably(Errors.Call<T> work) throws SQLException {
    running.lock();
    try {
      Cancellation own = new Cancellation();
      cancellation = own;
      requireOpen();
      dropResult();
      warnings.clear();
      if (timeoutSeconds > 0) {
        own.limit(connection.engine().config().time(), Duration.ofSeconds(timeoutSeconds));
      }
      try (Cancellation.Binding bound = own.bind()) {
        return Errors.translated(work);
      }
    } finally {
      running.unlock();
    }
  }

  private void dropResult() throws SQLException {
    dropKeys();
    CoppiceResultSet last = result;
    result = null;
    updateCount = -1;
    if (last != null) {
      last.close();
    }
  }

  private void dropKeys() throws SQLException {
    ResultSet last = keys;
    keys = null;
    if (last != null) {
      last.close();
    }
  }

  private <T> T start(Errors.Call<T> statement) throws SQLException {
    return connection.running(
        () -> {
          Runnable restore = connection.session().alsoOnNote(warnings::add);
          try {
            return Errors.translated(statement);
          } finally {
            restore.run();
          }
        });
  }

  /** Starts a statement; true if it gives rows. */
  final boolean run(Errors.Call<QueryResult> statement) throws SQLException {
    return cancellably(
        () -> {
          QueryResult started = start(statement);
          if (started.givesRows()) {
            result = new CoppiceResultSet(this, ResultBatches.of(started), maxRows);
          } else {
            updateCount = started.writtenRows();
          }
          return started.givesRows();
        });
  }

  final ResultSet query(Errors.Call<QueryResult> statement) throws SQLException {
    if (!run(statement)) {
      throw Errors.usage("the statement was executed, but it returns no rows; use executeUpdate");
    }
    return getResultSet();
  }

  final long update(Errors.Call<QueryResult> statement) throws SQLException {
    if (run(statement)) {
      dropResult();
      throw givesRows();
    }
    return updateCount;
  }

  private static SQLException givesRows() {
    return Errors.usage(
        "the statement was started, but it returns rows; use executeQuery or execute");
  }

  /** A result of rows that are at hand. Closing it closes this statement. */
  final ResultSet show(List<ResultColumn> columns, List<? extends List<?>> rows)
      throws SQLException {
    closeOnCompletion = true;
    return cancellably(
        () -> {
          BufferAllocator allocator = connection.engine().allocator();
          result = new CoppiceResultSet(this, ResultBatches.of(columns, rows, allocator), 0);
          return result;
        });
  }

  /** The call for a text; a prepared statement refuses it. */
  Errors.Call<QueryResult> text(String sql) throws SQLException {
    if (sql == null) {
      throw Errors.usage("the SQL text is null");
    }
    return () ->
        connection.isStandard() && SEVERAL.matcher(sql).find()
            ? runScript(sql)
            : connection.session().execute(sql);
  }

  /** Runs statements in turn, up to the first that fails. The result is that of the last. */
  private QueryResult runScript(String sql) throws IOException {
    Session session = connection.session();
    Script script = session.attempt(() -> new Script(sql));
    Session.Attempt<Optional<Script.Item>> next = () -> script.next(session.dialect());
    Optional<Script.Item> item = session.attempt(next);
    QueryResult last = item.isPresent() ? session.execute(item.get()) : session.execute(sql);
    try {
      for (item = session.attempt(next); item.isPresent(); item = session.attempt(next)) {
        while (last.givesRows() && last.next()) {
          Cancellation.current().check();
        }
        last.close();
        last = session.execute(item.get());
      }
      return last;
    } catch (IOException | RuntimeException | Error e) {
      last.close();
      throw e;
    }
  }

  static int narrowed(long count) {
    return (int) Math.min(count, Integer.MAX_VALUE);
  }

  /** No table has an identity column, so there is no key to return. */
  static void requireKeysOption(int generatedKeys) throws SQLException {
    if (generatedKeys != NO_GENERATED_KEYS && generatedKeys != RETURN_GENERATED_KEYS) {
      throw Errors.usage(
          generatedKeys
              + " is not a valid option for generated keys; use Statement.RETURN_GENERATED_KEYS"
              + " or NO_GENERATED_KEYS");
    }
  }

  static SQLException noKeys() {
    return Errors.unsupported("returning the values of inserted columns");
  }

  @Override
  public final ResultSet executeQuery(String sql) throws SQLException {
    return query(text(sql));
  }

  @Override
  public final boolean execute(String sql) throws SQLException {
    return run(text(sql));
  }

  @Override
  public final boolean execute(String sql, int generatedKeys) throws SQLException {
    requireKeysOption(generatedKeys);
    return execute(sql);
  }

  @Override
  public final boolean execute(String sql, int[] keyColumns) throws SQLException {
    throw noKeys();
  }

  @Override
  public final boolean execute(String sql, String[] keyColumns) throws SQLException {
    throw noKeys();
  }

  @Override
  public final long executeLargeUpdate(String sql) throws SQLException {
    return update(text(sql));
  }

  @Override
  public final long executeLargeUpdate(String sql, int generatedKeys) throws SQLException {
    requireKeysOption(generatedKeys);
    return executeLargeUpdate(sql);
  }

  @Override
  public final int executeUpdate(String sql) throws SQLException {
    return narrowed(executeLargeUpdate(sql));
  }

  @Override
  public final int executeUpdate(String sql, int generatedKeys) throws SQLException {
    return narrowed(executeLargeUpdate(sql, generatedKeys));
  }

  @Override
  public final int executeUpdate(String sql, int[] keyColumns) throws SQLException {
    throw noKeys();
  }

  @Override
  public final int executeUpdate(String sql, String[] keyColumns) throws SQLException {
    throw noKeys();
  }

  @Override
  public final ResultSet getGeneratedKeys() throws SQLException {
    requireOpen();
    dropKeys();
    ResultSet none =
        connection.createStatement().unwrap(CoppiceStatement.class).show(List.of(), List.of());
    keys = none;
    return none;
  }

  // Batches

  /** Adds a statement, which keeps some values on the heap. */
  final void addToBatch(Errors.Call<QueryResult> statement, Object... held) throws SQLException {
    requireOpen();
    try {
      Heap.taking(JdbcValues.sizeBytes(held));
    } catch (RuntimeException | Error e) {
      throw Errors.of(e);
    }
    batch.add(statement);
  }

  @Override
  public final void addBatch(String sql) throws SQLException {
    addToBatch(text(sql), sql);
  }

  @Override
  public void clearBatch() throws SQLException {
    requireOpen();
    batch.clear();
  }

  @Override
  public long[] executeLargeBatch() throws SQLException {
    return executeBatch(Optional::empty);
  }

  /**
   * Runs the statements in turn, up to the first that fails.
   *
   * @param together runs first, and gives their counts if it has done the work of all
   */
  final long[] executeBatch(Errors.Call<Optional<long[]>> together) throws SQLException {
    requireOpen();
    List<Errors.Call<QueryResult>> statements = List.copyOf(batch);
    batch.clear();
    LongStream.Builder counts = LongStream.builder();
    try {
      return cancellably(
          () -> {
            Optional<long[]> all = start(together);
            if (all.isPresent()) {
              return all.get();
            }
            for (Errors.Call<QueryResult> statement : statements) {
              Cancellation.current().check();
              try (QueryResult done = start(statement)) {
                if (done.givesRows()) {
                  throw givesRows();
                }
                counts.add(done.writtenRows());
              }
            }
            return counts.build().toArray();
          });
    } catch (SQLException e) {
      throw batchFailed(e, counts.build().toArray());
    }
  }

  static BatchUpdateException batchFailed(SQLException e, long[] done) {
    return new BatchUpdateException(e.getMessage(), e.getSQLState(), e.getErrorCode(), done, e);
  }

  @Override
  public final int[] executeBatch() throws SQLException {
    return LongStream.of(executeLargeBatch()).mapToInt(CoppiceStatement::narrowed).toArray();
  }

  // Results

  @Override
  public final ResultSet getResultSet() throws SQLException {
    requireOpen();
    return result;
  }

  @Override
  public final long getLargeUpdateCount() throws SQLException {
    requireOpen();
    return updateCount;
  }

  @Override
  public final int getUpdateCount() throws SQLException {
    return narrowed(getLargeUpdateCount());
  }

  @Override
  public final boolean getMoreResults() throws SQLException {
    requireOpen();
    dropResult();
    return false;
  }

  @Override
  public final boolean getMoreResults(int current) throws SQLException {
    if (current == KEEP_CURRENT_RESULT) {
      throw Errors.unsupported("keeping a result open for the next one");
    }
    return getMoreResults();
  }

  final void resultClosed(CoppiceResultSet closedResult) throws SQLException {
    if (closeOnCompletion && result == closedResult) {
      close();
    }
  }

  // Options

  private void requireOption(String name, long value) throws SQLException {
    requireOpen();
    if (value < 0) {
      throw Errors.usage(name + " is negative: " + value);
    }
  }

  @Override
  public final long getLargeMaxRows() throws SQLException {
    requireOpen();
    return maxRows;
  }

  @Override
  public final void setLargeMaxRows(long rows) throws SQLException {
    requireOption("the maximum number of rows", rows);
    maxRows = rows;
  }

  @Override
  public final int getMaxRows() throws SQLException {
    return narrowed(getLargeMaxRows());
  }

  @Override
  public final void setMaxRows(int rows) throws SQLException {
    setLargeMaxRows(rows);
  }

  @Override
  public final int getQueryTimeout() throws SQLException {
    requireOpen();
    return timeoutSeconds;
  }

  @Override
  public final void setQueryTimeout(int seconds) throws SQLException {
    requireOption("the timeout", seconds);
    timeoutSeconds = seconds;
  }

  @Override
  public final int getFetchSize() throws SQLException {
    requireOpen();
    return fetchSize;
  }

  /** A hint that changes nothing, because results always stream. */
  @Override
  public final void setFetchSize(int rows) throws SQLException {
    requireOption("the fetch size", rows);
    fetchSize = rows;
  }

  @Override
  public final int getMaxFieldSize() {
    return 0;
  }

  @Override
  public final void setMaxFieldSize(int bytes) throws SQLException {
    if (bytes != 0) {
      throw Errors.unsupported("truncating values with setMaxFieldSize");
    }
  }

  /** JDBC's escapes are never translated; either way they are syntax errors. */
  @Override
  public final void setEscapeProcessing(boolean enable) throws SQLException {
    requireOpen();
  }

  @Override
  public final void setCursorName(String name) throws SQLException {
    throw Errors.unsupported("a named cursor");
  }

  @Override
  public final void setFetchDirection(int direction) throws SQLException {
    if (direction != ResultSet.FETCH_FORWARD) {
      throw Errors.unsupported("fetching in another direction than forward");
    }
  }

  @Override
  public final int getFetchDirection() {
    return ResultSet.FETCH_FORWARD;
  }

  @Override
  public final int getResultSetConcurrency() {
    return ResultSet.CONCUR_READ_ONLY;
  }

  @Override
  public final int getResultSetType() {
    return ResultSet.TYPE_FORWARD_ONLY;
  }

  @Override
  public final int getResultSetHoldability() {
    return ResultSet.HOLD_CURSORS_OVER_COMMIT;
  }

  @Override
  public final void setPoolable(boolean hint) {
    poolable = hint;
  }

  @Override
  public final boolean isPoolable() {
    return poolable;
  }

  @Override
  public final SQLWarning getWarnings() throws SQLException {
    requireOpen();
    return warnings.first();
  }

  @Override
  public final void clearWarnings() throws SQLException {
    requireOpen();
    warnings.clear();
  }

  @Override
  public final Connection getConnection() throws SQLException {
    requireOpen();
    return connection;
  }

  /** JDBC's own quoting would leave backslashes, which escape in ClickHouse's dialect. */
  @Override
  public final String enquoteLiteral(String value) {
    return connection.isStandard()
        ? "'" + value.replace("'", "''") + "'"
        : Identifiers.quoteString(value);
  }

  @Override
  public final String enquoteNCharLiteral(String value) {
    return enquoteLiteral(value);
  }

  @Override
  public final String enquoteIdentifier(String name, boolean always) {
    if (connection.isStandard() && isQuoted(name)) {
      return name;
    }
    if (connection.isStandard() && (always || !Identifiers.backQuoteIfNeeded(name).equals(name))) {
      return '"' + name.replace("\"", "\"\"") + '"';
    }
    return always ? Identifiers.backQuote(name) : Identifiers.backQuoteIfNeeded(name);
  }

  private static boolean isQuoted(String name) {
    return name.length() > 2
        && name.startsWith("\"")
        && name.endsWith("\"")
        && !name.substring(1, name.length() - 1).replace("\"\"", "").contains("\"");
  }

  // The end

  @Override
  public final void cancel() throws SQLException {
    requireOpen();
    cancelRunning();
  }

  final void cancelRunning() {
    cancellation.cancel("the statement was cancelled");
  }

  @Override
  public final void closeOnCompletion() throws SQLException {
    requireOpen();
    closeOnCompletion = true;
  }

  @Override
  public final boolean isCloseOnCompletion() {
    return closeOnCompletion;
  }

  @Override
  public final boolean isClosed() {
    return closed;
  }

  @Override
  public final void close() throws SQLException {
    closed = true;
    cancelRunning();
    running.lock();
    try {
      dropResult();
    } finally {
      running.unlock();
      connection.forget(this);
    }
  }
}
