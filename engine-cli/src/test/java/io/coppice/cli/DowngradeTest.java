package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.base.time.SimTime;
import io.coppice.cli.admin.RemoteServer;
import io.coppice.cli.server.LocalCluster;
import io.coppice.coordination.Ensemble;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The last recorded release opens what this code has written and closed. The test builds that
 * release from git's history, and runs the scripts of the upgrade tests in the other direction.
 */
@Tag("slow")
@Timeout(900)
class DowngradeTest {
  @TempDir static Path logs;
  @TempDir Path directory;

  @BeforeAll
  static void buildTheRelease() throws Exception {
    Release.LAST.build();
  }

  /** The command {@code coppice} of the release. */
  private ProcessBuilder old(Object... arguments) {
    return Release.LAST.of(current(arguments));
  }

  private ProcessBuilder current(Object... arguments) {
    return Cli.process(directory, arguments).directory(directory.toFile());
  }

  private static String output(ProcessBuilder command) throws IOException, InterruptedException {
    Path errors = logs.resolve("errors");
    Process process = command.redirectError(errors.toFile()).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = process.waitFor();
    assertThat(status).as("%s%n%s%s", command.command(), output, Files.readString(errors)).isZero();
    return output;
  }

  @Test
  void theReleaseReadsAndChangesADirectoryAndRestoresItsBackup() throws Exception {
    Path make = Release.LAST.recorded("engine-query", "make.sql");
    output(current("local", "--path", "data", "--queries-file", make));

    Path questions = make.resolveSibling("questions.sql");
    String answers = output(old("local", "--path", "data", "--queries-file", questions));
    assertThat(withoutUuid(answers))
        .isEqualTo(withoutUuid(Files.readString(make.resolveSibling("answers.tsv"))));
    String restore =
        "RESTORE TABLE shop.versions AS shop.again FROM File('backup'); SELECT s FROM shop.again"
            + " FINAL ORDER BY k";
    assertThat(output(old("local", "--path", "data", "-q", restore)))
        .endsWith("RESTORED\nnew\nonly\n");

    String again =
        "SELECT (SELECT sum(cents) FROM shop.takings), (SELECT count() FROM shop.again FINAL)";
    assertThat(output(current("local", "--path", "data", "-q", again)))
        .as("after a second upgrade")
        .isEqualTo("22\t2\n");
  }

  /** The table {@code kept} closes with a patch, because it has an unfinished mutation. */
  private static void writeSmallChanges(Engine engine, SimTime time) throws IOException {
    Session session = new Session(engine);
    for (String table : List.of("settled", "kept")) {
      for (String sql :
          List.of(
              "CREATE TABLE %s (k Int32, v Int64) ORDER BY k SETTINGS min_bytes_for_wide_part = 0",
              "INSERT INTO %s SELECT number, 0 FROM numbers(1000)",
              "UPDATE %s SET v = 1 WHERE k = 1")) {
        session.update(sql.formatted(table));
      }
      time.advance(Duration.ofMinutes(1));
      try (BackgroundTask applying = engine.table(table).storage().nextWork().orElseThrow()) {
        session.update("UPDATE %s SET v = 10 WHERE k = 2".formatted(table));
        while (applying.advance()) {
          time.advance(Duration.ofMillis(1));
        }
      }
      for (String sql :
          List.of(
              "INSERT INTO %s VALUES (1000, 100)",
              "BEGIN",
              "UPDATE %s SET v = v + 1000 WHERE k IN (2, 1000)",
              "INSERT INTO %s VALUES (1001, 0)",
              "COMMIT",
              "DELETE FROM %s WHERE k = 3")) {
        session.update(sql.formatted(table));
      }
    }
    session.update("ALTER TABLE kept DELETE WHERE v < 0 SETTINGS mutations_sync = 0");
  }

