package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.time.TimeSource;
import io.coppice.cli.server.LocalCluster;
import io.coppice.engine.Table;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.status.FindingKind;
import io.coppice.query.status.ServerStatus;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each kind of finding has a metric, a row in the manual and a failing exit status. */
class FindingKindsTest {
  private static final Path MANUAL =
      Path.of(System.getProperty("coppice.root", ".."), "docs/operations/monitoring.md");
  private static final String PLAIN = " (k UInt8) ENGINE = MergeTree ORDER BY k";

  @TempDir Path directory;

  private CoppiceServer server() {
    return new CoppiceServer(
        ServerConfig.NONE
            .with("path", directory.resolve("data"))
            .with("http_port", 0)
            .with("interserver_http_port", 0)
            .with("durability", "fast"));
  }

  private static void sql(CoppiceServer server, String... statements) throws IOException {
    Session session = new Session(server.engine());
    session.update(
        "SET distributed_ddl_output_mode = 'throw_only_active', allow_drop_detached = 1");
    for (String statement : statements) {
      session.update(statement);
    }
  }

  private static String metrics(CoppiceServer server) throws IOException {
    try (InputStream in = server.addresses().get(0).resolve("metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static String series(FindingKind kind, String severity) {
    return "coppice_findings{kind=\"%s\",severity=\"%s\"} ".formatted(kind.label(), severity);
  }

  /** Waits for a state that background work brings about. */
  private static void await(CoppiceServer server, FindingKind kind, boolean found) {
    for (int i = 0; i < 1200; i++) {
      if (ServerStatus.findings(server.engine()).get(kind).isEmpty() != found) {
        return;
      }
      TimeSource.system().pause(Duration.ofMillis(50));
    }
  }

  private static void assertError(CoppiceServer server, FindingKind kind, String problem)
      throws IOException {
    await(server, kind, true);
    assertThat(metrics(server)).contains(series(kind, "error") + "1\n");
    Cli.Result status = Cli.run("status", "--url", server.addresses().get(0));
    assertThat(status.text()).contains(problem);
    assertThat(status.status()).isEqualTo(2);
  }

  private static void assertWell(CoppiceServer server) throws IOException {
    ServerStatus.KINDS.forEach(kind -> await(server, kind, false));
    assertThat(metrics(server).lines().filter(line -> line.startsWith("coppice_findings")))
        .allMatch(line -> line.endsWith(" 0"));
    Cli.Result status = Cli.run("status", "--url", server.addresses().get(0));
    assertThat(status.status()).as(status.text()).isZero();
  }

  @Test
  void eachKindHasAMetricAndARowThatGivesItsSeverity() throws IOException {
    List<MatchResult> rows =
        Pattern.compile("(?m)^\\| `([a-z_]+)` \\|[^|\n]+\\|([^|\n]*)\\|([^|\n]*)\\|$")
            .matcher(Files.readString(MANUAL))
            .results()
            .toList();
    assertThat(rows.stream().map(row -> row.group(1)))
        .containsExactlyInAnyOrderElementsOf(
            ServerStatus.KINDS.stream().map(FindingKind::label).toList());
    assertThat(rows).noneMatch(row -> (row.group(2) + row.group(3)).isBlank());
    try (CoppiceServer server = server()) {
      String metrics = metrics(server);
      for (FindingKind kind : ServerStatus.KINDS) {
        assertThat(metrics)
            .contains(series(kind, "warning") + "0\n", series(kind, "error") + "0\n");
      }
    }
  }

  @Test
  void tablesThatRefuseInsertsOrHaveLostThem() throws IOException {
    try (CoppiceServer server = server()) {
      sql(
          server,
          "CREATE TABLE t" + PLAIN + " SETTINGS parts_to_throw_insert = 1",
          "INSERT INTO t VALUES (1)");
      assertError(server, FindingKind.REFUSED_INSERTS, "parts_to_throw_insert = 1");

      sql(
          server,
          "INSERT INTO t SETTINGS async_insert = 1, wait_for_async_insert = 0 VALUES (2), (3)",
          "SYSTEM FLUSH ASYNC INSERT QUEUE",
          "ALTER TABLE t RESET SETTING parts_to_throw_insert");
      assertError(server, FindingKind.LOST_ASYNC_INSERTS, "default.t has lost 2 rows");
      sql(server, "SYSTEM ACKNOWLEDGE LOST ROWS default.t");
      assertWell(server);

      sql(
          server,
          "CREATE TABLE target" + PLAIN,
          "CREATE MATERIALIZED VIEW v TO target AS SELECT k FROM t",
          "DETACH TABLE target");
      assertError(server, FindingKind.REFUSED_INSERTS, "default.v refuses inserts");
      sql(server, "ATTACH TABLE target", "ALTER TABLE t DETACH PARTITION ALL");
      assertWell(server);
    }
  }

  /** Regression: the statement that the finding advises failed once the table had another name. */
  @Test
  void lostInsertsAreAcknowledgedByTheNameInTheirFinding() throws IOException {
    try (CoppiceServer server = server()) {
      sql(
          server,
          "CREATE TABLE t" + PLAIN + " SETTINGS parts_to_throw_insert = 1",
          "INSERT INTO t VALUES (1)",
          "INSERT INTO t SETTINGS async_insert = 1, wait_for_async_insert = 0 VALUES (2)",
          "SYSTEM FLUSH ASYNC INSERT QUEUE",
          "ALTER TABLE t RESET SETTING parts_to_throw_insert",
          "RENAME TABLE t TO u");
      assertError(server, FindingKind.LOST_ASYNC_INSERTS, "default.t has lost 1 row");
      sql(server, "SYSTEM ACKNOWLEDGE LOST ROWS t");
      assertWell(server);
    }
  }

  /** Regression: every insert into the source failed, and nothing was reported. */
  @Test
  @Tag("extended")
  void aViewThatLacksATableOrARight() throws IOException {
    try (CoppiceServer server = server()) {
      sql(
          server,
          "CREATE TABLE t" + PLAIN,
          "CREATE TABLE target" + PLAIN,
          "CREATE TABLE known" + PLAIN,
          "CREATE USER owner",
          "GRANT SELECT, INSERT ON default.* TO owner",
          "CREATE MATERIALIZED VIEW v TO target DEFINER = owner SQL SECURITY DEFINER AS WITH few AS (SELECT number FROM system.numbers LIMIT 3) SELECT k FROM t WHERE k IN known OR k IN few",
          "INSERT INTO t VALUES (1)");
      assertWell(server);
      for (String change :
          List.of(
              "DETACH TABLE known; ATTACH TABLE known",
              "REVOKE SELECT ON known FROM owner; GRANT SELECT ON known TO owner",
              "REVOKE SELECT ON t FROM owner; GRANT SELECT ON t TO owner",
              "REVOKE INSERT ON target FROM owner; GRANT INSERT ON target TO owner")) {
        String[] steps = change.split("; ", -1);
        sql(server, steps[0]);
        assertThatThrownBy(() -> sql(server, "INSERT INTO t VALUES (1)"), change)
            .hasMessageContaining("default.v");
        assertError(server, FindingKind.REFUSED_INSERTS, "default.v refuses inserts");
        sql(server, steps[1]);
        assertWell(server);
      }
    }
  }

  /** Regression: the health check knew only the replicas that run. */
  @ParameterizedTest
  @EnumSource(names = {"REFUSED_INSERTS", "UNAVAILABLE_TABLES"})
  void aReplicaThatDoesNotRunFailsTheHealthCheck(FindingKind kind) throws IOException {
    try (CoppiceServer server = server()) {
      sql(server, "CREATE TABLE t" + PLAIN);
      if (kind == FindingKind.UNAVAILABLE_TABLES) {
        AtomicFile.write(server.engine().table("t").directory(), SchemaHistory.FILE, new byte[1]);
      }
    }
    // The server has no ZooKeeper.
    Path file = directory.resolve("data/metadata/default/t.sql");
    Files.writeString(
        file, Files.readString(file).replace("MergeTree", "ReplicatedMergeTree('/t', 'a')"));
    try (CoppiceServer server = server()) {
      assertError(server, kind, "Table default.t ");
      assertThat(metrics(server)).contains("ClickHouseMetrics_ReadonlyReplica 1\n");
      assertThat(server.addresses().get(0).resolve("replicas_status").toURL().openConnection())
          .isInstanceOfSatisfying(
              HttpURLConnection.class, page -> assertThat(page.getHeaderField(0)).contains("503"));
    }
  }

  @Test
  void aProducerWhosePositionIsUnknown() throws IOException {
    try (CoppiceServer server = server()) {
      sql(
          server,
          "CREATE TABLE t" + PLAIN,
          "CREATE TABLE fresh" + PLAIN,
          "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (1), (2)",
          "INSERT INTO fresh VALUES (1)",
          "EXCHANGE TABLES t AND fresh");
      assertError(server, FindingKind.UNKNOWN_PRODUCERS, "default.t does not know the positions");
      sql(server, "SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t");
      assertWell(server);
    }
  }

  @Test
  void aRefreshThatFails() throws IOException {
    try (CoppiceServer server = server()) {
      sql(
          server,
          "CREATE TABLE t" + PLAIN,
          "CREATE MATERIALIZED VIEW v REFRESH AFTER 1 YEAR SETTINGS refresh_retries = 0 APPEND TO t AS SELECT throwIf(number = 0) AS k FROM numbers(1)");
      await(server, FindingKind.FAILING_REFRESHES, true);

      assertThat(metrics(server))
          .contains(series(FindingKind.FAILING_REFRESHES, "warning") + "1\n");
      assertThat(Cli.run("status", "--url", server.addresses().get(0)).status()).isOne();
    }
  }

  @Test
  void aPartThatWasBrokenAtTheStart() throws IOException {
    try (CoppiceServer server = server()) {
      sql(server, "CREATE TABLE t" + PLAIN, "INSERT INTO t VALUES (1)");
      server.engine().table("t").directory().delete("all_1_1_0/data.bin");
    }
    try (CoppiceServer server = server()) {
      assertError(server, FindingKind.SET_ASIDE_PARTS, "detached/broken-on-start_all_1_1_0");
      sql(server, "ALTER TABLE t DROP DETACHED PART 'broken-on-start_all_1_1_0'");
      assertWell(server);
    }
  }

  @Test
  @Tag("slow")
  void lostPartsAndTablesThatWereSetAside() throws IOException {
    try (LocalCluster cluster = new LocalCluster(directory, 1, 2, 0, 0)) {
      CoppiceServer a = cluster.servers().get(0);
      CoppiceServer b = cluster.servers().get(1);
      sql(
          a,
          "CREATE DATABASE r ON CLUSTER local ENGINE = Replicated SETTINGS logs_to_keep = 1",
          "CREATE TABLE r.plain" + PLAIN,
          "CREATE TABLE r.t (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k",
          "SYSTEM STOP FETCHES r.t");
      sql(b, "INSERT INTO r.t VALUES (1)", "INSERT INTO r.plain VALUES (1)");
      Table table = b.engine().table("r.t");
      table.directory().deleteRecursively("all_0_0_0");
      sql(b, "CHECK TABLE r.t");
      sql(a, "SYSTEM START FETCHES r.t");

      assertError(a, FindingKind.LOST_PARTS, "Table r.t has lost 1 part that no replica had");
      assertError(b, FindingKind.LOST_PARTS, "SYSTEM ACKNOWLEDGE LOST ROWS r.t");
      sql(a, "SYSTEM ACKNOWLEDGE LOST ROWS");
      sql(b, "SYSTEM RESTART REPLICA r.t", "SYSTEM SYNC REPLICA r.t");
      assertWell(b);

      sql(b, "DETACH DATABASE r");
      await(a, FindingKind.INACTIVE_REPLICAS, true);
      assertThat(metrics(a)).contains(series(FindingKind.INACTIVE_REPLICAS, "warning") + "1\n");
      for (String column : List.of("x", "y", "z")) {
        sql(a, "ALTER TABLE r.plain ADD COLUMN " + column + " UInt8");
      }
      sql(b, "ATTACH DATABASE r", "SYSTEM SYNC DATABASE REPLICA r");
      assertError(b, FindingKind.SET_ASIDE_TABLES, "Table r_broken_tables.plain_");
      sql(b, "DROP DATABASE r_broken_tables");
      assertWell(b);

      ClusterDdl.stop(b.engine());
      assertError(b, FindingKind.STUCK_DATABASES, "The replica of database r is stuck");
      assertThat(b.addresses().get(0).resolve("replicas_status").toURL().openConnection())
          .isInstanceOfSatisfying(
              HttpURLConnection.class, page -> assertThat(page.getHeaderField(0)).contains("503"));
    }
  }

  @Test
  void aRestoreWhoseRecordIsOfALaterRelease() throws IOException {
    server().close();
    Files.writeString(directory.resolve("data/unfinished_restores.txt"), "version: 2\n");
    try (CoppiceServer server = server()) {
      assertError(server, FindingKind.UNFINISHED_RESTORES, "cannot be read");
      assertThatThrownBy(
              () ->
                  server.addresses().get(0).resolve("replicas_status").toURL().openStream().close())
          .hasMessageContaining("503");
      sql(server, "SYSTEM ABANDON RESTORE");
      assertWell(server);
    }
  }
}
