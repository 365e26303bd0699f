package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Views and temporary tables through the driver. */
class DriverViewsTest {
  @TempDir Path directory;

  private Connection connect() throws SQLException {
    return DriverManager.getConnection("jdbc:coppice:" + directory);
  }

  @Test
  void aBatchFeedsViewsAndATemporaryTableBelongsToItsConnection() throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement();
        Connection other = connect();
        Statement foreign = other.createStatement()) {
      statement.execute("CREATE TABLE t (n Int64) ENGINE = MergeTree ORDER BY n");
      statement.execute(
          "CREATE MATERIALIZED VIEW total ENGINE = Memory AS SELECT sum(n) AS n FROM t");
      statement.execute("CREATE TEMPORARY TABLE own AS SELECT 100 AS n");
      try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?)")) {
        for (int n = 1; n <= 3; n++) {
          insert.setInt(1, n);
          insert.addBatch();
        }
        insert.executeBatch();
      }

      try (ResultSet rows = statement.executeQuery("SELECT n + (SELECT n FROM own) FROM total")) {
        assertThat(rows.next()).isTrue();
        assertThat(rows.getLong(1)).isEqualTo(106);
        assertThat(rows.next()).isFalse();
      }
      assertThatThrownBy(() -> foreign.execute("SELECT * FROM own"))
          .hasMessageContaining("does not exist");
      try (ResultSet views =
          connection.getMetaData().getTables(null, null, "%", new String[] {"VIEW"})) {
        assertThat(views.next()).isTrue();
        assertThat(views.getString("TABLE_NAME")).isEqualTo("total");
      }
    }
  }
}
