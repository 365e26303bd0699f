package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ClickHouse's own driver, with its defaults. */
class JdbcClientTest {
  @TempDir Path directory;

  @Test
  void valuesComeBackAsTheyWereSentAndErrorsWithTheirCodes() throws SQLException {
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("Int8", (byte) -8);
    values.put("UInt256", BigInteger.TWO.pow(60));
    values.put("Float64", 0.1);
    values.put("Bool", true);
    values.put("Decimal(20, 4)", new BigDecimal("-12.3456"));
    values.put("LowCardinality(Nullable(String))", "it's\t€");
    values.put("Enum8('a' = 1, 'b' = 2)", "b");
    values.put("UUID", new UUID(1, 2));
    values.put("Date32", LocalDate.of(1950, 2, 3));
    try (CoppiceServer server =
            new CoppiceServer(
                ServerConfig.NONE
                    .with("path", directory)
                    .with("http_port", 0)
                    .with("users/me/password", "secret"));
        Connection connection =
            DriverManager.getConnection(
                "jdbc:clickhouse:" + server.addresses().get(0) + "default", "me", "secret");
        Statement statement = connection.createStatement()) {
      for (Map.Entry<String, Object> value : values.entrySet()) {
        statement.execute(
            "CREATE OR REPLACE TABLE t (v "
                + value.getKey()
                + ") ENGINE = MergeTree ORDER BY tuple()");
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?)")) {
          insert.setObject(1, value.getValue());
          assertThat(insert.executeUpdate()).isEqualTo(1);
        }
        try (ResultSet rows = statement.executeQuery("SELECT v FROM t")) {
          assertThat(rows.next()).isTrue();
          assertThat((Object) rows.getObject(1, value.getValue().getClass()))
              .as(value.getKey())
              .isEqualTo(value.getValue());
        }
      }
      statement.setMaxRows(1);
      try (ResultSet rows = statement.executeQuery("SELECT * FROM numbers(5)")) {
        assertThat(rows.next()).isTrue();
        assertThat(rows.next()).isFalse();
      }
      assertThatThrownBy(() -> statement.execute("SELECT * FROM nowhere"))
          .isInstanceOfSatisfying(
              SQLException.class, e -> assertThat(e.getErrorCode()).isEqualTo(60));
    }
  }
}
