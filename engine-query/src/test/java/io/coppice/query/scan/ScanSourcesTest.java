package io.coppice.query.scan;

import static io.coppice.query.scan.ScanFixture.sorted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Appender;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.statement.BackupLocation;
import io.coppice.query.ClusterDdl;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plans of replicated tables, of backups, and of directories that ClickHouse has open. */
class ScanSourcesTest {
  @TempDir Path directory;

  private static List<String> rows(ScanFixture db, TableScan scan) throws IOException {
    try (ScanPlan plan = scan.splitBytes(1000).plan()) {
      return sorted(db.rowsOfCopies(plan));
    }
  }

  private ScanFixture host(String name, Ensemble ensemble) {
    Cluster cluster =
        Cluster.of(
            "two",
            Cluster.Shard.of(Cluster.Replica.at("a", 9000)),
            Cluster.Shard.of(Cluster.Replica.at("b", 9000)));
    ScanFixture db =
        new ScanFixture(
            EngineConfig.at(directory.resolve(name))
                .withClusters(cluster)
                .withReplication(
                    ReplicationConfig.of(ensemble)
                        .withMacro("shard", name)
                        .withMacro("replica", name)));
    ClusterDdl.start(db.engine, DdlConfig.of(name, 9000));
    return db;
  }

  @Test
  @Tag("extended")
  void aReplicaItsDirectoryAndItsShardOfAClusterBackupGiveTheRowsOfSelect() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
        Ensemble first = zookeeper.connect();
        Ensemble second = zookeeper.connect();
        ScanFixture a = host("a", first);
        ScanFixture b = host("b", second)) {
      a.run(
          "CREATE TABLE t ON CLUSTER two (k UInt32, v UInt32) ENGINE = ReplicatedMergeTree ORDER BY k SETTINGS index_granularity = 50",
          "INSERT INTO t SELECT number, 1 FROM numbers(500)");
      for (int time = 0; time < 2; time++) { // an appender's equal batches all count
        try (Appender rows = b.engine.table("t").appender()) {
          rows.append(7, 7);
        }
      }
      a.run(
          "DELETE FROM t WHERE k % 3 = 0",
          "SYSTEM STOP MERGES t",
          "ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0",
          "SYSTEM SYNC REPLICA t LIGHTWEIGHT");
      Path backup = directory.resolve("backup");
      a.run("BACKUP TABLE t ON CLUSTER two TO File('" + backup + "')");

      List<String> expected = sorted(a.run("SELECT * FROM t"));
      assertThat(expected).hasSize(333);
      assertThat(rows(a, a.engine.table("t").newScan())).isEqualTo(expected);
      assertThat(rows(a, ScanCatalog.ofDirectory(directory.resolve("a")).newScan("default", "t")))
          .isEqualTo(expected);
      BackupLocation location = BackupLocation.file(backup.toString());
      assertThat(rows(a, ScanCatalog.ofBackup(location, 1).newScan("default", "t")))
          .isEqualTo(expected);
      assertThat(rows(a, ScanCatalog.ofBackup(location, 2).newScan("default", "t")))
          .containsExactly("7|7", "7|7");
      assertThatThrownBy(() -> ScanCatalog.ofBackup(backup).databases())
          .hasMessageContaining("say which one to read");
    }
  }

  @Test
  void theDirectoryOfAReplicaGivesWholeTransactions() throws IOException {
    SimKeeper keeper = new SimKeeper(TimeSource.system());
    SimPartTransport transport = new SimPartTransport(TimeSource.system(), new Random(1));
    try (TestReplica a =
            new TestReplica(
                "a", EngineConfig.at(directory.resolve("a")), keeper.connect(), transport);
        TestReplica b =
            new TestReplica(
                "b", EngineConfig.at(directory.resolve("b")), keeper.connect(), transport)) {
      String create =
          "CREATE TABLE %1$s (x Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') ORDER BY x";
      a.run(create.formatted("t"), create.formatted("u"), "INSERT INTO t VALUES (1)");
      b.run(create.formatted("t"), create.formatted("u"));
      b.run("SYSTEM SYNC REPLICA t", "SYSTEM STOP FETCHES u");
      a.run("BEGIN", "INSERT INTO t VALUES (2)", "INSERT INTO u VALUES (2)", "COMMIT");
      b.awaits("SELECT count() FROM system.parts WHERE table = 't'", "2");
      ScanCatalog catalog = ScanCatalog.ofDirectory(directory.resolve("b"));
      assertThat(rowCount(catalog.newScan("default", "t"))).isOne();
      assertThat(rowCount(b.engine.table("t").newScan())).isOne();
      b.run("DETACH TABLE u", "SYSTEM SYNC REPLICA t");
      assertThat(rowCount(catalog.newScan("default", "t"))).isEqualTo(2);
      a.run("SYSTEM STOP REPLICATED SENDS");
      b.run("ATTACH TABLE u");
      assertThatThrownBy(() -> rowCount(catalog.newScan("default", "u")))
          .hasMessageContaining("is catching up");
    }
  }

  @Test
  @Tag("extended")
  void theDirectoryOfAReplicaRefusesWhatItCannotTell() throws IOException {
    SimKeeper keeper = new SimKeeper(TimeSource.system());
    SimPartTransport transport = new SimPartTransport(TimeSource.system(), new Random(1));
    Path ofB = directory.resolve("b");
    try (TestReplica a =
            new TestReplica(
                "a", EngineConfig.at(directory.resolve("a")), keeper.connect(), transport);
        TestReplica b = new TestReplica("b", EngineConfig.at(ofB), keeper.connect(), transport)) {
      String create =
          "CREATE TABLE %1$s (x Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') ORDER BY x";
      a.run(create.formatted("t"), create.formatted("u"));
      b.run(create.formatted("t"), create.formatted("u"), "DETACH TABLE u");
      a.run("BEGIN", "INSERT INTO t VALUES (2)", "INSERT INTO u VALUES (2)", "COMMIT");
      b.run("SYSTEM SYNC REPLICA t");
    }
    ScanCatalog catalog = ScanCatalog.ofDirectory(ofB);
    assertThat(rowCount(catalog.newScan("default", "t"))).isOne();
    assertThatThrownBy(() -> rowCount(catalog.newScan("default", "u")))
        .hasMessageContaining("is catching up");
    Files.write(ofB.resolve("coppice_transactions/tables.txt"), new byte[100]);
    assertThatThrownBy(() -> rowCount(catalog.newScan("default", "t")))
        .hasMessageContaining("is catching up");
  }

  private static long rowCount(TableScan scan) throws IOException {
    try (ScanPlan plan = scan.plan()) {
      return plan.exactRows().orElseThrow();
    }
  }

  @Test
  void aBackupWithAPendingMutationGivesTheRowsOfSelect() throws IOException {
    try (ScanFixture db = new ScanFixture(directory.resolve("data"), 1)) {
      Path backup = directory.resolve("backup");
      List<String> expected =
          db.run(
              "CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k",
              "INSERT INTO t VALUES (1, 1), (2, 2)",
              "SYSTEM STOP MERGES t",
              "ALTER TABLE t UPDATE v = 9 WHERE k = 1 SETTINGS mutations_sync = 0",
              "ALTER TABLE t ADD COLUMN w UInt32 DEFAULT k + 10",
              "BACKUP TABLE t TO File('" + backup + "')",
              "SELECT * FROM t ORDER BY k");
      assertThat(expected).containsExactly("1|1|11", "2|2|12");
      assertThat(rows(db, ScanCatalog.ofBackup(backup).newScan("default", "t")))
          .isEqualTo(expected);
    }
  }

  @Test
  @Tag("peer")
  void aPlanOutlivesTheMergesAndTheDropOfARunningClickHouse() throws IOException {
    Path theirs = directory.resolve("theirs");
    try (ChdbPeer peer = ChdbPeer.start(theirs);
        ScanFixture db = new ScanFixture(directory.resolve("ours"), 0)) {
      peer.run(
          "CREATE TABLE t (k UInt32, s String) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 50,"
              + " enable_block_number_column = 1, enable_block_offset_column = 1");
      peer.run("INSERT INTO t SELECT number, 'a' FROM numbers(500)");
      peer.run("INSERT INTO t SELECT number * 2, 'b' FROM numbers(500)");
      peer.run("DELETE FROM t WHERE k % 7 = 0");
      peer.run("UPDATE t SET s = 'c' WHERE k % 5 = 0");
      List<String> expected =
          sorted(peer.text("SELECT concat(toString(k), '|', s) FROM t FINAL").lines().toList());
      TableScan scan = ScanCatalog.ofDirectory(theirs).newScan("default", "t");
      try (ScanPlan plan = scan.finalRows(true).splitBytes(1000).plan()) {
        peer.run("OPTIMIZE TABLE t FINAL");
        peer.run("DROP TABLE t SYNC");
        assertThat(sorted(db.rowsOfCopies(plan))).isNotEmpty().isEqualTo(expected);
      }
    }
  }
}
