package io.coppice.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.backup.BackupState;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.Shell;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.runtime.Temporary;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Flights;
import io.coppice.keeper.Keeper;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import io.coppice.query.ClusterDdl;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The end of the demo: two engines hold one table through a keeper in this process. */
final class ReplicasDemo {
  private static final int BATCH_ROWS = 20_000;
  private static final int MISSED_BATCHES = 3;
  private static final String ENGINE =
      "ReplicatedMergeTree('/clickhouse/tables/flights', '{replica}')";

  /** ON CLUSTER uses the hosts only as names in ZooKeeper, so nothing connects to them. */
  private static final Cluster PAIR =
      Cluster.of(
          "pair", Cluster.Shard.of(Cluster.Replica.at("r1", 9000), Cluster.Replica.at("r2", 9000)));

  private final Shell shell;

  ReplicasDemo(Shell shell) {
    this.shell = shell;
  }

  void run() throws IOException {
    String create =
        Flights.createSql("flights ON CLUSTER pair").replaceFirst("MergeTree(\\(\\))?", ENGINE);
    try (Temporary temporary = new Temporary("coppice-replicas");
        Keeper keeper = Keeper.start(temporary.directory().resolve("keeper"));
        Ensemble first = keeper.connect();
        Ensemble second = keeper.connect();
        Engine r1 = open(temporary, first, "r1");
        ArrowBatches flights = Flights.open(r1.allocator(), BATCH_ROWS)) {
      say("");
      say("-- Two replicas, r1 and r2: ENGINE = " + ENGINE);
      try (Engine r2 = open(temporary, second, "r2")) {
        new Session(r1).execute(create).close();
        say("CREATE TABLE flights ON CLUSTER pair has created it on both");
        flights.next();
        sent("A batch to r1", r1.table("flights").insert(flights.batch()));
        sent("The same again, to r2", r2.table("flights").insert(flights.batch()));
        say("r2 is stopped with " + rowsOnceInStep(r2));
      }
      for (int i = 0; i < MISSED_BATCHES && flights.next(); i++) {
        sent("Another batch to r1", r1.table("flights").insert(flights.batch()));
      }
      try (Engine r2 = open(temporary, second, "r2")) {
        say("r2 is back, and has caught up by itself: " + rowsOnceInStep(r2));
        new Session(r1).execute("OPTIMIZE TABLE flights FINAL SETTINGS alter_sync = 2").close();
        say("After OPTIMIZE TABLE flights FINAL:");
        if (!checksums("r1", r1).equals(checksums("r2", r2))) {
          throw new EngineException(
              ErrorCode.CHECKSUM_DOESNT_MATCH,
              "the demo's two replicas have different parts after OPTIMIZE; please report"
                  + " this as a bug");
        }
        say("Checksums agree");
        backUp(r1, temporary.directory().resolve("backup"));
      }
    }
  }

  private void backUp(Engine engine, Path directory) {
    BackupLocation location = BackupLocation.file(directory.toString());
    TableName flights = TableName.of("flights");
    BackupState.Totals totals =
        engine.backups().runOnCluster("pair", Backup.to(location, Backup.table(flights))).totals();
    say(
        "BACKUP TABLE flights ON CLUSTER pair lists %s and stores %s: deduplication saved %s %%"
            .formatted(
                Amounts.bytes(totals.bytes()),
                Amounts.bytes(totals.storedBytes()),
                100 - 100 * totals.storedBytes() / totals.bytes()));
    Backup.Element renamed =
        new Backup.OfTable(flights, Optional.of(TableName.of("restored")), List.of());
    engine.backups().runOnCluster("pair", Backup.restoreFrom(location, renamed));
    say(
        "RESTORE TABLE flights AS restored ON CLUSTER pair has brought back "
            + Amounts.count(engine.table("restored").rowCount(), "row"));
  }

  private static Engine open(Temporary temporary, Ensemble ensemble, String name) {
    Engine engine =
        Engine.open(
            EngineConfig.at(temporary.directory().resolve(name))
                .withClusters(PAIR)
                .withReplication(ReplicationConfig.of(ensemble).withMacro("replica", name)));
    ClusterDdl.start(engine, DdlConfig.of(name, 9000));
    return engine;
  }

  private static String rowsOnceInStep(Engine engine) throws IOException {
    new Session(engine).execute("SYSTEM SYNC REPLICA flights").close();
    return Amounts.count(engine.table("flights").rowCount(), "row");
  }

  private List<String> checksums(String name, Engine engine) throws IOException {
    List<String> parts = new ArrayList<>();
    try (QueryResult result =
        new Session(engine)
            .execute(
                "SELECT concat(name, ' ', hash_of_all_files) FROM system.parts WHERE active ORDER BY name")) {
      while (result.next()) {
        for (int row = 0; row < result.batch().getRowCount(); row++) {
          parts.add(
              new String(
                  ((org.apache.arrow.vector.VariableWidthFieldVector) result.batch().getVector(0))
                      .get(row),
                  UTF_8));
        }
      }
    }
    parts.forEach(part -> say("  " + name + " " + part));
    return parts;
  }

  private void sent(String what, InsertResult result) {
    say(
        "%s: %s written, %s dropped as duplicates, %s"
            .formatted(
                what,
                Amounts.count(result.rows(), "row"),
                Amounts.count(result.duplicateRows()),
                Amounts.count(result.roundTrips(), "round trip")));
  }

  private void say(String line) {
    shell.line(line);
    shell.flush();
  }
}
