package io.coppice.jdbc;

import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Transaction;
import io.coppice.engine.access.UserLimits;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Dialect;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.UseDatabase;
import io.coppice.query.Session;
import java.io.Closeable;
import java.sql.Array;
import java.sql.Blob;
import java.sql.CallableStatement;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLNonTransientException;
import java.sql.SQLWarning;
import java.sql.SQLXML;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Struct;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * A {@link Session} behind JDBC. Its statements start one at a time, and any number of results may
 * be open. Thread-safe.
 */
final class CoppiceConnection extends Unwrappable implements Connection {
  private static final AtomicBoolean LOGGED = new AtomicBoolean();

  private final String url;
  private final Engine engine;
  private final Closeable release;
  private final Session session;
  private final Lock sessionLock = new ReentrantLock();
  private final Set<CoppiceStatement> statements = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final Properties clientInfo = new Properties();
  private volatile boolean standardTypeNames;
  private volatile boolean readOnly;
  private volatile boolean transactions;
  private final Warnings warnings = new Warnings();
  private boolean warned;

  /** Turning auto-commit on has failed. A pool then no longer knows which mode is in force. */
  private volatile boolean modeInDoubt;

  private volatile boolean autoCommit = true;
  private volatile int isolation = TRANSACTION_NONE;
  private volatile int networkTimeoutMillis;
  private volatile Optional<UserLimits.OpenSession> counted = Optional.empty();

  CoppiceConnection(String url, Engine engine, Session session, Closeable release) {
    this.url = url;
    this.engine = engine;
    this.release = release;
    this.session = session;
    session.countChanges();
  }

