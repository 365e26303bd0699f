package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The number of rows that {@link Session#update} and JDBC report. */
@Timeout(120)
class ChangedRowsTest {
  private static final String PATCHES =
      "MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column ="
          + " 1";
  private static final String REPLICATED = "ReplicatedMergeTree('/t', '{replica}') ORDER BY k";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final SimPartTransport transport =
      new SimPartTransport(TimeSource.system(), new Random(1));

  private TestReplica a;
  private TestReplica b;
  private Session session;

  @BeforeEach
  void open(@TempDir Path directory) {
    a = new TestReplica("a", EngineConfig.at(directory.resolve("a")), keeper.connect(), transport);
    b = new TestReplica("b", EngineConfig.at(directory.resolve("b")), keeper.connect(), transport);
    session = new Session(a.engine);
  }

  @AfterEach
  void close() {
    a.close();
    b.close();
  }

  /** Creates the table, and returns the engine of a second client. */
  private Engine create(String engine) throws IOException {
    String create =
        "CREATE TABLE t (k Int32, v Int32, p Int32 DEFAULT k % 2) ENGINE = "
            + engine.replace(" ORDER BY", " PARTITION BY p ORDER BY");
    a.run(create);
    if (!engine.equals(REPLICATED)) {
      return a.engine;
    }
    b.run(create);
    return b.engine;
  }

  private static <T> List<T> together(List<Callable<T>> tasks) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(tasks.size());
    try {
      List<T> results = new ArrayList<>();
      for (Future<T> result : threads.invokeAll(tasks)) {
        results.add(result.get());
      }
      return results;
    } finally {
      threads.shutdown();
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree ORDER BY k", PATCHES, REPLICATED})
  void aChangeCountsTheRowsThatItsConditionFinds(String engine) throws IOException {
    Session other = new Session(create(engine));
    assertThat(other.update("INSERT INTO t (k, v) SELECT number, 0 FROM numbers(10)"))
        .isEqualTo(10);
    assertThat(session.update("UPDATE t SET v = v + 1 WHERE k < ?", 4)).isEqualTo(4);
    assertThat(session.update("UPDATE t SET v = v IN PARTITION 1 WHERE v = 1")).isEqualTo(2);
    assertThat(other.update("DELETE FROM t WHERE v = 1 AND k > 0")).isEqualTo(3);
    assertThat(session.update("DELETE FROM t WHERE v = 1 AND k > 0")).isZero();
    assertThat(session.update("ALTER TABLE t UPDATE v = 7 WHERE k IN (SELECT 9)")).isEqualTo(1);
    other.update("ALTER TABLE t DELETE WHERE k = 8 SETTINGS mutations_sync = 0");
    assertThat(session.update("ALTER TABLE t DELETE WHERE k >= 7")).isEqualTo(2);
    assertThat(session.update("DELETE FROM t WHERE 0")).isZero();
    assertThat(session.update("UPDATE t SET v = 2 WHERE _part != ''")).isEqualTo(4);
    assertThat(
            session.update(
                "DELETE FROM t WHERE 1 SETTINGS lightweight_delete_mode = 'lightweight_update'"))
        .isEqualTo(4);
    assertThat(a.tsv("SELECT count() FROM t")).isEqualTo("0");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree ORDER BY k", PATCHES, REPLICATED})
  void ofClientsThatChangeOneVersionOfARowExactlyOneCountsIt(String engine) throws Exception {
    List<Engine> engines = List.of(a.engine, create(engine));
    a.run("INSERT INTO t (k, v) SELECT number, 0 FROM numbers(5)");
    for (int key = 0; key < 5; key++) {
      List<Callable<Long>> clients = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        Session client = new Session(engines.get(i % 2));
        String change =
            (i == key ? "DELETE FROM t" : "UPDATE t SET v = 1") + " WHERE v = 0 AND k = " + key;
        clients.add(() -> client.update(change));
      }
      assertThat(together(clients)).containsExactlyInAnyOrder(0L, 0L, 0L, 1L);
    }
  }

  @Test
  @Tag("extended")
  void deletesBesideInsertsCountEachRowOnce() throws Exception {
    create("MergeTree ORDER BY k");
    List<Callable<Long>> clients = new ArrayList<>();
    for (String sql :
        List.of(
            "INSERT INTO t (k, v) VALUES (1, 0), (2, 0)",
            "DELETE FROM t WHERE v = 0",
            "DELETE FROM t WHERE k > 0")) {
      Session client = new Session(a.engine);
      clients.add(
          () -> {
            long rows = 0;
            for (int i = 0; i < 20; i++) {
              rows += client.update(sql);
            }
            return rows;
          });
    }
    List<Long> rows = together(clients);
    assertThat(rows.get(1) + rows.get(2) + session.update("DELETE FROM t WHERE 1"))
        .isEqualTo(rows.get(0))
        .isEqualTo(40);
  }

  @Test
  void aCountTellsNothingOfRowsThatTheUserMayNotRead() throws IOException {
    create("MergeTree ORDER BY k");
    a.run(
        "INSERT INTO t (k, v) SELECT number, 0 FROM numbers(6)",
        "CREATE USER u IDENTIFIED BY 'x'",
        "GRANT ALTER DELETE ON t TO u");
    Session user = Session.of(a.engine, "u", "x");
    assertThatThrownBy(() -> user.update("DELETE FROM t WHERE k = 0"))
        .hasMessageContaining("SELECT");
    a.run("GRANT SELECT ON t TO u");
    assertThat(user.update("DELETE FROM t WHERE k < 3")).isEqualTo(3);
    a.run("CREATE ROW POLICY p ON t USING k = 3 TO u");
    assertThatThrownBy(() -> user.update("DELETE FROM t WHERE 1"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED));
    assertThat(session.update("DELETE FROM t WHERE 1")).isEqualTo(3);
  }

  /** Each replica running it would add 1 again. */
  @Test
  @Tag("extended")
  void anUpdateThroughTheLogOfADatabaseTakesEffectOnceInAShard(@TempDir Path third)
      throws IOException {
    try (TestReplica c =
        new TestReplica("c", EngineConfig.at(third), keeper.connect(), transport)) {
      for (TestReplica one : List.of(a, b, c)) {
        ClusterDdl.start(one.engine, DdlConfig.of("host" + List.of(a, b, c).indexOf(one), 9000));
      }
      String database = "CREATE DATABASE r ENGINE = Replicated('/r', '%s', '{replica}')";
      a.run(database.formatted(1));
      b.run(database.formatted(1));
      a.tsv("CREATE TABLE r.t (k Int32, v Int32) ENGINE = ReplicatedMergeTree ORDER BY k");
      a.run("INSERT INTO r.t VALUES (1, 0)");
      assertThat(session.update("UPDATE r.t SET v = v + 1 WHERE 1")).isEqualTo(1);
      c.run(database.formatted(2), "SYSTEM SYNC DATABASE REPLICA r");
      assertThat(a.tsv("UPDATE r.t SET v = v + 1 WHERE 1 SETTINGS mutations_sync = 2").lines())
          .hasSize(3);
      assertThat(b.tsv("SELECT v FROM r.t")).isEqualTo("2");
      assertThat(a.tsv("SELECT count() FROM system.mutations WHERE database = 'r'")).isEqualTo("2");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "_part_offset = lastOffset()",
        "_part_offset = IFNULL((SELECT max(_part_offset) FROM t), 0)",
        "(SELECT max(_part_offset) FROM t) IN (_part_offset, 9)",
        "1 SETTINGS additional_table_filters = {'t': '_part_offset = lastOffset()'}"
      })
  void aReplicaNoticesASubqueryInsideACall(String where) throws IOException {
    create(REPLICATED);
    a.run(
        "INSERT INTO t (k) VALUES (1)",
        "CREATE FUNCTION lastOffset AS () -> (SELECT max(number) FROM numbers(1))");
    assertThatThrownBy(() -> session.update("DELETE FROM t WHERE " + where))
        .hasMessageContaining("after the subquery");
  }

  @Test
  @Tag("extended")
  void aReplicaTakesPartsFromASubqueryOnlyIfForced() throws IOException {
    create(REPLICATED);
    session.update("INSERT INTO t (k, v) SELECT number % 4, 0 FROM numbers(5)");
    String delete =
        "DELETE FROM t WHERE (_part, _part_offset) NOT IN (SELECT _part, _part_offset FROM t LIMIT 1 BY k)";
    String advice = "allow_nondeterministic_mutations = 1";
    assertThatThrownBy(() -> session.update(delete)).hasMessageContaining(advice);
    assertThat(session.update(delete + " SETTINGS " + advice)).isEqualTo(1);
    assertThat(session.update("DELETE FROM t WHERE 1")).isEqualTo(4);
  }

  private void fillTwoParts() throws IOException {
    create(REPLICATED);
    a.run("INSERT INTO t (k) VALUES (0)", "INSERT INTO t (k) VALUES (2)");
    b.run("SYSTEM SYNC REPLICA t");
  }

  private void stopMerges() throws IOException {
    a.run("SYSTEM STOP MERGES t", "SET alter_sync = 0, mutations_sync = 0");
    b.run("SYSTEM STOP MERGES t");
  }

  private void requireKeys(String keys) throws IOException {
    b.run("SYSTEM START MERGES t");
    a.run("SYSTEM START MERGES t", "ALTER TABLE t DELETE WHERE k = 8 SETTINGS mutations_sync = 2");
    for (TestReplica one : List.of(a, b)) {
      assertThat(one.tsv("SELECT arraySort(groupArray(k)) FROM t")).isEqualTo(keys);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "OPTIMIZE TABLE t PARTITION 0",
        "ALTER TABLE t UPDATE v = 1 IN PARTITION 0 WHERE 1"
      })
  void aReplicaRefusesThePlacesOfPartsThatAreToBeRewritten(String first) throws IOException {
    fillTwoParts();
    stopMerges();
    a.run("INSERT INTO t (k) VALUES (1)", first);
    for (String where : List.of("_part != '0_0_0_0'", "_part = '0_0_0_0'", "_part_offset = 1")) {
      a.refuses(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE t DELETE WHERE " + where);
    }
    a.run("ALTER TABLE t DELETE WHERE _part = '1_0_0_0' AND _part_offset = 0");
    requireKeys("[0,2]");
  }

  @Test
  void aReplicaPlansNoMergeBeforeAMutationByPlace() throws IOException {
    fillTwoParts();
    stopMerges();
    a.run("ALTER TABLE t DELETE WHERE _part != '0_0_0_0'", "OPTIMIZE TABLE t FINAL");
    requireKeys("[0]");
  }

  @Test
  @Tag("extended")
  void anAlterOfAReplicaDoesNotRenameThePartsThatItNames() throws IOException {
    fillTwoParts();
    String delete = ", DELETE WHERE _part != '0_0_0_0'";
    a.refuses(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE t MODIFY COLUMN v Int64" + delete);
    a.run("ALTER TABLE t ADD COLUMN n Int64" + delete);
    requireKeys("[0]");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"OPTIMIZE TABLE t FINAL", "ALTER TABLE t MODIFY COLUMN v Int64"})
  void aReplicaGuardsThePlacesOfPartsThatItHasYetToFetch(String first) throws IOException {
    create(REPLICATED);
    stopMerges();
    b.run("SYSTEM STOP FETCHES t", "SET mutations_sync = 0");
    a.run("INSERT INTO t (k) VALUES (0), (1)", "INSERT INTO t (k) VALUES (2)", first);
    b.refuses(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE t DELETE WHERE _part != '0_0_0_0'");
    a.run("INSERT INTO t (k, p) VALUES (3, 7)");
    b.run("ALTER TABLE t DELETE WHERE _part = '7_0_0_0'", "SYSTEM START FETCHES t");
    requireKeys("[0,1,2]");
  }

  @Test
  @Tag("extended")
  void aMutationKeepsTheTableNameOfItsStatement() throws IOException {
    fillTwoParts();
    stopMerges();
    a.run("ALTER TABLE t UPDATE v = length(_table) WHERE 1, DELETE WHERE _table != 't'");
    b.run("RENAME TABLE t TO other", "SYSTEM START MERGES other");
    b.run("ALTER TABLE other DELETE WHERE v != 1 SETTINGS mutations_sync = 1");
    b.run("RENAME TABLE other TO t");
    requireKeys("[0,2]");
  }

  @Test
  @Tag("extended")
  void aLateReplicaReadsAVirtualColumnThatIsHiddenByNow() throws IOException {
    fillTwoParts();
    b.run("SYSTEM STOP MERGES t", "SYSTEM STOP FETCHES t");
    a.run("ALTER TABLE t DELETE WHERE _part NOT LIKE '0%' SETTINGS mutations_sync = 1");
    b.refuses(ErrorCode.BAD_ARGUMENTS, "ALTER TABLE t ADD COLUMN _part String");
    a.run("ALTER TABLE t ADD COLUMN _part String");
    b.run("ALTER TABLE t ADD COLUMN n Int32 SETTINGS alter_sync = 0");
    requireKeys("[0,2]");
  }

  @Test
  @Tag("extended")
  void aMutationByRowIdPrecedesTheMergeOfAReplicaThatStoresNoIds() throws IOException {
    fillTwoParts();
    a.run(
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    stopMerges();
    a.run("ALTER TABLE t DELETE WHERE _block_offset = 1", "OPTIMIZE TABLE t FINAL");
    b.run("SYSTEM START MERGES t", "ALTER TABLE t DELETE WHERE k = 8 SETTINGS mutations_sync = 1");
    requireKeys("[0,2]");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree ORDER BY k", REPLICATED})
  void partitionCommandsFollowTheMutationsAheadOfThem(String engine) throws IOException {
    create(engine);
    a.run(
        "CREATE TABLE s AS t ENGINE = " + engine.replace("/t", "/s") + " PARTITION BY p",
        "INSERT INTO t (k) VALUES (0), (1), (2), (3), (5)",
        "INSERT INTO s (k) VALUES (4)",
        "SET mutations_sync = 0");
    String part = a.tsv("SELECT _part FROM t WHERE k = 1");
    a.run(
        "ALTER TABLE t DELETE WHERE k = 5, DETACH PART '" + part + "'",
        "ALTER TABLE t UPDATE v = 1 WHERE 1, ATTACH PARTITION 1",
        "ALTER TABLE t DELETE WHERE k = 1, MOVE PARTITION 1 TO TABLE s",
        "ALTER TABLE t DELETE WHERE k > 0, ATTACH PARTITION 0 FROM s, UPDATE v = v + 1 WHERE 1",
        "ALTER TABLE t UPDATE v = v * 2 WHERE 1, ATTACH PARTITION 0 FROM t, ADD COLUMN n Int8",
        "ALTER TABLE t DELETE WHERE k = 8 SETTINGS mutations_sync = 1");
    String rows = "SELECT arraySort(groupArray(k * 10 + v)) FROM ";
    assertThat(a.tsv(rows + "t")).isEqualTo("[4,4,42,42]");
    assertThat(a.tsv(rows + "s")).isEqualTo("[30,40]");
  }

  /** Commands about parts used to run before all but DELETE and UPDATE. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree ORDER BY k", REPLICATED})
  void partitionCommandsFollowTheColumnCommandsAheadOfThem(String engine) throws IOException {
    String table = "CREATE TABLE %s (k Int8, v Int8 DEFAULT 5) ENGINE = %s PARTITION BY k";
    a.run(
        table.formatted("t", engine),
        table.formatted("s", engine.replace("/t", "/s")),
        "INSERT INTO s VALUES (1, 9)",
        "SET mutations_sync = 0, alter_sync = 0");
    for (String command : List.of("CLEAR COLUMN v", "DROP COLUMN v, ADD COLUMN v Int8 DEFAULT 5")) {
      a.run(
          "INSERT INTO t SETTINGS insert_deduplicate = 0 VALUES (0, 9), (2, 9), (3, 9)",
          "ALTER TABLE t " + command + ", MOVE PARTITION 2 TO TABLE s, ATTACH PARTITION 1 FROM s",
          "ALTER TABLE t DELETE WHERE k = 3 SETTINGS mutations_sync = 1");
      assertThat(a.tsv("SELECT arraySort(groupArray(k * 10 + v)) FROM t")).isEqualTo("[5,19]");
      assertThat(a.tsv("SELECT v FROM s WHERE k = 2")).isEqualTo("5");
      a.run(
          "TRUNCATE t SETTINGS alter_sync = 1",
          "ALTER TABLE s DROP PARTITION 2 SETTINGS alter_sync = 1");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "DROP COLUMN n, ADD COLUMN `n.x` Array(Int8)",
        "DROP COLUMN `n.x`, ADD COLUMN n Nested(x Int8)"
      })
  void partitionCommandsFollowANestedColumnThatIsAddedAgain(String commands) throws IOException {
    a.run(
        "CREATE TABLE t (k Int8, n Nested(x Int8)) ENGINE = MergeTree PARTITION BY k ORDER BY k",
        "CREATE TABLE s AS t",
        "INSERT INTO t VALUES (1, [7])",
        "INSERT INTO s VALUES (2, [8])",
        "ALTER TABLE t " + commands + ", MOVE PARTITION 1 TO TABLE s, ATTACH PARTITION 2 FROM s");
    assertThat(a.tsv("SELECT n.x FROM t")).isEqualTo("[8]");
    assertThat(a.tsv("SELECT n.x FROM s WHERE k = 1")).isEqualTo("[]");
  }
}
