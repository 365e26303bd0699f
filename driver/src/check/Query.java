import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Prints the first value of the query that is its argument. It names no class of Coppice. */
public final class Query {
  private Query() {}

  public static void main(String[] arguments) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:");
        ResultSet rows = connection.createStatement().executeQuery(arguments[0])) {
      rows.next();
      System.out.println(rows.getString(1));
    }
  }
}
