package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.engine.InsertResult;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Lineitem;
import io.coppice.fixtures.Money;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Parts that are built here reach a real 18.16.1. With -Dcoppice.scale=1 they are 6 million rows.
 */
@Tag("peer")
class BulkLoadPeerTest {
  private static final double SCALE =
      Double.parseDouble(System.getProperty("coppice.scale", "0.01"));

  @TempDir Path directory;

  private InsertResult load(Shard shard, Path file) throws IOException {
    return load(shard, file, false);
  }

  private InsertResult load(Shard shard, Path file, boolean reload) throws IOException {
    try (ReplicaLinks links =
            new ReplicaLinks(ServerConfig.NONE.with("zookeeper/hosts", shard.hosts()), 0);
        BulkLoad load =
            new BulkLoad(
                links.replication(),
                new BulkLoad.Target("/t", "loader", Optional.empty(), 1, Map.of()),
                Files.createTempDirectory(directory, "scratch"))) {
      return load.add(file, Optional.empty(), reload);
    }
  }

  private long serverMillis() throws IOException {
    return ProcessHandle.of(
            Long.parseLong(Files.readString(directory.resolve("server/node1/pid")).strip()))
        .orElseThrow()
        .info()
        .totalCpuDuration()
        .orElseThrow()
        .toMillis();
  }

  @Test
  void theServerHasTheRowsThatItsOwnInsertWouldGive() throws IOException {
    Path file = directory.resolve("lineitem.tsv");
    try (BufferAllocator allocator = new RootAllocator();
        ArrowBatches rows = Lineitem.open(SCALE, Money.DECIMAL, allocator, 65_536);
        OutputStream out = Files.newOutputStream(file);
        BatchWriter writer =
            BatchWriter.open(DataFormat.TSV, out, rows.schema(), ZoneOffset.UTC, allocator)) {
      while (rows.next()) {
        writer.write(rows.batch());
      }
    }
    try (Shard shard = new Shard(directory)) {
      for (String table : List.of("t", "own")) {
        shard.server.sql(
            Lineitem.createSql(table, Money.DECIMAL)
                .replaceFirst("MergeTree(\\(\\))?", "ReplicatedMergeTree('/" + table + "', 'r1')"));
      }
      shard.server.sql("SYSTEM STOP MERGES");
      long before = serverMillis();
      long rows = load(shard, file).rows();
      long loaded = serverMillis();
      shard.peer.insert("INSERT INTO own FORMAT TSV", Files.readAllBytes(file));
      System.out.printf(
          "18.16.1: %s rows cost the server %s ms of CPU by load, %s ms by INSERT%n",
          rows, loaded - before, serverMillis() - loaded);
      String sums = "SELECT count(), sum(cityHash64(toString(tuple(*)))) FROM ";
      assertThat(shard.server.sql(sums + "t"))
          .isEqualTo(shard.server.sql(sums + "own"))
          .allMatch(line -> line.startsWith(rows + "\t"));
      assertThat(shard.server.sql("SELECT total_replicas FROM system.replicas")).containsOnly("1");
    }
  }

  private List<Long> newAndKnown(Shard shard, Path file) throws IOException {
    InsertResult result = load(shard, file);
    return List.of(result.rows(), result.duplicateRows());
  }

  @Test
  void aFileIsKnownAgainUntilItsRowsAreDropped() throws IOException {
    Path file = Files.writeString(directory.resolve("rows.csv"), "1\n2\n3\n4\n");
    try (Shard shard = new Shard(directory)) {
      shard.server.sql(
          "CREATE TABLE t (x Int8, chance UInt32 MATERIALIZED rand()) ENGINE = ReplicatedMergeTree('/t', 'r1') PARTITION BY x ORDER BY x");
      assertThat(newAndKnown(shard, file)).containsExactly(4L, 0L);
      assertThat(newAndKnown(shard, Files.writeString(directory.resolve("other.csv"), "4\n5\n")))
          .as("another file with one of its rows")
          .containsExactly(2L, 0L);
      assertThat(shard.children("/t/blocks")).as("the window is left to inserts").isEmpty();
      assertThat(newAndKnown(shard, file)).containsExactly(0L, 4L);
      shard.server.sql("ALTER TABLE t DROP PARTITION 2");
      assertThat(newAndKnown(shard, file)).containsExactly(1L, 3L);
      assertThat(shard.server.sql("SELECT x FROM t ORDER BY x"))
          .containsExactly("1", "2", "3", "4", "4", "5");
      shard.server.sql("ALTER TABLE t DETACH PARTITION 3");
      shard.server.sql("ALTER TABLE t ATTACH PARTITION 3");
      assertThatThrownBy(() -> load(shard, file))
          .hasMessageContaining("loaded before, but its part 3_0_0_0 is no longer in the table");
      assertThat(load(shard, file, true).rows()).isEqualTo(1);
      shard.server.sql("DROP TABLE t");
      assertThat(shard.children("/")).doesNotContain("t");
    }
  }

  @Test
  void whatALoaderThatDiedHasNotDeliveredIsGivenUpAndTheSameLoadAddsIt() throws Exception {
    Path file = Files.writeString(directory.resolve("rows.csv"), "1,1\n2,1\n3,-1\n");
    try (Shard shard = new Shard(directory)) {
      shard.server.sql(
          "CREATE TABLE t (x Int8, sign Int8) ENGINE = ReplicatedCollapsingMergeTree('/t', 'r1', sign) PARTITION BY x ORDER BY x");
      shard.server.sql("SYSTEM STOP FETCHES");
      try (ReplicaLinks links =
          new ReplicaLinks(ServerConfig.NONE.with("zookeeper/hosts", shard.hosts()), 0)) {
        BulkLoad dying =
            new BulkLoad(
                links.replication(),
                new BulkLoad.Target("/t", "loader", Optional.empty(), 1, Map.of()),
                directory.resolve("dying"));
        FutureTask<InsertResult> adding =
            new FutureTask<>(() -> dying.add(file, Optional.empty(), false));
        Thread thread = new Thread(adding);
        thread.start();
        Shard.eventually(
            () ->
                assertThat(shard.server.sql("SELECT new_part_name FROM system.replication_queue"))
                    .containsExactly("1_0_0_0"));
        links.close();
        thread.interrupt();
        assertThatThrownBy(adding::get).hasCauseInstanceOf(EngineException.class);
        assertThatThrownBy(dying::close).isInstanceOf(SessionLostException.class);
      }
      shard.server.sql("SYSTEM START FETCHES");
      Shard.eventually(
          () ->
              assertThat(shard.server.sql("SELECT queue_size, total_replicas FROM system.replicas"))
                  .containsExactly("0\t2"));
      // As after SIGKILL, a session keeps the dead loader active for a while.
      FutureTask<InsertResult> next = new FutureTask<>(() -> load(shard, file));
      try (Ensemble lingering = ZooKeeperEnsemble.of(ZooKeeperSettings.of(shard.hosts()))) {
        lingering
            .session()
            .multi(
                List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, "/t/replicas/loader/is_active", "")));
        Thread loader = new Thread(next);
        loader.start();
        Shard.eventually(
            () ->
                assertThat(loader.getStackTrace())
                    .anyMatch(frame -> frame.getMethodName().equals("awaitCleared")));
      }
      InsertResult again = next.get();
      assertThat(List.of(again.rows(), again.duplicateRows())).containsExactly(3L, 0L);
      assertThat(shard.server.sql("SELECT x FROM t ORDER BY x")).containsExactly("1", "2", "3");
      assertThat(shard.server.sql("SELECT total_replicas FROM system.replicas"))
          .containsExactly("1");
    }
  }
}
