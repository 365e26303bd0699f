package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.replica.CatalogMark;
import io.coppice.replicated.replica.PartForms;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the other replicas notice of a loader that is still running. */
@Timeout(120)
class BulkLoadTest {
  private static final String COLUMNS = "(x Int32, v Int32)";
  private static final String SOON = "replication_wait_for_inactive_replica_timeout = 20";

  @TempDir Path directory;
  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final InProcessTransport transport = new InProcessTransport();
  private Engine server;

  private ReplicationConfig replication() {
    return ReplicationConfig.of(keeper.connect()).withTransport(transport);
  }

  @BeforeEach
  void begin() throws IOException {
    server =
        Engine.open(
            EngineConfig.at(directory.resolve("server"))
                .withBackgroundThreads(0)
                .withReplication(replication()));
    run("CREATE TABLE t " + COLUMNS + " ENGINE = ReplicatedMergeTree('/t', 'server') ORDER BY x");
  }

  @AfterEach
  void end() {
    server.close();
  }

  private void run(String statement) throws IOException {
    new Session(server).execute(statement).close();
  }

  private BulkLoad loader(Map<String, String> settings) throws IOException {
    return new BulkLoad(
        replication(),
        new BulkLoad.Target("/t", "loader", Optional.empty(), 1, settings),
        Files.createTempDirectory(directory, "scratch"));
  }

  private void load(BulkLoad loader, String rows) throws IOException {
    loader.add(Files.writeString(directory.resolve("rows.csv"), rows), Optional.empty(), false);
  }

  private void awaitMark(boolean views) {
    try (SimEnsemble ensemble = keeper.connect()) {
      while (CatalogMark.feedsViews(
              ensemble.session().get("/t/replicas/server/coppice").orElseThrow().text())
          != views) {
        TimeSource.system().pause(Duration.ofMillis(10));
      }
    }
  }

  @Test
  void theSourceOfAViewIsLoadedOnlyByForce() throws IOException {
    try (BulkLoad early = loader(Map.of())) {
      run("CREATE MATERIALIZED VIEW copy ENGINE = Memory AS SELECT x FROM t");
      awaitMark(true);
      assertThatThrownBy(() -> load(early, "1,1\n")).hasMessageContaining("would not get the rows");
    }
    run("SYSTEM RESTART REPLICA t");
    awaitMark(true);
    assertThatThrownBy(() -> loader(Map.of())).hasMessageContaining("would not get the rows");
    try (BulkLoad forced = loader(Map.of("materialized_views_ignore_errors", "1"))) {
      load(forced, "2,2\n");
    }
    run("DROP VIEW copy");
    awaitMark(false);
    try (BulkLoad loader = loader(Map.of())) {
      load(loader, "3,3\n");
    }
    assertThat(server.table("t").rowCount()).isEqualTo(2);
  }

  @Test
  @Tag("extended")
  void nobodyWaitsForALoader() throws IOException {
    try (BulkLoad loader = loader(Map.of())) {
      load(loader, "1,1\n2,2\n");
      run(
          "INSERT INTO t SETTINGS insert_quorum = 'auto', insert_quorum_timeout = 20000 VALUES (3, 3)");
      run("DELETE FROM t WHERE x = 1 SETTINGS lightweight_deletes_sync = 2, " + SOON);
      run("ALTER TABLE t ADD COLUMN w Int8 SETTINGS alter_sync = 2, " + SOON);
      run("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2, " + SOON);
      assertThat(server.table("t").rowCount()).isEqualTo(2);
      run("CREATE TABLE u (x Int32, v Int32, w Int8) ENGINE = MergeTree ORDER BY x");
      run("INSERT INTO u VALUES (4, 4, 4)");
      run("ALTER TABLE t REPLACE PARTITION tuple() FROM u SETTINGS alter_sync = 2, " + SOON);
      // A ClickHouse server waits for these znodes of every active replica.
      while (!loaderIsThrough()) {
        TimeSource.system().pause(Duration.ofMillis(10));
      }
      load(loader, "5,5,5\n");
    }
    assertThat(server.table("t").rowCount()).isEqualTo(2);
  }

  @Test
  @Tag("extended")
  void aLoadHasTheCommittedDefinitionWhileTheReplicaOfTheDatabaseIsBehind() throws IOException {
    try (Engine ahead = databaseReplica("ahead");
        Engine behind = databaseReplica("behind")) {
      Session session = new Session(ahead);
      session.update("SET distributed_ddl_output_mode = 'throw_only_active', alter_sync = 0");
      session.update("CREATE TABLE r.t " + COLUMNS + " ENGINE = ReplicatedMergeTree ORDER BY x");
      String path =
          session.query(String.class, "SELECT zookeeper_path FROM system.replicas").get(0);
      ClusterDdl.stop(behind);
      session.update("ALTER TABLE r.t ADD COLUMN w Int32");
      session.update("TRUNCATE TABLE r.t");

      try (BulkLoad loader =
          new BulkLoad(
              replication(),
              new BulkLoad.Target(path, "loader", Optional.empty(), 1, Map.of()),
              Files.createTempDirectory(directory, "scratch"))) {
        load(loader, "1,2,3\n");
      }
      ClusterDdl.start(behind, DdlConfig.of("behind", 9000));

      for (Engine engine : List.of(ahead, behind)) {
        Session reading = new Session(engine);
        reading.update("SYSTEM SYNC DATABASE REPLICA r");
        reading.update("SYSTEM SYNC REPLICA r.t");
        assertThat(reading.query(Integer.class, "SELECT w FROM r.t")).containsExactly(3);
      }
    }
  }

  private Engine databaseReplica(String name) throws IOException {
    Engine engine =
        Engine.open(
            EngineConfig.at(directory.resolve(name))
                .withReplication(replication().withMacro("replica", name).withMacro("shard", "1")));
    ClusterDdl.start(engine, DdlConfig.of(name, 9000));
    new Session(engine).update("CREATE DATABASE r ENGINE = Replicated('/r', '1', '{replica}')");
    return engine;
  }

  private boolean loaderIsThrough() {
    String own = "/t/replicas/loader/";
    return Znodes.text(keeper.get(own + "mutation_pointer")).equals("0000000000")
        && Znodes.number(keeper.get(own + "log_pointer")) == keeper.children("/t/log").size()
        && keeper.children(own + "queue").stream()
            .allMatch(entry -> Znodes.text(keeper.get(own + "queue/" + entry)).contains("\nget\n"));
  }

  @Test
  @Tag("extended")
  void besideAServerALoaderWritesTheOldestFormsUnlessToldOtherwise() throws IOException {
    keeper.apply(
        Op.create("/t/replicas/ch", ""),
        Op.create("/t/replicas/ch/is_lost", "0"),
        Op.create("/t/replicas/ch/metadata_version", "0"),
        Op.create(
            "/t/replicas/ch/host",
            new ReplicaAddress("ch", 9009, 9000, "default", "t", "http").text()));
    try (BulkLoad loader = loader(Map.of())) {
      load(loader, "1,1\n");
    }
    try (BulkLoad loader = loader(Map.of("compatibility", "25.8"))) {
      load(loader, "2,2\n");
    }
    assertThat(
            server.table("t").activeParts().stream()
                .map(part -> PartForms.of(part.loaded().orElseThrow())))
        .containsExactly(PartForms.V24_8, PartForms.V25_8);
  }
}
