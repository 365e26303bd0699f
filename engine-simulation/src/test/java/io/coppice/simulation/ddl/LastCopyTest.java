package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Statement;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No statement that removes a replica destroys rows which only that replica has. */
@Tag("sweep")
@Tag("extended")
class LastCopyTest {
  private static final long SEED = Seeds.seed();
  private static final String TABLE = "(k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k";
  private static final String AT_PATH = "(k UInt8) ENGINE = " + DdlWorld.REPLICATED + " ORDER BY k";
  private static final String ALLOW = "SET coppice_allow_row_loss = 1";
  private static final String KINDS =
      "SELECT DISTINCT fields['kind'] FROM system.coppice_status WHERE kind = 'finding'";

  /** How a statement treats the last copy. */
  enum Way {
    /** It runs on b, and succeeds. The replica serves its parts until a has them. */
    KEEPS,
    /** It runs on b, and is refused. */
    REFUSED,
    /** It runs on a while b is down, and is refused. */
    REFUSED_FROM_AFAR
  }

  /** The statements that remove b's replica of a table. Database d is Atomic, and r Replicated. */
  enum Removal {
    DROP_TABLE("d.t", Way.KEEPS, "DROP TABLE d.t"),
    DROP_DETACHED_TABLE("d.t", Way.KEEPS, "DETACH TABLE d.t; DROP TABLE d.t"),
    DROP_VIEW("d.m", Way.KEEPS, "DROP VIEW d.m"),
    DROP_DATABASE("d.t", Way.KEEPS, "DROP DATABASE d"),
    REPLACE("d.t", Way.KEEPS, "CREATE OR REPLACE TABLE d.t (k UInt8) ORDER BY k"),
    REPLACE_AS_SELECT("d.t", Way.KEEPS, "CREATE OR REPLACE TABLE d.t ORDER BY k AS SELECT 1 AS k"),
    DROP_REPLICATED_DATABASE("r.t", Way.REFUSED, "DROP DATABASE r"),
    DROP_REPLICA_OF_TABLE("d.t", Way.REFUSED_FROM_AFAR, "SYSTEM DROP REPLICA 'b' FROM TABLE d.t"),
    DROP_REPLICA_AT_PATH(
        "d.t", Way.REFUSED_FROM_AFAR, "SYSTEM DROP REPLICA 'b' FROM ZKPATH '/t/1'"),
    DROP_REPLICA_OF_DATABASE(
        "d.t", Way.REFUSED_FROM_AFAR, "SYSTEM DROP REPLICA 'b' FROM DATABASE d"),
    DROP_REPLICA_OF_ALL("r.t", Way.REFUSED_FROM_AFAR, "SYSTEM DROP REPLICA 'b'"),
    DROP_DATABASE_REPLICA(
        "r.t", Way.REFUSED_FROM_AFAR, "SYSTEM DROP DATABASE REPLICA '1|b' WITH TABLES");

    final String table;
    final Way way;
    final String script;

    Removal(String table, Way way, String script) {
      this.table = table;
      this.way = way;
      this.script = script;
    }

    String[] statements(String... before) {
      return Stream.concat(Stream.of(before), Stream.of(script.split("; "))).toArray(String[]::new);
    }
  }

  private final DatabaseWorld db = new DatabaseWorld(SEED, "");
  private final DdlWorld cluster = db.cluster;
  private final SimWorld world = db.world;
  private final SimReplica a = db.a;
  private final SimReplica b = db.b;

  @AfterEach
  void close() {
    db.close();
  }

  private void createTables() {
    db.sql(
        a,
        "CREATE TABLE r.t " + TABLE,
        "CREATE DATABASE d ON CLUSTER grid",
        "CREATE TABLE d.t ON CLUSTER grid " + AT_PATH,
        "CREATE TABLE d.source ON CLUSTER grid (k UInt8) ENGINE = Null",
        "CREATE MATERIALIZED VIEW d.m ON CLUSTER grid ENGINE = ReplicatedMergeTree ORDER BY k AS"
            + " SELECT k FROM d.source");
  }

