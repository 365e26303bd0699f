package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.backup.store.Destinations;
import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Transaction;
import io.coppice.engine.insert.LocalInserts;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.fixtures.Sweep;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.set.PartSet;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on a plain table that deduplicates, and on its view. */
@Tag("extended")
class DeduplicatedTransactionsTest {
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final String A = "INSERT INTO t VALUES (1), (2), (3)";
  private static final String B = "INSERT INTO t VALUES (4)";
  private static final String NAMED =
      "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (1), (2), (3)";

  private static final String SUMS =
      "CREATE TABLE s (k Int32, v Int32) ENGINE = SummingMergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 100";
  private static final String UP = "INSERT INTO s VALUES (0, 1)";
  private static final String DOWN = "INSERT INTO s VALUES (0, -1)";
  private static final String COPIES =
      "CREATE MATERIALIZED VIEW copies ORDER BY k AS SELECT k FROM s";
  private static final String MERGE = "OPTIMIZE TABLE s FINAL";

  private SimDisk sim = new SimDisk(Seeds.seed());
  private FaultyDisk disk;
  private Engine engine;
  private Session own;

  @BeforeEach
  void create() throws IOException {
    open();
    run(
        "CREATE TABLE t (k Int32) PARTITION BY k % 2 ORDER BY k SETTINGS non_replicated_deduplication_window = 100; CREATE MATERIALIZED VIEW w ORDER BY k AS SELECT k FROM t");
  }

