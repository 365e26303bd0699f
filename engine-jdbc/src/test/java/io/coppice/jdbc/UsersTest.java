package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The user of a connection counts once the database has users. */
class UsersTest {
  private static final String URL = "jdbc:coppice:temp:users";

  @Test
  void aNamedUserHasItsOwnRights() throws SQLException {
    try (Connection any = DriverManager.getConnection(URL, "sa", "");
        Statement admin = any.createStatement()) {
      admin.execute("CREATE TABLE t ENGINE = Memory AS SELECT 1 AS k, 2 AS s");
      admin.execute("CREATE TABLE hidden AS t");
      admin.execute("CREATE USER u IDENTIFIED BY 'what?'");
      admin.execute("GRANT SELECT(k) ON t TO u");
      for (String name : List.of("u", "sa")) {
        assertThatThrownBy(() -> DriverManager.getConnection(URL, name, "").close())
            .isInstanceOfSatisfying(
                SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("28000"));
      }
      try (Connection own = DriverManager.getConnection(URL, "u", "what?");
          Statement statement = own.createStatement();
          ResultSet columns = own.getMetaData().getColumns(null, "default", "%", "%")) {
        assertThat(own.getMetaData().getUserName()).isEqualTo("u");
        assertThat(statement.execute("SELECT k FROM t")).isTrue();
        assertThatThrownBy(() -> statement.execute("SELECT s FROM t"))
            .isInstanceOfSatisfying(
                SQLException.class, e -> assertThat(e.getErrorCode()).isEqualTo(497));
        assertThat(columns.next()).isTrue();
        assertThat(columns.getString("COLUMN_NAME")).isEqualTo("k");
        assertThat(columns.next()).isFalse();
      }
    }
  }
}