  /** Both replicas have the row 1, and only b has the row 2. */
  private void lag(String table) {
    createTables();
    cluster.sql(a, "INSERT INTO " + table + " VALUES (1)");
    world.settle();
    cluster.sql(a, "SYSTEM STOP FETCHES");
    cluster.sql(b, "INSERT INTO " + table + " VALUES (2)");
  }

  private List<String> fetched(String table) {
    return cluster.sql(
        a,
        "SYSTEM START FETCHES",
        "SYSTEM SYNC REPLICA " + table,
        "SELECT k FROM " + table + " ORDER BY k");
  }

  private List<String> znodesOfB() {
    return world.keeper().paths().stream()
        .filter(path -> path.matches(".*/replicas/(1\\|)?b"))
        .toList();
  }

  private static void assertRefused(Runnable statement, String reason) {
    assertThatThrownBy(statement::run)
        .hasMessageContaining(reason)
        .hasMessageContaining("coppice_allow_row_loss = 1")
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TABLE_WAS_NOT_DROPPED));
  }

  private void assertNothingKept(SimReplica machine) throws IOException {
    world.run(Duration.ofSeconds(10));
    assertThat(machine.engine().leavingReplicas().statuses()).as("seed %d", SEED).isEmpty();
    assertThat(machine.disk().list("metadata_dropped")).isEmpty();
  }

  @Test
  void theListHasEveryKindOfStatementThatRemovesTablesOrReplicas() {
    Set<String> keepRowsOfOthers =
        Set.of(
            "DropFunction",
            "DropProducer",
            "DropWorkload",
            "RestoreDatabaseReplica",
            "UndropTable");
    assertThat(
            Stream.of(Removal.values())
                .flatMap(removal -> Stream.of(removal.statements()))
                .map(text -> Parser.statement(text).getClass().getSimpleName()))
        .containsAll(
            Stream.of(Statement.class.getPermittedSubclasses())
                .map(Class::getSimpleName)
                .filter(name -> name.matches("(?i).*(drop|detach|restore).*|CreateTable"))
                .filter(name -> !keepRowsOfOthers.contains(name))
                .toList());
  }

  @ParameterizedTest
  @EnumSource(Removal.class)
  void theRowsReachTheOtherReplica(Removal removal) throws IOException {
    lag(removal.table);
    List<String> znodes = znodesOfB();

    switch (removal.way) {
      case KEEPS -> {
        cluster.sql(b, removal.statements());
        assertThat(cluster.sql(b, KINDS)).contains("leaving_replicas");
        b.crash();
        cluster.restart(b);
      }
      case REFUSED -> {
        assertRefused(() -> cluster.sql(b, removal.statements()), "that the replicas [a] lack");
        db.sql(b, "CREATE TABLE works " + TABLE, "INSERT INTO works VALUES (1)");
      }
      case REFUSED_FROM_AFAR -> {
        db.takeAway(b);
        assertRefused(() -> cluster.sql(a, removal.statements()), "that the replicas [a] lack");
        assertThat(znodesOfB()).isEqualTo(znodes);
        cluster.restart(b);
        cluster.sql(b, "SYSTEM SYNC DATABASE REPLICA r");
      }
    }

    assertThat(fetched(removal.table)).containsExactly("1", "2");
    if (removal.way == Way.REFUSED) {
      cluster.sql(b, removal.statements());
    }
    assertNothingKept(b);
    if (removal.way == Way.REFUSED_FROM_AFAR) {
      db.takeAway(b);
      cluster.sql(a, removal.statements());
    }
    assertThat(znodesOfB()).hasSizeLessThan(znodes.size());
    assertThat(cluster.sql(a, KINDS)).doesNotContain("lost_parts");
  }

  @ParameterizedTest
  @EnumSource(Removal.class)
  void theOnlyCopyOfAPendingDetachIsNotDeleted(Removal removal) {
    lag(removal.table);
    cluster.sql(b, "SYSTEM STOP REPLICATION QUEUES");
    cluster.sql(a, "ALTER TABLE " + removal.table + " DETACH PARTITION ALL");
    List<String> znodes = znodesOfB();

    switch (removal.way) {
      case KEEPS -> {
        cluster.sql(b, removal.statements());
        world.run(Duration.ofSeconds(30));
        assertThat(b.engine().leavingReplicas().statuses())
            .singleElement()
            .satisfies(kept -> assertThat(kept.reason()).contains("detached parts"));
      }
      case REFUSED ->
          assertRefused(() -> cluster.sql(b, removal.statements()), "that the replicas [a] lack");
      case REFUSED_FROM_AFAR -> {
        db.takeAway(b);
        assertRefused(() -> cluster.sql(a, removal.statements()), "that the replicas [a] lack");
        assertThat(znodesOfB()).isEqualTo(znodes);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartThatAnotherReplicaDetachesIsNoLastCopy(boolean later) {
    lag("d.t");
    fetched("d.t");
    db.takeAway(b);
    cluster.sql(a, "SYSTEM " + (later ? "STOP" : "START") + " REPLICATION QUEUES");
    cluster.sql(a, "ALTER TABLE d.t DETACH PARTITION ALL SETTINGS alter_sync = " + (later ? 0 : 1));

    cluster.sql(a, "SYSTEM DROP REPLICA 'b' FROM TABLE d.t");

    cluster.sql(a, "SYSTEM START REPLICATION QUEUES", "ALTER TABLE d.t ATTACH PARTITION ALL");
    assertThat(fetched("d.t")).containsExactly("1", "2");
  }

  @ParameterizedTest
  @EnumSource(Removal.class)
  void theSettingGivesTheRowsUpAndTheStatusSaysSo(Removal removal) {
    lag(removal.table);
    if (removal.way == Way.REFUSED_FROM_AFAR) {
      db.takeAway(b);
    }

    cluster.sql(removal.way == Way.REFUSED_FROM_AFAR ? a : b, removal.statements(ALLOW));

    assertThat(fetched(removal.table)).containsExactly("1");
    world.run(Duration.ofSeconds(5));
    assertThat(cluster.sql(a, KINDS)).contains("lost_parts");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP TABLE d.t", "DROP DATABASE r"})
  void aDropWaitsForAReplicaThatIsFetching(String statement) throws IOException {
    String table = statement.endsWith("r") ? "r.t" : "d.t";
    lag(table);
    SimWorld.Task<List<String>> drop = world.begin(() -> cluster.sql(b, statement));
    world.run(Duration.ofSeconds(5));
    assertThat(drop.done()).isFalse();

    cluster.sql(a, "SYSTEM START FETCHES");
    drop.join();

    assertThat(b.engine().leavingReplicas().statuses()).isEmpty();
    b.stop();
    assertThat(fetched(table)).containsExactly("1", "2");
  }

  @Test
  void theSourcesOfAMergeAndADroppedPartitionAreNoLastCopies() throws IOException {
    createTables();
    cluster.sql(
        a, "SYSTEM STOP MERGES", "INSERT INTO d.t VALUES (1)", "INSERT INTO d.t VALUES (2)");
    cluster.sql(b, "SYSTEM SYNC REPLICA d.t", "OPTIMIZE TABLE d.t FINAL");
    cluster.sql(a, "SYSTEM STOP FETCHES");
    cluster.sql(b, "INSERT INTO r.t VALUES (3)", "SYSTEM STOP REPLICATION QUEUES r.t");
    cluster.sql(a, "ALTER TABLE r.t DROP PARTITION ALL");

    cluster.sql(b, "DROP TABLE d.t", "DROP DATABASE r");

    assertThat(b.engine().leavingReplicas().statuses()).isEmpty();
    assertThat(cluster.sql(a, "SELECT k FROM d.t ORDER BY k")).containsExactly("1", "2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTableIsDroppedOnOneReplicaAfterTheOtherAndCreatedAnew(boolean stopped) throws IOException {
    lag("d.t");
    cluster.sql(b, "SYSTEM STOP FETCHES");
    cluster.sql(a, "INSERT INTO d.t VALUES (3)");
    if (stopped) {
      db.takeAway(a);
    }

    cluster.sql(b, "DROP TABLE d.t");
    if (stopped) {
      db.takeAway(b);
      cluster.restart(a);
    }
    cluster.sql(a, "DROP TABLE d.t");
    if (stopped) { // else b may be deleting the znodes at this moment
      assertThat(world.keeper().get("/t/1")).isEmpty();
    }

    String other = "CREATE TABLE d.t " + AT_PATH.replace("UInt8", "String");
    cluster.sql(a, other, "INSERT INTO d.t VALUES ('new')");
    if (stopped) {
      cluster.restart(b);
    }
    cluster.sql(b, other);
    assertNothingKept(b);
    assertThat(cluster.sql(b, "SYSTEM SYNC REPLICA d.t", "SELECT k FROM d.t"))
        .containsExactly("new");
  }

  @Test
  void aDropOnAllReplicasNeitherWaitsNorKeepsAnything() throws IOException {
    lag("d.t");
    cluster.sql(b, "INSERT INTO r.t VALUES (2)", "INSERT INTO d.m VALUES (2)");
    db.sql(b, "CREATE TABLE r.u " + TABLE, "INSERT INTO r.u VALUES (2)");
    db.takeAway(a);

    db.sql(
        b,
        "DROP TABLE d.t ON CLUSTER grid",
        "DROP TABLE r.t",
        "DROP DATABASE d ON CLUSTER grid",
        "DROP DATABASE r ON CLUSTER grid");

    assertThat(znodesOfB()).isEmpty();
    assertNothingKept(b);
  }

  @Test
  void aKeptReplicaFollowsAnAlterAndHoldsItsNameUntilItIsGivenUp() throws IOException {
    lag("d.t");
    cluster.sql(b, "DROP TABLE d.t", "CREATE TABLE d.t (other String) ORDER BY other");
    cluster.sql(a, "ALTER TABLE d.t ADD COLUMN v UInt8 SETTINGS alter_sync = 2");
    cluster.restart(b);
    assertThat(
            cluster.sql(b, "SELECT name FROM system.columns WHERE database = 'd' AND table = 't'"))
        .containsExactly("other");

    String giveUp = "SYSTEM DROP REPLICA 'b' FROM ZKPATH '/t/1'";
    assertThatThrownBy(() -> cluster.sql(b, "CREATE TABLE d.u " + AT_PATH))
        .hasMessageContaining(ALLOW + "; " + giveUp);
    assertRefused(() -> cluster.sql(b, giveUp), "that the replicas [a] lack");
    cluster.sql(b, ALLOW, giveUp);

    assertNothingKept(b);
    assertThat(fetched("d.t")).containsExactly("1");
  }

  @Test
  void twoReplicasThatLeaveAtOnceDoNotCountOnEachOther() {
    lag("d.t");
    SimReplica d = db.add("d", 1);
    cluster.sql(d, "CREATE DATABASE d", "CREATE TABLE d.t " + AT_PATH, "SYSTEM SYNC REPLICA d.t");

    Stream.of(b, d)
        .map(machine -> world.begin(() -> cluster.sql(machine, "DROP TABLE d.t")))
        .toList()
        .forEach(SimWorld.Task::join);

    assertThat(fetched("d.t")).containsExactly("1", "2");
  }

  @Test
  void aPowerCutDuringTheDropLosesNoRow() throws IOException {
    int stride = Sweep.size(7, 1);
    boolean reached = true;
    for (int point = Math.floorMod(SEED, stride); reached; point += stride) {
      try (DdlWorld trial = new DdlWorld(SEED + point)) {
        trial.sql(trial.a, "CREATE TABLE t ON CLUSTER grid " + AT_PATH, "SYSTEM STOP FETCHES");
        trial.sql(trial.b, "INSERT INTO t VALUES (2)");
        trial.b.disk().crashAt(trial.b.disk().operations() + point);
        try {
          trial.sql(trial.b, "DROP TABLE t");
        } catch (EngineException e) {
          assertThat(trial.b.disk().crashed()).as(e.getMessage()).isTrue();
        }
        trial.world.run(Duration.ofSeconds(1));
        reached = trial.b.disk().crashed();
        trial.b.crash();
        trial.restart(trial.b);

        assertThat(
                trial.sql(
                    trial.a, "SYSTEM START FETCHES", "SYSTEM SYNC REPLICA t", "SELECT k FROM t"))
            .as("point %d, seed %d", point, SEED)
            .containsExactly("2");
        trial.world.run(Duration.ofSeconds(10));
        assertThat(trial.b.disk().list("metadata_dropped")).as("point %d", point).isEmpty();
      }
    }
  }

  @Test
  void aReplicaOfADatabaseStaysForRowsThatNoReplicationCopies() {
    db.sql(
        b,
        "CREATE TABLE plain (k UInt8) ORDER BY k",
        "CREATE TABLE t " + TABLE,
        "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, 1)",
        "INSERT INTO plain VALUES (1)");
    assertRefused(() -> cluster.sql(b, "DROP DATABASE r"), "r.plain has 1 rows");

    db.takeAway(db.c);
    db.sql(b, "TRUNCATE TABLE plain", "INSERT INTO every VALUES (5)");
    assertRefused(() -> cluster.sql(b, "DROP DATABASE r"), "r.every has 1 files in its spool");

    cluster.restart(db.c);
    cluster.sql(b, "DROP DATABASE r");
    assertRefused(() -> cluster.sql(db.c, "DROP DATABASE r"), "r.t has 1 rows");
    assertThat(db.sql(db.c, "SELECT k FROM t")).containsExactly("5");
  }

  /** Regression: a DROP ON CLUSTER was taken to concern all replicas. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE d.t ON CLUSTER grid",
        "DROP DATABASE d ON CLUSTER grid",
        "CREATE OR REPLACE TABLE d.t ON CLUSTER grid (k UInt8) ORDER BY k",
        "DROP DATABASE r ON CLUSTER grid"
      })
  void aDropOnAClusterKeepsTheRowsForAReplicaOutsideIt(String statement) throws IOException {
    String table = statement.contains(" r ") ? "r.t" : "d.t";
    createTables();
    SimReplica d = db.add("d", 1);
    cluster.sql(d, DatabaseWorld.CREATE, "CREATE DATABASE d", "CREATE TABLE d.t " + AT_PATH);
    cluster.sql(d, "SYSTEM SYNC REPLICA " + table, "SYSTEM STOP FETCHES");
    if (table.equals("r.t")) {
      cluster.sql(
          b, "SYSTEM STOP FETCHES r.t"); // with a copy each, a and b may count on each other
    }
    cluster.sql(a, "INSERT INTO " + table + " VALUES (1)");
    if (table.equals("r.t")) {
      assertRefused(() -> cluster.sql(a, statement), "can't drop this replica of database r");
    } else {
      cluster.sql(a, statement);
    }
    cluster.sql(d, "SYSTEM START FETCHES", "SYSTEM SYNC REPLICA " + table);
    assertThat(cluster.sql(d, "SELECT k FROM " + table)).containsExactly("1");
    assertNothingKept(a);
    assertNothingKept(b);
  }

  /** One of the two is refused, or both go on serving their parts. */
  @Test
  void twoReplicasThatAreDroppedAtOnceKeepTheRowsForAThird() throws IOException {
    createTables();
    SimReplica d = db.add("d", 1);
    cluster.sql(d, DatabaseWorld.CREATE, "SYSTEM SYNC REPLICA r.t", "SYSTEM STOP FETCHES");
    cluster.sql(a, "INSERT INTO r.t VALUES (1)");
    cluster.sql(b, "SYSTEM SYNC REPLICA r.t");
    try {
      cluster.sql(a, "DROP DATABASE r ON CLUSTER grid");
    } catch (EngineException e) {
      assertThat(e.code()).isEqualTo(ErrorCode.TABLE_WAS_NOT_DROPPED);
    }
    cluster.sql(d, "SYSTEM START FETCHES", "SYSTEM SYNC REPLICA r.t");
    assertThat(cluster.sql(d, "SELECT k FROM r.t")).containsExactly("1");
    assertNothingKept(a);
    assertNothingKept(b);
  }

  /** Regression: each counted on the other, and the shard's rows were gone. */
  @ParameterizedTest
  @ValueSource(ints = {0, 5, 20, 60})
  void ofAShardsReplicasThatAreDroppedAtOnceOneStays(int delayMillis) {
    db.sql(a, "CREATE TABLE t " + TABLE, "INSERT INTO t VALUES (1)");
    world.settle();
    List<SimReplica> refused = new ArrayList<>();
    List<SimWorld.Task<SimReplica>> drops = new ArrayList<>();
    for (SimReplica machine : List.of(a, b)) {
      drops.add(
          world.begin(
              () -> {
                try {
                  cluster.sql(machine, "DROP DATABASE r");
                } catch (EngineException e) {
                  assertThat(e).hasMessageContaining("and no other replica");
                  refused.add(machine);
                }
                return machine;
              }));
      world.run(Duration.ofMillis(delayMillis));
    }
    drops.forEach(SimWorld.Task::join);
    assertThat(refused).as("seed %d", SEED).hasSize(1);
    assertThat(db.sql(refused.get(0), "INSERT INTO t VALUES (2)", "SELECT k FROM t ORDER BY k"))
        .containsExactly("1", "2");
  }

  /** Regression: only the active parts of open tables counted. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "MergeTree | INSERT INTO t VALUES (1); DETACH TABLE t PERMANENTLY | is detached",
        "ReplicatedMergeTree | INSERT INTO t VALUES (1); DETACH TABLE t PERMANENTLY | is detached",
        "MergeTree | INSERT INTO t VALUES (1); ALTER TABLE t DETACH PARTITION ALL | detached parts",
        "ReplicatedMergeTree | INSERT INTO t VALUES (1); ALTER TABLE t DETACH PARTITION ALL |"
            + " detached parts",
        "MergeTree | INSERT INTO t SETTINGS async_insert = 1, wait_for_async_insert = 0,"
            + " async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_ms = 600000"
            + " VALUES (1) | 1 rows"
      })
  void aShardsLastReplicaStaysForRowsThatNoQuerySees(String engine, String script, String reason) {
    db.sql(db.c, "CREATE TABLE t (k UInt8) ENGINE = " + engine + " ORDER BY k");
    db.sql(db.c, script.split("; "));
    assertRefused(() -> cluster.sql(db.c, "DROP DATABASE r"), reason);
    cluster.sql(db.c, ALLOW, "DROP DATABASE r");
  }

  @Test
  void aShardsLastReplicaDoesNotCountOnTheTablesOfARemovedOne() {
    db.sql(a, "CREATE TABLE t " + TABLE, "INSERT INTO t VALUES (1)");
    world.settle();
    db.takeAway(b);
    cluster.sql(a, "SYSTEM DROP DATABASE REPLICA '1|b'");
    assertRefused(() -> cluster.sql(a, "DROP DATABASE r"), "r.t has 1 rows");
  }

  @Test
  void aLostReplicaKeepsItsLastCopiesWhenItClones() {
    db.sql(
        a,
        "CREATE TABLE t %s SETTINGS min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2"
            .formatted(TABLE),
        "SYSTEM STOP MERGES",
        "SYSTEM STOP FETCHES");
    db.sql(b, "INSERT INTO t VALUES (100)");
    db.takeAway(b);
    for (int k = 0; k < 6; k++) {
      db.sql(a, "INSERT INTO t VALUES (" + k + ")");
    }
    world.run(Duration.ofMinutes(10));
    assertThat(world.keeper().paths())
        .filteredOn(path -> path.endsWith("/replicas/b/is_lost"))
        .singleElement()
        .satisfies(
            path -> assertThat(world.keeper().get(path).orElseThrow().text()).isEqualTo("1"));
    assertRefused(() -> db.sql(a, "SYSTEM DROP REPLICA 'b'"), "that the replicas [a] lack");

    cluster.restart(b);

    db.sql(a, "SYSTEM START MERGES"); // the sync also waits for those that b plans
    assertThat(fetched("r.t")).hasSize(7).contains("100");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE copy AS d.t ENGINE = MergeTree ORDER BY k; ALTER TABLE copy ATTACH PARTITION"
            + " ALL FROM d.t",
        "CREATE TABLE copy AS d.t ENGINE = MergeTree ORDER BY k; ALTER TABLE copy REPLACE PARTITION"
            + " tuple() FROM d.t",
        "CREATE TABLE copy (k UInt8) ENGINE = ReplicatedMergeTree('/copy', 'a') ORDER BY k; ALTER"
            + " TABLE copy ATTACH PARTITION ALL FROM d.t",
        "CREATE TABLE copy (k UInt8) ENGINE = ReplicatedMergeTree('/copy', 'a') ORDER BY k; ALTER"
            + " TABLE copy REPLACE PARTITION tuple() FROM d.t",
        "SELECT 1; CREATE TABLE copy CLONE AS d.t ENGINE = MergeTree ORDER BY k"
      })
  void aPartitionIsCopiedOnlyWhenItsSourceHasAllRows(String script) {
    lag("d.t");
    String copy = script.split("; ")[1];
    cluster.sql(a, script.split("; ")[0]);

    assertThatThrownBy(() -> cluster.sql(a, copy))
        .hasMessageContaining("nothing was copied")
        .hasMessageContaining("coppice_allow_row_loss = 1");
    SimWorld.Task<List<String>> waiting = world.begin(() -> cluster.sql(a, copy));
    world.run(Duration.ofSeconds(30));
    cluster.sql(a, "SYSTEM START FETCHES");
    waiting.join();

    assertThat(cluster.sql(a, "SELECT k FROM copy ORDER BY k")).containsExactly("1", "2");
  }

  @Test
  void aCopiedPartitionIsALastCopyAlthoughItsSourceHasIt() throws IOException {
    createTables();
    cluster.sql(a, "DETACH TABLE d.t");
    cluster.sql(
        b,
        "CREATE TABLE stage (k UInt8) ORDER BY k",
        "INSERT INTO stage VALUES (1)",
        "ALTER TABLE d.t REPLACE PARTITION tuple() FROM stage",
        "DROP TABLE d.t",
        "DROP TABLE stage");
    cluster.sql(a, "ATTACH TABLE d.t");
    assertThat(fetched("d.t")).containsExactly("1");
    assertNothingKept(b);
  }

  @Test
  void aDeadReplicaIsNotDroppedBeforeAKeptOneHasASuccessor() throws IOException {
    lag("d.t");
    db.takeAway(a);
    cluster.sql(b, "DROP TABLE d.t");
    String drop = "SYSTEM DROP REPLICA 'a' FROM ZKPATH '/t/1'";
    assertRefused(() -> cluster.sql(b, drop), "the dropped replicas [b] keep rows");
    SimReplica d = db.add("d", 1);
    assertThat(
            cluster.sql(
                d,
                "CREATE TABLE t " + AT_PATH,
                "SYSTEM SYNC REPLICA t",
                drop,
                "SELECT k FROM t ORDER BY k"))
        .containsExactly("1", "2");
    assertNothingKept(b);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*REPLICA(_.*)?")
  void detachedPartsStayWhileTheTableHasOtherReplicas(Removal removal) throws IOException {
    lag(removal.table);
    cluster.sql(
        b, "ALTER TABLE " + removal.table + " DETACH PARTITION ALL SETTINGS alter_sync = 2");
    if (removal.way == Way.REFUSED) {
      assertRefused(() -> cluster.sql(b, removal.statements()), "detached parts");
      return;
    }
    cluster.sql(b, removal.statements());
    b.crash();
    cluster.restart(b);
    world.run(Duration.ofSeconds(10));
    assertThat(b.engine().leavingReplicas().statuses())
        .singleElement()
        .asString()
        .contains("detached/all_");
    cluster.sql(a, removal.statements());
    assertNothingKept(b);
  }

  @Test
  void aDropInAReplicatedDatabaseKeepsTheSpoolOfEachReplica() {
    db.sql(
        b, "CREATE TABLE t " + TABLE, "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, 1)");
    db.takeAway(db.c);
    db.sql(b, "INSERT INTO every VALUES (5)");
    assertRefused(() -> db.sql(b, "DROP TABLE every"), "1 files in its spool");
    db.sql(
        b,
        "CREATE TABLE forced AS every",
        "INSERT INTO forced VALUES (6)",
        ALLOW,
        "DROP TABLE forced");
    cluster.submit(a, "DROP TABLE r.every");
    world.run(Duration.ofMinutes(5));
    db.assertSame("after the drop");
    world.run(Duration.ofMinutes(2));
    assertThat(db.sql(db.c, "SELECT k FROM t")).containsExactly("5");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKeptReplicaOutlastsTheLossOfZooKeeper(boolean fromCopy) throws IOException {
    createTables();
    ZnodeTree copy = world.keeper().copy();
    db.takeAway(a);
    cluster.sql(b, "INSERT INTO d.t VALUES (2)", "DROP TABLE d.t");
    world.run(Duration.ofSeconds(10));
    if (fromCopy) {
      world.restoreZnodes(copy);
    } else {
      world.loseZnodes();
    }
    world.run(Duration.ofMinutes(2));
    assertThat(b.engine().leavingReplicas().statuses())
        .singleElement()
        .asString()
        .contains("lost or set back");
    cluster.sql(b, ALLOW, "SYSTEM DROP REPLICA 'b' FROM ZKPATH '/t/1'");
    assertNothingKept(b);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theZnodesOfADeadReplicaAreNoCopyForAThird(boolean thirdIsAway) throws IOException {
    createTables();
    SimReplica d = db.add("d", 1);
    cluster.sql(d, "CREATE TABLE t " + AT_PATH, "SYSTEM STOP FETCHES");
    cluster.sql(a, "INSERT INTO d.t VALUES (1)");
    cluster.sql(b, "SYSTEM SYNC REPLICA d.t");
    db.takeAway(a);
    if (thirdIsAway) {
      db.takeAway(d);
    }
    cluster.sql(b, "DROP TABLE d.t");
    cluster.restart(d);
    assertThat(cluster.sql(d, "SYSTEM SYNC REPLICA t", "SELECT k FROM t")).containsExactly("1");
    assertNothingKept(b);
  }

  @Test
  void aSpoolThatCannotBeDroppedDoesNotHoldUpItsDatabase() {
    db.sql(
        b,
        "CREATE TABLE t " + TABLE,
        "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, 1) SETTINGS flush_on_detach = 0",
        "SYSTEM STOP DISTRIBUTED SENDS every",
        "INSERT INTO every VALUES (5)");
    cluster.submit(a, "DROP TABLE r.every");
    world.run(Duration.ofSeconds(10));
    assertThat(db.sql(b, "SHOW TABLES FROM r_broken_tables")).hasSize(1);
    assertThat(db.sql(b, "INSERT INTO t VALUES (6)", "SELECT k FROM t")).containsExactly("6");
  }
}