  private Engine openData(SimTime time) {
    return Engine.open(
        EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0).withTime(time));
  }

  @ParameterizedTest
  @Tag("peer")
  @ValueSource(booleans = {false, true})
  void theReleaseAndClickHouseReadSmallChangesAfterACleanStop(boolean byClickHouse)
      throws Exception {
    SimTime time = new SimTime(System.currentTimeMillis());
    try (Engine engine = openData(time)) {
      writeSmallChanges(engine, time);
    }
    List<String> statements = new ArrayList<>();
    for (String table : List.of("settled", "kept")) {
      String sums = "SELECT count(), sum(v) FROM " + table;
      statements.addAll(List.of(sums, "OPTIMIZE TABLE " + table + " FINAL", sums));
    }
    StringBuilder answers = new StringBuilder();
    if (byClickHouse) {
      try (ChdbPeer peer = ChdbPeer.start(directory.resolve("data"))) {
        for (String sql : statements) {
          answers.append(peer.text(sql)).append(sql.startsWith("SELECT") ? "\n" : "");
        }
      }
    } else {
      answers.append(output(old("local", "--path", "data", "-q", String.join("; ", statements))));
    }
    assertThat(answers).hasToString("1001\t2111\n".repeat(4));
  }

  @Test
  void theReleaseRefusesADirectoryWithARedoLog() throws Exception {
    SimTime time = new SimTime(System.currentTimeMillis());
    try (Engine engine = openData(time)) {
      writeSmallChanges(engine, time);
      // The copy is what a kill would leave.
      output(new ProcessBuilder("cp", "-r", "data", "killed").directory(directory.toFile()));
    }
    Object[] sums = {"local", "--path", "killed", "-q", "SELECT count(), sum(v) FROM settled"};
    Process refusing = old(sums).redirectErrorStream(true).start();
    refusing.getOutputStream().close();
    assertThat(new String(refusing.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("open_and_close_with_coppice_1.1_first");
    assertThat(refusing.waitFor()).isNotZero();
    assertThat(output(current(sums))).isEqualTo("1001\t2111\n");
    assertThat(output(old(sums))).isEqualTo("1001\t2111\n");
  }

  @Test
  void aReleaseWithoutSharedTablesCannotJoinOne() throws Exception {
    Release.R60FA973E.build();
    String create = "CREATE TABLE t (k UInt32) ENGINE = ReplicatedMergeTree('/t', '%s') ORDER BY k";
    ObjectDisk objects =
        new ObjectDisk(
            new LocalDisk(Files.createDirectory(directory.resolve("names"))),
            new SimObjectStore(1),
            "",
            new Random(1));
    try (Keeper keeper = Keeper.start(directory.resolve("keeper"));
        Ensemble zookeeper = keeper.connect()) {
      try (Engine engine =
          Engine.open(
              EngineConfig.at(directory.resolve("new"))
                  .withReplication(ReplicationConfig.of(zookeeper))
                  .withStorage(StorageConfig.NONE.withDisk(DiskConfig.of("s3", objects))))) {
        engine.createTable(create.formatted("new") + " SETTINGS disk = 's3', shared_storage = 1");
      }
      Map<String, Long> before = SharedReadPeerTest.znodes(zookeeper.session(), "/t");
      Process joining =
          Release.R60FA973E
              .of(
                  current(
                      "local",
                      "--zookeeper",
                      "127.0.0.1:" + keeper.port(),
                      "-q",
                      create.formatted("old")))
              .redirectErrorStream(true)
              .start();
      assertThat(new String(joining.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .contains("metadata in ZooKeeper");
      assertThat(joining.waitFor()).isNotZero();
      assertThat(SharedReadPeerTest.znodes(zookeeper.session(), "/t")).isEqualTo(before);
    }
  }

  /** There are more parts than {@code max_suspicious_broken_parts} allows to be broken. */
  @Test
  @Tag("peer")
  void ba281d02FetchesThePackedPartsOfASharedTableAgain() throws Exception {
    Release.BA281D02.build();
    String create =
        "CREATE TABLE t (k UInt32, s String) ENGINE = ReplicatedMergeTree('/t', '%s') PARTITION BY"
            + " k % 12 ORDER BY k SETTINGS disk = 's3', shared_storage = 1,"
            + " max_suspicious_broken_parts = 2; ";
    String insert =
        "INSERT INTO t SELECT number, hex(SHA256(toString(number))) FROM numbers(6000); ";
    String totals = "SYSTEM SYNC REPLICA t; SELECT count(), uniqExact(s) FROM t; ";
    Path keys = Files.write(directory.resolve("keys"), List.of(MinioPeer.KEY, MinioPeer.SECRET));
    try (MinioPeer minio = MinioPeer.start(directory);
        Keeper keeper = Keeper.start(directory.resolve("keeper"))) {
      BiFunction<String, String, ProcessBuilder> replica =
          (name, sql) ->
              current(
                  "local",
                  "--path",
                  name,
                  "--zookeeper",
                  "127.0.0.1:" + keeper.port(),
                  "--s3-endpoint",
                  minio.url("data"),
                  "--s3-keys-file",
                  keys,
                  "-q",
                  sql.replace("%s", name));
      output(replica.apply("first", create + insert + "ALTER TABLE t DETACH PARTITION 0"));
      assertThat(output(replica.apply("second", create + totals))).isEqualTo("5500\t5500\n");

      String broken =
          "SELECT count() FROM system.detached_parts WHERE reason = 'broken-on-start'; ";
      String afterDowngrade = totals + broken + "ALTER TABLE t ATTACH PARTITION 0; " + totals;
      assertThat(output(Release.BA281D02.of(replica.apply("second", afterDowngrade))))
          .isEqualTo("5500\t5500\n11\n6000\t6000\n");
      assertThat(output(replica.apply("second", totals)))
          .as("after a second upgrade")
          .isEqualTo("6000\t6000\n");
    }
  }

  private static String withoutUuid(String answers) {
    return answers.replaceFirst("\\.inner_id\\..*", ".inner_id");
  }

  @Test
  void theReleaseContinuesAClusterWithItsKeeperSpoolAndBackups() throws Exception {
    Path data = directory.resolve("cluster");
    try (LocalCluster cluster = new LocalCluster(data, 2, 2, 0, 0)) {
      RemoteServer first = new RemoteServer(cluster.servers().get(0).addresses().get(0), "default");
      for (String sql : Files.readAllLines(Release.LAST.recorded("make.sql"))) {
        first.send("", sql);
      }
    }

    Process cluster =
        old("cluster", "--path", data, "--http-port", 0, "--tcp-port", 0)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader lines = cluster.inputReader(StandardCharsets.UTF_8)) {
      String address =
          lines
              .lines()
              .filter(line -> line.contains("HTTP at"))
              .findFirst()
              .orElseThrow()
              .replaceAll(".*HTTP at |,.*", "");
      ReleasedClusterTest.requireThatItContinues(Release.LAST, URI.create(address));
    } finally {
      cluster.destroy();
      cluster.waitFor();
    }
  }
}
