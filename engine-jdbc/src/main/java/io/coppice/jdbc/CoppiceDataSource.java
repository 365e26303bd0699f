package io.coppice.jdbc;

import io.coppice.engine.Engine;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import java.util.logging.Logger;
import javax.sql.DataSource;

/**
 * Connections to an engine that the program has opened itself, for example with replication. They
 * are cheap and need no pool. The engine is borrowed: close it after its connections. Thread-safe.
 */
public final class CoppiceDataSource implements DataSource {
  /** Only its options count. */
  private static final String STANDARD = ConnectionUrl.PREFIX + "temp:?standard_sql=true";

  private final Engine engine;
  private volatile PrintWriter logWriter;
  private volatile int loginTimeoutSeconds;
  private volatile boolean transactions;
  private volatile boolean standardSql;

  public CoppiceDataSource(Engine engine) {
    this.engine = engine;
  }

  @Override
  public Connection getConnection() throws SQLException {
    return open(UserLogin.NONE);
  }

  private Connection open(UserLogin login) throws SQLException {
    CoppiceConnection connection =
        Errors.translated(
            () -> {
              engine.requireOpen();
              Optional<String> url =
                  engine.config().path().map(path -> ConnectionUrl.PREFIX + path);
              return new CoppiceConnection(url.orElse(null), engine, login.open(engine), () -> {});
            });
    connection.useTransactions(transactions);
    if (standardSql) {
      connection.configure(ConnectionUrl.parse(STANDARD, new Properties()));
    }
    connection.admit();
    return connection;
  }

  /** Both arguments are ignored unless CREATE USER has made users for the engine. */
  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return open(new UserLogin(user, password));
  }

  /** Gives later connections transactions, as the option {@code transactions} of a URL does. */
  public void setTransactions(boolean on) {
    transactions = on;
  }

  /**
   * Gives later connections {@code standard_sql} as the option of a URL does: with transactions,
   * the JVM's zone and the standard's names of types.
   */
  public void setStandardSql(boolean on) {
    standardSql = on;
  }

  @Override
  public PrintWriter getLogWriter() {
    return logWriter;
  }

  /** Nothing is written to it: Coppice logs through {@code System.Logger}. */
  @Override
  public void setLogWriter(PrintWriter out) {
    logWriter = out;
  }

  @Override
  public int getLoginTimeout() {
    return loginTimeoutSeconds;
  }

  /** It has no effect, because connecting never waits. */
  @Override
  public void setLoginTimeout(int seconds) {
    loginTimeoutSeconds = seconds;
  }

  @Override
  public Logger getParentLogger() {
    return Logger.getLogger("io.coppice");
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    if (!isWrapperFor(type)) {
      throw Errors.usage(
          "the data source cannot be unwrapped as "
              + type.getName()
              + "; check with isWrapperFor first");
    }
    return type.cast(type == Engine.class ? engine : this);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return type == Engine.class || type.isInstance(this);
  }
}
