package io.coppice.jdbc;

import io.coppice.base.bytes.RequiredModules;
import io.coppice.engine.runtime.ClassPreloading;
import io.coppice.query.Session;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Properties;
import java.util.logging.Logger;
import java.util.stream.Stream;

/**
 * The driver for {@code jdbc:coppice:DIR}. {@link DriverManager} finds it on the class path.
 *
 * <p>{@code jdbc:coppice:} opens a temporary database of its own, and {@code
 * jdbc:coppice:temp:NAME} one that connections share. Either is deleted with its last connection;
 * with {@code ?keep=true}, the named one lasts until the JVM ends.
 */
public final class CoppiceDriver implements Driver {
  /** The version in the jar's manifest; classes outside a jar have none. */
  static final String VERSION =
      Objects.requireNonNullElse(
          CoppiceDriver.class.getPackage().getImplementationVersion(), "0.0-development");

  static {
    try {
      DriverManager.registerDriver(new CoppiceDriver());
    } catch (SQLException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  static int versionNumber(int index) {
    return Integer.parseInt(VERSION.split("[.-]")[index]);
  }

  @Override
  public Connection connect(String url, Properties properties) throws SQLException {
    if (!acceptsURL(url)) {
      return null;
    }
    ClassPreloading.start();
    ConnectionUrl parsed =
        Errors.translated(
            () -> {
              RequiredModules.check();
              return ConnectionUrl.parse(url, properties);
            });
    SharedEngine shared = Errors.translated(() -> SharedEngine.acquire(parsed));
    Session session =
        Errors.translated(
            () -> {
              try {
                return parsed.login().open(shared.engine());
              } catch (RuntimeException | Error e) {
                shared.release();
                throw e;
              }
            });
    CoppiceConnection connection =
        new CoppiceConnection(
            ConnectionUrl.withoutPassword(url), shared.engine(), session, shared::release);
    connection.admit();
    try {
      connection.configure(parsed);
      return connection;
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  public boolean acceptsURL(String url) throws SQLException {
    if (url == null) {
      throw Errors.usage("the URL is null");
    }
    return url.startsWith(ConnectionUrl.PREFIX)
        || url.startsWith(ConnectionUrl.PREFIX_AS_CLICKHOUSE);
  }

  @Override
  public DriverPropertyInfo[] getPropertyInfo(String url, Properties given) {
    return Stream.concat(
            Stream.of("database", "jvm_timezone", "keep", "standard_type_names", "transactions"),
            ConnectionUrl.ENGINE_OPTIONS.stream())
        .map(name -> new DriverPropertyInfo(name, given == null ? null : given.getProperty(name)))
        .toArray(DriverPropertyInfo[]::new);
  }

  @Override
  public int getMajorVersion() {
    return versionNumber(0);
  }

  @Override
  public int getMinorVersion() {
    return versionNumber(1);
  }

  /** False, because that would need all of SQL-92. */
  @Override
  public boolean jdbcCompliant() {
    return false;
  }

  @Override
  public Logger getParentLogger() {
    return Logger.getLogger("io.coppice");
  }
}
