package io.coppice.query.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.SqlViewQueries;
import io.coppice.query.snapshot.SnapshotWorld.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Single cases of a statement beside a change. */
class StatementSnapshotTest {
  private static final String ROW = "INSERT INTO t VALUES (1, 1, 19.5, 'a', 7)";
  private static final String OTHER_ROW = "INSERT INTO t VALUES (2, 1, 1, 'b', 8)";

  private SnapshotWorld world;

  private void open(Kind kind) throws IOException {
    world = new SnapshotWorld(kind, new Random(1));
    world.run(ROW);
  }

  @AfterEach
  void close() {
    world.close();
  }

  private String during(String statement, String... changes) throws Exception {
    return world.during(() -> world.run(statement), () -> world.run(changes));
  }

  private void requireAborted(String statement, String... changes) {
    assertThatThrownBy(() -> during(statement, changes))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.ABORTED));
  }

  /** Release c3a5bef4 stored 1950. */
  @ParameterizedTest
  @EnumSource
  void aCopyKeepsItsValuesBesideAChangeOfTheirType(Kind kind) throws Exception {
    open(kind);
    during(
        "INSERT INTO u SELECT * FROM t WHERE k > (SELECT beside())",
        "ALTER TABLE t MODIFY COLUMN v Decimal(18, 4)");

    assertThat(world.run("SELECT v FROM u")).isEqualTo("19.5");
  }

  @Test
  void twoReadsOfATableSeeTheSameRows() throws Exception {
    open(Kind.PLAIN);

    assertThat(
            during("SELECT count() FROM t WHERE k NOT IN (SELECT k + beside() FROM t)", OTHER_ROW))
        .isEqualTo("0");
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "DEDUPLICATING"})
  void anInsertStaysHiddenUntilAViewThatReadsItsTableHasRun(Kind kind) throws Exception {
    open(kind);
    world.run(
        "CREATE MATERIALIZED VIEW late ENGINE = MergeTree ORDER BY k AS SELECT k + beside() AS k FROM t WHERE t.k IN (SELECT k FROM plain)");
    String counts =
        "SELECT (SELECT count() FROM t), (SELECT count() FROM log), (SELECT count() FROM memory), (SELECT count() FROM joined), (SELECT count() FROM late)";
    List<String> meanwhile = new ArrayList<>();

    world.during(
        () -> world.run(OTHER_ROW),
        () ->
            meanwhile.add(
                world.run(
                    "ALTER TABLE t UPDATE n = 0 WHERE 1 SETTINGS mutations_sync = 1", counts)));

    assertThat(meanwhile).containsExactly("1\t1\t1\t1\t0");
    assertThat(world.run(counts)).isEqualTo("2\t2\t2\t2\t1");
  }

  @Test
  void aRetryThatOvertakesItsFirstAttemptSeesItsRows() throws Exception {
    open(Kind.DEDUPLICATING);
    world.run(
        "CREATE MATERIALIZED VIEW late ENGINE = MergeTree ORDER BY k AS SELECT k + beside() AS k FROM t WHERE t.k IN (SELECT k FROM plain)");
    List<String> meanwhile = new ArrayList<>();

    world.during(
        () -> world.run(OTHER_ROW),
        () ->
            meanwhile.add(
                world.run(
                    OTHER_ROW,
                    "SELECT count(), (SELECT count() FROM memory), (SELECT count() FROM late) FROM t")));

    assertThat(meanwhile).containsExactly("2\t2\t1");
  }

  @Test
  void aTableWithAComputedNameIsOfTheSameMomentOrFails() throws Exception {
    open(Kind.PLAIN);
    world.run("SYSTEM STOP MERGES t");
    String query =
        "SELECT (SELECT count() + beside() FROM u), (SELECT count() FROM cluster(c, default, lower('T')))";

    assertThat(during(query, OTHER_ROW)).isEqualTo("0\t1");
    requireAborted(query, "TRUNCATE TABLE t");
  }

  @Test
  void aNewTableDoesNotNarrowAColumnThatWasWidenedMeanwhile() throws Exception {
    open(Kind.PLAIN);

    requireAborted(
        "CREATE TABLE copy ENGINE = MergeTree ORDER BY k AS SELECT k, n FROM t WHERE k > (SELECT beside())",
        "ALTER TABLE t MODIFY COLUMN n Int64",
        "INSERT INTO t (k, n) VALUES (2, 5000000000)");
  }

  @Test
  void aPolicyOfADefinerCannotBeOutrunByARename() throws Exception {
    open(Kind.PLAIN);
    world.run(
        "INSERT INTO u SELECT * FROM t",
        "CREATE USER ann",
        "GRANT SELECT ON *.* TO ann",
        "CREATE ROW POLICY none ON u USING k > 5 TO ann",
        "CREATE VIEW hers DEFINER = ann SQL SECURITY DEFINER AS SELECT k FROM u");

    requireAborted(
        "SELECT (SELECT count() + beside() FROM t), (SELECT count() FROM hers)",
        "RENAME TABLE u TO w");
  }

  @Test
  void aStatementKeepsOnlyTheFilesOfItsOwnTables() throws IOException {
    open(Kind.PLAIN);
    Disk read = world.engine.table(TableName.of("t")).directory();
    Disk other = world.engine.table(TableName.of("log")).directory();

    try (QueryResult result = new Session(world.engine).execute("SELECT k FROM t")) {
      world.run("DROP TABLE t SYNC", "DROP TABLE log SYNC");
      awaitDeletion(other, "all_1_1_0");
      assertThat(read.exists("1_1_1_0")).isTrue();
      assertThat(result.next()).isTrue();
      assertThat(result.next()).isFalse();
    }
    awaitDeletion(read, "1_1_1_0");
  }

  /** A background thread may hold a dropped table for a moment, and then deletes its files. */
  private static void awaitDeletion(Disk table, String part) {
    assertTimeoutPreemptively(
        Duration.ofMinutes(1),
        () -> {
          while (table.exists(part)) {
            Thread.sleep(1);
          }
        });
  }

  @Test
  void anAliasLooksUpInTheSnapshot() throws Exception {
    open(Kind.PLAIN);
    for (String engine : List.of("MergeTree ORDER BY k", "Memory")) {
      world.run(
          "CREATE OR REPLACE TABLE a (k UInt32, j Float64 ALIAS joinGet('joined', 'v', k), d Float64 ALIAS dictGet('direct', 'v', k)) ENGINE = "
              + engine,
          "INSERT INTO a VALUES (2)");
      String query = "SELECT j, d FROM a WHERE k > (SELECT beside())";
      String kept = "SELECT count() FROM a WHERE j + d = 2";
      assertThat(during(query, OTHER_ROW)).isEqualTo("0\t0");
      assertThat(world.run(kept, kept, kept)).isEqualTo("1");
      assertThat(during(query, "TRUNCATE TABLE joined", "TRUNCATE TABLE log")).isEqualTo("1\t1");
      assertThat(world.run(kept)).isEqualTo("0");
    }
  }

  @Test
  void whatFollowsALateViewSeesTheRowsOfItsInsert() throws IOException {
    open(Kind.PLAIN);
    world.run(
        "CREATE TABLE x (k UInt32, j Float64 DEFAULT joinGet('joined', 'v', k), d Float64 DEFAULT dictGet('direct', 'v', k)) ENGINE = MergeTree ORDER BY k",
        "CREATE MATERIALIZED VIEW late TO x AS SELECT k FROM t WHERE k IN (SELECT k FROM plain)",
        "CREATE MATERIALIZED VIEW y ENGINE = Memory AS SELECT j, d, k IN (SELECT k FROM log) AS found FROM x");
    assertThat(world.run(OTHER_ROW, "SELECT * FROM y")).isEqualTo("1\t1\t1");
  }

  @Test
  void aJoinTableShowsAPendingClearColumn() throws IOException {
    open(Kind.PLAIN);
    world.run(
        "SELECT v FROM joined",
        "SYSTEM STOP MERGES joined",
        "ALTER TABLE joined CLEAR COLUMN v SETTINGS alter_sync = 0");
    assertThat(world.run("SELECT v FROM joined")).isEqualTo("0");
  }

  @Test
  void anOldSnapshotDoesNotReloadARenamedDictionary() throws Exception {
    open(Kind.PLAIN);
    world.run(
        "CREATE DICTIONARY d (k UInt64, v Float64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'log')) LAYOUT(HASHED()) LIFETIME(0)");
    during(
        "SELECT (SELECT count() + beside() FROM log), (SELECT count() FROM d)",
        "RENAME DICTIONARY d TO e",
        OTHER_ROW,
        "SYSTEM RELOAD DICTIONARY e");
    assertThat(world.run("SELECT count() FROM e")).isEqualTo("2");
  }

  @Test
  void aTableThatIsAttachedAgainReusesNoNameOfAHeldPart() throws Exception {
    open(Kind.PLAIN);
    during(
        "SELECT count() + (SELECT beside()) FROM t",
        "DETACH TABLE t",
        "ATTACH TABLE t",
        "TRUNCATE TABLE t",
        "DETACH TABLE t",
        "ATTACH TABLE t",
        OTHER_ROW);
    assertThat(world.run("SELECT _part FROM t")).isNotEqualTo("1_1_1_0");
  }

  @Test
  void aConsistentReadSkipsAPartThatWasDroppedBeforeItsQuorum() throws Exception {
    open(Kind.PLAIN);
    for (String name : List.of("a", "b")) {
      world.run(
          "CREATE TABLE %s (k UInt32) ENGINE = ReplicatedMergeTree('/q', '%s') ORDER BY k"
              .formatted(name, name));
    }
    world.run("SYSTEM STOP FETCHES b");
    assertThatThrownBy(
            () ->
                world.run(
                    "INSERT INTO a SETTINGS insert_quorum = 2, insert_quorum_timeout = 1 VALUES (5)"))
        .hasMessageContaining("quorum");
    assertThat(
            during(
                "SELECT (SELECT count() + beside() FROM u), (SELECT sum(k) FROM a) SETTINGS select_sequential_consistency = 1",
                "TRUNCATE TABLE a"))
        .isEqualTo("0\t0");
  }

  private Object requireWaiting(String statement) {
    return assertThatThrownBy(() -> world.run("SET max_execution_time = 1", statement))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.TIMEOUT_EXCEEDED));
  }

  @Test
  @Tag("extended")
  void aTableIsNotReplacedByACopyThatLacksHiddenRows() throws Exception {
    open(Kind.PLAIN);
    world.run(
        "CREATE TABLE shards AS u ENGINE = Distributed(c, default, u)",
        "CREATE MATERIALIZED VIEW to_shards TO shards AS SELECT * FROM t",
        "CREATE MATERIALIZED VIEW late ENGINE = Memory AS SELECT k + beside() AS k FROM t WHERE t.k IN (SELECT k FROM plain)");
    world.during(
        () -> world.run(OTHER_ROW),
        () ->
            requireWaiting(
                "CREATE OR REPLACE TABLE u " + world.definition() + " AS SELECT * FROM u"));
    assertThat(world.run("SELECT k FROM u")).isEqualTo("2");
  }

  @Test
  @Tag("extended")
  @SuppressWarnings("try") // the publication only has to be there
  void theRetryOfAProducerIsNotAcknowledgedWhileItsRowsAreHidden() throws IOException {
    open(Kind.PLAIN);
    String insert =
        "INSERT INTO u (k) SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (1)";
    try (var unfinished =
        world.engine.table(TableName.of("u")).storage().context().publications().begin()) {
      world.run(insert);
      SnapshotWorld.await(world.start(() -> requireWaiting(insert)));
    }
    assertThat(world.run(insert, "SELECT count() FROM u")).isEqualTo("1");
  }

  /** Opens a world in which an insert into t calls {@code beside()} while its rows are hidden. */
  private void openWithLateView() throws IOException {
    open(Kind.PLAIN);
    world.run(
        "CREATE MATERIALIZED VIEW late ENGINE = Memory AS SELECT k + beside() AS k FROM t WHERE t.k IN (SELECT k FROM plain)");
  }

  /** Runs statements while the second row of t is hidden, and returns the rows of the last. */
  private String whileHidden(String... statements) throws Exception {
    List<String> rows = new ArrayList<>();
    world.during(() -> world.run(OTHER_ROW), () -> rows.add(world.run(statements)));
    return rows.get(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/b', 'r')"})
  void oneOfTwoLateViewsSeesTheRowsOfBothInserts(String engine) throws Exception {
    open(Kind.PLAIN);
    world.run(
        "CREATE TABLE b (k UInt32) ENGINE = " + engine + " ORDER BY k",
        "CREATE TABLE pairs (k UInt32) ENGINE = Memory",
        "CREATE VIEW common AS SELECT k FROM t WHERE k IN (SELECT k FROM b)",
        "CREATE MATERIALIZED VIEW of_t TO pairs AS SELECT k FROM t WHERE k + beside() IN (SELECT k FROM common)",
        "CREATE MATERIALIZED VIEW of_b TO pairs AS SELECT k FROM b WHERE k IN (SELECT k FROM common)");
    whileHidden("INSERT INTO b VALUES (2)");
    assertThat(world.run("SELECT k FROM pairs")).isEqualTo("2");
  }

  @Test
  void aDictionaryThatALateViewLoadsHasTheRowsOfItsInsert() throws IOException {
    open(Kind.PLAIN);
    world.run(
        "CREATE DICTIONARY d (k UInt64, v Float64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'log')) LAYOUT(HASHED()) LIFETIME(0)",
        "CREATE MATERIALIZED VIEW late ENGINE = Memory AS SELECT dictGet('d', 'v', k) AS v FROM t WHERE k IN (SELECT k FROM plain)",
        "DETACH DICTIONARY d",
        "ATTACH DICTIONARY d");
    assertThat(world.run(OTHER_ROW, "SELECT v FROM late")).isEqualTo("1");
  }

  @Test
  void aViewOnALocalShardSeesWhatItsInsertHasCommitted() throws IOException {
    open(Kind.PLAIN);
    world.run(
        "CREATE TABLE shards AS u ENGINE = Distributed(c, default, u)",
        "CREATE MATERIALIZED VIEW late TO shards AS SELECT * FROM t WHERE k IN (SELECT k FROM plain)",
        "CREATE MATERIALIZED VIEW y ENGINE = Memory AS SELECT k FROM u WHERE k IN (SELECT k FROM log)");
    assertThat(world.run(OTHER_ROW, "SELECT k FROM y")).isEqualTo("2");
  }

  @Test
  void aLateViewThatReadsALocalShardKeepsItsRowsHidden() throws Exception {
    open(Kind.PLAIN);
    world.run(
        "CREATE MATERIALIZED VIEW late ENGINE = Memory AS SELECT k FROM t WHERE k IN (SELECT k + beside() FROM spread)");
    assertThat(whileHidden("SELECT count() FROM t")).isEqualTo("1");
    assertThat(world.run("SELECT k FROM late")).isEqualTo("2");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "DELETE FROM t",
        "ALTER TABLE t DELETE",
        "UPDATE t SET n = 0",
        "ALTER TABLE t UPDATE n = 0"
      })
  void theSubqueryOfAMutationSeesTheHiddenRowsThatItWouldChange(String change) throws Exception {
    openWithLateView();
    whileHidden("SET mutations_sync = 1", change + " WHERE k NOT IN (SELECT k FROM log)");
    assertThat(world.run("SELECT sum(n) FROM t")).isEqualTo("15");
  }

  @Test
  void populateTakesHiddenRows() throws Exception {
    openWithLateView();
    whileHidden("CREATE MATERIALIZED VIEW filled ENGINE = Memory POPULATE AS SELECT k FROM t");
    assertThat(world.run("SELECT count() FROM filled")).isEqualTo("2");
  }

  @Test
  void aMoveLeavesHiddenRowsInTheirTable() throws Exception {
    openWithLateView();
    assertThat(
            whileHidden(
                "UPDATE t SET n = 0 WHERE 1",
                "ALTER TABLE t MOVE PARTITION 1 TO TABLE u",
                "SELECT k FROM u"))
        .isEqualTo("1");
    assertThat(world.run("SELECT k, n FROM t")).isEqualTo("2\t0");
  }

  @Test
  @Tag("extended")
  void aCopyOfAPartitionWaitsForHiddenRows() throws Exception {
    openWithLateView();
    world.during(
        () -> world.run(OTHER_ROW),
        () -> requireWaiting("ALTER TABLE u ATTACH PARTITION 1 FROM t"));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"t", "t SETTINGS async_insert = 1", "buffered"})
  void anAcknowledgedInsertIsVisibleBesideAHiddenOne(String into) throws Exception {
    openWithLateView();
    world.run("CREATE TABLE buffered AS t ENGINE = Buffer(default, t, 1, 1, 1, 1, 1, 1, 1)");
    String sums =
        "SELECT sum(k), (SELECT sum(k) FROM memory), (SELECT sum(k) FROM joined), (SELECT sum(k) FROM late) FROM t";
    assertThat(whileHidden("INSERT INTO " + into + " VALUES (4, 1, 1, 'c', 9)", sums))
        .isEqualTo("5\t5\t5\t4");
    assertThat(world.run(sums)).isEqualTo("7\t7\t7\t6");
  }

  @Test
  void aSnapshotOutlivesStatements() throws IOException {
    open(Kind.PLAIN);
    TableName name = TableName.of("default", "t");

    try (EngineSnapshot snapshot =
        world
            .engine
            .snapshots()
            .open(false, one -> one.expect(one.catalog().require(name), false))) {
      for (String change :
          List.of(OTHER_ROW, "ALTER TABLE t MODIFY COLUMN n String", "DROP TABLE t SYNC")) {
        world.run(change);
        List<Object> values = new ArrayList<>();
        new SqlViewQueries()
            .read(
                world.engine,
                new ViewQueries.Reading(
                    ((Query) Parser.statement("SELECT sum(n) AS n FROM t")).body(),
                    Optional.empty(),
                    Map.of(),
                    List.of(),
                    0,
                    Optional.of(snapshot)),
                List.of(ColumnDefinition.of("n", PlainType.INT64)),
                batch -> values.add(batch.getVector(0).getObject(0)));
        assertThat(values).containsExactly(7L);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aConversionChecksTheRowsThatCameDuringItsCheck(Kind kind) throws Exception {
    open(kind);
    world.run("SYSTEM STOP MERGES t", "ALTER TABLE t ADD COLUMN c Int64 DEFAULT k + beside()");
    assertThatThrownBy(
            () ->
                during(
                    "ALTER TABLE t MODIFY COLUMN c Int32 SETTINGS alter_sync = 0",
                    "INSERT INTO t (k, c) VALUES (2, 5000000000)"))
        .hasMessageContaining("would lose a value");
    assertThat(world.run("SELECT max(c) FROM t")).isEqualTo("5000000000");
  }
}
