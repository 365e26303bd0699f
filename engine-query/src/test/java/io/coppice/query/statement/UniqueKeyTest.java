package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Transaction;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The primary key of a table that {@code standard_sql} has created without an ENGINE clause. */
class UniqueKeyTest {
  @TempDir Path directory;
  private Engine engine;
  private Session standard;
  private Session plain;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
    plain = new Session(engine);
    standard = new Session(engine);
    standard.update("SET standard_sql = 1");
    standard.update("CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, v INT)");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private List<Integer> ids() throws IOException {
    return plain.query(Integer.class, "SELECT id FROM t ORDER BY id");
  }

  private static void assertDuplicate(ThrowingCallable write) {
    assertThatThrownBy(write).hasMessageContaining("two rows with the primary key");
  }

  @Test
  void refusesATtlThatSetsTheKey() throws IOException {
    String columns = " (a INT, b INT, c INT, d DATE NOT NULL, PRIMARY KEY (a, b, c))";
    String ttl = " TTL d + INTERVAL 1 DAY GROUP BY a SET ";
    standard.update("CREATE TABLE rolled" + columns + ttl + "d = max(d)");
    for (String start :
        List.of(
            "CREATE TABLE other" + columns,
            "CREATE TABLE other AS rolled ORDER BY (a, b, c)",
            "ALTER TABLE rolled MODIFY")) {
      assertThatThrownBy(() -> standard.update(start + ttl + "b = min(b), c = max(c)"))
          .hasMessageContaining("a TTL cannot set a key column");
    }
  }

  @Test
  @Tag("extended")
  void holdsWhenARestoreIsResumed() throws IOException {
    String backup = "File('" + directory.resolve("backup") + "')";
    standard.update("CREATE TABLE parted (id INT PRIMARY KEY, v INT) PARTITION BY v");
    plain.update("INSERT INTO parted VALUES (1, 1), (2, 2)");
    plain.update("INSERT INTO t VALUES (1, 1)");
    plain.update("ALTER TABLE t DROP CONSTRAINT coppice_unique_primary_key");
    plain.update("SYSTEM STOP MERGES t");
    plain.update(
        "ALTER TABLE t UPDATE v = throwIf(v = 1, 'halt') WHERE 1 SETTINGS mutations_sync = 0");
    plain.update("BACKUP TABLE parted, TABLE t TO " + backup);
    plain.update("TRUNCATE TABLE parted");
    standard.update("CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, v INT)");
    String restore = "RESTORE TABLE parted, TABLE t FROM " + backup;

    assertThatThrownBy(() -> plain.update(restore)).hasMessageContaining("halt");
    plain.update("ALTER TABLE parted DROP PARTITION 2");
    assertThatThrownBy(() -> plain.update("INSERT INTO parted VALUES (2, 3)"))
        .hasMessageContaining("RESTORE is unfinished");
    plain.update(restore + " SETTINGS coppice_skip_mutations = 1");
    assertThat(plain.query(Integer.class, "SELECT id FROM parted ORDER BY id"))
        .containsExactly(1, 2);
  }

  @Test
  @Tag("extended")
  void holdsWhenATableWasInUseBetweenTwoRunsOfARestore() throws IOException {
    String backup = "File('" + directory.resolve("backup").toString().replace('\\', '/') + "')";
    standard.update("CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, v INT) PARTITION BY v");
    plain.update("INSERT INTO t VALUES (1, 1), (2, 2)");
    plain.update("CREATE TABLE z ORDER BY k AS SELECT 1 AS k, 1 AS v");
    plain.update("SYSTEM STOP MERGES z");
    plain.update(
        "ALTER TABLE z UPDATE v = throwIf(k = 1, 'halt') WHERE 1 SETTINGS mutations_sync = 0");
    plain.update("BACKUP TABLE t, TABLE z TO " + backup);
    plain.update("DROP TABLE t");
    plain.update("DROP TABLE z");
    String restore = "RESTORE TABLE t, TABLE z FROM " + backup;
    assertThatThrownBy(() -> plain.update(restore)).hasMessageContaining("halt");
    plain.update("RESTORE TABLE t FROM " + backup);
    try (Transaction transaction = standard.begin()) {
      standard.update("DELETE FROM t WHERE id = 2");
      standard.update("INSERT INTO t VALUES (2, 3)");
      transaction.commit();
    }
    String again = restore + " SETTINGS coppice_skip_mutations = 1";
    assertThatThrownBy(() -> plain.update(again)).hasMessageContaining("have since been deleted");
    plain.update("INSERT INTO t VALUES (3, 3)");
    assertDuplicate(() -> plain.update(again + ", coppice_allow_removed_parts = 1"));
    assertThat(ids()).containsExactly(1, 2, 3);
  }

