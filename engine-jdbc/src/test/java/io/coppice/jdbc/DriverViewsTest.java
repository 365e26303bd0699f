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

  @Test
  void batchesOfAProducerCountOnceInTheTableAndItsView() throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE t (n Int64) ENGINE = MergeTree ORDER BY n");
      statement.execute(
          "CREATE MATERIALIZED VIEW total ENGINE = MergeTree ORDER BY n AS SELECT sum(n) AS n FROM t");
      try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?)")) {
        for (int first : new int[] {0, 0, 2}) {
          statement.execute("SET coppice_producer = 'p', coppice_producer_sequence = " + first);
          for (int n = first; n < first + 3; n++) {
            insert.setInt(1, n);
            insert.addBatch();
          }
          insert.executeBatch();
        }
        insert.setInt(1, 100);
        assertThatThrownBy(insert::executeUpdate).hasMessageContaining("coppice_producer_sequence");
      }

      try (ResultSet rows =
          statement.executeQuery(
              "SELECT sum(n), (SELECT next_sequence FROM system.coppice_producers) FROM total")) {
        assertThat(rows.next()).isTrue();
        assertThat(rows.getLong(1)).isEqualTo(10);
        assertThat(rows.getLong(2)).isEqualTo(5);
      }
    }
  }
}
