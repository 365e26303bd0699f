package io.coppice.architecture.host;

import io.coppice.base.error.ErrorCode;
import java.lang.ref.Reference;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.function.Supplier;

/** A program that holds half of its heap, and passes more through JDBC than the rest can hold. */
final class LargeJavaValues {
  private LargeJavaValues() {}

  private interface Use {
    void of(PreparedStatement statement) throws SQLException;
  }

  /** Takes a URL. */
  public static void main(String[] arguments) throws SQLException {
    byte[][] held = CrowdedHost.halfOfTheHeap();
    try (Connection connection = DriverManager.getConnection(arguments[0])) {
      run(connection, "CREATE TABLE t (k UInt64, s String) ORDER BY k", PreparedStatement::execute);
      run(connection, "INSERT INTO t (s) VALUES (?)", batchOf(() -> "x".repeat(1000)));
      run(connection, "INSERT INTO t (k) VALUES (?)", batchOf(() -> 1));
      run(connection, "DELETE FROM t WHERE s = ?", batchOf(() -> "x".repeat(1000)));
      run(
          connection,
          "SELECT arrayResize(['a'], 3000000, 'b')",
          statement -> {
            try (ResultSet rows = statement.executeQuery()) {
              while (rows.next()) {
                rows.getObject(1);
              }
            }
          });
      run(
          connection,
          "SELECT count() FROM t WHERE k IN ?",
          statement -> {
            statement.setObject(1, Collections.nCopies(5_000_000, 12345));
            statement.execute();
          });
    }
    Reference.reachabilityFence(held);
  }

  /** A batch that grows until it is refused. */
  private static Use batchOf(Supplier<Object> value) {
    return statement -> {
      while (true) {
        statement.setObject(1, value.get());
        statement.addBatch();
      }
    };
  }

  private static void run(Connection connection, String sql, Use use) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      use.of(statement);
    } catch (SQLException e) {
      if (e.getErrorCode() != ErrorCode.MEMORY_LIMIT_EXCEEDED.number()) {
        throw e;
      }
      System.out.println("refused: " + sql);
    }
  }
}
