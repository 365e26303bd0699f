import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.Properties;

/**
 * Loads the driver as a database tool does: in a class loader of its own, which is not the
 * thread's. The arguments are the jar and statements, of which it prints the first value.
 */
public final class Tool {
  private Tool() {}

  public static void main(String[] arguments) throws Exception {
    URL[] jar = {Path.of(arguments[0]).toUri().toURL()};
    try (URLClassLoader loader = new URLClassLoader(jar, ClassLoader.getPlatformClassLoader())) {
      Driver driver =
          (Driver) loader.loadClass("io.coppice.jdbc.CoppiceDriver").getConstructor().newInstance();
      try (Connection connection = driver.connect("jdbc:coppice:", new Properties());
          Statement sql = connection.createStatement()) {
        connection.getMetaData().getColumns(null, null, "%", "%").close();
        for (int i = 1; i < arguments.length; i++) {
          if (sql.execute(arguments[i])) {
            try (ResultSet rows = sql.getResultSet()) {
              rows.next();
              System.out.println(rows.getString(1));
            }
          }
        }
      }
      String schema = "io.coppice.shaded.org.apache.arrow.vector.types.pojo.Schema";
      Object read =
          loader
              .loadClass(schema)
              .getMethod("fromJSON", String.class)
              .invoke(null, "{\"fields\": []}");
      System.out.println(
          read.getClass().getMethod("toJson").invoke(read).toString().replaceAll("\\s", ""));
    }
  }
}
