package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.ConnectPeer;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** clickhouse-connect and clickhouse-jdbc with no option set. */
@Tag("peer")
class ClientDefaultsPeerTest {
  @TempDir Path directory;
  private CoppiceServer server;
  private URI address;

  @BeforeEach
  void start() {
    server = new CoppiceServer(ServerConfig.NONE.with("path", directory).with("http_port", 0));
    address = server.addresses().get(0);
    new Client(address)
        .sql(
            """
            CREATE TABLE trips (id UInt64, city LowCardinality(String), note Nullable(String),
              km Float64, at DateTime64(3, 'Europe/Berlin'), day DateTime('Asia/Tokyo'),
              stops Array(String), tags Map(String, Int32))
            ENGINE = MergeTree ORDER BY (city, id)""");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void dataFramesGoBothWays() {
    String printed =
        ConnectPeer.run(
            address.getPort(),
            """
            n = 150_000
            at = pandas.date_range('2024-03-31', periods=n, freq='1500ms', tz='Europe/Berlin')
            sent = pandas.DataFrame({
                'id': range(n), 'city': ['Zürich', 'Oslo', ''] * (n // 3),
                'note': pandas.array(['a\\tb', None] * (n // 2), dtype='string'),
                'km': [i / 8 for i in range(n)], 'at': at, 'day': at.floor('h', ambiguous='raise'),
                'stops': [['x'] * (i % 3) for i in range(n)], 'tags': [{'k': -i} for i in range(n)]})
            print(client.insert_df('trips', sent).written_rows)
            back = client.query_df('SELECT * FROM trips ORDER BY id')
            print([name for name in sent if not back[name].dropna().tolist() == sent[name].dropna().tolist()])
            print(back['note'].isna().sum(), back['at'].dt.tz, back['day'].dt.tz)
            print(client.query('SELECT count() FROM trips WHERE city = {c:String}', {'c': 'Oslo'}).result_rows)
            print(client.query_df('SELECT id FROM trips WHERE id < 0').shape[0], client.command('SELECT 1'))
            print(client.query('SELECT id, km FROM trips LIMIT 0').column_names)
            print(sum(len(block) for block in client.query_row_block_stream('SELECT id FROM trips').__enter__()))
            """);
    assertThat(printed.lines())
        .containsExactly(
            "150000",
            "[]",
            "75000 Europe/Berlin Asia/Tokyo",
            "[(50000,)]",
            "0 1",
            "('id', 'km')",
            "150000");
  }

  @Test
  void theJdbcDriverListsTheCatalogAndBindsTimestamps() throws SQLException {
    try (Connection connection =
        DriverManager.getConnection("jdbc:clickhouse:" + address, "default", "")) {
      DatabaseMetaData catalog = connection.getMetaData();
      assertThat(column(catalog.getTables(null, "default", "%", null), "TABLE_NAME"))
          .containsExactly("trips");
      assertThat(column(catalog.getTables(null, null, "%", new String[] {"TABLE"}), "TABLE_NAME"))
          .containsExactly("trips");
      assertThat(column(catalog.getTableTypes(), "TABLE_TYPE")).contains("TABLE", "VIEW");
      assertThat(column(catalog.getPrimaryKeys(null, "default", "trips"), "COLUMN_NAME"))
          .containsExactly("city", "id");
      assertThat(column(catalog.getTypeInfo(), "TYPE_NAME")).contains("UInt64", "DateTime64");
      assertThat(column(catalog.getColumns(null, "default", "trips", "%"), "COLUMN_NAME"))
          .hasSize(8);
      assertThat(column(catalog.getSchemas(), "TABLE_SCHEM")).contains("default");
      assertThat(column(catalog.getFunctions(null, null, "toWeek"), "FUNCTION_NAME"))
          .containsExactly("toWeek");
      Timestamp moment = Timestamp.from(Instant.parse("2024-10-27T00:30:00.125Z"));
      try (PreparedStatement insert =
              connection.prepareStatement("INSERT INTO trips (id, at) VALUES (1, ?)");
          PreparedStatement select =
              connection.prepareStatement(
                  "SELECT toUnixTimestamp64Milli(at) AS ms FROM trips WHERE at = ?")) {
        insert.setTimestamp(1, moment);
        insert.executeUpdate();
        select.setTimestamp(1, moment);
        assertThat(column(select.executeQuery(), "ms"))
            .containsExactly(Long.toString(moment.getTime()));
      }
    }
  }

  private static List<String> column(ResultSet rows, String name) throws SQLException {
    try (rows) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(name));
      }
      return values;
    }
  }
}
