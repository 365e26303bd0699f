import io.coppice.jdbc.CoppiceDriver;
import jakarta.servlet.GenericServlet;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;

/** A servlet that writes, merges, sorts and exports rows, and answers with their number. */
public final class Report extends GenericServlet {
  @Override
  public void service(ServletRequest request, ServletResponse response) throws IOException {
    try (Connection connection =
            new CoppiceDriver().connect("jdbc:coppice:of-tomcat", new Properties());
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE IF NOT EXISTS t (k UInt64, s String CODEC(ZSTD)) ORDER BY k");
      sql.execute("INSERT INTO t SELECT number * 2, toString(number) FROM numbers(100000)");
      sql.execute("OPTIMIZE TABLE t FINAL");
      sql.execute(
          "SELECT k::Dynamic AS d, halfMD5(s), match(s, '1.*2') FROM t WHERE k < 5000 ORDER BY d SETTINGS max_threads = 1, allow_suspicious_types_in_order_by = 1");
      sql.execute(
          "INSERT INTO FUNCTION file('t.parquet') SELECT * FROM t SETTINGS engine_file_truncate_on_insert = 1");
      try (ResultSet rows =
          sql.executeQuery("SELECT count(), uniqExact(s) FROM file('t.parquet')")) {
        rows.next();
        response.getWriter().print(rows.getString(1));
      }
    } catch (SQLException e) {
      e.printStackTrace(response.getWriter());
    }
  }
}
