package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.engine.catalog.Layout;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Replicas of a database come, go, fall behind and lose their znodes. */
class DatabaseReplicasTest {
  private final DatabaseWorld db = new DatabaseWorld(Seeds.seed(), "logs_to_keep = 3");

  @AfterEach
  void close() {
    db.close();
  }

  private void create(String name, String engine, SimReplica filler) {
    db.sql(
        filler,
        "CREATE TABLE %s (k UInt8) ENGINE = %s".formatted(name, engine),
        "INSERT INTO %s VALUES (1)".formatted(name));
  }

  /** What {@code coppice status} says of a machine's databases. */
  private List<String> problems(SimReplica machine) {
    return machine.engine().ddl().databases().statuses().stream()
        .flatMap(status -> status.problem().stream())
        .map(DatabaseReplica.Problem::message)
        .toList();
  }

  @Test
  void aReplicaThatWasAwayLongerThanTheLogKeepsEveryRow() {
    for (String name :
        List.of("dropped", "altered", "renamed", "first", "second", "tuned", "detached")) {
      create(name, "MergeTree ORDER BY k", db.b);
    }
    create("shared", "ReplicatedMergeTree ORDER BY k", db.b);
    create("gone", "ReplicatedMergeTree ORDER BY k", db.b);
    db.sql(
        db.b,
        "INSERT INTO first VALUES (2)",
        "CREATE TABLE unused (k UInt8) ORDER BY k",
        "CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM renamed",
        "CREATE MATERIALIZED VIEW w ORDER BY k AS SELECT k FROM renamed",
        "INSERT INTO renamed VALUES (2)",
        "DETACH TABLE detached PERMANENTLY",
        "CREATE TABLE parted AS unused",
        "INSERT INTO parted VALUES (1)",
        "ALTER TABLE parted DETACH PARTITION ALL");
    db.world.settle();
    db.takeAway(db.b);
    db.sql(
        db.a,
        "DROP TABLE dropped, gone, unused, w, parted",
        "ALTER TABLE altered ADD COLUMN v UInt8",
        "RENAME TABLE renamed TO other",
        "EXCHANGE TABLES first AND second",
        "ALTER TABLE tuned MODIFY SETTING parts_to_throw_insert = 7",
        "ALTER TABLE tuned MODIFY COMMENT 'x'",
        "ALTER TABLE shared ADD COLUMN v UInt8 DEFAULT 5",
        "ALTER TABLE shared MODIFY SETTING parts_to_throw_insert = 70",
        "ATTACH TABLE detached",
        "CREATE TABLE dropped (other String) ORDER BY other");
    db.fillLog(db.a);
    assertThat(db.world.keeper().children(DatabaseWorld.ROOT + "/log")).hasSizeLessThan(7);

    db.assertSame("after the recovery");
    assertThat(db.setAside(db.b).stream().map(row -> row.replaceFirst("inner_id\\S*", "inner")))
        .containsExactly(
            "r_broken_replicated_tables.gone 1",
            "r_broken_tables..inner 1",
            "r_broken_tables.altered 1",
            "r_broken_tables.dropped 1",
            "r_broken_tables.parted 0");
    db.sql(db.b, "INSERT INTO other VALUES (3)");
    assertThat(
            db.sql(
                db.b,
                "SELECT name, total_rows FROM system.tables WHERE database = 'r' AND name NOT LIKE '.%' AND name != 'v' ORDER BY 1"))
        .containsExactly(
            "altered\t0",
            "detached\t1",
            "dropped\t0",
            "first\t1",
            "other\t3",
            "second\t2",
            "shared\t1",
            "tuned\t1");
    assertThat(db.sql(db.b, "SELECT sum(k), (SELECT v FROM shared) AS v FROM v"))
        .containsExactly("5\t5");
    List<String> aside = db.setAside(db.b);
    db.cluster.restart(db.b);
    db.assertSame("after a restart");
    assertThat(db.setAside(db.b)).isEqualTo(aside);
  }

  @Test
  void theLogWaitsForAShardThatIsAwayAsAWhole() {
    create("t", "ReplicatedMergeTree ORDER BY k", db.c);
    db.takeAway(db.c);
    db.sql(db.a, "ALTER TABLE t ADD COLUMN v UInt8", "ALTER TABLE t UPDATE v = v + 1 WHERE 1");
    db.fillLog(db.a);
    // A new replica of that shard begins where the shard stands, and runs the rest for it.
    SimReplica d = db.add("d", 2);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    db.assertSame("after its return");
    assertThat(db.sql(db.c, "SELECT v FROM t")).containsExactly("1");
    assertThat(db.sql(d, "SELECT v FROM t")).containsExactly("1");
    db.fillLog(db.a);
    assertThat(db.world.keeper().children(DatabaseWorld.ROOT + "/log")).hasSizeLessThan(7);
  }

