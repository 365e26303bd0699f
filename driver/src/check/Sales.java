import io.coppice.function.JavaFunction;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;

/**
 * Queries a folder of Parquet files with a Java function, and adds the result to a table whose key
 * uses that function. It prints the table's totals before and after. The arguments are the data
 * directory and the folder, which is written if need be.
 */
public final class Sales {
  private Sales() {}

  public static void main(String[] arguments) throws SQLException {
    JavaFunction.of("shout", (String text) -> text.toUpperCase(Locale.ROOT))
        .deterministic()
        .register();
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:" + arguments[0]);
        Statement sql = connection.createStatement()) {
      sql.execute(
          "CREATE TABLE IF NOT EXISTS sales (city String CODEC(ZSTD), year Int64, total Int64)"
              + " ORDER BY shout(city)");
      String before = totals(sql);
      if (before.startsWith("0 ")) {
        sql.execute(
            "INSERT INTO FUNCTION file('"
                + arguments[1]
                + "/year={_partition_id}/sales.parquet') PARTITION BY 2020 + amount % 3 SELECT"
                + " ['Oslo', 'K\u00f6ln'][number % 2 + 1] AS city, number AS amount FROM"
                + " numbers(3000) SETTINGS engine_file_truncate_on_insert = 1");
      }
      sql.execute(
          "INSERT INTO sales SELECT shout(city) AS name, year, sum(amount) FROM file('"
              + arguments[1]
              + "/*/*.parquet') WHERE year > 2020 GROUP BY name, year");
      sql.execute("OPTIMIZE TABLE sales FINAL");
      System.out.println(before + ", then " + totals(sql));
    }
  }

  private static String totals(Statement sql) throws SQLException {
    try (ResultSet rows =
        sql.executeQuery("SELECT count(), sum(total) FROM sales WHERE shout(city) = 'K\u00d6LN'")) {
      rows.next();
      return rows.getLong(1) + " rows of " + rows.getLong(2);
    }
  }
}
