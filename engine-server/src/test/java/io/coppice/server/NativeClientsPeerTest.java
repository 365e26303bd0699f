package io.coppice.server;

import static io.coppice.fixtures.peer.NativeClientPeers.python;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.NativeClientPeers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real clients of the native port, with their default options. */
@Tag("peer")
@Timeout(600)
class NativeClientsPeerTest {
  private static final String COLUMNS =
      "(k UInt64, s String, n Nullable(Int32), a Array(String), d Date, t DateTime,"
          + " m Decimal(9, 2), e Enum8('x' = 1, 'y' = 2), f Float64 DEFAULT k / 2)";
  private static final String ROWS =
      """
      1\ttab\\there\t\\N\t['a','ü']\t2024-02-29\t2024-02-29 23:59:59\t-1.25\tx\t0.5
      18446744073709551615\t\t-7\t[]\t2100-01-01\t2001-01-01 00:00:00\t9999999.99\ty\t-inf
      """;

  @TempDir Path directory;
  private CoppiceServer server;
  private Client http;
  private int port;

  @BeforeEach
  void start() throws IOException {
    server = NativeSql.start(directory, "");
    port = NativeSql.port(server);
    http = new Client(server.addresses().get(0));
    http.sql("CREATE TABLE t " + COLUMNS + " ENGINE = MergeTree ORDER BY k");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private String client(String input, String... arguments) throws IOException {
    Path file = Files.writeString(directory.resolve("input"), input);
    return NativeClientPeers.clickHouseClient(port, file, arguments);
  }

  @Test
  void clickHouseClientInsertsSelectsAndGoesOnAfterAnError() throws IOException {
    client(ROWS, "-q", "INSERT INTO t FORMAT TSV");
    assertThat(client("", "-q", "SELECT * FROM t ORDER BY k")).isEqualTo(ROWS);
    assertThat(http.sql("SELECT * FROM t ORDER BY k")).isEqualTo(ROWS);
    assertThatThrownBy(
            () ->
                client(
                    """
                    CREATE DATABASE other;
                    USE other;
                    CREATE TABLE u (k UInt8, l LowCardinality(String)) ENGINE = MergeTree ORDER BY k;
                    SELECT absent FROM u;
                    INSERT INTO u VALUES (1, 'one'), (1 + 1, 'two');
                    SELECT * FROM u FORMAT CSV;
                    SHOW TABLES;
                    """,
                    "-n",
                    "--ignore-error"))
        .hasMessageContainingAll("status 47", "Code: 47", "1,\"one\"\n2,\"two\"\nu\n");
    assertThat(
            client(
                "1\n5\n",
                "--compression=0",
                "--max_threads=1",
                "--totals_auto_threshold=0.5",
                "--compile=0",
                "-q",
                "SELECT s FROM t WHERE k IN _data",
                "--external",
                "--file=-",
                "--types=UInt64"))
        .isEqualTo("tab\\there\n");
    String many =
        IntStream.range(0, 1_500_000).mapToObj(i -> i + "\n").collect(Collectors.joining());
    client(many, "-q", "INSERT INTO t (k) FORMAT TSV");
    assertThat(client("", "-q", "SELECT k FROM t WHERE s = '' AND f * 2 = k ORDER BY k"))
        .isEqualTo(many);
    assertThatThrownBy(() -> client("", "--password=wrong", "-q", "SELECT 1"))
        .hasMessageContaining("Code: 516");
  }

  @Test
  void thePythonDriverGetsTheTotalsAsALastRow() {
    String script =
        "print(client.execute('SELECT number + 1 AS k, count() FROM numbers(2) GROUP BY k WITH"
            + " TOTALS'))";
    assertThat(python(port, script).strip()).isEqualTo("[(1, 1), (2, 1), (0, 2)]");
  }

  @Test
  void thePythonDriverCopiesRowsStreamsAndCancels() {
    http.sql("INSERT INTO t FORMAT TSV\n" + ROWS);
    assertThat(
            python(
                port,
                """
                client.execute('CREATE TABLE copy AS t')
                print(client.execute('INSERT INTO copy VALUES', client.execute('SELECT * FROM t')))
                print(client.execute('SELECT k, n FROM t WHERE s = %(s)s', {'s': 'tab\\there'},
                                     with_column_types=True))
                print(sum(1 for _ in client.execute_iter('SELECT * FROM numbers(250000)',
                                                         settings={'max_block_size': 1000})))
                print(client.execute('SELECT sum(x) FROM given', external_tables=[
                    {'name': 'given', 'structure': [('x', 'Int32')], 'data': [{'x': 1}, {'x': 2}]}]))
                progress = client.execute_with_progress('SELECT count() FROM system.numbers')
                print(next(progress)[0] > 0)
                client.cancel()
                client.execute("INSERT INTO t (k) VALUES (3)")
                try:
                    client.execute('INSERT INTO absent VALUES', [(1,)])
                except clickhouse_driver.errors.ServerException as e:
                    print(e.code)
                print(client.execute('SELECT f FROM t WHERE k = 3'))
                """))
        .isEqualTo(
            """
            2
            ([(1, None)], [('k', 'UInt64'), ('n', 'Nullable(Int32)')])
            250000
            [(3,)]
            True
            60
            [(1.5,)]
            """);
    assertThat(http.sql("SELECT * FROM copy ORDER BY k")).isEqualTo(ROWS);
  }

  @Test
  void remoteOfTheModernEngineInsertsAndSelects() {
    String remote = "remote('127.0.0.1:" + port + "', default.t)";
    try (ChdbPeer peer = ChdbPeer.start()) {
      peer.run("INSERT INTO FUNCTION " + remote + " FORMAT TSV\n" + ROWS);
      assertThat(http.sql("SELECT * FROM t ORDER BY k")).isEqualTo(ROWS);
      assertThat(peer.text("SELECT * FROM " + remote + " ORDER BY k")).isEqualTo(ROWS.strip());
      assertThat(
              peer.text(
                  "SELECT e, count(), sum(m) FROM "
                      + remote
                      + " WHERE k GLOBAL IN (SELECT number FROM numbers(5)) AND d >"
                      + " toDate('2020-01-01') GROUP BY e"))
          .isEqualTo("x\t1\t-1.25");
      peer.run("CREATE TABLE sparse (k UInt64, s String) ENGINE = MergeTree ORDER BY k");
      peer.run("INSERT INTO sparse SELECT number, if(number = 77, 's', '') FROM numbers(2, 5000)");
      peer.run(
          "INSERT INTO FUNCTION "
              + remote
              + " (k, s) SELECT k, s FROM sparse ARRAY JOIN [1, 2] AS x");
      assertThat(http.sql("SELECT count(), sumIf(k, s = 's') FROM t")).isEqualTo("10002\t154\n");
    }
  }

  /** Regression: the port was silent while no rows were read. */
  @Test
  void aStatementThatReadsNoRowsOutlastsTheClientsTimeout() {
    try (ChdbPeer peer = ChdbPeer.start()) {
      String remote = "remote('127.0.0.1:" + port + "', numbers(1))";
      assertThat(peer.text("SELECT sleep(3) FROM " + remote + " SETTINGS receive_timeout = 2"))
          .isEqualTo("0");
    }
  }

  @Test
  void thePythonDriverGetsExtremesTheTotalToReadLogsAndAnOldRevision() {
    assertThat(
            NativeClientPeers.python(
                    port,
                    """
                    import logging
                    print(client.execute('SELECT number FROM numbers(3)', settings={'extremes': 1}))
                    client.execute('SELECT * FROM numbers(20)')
                    print(client.last_query.progress.total_rows)
                    lines = []
                    class Keep(logging.Handler):
                        def emit(self, record): lines.append(record.getMessage())
                    logging.getLogger('clickhouse_driver.log').addHandler(Keep())
                    logging.getLogger('clickhouse_driver.log').setLevel('INFO')
                    client.execute('SELECT 1', settings={'send_logs_level': 'debug'})
                    client.execute('INSERT INTO t (k) VALUES', [(1,)], settings={'send_logs_level': 'trace'})
                    print([any(text in line for line in lines) for text in ('SELECT 1', 'Read 1 rows', 'INSERT INTO t')])
                    clickhouse_driver.defines.CLIENT_REVISION = 54032
                    old = clickhouse_driver.Client('127.0.0.1', port=int(sys.argv[1]))
                    old.execute('INSERT INTO t (k) VALUES', [(2,)])
                    print(old.execute("SELECT [toLowCardinality('a')], toLowCardinality(toString(max(k))), toDateTime(0, 'Asia/Tokyo') FROM t", with_column_types=True)[1][2][1], old.execute('SELECT toLowCardinality(toString(max(k))) FROM t'))
                    """)
                .lines())
        .containsExactly(
            "[(0,), (1,), (2,), (0,), (2,)]", "20", "[True, True, True]", "DateTime [('2',)]");
  }
}
