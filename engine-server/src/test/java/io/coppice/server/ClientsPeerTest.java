package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.Golden;
import io.coppice.fixtures.peer.ConnectPeer;
import io.coppice.fixtures.peer.NpmClientPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * ClickHouse's clients select and insert all types, here and in 26.7: they see the same, and the
 * same is stored.
 */
@Tag("peer")
class ClientsPeerTest {
  private static final String ROWS = "SELECT * FROM copy ORDER BY id";

  /** The types that the golden tables have not. */
  private static final String OTHERS =
      "(id UInt32, i IntervalDay, s SimpleAggregateFunction(max, Int32), r Ring, l LineString, ml"
          + " MultiLineString, mp MultiPolygon)";

  @TempDir static Path directory;
  private static CoppiceServer server;
  private static ChdbFront front;
  private static Client ours;
  private static Client theirs;

  @BeforeAll
  static void start() throws IOException {
    server =
        new CoppiceServer(
            ServerConfig.NONE
                .with("path", directory.resolve("data"))
                .with("http_port", 0)
                .with("durability", "fast")
                .with("profiles/default/allow_suspicious_low_cardinality_types", 1));
    front = new ChdbFront(directory);
    ours = new Client(server.addresses().get(0));
    theirs = new Client(front.address());
  }

  @AfterAll
  static void stop() {
    front.close();
    server.close();
  }

  private static void create(Client client, String table, String columns) {
    client.sql("DROP TABLE IF EXISTS " + table);
    client.sql("CREATE TABLE " + table + " " + columns + " ENGINE = MergeTree ORDER BY id");
  }

  /** Fills the table source of both, and tells its columns. */
  private static String fill(String name) {
    Optional<Golden> golden =
        Golden.all(Golden.Engine.V26_7).stream().filter(one -> one.name().equals(name)).findFirst();
    String columns =
        golden.map(one -> one.createSql().replaceAll("(?s)^[^(]*|ENGINE.*", "")).orElse(OTHERS);
    for (Client client : List.of(ours, theirs)) {
      create(client, "source", columns);
      golden.ifPresentOrElse(
          one ->
              Client.text(
                  client.ask(
                      "?query=INSERT INTO source FORMAT Native",
                      one.expectedNative().orElseThrow())),
          () ->
              client.sql(
                  "INSERT INTO source VALUES (1, 3, -5, [(1, 2.5)], [(0, 0), (1, 1)], [[(3, 4)]],"
                      + " [[[(5, 6), (7, 8)]]])"));
      if (columns.contains(
          "`fs`")) { // both clients decode it as UTF-8, after which it would not fit
        client.sql("ALTER TABLE source UPDATE fs = 'a€' WHERE id > 3 SETTINGS mutations_sync = 1");
      }
    }
    return columns;
  }

  @ParameterizedTest
  @ValueSource(strings = {"a_scalars_wide", "b_composite_wide", "others"})
  void theClientForNode(String table) {
    String columns = fill(table);
    for (String format : List.of("JSONEachRow", "JSONCompactEachRow")) {
      create(ours, "copy", columns);
      create(theirs, "copy", columns);
      assertThat(NpmClientPeer.copy(ours.address(), format, format.contains("Compact")))
          .isEqualTo(NpmClientPeer.copy(theirs.address(), format, false));
      assertThat(ours.sql(ROWS)).isNotEmpty().isEqualTo(theirs.sql(ROWS));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a_scalars_wide", "b_composite_wide", "others"})
  void theDriverForJdbc(String table) throws SQLException {
    fill(table);
    SoftAssertions softly = new SoftAssertions();
    try (Connection here =
            DriverManager.getConnection("jdbc:clickhouse:" + ours.address(), "default", "");
        Connection there =
            DriverManager.getConnection(
                "jdbc:clickhouse:" + theirs.address() + "?compress=0", "default", "")) {
      List<String> columns =
          ours.sql("SELECT name, type FROM system.columns WHERE table = 'source' FORMAT TSVRaw")
              .lines()
              .toList();
      for (String column : columns) {
        String[] nameAndType = column.split("\t");
        boolean stored = false;
        for (String selected : List.of("`%s`", "CAST(toString(`%s`) AS Nullable(String))")) {
          String value = selected.formatted(nameAndType[0]);
          List<String> expected = copy(there, theirs, value, nameAndType[1]);
          stored |= !expected.contains("refused");
          softly
              .assertThat(copy(here, ours, value, nameAndType[1]))
              .as("%s of %s", value, nameAndType[1])
              .isEqualTo(expected);
        }
        softly.assertThat(stored).as("%s goes both ways in some form", column).isTrue();
      }
      System.out.println(
          "26.7: " + columns.size() + " columns through JDBC, as objects and as text");
    }
    softly.assertAll();
  }

  /** The objects that the driver gives, then what is stored when it is given them. */
  private static List<String> copy(
      Connection connection, Client client, String value, String type) {
    create(client, "copy", "(id UInt32, v " + type + ")");
    List<String> seen = new ArrayList<>();
    try (Statement select = connection.createStatement();
        ResultSet rows = select.executeQuery("SELECT " + value + " AS v FROM source ORDER BY id");
        PreparedStatement insert = connection.prepareStatement("INSERT INTO copy VALUES (?, ?)")) {
      while (rows.next()) {
        seen.add(
            rows.getMetaData().getColumnTypeName(1)
                + " "
                + String.valueOf(
                        type.matches("BFloat16|Interval.*") ? rows.getObject(1) : rows.getString(1))
                    .replaceAll("@\\p{XDigit}+", ""));
        insert.setInt(1, seen.size());
        insert.setObject(2, rows.getObject(1));
        insert.addBatch();
      }
      insert.executeBatch();
      seen.addAll(client.sql(ROWS).lines().toList());
    } catch (SQLException e) {
      System.out.printf(
          "%s: %s of %s is refused: %.200s%n",
          client.equals(ours) ? "here" : "26.7", value, type, e);
      seen.add("refused");
    }
    return seen;
  }

  private static final String LATE =
      "SELECT sipHash64(number + throwIf(number = 590000, 'late')) FROM numbers(600000)";

  @Test
  void theClientForPythonReadsAnErrorBehindRows() {
    assertThat(
            ConnectPeer.run(
                    ours.address().getPort(),
                    """
                    for compress in (False, 'gzip', 'zstd'):
                        for progress in (0, 1):
                            own = clickhouse_connect.get_client(host='127.0.0.1', port=int(sys.argv[1]), compress=compress)
                            try:
                                own.query("%s", settings={'send_progress_in_http_headers': progress})
                            except Exception as e:
                                print('Code: 395' in str(e) and ': late.' in str(e) or e)
                    """
                        .formatted(LATE))
                .lines())
        .hasSize(6)
        .containsOnly("True");
  }

  @Test
  void theClientForNodeReadsAnErrorBehindRowsOrProgress() {
    assertThat(NpmClientPeer.errors(ours.address(), LATE).lines())
        .hasSize(4)
        .allSatisfy(line -> assertThat(line).matches("395 .*: late"));
    assertThat(
            NpmClientPeer.errors(
                    ours.address(), "SELECT count() FROM (" + LATE + ") WHERE NOT ignore(*)")
                .lines())
        .hasSize(4)
        .allSatisfy(line -> assertThat(line).matches("395 .*: late"));
  }
}