  /** Counts the connection among its user's sessions; it is closed if there are too many. */
  void admit() throws SQLException {
    try {
      counted = Optional.of(Errors.translated(session::open));
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  void configure(ConnectionUrl options) throws SQLException {
    standardTypeNames = options.standardTypeNames();
    useTransactions(options.transactions());
    if (options.database().isPresent()) {
      setSchema(options.database().get());
    }
    exclusively(
        () -> {
          Map<String, Literal> settings = new LinkedHashMap<>();
          options.settings().forEach((n, text) -> settings.put(n, Session.settingValue(n, text)));
          return settings.isEmpty() ? null : session.execute(new SetSettings(settings));
        });
  }

  void useTransactions(boolean on) {
    transactions = on;
    isolation = on ? TRANSACTION_REPEATABLE_READ : TRANSACTION_NONE;
  }

  boolean hasTransactions() {
    return transactions;
  }

  boolean standardTypeNames() {
    return standardTypeNames;
  }

  /** Whether the session has {@code standard_sql}. */
  boolean isStandard() {
    return session.dialect() == Dialect.STANDARD;
  }

  String url() {
    return url;
  }

  Engine engine() {
    return engine;
  }

  /** To be used {@link #exclusively}. */
  Session session() {
    return session;
  }

  /** Runs work with the session, after that of other threads. */
  <T> T exclusively(Errors.Call<T> call) throws SQLException {
    sessionLock.lock();
    try {
      requireOpen();
      return Errors.translated(call);
    } finally {
      sessionLock.unlock();
    }
  }

  /** As {@link #exclusively}, for a statement. Without auto-commit it may begin a transaction. */
  <T> T running(Errors.Call<T> statement) throws SQLException {
    return exclusively(
        () -> {
          requireKnownMode();
          return statement.run();
        });
  }

  private void requireKnownMode() throws SQLException {
    if (modeInDoubt) {
      // Pools discard a connection for this state.
      throw new SQLNonTransientConnectionException(
          "auto-commit could not be turned on; call rollback or setAutoCommit first",
          "08003",
          ErrorCode.ABORTED.number());
    }
  }

  void requireOpen() throws SQLException {
    if (closed.get()) {
      throw new SQLNonTransientConnectionException(
          "the connection is closed", "08003", ErrorCode.ABORTED.number());
    }
  }

  private <S extends CoppiceStatement> S register(S statement) throws SQLException {
    statements.add(statement);
    requireOpen();
    return statement;
  }

  void forget(CoppiceStatement statement) {
    statements.remove(statement);
  }

  // Statements

  @Override
  public CoppiceStatement createStatement() throws SQLException {
    return register(new CoppiceStatement(this));
  }

  @Override
  public Statement createStatement(int type, int concurrency) throws SQLException {
    return createStatement(type, concurrency, ResultSet.HOLD_CURSORS_OVER_COMMIT);
  }

  @Override
  public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
    requireForwardOnly(type, concurrency, holdability);
    return createStatement();
  }

  private void requireForwardOnly(int type, int concurrency, int holdability) throws SQLException {
    if (type != ResultSet.TYPE_FORWARD_ONLY || concurrency != ResultSet.CONCUR_READ_ONLY) {
      throw Errors.unsupported("a result set that scrolls or can be updated");
    }
    setHoldability(holdability);
  }

  @Override
  public PreparedStatement prepareStatement(String sql) throws SQLException {
    requireOpen();
    return register(
        new CoppicePreparedStatement(this, Errors.translated(() -> session.prepare(sql))));
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int type, int concurrency)
      throws SQLException {
    return prepareStatement(sql, type, concurrency, ResultSet.HOLD_CURSORS_OVER_COMMIT);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
      throws SQLException {
    requireForwardOnly(type, concurrency, holdability);
    return prepareStatement(sql);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int generatedKeys) throws SQLException {
    CoppiceStatement.requireKeysOption(generatedKeys);
    return prepareStatement(sql);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int[] keyColumns) throws SQLException {
    throw CoppiceStatement.noKeys();
  }

  @Override
  public PreparedStatement prepareStatement(String sql, String[] keyColumns) throws SQLException {
    throw CoppiceStatement.noKeys();
  }

  @Override
  public CallableStatement prepareCall(String sql) throws SQLException {
    throw Errors.unsupported("a stored procedure");
  }

  @Override
  public CallableStatement prepareCall(String sql, int type, int concurrency) throws SQLException {
    return prepareCall(sql);
  }

  @Override
  public CallableStatement prepareCall(String sql, int type, int concurrency, int holdability)
      throws SQLException {
    return prepareCall(sql);
  }

  @Override
  public String nativeSQL(String sql) throws SQLException {
    requireOpen();
    return sql;
  }

  // Without the option transactions, frameworks may mark their bounds, but nothing is undone.

  @Override
  public void setAutoCommit(boolean on) throws SQLException {
    exclusively(
        () -> {
          if (on != autoCommit) {
            if (on) {
              try {
                session.transaction().ifPresent(Transaction::commit);
              } catch (RuntimeException | Error e) {
                modeInDoubt = true;
                throw e;
              }
            }
            session.takeChanged();
            autoCommit = on;
            session.autoCommit(on || !transactions);
          }
          modeInDoubt = false;
          if (!on && !transactions && !warned) {
            warnOfNoTransactions();
          }
          return null;
        });
  }

  private void warnOfNoTransactions() {
    warned = true;
    String text = "auto-commit is off, but " + Errors.NO_TRANSACTIONS;
    warnings.add(text);
    if (!LOGGED.getAndSet(true)) {
      System.getLogger(CoppiceConnection.class.getName()).log(System.Logger.Level.WARNING, text);
    }
  }

  @Override
  public boolean getAutoCommit() throws SQLException {
    requireOpen();
    return autoCommit;
  }

  @Override
  public void commit() throws SQLException {
    exclusively(
        () -> {
          requireKnownMode(); // the writes are gone, so it must not report success
          return endTransaction(Transaction::commit);
        });
  }

  @Override
  public void rollback() throws SQLException {
    if (endTransaction(this::rollBack)) {
      throw new SQLNonTransientException(
          "nothing was rolled back, and the changes since the last commit remain stored: "
              + Errors.NO_TRANSACTIONS,
          "25000",
          ErrorCode.NOT_IMPLEMENTED.number());
    }
  }

  private void rollBack(Transaction transaction) {
    transaction.rollback();
    transaction.lastingChanges().ifPresent(warnings::add);
  }

  /** Returns whether anything may have changed that was not in a transaction. */
  private boolean endTransaction(Consumer<Transaction> end) throws SQLException {
    return exclusively(
        () -> {
          Optional<Transaction> open = session.transaction();
          if (autoCommit && open.isEmpty()) {
            throw Errors.unsupported(
                "a commit or rollback while auto-commit is on", "call setAutoCommit(false) first");
          }
          modeInDoubt = false;
          open.ifPresent(end);
          return session.takeChanged() && !transactions;
        });
  }

  @Override
  public void rollback(Savepoint savepoint) throws SQLException {
    throw Errors.unsupported("a savepoint");
  }

  @Override
  public Savepoint setSavepoint() throws SQLException {
    throw Errors.unsupported("a savepoint");
  }

  @Override
  public Savepoint setSavepoint(String name) throws SQLException {
    return setSavepoint();
  }

  @Override
  public void releaseSavepoint(Savepoint savepoint) throws SQLException {
    throw Errors.unsupported("a savepoint");
  }

  @Override
  public void setTransactionIsolation(int level) throws SQLException {
    requireOpen();
    if (!Capabilities.isolates(level, transactions)) {
      throw Errors.unsupported(
          "an isolation level above "
              + (transactions ? "REPEATABLE READ" : "READ COMMITTED, without transactions=true,"));
    }
    isolation = transactions ? TRANSACTION_REPEATABLE_READ : level;
  }

  @Override
  public int getTransactionIsolation() throws SQLException {
    requireOpen();
    return isolation;
  }

  @Override
  public void setHoldability(int holdability) throws SQLException {
    if (holdability != getHoldability()) {
      throw Errors.unsupported("a result set that closes at a commit");
    }
  }

  @Override
  public int getHoldability() throws SQLException {
    requireOpen();
    return ResultSet.HOLD_CURSORS_OVER_COMMIT;
  }

  // State

  @Override
  public DatabaseMetaData getMetaData() throws SQLException {
    requireOpen();
    return new CoppiceDatabaseMetaData(this);
  }

  @Override
  public void setReadOnly(boolean only) throws SQLException {
    exclusively(
        () -> {
          session.refuseChanges(only);
          readOnly = only;
          return null;
        });
  }

  @Override
  public boolean isReadOnly() throws SQLException {
    requireOpen();
    return readOnly || engine.config().readOnly();
  }

  /** There are no catalogs, for which JDBC says to ignore the call. */
  @Override
  public void setCatalog(String catalog) throws SQLException {
    requireOpen();
  }

  @Override
  public String getCatalog() throws SQLException {
    requireOpen();
    return null;
  }

  @Override
  public void setSchema(String database) throws SQLException {
    exclusively(
        () -> session.execute(new UseDatabase(Objects.requireNonNullElse(database, "default"))));
  }

  @Override
  public String getSchema() throws SQLException {
    return exclusively(session::database);
  }

  @Override
  public SQLWarning getWarnings() throws SQLException {
    requireOpen();
    return warnings.first();
  }

  @Override
  public void clearWarnings() throws SQLException {
    requireOpen();
    warnings.clear();
  }

  @Override
  public Map<String, Class<?>> getTypeMap() {
    return new HashMap<>();
  }

  @Override
  public void setTypeMap(Map<String, Class<?>> types) throws SQLException {
    JdbcValues.requireNoTypeMap(types);
  }

  @Override
  public void setClientInfo(String name, String value) {
    clientInfo.compute(name, (any, old) -> value);
  }

  @Override
  public void setClientInfo(Properties properties) {
    clientInfo.clear();
    clientInfo.putAll(properties);
  }

  @Override
  public String getClientInfo(String name) {
    return clientInfo.getProperty(name);
  }

  @Override
  public Properties getClientInfo() {
    return (Properties) clientInfo.clone();
  }

  /** It has no effect, because there is no network. */
  @Override
  public void setNetworkTimeout(Executor executor, int millis) throws SQLException {
    requireOpen();
    networkTimeoutMillis = millis;
  }

  @Override
  public int getNetworkTimeout() throws SQLException {
    requireOpen();
    return networkTimeoutMillis;
  }

  // Values

  @Override
  public Array createArrayOf(String typeName, Object[] elements) {
    return new CoppiceArray(this, typeName, elements.clone());
  }

  @Override
  public Struct createStruct(String typeName, Object[] attributes) throws SQLException {
    throw Errors.unsupported("a Struct, instead of a record or a List,");
  }

  @Override
  public Clob createClob() throws SQLException {
    throw Errors.unsupported("a Clob, instead of a String,");
  }

  @Override
  public NClob createNClob() throws SQLException {
    throw Errors.unsupported("an NClob, instead of a String,");
  }

  @Override
  public Blob createBlob() throws SQLException {
    throw Errors.unsupported("a Blob, instead of a byte[],");
  }

  @Override
  public SQLXML createSQLXML() throws SQLException {
    throw Errors.unsupported("SQLXML");
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    requireOpen();
    return type == Engine.class
        ? type.cast(engine)
        : type == Session.class ? type.cast(session) : super.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return type == Engine.class || type == Session.class || super.isWrapperFor(type);
  }

  // The end

  @Override
  public boolean isValid(int timeoutSeconds) throws SQLException {
    if (timeoutSeconds < 0) {
      throw Errors.usage("the timeout is " + timeoutSeconds + " seconds, expected 0 or more");
    }
    try {
      engine.requireOpen();
      return !closed.get() && !modeInDoubt && engine.breakage().isEmpty();
    } catch (IllegalStateException engineClosed) {
      return false;
    }
  }

  @Override
  public boolean isClosed() {
    return closed.get();
  }

  /** Cancels the statements that run, and waits for their end. */
  @Override
  public void close() throws SQLException {
    if (closed.compareAndSet(false, true)) {
      statements.forEach(CoppiceStatement::cancelRunning);
      free();
    }
  }

  @Override
  public void abort(Executor executor) throws SQLException {
    if (executor == null) {
      throw Errors.usage("the executor is null");
    }
    if (closed.compareAndSet(false, true)) {
      statements.forEach(CoppiceStatement::cancelRunning);
      executor.execute(
          () -> {
            try {
              free();
            } catch (SQLException e) {
              System.getLogger(CoppiceConnection.class.getName())
                  .log(System.Logger.Level.WARNING, "aborting a connection", e);
            }
          });
    }
  }

  private void free() throws SQLException {
    Errors.translated(
        () -> {
          try (release) {
            counted.ifPresent(UserLimits.OpenSession::close);
            SQLException failure = null;
            for (CoppiceStatement statement : statements) {
              try {
                statement.close();
              } catch (SQLException e) {
                failure = e;
              }
            }
            session.end();
            if (failure != null) {
              throw failure;
            }
            return null;
          }
        });
  }
}
