package io.coppice.calcite;

import io.coppice.engine.Engine;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import org.apache.calcite.avatica.AvaticaConnection;
import org.apache.calcite.avatica.ConnectStringParser;
import org.apache.calcite.config.CalciteConnectionConfigImpl;
import org.apache.calcite.jdbc.CalciteConnection;
import org.apache.calcite.jdbc.CalciteFactory;
import org.apache.calcite.jdbc.Driver;
import org.apache.calcite.jdbc.JavaTypeFactoryImpl;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeSystem;
import org.apache.calcite.sql.type.SqlTypeMappingRule;

/**
 * Calcite's JDBC driver, set up for Coppice. Its URLs begin with {@code jdbc:calcite-coppice:} and
 * take the properties of {@code jdbc:calcite:}. Its connections differ in that:
 *
 * <ul>
 *   <li>joins are ordered by a heuristic, not by an exhaustive search;
 *   <li>no code is generated for a plan that is only a scan;
 *   <li>literals are UTF-8, and the type system is {@link CoppiceTypeSystem} unless one is named;
 *   <li>unquoted names keep their case, unless {@code lex} or {@code unquotedCasing} is given;
 *   <li>a name in another case is found, unless {@code lex} or {@code caseSensitive} is given;
 *   <li>times keep the digits behind their milliseconds.
 * </ul>
 */
public final class CoppiceCalciteDriver extends Driver {
  private static final String PREFIX = "jdbc:calcite-coppice:";

  static {
    new CoppiceCalciteDriver().register();
  }

  /** JDBC finds the driver as a service. */
  public CoppiceCalciteDriver() {
    super(CoppicePrepare::new);
  }

  /**
   * A connection on which each database of an engine is a schema, and {@code default} is current.
   */
  public static Connection connect(Engine engine) throws SQLException {
    CalciteConnection connection =
        new CoppiceCalciteDriver()
            .connect(PREFIX, new Properties())
            .unwrap(CalciteConnection.class);
    engine
        .databases()
        .forEach(name -> connection.getRootSchema().add(name, CoppiceSchema.of(engine, name)));
    connection.setSchema("default");
    return connection;
  }

  @Override
  protected String getConnectStringPrefix() {
    return PREFIX;
  }

  @Override
  public Connection connect(String url, Properties given) throws SQLException {
    if (!acceptsURL(url)) {
      return null;
    }
    Properties properties = ConnectStringParser.parse(url.substring(PREFIX.length()), given);
    if (!names(properties, "lex") && !names(properties, "unquotedCasing")) {
      properties.setProperty("unquotedCasing", "UNCHANGED");
    }
    RelDataTypeSystem system =
        new CalciteConnectionConfigImpl(properties)
            .typeSystem(RelDataTypeSystem.class, new CoppiceTypeSystem());
    JavaTypeFactoryImpl types =
        new JavaTypeFactoryImpl(system) {
          @Override
          public Charset getDefaultCharset() {
            return StandardCharsets.UTF_8;
          }

          @Override
          public RelDataType leastRestrictive(List<RelDataType> all, SqlTypeMappingRule rule) {
            return MixedTimes.commonType(all, this)
                .orElseGet(() -> super.leastRestrictive(all, rule));
          }
        };
    AvaticaConnection connection =
        ((CalciteFactory) factory).newConnection(this, factory, url, properties, null, types);
    handler.onConnectionInit(connection);
    return FineParameters.kept((CalciteConnection) connection, connection.getTimeZone());
  }

  private static boolean names(Properties properties, String name) {
    return properties.stringPropertyNames().stream().anyMatch(name::equalsIgnoreCase);
  }
}
