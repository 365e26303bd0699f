package io.coppice.calcite;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.calcite.jdbc.CalciteConnection;
import org.apache.calcite.plan.RelOptPlanner;
import org.apache.calcite.runtime.Hook;

/** An engine, its own SQL, and Calcite connections to it. */
final class CalciteFixture implements AutoCloseable {
  final Engine engine;

  /** The two ways to reach Coppice from Calcite. */
  enum Way {
    CALCITE_DRIVER,
    COPPICE_DRIVER
  }

  CalciteFixture(Path directory) {
    engine =
        Engine.open(
            EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
  }

  void coppice(String... statements) throws IOException {
    for (String sql : statements) {
      new Session(engine).execute(sql).close();
    }
  }

  List<List<Object>> coppiceRows(String sql) throws IOException {
    List<List<Object>> all = new ArrayList<>();
    try (RowCursor rows = new Session(engine).execute(sql).rows()) {
      while (rows.next()) {
        all.add(IntStream.range(0, rows.names().size()).mapToObj(rows::get).toList());
      }
    }
    return all;
  }

  Connection connect(Way way) throws SQLException {
    return connect(way, CoppiceSchema.of(engine, "default"), "UTC");
  }

  static Connection connect(Way way, CoppiceSchema schema, String zone) throws SQLException {
    Properties properties = new Properties();

    properties.setProperty("timeZone", zone);
    properties.setProperty("fun", "postgresql");

    Connection connection =
        DriverManager.getConnection(
            way == Way.COPPICE_DRIVER
                ? "jdbc:calcite-coppice:"
                : "jdbc:calcite:unquotedCasing=UNCHANGED;typeSystem=io.coppice.calcite.CoppiceTypeSystem",
            properties);
    connection.unwrap(CalciteConnection.class).getRootSchema().add("db", schema);
    connection.setSchema("db");
    return connection;
  }

  /** Each row as the texts of its values, between bars. */
  static List<String> rows(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return rows(statement.executeQuery(sql));
    }
  }

  static List<String> rows(ResultSet result) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (result) {
      while (result.next()) {
        StringJoiner row = new StringJoiner("|");
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          row.add(result.getString(i));
        }
        rows.add(row.toString());
      }
    }
    return rows;
  }

  static int update(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.executeUpdate(sql);
    }
  }

  static String plan(Connection connection, String sql) throws SQLException {
    return rows(connection, "EXPLAIN PLAN FOR " + sql).get(0).strip();
  }

  /** Until it is closed, Calcite's own driver pushes nothing down on this thread. */
  static Hook.Closeable withoutPushdown() {
    Consumer<RelOptPlanner> exclude =
        planner -> planner.setRuleDescExclusionFilter(Pattern.compile("Coppice.*"));
    return Hook.PLANNER.addThread(exclude);
  }

  @Override
  public void close() {
    engine.close();
  }
}
