package io.coppice.jdbc.flyway;

import io.coppice.engine.Engine;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.flywaydb.core.internal.database.base.Connection;
import org.flywaydb.core.internal.database.base.Table;

/** A connection as Flyway sees it. Its schemas are databases. */
final class FlywayConnection extends Connection<FlywayDatabase> {
  /** Only one process writes to a directory, so a lock of the JVM keeps migrations apart. */
  private static final Map<Engine, Lock> LOCKS = Collections.synchronizedMap(new WeakHashMap<>());

  FlywayConnection(FlywayDatabase database, java.sql.Connection connection) {
    super(database, connection);
    try {
      connection.setAutoCommit(true); // Flyway restores it at the end
    } catch (SQLException e) {
      throw new org.flywaydb.core.api.FlywayException("can't turn auto-commit on", e);
    }
  }

  @Override
  protected String getCurrentSchemaNameOrSearchPath() throws SQLException {
    return getJdbcConnection().getSchema();
  }

  @Override
  public void doChangeCurrentSchemaOrSearchPathTo(String schema) throws SQLException {
    getJdbcConnection().setSchema(schema);
  }

  @Override
  public FlywaySchema getSchema(String name) {
    return new FlywaySchema(jdbcTemplate, database, name);
  }

  @Override
  @SuppressWarnings("rawtypes") // Flyway's signature
  public <T> T lock(Table table, Callable<T> work) {
    Lock lock = LOCKS.computeIfAbsent(engine(), engine -> new ReentrantLock());
    lock.lock();
    try {
      return super.lock(table, work);
    } finally {
      lock.unlock();
    }
  }

  private Engine engine() {
    try {
      return getJdbcConnection().unwrap(Engine.class);
    } catch (SQLException e) {
      throw new org.flywaydb.core.api.FlywayException("the connection has no open engine", e);
    }
  }
}