  @Test
  void aTokenCountsOnlyOnceItsRowsAreStored() throws IOException {
    String insert = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (1, 1), (2, 2)";
    standard.update("ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 10");
    standard.update("INSERT INTO t VALUES (1, 0)");
    assertDuplicate(() -> standard.update(insert));
    standard.update("DELETE FROM t");
    standard.update(insert);
    standard.update(insert);
    assertThat(ids()).containsExactly(1, 2);
  }

  /** A class whose initializer fails would stay unusable for all later tests. */
  private static boolean initializesClass() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(one -> one.getMethodName().equals("<clinit>")));
  }

  /** Regression: values() took the text of its own structure for a row. */
  @Test
  @Tag("extended")
  void holdsWhenARequestForMemoryIsRefused() throws IOException {
    standard.update("INSERT INTO t VALUES (1, 1)");
    standard.update("CREATE TABLE texts (s TEXT)");
    String sum = "SELECT toInt32(sum(v) + (SELECT count() FROM texts)) FROM t";
    for (String statement :
        List.of(
            "INSERT INTO texts SELECT * FROM values('c1 String', 'a')",
            "INSERT INTO t VALUES (0, 1), (1, 1)",
            "INSERT INTO t SELECT max(id) + 1, 1 FROM t",
            "UPDATE t SET v = v + 1 WHERE id = 1")) {
      AtomicInteger left = new AtomicInteger();
      int request = 0;
      while (left.get() <= 0) {
        int expected = plain.query(Integer.class, sum).get(0);
        request += statement.contains("texts") ? 1 : Integer.getInteger("coppice.stride", 17);
        left.set(request);
        boolean stored = false;
        Heap.refuseWhen(() -> left.decrementAndGet() == 0 && !initializesClass());
        try {
          standard.update(statement);
          expected++;
          stored = true;
        } catch (EngineException e) {
          assertThat(e.getMessage()).containsAnyOf("memory", "heap", "two rows");
        } finally {
          Heap.refuseWhen(null);
        }
        assertThat(plain.query(Integer.class, sum))
            .as("%s, request %d", statement, request)
            .containsExactly(expected);
        if (stored && !statement.contains("texts")) {
          plain.update("OPTIMIZE TABLE t FINAL"); // more parts would bring ever more requests
        }
      }
      assertThat(request).as("requests of %s", statement).isGreaterThan(17);
    }
    assertThat(ids()).doesNotHaveDuplicates();
  }

  @Test
  void holdsInACopyThatNamesASortingKey() throws IOException {
    plain.update("CREATE TABLE sorted AS t ORDER BY (id, id % 2)");
    plain.update("INSERT INTO sorted VALUES (1, 1)");
    assertDuplicate(() -> plain.update("INSERT INTO sorted VALUES (1, 2)"));
  }

  @Test
  @Tag("extended")
  void holdsForEverySessionAndAfterARestart() throws IOException {
    standard.update("INSERT INTO t VALUES (1, 1), (2, 2)");
    close();
    open();
    assertDuplicate(() -> plain.update("INSERT INTO t VALUES (3, 0), (2, 0)"));
    assertDuplicate(() -> plain.update("INSERT INTO t FORMAT CSV 1,0"));
    assertDuplicate(() -> plain.update("INSERT INTO t SELECT 7, number FROM numbers(2)"));
    assertDuplicate(() -> plain.update("INSERT INTO t SETTINGS async_insert = 1 VALUES (1, 0)"));
    assertDuplicate(
        () -> {
          try (Appender appender = engine.table("t").appender()) {
            appender.append(1, 0);
            appender.flush();
          }
        });
    plain.update("DELETE FROM t WHERE id = 1");
    plain.update("INSERT INTO t VALUES (1, 5)");
    assertThat(ids()).containsExactly(1, 2);
  }

  @Test
  @Tag("extended")
  void holdsAcrossBlocksPartitionsAndViews() throws IOException {
    assertDuplicate(
        () ->
            plain.update(
                "INSERT INTO t SELECT number % 20000, 0 FROM numbers(20001) SETTINGS max_insert_block_size = 9000, min_insert_block_size_rows = 9000"));
    standard.update("CREATE TABLE parted (id INT PRIMARY KEY, v INT) PARTITION BY v");
    assertDuplicate(() -> plain.update("INSERT INTO parted VALUES (1, 1), (1, 2)"));
    plain.update("CREATE TABLE source (id Int32) ENGINE = Null");
    plain.update("CREATE MATERIALIZED VIEW a TO t AS SELECT id FROM source");
    plain.update("CREATE MATERIALIZED VIEW b TO t AS SELECT id * 2 AS id FROM source");
    assertDuplicate(() -> plain.update("INSERT INTO source VALUES (0)"));
    plain.update("INSERT INTO source VALUES (1)");
    assertThat(ids()).containsExactly(1, 2);
  }

  @Test
  @Tag("extended")
  void aTargetThatCommitsFirstGetsNoRefusedRow() throws IOException {
    plain.update("CREATE TABLE kept (id Int32) ENGINE = MergeTree ORDER BY id");
    plain.update(
        "CREATE TABLE buffered AS kept ENGINE = Buffer(default, kept, 1, 999, 999, 99, 99, 9999, 9999)");
    plain.update("CREATE MATERIALIZED VIEW feed TO buffered AS SELECT id FROM t");
    plain.update("INSERT INTO t VALUES (1, 0)");
    assertDuplicate(() -> plain.update("INSERT INTO t VALUES (1, 0), (2, 0)"));
    assertThat(plain.query(Integer.class, "SELECT id FROM buffered")).containsExactly(1);
  }

  @Test
  @Tag("extended")
  void holdsForLargeInsertsOfEachOrder() throws IOException {
    for (String order : List.of("id", "id DESC")) {
      standard.update(
          "CREATE OR REPLACE TABLE t (id VARCHAR PRIMARY KEY) ORDER BY "
              + order
              + " SETTINGS allow_experimental_reverse_key = 1");
      plain.update("INSERT INTO t VALUES ('5000'), ('6000x')");
      assertDuplicate(
          () -> plain.update("INSERT INTO t SELECT toString(number) FROM numbers(10000)"));
      assertThat(
              plain.update(
                  "INSERT INTO t SELECT toString(number) FROM numbers(10000) WHERE number != 5000"))
          .isEqualTo(9999);
    }
  }

  @Test
  @Tag("extended")
  void holdsForEachTypeOfKey() throws IOException {
    Map<String, List<String>> values =
        Map.of(
            "VARCHAR", List.of("'a'", "x'ff'", "x'fe'"),
            "FixedString(2)", List.of("'a'", "'ab'"),
            "DECIMAL(5, 2)", List.of("1.5", "1.51"),
            "DATE", List.of("'1960-05-01'", "'2200-01-01'"),
            "TIMESTAMP", List.of("'1800-05-01 00:00:00.5'", "'1800-05-01 00:00:00.6'"),
            "DateTime('Asia/Tokyo')", List.of("'2020-05-01 00:00:00'", "'2020-05-01 00:00:01'"),
            "BOOLEAN", List.of("TRUE", "FALSE"),
            "HUGEINT", List.of("-1", "99999999999999999999"),
            "Enum8('a' = 1, 'b' = 2)", List.of("'a'", "'b'"),
            "UUID",
                List.of(
                    "'00000000-0000-0000-0000-000000000001'",
                    "'00000000-0000-0001-0000-000000000000'"));
    for (Map.Entry<String, List<String>> type : values.entrySet()) {
      standard.update(
          "CREATE OR REPLACE TABLE k (a %s, b INT, PRIMARY KEY (a, b))".formatted(type.getKey()));
      for (String value : type.getValue()) {
        standard.update("INSERT INTO k VALUES (%s, 1), (%s, 900)".formatted(value, value));
        assertDuplicate(() -> standard.update("INSERT INTO k VALUES (%s, 900)".formatted(value)));
      }
    }
  }

  @Test
  void aTransactionChecksAtEachStatementAndAtItsCommit() throws IOException {
    standard.update("INSERT INTO t VALUES (1, 1), (2, 2)");
    try (Transaction transaction = standard.begin()) {
      standard.update("DELETE FROM t WHERE id = 1");
      standard.update("INSERT INTO t VALUES (1, 7), (3, 3)");
      transaction.commit();
    }
    try (Transaction transaction = standard.begin()) {
      standard.update("INSERT INTO t VALUES (4, 4)");
      assertDuplicate(() -> standard.update("INSERT INTO t VALUES (4, 5)"));
    }
    try (Transaction transaction = standard.begin()) {
      standard.update("INSERT INTO t VALUES (5, 5), (6, 6)");
      plain.update("INSERT INTO t VALUES (5, 0)");
      assertDuplicate(transaction::commit);
    }
    assertThat(ids()).containsExactly(1, 2, 3, 5);
  }

  @Test
  @Tag("extended")
  void ofConcurrentInsertsOneWins() throws Exception {
    int keyCount = 15;
    Callable<Integer> writer =
        () -> {
          Session session = new Session(engine);
          int stored = 0;
          for (int id = 0; id < keyCount; id++) {
            try {
              stored += (int) session.update("INSERT INTO t VALUES (?, 0)", id);
            } catch (EngineException e) {
              assertThat(e.code()).isEqualTo(ErrorCode.VIOLATED_CONSTRAINT);
            }
          }
          return stored;
        };
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      int stored = 0;
      for (Future<Integer> one : threads.invokeAll(Collections.nCopies(4, writer))) {
        stored += one.get();
      }
      assertThat(stored).isEqualTo(keyCount);
    } finally {
      threads.shutdown();
    }
    assertThat(ids()).hasSize(keyCount).doesNotHaveDuplicates();
  }

  @Test
  void wholePartsAreCheckedToo() throws IOException {
    standard.update("INSERT INTO t VALUES (1, 1)");
    plain.update("CREATE TABLE other (id Int32, v Nullable(Int32)) ENGINE = MergeTree ORDER BY id");
    plain.update("INSERT INTO other VALUES (1, 1), (1, 2)");
    String backup = "File('" + directory.resolve("backup").toString().replace('\\', '/') + "')";
    plain.update("BACKUP TABLE t, TABLE other TO " + backup);
    standard.update("ALTER TABLE t DETACH PARTITION tuple()");
    standard.update("INSERT INTO t VALUES (1, 3)");
    for (String statement :
        List.of(
            "ALTER TABLE t ATTACH PARTITION ALL",
            "ALTER TABLE t ATTACH PARTITION tuple() FROM other",
            "ALTER TABLE t REPLACE PARTITION tuple() FROM other",
            "ALTER TABLE t REPLACE PARTITION tuple() FROM other SETTINGS implicit_transaction = 1",
            "ALTER TABLE other MOVE PARTITION tuple() TO TABLE t",
            "RESTORE TABLE t FROM " + backup + " SETTINGS allow_non_empty_tables = 1")) {
      assertThatThrownBy(() -> plain.update(statement), statement)
          .hasMessageContaining("two rows with the primary key");
    }
    assertThatThrownBy(
            () ->
                plain.update(
                    "ALTER TABLE other ADD CONSTRAINT coppice_unique_primary_key ASSUME 1"))
        .hasMessageContaining("unique");
    assertThat(ids()).containsExactly(1);

    plain.update("DELETE FROM other WHERE v = 2");
    plain.update("ALTER TABLE t REPLACE PARTITION tuple() FROM other");
    plain.update(
        "ALTER TABLE t REPLACE PARTITION tuple() FROM other SETTINGS implicit_transaction = 1");
    plain.update("INSERT INTO t VALUES (2, 2)");
    plain.update("DELETE FROM t WHERE id = 1");
    plain.update("ALTER TABLE t ATTACH PARTITION ALL");
    assertThat(ids()).containsExactly(1, 2);
    plain.update("DELETE FROM t WHERE id = 1");
    plain.update("RESTORE TABLE t FROM " + backup + " SETTINGS allow_non_empty_tables = 1");
    assertThat(ids()).containsExactly(1, 2);

    plain.update("DROP TABLE t");
    plain.update("RESTORE TABLE t FROM " + backup);
    assertDuplicate(() -> plain.update("INSERT INTO t VALUES (1, 2)"));
  }

  @Test
  void aTableWithAnEngineKeepsItsSortingKey() throws IOException {
    standard.update("CREATE TABLE sorted (id INT PRIMARY KEY) ENGINE = MergeTree");
    assertThat(standard.update("INSERT INTO sorted VALUES (1), (1)")).isEqualTo(2);
  }

  @Test
  @Tag("extended")
  void aDuplicateFailsOnlyItsOwnAsynchronousInsert() throws IOException {
    plain.update("CREATE TABLE source (id Int32) ENGINE = MergeTree ORDER BY id");
    plain.update("CREATE MATERIALIZED VIEW feed TO t AS SELECT id + 10 AS id FROM source");
    plain.update(
        "SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_ms = 600000");
    for (String table : List.of("t", "source")) {
      for (int id : List.of(1, 2, 1, 3)) {
        plain.update("INSERT INTO %s (id) VALUES (%s)".formatted(table, id));
      }
      assertThat(engine.asyncInserts().waiting()).hasSize(1);
      engine.asyncInserts().flush(Optional.empty());
    }
    assertThat(ids()).containsExactly(1, 2, 3, 11, 12, 13);
    assertThat(plain.query(Integer.class, "SELECT id FROM source ORDER BY id"))
        .containsExactly(1, 2, 3);
  }

  @Test
  void aDeletedRowDoesNotComeBack() throws IOException {
    standard.update(
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    plain.update("INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)");
    plain.update("DELETE FROM t WHERE id = 1");
    plain.update(
        "DELETE FROM t WHERE id = 2 SETTINGS lightweight_delete_mode = 'lightweight_update_force'");
    plain.update("INSERT INTO t VALUES (1, 5), (2, 5)");
    for (String statement :
        List.of(
            "ALTER TABLE t UPDATE _row_exists = 1 WHERE 1",
            "UPDATE t SET _row_exists = 1 WHERE 1")) {
      assertThatThrownBy(() -> plain.update(statement), statement).hasMessageContaining("unique");
    }
    assertThat(ids()).containsExactly(1, 2, 3);
  }

  @Test
  void aCopyIsUniqueUnlessItHasItsOwnEngine() throws IOException {
    plain.update("CREATE TABLE own AS t ENGINE = MergeTree ORDER BY tuple()");
    assertThat(plain.update("INSERT INTO own VALUES (1, 1), (1, 1)")).isEqualTo(2);
    plain.update("CREATE TABLE same AS t");
    assertDuplicate(() -> plain.update("INSERT INTO same VALUES (1, 1), (1, 1)"));
  }
}
