import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Checks the code that Prelink wrote into the jar of the argument. The JVM verifies each lambda's
 * class, and each function gives the result of its example. It prints only what is wrong.
 */
public final class Linked {
  /** Without those that need a dictionary, a macro, or a setting that no subquery may have. */
  private static final String EXAMPLES =
      "SELECT examples FROM system.functions WHERE examples != '' AND categories != 'Dictionaries'"
          + " AND name NOT IN ('getMacro', 'timezone')";

  private Linked() {}

  public static void main(String[] arguments) throws Exception {
    int verified = 0;
    try (ZipFile jar = new ZipFile(arguments[0])) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().matches(".*\\$\\$L\\d+\\.class")) {
          verified += verify(entry.getName().replace(".class", "").replace('/', '.')) ? 1 : 0;
          byte[] bytes = jar.getInputStream(entry).readAllBytes();
          if (new String(bytes, StandardCharsets.ISO_8859_1).contains("<clinit>")) {
            System.out.println(entry + " has an initializer, whose failure would be permanent");
          }
        }
      }
    }
    int run = runExamples();
    if (verified < 10_000 || run < 500) {
      System.out.println("only " + verified + " lambdas and " + run + " examples");
    }
  }

  /** False if the class needs a library that the jar leaves out, such as ZooKeeper. */
  private static boolean verify(String name) throws ClassNotFoundException {
    try {
      Class.forName(name);
      return true;
    } catch (NoClassDefFoundError e) {
      if (!e.getMessage().startsWith("org/")) {
        throw e;
      }
      return false;
    }
  }

  private static int runExamples() throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:");
        Statement statement = connection.createStatement()) {
      Map<String, String> examples = new LinkedHashMap<>();
      try (ResultSet rows = statement.executeQuery(EXAMPLES)) {
        while (rows.next()) {
          String[] lines = rows.getString(1).split("\n", 2);
          examples.put(lines[0], lines[1]);
        }
      }
      for (Map.Entry<String, String> example : examples.entrySet()) {
        String quoted = "SELECT toString(tuple(*)) FROM (" + example.getKey() + ")";
        try (ResultSet rows = statement.executeQuery(quoted)) {
          StringJoiner found = new StringJoiner(", ");
          while (rows.next()) {
            found.add(rows.getString(1).replaceAll("^\\(|\\)$", ""));
          }
          if (!example.getValue().equals(found.toString())) {
            System.out.println(example + ", but found " + found);
          }
        } catch (SQLException e) {
          System.out.println(example + ", but " + e);
        }
      }
      return examples.size();
    }
  }
}