  @Test
  void aReplicaThatIsBehindCreatesATableThatHasBeenAlteredSince() {
    db.fillLog(db.a);
    db.takeAway(db.b);
    db.sql(
        db.a,
        "CREATE TABLE t (k UInt8, v UInt8) ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO t VALUES (1, 2)",
        "ALTER TABLE t RENAME COLUMN v TO w");
    db.assertSame("after its return");
    assertThat(db.sql(db.b, "SELECT w FROM t")).containsExactly("2");
    assertThat(db.world.logged())
        .noneMatch(line -> line.contains("WARNING") && line.contains("takes the definitions"));
  }

  @Test
  void aDeadReplicaIsDroppedAndItsNameTakenByANewServer() {
    create("t", "ReplicatedMergeTree ORDER BY k", db.a);
    db.refused(db.a, ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP DATABASE REPLICA 'b' FROM SHARD '1'");
    db.refused(db.a, ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP DATABASE REPLICA '1|a' FROM DATABASE r");
    db.refused(db.a, ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP DATABASE REPLICA '1|unknown'");
    db.takeAway(db.b);
    SimReplica d = db.add("d", 1);
    String taking = "CREATE DATABASE r ENGINE = Replicated('/db/r', '1', 'b')";
    assertThatThrownBy(() -> db.cluster.sql(d, taking))
        .hasMessageContaining("SYSTEM DROP DATABASE REPLICA '1|b' FROM ZKPATH '/db/r' WITH TABLES");
    db.cluster.sql(d, "SYSTEM DROP DATABASE REPLICA '1|b' FROM ZKPATH '/db/r' WITH TABLES");
    assertThat(db.sql(db.a, "SELECT total_replicas FROM system.replicas")).containsExactly("1");
    db.world.run(Duration.ofSeconds(5));
    assertThat(db.c.engine().distribution().cluster("r").shard(1).replicas()).hasSize(1);

    db.cluster.restart(db.b);
    db.refused(db.b, ErrorCode.DATABASE_REPLICATION_FAILED, "DROP TABLE t");
    assertThat(problems(db.b))
        .singleElement()
        .asString()
        .contains("SYSTEM RESTORE DATABASE REPLICA r");
    db.cluster.sql(d, taking);
    db.cluster.sql(db.b, "DROP DATABASE r");
    db.machines.remove(db.b);
    db.assertSame("with the new server");
    assertThat(db.sql(d, "SELECT k FROM t")).containsExactly("1");
  }

  @Test
  void dropAndDetachOfTheDatabaseConcernOneReplicaAndTheLastDeletesTheZnodes() {
    create("t", "ReplicatedMergeTree ORDER BY k", db.a);
    db.cluster.sql(db.b, "DETACH DATABASE r");
    assertThat(db.cluster.sql(db.b, "SELECT * FROM system.clusters WHERE cluster = 'r'")).isEmpty();
    create("u", "Memory", db.a);
    db.cluster.sql(db.b, "ATTACH DATABASE r");
    db.assertSame("after ATTACH");

    db.world.settle();
    db.cluster.sql(db.a, "DROP DATABASE r");
    assertThat(db.sql(db.b, "CREATE TABLE x AS t")).hasSize(2);
    assertThat(db.sql(db.b, "SELECT k FROM t")).containsExactly("1");
    db.cluster.sql(db.a, "DROP DATABASE IF EXISTS r ON CLUSTER grid");
    assertThat(db.world.keeper().children("/db")).isEmpty();
    assertThat(db.world.keeper().paths())
        .noneMatch(path -> path.startsWith("/clickhouse/tables/") && path.contains("/replicas"));
  }

  @Test
  void lostZnodesAreRestoredFromAReplicasTables() {
    create("t", "MergeTree ORDER BY k", db.b);
    db.world.loseZnodes();
    db.world.run(Duration.ofSeconds(30));
    db.refused(db.a, ErrorCode.DATABASE_REPLICATION_FAILED, "DROP TABLE t");
    db.machines.forEach(machine -> db.cluster.sql(machine, "SYSTEM RESTORE DATABASE REPLICA r"));
    db.sql(db.c, "ALTER TABLE t ADD COLUMN v UInt8");
    db.assertSame("after the restore");
    assertThat(db.sql(db.b, "SELECT k FROM t")).containsExactly("1");
  }

  @Test
  void anOlderKeeperTakesNoTableAwayUnasked() {
    ZnodeTree copy = db.world.keeper().copy();
    create("t", "MergeTree ORDER BY k", db.b);
    db.fillLog(db.a);
    db.world.restoreZnodes(copy);
    db.world.run(Duration.ofSeconds(30));
    assertThat(problems(db.b))
        .singleElement()
        .asString()
        .contains("ZooKeeper has gone back in time");
    assertThat(db.sql(db.b, "SELECT k FROM t")).containsExactly("1");
    db.machines.forEach(machine -> db.cluster.sql(machine, "SYSTEM RESTORE DATABASE REPLICA r"));
    db.assertSame("after the restore");
    assertThat(db.setAside(db.b)).containsExactly("r_broken_tables.t 1");
  }

  /** Returns a copy of ZooKeeper in which c has yet to run the TRUNCATE. */
  private ZnodeTree truncateAndInsert() {
    create("t", "MergeTree ORDER BY k", db.c);
    db.takeAway(db.c);
    db.sql(db.a, "TRUNCATE TABLE t");
    ZnodeTree copy = db.world.keeper().copy();
    db.converge();
    db.sql(db.c, "INSERT INTO t VALUES (2), (3)");
    return copy;
  }

  @Test
  void anOlderKeeperDoesNotRepeatTheLastEntry() {
    ZnodeTree copy = truncateAndInsert();
    db.cluster.restart(db.c);
    db.converge();
    db.world.restoreZnodes(copy);
    db.world.run(Duration.ofSeconds(30));
    db.assertSame("with the copy");
    assertThat(db.sql(db.c, "SELECT k FROM t ORDER BY k")).containsExactly("2", "3");
  }

  @Test
  void anOlderKeeperDoesNotRepeatAnEarlierEntry() {
    ZnodeTree copy = truncateAndInsert();
    db.fillLog(db.a);
    db.world.restoreZnodes(copy);
    db.world.run(Duration.ofSeconds(30));
    db.machines.forEach(machine -> db.cluster.sql(machine, "SYSTEM RESTORE DATABASE REPLICA r"));
    db.assertSame("after the restore");
    assertThat(db.sql(db.c, "SELECT k FROM t ORDER BY k")).containsExactly("2", "3");
    assertThat(db.setAside(db.c)).isEmpty();
  }

  @Test
  void aReplicaThatCannotCreateATableIsStuckUntilTheCauseGoes() {
    db.sql(
        db.a,
        "SET distributed_ddl_task_timeout = 0, database_replicated_allow_replicated_engine_arguments = 1",
        "CREATE TABLE t (k UInt8) ENGINE = ReplicatedMergeTree('/t/{shard}', '{shard}') ORDER BY k");
    db.world.run(Duration.ofMinutes(2));
    assertThat(problems(db.b))
        .singleElement()
        .asString()
        .contains("can't create table r.t", "already exists");
    db.refused(db.b, ErrorCode.DATABASE_REPLICATION_FAILED, "SYSTEM SYNC DATABASE REPLICA r");
    db.sql(db.a, "DROP TABLE t", "CREATE TABLE u (k UInt8) ORDER BY k");
    db.assertSame("after the drop");
    assertThat(problems(db.b)).isEmpty();
  }

  @Test
  void aTableThatRefusesACommittedDropIsSetAsideAndTheClientIsTold() {
    db.sql(db.c, "CREATE TABLE t (k UInt8) ORDER BY k", "INSERT INTO t VALUES (1)");
    assertThatThrownBy(() -> db.sql(db.a, "DROP TABLE IF EMPTY t"))
        .hasMessageContaining("2|c")
        .hasMessageContaining("TABLE_NOT_EMPTY");
    db.assertSame("after the recovery");
    assertThat(db.setAside(db.c)).containsExactly("r_broken_tables.t 1");
  }

  @Test
  void rowsInMemoryAndInASpoolAreSetAsideToo() {
    create("t", "ReplicatedMergeTree ORDER BY k", db.b);
    db.sql(
        db.b,
        "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, 1)",
        "SYSTEM STOP DISTRIBUTED SENDS every",
        "INSERT INTO every VALUES (5)");
    create("memory", "Memory", db.b);
    db.b.ensemble().setReachable(false);
    db.world.run(Duration.ofSeconds(30));
    db.sql(db.a, "ALTER TABLE memory ADD COLUMN v UInt8", "ALTER TABLE every ADD COLUMN v UInt8");
    db.fillLog(db.a);
    db.b.ensemble().setReachable(true);
    db.assertSame("after the recovery");
    assertThat(db.sql(db.b, "SELECT k FROM merge('r_broken_tables', '^memory')"))
        .containsExactly("1");
    db.world.run(Duration.ofMinutes(1));
    assertThat(db.sql(db.c, "SELECT k FROM t")).containsExactly("5");
  }

  @Test
  void aSpoolWaitsForTheClusterOfItsDatabaseAfterARestart() {
    db.sql(
        db.b,
        "CREATE TABLE t (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k",
        "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, 1)",
        "SYSTEM STOP DISTRIBUTED SENDS every",
        "INSERT INTO every VALUES (5)");
    db.b.crash();
    db.b.start();
    db.world.run(Duration.ofMinutes(1));
    db.cluster.startWorker(db.b, "b");
    db.world.run(Duration.ofMinutes(2));
    assertThat(db.sql(db.c, "SELECT k FROM t")).containsExactly("5");
  }

  @Test
  void aTableWhoseFileWasDeletedByHandComesBackWithItsRows() throws IOException {
    create("t", "MergeTree ORDER BY k", db.b);
    UUID database = db.b.engine().ddl().databases().find("r").orElseThrow().uuid();
    db.takeAway(db.b);
    db.b.disk().delete(Layout.store(database) + "/t.sql");
    db.assertSame("after the start");
    assertThat(db.sql(db.b, "SELECT k FROM t")).containsExactly("1");
  }

  @Test
  void maxBrokenTablesRatioKeepsTheTablesInPlace() {
    db.cluster.sql(
        db.b, "DROP DATABASE r", DatabaseWorld.CREATE + " SETTINGS max_broken_tables_ratio = 0.5");
    create("t", "MergeTree ORDER BY k", db.b);
    db.takeAway(db.b);
    db.sql(db.a, "DROP TABLE t");
    db.fillLog(db.a);
    db.cluster.restart(db.b);
    db.refused(db.b, ErrorCode.DATABASE_REPLICATION_FAILED, "SYSTEM SYNC DATABASE REPLICA r");
    assertThat(problems(db.b)).singleElement().asString().contains("max_broken_tables_ratio");
    assertThat(db.sql(db.b, "SELECT k FROM t")).containsExactly("1");
  }

  @Test
  void aDatabaseThatIsCreatedAfterAnInterruptedLastDropIsEmpty() {
    create("t", "Memory", db.a);
    db.cluster.sql(db.b, "DROP DATABASE r");
    db.cluster.sql(db.c, "DROP DATABASE r");
    db.cluster.crashAt(db.a, SimEnsemble.touching("/replicas/1|a/digest"));
    assertThatThrownBy(() -> db.cluster.sql(db.a, "DROP DATABASE r"))
        .isInstanceOf(EngineException.class);
    assertThat(db.world.keeper().children(DatabaseWorld.ROOT + "/metadata")).containsExactly("t");
    assertThat(db.cluster.sql(db.b, DatabaseWorld.CREATE, "SHOW TABLES FROM r")).isEmpty();
  }

  /** Writes an entry as ClickHouse does, with one more znode, and returns its path. */
  private String foreignEntry(String query, String child) {
    SimKeeper keeper = db.world.keeper();
    String counter =
        ((MultiResult.Committed)
                keeper.apply(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/db/r/counter/cnt-", "")))
            .paths()
            .get(0);
    String entry = counter.replace("counter/cnt-", "log/query-");
    keeper.apply(
        Op.delete(counter),
        Op.create(
            entry,
            "version: 2\nquery: "
                + query
                + "\nhosts: []\ninitiator: x:9000\nsettings: load_balancing = 'random'\n"),
        Op.create(entry + "/active", ""),
        Op.create(entry + "/finished", ""),
        Op.create(entry + "/synced", ""),
        Op.create(entry + "/" + child, "3|x"));
    return entry;
  }

  @Test
  void entriesOfClickHouseAreRunIfCommittedAndSkippedIfTheirInitiatorHangs() {
    foreignEntry("DROP TABLE t", "try");
    String table = "UUID '00000000-0000-4000-8000-000000000001' (`k` UInt8) ENGINE = Memory";
    String entry = foreignEntry("CREATE TABLE t " + table, "committed");
    db.world
        .keeper()
        .apply(
            Op.set("/db/r/max_log_ptr", "" + Long.parseLong(entry.replaceAll(".*-", ""))),
            Op.create("/db/r/metadata/t", "ATTACH TABLE _ " + table));
    db.world.run(Duration.ofMinutes(59));
    assertThat(db.sql(db.a, "SHOW TABLES")).isEmpty();
    db.world.run(Duration.ofMinutes(2));
    assertThat(db.world.keeper().children(entry + "/finished")).hasSize(3);
    SimReplica d = db.add("d", 1);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    assertThat(db.tables(d)).hasSize(1).isEqualTo(db.tables(db.a));
  }
}
