package io.coppice.examples;

import io.coppice.calcite.CoppiceCalciteDriver;
import io.coppice.engine.Engine;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.apache.calcite.adapter.java.ReflectiveSchema;
import org.apache.calcite.jdbc.CalciteConnection;

/**
 * Joins a Coppice table with Java objects in Calcite. It needs {@code io.coppice:engine-calcite}.
 * The argument is a new data directory.
 */
public final class CalciteJoin {
  private static final String REVENUE =
      """
      SELECT c.name, sum(o.total) AS revenue
      FROM orders o JOIN crm.customers c ON o.customer = c.id
      WHERE o.placed >= DATE '2026-02-01'
      GROUP BY c.name ORDER BY revenue DESC""";

  private CalciteJoin() {}

  /** Calcite takes each public array as a table. */
  public static final class Crm {
    public final Customer[] customers = {new Customer(1, "Acme"), new Customer(2, "Globex")};
  }

  /** Calcite takes each public field as a column. */
  public static final class Customer {
    public final int id;
    public final String name;

    Customer(int id, String name) {
      this.id = id;
      this.name = name;
    }
  }

  public static void main(String[] arguments) throws SQLException {
    try (Engine engine = Engine.open(Path.of(arguments[0]));
        Connection calcite = CoppiceCalciteDriver.connect(engine);
        Statement sql = calcite.createStatement()) {
      engine.createTable(
          "CREATE TABLE orders (placed Date, customer Int32, total Decimal(9, 2), note String)"
              + " ENGINE = MergeTree ORDER BY placed");
      calcite
          .unwrap(CalciteConnection.class)
          .getRootSchema()
          .add("crm", new ReflectiveSchema(new Crm()));
      sql.executeUpdate(
          """
          INSERT INTO orders (placed, customer, total) VALUES
            (DATE '2026-01-20', 1, 500), (DATE '2026-02-03', 1, 19.5),
            (DATE '2026-02-10', 2, 80), (DATE '2026-03-01', 1, 30)""");
      try (ResultSet plan = sql.executeQuery("EXPLAIN PLAN FOR " + REVENUE)) {
        plan.next();
        System.out.print(plan.getString(1));
      }
      try (ResultSet rows = sql.executeQuery(REVENUE)) {
        while (rows.next()) {
          System.out.println(rows.getString("name") + " " + rows.getBigDecimal("revenue"));
        }
      }
    }
  }
}
