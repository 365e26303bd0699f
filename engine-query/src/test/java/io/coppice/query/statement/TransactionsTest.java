package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Transaction;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What two sessions see of a transaction, and what it refuses. */
class TransactionsTest {
  private static final String ALL = "SELECT arraySort(groupArray(k * 100 + v)) FROM t";
  private static final String WITH_IDS =
      "CREATE TABLE u (k Int32, v Int32) ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1";
  private static final String FILL = "INSERT INTO u SELECT number % 4, 0 FROM numbers(5)";
  private static final String KEYS = "SELECT arraySort(groupArray(k)) FROM u";
  private static final String DISTINCT =
      "DELETE FROM u WHERE (_part, _part_offset) NOT IN (SELECT _part, _part_offset FROM u LIMIT 1 BY k)";
  private static final String BEFORE = "[100,200,300]";

  private final SimTime time = new SimTime(1_700_000_000_000L);
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withTime(time));
  private final Session own = new Session(engine);
  private final Session other = new Session(engine);

  @BeforeEach
  void fill() throws IOException {
    run(
        own,
        "CREATE TABLE t (k Int32, v Int32) PARTITION BY k % 2 ORDER BY k; INSERT INTO t VALUES (1, 0), (2, 0); INSERT INTO t VALUES (3, 0)");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  /** Runs statements, and returns the rows of the last. */
  private String run(Session session, String statements) throws IOException {
    String rows = "";
    for (String sql : statements.split("; ", -1)) {
      rows = Texts.tsv(session, engine.allocator(), sql).strip();
    }
    return rows;
  }

  private void fails(String statements, ErrorCode code) {
    assertThatThrownBy(() -> run(own, statements))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void aFailedLoadLeavesTheDeletedRows() throws IOException {
    fails(
        "BEGIN; DELETE FROM t WHERE 1; INSERT INTO t SELECT 5, throwIf(number = 0) FROM numbers(1)",
        ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO);
    fails(ALL, ErrorCode.INVALID_TRANSACTION);
    fails("COMMIT", ErrorCode.INVALID_TRANSACTION);
    assertThat(run(own, ALL)).isEqualTo(BEFORE);
  }

  /** Regression: the merge of its small parts failed the eighth INSERT, or else COMMIT. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {7, 17})
  void insertsNeedNoMemoryForTheirMerge(int count) throws IOException {
    try (Engine small =
        Engine.open(
            EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withMemoryBytes(48 << 20))) {
      Session session = new Session(small);
      session.update("CREATE TABLE w (k UInt64, s String) ORDER BY k");
      session.update("BEGIN");
      for (int i = 0; i < count; i++) {
        session.update(
            "INSERT INTO w SELECT number * 20 + %s, repeat('x', 1000000) FROM numbers(6) SETTINGS max_block_size = 1"
                .formatted(i));
      }
      session.update("COMMIT");
      assertThat(session.query(Long.class, "SELECT count() FROM w")).containsExactly(6L * count);
      assertThat(small.allocator().getAllocatedMemory()).isZero();
    }
  }

  /** Regression: COMMIT stored the DELETE without the rows that were to take its place. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE QUOTA q FOR INTERVAL 1 YEAR MAX query_inserts = 1 TO u; INSERT INTO t VALUES (5, 0)",
        "SELECT 1; INSERT INTO t SETTINGS readonly = 1 VALUES (5, 0)",
        "SELECT 1; INSERT INTO t SETTINGS max_threads = 9 VALUES (5, 0)",
        "SELECT 1; INSERT INTO t SETTINGS standard_sql = 1 VALUES (5, 0)"
      })
  void aWriteThatIsRefusedBeforeItRunsFailsTheTransaction(String script) throws IOException {
    String[] steps = script.split("; ", -1);
    run(own, "CREATE USER u IDENTIFIED BY 'p' SETTINGS max_threads = 1 MAX 2; GRANT ALL ON t TO u");
    run(own, steps[0]);
    Session user = Session.of(engine, "u", "p");
    run(user, "BEGIN; INSERT INTO t VALUES (4, 0); DELETE FROM t WHERE 1");
    assertThatThrownBy(() -> run(user, steps[1])).isInstanceOf(EngineException.class);
    assertThatThrownBy(() -> run(user, "COMMIT"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_TRANSACTION));
    assertThat(run(own, ALL)).isEqualTo(BEFORE);
  }

  /** Regression: Arrow's own exception left the transaction usable. */
  @ParameterizedTest
  @CsvSource({"0, ? + 1", "1, ?"})
  void soDoesOneWhoseValuesFindNoDirectMemory(int standard, String value) throws IOException {
    run(own, "BEGIN; TRUNCATE TABLE t; SET standard_sql = " + standard);
    long limit = engine.allocator().getLimit();
    engine.allocator().setLimit(0);
    try {
      assertThatThrownBy(() -> own.update("INSERT INTO t VALUES (" + value + ", 0)", 5))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED));
    } finally {
      engine.allocator().setLimit(limit);
    }
    fails("COMMIT", ErrorCode.INVALID_TRANSACTION);
    assertThat(run(other, ALL)).isEqualTo(BEFORE);
  }

  /** Regression: no transaction had begun, so COMMIT stored the later writes. */
  @Test
  void aRefusedFirstWriteWithoutAutoCommitFailsItsTransaction() throws IOException {
    run(own, "CREATE USER u IDENTIFIED BY 'p'; GRANT ALL ON t TO u");
    run(own, "CREATE QUOTA q FOR INTERVAL 1 YEAR MAX query_inserts = 1 TO u");
    Session user = Session.of(engine, "u", "p");
    user.autoCommit(false);
    run(user, "INSERT INTO t VALUES (4, 0); ROLLBACK");
    assertThatThrownBy(() -> run(user, "INSERT INTO t VALUES (5, 0)"))
        .isInstanceOf(EngineException.class);
    assertThatThrownBy(() -> run(user, "DELETE FROM t WHERE k < 5; COMMIT"))
        .hasMessageContaining("can only be rolled back");
    assertThat(run(user, "ROLLBACK; " + ALL)).isEqualTo(BEFORE);
  }

  /** The UPDATE asked the table's present parts whether they store the column, and d became 8. */
  @Test
  void aStandardUpdateKeepsADefaultThatOnlyThePartsOfTheTransactionLack() throws IOException {
    run(own, "ALTER TABLE t ADD COLUMN d Int32 DEFAULT v + 1; CREATE TABLE u AS t");
    run(own, "SET standard_sql = 1; BEGIN; ALTER TABLE u REPLACE PARTITION 1 FROM t");
    run(other, "OPTIMIZE TABLE t FINAL");
    run(own, "UPDATE t SET v = 7; UPDATE u SET v = 7; COMMIT");
    assertThat(run(other, "SELECT DISTINCT v, d FROM t")).isEqualTo("7\t1");
    assertThat(run(other, "SELECT DISTINCT v, d FROM u")).isEqualTo("7\t1");
  }

  /** They read its present rows, and so changed other rows than a query had found. */
  @Test
  void changesReadAJoinTableInTheSnapshot() throws IOException {
    run(own, "CREATE TABLE j (k Int32, v Int32) ENGINE = Join(ANY, LEFT, k)");
    run(own, "INSERT INTO j VALUES (1, 4); BEGIN");
    run(other, "INSERT INTO j VALUES (2, 5), (3, 6)");
    run(own, "UPDATE t SET v = joinGet('j', 'v', k); DELETE FROM t WHERE joinGet('j', 'v', k) = 6");
    assertThat(run(own, "COMMIT; " + ALL)).isEqualTo("[104,200,300]");
    assertThat(run(other, "SELECT sum(joinGet('j', 'v', k)) FROM t")).isEqualTo("15");
  }

  /** They read the present rows of the Join table. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "INSERT INTO u (k) VALUES (2); SELECT max(d + m) FROM u",
        "INSERT INTO u (k, d) VALUES (2, DEFAULT); SELECT max(d) FROM u",
        "INSERT INTO n (k) VALUES (2); SELECT max(v) FROM t",
        "UPDATE u SET k = 2 WHERE 1; SELECT max(m) FROM u",
        "UPDATE t SET v = a WHERE 1; SELECT max(v) FROM t",
        "UPDATE t SET v = late WHERE 1; SELECT max(v) FROM t",
        "DELETE FROM t WHERE a = 5; SELECT 3 - count() FROM t"
      })
  void storedExpressionsReadAJoinTableInTheSnapshot(String statements) throws IOException {
    run(
        own,
        """
        CREATE TABLE j (k Int32, v Int32) ENGINE = Join(ANY, LEFT, k); \
        CREATE TABLE u (k Int32, d Int32 DEFAULT @, m Int32 MATERIALIZED @) ORDER BY tuple(); \
        ALTER TABLE t ADD COLUMN a Int32 ALIAS @, ADD COLUMN late Int32 DEFAULT @; \
        CREATE TABLE n (k Int32, v Int32 DEFAULT @) ENGINE = Null; \
        CREATE MATERIALIZED VIEW feed TO t AS SELECT k, v FROM n; \
        INSERT INTO u (k) VALUES (1); BEGIN"""
            .replace("@", "joinGet('j', 'v', k)"));
    run(other, "INSERT INTO j VALUES (2, 5)");
    assertThat(run(own, statements)).isEqualTo("0");
  }

  /** A query read it in the snapshot, and an UPDATE in the present. */
  @Test
  void aDirectDictionaryHasTheRowsThatTheStatementBeganWith() throws IOException {
    run(
        own,
        "CREATE DICTIONARY x (k UInt64, v Int32) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 't')) LAYOUT(DIRECT())");
    run(own, "BEGIN; INSERT INTO t VALUES (4, 1)");
    run(other, "INSERT INTO t VALUES (5, 20)");
    String value = "dictGet('x', 'v', 4) + dictGet('x', 'v', 5) + dictGet('x', 'v', 2)";
    assertThat(run(own, "SELECT " + value)).isEqualTo("1");
    assertThat(run(other, "SELECT " + value)).isEqualTo("20");
    run(own, "UPDATE t SET v = " + value + " WHERE 1; COMMIT");
    assertThat(run(own, ALL)).isEqualTo("[101,201,301,401,520]");
  }

  /** The present catalog had only the other spelling, so the DELETE emptied another table. */
  @Test
  void standardNamesAreThoseOfTheSnapshot() throws IOException {
    run(own, "CREATE TABLE T AS t; SET standard_sql = 1; BEGIN");
    run(other, "RENAME TABLE T TO u");
    fails("DELETE FROM T", ErrorCode.SERIALIZATION_ERROR);
    run(own, "ROLLBACK; BEGIN");
    run(other, "CREATE TABLE T AS t");
    assertThat(run(own, "SELECT count(*) FROM T")).isEqualTo("3");
  }

  /** The read was refused for a mutation that its snapshot must not have. */
  @Test
  void aLaterMutationNeedNotBeAppliedOnTheFly() throws IOException {
    run(own, "SET apply_mutations_on_fly = 1; BEGIN");
    run(other, "ALTER TABLE t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(run(own, ALL)).isEqualTo(BEFORE);
    run(other, "ALTER TABLE t UPDATE v = 2 WHERE 1 SETTINGS mutations_sync = 0");
    fails("COMMIT; " + ALL, ErrorCode.NOT_IMPLEMENTED);
    fails("BEGIN; " + ALL, ErrorCode.NOT_IMPLEMENTED);
  }

  @Test
  void aMergeSinceTheSnapshotIsRepeatedAtTheCommit() throws IOException {
    run(own, "BEGIN; UPDATE t SET v = 7 WHERE k = 1");
    run(other, "OPTIMIZE TABLE t FINAL; INSERT INTO t VALUES (5, 0); DELETE FROM t WHERE k = 2");
    assertThat(run(own, ALL)).isEqualTo("[107,200,300]");
    assertThat(run(own, "COMMIT; " + ALL)).isEqualTo("[107,300,500]");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "UPDATE t SET v = 8 WHERE k = 1",
        "BEGIN; DELETE FROM t WHERE k = 1; COMMIT",
        "TRUNCATE TABLE t",
        "OPTIMIZE TABLE t FINAL DEDUPLICATE",
        "ALTER TABLE t ADD COLUMN c Int8",
        "RENAME TABLE t TO u",
        "DROP TABLE t",
        "DETACH TABLE t; ATTACH TABLE t",
        "CREATE MATERIALIZED VIEW w ORDER BY k POPULATE AS SELECT k FROM t"
      })
  void theFirstCommitWins(String between) throws IOException {
    run(own, "BEGIN; UPDATE t SET v = 7 WHERE k = 1; INSERT INTO t VALUES (4, 0)");
    run(other, between);
    fails("COMMIT", ErrorCode.SERIALIZATION_ERROR);
  }

  @Test
  void aChangedPartMergesWithOneThatHasAnOlderPatch() throws IOException {
    run(
        own,
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    run(own, "UPDATE t SET v = 5 WHERE k != 2; BEGIN; UPDATE t SET v = v + 2 WHERE k = 1; COMMIT");
    assertThat(run(own, "OPTIMIZE TABLE t FINAL; " + ALL)).isEqualTo("[107,200,305]");
    assertThat(run(own, "SELECT uniqExact(_part) FROM t")).isEqualTo("2");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "index_granularity = 7",
        "index_granularity = 7, write_marks_for_substreams_in_compact_parts = 0, compress_marks = 0",
        "index_granularity = 7, compress_per_column_in_compact_parts = 0",
        "index_granularity = 7, enable_block_number_column = 1",
        "index_granularity = 8192"
      })
  void deletesLeaveTheOtherColumnsOfACompactPartAsTheyWere(String settings) throws IOException {
    run(
        own,
        "CREATE TABLE c (k Int32, a Array(Nullable(String)), l LowCardinality(String), rare Int64, j JSON, d Date CODEC(Delta, ZSTD), INDEX i rare TYPE minmax, PROJECTION p (SELECT l, count() GROUP BY l)) ORDER BY k TTL d SETTINGS lightweight_mutation_projection_mode = 'rebuild', "
            + settings);
    run(
        own,
        "INSERT INTO c SELECT number, [toString(number), NULL], toString(number % 3), number = 40, format('{{\"x\": {}}}', number), toDate('2100-01-01') + number FROM numbers(50)");
    String left = "1";
    for (String gone : List.of("k % 5 = 0", "k < 8", "l = '1'", "k > 47")) {
      left += " AND NOT (" + gone + ")";
      List<String> queries =
          List.of(
              "SELECT * FROM c WHERE %s ORDER BY k",
              "SELECT k FROM c WHERE rare = 0 AND k > 20 AND %s ORDER BY k",
              "SELECT l, count() FROM c WHERE %s GROUP BY l ORDER BY l");
      List<String> expected = new ArrayList<>();
      for (String query : queries) {
        expected.add(run(own, query.formatted(left)));
      }
      String delete = "DELETE FROM c WHERE " + gone;
      run(own, gone.startsWith("l") ? delete : "BEGIN; " + delete + "; COMMIT");
      for (int i = 0; i < queries.size(); i++) {
        assertThat(run(own, queries.get(i).formatted("1"))).isEqualTo(expected.get(i));
      }
      assertThat(run(own, "CHECK TABLE c SETTINGS check_query_single_value_result = 1"))
          .isEqualTo("1");
    }
  }

  @Test
  void aPartitionIsReplacedByUncommittedRows() throws IOException {
    run(
        own,
        "BEGIN; CREATE TABLE u AS t; INSERT INTO u SELECT k, 9 FROM t; DELETE FROM u WHERE k IN (SELECT max(k) FROM u); ALTER TABLE t REPLACE PARTITION 1 FROM u; TRUNCATE TABLE u");
    assertThat(run(other, ALL)).isEqualTo(BEFORE);
    assertThat(run(own, "COMMIT; " + ALL)).isEqualTo("[109,200]");
  }

  @Test
  void aViewReadsTheTransaction() throws IOException {
    run(
        own,
        "CREATE TABLE n (k Int32) ENGINE = Null; CREATE MATERIALIZED VIEW w ORDER BY k AS SELECT k, v FROM n JOIN t USING k");
    assertThat(
            run(
                own,
                "BEGIN; UPDATE t SET v = 7 WHERE 1; INSERT INTO n VALUES (2); SELECT v FROM w"))
        .isEqualTo("7");
    assertThat(run(own, "ROLLBACK; SELECT v FROM w")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO m VALUES (1)",
        "TRUNCATE TABLE m",
        "INSERT INTO feeding VALUES (1)",
        "INSERT INTO temporary VALUES (1)",
        "DROP TABLE m",
        "ALTER TABLE t DETACH PARTITION 1",
        "SYSTEM STOP MERGES"
      })
  void aRefusalChangesNothing(String refused) throws IOException {
    run(
        own,
        "CREATE TABLE m (k Int8) ENGINE = Memory; INSERT INTO m VALUES (5); CREATE TEMPORARY TABLE temporary (k Int8); CREATE TABLE feeding (k Int8) ORDER BY k; CREATE MATERIALIZED VIEW w TO m AS SELECT k FROM feeding; BEGIN; INSERT INTO t VALUES (4, 0)");
    fails(refused, ErrorCode.NOT_IMPLEMENTED);
    assertThat(run(own, "COMMIT; " + ALL)).isEqualTo("[100,200,300,400]");
    assertThat(run(own, "SELECT sum(k) FROM m")).isEqualTo("5");
  }

  /** Regression: any error 48 left it usable, so COMMIT stored the DELETE alone. */
  @Test
  void aWriteWithAnUnsupportedSettingFailsTheTransaction() throws IOException {
    run(own, "SET standard_sql = 1; BEGIN; DELETE FROM t");
    fails("INSERT INTO t SETTINGS join_use_nulls = 0 VALUES (4, 0)", ErrorCode.NOT_IMPLEMENTED);
    fails("COMMIT", ErrorCode.INVALID_TRANSACTION);
    assertThat(run(own, "SELECT count() FROM t")).isEqualTo("3");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void manyInsertsBecomeFewParts(boolean reading) throws IOException {
    try (Transaction transaction = own.begin()) {
      for (int i = 1; i <= 100; i++) {
        own.update("INSERT INTO t VALUES (4, ?)", i);
        if (reading) {
          assertThat(own.query(Integer.class, "SELECT max(v) FROM t")).containsExactly(i);
        }
      }
      transaction.commit();
    }
    assertThat(engine.table("t").parts()).hasSize(4);
    assertThat(run(own, "SELECT sum(v) FROM t")).isEqualTo("5050");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAppenderAndAnOpenResultBelongToIt(boolean commits) throws IOException {
    Transaction transaction = own.begin();
    Appender appender = transaction.appender("t");
    appender.append(4, 1);
    try (QueryResult early = own.execute("SELECT sum(v) FROM t")) {
      appender.append(6, 2);
      run(own, commits ? "COMMIT" : "ROLLBACK");
      assertThat(early.rows().toList(Long.class)).containsExactly(1L);
    }
    assertThat(run(other, ALL)).isEqualTo(commits ? "[100,200,300,401,602]" : BEFORE);
  }

  @Test
  void anImplicitTransactionTakesAFailedUpdateBack() throws IOException {
    fails(
        "SET implicit_transaction = 1; UPDATE t SET v = intDiv(6, k - 3) WHERE 1",
        ErrorCode.ILLEGAL_DIVISION);
    assertThat(run(own, "UPDATE t SET v = 1 WHERE k = 2; " + ALL)).isEqualTo("[100,201,300]");
  }

  @Test
  void anIdleTransactionFails() throws IOException {
    run(own, "BEGIN; TRUNCATE TABLE t");
    time.advance(Duration.ofMinutes(2));
    assertThat(run(other, "SELECT idle, tables FROM system.transactions"))
        .isEqualTo("120\t['default.t']");
    assertThat(run(other, "SELECT * FROM system.coppice_status")).contains("idle for 120 s");
    time.advance(Duration.ofMinutes(9));
    engine.transactions().failIdle();
    fails("INSERT INTO t VALUES (4, 0)", ErrorCode.INVALID_TRANSACTION);
    assertThat(engine.transactions().status()).isEmpty();
    assertThat(run(own, "ROLLBACK; " + ALL)).isEqualTo(BEFORE);
  }

  @Test
  void columnsMayHaveTheNamesOfVirtualOnes() throws IOException {
    run(
        own,
        "CREATE TABLE p (k Int32, _part String, _partition_id String) PARTITION BY k % 2 ORDER BY k; INSERT INTO p (k) VALUES (1), (2), (3), (4)");
    assertThat(
            run(
                own,
                "BEGIN; DELETE FROM p IN PARTITION 1 WHERE k < 3; COMMIT; SELECT sum(k) FROM p"))
        .isEqualTo("9");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ALTER TABLE u REPLACE PARTITION 1 FROM t", "UPDATE t SET v = 8 WHERE v = 7"})
  void aChangeDoesNotOvertakeAnEarlierMutation(String change) throws IOException {
    run(
        own,
        "CREATE TABLE u AS t; ALTER TABLE t UPDATE v = 7 WHERE k = 1 SETTINGS mutations_sync = 0");
    fails("BEGIN; " + change, ErrorCode.SERIALIZATION_ERROR);
    assertThat(
            run(own, "ROLLBACK; BEGIN; " + change + "; COMMIT; SELECT sum(v) FROM merge('^[tu]$')"))
        .isEqualTo(change.startsWith("ALTER") ? "14" : "8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET optimize_on_insert = 0", "SYSTEM STOP MERGES r"})
  void gatheredRowsAreNotFoldedAgainstTheUsersWish(String wish) throws IOException {
    run(own, "CREATE TABLE r (k Int32) ENGINE = ReplacingMergeTree ORDER BY k; " + wish);
    assertThat(
            run(
                own,
                "BEGIN; INSERT INTO r VALUES (1); INSERT INTO r VALUES (1); COMMIT; SELECT count() FROM r"))
        .isEqualTo("2");
  }

  @Test
  void anImplicitTransactionDeletesWaitingRows() throws IOException {
    try (Appender appender = engine.appender(engine.table("t").name(), AppenderSettings.DEFAULT)) {
      appender.append(4, 0);
      run(own, "SET implicit_transaction = 1; DELETE FROM t WHERE k = 4");
    }
    assertThat(run(own, ALL)).isEqualTo(BEFORE);
  }

  @Test
  void aClosingEngineDoesNotReturnASessionToAutoCommit() throws IOException {
    run(own, "BEGIN; INSERT INTO t VALUES (4, 0)");
    engine.close();
    assertThatThrownBy(own.transaction().orElseThrow()::commit)
        .hasMessageContaining("the engine is closed");
  }

  @Test
  void grantsAndPoliciesApplyInIt() throws IOException {
    run(
        own,
        "CREATE USER u IDENTIFIED BY 'p'; GRANT SELECT, INSERT ON t TO u; CREATE ROW POLICY odd ON t USING k % 2 = 1 TO u");
    Session user = Session.of(engine, "u", "p");
    assertThat(run(user, "BEGIN; INSERT INTO t VALUES (4, 0), (5, 0); " + ALL))
        .isEqualTo("[100,300,500]");
    assertThatThrownBy(() -> run(user, "TRUNCATE TABLE t"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED));
    run(user, "ROLLBACK; BEGIN");
    run(own, "RENAME TABLE t TO renamed; GRANT SELECT ON default.* TO u");
    assertThatThrownBy(() -> run(user, ALL)).hasMessageContaining("was renamed");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"hot, cold, false", "cold, warm, false", "cold, hot, true", "warm, cold, true"})
  void partsMayMoveBetweenDisksMeanwhile(String from, String to, boolean merged)
      throws IOException {
    try (TieredWorld world = new TieredWorld(1)) {
      String move = "ALTER TABLE t MOVE PARTITION tuple() TO VOLUME '%s'";
      world.sql(
          "CREATE TABLE t (k Int32, v Int32) ORDER BY k SETTINGS storage_policy = 'tiers', min_bytes_for_wide_part = 0, old_parts_lifetime = 0",
          "INSERT INTO t VALUES (1, 0), (2, 0)",
          "INSERT INTO t VALUES (3, 0)");
      if (!from.equals("hot")) {
        world.sql(move.formatted(from));
      }
      Session session = new Session(world.engine);
      run(session, "BEGIN; UPDATE t SET v = 7 WHERE k = 1; INSERT INTO t VALUES (4, 0)");
      world.sql(move.formatted(to));
      if (merged) {
        world.sql("OPTIMIZE TABLE t FINAL");
      }
      world.engine.table("t").storage().clean();
      run(session, "UPDATE t SET v = v + 1 WHERE k != 2");
      try (QueryResult early = session.execute("SELECT sum(v) FROM t")) {
        run(session, "COMMIT");
        assertThat(early.rows().toList(Long.class)).containsExactly(10L);
      }
      world.engine.table("t").storage().clean();
      world.reopen();
      assertThat(world.sql(ALL)).isEqualTo("[108,200,301,401]");
      world.sql("DROP TABLE t SYNC");
      world.assertOtherDisksEmpty();
    }
  }

  @Test
  void theSnapshotHasAcknowledgedInserts() throws IOException {
    run(other, "SET async_insert = 1, wait_for_async_insert = 0; INSERT INTO t VALUES (4, 0)");
    assertThat(
            run(
                own,
                "BEGIN; DELETE FROM t WHERE k = 4; COMMIT; SYSTEM FLUSH ASYNC INSERT QUEUE; "
                    + ALL))
        .isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"_partition_id", "_part", "_part_offset", "_part_data_version"})
  void aColumnMayHideAVirtualOneOutsideTransactionsToo(String name) throws IOException {
    run(
        own,
        "CREATE TABLE p (k Int32, %s String) PARTITION BY k > 1 ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1; INSERT INTO p VALUES (1, '1'), (2, '0'), (3, '0')"
            .formatted(name));
    assertThat(own.update("UPDATE p SET %s = 'new' IN PARTITION 1 WHERE k < 3".formatted(name)))
        .isOne();
    assertThat(own.update("DELETE FROM p IN PARTITION 1 WHERE k = 3")).isOne();
    assertThat(run(own, "SELECT * FROM p ORDER BY k")).isEqualTo("1\t1\n2\tnew");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aCommitBringsNoExpiredUniqueKeyBack(int key) throws IOException {
    run(
        own,
        "SET standard_sql = 1; CREATE TABLE u (k INTEGER PRIMARY KEY, e DateTime NOT NULL) TTL e");
    run(other, "INSERT INTO u VALUES (1, now() + 10), (2, now() + 9999)");
    String update = "BEGIN; UPDATE u SET e = e + INTERVAL '1' DAY WHERE k = " + key;
    run(own, update);
    time.advance(Duration.ofSeconds(20));
    run(
        other,
        "OPTIMIZE TABLE u FINAL; INSERT INTO u VALUES (1, now() + 9999); SYSTEM STOP TTL MERGES u");
    fails("COMMIT", ErrorCode.SERIALIZATION_ERROR);
    run(own, update);
    run(other, "OPTIMIZE TABLE u FINAL");
    assertThat(run(own, "COMMIT; SELECT k FROM u ORDER BY k")).isEqualTo("1\n2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT 1", "BEGIN", "SET standard_sql = 1"})
  void aPartWithPatchesCanBeNamed(String first) throws IOException {
    run(other, WITH_IDS + "; " + FILL + "; UPDATE u SET v = 1 WHERE k = 1");
    run(other, first + "; " + DISTINCT);
    assertThat(run(other, "SELECT k FROM u ORDER BY k")).isEqualTo("0\n1\n2\n3");
  }

  @Test
  @Tag("extended")
  void noRewriteComesBetweenASubqueryAndItsMutation() throws IOException {
    run(own, WITH_IDS + ("; " + FILL).repeat(12));
    String pending = "ALTER TABLE u UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 0";
    String later = DISTINCT + " SETTINGS lightweight_deletes_sync = 0";
    // A subquery that reads the places of rows waits for every earlier mutation.
    for (String sql : List.of(DISTINCT.replace("DELETE FROM u", "UPDATE u SET v = 2"), DISTINCT)) {
      run(own, pending);
      assertThat(own.update(sql + " AND k = 3")).isEqualTo(11);
    }
    run(own, pending + "; " + later);
    assertThat(engine.table("u").storage().merges().next(true)).isEmpty();
    run(own, "OPTIMIZE TABLE u FINAL; DELETE FROM u WHERE k = 9");
    assertThat(run(own, KEYS)).isEqualTo("[0,1,2,3]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"_part != '1_1_1_0'", "_part_offset = 1", "_block_offset = 1"})
  void onlyTheFirstCommandKnowsThePlacesOfRows(String where) throws IOException {
    fails(
        "BEGIN; ALTER TABLE t DELETE WHERE k = 1, DELETE WHERE " + where,
        ErrorCode.NOT_IMPLEMENTED);
    run(
        own,
        "ROLLBACK; BEGIN; ALTER TABLE t DELETE WHERE _part_offset = 0 AND k = 2, DELETE WHERE k = 1");
    assertThat(run(own, ALL)).isEqualTo("[300]");
  }

  @Test
  void addedRowsThatHaveMovedCannotBeNamedByTheirOffsets() throws IOException {
    run(own, WITH_IDS + "; BEGIN; " + FILL + "; ALTER TABLE u DELETE WHERE _block_offset = 2");
    run(own, DISTINCT.replace("_part, _part_offset", "_block_number, _block_offset"));
    assertThat(run(own, KEYS)).isEqualTo("[0,2,3]");
    fails("DELETE FROM u WHERE _block_offset = 3", ErrorCode.NOT_IMPLEMENTED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "_block_number != 2",
        "(_block_number, _block_offset) NOT IN (SELECT _block_number, _block_offset FROM u WHERE k > 4)"
      })
  void aMergeWaitsForAMutationByIdsThatAreNotStored(String where) throws IOException {
    run(own, "CREATE TABLE u (k Int32, v Int32) ORDER BY k; " + FILL);
    run(own, "INSERT INTO u VALUES (5, 0), (6, 0)");
    run(own, "DELETE FROM u WHERE " + where + " SETTINGS lightweight_deletes_sync = 0");
    run(own, "OPTIMIZE TABLE u FINAL; DELETE FROM u WHERE k = 9");
    assertThat(run(own, KEYS)).isEqualTo("[5,6]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE FROM u WHERE _part != 'all_1_1_0'",
        "DELETE FROM u WHERE _part_offset = 2",
        "UPDATE u SET v = 1 WHERE _part_offset = 2"
      })
  void aLiteralPlaceDoesNotWaitForAnEarlierMutation(String sql) throws IOException {
    run(own, WITH_IDS + "; " + FILL);
    run(own, "ALTER TABLE u DELETE WHERE k = 0 SETTINGS mutations_sync = 0");
    assertThatThrownBy(() -> own.update(sql)).hasMessageContaining("an earlier mutation");
    fails("SET standard_sql = 1; " + sql, ErrorCode.NOT_IMPLEMENTED);
    assertThat(other.update("DELETE FROM u WHERE _block_offset = 2")).isOne();
    assertThat(run(other, KEYS)).isEqualTo("[2,3]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedRowsAreNotTakenForExpiredOnes(boolean expires) throws IOException {
    run(
        own,
        "SET standard_sql = 1; CREATE TABLE u (k INTEGER PRIMARY KEY, e DateTime NOT NULL) TTL e");
    run(other, "INSERT INTO u VALUES (1, now() + 10), (2, now() + 9999), (3, now() + 9999)");
    run(own, "DELETE FROM u WHERE k = 3; BEGIN; UPDATE u SET e = e + INTERVAL '1' DAY WHERE k = 2");
    time.advance(Duration.ofSeconds(expires ? 20 : 1));
    run(other, "OPTIMIZE TABLE u FINAL");
    if (expires) {
      fails("COMMIT", ErrorCode.SERIALIZATION_ERROR);
    } else {
      run(own, "COMMIT");
    }
    assertThat(run(other, KEYS)).isEqualTo(expires ? "[2]" : "[1,2]");
  }

  @ParameterizedTest
  @ValueSource(strings = {DISTINCT, "DELETE FROM u WHERE _part != 'all_1_1_0' OR _part_offset = 0"})
  void aRunningMergeYieldsToAMutationByPlace(String delete) throws IOException {
    run(own, WITH_IDS + ("; " + FILL).repeat(12));
    try (BackgroundTask merge = engine.table("u").storage().merges().next(true).orElseThrow()) {
      run(own, delete + " SETTINGS lightweight_deletes_sync = 0");
      try {
        while (merge.advance()) {}
      } catch (EngineException e) {
        merge.failed(e);
      }
    }
    assertThat(run(own, "OPTIMIZE TABLE u FINAL; " + KEYS)).isEqualTo("[0,1,2,3]");
  }

  @Test
  void noPatchSeparatesAnOffsetFromAnEarlierMutation() throws IOException {
    run(own, WITH_IDS + "; " + FILL);
    run(own, "ALTER TABLE u DELETE WHERE k = 0 SETTINGS mutations_sync = 0");
    run(own, "UPDATE u SET v = 1 WHERE k = 2");
    fails("DELETE FROM u WHERE _part_offset = 2", ErrorCode.NOT_IMPLEMENTED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE FROM u", "ALTER TABLE u DELETE", "UPDATE u SET v = 2"})
  void onlyAStatementThatLooksItsPlacesUpIsRepeated(String change) throws IOException {
    String sql = DISTINCT.replace("DELETE FROM u", change);
    String pending = "ALTER TABLE u UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 0";
    run(own, WITH_IDS + ("; " + FILL).repeat(2));
    run(
        own,
        "CREATE TABLE saved ENGINE = Memory AS SELECT _part, _part_offset, k FROM u; " + pending);
    assertThatThrownBy(() -> own.update(sql.replace("u LIMIT", "saved LIMIT")))
        .hasMessageContaining("after the subquery");
    run(own, pending);
    assertThat(own.update(sql)).isEqualTo(6);
    assertThat(run(own, KEYS + " WHERE v = 1")).isEqualTo("[0,1,2,3]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE FROM u WHERE _part = '1_13_13_0' AND _part_offset = 0",
        "ALTER TABLE u DELETE WHERE _part IN ('1_13_13_0', '1_14_14_0')",
        "ALTER TABLE u DELETE IN PARTITION 1 WHERE _part_offset = 0"
      })
  void aMutationByPlaceLeavesTheMergesOfOtherPartsAlone(String delete) throws IOException {
    run(own, "CREATE TABLE u (k Int32) PARTITION BY k ORDER BY k");
    run(own, "INSERT INTO u VALUES (0); ".repeat(12) + "INSERT INTO u VALUES (1)");
    try (BackgroundTask merge = engine.table("u").storage().merges().next(true).orElseThrow()) {
      run(own, delete + " SETTINGS lightweight_deletes_sync = 0, mutations_sync = 0");
      while (merge.advance()) {}
    }
    assertThat(run(own, "SELECT uniq(_part) < 12 FROM u WHERE k = 0")).isEqualTo("1");
    assertThat(run(own, "OPTIMIZE TABLE u FINAL; SELECT count() FROM u")).isEqualTo("12");
  }

  @ParameterizedTest
  @ValueSource(strings = {"_part != 'all_1_1_0' OR k = 1", "_part_offset = 2"})
  void aLaterPatchAndAlterKeepEarlierMutationsInOnePass(String where) throws IOException {
    run(own, WITH_IDS.replace("v Int32", "v Int32, x Int32 MATERIALIZED 1") + "; " + FILL);
    run(own, "SET mutations_sync = 0; ALTER TABLE u DELETE WHERE k = 0");
    run(own, "ALTER TABLE u DELETE WHERE " + where);
    run(own, "UPDATE u SET v = 5 WHERE 1; ALTER TABLE u UPDATE v = v + 1 WHERE 1");
    run(own, "ALTER TABLE u UPDATE v = v * 2 WHERE 1; ALTER TABLE u MODIFY COLUMN x Int64");
    assertThat(run(own, KEYS + " WHERE v = 12")).isEqualTo("[2,3]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE u REPLACE PARTITION tuple() FROM u",
        "BEGIN; ALTER TABLE u REPLACE PARTITION tuple() FROM u",
        "ALTER TABLE u DETACH PARTITION tuple(), ATTACH PARTITION tuple()"
      })
  void anAlterDoesNotRenumberThePartsThatItNames(String first) throws IOException {
    run(own, WITH_IDS + "; " + FILL);
    fails(first + ", DELETE WHERE _part != 'all_1_1_0'", ErrorCode.NOT_IMPLEMENTED);
    assertThat(run(other, KEYS)).isEqualTo("[0,0,1,2,3]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ADD COLUMN _part_offset Int32", "RENAME COLUMN v TO _part_offset"})
  void noColumnHidesAVirtualOneFromAPendingMutation(String change) throws IOException {
    String delete = "ALTER TABLE u DELETE WHERE _part_offset = 0";
    run(own, WITH_IDS + "; " + FILL);
    run(own, delete + " SETTINGS mutations_sync = 0");
    fails("ALTER TABLE u " + change, ErrorCode.BAD_ARGUMENTS);
    run(own, "OPTIMIZE TABLE u FINAL; ALTER TABLE u " + change);
    assertThat(run(own, KEYS)).isEqualTo("[0,1,2,3]");

    run(own, "DROP TABLE u; " + WITH_IDS + "; " + FILL + "; " + delete + ", " + change);
    assertThat(run(own, KEYS)).as("in one statement").isEqualTo("[0,1,2,3]");
  }

  @Test
  void noCommandAboutPartsOvertakesADelete() throws IOException {
    String delete = "ALTER TABLE u DELETE WHERE 1, ";
    String replace = delete + "REPLACE PARTITION tuple() FROM source";
    run(
        own,
        WITH_IDS + "; " + FILL + "; CREATE TABLE source AS u; INSERT INTO source VALUES (7, 0)");
    fails(replace + ", DELETE WHERE _part_offset = 0", ErrorCode.NOT_IMPLEMENTED);
    assertThat(run(own, replace + "; " + KEYS)).isEqualTo("[7]");
    assertThat(run(own, FILL + "; BEGIN; " + replace + "; COMMIT; " + KEYS)).isEqualTo("[7]");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aFinishedMutationRenamesNoPartsBeforeOneThatNamesThem(boolean stopped) throws IOException {
    run(own, "CREATE TABLE u (k Int32, v Int32) PARTITION BY k ORDER BY k");
    run(own, "INSERT INTO u SELECT number, 0 FROM numbers(20); SET mutations_sync = 1");
    run(other, "BEGIN; " + KEYS);
    run(own, "ALTER TABLE u UPDATE v = 1 WHERE k = 0");
    String delete = "DELETE WHERE _part != '" + run(own, "SELECT _part FROM u WHERE k = 5") + "'";
    if (stopped) {
      run(own, "SYSTEM STOP MERGES u; ALTER TABLE u " + delete + " SETTINGS mutations_sync = 0");
      fails("ALTER TABLE u DROP COLUMN v SETTINGS alter_sync = 0", ErrorCode.ABORTED);
    } else {
      fails("ALTER TABLE u DROP COLUMN v, " + delete, ErrorCode.NOT_IMPLEMENTED);
      run(own, "ALTER TABLE u " + delete);
    }
    run(own, "SYSTEM START MERGES u; OPTIMIZE TABLE u FINAL; ALTER TABLE u DROP COLUMN v");
    assertThat(run(own, KEYS)).isEqualTo("[5]");
  }
}