  private void open() {
    disk = new FaultyDisk(sim);
    engine = Engine.open(EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0));
    own = new Session(engine);
  }

  private void restart() {
    sim = sim.reboot();
    engine.close();
    open();
  }

  @AfterEach
  void close() {
    disk.heal(); // a planted lack of memory would end the JVM of a failed test
    engine.close();
    LOG.setLevel(null);
  }

  private String run(String... statements) throws IOException {
    String rows = "";
    for (String sql : String.join("; ", statements).split("; ", -1)) {
      rows = Texts.tsv(own, engine.allocator(), sql).strip();
    }
    return rows;
  }

  private String rows(String table) throws IOException {
    return run("SELECT arraySort(groupArray(k)) FROM " + table);
  }

  private void requireBoth(String expected) throws IOException {
    assertThat(List.of(rows("t"), rows("w"))).containsOnly(expected);
  }

  private void runBeside(String... statements) throws IOException {
    for (String sql : statements) {
      Texts.tsv(new Session(engine), engine.allocator(), sql);
    }
  }

  private void fails(ErrorCode code, String... statements) {
    assertThatThrownBy(() -> run(statements))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  private VectorSchemaRoot batchOf(int k) {
    RowBuffer rows =
        new RowBuffer(
            new Schema(List.of(Field.notNullable("k", new ArrowType.Int(32, true)))),
            ZoneOffset.UTC);
    rows.add(k);
    rows.endRow();
    return rows.toBatch(engine.allocator());
  }

  /** Regression: a plain table never deduplicated it, so a retry doubled its rows. */
  @Test
  void aBatchOfJavaHasTheIdsThatItHasOutside() throws IOException {
    try (VectorSchemaRoot first = batchOf(1);
        VectorSchemaRoot second = batchOf(2)) {
      engine.table("t").insert(first);
      for (VectorSchemaRoot batch : List.of(first, second, second)) {
        try (Transaction transaction = engine.begin()) {
          transaction.insert("t", batch);
          transaction.commit();
        }
      }
      engine.table("t").insert(second);
    }

    requireBoth("[1,2]");
  }

  /** Regression: the commit stored the appender's rows without the batch. */
  @Test
  void aBatchThatIsInterruptedBehindAnAppenderFailsTheTransaction() throws IOException {
    try (VectorSchemaRoot batch = batchOf(2);
        Transaction transaction = engine.begin()) {
      transaction.appender("t", AppenderSettings.DEFAULT.withDelay(Duration.ofDays(1))).append(1);
      Thread.currentThread().interrupt();
      try {
        assertThatThrownBy(() -> transaction.insert("t", batch))
            .hasMessageContaining("interrupted");
      } finally {
        Thread.interrupted();
      }
      assertThatThrownBy(transaction::commit).hasMessageContaining("can only be rolled back");
    }

    requireBoth("[]");
  }

  @Test
  void anAsynchronousInsertIsOneBlockInATransactionToo() throws IOException {
    run(
        "SET async_insert = 1, async_insert_deduplicate = 1, wait_for_async_insert = 0, max_insert_block_size = 1, min_insert_block_size_rows = 1",
        A,
        "SYSTEM FLUSH ASYNC INSERT QUEUE");

    run("BEGIN", A, "COMMIT");

    requireBoth("[1,2,3]");
  }

  @Test
  void anAsynchronousInsertNeedsItsSettingOrATokenToBeDeduplicated() throws IOException {
    run("SET async_insert = 1, async_insert_deduplicate = 0");

    run("BEGIN", B, "COMMIT", "BEGIN", B, "COMMIT");
    run("BEGIN", NAMED, "COMMIT", "BEGIN", NAMED, "COMMIT");

    requireBoth("[1,2,3,4,4]");
  }

  @ParameterizedTest
  @ValueSource(strings = {A, NAMED})
  void aRetryInOrOutsideATransactionAddsNothing(String insert) throws IOException {
    run("BEGIN", insert, "ROLLBACK", "BEGIN", insert, B, "COMMIT");
    for (int i = 0; i < 2; i++) {
      run(insert, B, "BEGIN", insert, B, "COMMIT");
      requireBoth("[1,2,3,4]");
      run("OPTIMIZE TABLE t FINAL");
      restart();
    }
  }

  @Test
  void aTransactionKnowsTheInsertsOfOthers() throws IOException {
    run(A, "BEGIN", A);
    requireBoth("[1,2,3]");
    run("COMMIT");
    requireBoth("[1,2,3]");
  }

  @Test
  void aTokenCountsOnceAndEqualRowsTwice() throws IOException {
    run("BEGIN", NAMED, NAMED, B, B, "COMMIT", B);
    requireBoth("[1,2,3,4,4]");
  }

  @Test
  void aMergedPartHasTheIdsOfAllItsInserts() throws IOException {
    run("BEGIN");
    for (int i = 0; i < 24; i++) {
      run("INSERT INTO t VALUES (" + 2 * (i % 12) + ")", i == 11 ? "COMMIT" : "SELECT 1");
    }
    assertThat(engine.table("t").parts()).hasSize(1);
    requireBoth("[0,2,4,6,8,10,12,14,16,18,20,22]");
  }

  @ParameterizedTest
  @ValueSource(strings = {A, NAMED})
  void anIdThatComesBeforeTheCommitIsAConflict(String insert) throws IOException {
    run("BEGIN", insert);
    new Session(engine).update(insert);
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    run("BEGIN", insert, "COMMIT");
    requireBoth("[1,2,3]");
  }

  @ParameterizedTest
  @ValueSource(strings = {B, "INSERT INTO t SETTINGS insert_deduplicate = 0 VALUES (4)"})
  void aTransactionIsNotStoredInPartByAccident(String other) throws IOException {
    fails(ErrorCode.DUPLICATE_DATA_PART, A, "BEGIN", other, A);
    run("ROLLBACK", "SET coppice_allow_partial_transactions = 1", "BEGIN", other, A, "COMMIT");
    requireBoth("[1,2,3,4]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE t", "DELETE FROM t WHERE 1"})
  void droppedRowsCanBeLoadedAgain(String drop) throws IOException {
    run(NAMED, B, "BEGIN", drop, NAMED, drop, "TRUNCATE TABLE w", NAMED, "COMMIT");
    restart();
    run(NAMED, B);
    requireBoth("[1,2,3,4]");
  }

  /**
   * Regression: ids were forgotten a moment after the drop. An insert in between was lost, and a
   * merge in between kept the ids for good.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theIdsOfDroppedRowsGoWithTheCommit(boolean merging) throws IOException {
    run("CREATE TABLE u AS t; INSERT INTO t VALUES (1); INSERT INTO u VALUES (1); BEGIN");
    run("TRUNCATE TABLE t; TRUNCATE TABLE u; INSERT INTO t VALUES (3); INSERT INTO u VALUES (3)");
    String between = merging ? "OPTIMIZE TABLE %s FINAL" : "INSERT INTO %s VALUES (1)";
    String later = engine.table("t").uuid().compareTo(engine.table("u").uuid()) > 0 ? "t" : "u";
    afterTheCommit(between.formatted(later));
    run("COMMIT");
    if (merging) {
      run("INSERT INTO " + later + " VALUES (1)");
    }
    assertThat(rows(later)).isEqualTo("[1,3]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theIdsGoWithTheFirstStepOfADropOutsideATransaction(boolean all) throws IOException {
    run("INSERT INTO t VALUES (1)");
    MergeTreeStorage table = (MergeTreeStorage) engine.table("t").storage();
    if (all) {
      table.dropAllParts(Map.of());
    } else {
      table.changeParts(
          List.of(new Alter.DropPartition(new PartitionId.Part("1_1_1_0"), false)), Map.of());
    }
    assertThat(run("INSERT INTO t VALUES (1); SELECT k FROM t")).isEqualTo("1");
  }

  /** Runs a statement in another session when the first dropped part is deleted. */
  private void afterTheCommit(String sql) {
    long next = disk.operationCount() + 1;
    disk.runAt(
        next,
        () -> {
          if (!disk.operations().get((int) next - 1).contains("delete_tmp_")) {
            afterTheCommit(sql);
            return;
          }
          try {
            new Session(engine).update(sql);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  @Test
  void theIdsOfRowsThatItDropsItselfAreNotStored() throws IOException {
    run("BEGIN", A, "ALTER TABLE t DROP PARTITION 0", "COMMIT", A);
    assertThat(rows("t")).isEqualTo("[1,2,3]");
  }

  @Test
  void deletedRowsAreNotLostAsDuplicates() throws IOException {
    fails(ErrorCode.DUPLICATE_DATA_PART, NAMED, "BEGIN", "DELETE FROM t WHERE k = 1", NAMED);
    run("ROLLBACK");
    requireBoth("[1,2,3]");
  }

  @Test
  void aRowThatGetsAnEarlierValueBackIsNotLost() throws IOException {
    run(B, "INSERT INTO t VALUES (2)", "OPTIMIZE TABLE t FINAL");
    run("BEGIN", "DELETE FROM t WHERE k = 4", "INSERT INTO t VALUES (6)", "COMMIT");
    fails(ErrorCode.DUPLICATE_DATA_PART, "BEGIN", "DELETE FROM t WHERE k = 6", B);
    run("ROLLBACK");
    assertThat(rows("t")).isEqualTo("[2,6]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE u SET v = v + 1 WHERE 1",
        "TRUNCATE TABLE u",
        "ALTER TABLE e REPLACE PARTITION tuple() FROM u"
      })
  void aChangeDoesNotCommitWithoutItsInsert(String change) throws IOException {
    run("CREATE TABLE u (k Int32, v Int32) ORDER BY k; CREATE TABLE e AS u");
    run("INSERT INTO u VALUES (1, 1)", NAMED);
    fails(ErrorCode.DUPLICATE_DATA_PART, "BEGIN", change, NAMED);
    fails(ErrorCode.DUPLICATE_DATA_PART, "ROLLBACK", "BEGIN", NAMED, change);
    run("ROLLBACK", "BEGIN", NAMED, "DELETE FROM u WHERE k = 2", "COMMIT");
    String total = "SELECT (SELECT sum(v) FROM u) + (SELECT sum(v) FROM e)";
    assertThat(run(total)).isEqualTo("1");
    run("SET coppice_allow_partial_transactions = 1", "BEGIN", NAMED, change, "COMMIT");
    assertThat(run(total)).isEqualTo(change.startsWith("TRUNCATE") ? "0" : "2");
  }

  @ParameterizedTest
  @ValueSource(strings = {B + "; COMMIT", "COMMIT; " + B})
  void aDropForgetsTheIdsOfEmptiedParts(String rest) throws IOException {
    run(B, "ALTER TABLE t DELETE WHERE 1 SETTINGS mutations_sync = 1");
    run("BEGIN", "TRUNCATE TABLE t", "TRUNCATE TABLE w", rest);
    requireBoth("[4]");
    restart();
    run(B);
    requireBoth("[4]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT 1", "TRUNCATE TABLE t"})
  void anIdThatComesBetweenTheSnapshotAndTheInsertIsAConflict(String first) throws IOException {
    run("DROP TABLE w", "BEGIN", first);
    new Session(engine).update(A);
    fails(ErrorCode.SERIALIZATION_ERROR, A);
    run("ROLLBACK", "BEGIN", first, A);
    assertThat(rows("t")).isEqualTo("[1,2,3]");
  }

  @Test
  void insertsThatCancelEachOtherKeepTheirIds() throws IOException {
    run(
        "CREATE TABLE s (k Int32, v Int32) ENGINE = SummingMergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 100");
    run("CREATE MATERIALIZED VIEW steps ORDER BY k AS SELECT v AS k FROM s");
    for (int attempt = 0; attempt < 2; attempt++) {
      run("BEGIN");
      for (int step : List.of(1, 2, 3, -6)) {
        run("INSERT INTO s VALUES (0, " + step + ")");
      }
      run("COMMIT");
      restart();
    }
    assertThat(rows("steps")).isEqualTo("[-6,1,2,3]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE s",
        "ALTER TABLE s DROP PARTITION 0",
        "BEGIN; TRUNCATE TABLE s; COMMIT",
        "ALTER TABLE s MOVE PARTITION 0 TO TABLE e",
        "INSERT INTO e VALUES (0, 9); ALTER TABLE s REPLACE PARTITION 0 FROM e"
      })
  void aMergeToNothingKeepsItsIdsUntilADrop(String drop) throws IOException {
    run(
        "CREATE TABLE s (k Int32, v Int32) ENGINE = SummingMergeTree PARTITION BY k ORDER BY k SETTINGS non_replicated_deduplication_window = 100");
    run("CREATE TABLE e AS s; CREATE MATERIALIZED VIEW steps ORDER BY k AS SELECT v AS k FROM s");
    String up = "INSERT INTO s VALUES (0, 1)";
    run(up, "INSERT INTO s VALUES (0, -1)", "OPTIMIZE TABLE s FINAL");
    run("ALTER TABLE s DROP PARTITION 1", up);
    restart();
    run(up, "BEGIN", up, "COMMIT", "INSERT INTO s VALUES (1, 5)");
    assertThat(rows("steps")).isEqualTo("[-1,1,5]");
    run(drop);
    restart();
    run(up);
    assertThat(rows("steps")).isEqualTo("[-1,1,1,5]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE FROM s WHERE v = 1",
        "ALTER TABLE s DELETE WHERE v = 1 SETTINGS mutations_sync = 1",
        "ALTER TABLE s MODIFY TTL toDate(k + 5) SETTINGS materialize_ttl_after_modify = 0; OPTIMIZE TABLE s FINAL; ALTER TABLE s REMOVE TTL",
        "TRUNCATE TABLE s; ALTER TABLE s MODIFY TTL toDate(k + 5); "
            + UP
            + "; OPTIMIZE TABLE s FINAL; ALTER TABLE s REMOVE TTL"
      })
  void deletedSumsCanBeLoadedAgain(String deletion) throws IOException {
    run(SUMS, UP, deletion, MERGE);
    restart();
    assertThat(run("SELECT sum(v) FROM s")).isEqualTo("0");
    assertThat(run(UP, "SELECT sum(v) FROM s")).isEqualTo("1");
  }

  /** Regression: the merged part kept the ids, so the reload was dropped. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDropForgetsAnEmptyPartThatIsMergedMeanwhile(boolean restarts) throws IOException {
    run(B, "ALTER TABLE t DELETE WHERE 1 SETTINGS mutations_sync = 1");
    run("BEGIN", "TRUNCATE TABLE t", "TRUNCATE TABLE w");
    runBeside("INSERT INTO t VALUES (6)", "OPTIMIZE TABLE t FINAL");
    run("COMMIT");
    if (restarts) {
      restart();
    }
    run(B, "INSERT INTO t VALUES (6)");
    requireBoth("[4,6]");
  }

  @Test
  void aDropKeepsLaterIdsThatAreMergedWithAnEmptyPart() throws IOException {
    run(SUMS, COPIES, "INSERT INTO s VALUES (7, 0)");
    run("BEGIN", "TRUNCATE TABLE s", "TRUNCATE TABLE copies");
    runBeside(UP, DOWN, MERGE);
    run("COMMIT", UP, "INSERT INTO s VALUES (7, 0)");
    assertThat(rows("copies")).isEqualTo("[0,0,7]");
  }

  /** Regression: the block looked like a later one, so its id stayed and the reload was lost. */
  @Test
  void aDropForgetsACancelledBlockThatALaterMergeSpans() throws IOException {
    String zero = "INSERT INTO s VALUES (7, 0)";
    run(SUMS, COPIES, "INSERT INTO s VALUES (5, 5)", zero);
    run("ALTER TABLE s DROP PARTITION ID 'none'"); // removes empty parts
    run("ALTER TABLE s DELETE WHERE 1 SETTINGS mutations_sync = 1");
    run("BEGIN", "TRUNCATE TABLE s");
    runBeside("INSERT INTO s VALUES (6, 6)", MERGE);
    run("COMMIT", zero);
    assertThat(rows("copies")).isEqualTo("[5,6,7,7]");
  }

  /** Regression: the commit repeated the merge, and took its empty result for a drop. */
  @ParameterizedTest
  @ValueSource(strings = {"UPDATE s SET v = 0 WHERE k = 5", "DELETE FROM s WHERE k = 5"})
  void rowsThatCancelInTheCommitKeepTheirIds(String change) throws IOException {
    run(SUMS, COPIES, "INSERT INTO s VALUES (5, 5)", UP, DOWN, "BEGIN", change);
    runBeside(MERGE);
    run("COMMIT", UP);
    restart();
    assertThat(run(UP, "SELECT sum(v) FROM s") + rows("copies")).isEqualTo("0[0,0,5]");
  }

  @Test
  void aFailedCommitCancelsNoRows() throws IOException {
    String five = "INSERT INTO s VALUES (5, 5)";
    run(SUMS, five, UP, DOWN, "BEGIN", "DELETE FROM s WHERE k = 5", B);
    runBeside(MERGE, B);
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    run("ALTER TABLE s DELETE WHERE 1 SETTINGS mutations_sync = 1");
    run("ALTER TABLE s DROP PARTITION ID 'none'"); // removes empty parts
    assertThat(run(five, "SELECT sum(v) FROM s")).isEqualTo("5");
  }

  /** Regression: each attempt conflicted until the empty part was removed. */
  @Test
  void aRepeatedInsertWhoseRowsWereDeletedBeforeDoesNotConflict() throws IOException {
    run(NAMED, "ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 1");
    run("BEGIN", NAMED, "INSERT INTO t SETTINGS insert_deduplication_token = 'b' VALUES (4)");
    run("COMMIT");
    assertThat(rows("t") + rows("w")).isEqualTo("[1,3,4][1,2,3,4]");
  }

  /** Regression: the ids of an emptied part were not watched, so only the new row came. */
  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE t", "ALTER TABLE t DROP PARTITION 0"})
  void itFailsTheCommitIfItsIdsGoMeanwhile(String drop) throws IOException {
    String repeat = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (2)";
    String fresh = "INSERT INTO t SETTINGS insert_deduplication_token = 'b' VALUES (4)";
    run(repeat, "ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 1");
    run("BEGIN", repeat, fresh);
    runBeside(drop);
    fails(ErrorCode.DUPLICATE_DATA_PART, "COMMIT");
    run("BEGIN", repeat, fresh, "COMMIT");
    assertThat(rows("t")).isEqualTo("[2,4]");
  }

  /** Regression: they went before the parts, or came back with an empty part. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE s",
        "ALTER TABLE s DROP PARTITION tuple()",
        "ALTER TABLE s DETACH PARTITION tuple()",
        "ALTER TABLE s MOVE PARTITION tuple() TO TABLE other",
        "ALTER TABLE s REPLACE PARTITION tuple() FROM other"
      })
  @Tag("sweep")
  void cancelledIdsGoWithThePartsOutsideATransactionToo(String drop) throws IOException {
    LOG.setLevel(Level.OFF);
    String zero = "INSERT INTO s VALUES (7, 0)";
    run("DROP TABLE w", "DROP TABLE t", SUMS, COPIES, "CREATE TABLE other AS s");
    run("INSERT INTO other VALUES (9, 9)", UP, DOWN, MERGE, "INSERT INTO s VALUES (5, 5)", zero);
    SimDisk before = sim.reboot();
    boolean crashed = true;
    for (long step = 0; crashed; step += Sweep.size(20, 1)) {
      sim = before;
      restart();
      disk.runAt(disk.operationCount() + step, sim::crash);
      try {
        run(drop);
      } catch (EngineException e) {
        assertThat(sim.crashed()).as(e.toString()).isTrue();
      }
      crashed = sim.crashed();
      disk.heal();
      restart();
      String expected = rows("s").contains("5") ? "[0,0,5,7]" : "[0,0,0,5,7,7]";
      run(UP, zero);
      assertThat(rows("copies")).as("seed %d, step %d", Seeds.seed(), step).isEqualTo(expected);
    }
  }

  /** Regression: the commit brought back an array that the DELETE had missed. */
  @Test
  void aMutationBehindAMergeThatCoalescesOneRowConflicts() throws IOException {
    run(
        "CREATE TABLE s (k Int32, m SimpleAggregateFunction(groupUniqArrayArray, Array(Int32))) ENGINE = CoalescingMergeTree ORDER BY k",
        "INSERT INTO s SETTINGS optimize_on_insert = 0 VALUES (1, [1, 1])");
    run("BEGIN", "ALTER TABLE s UPDATE m = arrayCumSum(m) WHERE k = 1");
    runBeside(MERGE, "DELETE FROM s WHERE length(m) = 2");
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(run("SELECT m FROM s")).isEqualTo("[1]");
  }

  /** Regression: the transaction read the rows in its snapshot and in its insert. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE s",
        "ALTER TABLE s DETACH PARTITION tuple()",
        "ALTER TABLE s DROP PART 'all_2_2_1'; OPTIMIZE TABLE s FINAL",
        "OPTIMIZE TABLE s FINAL; ALTER TABLE s DROP PART 'all_1_3_2'",
        "TRUNCATE TABLE s; " + UP + "; TRUNCATE TABLE s",
        "BEGIN; TRUNCATE TABLE s; " + UP + "; COMMIT; TRUNCATE TABLE s",
        "BEGIN; TRUNCATE TABLE s; COMMIT",
        "ALTER TABLE s DELETE WHERE k = 0 SETTINGS mutations_sync = 1; ALTER TABLE s DROP PART 'all_1_1_1_4'"
      })
  void anInsertWhoseRowsWereDroppedAfterTheSnapshotIsNotReadTwice(String drop) throws IOException {
    run(SUMS, "CREATE TABLE u AS s", "INSERT INTO s VALUES (1, 10)", UP);
    run("INSERT INTO s VALUES (2, 20)");
    List<Session> readers = List.of(new Session(engine), new Session(engine), new Session(engine));
    for (Session reader : readers) {
      Texts.tsv(reader, engine.allocator(), "BEGIN");
    }
    run(drop);
    own = readers.get(0);
    run(UP);
    fails(ErrorCode.SERIALIZATION_ERROR, "INSERT INTO u SELECT * FROM s");
    own = readers.get(1);
    run(UP);
    fails(ErrorCode.SERIALIZATION_ERROR, "ALTER TABLE u REPLACE PARTITION tuple() FROM s");
    own = readers.get(2);
    assertThat(run(UP, "COMMIT", "SELECT sum(v) FROM s WHERE k = 0")).isEqualTo("1");
  }

  @Test
  void idsThatPassToANewPartAreKnownForTheOldOne() throws IOException {
    run(B, "BEGIN");
    Session other = new Session(engine);
    for (String sql : List.of("BEGIN", "TRUNCATE TABLE t", B, "COMMIT", "TRUNCATE TABLE t")) {
      Texts.tsv(other, engine.allocator(), sql);
    }
    run(B);
    fails(ErrorCode.SERIALIZATION_ERROR, "SELECT count() FROM t");
  }

  /** Runs statements in one other session. */
  private void runInOther(String... statements) throws IOException {
    Session first = own;
    own = new Session(engine);
    run(statements);
    own = first;
  }

  /** Regression: the view's target showed the rows twice, and a copy of them was committed. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SELECT 1 | BEGIN; TRUNCATE TABLE t; TRUNCATE TABLE w; COMMIT",
        "SELECT 1 | DELETE FROM w WHERE 1; TRUNCATE TABLE t",
        "SELECT 1 | DELETE FROM w WHERE 1 SETTINGS lightweight_delete_mode = 'lightweight_update_force'; TRUNCATE TABLE t",
        "ALTER TABLE t DELETE WHERE 1 SETTINGS mutations_sync = 1 | TRUNCATE TABLE w; TRUNCATE TABLE t"
      })
  void aViewShowsNoDroppedRowsBesideTheirRepeat(String before, String drop) throws IOException {
    run(
        "DROP TABLE w",
        "CREATE TABLE w (k Int32) ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1");
    run("CREATE TABLE u AS w", "CREATE MATERIALIZED VIEW m TO w AS SELECT k FROM t", B, before);
    Session second = new Session(engine);
    second.update("BEGIN");
    run("BEGIN");
    runInOther(drop);
    run(B);
    fails(ErrorCode.SERIALIZATION_ERROR, "INSERT INTO u SELECT * FROM w");
    own = second;
    run(B);
    fails(ErrorCode.SERIALIZATION_ERROR, "ALTER TABLE u REPLACE PARTITION tuple() FROM w");
    run("ROLLBACK", "BEGIN", B);
    requireBoth("[4]");
  }

  @Test
  void aViewThatHasKeptItsRowsStaysReadable() throws IOException {
    run(B, "BEGIN");
    runBeside("TRUNCATE TABLE t", "OPTIMIZE TABLE w FINAL");
    run(B);
    assertThat(rows("w")).isEqualTo("[4,4]");
  }

  /** Regression: no part had the rows, so the snapshot's sum counted the insert twice. */
  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE s", "BEGIN; TRUNCATE TABLE s; COMMIT"})
  void aCancelledInsertIsNotReadTwice(String drop) throws IOException {
    run(SUMS.replace("ORDER BY", "PARTITION BY k ORDER BY"), "INSERT INTO s VALUES (5, 5)");
    run(UP, DOWN, MERGE, "ALTER TABLE s DROP PARTITION ID 'none'"); // removes empty parts
    restart();
    run("BEGIN");
    runInOther(drop);
    run(UP);
    fails(ErrorCode.SERIALIZATION_ERROR, "SELECT sum(v) FROM s");
  }

  @Test
  void aLaterInsertThatIsDroppedLeavesItsRepeatReadable() throws IOException {
    run("INSERT INTO t VALUES (1)", "BEGIN");
    runBeside(B, "TRUNCATE TABLE t", "TRUNCATE TABLE w");
    run(B);
    requireBoth("[1,4]");
  }

  /** Regression: the commit's part spanned the deleted block, so its merge looked like a drop. */
  @Test
  void aMergeLeavesTheRepeatOfADeletedInsertReadable() throws IOException {
    run(B, "INSERT INTO t VALUES (6)", "BEGIN", "DELETE FROM t WHERE k = 4");
    runBeside("OPTIMIZE TABLE t FINAL");
    run("COMMIT", "BEGIN");
    runBeside("OPTIMIZE TABLE t FINAL");
    run(B);
    assertThat(rows("t")).isEqualTo("[4,6]");
  }

  /** Regression: the commit repeated the merge without the TTL, and the deleted row came back. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCommitBringsNoRowsBackThatARemovedTtlHasExpired(boolean patches) throws IOException {
    run("CREATE TABLE s (k Int32, d Date) ORDER BY k");
    run("INSERT INTO s VALUES (1, '2001-01-01'), (2, '2100-01-01')");
    try (SmallThresholds changes = SmallThresholds.patching(patches)) {
      run("BEGIN", "ALTER TABLE s UPDATE d = '2100-01-02' WHERE k = 2");
    }
    runBeside("ALTER TABLE s MODIFY TTL d SETTINGS materialize_ttl_after_modify = 0", MERGE);
    runBeside("ALTER TABLE s REMOVE TTL", "DELETE FROM s WHERE k = 1");
    if (patches) {
      run("COMMIT");
    } else {
      fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    }
    assertThat(run("SELECT d FROM s")).isEqualTo(patches ? "2100-01-02" : "2100-01-01");
    assertThat(rows("s")).isEqualTo("[2]");
  }

  @Test
  void otherDropsLeaveAnInsertReadable() throws IOException {
    run("INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)", B, "INSERT INTO t VALUES (6)");
    run("ALTER TABLE t DROP PART '0_3_3_0'", "OPTIMIZE TABLE t FINAL", "BEGIN");
    runBeside("OPTIMIZE TABLE t FINAL", "TRUNCATE TABLE t");
    run(B);
    assertThat(rows("t")).isEqualTo("[1,2,4,6]");
  }

  /** Regression: only the second insert was committed. */
  @Test
  void aRepeatedInsertWhoseRowsAreDroppedMeanwhileFailsTheCommit() throws IOException {
    String second = "INSERT INTO t SETTINGS insert_deduplication_token = 'b' VALUES (4)";
    run(NAMED, "BEGIN", NAMED);
    runBeside("TRUNCATE TABLE t", "TRUNCATE TABLE w");
    fails(ErrorCode.DUPLICATE_DATA_PART, second, "COMMIT");
    run("BEGIN", NAMED, second, "COMMIT");
    requireBoth("[1,2,3,4]");
  }

  /** Regression: a merged part spanned the dropped block, so only the second was committed. */
  @Test
  void aRepeatedInsertIsMissedAlsoAfterAMerge() throws IOException {
    run("DROP TABLE w", NAMED, "BEGIN", NAMED);
    runBeside("TRUNCATE TABLE t", "INSERT INTO t VALUES (6), (7)", "OPTIMIZE TABLE t FINAL");
    fails(ErrorCode.DUPLICATE_DATA_PART, named("t", "(4)"), "COMMIT");
    run("BEGIN", NAMED, named("t", "(4)"), "COMMIT");
    assertThat(rows("t")).isEqualTo("[1,2,3,4,6,7]");
  }

  @Test
  void aRepeatedInsertIsMissedAlsoIfItWasCancelled() throws IOException {
    run(SUMS, named("s", "(0, 1)"), DOWN, MERGE, "BEGIN", named("s", "(0, 1)"));
    Session first = own;
    own = new Session(engine);
    run("BEGIN", "TRUNCATE TABLE s", "COMMIT");
    own = first;
    fails(ErrorCode.DUPLICATE_DATA_PART, named("s", "(4, 4)"), "COMMIT");
  }

  @Test
  void aRepeatedInsertMayLeaveTheWindowBeforeTheCommit() throws IOException {
    run("ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 1");
    run(named("t", "(1)"), "BEGIN", named("t", "(1)"));
    runBeside(B, "INSERT INTO t VALUES (6)", "ALTER TABLE t DROP PARTITION 0");
    run(named("t", "(3)"), "COMMIT");
    assertThat(rows("t")).isEqualTo("[1,3]");
  }

  private static String named(String table, String row) {
    return "INSERT INTO %s SETTINGS insert_deduplication_token = '%s' VALUES %s"
        .formatted(table, row, row);
  }

  /** Regression: the commit brought a dropped row back without its id, so a reload doubled it. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE s",
        "ALTER TABLE s MOVE PARTITION tuple() TO TABLE other",
        "ALTER TABLE s DELETE WHERE 1 SETTINGS mutations_sync = 1",
        "BEGIN; TRUNCATE TABLE s; COMMIT",
        "BEGIN; TRUNCATE TABLE s"
      })
  void aCommitBringsNoRowsBackIntoAPartThatAMergeHasEmptied(String drop) throws IOException {
    run(SUMS, "CREATE TABLE other AS s", UP, DOWN, "BEGIN", "DELETE FROM s WHERE v = 1");
    Session first = own;
    own = new Session(engine);
    run(MERGE, drop);
    own = first;
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(rows("s")).isEqualTo("[]");
  }

  /** Regression: the commit repeated the merge, and so brought back a row that was deleted. */
  @ParameterizedTest
  @ValueSource(strings = {"Summing", "Replacing"})
  void aCommitBringsNoRowsBackThatAMergeHasHiddenFromAMutation(String kind) throws IOException {
    run(SUMS.replace("Summing", kind), UP, DOWN, "INSERT INTO s VALUES (5, 5)");
    run("BEGIN", "DELETE FROM s WHERE v = -1");
    runBeside(MERGE, "DELETE FROM s WHERE v = 1");
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    run("BEGIN", "DELETE FROM s WHERE v = -1", "COMMIT");
    assertThat(rows("s")).isEqualTo("[5]");
  }

  /** Regression: the commit repeated the merge, and the row outlasted the mutation. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE FROM s WHERE k = 1",
        "ALTER TABLE s UPDATE v = 0 WHERE k = 1 SETTINGS mutations_sync = 1"
      })
  void aCommitBringsNoRowsBackThatATtlHasHiddenFromAMutation(String mutation) throws IOException {
    String prolong = "ALTER TABLE s UPDATE d = '2100-01-01' WHERE k = 1";
    run("CREATE TABLE s (k Int32, v Int32, d Date) ORDER BY k TTL d");
    run("INSERT INTO s VALUES (1, 1, '2001-01-01'), (2, 2, '2100-01-01')", "BEGIN", prolong);
    runBeside(MERGE, mutation);
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    run("BEGIN", prolong, "COMMIT");
    assertThat(rows("s")).isEqualTo("[2]");
  }

  /** Regression: the merge had removed no row, so the commit brought the deleted value back. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "(k Int32, v Int32 TTL d, d Date) ORDER BY k",
        "(k Int32, v Int32, d Date) ORDER BY k TTL d GROUP BY k SET v = max(v) * 100 SETTINGS allow_suspicious_ttl_expressions = 1"
      })
  void aCommitBringsNoValuesBackThatATtlHasHiddenFromAMutation(String table) throws IOException {
    run("CREATE TABLE s " + table, "INSERT INTO s VALUES (1, 1, '2001-01-01')");
    run("BEGIN", "ALTER TABLE s UPDATE d = '2100-01-01' WHERE k = 1");
    runBeside(MERGE, "DELETE FROM s WHERE v = 1");
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(run("SELECT count() FROM s WHERE v = 1")).isEqualTo("0");
  }

  /** Regression: the merge had folded a map within one row, so the deleted key came back. */
  @Test
  void aCommitBringsNoValuesBackThatAMergeHasFoldedWithinARow() throws IOException {
    run(
        "CREATE TABLE s (k Int32, v Int32, aMap Nested(id Int32, n Int32)) ENGINE = SummingMergeTree ORDER BY k");
    run("INSERT INTO s SETTINGS optimize_on_insert = 0 VALUES (1, 1, [7, 7], [1, -1])");
    run("BEGIN", "ALTER TABLE s UPDATE `aMap.n` = [3, 1] WHERE k = 1");
    runBeside(MERGE, "DELETE FROM s WHERE has(aMap.id, 7)");
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(run("SELECT count() FROM s WHERE has(aMap.id, 7)")).isEqualTo("0");
  }

  /** Regression: the commit looked for the mutation's entry, which was gone. */
  @Test
  void aFinishedMutationCountsAlsoAfterItIsKilled() throws IOException {
    run(SUMS, UP, DOWN, "INSERT INTO s VALUES (5, 5)", "BEGIN", "DELETE FROM s WHERE v = -1");
    runBeside(MERGE, "DELETE FROM s WHERE v = 1", "KILL MUTATION WHERE table = 's'");
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(rows("s")).isEqualTo("[5]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE s UPDATE v = 6 WHERE k = 5 SETTINGS mutations_sync = 1",
        "BEGIN; ALTER TABLE s UPDATE v = 6 WHERE k = 5; COMMIT",
        "UPDATE s SET v = 6 WHERE k = 5"
      })
  void aChangeBeforeTheSnapshotMakesNoMergeConflict(String change) throws IOException {
    run(SUMS + ", enable_block_number_column = 1, enable_block_offset_column = 1", UP, DOWN);
    run("INSERT INTO s VALUES (5, 5)", change, "BEGIN", "DELETE FROM s WHERE v = -1");
    runBeside(MERGE);
    run("COMMIT");
    assertThat(rows("s")).isEqualTo("[0,5]");
  }

  /** Regression: after the merge it changed no row, so a part of the retry fed the view again. */
  @ParameterizedTest
  @ValueSource(strings = {"SELECT 1", MERGE})
  void aDropOfCancelledRowsIsAChangeBesideARepeatedInsert(String between) throws IOException {
    String[] all = {
      "BEGIN", "TRUNCATE TABLE s", named("s", "(0, 1)"), named("s", "(0, -1)"), NAMED, "COMMIT"
    };
    run(SUMS, COPIES);
    run(all);
    run(between);
    fails(ErrorCode.DUPLICATE_DATA_PART, all);
    run("ROLLBACK");
    assertThat(rows("copies")).isEqualTo("[0,0]");
  }

  /** Regression: they went before the commit, so a retry after a power cut counted twice. */
  @Test
  @Tag("sweep")
  void cancelledIdsGoOnlyIfTheirDropCommits() throws IOException {
    LOG.setLevel(Level.OFF);
    run("DROP TABLE w", "DROP TABLE t", SUMS, COPIES, UP, DOWN, MERGE);
    SimDisk before = sim.reboot();
    boolean crashed = true;
    for (long step = 0; crashed; step += Sweep.size(10, 1)) {
      sim = before;
      restart();
      run("BEGIN", "TRUNCATE TABLE s", "TRUNCATE TABLE copies");
      disk.runAt(disk.operationCount() + step, sim::crash);
      try {
        run("COMMIT");
      } catch (EngineException e) {
        assertThat(sim.crashed()).as(e.toString()).isTrue();
      }
      crashed = sim.crashed();
      disk.heal();
      restart();
      String expected = rows("copies").equals("[]") ? "[0][0]" : "[][0,0]";
      run(UP);
      assertThat(rows("s") + rows("copies"))
          .as("seed %d, step %d", Seeds.seed(), step)
          .isEqualTo(expected);
    }
  }

  @Test
  void aFailedCommitKeepsCancelledIds() throws IOException {
    run(
        SUMS + "; ALTER TABLE s MODIFY TTL toDate(k + 47000)",
        UP,
        DOWN,
        MERGE,
        "BEGIN",
        "TRUNCATE TABLE s",
        B);
    Texts.tsv(new Session(engine), engine.allocator(), B);
    assertThatThrownBy(() -> run("COMMIT")).hasMessageContaining("meanwhile");
    restart();
    assertThat(run(UP, "SELECT sum(v) FROM s")).isEqualTo("0");
  }

  @Test
  void repeatingALaterInsertConflictsAlsoIfItIsCancelled() throws IOException {
    run(SUMS + ", old_parts_lifetime = 0", "BEGIN");
    for (String sql :
        List.of(
            UP,
            DOWN,
            MERGE,
            "ALTER TABLE s DROP DETACHED PARTITION ALL SETTINGS allow_drop_detached = 1")) {
      Texts.tsv(new Session(engine), engine.allocator(), sql);
    }
    assertThat(run("SELECT count() FROM system.parts WHERE table = 's' AND active")).isEqualTo("0");
    assertThatThrownBy(() -> run(UP)).hasMessageContaining("meanwhile");
  }

  /** The restore held the table and waited for the ids. The insert did the reverse. */
  @Test
  void aRestoreAndAnInsertDoNotWaitForEachOther() throws Exception {
    Destinations places = Destinations.NONE.withDisk("b", new SimDisk(1));
    engine.backups().configure(engine.backups().config().withDestinations(places));
    run(SUMS, UP, "BACKUP TABLE s TO Disk('b', 'x')");
    FutureTask<String> restore =
        task("RESTORE TABLE s FROM Disk('b', 'x') SETTINGS allow_non_empty_tables = 1");
    FutureTask<String> insert = task(DOWN);
    ReentrantReadWriteLock commits = engine.table(TableName.of("s")).storage().state().commits();
    commits.readLock().lock();
    try {
      new Thread(restore).start();
      while (!commits.hasQueuedThreads() && !restore.isDone()) {
        Thread.onSpinWait();
      }
      Thread inserter = new Thread(insert);
      inserter.start();
      while (LockSupport.getBlocker(inserter) == null && !insert.isDone()) {
        Thread.onSpinWait();
      }
    } finally {
      commits.readLock().unlock();
    }
    restore.get(1, TimeUnit.MINUTES);
    insert.get(1, TimeUnit.MINUTES);
    assertThat(run("SELECT sum(v) FROM s")).isEqualTo("1");
  }

  private FutureTask<String> task(String sql) {
    return new FutureTask<>(() -> Texts.tsv(new Session(engine), engine.allocator(), sql));
  }

  @Test
  void aDiskErrorLosesNoIdOfRowsThatAreFoldedToNothing() throws IOException {
    LOG.setLevel(Level.OFF);
    run("DROP TABLE w", "DROP TABLE t", SUMS.replace("ORDER", "PARTITION BY k ORDER"), COPIES);
    SimDisk before = sim.reboot();
    String insert = "INSERT INTO s VALUES (1, 0)";
    boolean reached = true;
    for (long step = 0; reached; step++) {
      sim = before;
      restart();
      run("BEGIN", insert);
      long failing = disk.operationCount() + step;
      disk.failAt(failing);
      try {
        run("COMMIT");
      } catch (EngineException e) {
        assertThat(disk.operationCount()).as(e.toString()).isGreaterThan(failing);
        continue;
      }
      reached = disk.operationCount() > failing;
      disk.heal();
      run("INSERT INTO s VALUES (2, 1)", "ALTER TABLE s DROP PARTITION 2"); // removes empty parts
      restart();
      run(insert);
      assertThat(rows("copies")).as("seed %d, step %d", Seeds.seed(), step).isEqualTo("[1,2]");
    }
  }

  @Test
  void aPowerCutLosesNoIdOfRowsThatAreFoldedToNothing() throws IOException {
    LOG.setLevel(Level.OFF);
    run("DROP TABLE w", "DROP TABLE t", SUMS, COPIES);
    SimDisk before = sim.reboot();
    String insert = "INSERT INTO s VALUES (1, 0)";
    boolean crashed = true;
    for (long step = 0; crashed; step++) {
      sim = before;
      restart();
      run("BEGIN", insert);
      disk.runAt(disk.operationCount() + step, sim::crash);
      try {
        run("COMMIT");
      } catch (EngineException e) {
        assertThat(sim.crashed()).as(e.toString()).isTrue();
      }
      crashed = sim.crashed();
      disk.heal();
      restart();
      run(insert);
      assertThat(rows("copies")).as("seed %d, step %d", Seeds.seed(), step).isEqualTo("[1]");
    }
  }

  @Test
  void emptyPartsKeepTheirIdsThroughChanges() throws IOException {
    run(SUMS, COPIES, "BEGIN");
    for (String change :
        List.of(
            "DELETE FROM s WHERE rand() > 0; COMMIT",
            "ALTER TABLE s ADD COLUMN w Int8; ALTER TABLE s DROP COLUMN w",
            MERGE,
            UP + "; " + MERGE,
            MERGE)) {
      for (int k = 1; k <= 9; k++) {
        run("INSERT INTO s VALUES (" + k + ", 0)");
      }
      run(change);
      restart();
      assertThat(run("SELECT count() FROM copies WHERE k > 0")).as(change).isEqualTo("9");
    }
  }

  /** An id moves from a dropped part to a new one, so it must be there whatever the outcome. */
  @Test
  void aPowerCutInAReloadLosesNoId() throws IOException {
    LOG.setLevel(Level.OFF);
    run("DROP TABLE w", B);
    SimDisk before = sim.reboot();
    String[] reload = {"BEGIN", "TRUNCATE TABLE t", B};
    boolean crashed = true;
    for (long step = 0; crashed; step++) {
      sim = before;
      restart();
      run(reload);
      disk.runAt(disk.operationCount() + step, sim::crash);
      try {
        run("COMMIT");
      } catch (EngineException e) {
        assertThat(sim.crashed()).as(e.toString()).isTrue();
      }
      crashed = sim.crashed();
      disk.heal();
      restart();
      run(B);
      assertThat(rows("t")).as("seed %d, step %d", Seeds.seed(), step).isEqualTo("[4]");
    }
  }

  /** Regression: the tables deleted parts that the journal had yet to rename, and hid the rest. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aFullHeapInACommitNeitherTearsNorDoublesIt(int failures) throws IOException {
    LOG.setLevel(Level.OFF);
    SimDisk before = sim.reboot();
    boolean reached = true;
    for (long step = 0; reached; step++) {
      sim = before.reboot();
      restart();
      run("BEGIN", NAMED);
      long first = disk.operationCount() + step;
      runOutOfMemory(first, failures);
      boolean committed = true;
      try {
        run("COMMIT");
      } catch (EngineException e) {
        assertThat(e.code()).as(e.toString()).isEqualTo(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION);
        committed = false;
      }
      reached = disk.operationCount() > first;
      disk.heal();
      restart();
      assertThat(rows("t")).isIn("[1,2,3]", committed ? "[1,2,3]" : "[]").isEqualTo(rows("w"));
      run("BEGIN", NAMED, "COMMIT");
      requireBoth("[1,2,3]");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aFullHeapInAReplacementLosesNoRows(int failures) throws IOException {
    LOG.setLevel(Level.OFF);
    run("DROP TABLE w", "CREATE TABLE u AS t", B, "INSERT INTO u VALUES (2)");
    SimDisk before = sim.reboot();
    boolean reached = true;
    for (long step = 0; reached; step++) {
      sim = before.reboot();
      restart();
      long first = disk.operationCount() + step;
      runOutOfMemory(first, failures);
      Throwable error = catchThrowable(() -> run("ALTER TABLE u REPLACE PARTITION 0 FROM t"));
      reached = disk.operationCount() > first;
      disk.heal();
      restart();
      assertThat(rows("u")).as("step %d", step).isIn("[4]", error == null ? "[4]" : "[2]");
    }
  }

  @Test
  void aPartThatAFullHeapLeavesOnTheDiskDoesNotComeBack() throws IOException {
    LOG.setLevel(Level.OFF);
    run("DROP TABLE w");
    SimDisk before = sim.reboot();
    boolean reached = true;
    for (long step = 0; reached; step++) {
      sim = before.reboot();
      restart();
      run("BEGIN", B);
      long first = disk.operationCount() + step;
      runOutOfMemory(first, 2);
      Throwable error = catchThrowable(() -> run("COMMIT"));
      reached = disk.operationCount() > first;
      disk.heal();
      run(B);
      engine.close();
      open();
      assertThat(rows("t")).as("step %d, %s", step, error).isEqualTo("[4]");
    }
  }

  /** Regression: the parts were taken back although queries saw them, and their ids were lost. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO one VALUES (1)",
        "BEGIN; INSERT INTO one VALUES (1); COMMIT",
        "INSERT INTO plain SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (1)",
        "INSERT INTO source VALUES (1)"
      })
  void aFullHeapWhilePartsBecomeActiveNeitherTearsNorDoublesAnInsert(String insert)
      throws IOException {
    LOG.setLevel(Level.OFF);
    run(
        "CREATE TABLE one AS t",
        "CREATE TABLE plain (k Int32) ORDER BY k",
        "CREATE TABLE source AS plain",
        "CREATE MATERIALIZED VIEW feed TO plain AS SELECT k FROM source");
    // A table logs its parts when they have just become active.
    Logger parts = Logger.getLogger(PartSet.class.getName());
    parts.setLevel(Level.ALL);
    parts.setFilter(
        record -> {
          if (record.getMessage().contains("are active")) {
            parts.setLevel(null);
            throw new OutOfMemoryError("Java heap space");
          }
          return false;
        });
    try {
      assertThatThrownBy(() -> run(insert)).hasStackTraceContaining("Java heap space");
    } finally {
      parts.setLevel(null);
      parts.setFilter(null);
    }
    for (String table : List.of("one", "plain", "source")) {
      run("DETACH TABLE " + table, "ATTACH TABLE " + table);
    }
    if (insert.contains("source")) {
      assertThat(List.of(rows("source"), rows("plain"))).containsOnly("[1]");
      return;
    }
    String table = insert.contains("one") ? "one" : "plain";
    assertThat(rows(table)).isEqualTo("[1]");
    run(insert);
    restart();
    assertThat(rows(table)).isEqualTo("[1]");
  }

  /** Regression: the closed table lacked the ids, and took the rows of the retry too. */
  @ParameterizedTest
  @ValueSource(
      strings = {"INSERT INTO one VALUES (1)", "BEGIN; INSERT INTO one VALUES (1); COMMIT"})
  void aWaitingRetryAddsNothingToATableThatHasClosed(String first) throws IOException {
    LOG.setLevel(Level.OFF);
    run("CREATE TABLE one AS t");
    String insert = "INSERT INTO one VALUES (1)";
    FutureTask<String> retry = task(insert);
    Thread retrying = new Thread(retry);
    Logger parts = Logger.getLogger(PartSet.class.getName());
    parts.setLevel(Level.ALL);
    parts.setFilter(
        record -> {
          if (record.getMessage().contains("are active")) {
            parts.setLevel(null);
            retrying.start();
            while (!retry.isDone() && !waitsForIds(retrying)) {
              Thread.onSpinWait();
            }
            throw new OutOfMemoryError("Java heap space");
          }
          return false;
        });
    try {
      assertThatThrownBy(() -> run(first)).hasStackTraceContaining("Java heap space");
    } finally {
      parts.setLevel(null);
      parts.setFilter(null);
    }
    Throwable refusal = catchThrowable(() -> retry.get(1, TimeUnit.MINUTES));
    run("DETACH TABLE one", "ATTACH TABLE one", insert);
    assertThat(rows("one")).isEqualTo("[1]");
    assertThat(refusal).hasMessageContaining("DETACH and ATTACH");
  }

  private static boolean waitsForIds(Thread thread) {
    return LockSupport.getBlocker(thread) != null
        && Arrays.stream(thread.getStackTrace())
            .anyMatch(frame -> frame.getClassName().equals(LocalInserts.class.getName()));
  }

  /** Regression: the sources were gone and the result had not come, so queries missed rows. */
  @ParameterizedTest
  @ValueSource(strings = {"OPTIMIZE TABLE one FINAL", "ALTER TABLE one DELETE WHERE k = 0"})
  void aFullHeapWhileAPartReplacesOthersClosesTheTable(String statement) throws IOException {
    LOG.setLevel(Level.OFF);
    run("CREATE TABLE one (k Int32) ORDER BY k");
    run("INSERT INTO one VALUES (1)", "INSERT INTO one VALUES (2)");
    AtomicBoolean full = new AtomicBoolean(true);
    engine
        .table(TableName.of("one"))
        .storage()
        .state()
        .partSet()
        .watch(
            part -> {
              if (full.getAndSet(false)) {
                throw new OutOfMemoryError("Java heap space");
              }
            });
    assertThat(catchThrowable(() -> run(statement))).isNotNull();
    assertThatThrownBy(() -> run("INSERT INTO one VALUES (3)"))
        .hasMessageContaining("DETACH and ATTACH");
    run("DETACH TABLE one", "ATTACH TABLE one", statement);
    assertThat(rows("one")).isEqualTo("[1,2]");
  }

  /** Lets some successive operations of the disk find no memory. */
  private void runOutOfMemory(long first, int count) {
    disk.runAt(
        first,
        () -> {
          if (count > 1) {
            runOutOfMemory(first + 1, count - 1);
          }
          throw new OutOfMemoryError("Java heap space");
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE t", "DELETE FROM t WHERE 1"})
  void aRetryThatDeletesItsOwnInsertFeedsNoViewTwice(String drop) throws IOException {
    String[] all = {"BEGIN", NAMED, NAMED.replace("INTO t", "INTO u"), drop, "COMMIT"};
    run("CREATE TABLE u AS t");
    run(all);
    fails(ErrorCode.DUPLICATE_DATA_PART, all);
    run("ROLLBACK");
    assertThat(rows("w")).isEqualTo("[1,2,3]");
  }

  @Test
  void aTokenCountsOnlyWhereItsIdIsWritten() throws IOException {
    String[] all = {"BEGIN", NAMED, NAMED.replace("INTO t", "INTO u"), "COMMIT"};
    run("CREATE TABLE u (k Int32) ORDER BY k");
    run(all);
    fails(ErrorCode.DUPLICATE_DATA_PART, all);
    run("ROLLBACK");
    assertThat(rows("u")).isEqualTo("[1,2,3]");
    run("BEGIN", NAMED, NAMED.replace("'a'", "'b'"), "COMMIT");
    requireBoth("[1,1,2,2,3,3]");
  }

  @Test
  void theAdvisedSettingStoresTheRowsAgain() throws IOException {
    String advice = "deduplicate_insert = 'disable'";
    String[] all = {"BEGIN", "DELETE FROM t WHERE k = 1", NAMED, "COMMIT"};
    run(NAMED);
    assertThatThrownBy(() -> run(all)).hasMessageContaining(advice);
    run("ROLLBACK", "SET " + advice);
    run(all);
    assertThat(rows("t")).isEqualTo("[1,2,2,3,3]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE FROM t WHERE 1", "ALTER TABLE t DELETE WHERE 1"})
  void noViewIsFedByAnInsertWhoseTokenIsLost(String delete) throws IOException {
    fails(ErrorCode.DUPLICATE_DATA_PART, "BEGIN", NAMED, delete, "COMMIT");
    requireBoth("[]");
    run("BEGIN", A, delete, "COMMIT");
    assertThat(rows("w")).isEqualTo("[1,2,3]");
    run("DROP TABLE w", "BEGIN", NAMED, delete, "COMMIT");
    assertThat(rows("t")).isEqualTo("[]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "%s; TRUNCATE TABLE t",
        "%s; ALTER TABLE t DROP PARTITION 0, DROP PARTITION 1",
        "%s; ALTER TABLE t DROP PARTITION 0; ALTER TABLE t REPLACE PARTITION 1 FROM u",
        "ALTER TABLE t DROP PARTITION 7; %s; DELETE FROM t WHERE 1",
        "%s; DELETE FROM t WHERE 1; INSERT INTO t SETTINGS insert_deduplication_token = 'b' VALUES (4)",
        "%s; DELETE FROM t WHERE 1; TRUNCATE TABLE u; INSERT INTO u SETTINGS insert_deduplication_token = 'b' VALUES (4)",
        "%s; DELETE FROM t WHERE 1; INSERT INTO u VALUES (rand())"
      })
  void aLostTokenNeedsAnotherThatARetryWouldFind(String statements) throws IOException {
    String[] all = {"BEGIN", statements.formatted(NAMED), "COMMIT"};
    run("CREATE TABLE u AS t; INSERT INTO u VALUES (9)");
    fails(ErrorCode.DUPLICATE_DATA_PART, all);
    requireBoth("[]");
    run("SET coppice_allow_partial_transactions = 1");
    run(all);
    run(all);
    assertThat(rows("w")).startsWith("[1,1,2,2,3,3");
  }

  @Test
  void aTokenMayBeLostIfTheViewIsEmptiedToo() throws IOException {
    for (int attempt = 0; attempt < 2; attempt++) {
      run("BEGIN", "TRUNCATE TABLE w", NAMED, "TRUNCATE TABLE t", "COMMIT");
      assertThat(rows("w")).isEqualTo("[1,2,3]");
    }
  }

  @Test
  void aTokenMayBeLostIfAllFedPartitionsOfTheViewAreDropped() throws IOException {
    String drop = "ALTER TABLE w DROP PARTITION ";
    run(
        "DROP TABLE w",
        "CREATE MATERIALIZED VIEW w PARTITION BY k % 2 ORDER BY k AS SELECT k FROM t");
    fails(ErrorCode.DUPLICATE_DATA_PART, "BEGIN", drop + 0, NAMED, "TRUNCATE TABLE t", "COMMIT");
    for (int attempt = 0; attempt < 2; attempt++) {
      run("BEGIN", drop + 0, drop + 1, NAMED, "TRUNCATE TABLE t", "COMMIT");
      assertThat(rows("w")).isEqualTo("[1,2,3]");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE w", "ALTER TABLE w DROP PARTITION tuple()"})
  void overlappingAttemptsThatLoseTheirTokenConflict(String drop) throws IOException {
    String reload = String.join("; ", "BEGIN", drop, NAMED, "TRUNCATE TABLE t");
    Session first = own;
    run(reload);
    own = new Session(engine);
    run(reload, "COMMIT");
    own = first;
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    run(reload, "COMMIT");
    assertThat(rows("w")).isEqualTo("[1,2,3]");
  }

  @Test
  void overlappingAttemptsConflictIfTheyFeedDifferentPartitions() throws IOException {
    run(
        "DROP TABLE w",
        "CREATE MATERIALIZED VIEW w PARTITION BY p ORDER BY k AS SELECT k, generateUUIDv4() AS p FROM t");
    overlappingAttemptsThatLoseTheirTokenConflict("TRUNCATE TABLE w");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE u REPLACE PARTITION 1 FROM t",
        "ALTER TABLE u DROP PARTITION 1; INSERT INTO u VALUES (1)",
        "TRUNCATE TABLE u; INSERT INTO u VALUES (1)"
      })
  void reloadsOfAnEmptyPartitionConflictButInsertsDoNot(String reload) throws IOException {
    Session first = own;
    Session second = new Session(engine);
    run(
        "CREATE TABLE u AS t",
        "ALTER TABLE u MODIFY SETTING non_replicated_deduplication_window = 0",
        "SYSTEM STOP MERGES u",
        "INSERT INTO t VALUES (1)",
        "BEGIN",
        reload);
    own = second;
    run("BEGIN", reload, "COMMIT");
    own = first;
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(rows("u")).isEqualTo("[1]");
    run("BEGIN", reload);
    own = second;
    run("INSERT INTO u VALUES (5)");
    own = first;
    run("COMMIT");
    assertThat(rows("u")).isEqualTo("[1,5]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE t", "ALTER TABLE t DROP PART '0_2_2_0'"})
  void aReloadBeforeTheSnapshotMakesNoInsertConflict(String removal) throws IOException {
    run("BEGIN", "TRUNCATE TABLE t", B, "COMMIT", removal, "BEGIN", "TRUNCATE TABLE t", B);
    new Session(engine).update("INSERT INTO t VALUES (6)");
    run("COMMIT");
    assertThat(rows("t")).isEqualTo("[4,6]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE u REPLACE PARTITION 0 FROM t",
        "TRUNCATE TABLE u; INSERT INTO u VALUES (4)"
      })
  void aReloadConflictsWithAReplaceOutsideATransaction(String reload) throws IOException {
    Session other = new Session(engine);
    run("CREATE TABLE u AS t", B, "BEGIN", reload);
    other.update("ALTER TABLE u REPLACE PARTITION 0 FROM t");
    other.update("INSERT INTO u VALUES (6)");
    other.update("OPTIMIZE TABLE u FINAL");
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    assertThat(rows("u")).isEqualTo("[4,6]");
    run("BEGIN", reload);
    other.update("ALTER TABLE u ATTACH PARTITION 0 FROM t");
    run("COMMIT");
    assertThat(rows("u")).isEqualTo("[4,4]");
  }

  @Test
  void overlappingAttemptsThatPublishAStagedPartitionConflict() throws IOException {
    String reload =
        String.join(
            "; ", "BEGIN", NAMED, "ALTER TABLE u REPLACE PARTITION 1 FROM t", "TRUNCATE TABLE t");
    Session first = own;
    run("DROP TABLE w", "CREATE TABLE u AS t", reload);
    own = new Session(engine);
    run(reload, "COMMIT");
    own = first;
    fails(ErrorCode.SERIALIZATION_ERROR, "COMMIT");
    run(reload);
    own = new Session(engine);
    run("INSERT INTO u VALUES (8)");
    own = first;
    run("COMMIT");
    assertThat(rows("u")).isEqualTo("[1,3,8]");
  }
}
