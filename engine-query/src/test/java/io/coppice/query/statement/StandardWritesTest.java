package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.function.JavaFunction;
import io.coppice.language.parse.Script;
import io.coppice.query.InsertBatch;
import io.coppice.query.Session;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The statements that write or define, under {@code standard_sql}. */
class StandardWritesTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
    run("SET standard_sql = 1");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.update(statement);
    }
  }

  private List<Integer> numbers(String query) throws IOException {
    return session.query(Integer.class, query);
  }

  private void assertFails(String statement, String message) {
    assertThatThrownBy(() -> run(statement), statement).hasMessageContaining(message);
  }

  private void fails(ErrorCode code, String statement) {
    assertThatThrownBy(() -> run(statement), statement)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(statement).isEqualTo(code));
  }

  private Session user(String... grants) throws IOException {
    run("CREATE USER OR REPLACE ann");
    for (String grant : grants) {
      run("GRANT " + grant + " TO ann");
    }
    Session ann = Session.of(engine, "ann", "");
    ann.update("SET standard_sql = 1");
    return ann;
  }

  @Test
  void anUpdateChecksTheColumnsThatFollowIt() throws IOException {
    run(
        "CREATE TABLE t (a INT, b INT MATERIALIZED a * 2, c INT MATERIALIZED b + 1, CHECK (c < 10))",
        "INSERT INTO t VALUES (1)",
        "UPDATE t SET a = 4");
    assertFails("UPDATE t SET a = 5", "is violated");
    assertThat(numbers("SELECT c FROM t")).containsExactly(9);
    run(
        "SET standard_sql = 0",
        "CREATE TABLE pairs (p Tuple(x Int32, y Int32), CONSTRAINT c CHECK p.x > 0)",
        "SET standard_sql = 1");
    assertFails("UPDATE pairs SET p = (0, 0)", "subcolumn");
  }

  /** The keys were chosen by the rows' former values, so a row that did not match was deleted. */
  @Test
  @Tag("extended")
  void aCorrelatedSubqueryDoesNotMissAnEarlierUpdate() throws IOException {
    String listed = " WHERE EXISTS (SELECT 1 FROM o WHERE o.v = t.v)";
    String update = "ALTER TABLE t UPDATE v = 9 WHERE k = 1";
    String refusal = "a subquery that uses the changed row";
    run(
        "CREATE TABLE t (k INT PRIMARY KEY, v INT)",
        "CREATE TABLE o (v INT)",
        "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)",
        "INSERT INTO o VALUES (1), (3)",
        "BEGIN");
    assertFails(update + ", DELETE" + listed, refusal);
    run("ROLLBACK", "BEGIN", update, "ALTER TABLE t DELETE" + listed + ", UPDATE v = 0 WHERE TRUE");
    assertThat(numbers("SELECT k FROM t")).containsExactlyInAnyOrder(1, 2);
    run("ROLLBACK", update + " SETTINGS mutations_sync = 0");
    assertFails("ALTER TABLE t DELETE" + listed, refusal);
    assertFails("ALTER TABLE t UPDATE v = 0" + listed, refusal);
    run("DELETE FROM t" + listed);
    assertThat(numbers("SELECT v FROM t")).containsExactlyInAnyOrder(9, 2);
    run(
        "INSERT INTO o VALUES (2)",
        "SET coppice_allow_value_loss = 1",
        "ALTER TABLE t DELETE" + listed);
    assertThat(numbers("SELECT v FROM t")).containsExactly(9);
  }

  @Test
  void aTypeStaysWhileATranslationDependsOnIt() throws IOException {
    run(
        "CREATE TABLE t (a DECIMAL(5, 2), b DECIMAL(5, 2), c DECIMAL(5, 2) CHECK (c > 0), CHECK (a * a < 50))",
        "CREATE VIEW v AS SELECT b * b AS square FROM t",
        "ALTER TABLE t ALTER COLUMN c SET DATA TYPE DECIMAL(12, 6)");
    assertFails("ALTER TABLE t ALTER COLUMN a SET DATA TYPE DECIMAL(12, 6)", "a CHECK");
    run(
        "ALTER TABLE t ALTER COLUMN b SET DATA TYPE DECIMAL(12, 6)",
        "INSERT INTO t VALUES (1, 100000.5, 1)");
    assertThat(
            session.query(String.class, "SELECT CAST(square = 10000100000.25 AS VARCHAR) FROM v"))
        .containsExactly("true");
    run(
        "CREATE TABLE u (n INT NOT NULL)",
        "CREATE VIEW w AS SELECT 1 NOT IN (SELECT n FROM u) AS x");
    run("ALTER TABLE u MODIFY COLUMN n INT NULL", "INSERT INTO u VALUES (NULL)");
    assertThat(numbers("SELECT count(*) FROM w WHERE x IS NULL")).containsExactly(1);
  }

  @Test
  void aColumnNamedDefaultIsNotTakenForTheKeyword() throws IOException {
    run("CREATE TABLE t (a INT, \"Default\" INT)", "INSERT INTO t VALUES (1, 7)");
    assertFails("UPDATE t SET a = \"Default\"", "a column of this name");
    run("UPDATE t SET a = \"Default\" + 1");
    assertThat(numbers("SELECT a FROM t")).containsExactly(8);
  }

  @Test
  void anAlterCannotGoRoundAConstraint() throws IOException {
    run(
        "CREATE TABLE t (a INT, n INT NOT NULL, s VARCHAR(2) MATERIALIZED CAST(a AS VARCHAR))",
        "INSERT INTO t VALUES (1, 1)");
    assertFails("INSERT INTO t VALUES (100, 1)", "length_of_s");
    assertFails("UPDATE t SET a = 100", "length_of_s");
    for (String commands :
        List.of(
            "CLEAR COLUMN a",
            "CLEAR COLUMN n",
            "MATERIALIZE COLUMN s",
            "UPDATE n = -1 WHERE true, ADD CONSTRAINT c CHECK (n > 0)",
            "DROP COLUMN n, ADD COLUMN n VARCHAR(2)",
            "RENAME COLUMN n TO m, ADD COLUMN n INT NOT NULL",
            "ADD COLUMN b INT DEFAULT a")) {
      assertFails("ALTER TABLE t " + commands, "not supported with standard_sql");
    }
    run("UPDATE t SET n = 2", "ALTER TABLE t ADD CONSTRAINT small CHECK (n < 9)");
    run(
        "SYSTEM STOP MERGES t",
        "ALTER TABLE t UPDATE n = -1 WHERE true SETTINGS mutations_sync = 0");
    assertFails("ALTER TABLE t ADD CONSTRAINT c CHECK (n > 0)", "unfinished mutation");
  }

  @Test
  void thePartsOfAnotherTableAreChecked() throws IOException {
    run(
        "CREATE TABLE t (a INT CHECK (a > 0))",
        "CREATE TABLE twin AS t",
        "CREATE TABLE loose (a INT)",
        "INSERT INTO twin VALUES (1)",
        "INSERT INTO loose VALUES (-1)",
        "ALTER TABLE t ATTACH PARTITION tuple() FROM twin");
    assertFails("ALTER TABLE t ATTACH PARTITION tuple() FROM loose", "violates");
    assertFails("ALTER TABLE loose MOVE PARTITION tuple() TO TABLE t", "violates");
    run("BEGIN");
    assertFails("ALTER TABLE t REPLACE PARTITION tuple() FROM loose", "violates");
    run(
        "ROLLBACK",
        "ALTER TABLE loose DETACH PARTITION tuple()",
        "ALTER TABLE loose ADD CONSTRAINT c CHECK (a > 0)");
    assertFails("ALTER TABLE loose ATTACH PARTITION tuple()", "violates its constraint c");
    assertThat(numbers("SELECT a FROM t")).containsExactly(1);
  }

  @Test
  @Tag("extended")
  void aMaterializedViewStoresValuesAsAnInsertDoes() throws IOException {
    run(
        "CREATE TABLE source (n INT, d DECIMAL(9, 4))",
        "CREATE TABLE t (n SMALLINT NOT NULL, d DECIMAL(3, 2))");
    assertFails("CREATE MATERIALIZED VIEW v TO t AS SELECT d FROM source", "NOT NULL");
    for (String definition :
        List.of(
            "CREATE MATERIALIZED VIEW v TO t AS SELECT n, d FROM source",
            "ALTER TABLE v MODIFY QUERY SELECT sum(n) AS n, d FROM source GROUP BY d")) {
      run(definition, "INSERT INTO source VALUES (1, 1.999)");
      assertFails("INSERT INTO source VALUES (100000, 1)", "Int16");
      // The sender of a Distributed table looks for the view and the row in these texts.
      assertThatThrownBy(() -> run("INSERT INTO source VALUES (1, 10)"))
          .hasMessageStartingWith("materialized view default.v: a number is out of");
      assertFails(
          "INSERT INTO t (n) SELECT length(substring('a', 1, -n)) FROM source", " in row 1 of ");
    }
    assertThat(numbers("SELECT CAST(d * 100 AS INT) FROM t")).containsExactly(200, 200);
    assertFails(
        "ALTER TABLE t ALTER COLUMN d SET DATA TYPE DECIMAL(9, 4)", "would truncate the values");
    run("CREATE VIEW typed (n SMALLINT) AS SELECT n * 100000 AS n FROM source");
    assertThatThrownBy(() -> numbers("SELECT n FROM typed")).hasMessageContaining("Int16");
  }

  @Test
  void theTtlOfAColumnMakesItsDateNotNull() throws IOException {
    run("CREATE TABLE t (d DATE, a INT TTL d + INTERVAL 1 DAY)");
    assertFails("INSERT INTO t VALUES (NULL, 1)", "NOT NULL");
  }

  @Test
  void aKeyThatWouldNotHoldIsRefused() throws IOException {
    run("CREATE TABLE t (a INT)");
    assertFails("ALTER TABLE t ADD COLUMN id INT PRIMARY KEY", "PRIMARY KEY in ALTER");
    assertFails("ALTER TABLE t MODIFY COLUMN a INT PRIMARY KEY", "PRIMARY KEY in ALTER");
    assertFails("CREATE TABLE two (a INT PRIMARY KEY, b INT PRIMARY KEY)", "one PRIMARY KEY");
    run("CREATE TABLE two (a INT PRIMARY KEY, b INT PRIMARY KEY) ENGINE = MergeTree");
  }

  @Test
  void aNewConstraintIsNotCheckedOnSomeRowsOnly() throws IOException {
    run("CREATE TABLE t (a INT)", "INSERT INTO t VALUES (1), (-1)");
    String add = "ALTER TABLE t ADD CONSTRAINT positive CHECK (a > 0)";
    Session blind = user("ALTER ADD CONSTRAINT ON t");
    assertThatThrownBy(() -> blind.update(add)).hasMessageContaining("SELECT");
    Session ann = user("SELECT, ALTER ON t");
    run("CREATE ROW POLICY p ON t USING a > 0 TO ann");
    assertThatThrownBy(() -> ann.update(add)).hasMessageContaining("a change of the table");
  }

  @Test
  void aChangeNeedsOnlyItsOwnGrant() throws IOException {
    run("CREATE TABLE t (id INT PRIMARY KEY, a INT, secret INT)", "INSERT INTO t VALUES (1, 1, 1)");
    Session reader = user("SELECT ON t");
    for (String change :
        List.of("UPDATE t SET a = 2", "DELETE FROM t", "INSERT INTO t (id) VALUES (2)")) {
      assertThatThrownBy(() -> reader.update(change), change)
          .hasMessageContaining("not enough privileges");
    }
    Session writer = user("SELECT(id, a), ALTER UPDATE(a), ALTER DELETE ON t");
    assertThatThrownBy(() -> writer.update("UPDATE t SET a = (SELECT max(secret) FROM t)"))
        .hasMessageContaining("not enough privileges");
    assertThat(writer.update("UPDATE t SET a = 2 WHERE id = 1")).isEqualTo(1);
    assertThat(writer.update("DELETE FROM t WHERE a = 2")).isEqualTo(1);
  }

  @Test
  void rowsInAStreamAreNotIgnored() throws IOException {
    run("CREATE TABLE t (a INT)");
    assertThatThrownBy(() -> session.execute("INSERT INTO t VALUES (1)", stream(", (2)")))
        .hasMessageContaining("cannot take more rows from an input stream");
    session.execute("INSERT INTO t VALUES (3)", stream("")).close();
    session.execute("INSERT INTO t VALUES", stream("(4)")).close();
    assertThat(numbers("SELECT a FROM t ORDER BY a")).containsExactly(3, 4);
  }

  private static InputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Regression: a literal of 39 digits was a Float64. */
  @Test
  void theLargestIntegersAreExact() throws IOException {
    String least = "-170141183460469231731687303715884105728";
    String odd = "170141183460469231731687303715884105725";
    run("CREATE TABLE t (n HUGEINT)", "INSERT INTO t VALUES (%s), (%s)".formatted(least, odd));
    run("INSERT INTO t SELECT %s + 1".formatted(odd), "DELETE FROM t WHERE n > " + odd);
    assertThat(session.query(String.class, "SELECT CAST(n AS VARCHAR) FROM t ORDER BY n"))
        .containsExactly(least, odd);
    assertThatThrownBy(() -> run("INSERT INTO t VALUES (" + least.substring(1) + ")"))
        .isInstanceOf(EngineException.class);
  }

  @Test
  void aScriptIsDividedInTheDialectOfEachStatement() throws IOException {
    Script script =
        new Script(
            """
            SET standard_sql = 0; CREATE TABLE t (s String); INSERT INTO t VALUES ('\\';');
            SET standard_sql = 1; CREATE TABLE wide (n HUGEINT);
            INSERT INTO t VALUES ('C:\\'); INSERT INTO t SELECT 'D:\\';
            SET standard_sql = 0; INSERT INTO t SELECT '\\'';
            """);
    for (Optional<Script.Item> item = script.next(session.dialect());
        item.isPresent();
        item = script.next(session.dialect())) {
      session.execute(item.get()).close();
    }
    assertThat(session.query(String.class, "SELECT s FROM t"))
        .containsExactlyInAnyOrder("';", "C:\\", "D:\\", "'");
  }

  @Test
  void aNewConstraintHoldsForAnInsertThatHasBegun() throws IOException {
    run("CREATE TABLE t (a INT)");
    for (int value : new int[] {1, -1}) {
      InputStream late =
          new InputStream() {
            private boolean altered;

            @Override
            public int read() throws IOException {
              if (!altered) {
                altered = true;
                run(
                    "ALTER TABLE t ADD CONSTRAINT c%s CHECK (a <> %s)"
                        .formatted(value + 1, value > 0 ? 7 : value));
              }
              return -1;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
              return read();
            }
          };
      ThrowingCallable insert =
          () ->
              new Session(engine)
                  .execute(
                      "INSERT INTO t SETTINGS async_insert = 0 FORMAT TSV",
                      new SequenceInputStream(stream(value + "\n"), late))
                  .close();
      if (value > 0) {
        assertThatCode(insert).doesNotThrowAnyException();
      } else {
        assertThatThrownBy(insert).hasMessageContaining("the new constraint c0");
      }
    }
    assertThat(numbers("SELECT a FROM t")).containsExactly(1);
  }

  /** Regression: a NOT NULL column got 0 for these. */
  @Test
  void dataInAFormatNeedsAValueForANotNullColumn() throws IOException {
    run("CREATE TABLE t (a INT NOT NULL, b INT, s VARCHAR(3) NOT NULL DEFAULT 'x')");
    for (String data :
        List.of(
            "CSV ,2,y",
            "CSV 1,2,\\N",
            "TSV 1\t2\t\\N\n",
            "JSONStringsEachRow {\"a\": \"1\", \"s\": \"ᴺᵁᴸᴸ\"}",
            "JSONCompactEachRowWithNames [\"b\"] [2]",
            "JSONEachRow {\"a\": 1} {\"b\": 2}",
            "JSONEachRow {\"a\": null}",
            "JSONEachRow {\"a\": 1, \"s\": null}",
            "JSONCompactEachRow [null, 2, \"y\"]")) {
      for (int async = 0; async < 2; async++) {
        fails(
            ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
            "INSERT INTO t SETTINGS async_insert = " + async + " FORMAT " + data);
      }
    }
    for (String format :
        List.of(
            "Parquet", "Arrow", "ArrowStream", "Native", "RowBinaryWithNamesAndTypes", "JSON")) {
      String file = "'" + directory.resolve(format).toString().replace('\\', '/') + "'";
      new Session(engine)
          .update(
              "INSERT INTO FUNCTION file("
                  + file
                  + ", "
                  + format
                  + ") SELECT toNullable(toInt32(2)) AS b");
      fails(
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          "INSERT INTO t FROM INFILE " + file + " FORMAT " + format);
    }
    assertFails("INSERT INTO t FORMAT JSONEachRow {\"a\": \"\"}", "expected a value");
    run(
        "INSERT INTO t FORMAT CSV 1,,",
        "INSERT INTO t FORMAT JSONEachRow {\"a\": 2, \"b\": null}",
        "INSERT INTO t SETTINGS coppice_require_values = 0 FORMAT CSV ,,");
    assertThat(numbers("SELECT a FROM t ORDER BY a")).containsExactly(0, 1, 2);
  }

  /** Runs a statement whose function meanwhile(x) lets another session alter a table. */
  private void runBeside(String statement, String alter) throws Exception {
    Session other = new Session(engine);
    other.update("SET standard_sql = 1");
    AtomicBoolean done = new AtomicBoolean();
    Runnable altering =
        () -> {
          try {
            for (String one : alter.split(";", -1)) {
              other.update(one);
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    AutoCloseable function =
        JavaFunction.of(
                "meanwhile",
                (Integer x) -> {
                  if (!done.getAndSet(true)) {
                    CompletableFuture.runAsync(altering).join();
                  }
                  return x;
                })
            .deterministic()
            .register();
    try (function) {
      run(statement);
    }
  }

  /** Regression: the translation for integers cut the fraction off the other table's values. */
  @Test
  @Tag("extended")
  void aStatementIsTranslatedForTheTablesThatItRunsOn() throws Exception {
    String from = " FROM t, numbers(meanwhile(1))";
    for (String statement :
        List.of(
            "INSERT INTO r SELECT v * 2" + from,
            "INSERT INTO r SELECT v * 2 FROM merge('^t$') AS m, numbers(meanwhile(1))",
            "ALTER TABLE r UPDATE v = (SELECT v * 2" + from + ") WHERE true")) {
      createTwins();
      runBeside(statement, "EXCHANGE TABLES t AND twin");
      assertThat(numbers("SELECT CAST(max(v) * 10 AS INT) FROM r")).as(statement).containsOnly(35);
    }
    createTwins();
    runBeside("INSERT INTO t SELECT 2.25 FROM numbers(meanwhile(1))", "EXCHANGE TABLES t AND twin");
    assertThat(numbers("SELECT CAST(v * 100 AS INT) FROM t")).containsOnly(175, 225);
    createTwins();
    runBeside(
        "ALTER TABLE t UPDATE v = 2.25 WHERE 1 = (SELECT meanwhile(k) FROM r)",
        "EXCHANGE TABLES t AND twin");
    assertThat(numbers("SELECT CAST(v * 100 AS INT) FROM t")).containsOnly(225);
    createTwins();
    runBeside("SELECT throwIf(CAST(v AS BIGINT) = 1)" + from, "EXCHANGE TABLES t AND twin");
    createTwins();
    runBeside(
        "INSERT INTO r SELECT v * 2" + from,
        "ALTER TABLE t ALTER COLUMN v SET DATA TYPE DECIMAL(18, 2); UPDATE t SET v = 1.75");
    assertThat(numbers("SELECT CAST(max(v) * 10 AS INT) FROM r")).containsOnly(35);
    createTwins();
    assertThatThrownBy(
            () ->
                runBeside(
                    "CREATE TABLE c AS SELECT v * 2 AS v" + from, "EXCHANGE TABLES t AND twin"))
        .hasMessageContaining("run it again");
  }

  private void createTwins() throws IOException {
    run(
        "SET mutations_sync = 1",
        "CREATE OR REPLACE TABLE t (v INT) AS SELECT 7",
        "CREATE OR REPLACE TABLE twin (v DECIMAL(9, 2)) AS SELECT 1.75",
        "CREATE OR REPLACE TABLE r (v DECIMAL(9, 2), k INT NOT NULL MATERIALIZED 1) AS SELECT 0");
  }

  @Test
  void aBatchIsNotRoundedForAFormerType() throws IOException {
    run("CREATE TABLE t (v DECIMAL(9, 1))");
    InsertBatch batch = session.prepare("INSERT INTO t VALUES (?)").batch();
    run("ALTER TABLE t ALTER COLUMN v SET DATA TYPE DECIMAL(18, 3)");
    batch.add(1.256);
    assertThatThrownBy(batch::execute).hasMessageContaining("the type of column v was altered");
    assertThat(numbers("SELECT 1 FROM t")).isEmpty();
  }

  @Test
  void onlyATokenMakesAnEqualInsertARetry() throws IOException {
    run("CREATE TABLE t (v INT) SETTINGS non_replicated_deduplication_window = 100");
    String withToken = "INSERT INTO t SETTINGS insert_deduplication_token = ";
    for (int i = 0; i < 2; i++) {
      run("INSERT INTO t VALUES (1)", "INSERT INTO t SELECT 2 ORDER BY ALL");
      session.prepare("INSERT INTO t VALUES (?)").execute(3).close();
      session.prepare(withToken + "'a' VALUES (?)").execute(4).close();
      run(withToken + "'b', deduplicate_insert_select = 'disable' VALUES (5)");
      run("INSERT INTO t FORMAT CSV 6");
      run(
          "INSERT INTO t SETTINGS deduplicate_insert_select = 'force_enable' SELECT 7 ORDER BY ALL");
    }
    assertThat(numbers("SELECT v FROM t ORDER BY v")).containsExactly(1, 1, 2, 2, 3, 3, 4, 5, 6, 7);
  }

  @Test
  @Tag("extended")
  void onlyATokenMakesAnAsynchronousInsertARetry() throws IOException {
    for (int on = 0; on < 2; on++) {
      run(
          "CREATE OR REPLACE TABLE t (v INT) SETTINGS non_replicated_deduplication_window = 100",
          "SET async_insert = 1, async_insert_deduplicate = " + on);
      for (int i = 0; i < 2; i++) {
        session.prepare("INSERT INTO t VALUES (?)").execute(1).close();
        session
            .prepare("INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (?)")
            .execute(2)
            .close();
      }
      assertThat(numbers("SELECT v FROM t ORDER BY v")).containsExactly(1, 1, 2);
    }
  }

  @Test
  void aLimitOfReadsDropsNoRowOfValues() throws IOException {
    run("CREATE TABLE t (v INT)", "SET max_rows_to_read = 1, read_overflow_mode = 'break'");
    assertFails("INSERT INTO t VALUES ((SELECT 1)), (2), (3)", "max_rows_to_read");
    run("SET max_rows_to_read = 100", "INSERT INTO t VALUES ((SELECT 1)), (2), (3)");
    assertThat(numbers("SELECT v FROM t ORDER BY v")).containsExactly(1, 2, 3);
  }

  @Test
  void aNewColumnIsCheckedOnRowsThatTheSessionHides() throws IOException {
    run(
        "CREATE TABLE t (k INT, s VARCHAR) ENGINE = ReplacingMergeTree ORDER BY k",
        "INSERT INTO t VALUES (1, 'long')",
        "INSERT INTO t VALUES (1, 'a')",
        "SET final = 1");
    fails(ErrorCode.VIOLATED_CONSTRAINT, "ALTER TABLE t ADD COLUMN c VARCHAR(1) MATERIALIZED s");
    String add = "ALTER TABLE t ADD COLUMN r BIGINT DEFAULT rand()";
    run("SET additional_table_filters = {'t': 'k > 9'}");
    assertFails(add, "whose default is not constant");
    Session ann = user("ALL ON t");
    run("CREATE ROW POLICY p ON t USING k > 9 TO ann");
    ann.update(add);
    assertThatThrownBy(() -> ann.update("ALTER TABLE t ADD COLUMN n INT NOT NULL"))
        .hasMessageContaining("a row policy may hide");
    run("DROP ROW POLICY p ON t", "SET additional_table_filters = {}");
    assertThat(session.query(Long.class, "SELECT r FROM t"))
        .hasSize(1)
        .isEqualTo(session.query(Long.class, "SELECT r FROM t"));
  }

  @Test
  void theLengthOfAViewsColumnHolds() throws IOException {
    String query = " AS SELECT s FROM t";
    run(
        "CREATE TABLE t (s VARCHAR)",
        "CREATE TABLE target (s VARCHAR)",
        "CREATE MATERIALIZED VIEW v (s VARCHAR(2)) ENGINE = MergeTree ORDER BY tuple()" + query,
        "INSERT INTO t VALUES ('ab')");
    fails(ErrorCode.VIOLATED_CONSTRAINT, "INSERT INTO t VALUES ('abc')");
    assertThat(numbers("SELECT CAST(length(s) AS INT) FROM v")).containsExactly(2);
    assertFails("CREATE MATERIALIZED VIEW w TO target (s VARCHAR(2))" + query, "VARCHAR(n)");
    assertFails("CREATE VIEW w (s VARCHAR(2))" + query, "VARCHAR(n)");
  }

  @Test
  void aBatchNamesNoColumnOfAHiddenTable() throws IOException {
    run("CREATE TABLE t (a INT, secret INT NOT NULL)");
    Session ann = user();
    for (int on = 0; on < 2; on++) {
      ann.update("SET standard_sql = " + on);
      assertThatThrownBy(() -> ann.prepare("INSERT INTO t VALUES (?, ?)").execute(1, "x"))
          .hasMessageContaining("not enough privileges")
          .hasMessageNotContaining("secret");
    }
    user("INSERT(secret) ON t").prepare("INSERT INTO t (secret) VALUES (?)").execute(1).close();
    assertThat(numbers("SELECT secret FROM t")).containsExactly(1);
  }

  @Test
  void theLimitOfQueriesDropsNoRowOfValues() throws IOException {
    run(
        "CREATE TABLE t (v INT)",
        "SET limit = 1, offset = 1",
        "INSERT INTO t VALUES (1), (2), (3)",
        "SET limit = 0, offset = 0",
        "INSERT INTO t SETTINGS limit = 1 VALUES (4), (5)");
    assertThat(numbers("SELECT v FROM t ORDER BY v")).containsExactly(1, 2, 3, 4, 5);
  }

  @Test
  @Tag("extended")
  void aRestoreBringsNoRowsThatMissedACheck(@TempDir Path backups) throws IOException {
    String backup = "File('" + backups.resolve("b") + "')";
    String restore = "RESTORE TABLE t FROM " + backup;
    run(
        "CREATE TABLE t (v INT CHECK (v < 9), s VARCHAR(3))",
        "INSERT INTO t VALUES (-1, '')",
        "BACKUP TABLE t TO " + backup,
        "TRUNCATE TABLE t",
        restore,
        "TRUNCATE TABLE t",
        "ALTER TABLE t ADD CONSTRAINT c CHECK (v > 0)");
    fails(ErrorCode.CANNOT_RESTORE_TABLE, restore);
    run("INSERT INTO t VALUES (1, '')");
    restore += " SETTINGS allow_non_empty_tables = 1";
    fails(ErrorCode.CANNOT_RESTORE_TABLE, restore);
    run(restore + ", coppice_require_checks = 0");
    assertThat(numbers("SELECT v FROM t ORDER BY v")).containsExactly(-1, 1);
  }

  /** Regression: the mutation stored values that the new constraint forbids. */
  @Test
  @Tag("extended")
  void anUpdateCannotMissAConstraintThatComesMeanwhile() throws IOException {
    run("CREATE TABLE one (n INT NOT NULL)", "INSERT INTO one VALUES (1)");
    for (String update : List.of("UPDATE t SET", "ALTER TABLE t UPDATE")) {
      run(
          "CREATE OR REPLACE TABLE t (a INT, b INT, s VARCHAR(9))",
          "INSERT INTO t VALUES (1, 1, '')");
      String where = " WHERE b = (SELECT meanwhile(n) FROM one)";
      assertThatThrownBy(
              () ->
                  runBeside(
                      update + " a = -1" + where, "ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0)"),
              update)
          .hasMessageContaining("constraint c ");
      assertThatThrownBy(
              () ->
                  runBeside(
                      update + " s = 'abc'" + where,
                      "ALTER TABLE t ALTER COLUMN s SET DATA TYPE VARCHAR(2)"),
              update)
          .hasMessageContaining("length_of_s");
      run(
          update + " a = a + 1, s = s || 'ë' WHERE true",
          update + " a = 5 WHERE a = 2",
          update + " b = 2 WHERE true");
      assertThat(numbers("SELECT a FROM t WHERE s = 'ë'")).containsExactly(5);
    }
  }

  /** Regression: the row got 0, or could be neither read nor merged. */
  @Test
  void aNewColumnNeedsAValueInTheRowsOfARunningInsert() throws IOException {
    run("CREATE TABLE one (n INT NOT NULL)", "INSERT INTO one VALUES (0)");
    for (String column :
        List.of("NOT NULL", "MATERIALIZED 1 / a", "DEFAULT a", "DEFAULT rand() % 9")) {
      run("CREATE OR REPLACE TABLE t (a INT)");
      assertThatThrownBy(
              () ->
                  runBeside(
                      "INSERT INTO t SELECT meanwhile(n) FROM one",
                      "ALTER TABLE t ADD COLUMN z INT " + column),
              column)
          .hasMessageContaining("column z");
      assertThat(numbers("SELECT z FROM t")).isEmpty();
    }
  }

  /** Regression: the check knew a column only by the name that it was added under. */
  @Test
  @Tag("extended")
  void aRenameDoesNotHideANewColumnFromARunningInsert() throws Exception {
    run("CREATE TABLE one (n INT NOT NULL)", "INSERT INTO one VALUES (0)");
    for (String changes :
        List.of(
            "ADD COLUMN y INT NOT NULL; DROP COLUMN z; RENAME COLUMN y TO z",
            "DROP COLUMN z; ADD COLUMN y INT MATERIALIZED 1 / a; RENAME COLUMN y TO z",
            "RENAME COLUMN z TO y; ADD COLUMN z INT NOT NULL")) {
      run("CREATE OR REPLACE TABLE t (a INT, z INT)");
      assertThatThrownBy(
              () ->
                  runBeside(
                      "INSERT INTO t SELECT meanwhile(n), 5 FROM one",
                      "ALTER TABLE t " + changes.replace(";", "; ALTER TABLE t")),
              changes)
          .hasMessageContaining("column z");
      assertThat(numbers("SELECT z FROM t")).isEmpty();
    }
    runBeside(
        "INSERT INTO t SELECT meanwhile(n), 5, 6 FROM one", "ALTER TABLE t RENAME COLUMN z TO w");
    assertThat(numbers("SELECT w FROM t")).containsExactly(6);
  }

  /** Regression: only the translation checked these, before the table was locked. */
  @Test
  @Tag("extended")
  void anAlterIsCheckedAgainstWhatComesAfterItsTranslation() throws IOException {
    run(
        "CREATE TABLE one (n INT NOT NULL) AS SELECT 0",
        "CREATE TABLE loose (a INT, b INT) AS SELECT -1, 1");
    String insert = "INSERT INTO t VALUES (1000, 1)";
    String check = "ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0)";
    for (List<String> race :
        List.of(
            List.of("ADD COLUMN z INT NOT NULL", insert, "NOT NULL"),
            List.of("ADD COLUMN z INT DEFAULT a", insert, "not constant"),
            List.of("ADD COLUMN z VARCHAR(2) MATERIALIZED a", insert, "length_of_z"),
            List.of("CLEAR COLUMN a", check, "changed since the statement was checked"),
            List.of("ATTACH PARTITION tuple() FROM loose", check, "violates"))) {
      run("CREATE OR REPLACE TABLE t (a INT, b INT)");
      String alter =
          "ALTER TABLE t " + race.get(0) + ", DELETE WHERE 1 = (SELECT meanwhile(n) FROM one)";
      assertThatThrownBy(() -> runBeside(alter, race.get(1)), alter)
          .hasMessageContaining(race.get(2));
    }
  }

  /** Regression: each was translated for the former type, and lost its fraction. */
  @Test
  void theCommandsOfAnAlterMeetItsNewTypes() throws IOException {
    run(
        "CREATE TABLE t (a INT, b INT)",
        "ALTER TABLE t ALTER COLUMN b SET DATA TYPE DECIMAL(14, 2), ALTER COLUMN b SET DEFAULT 1.25, ADD COLUMN m INT MATERIALIZED b * 100",
        "INSERT INTO t (a) VALUES (1)");
    assertThat(numbers("SELECT m FROM t")).containsExactly(125);
  }

  /** Regression: each of these led to a 0 in a NOT NULL column. */
  @Test
  void noViewOrDetachedPartLeavesANotNullColumnOut() throws IOException {
    String inner =
        "CREATE MATERIALIZED VIEW w (a INT, n INT NOT NULL) ENGINE = MergeTree ORDER BY tuple() AS SELECT ";
    run(
        "CREATE TABLE s (a INT) AS SELECT 1",
        "CREATE TABLE t (a INT, n INT NOT NULL DEFAULT 1)",
        "CREATE MATERIALIZED VIEW v TO t AS SELECT a FROM s");
    assertFails("ALTER TABLE t ADD COLUMN z INT NOT NULL", "does not fill");
    assertFails("ALTER TABLE t ALTER COLUMN n DROP DEFAULT", "does not fill");
    assertFails(inner + "a FROM s", "NOT NULL");
    run(inner + "a, a AS n FROM s");
    assertFails("ALTER TABLE w MODIFY QUERY SELECT a FROM s", "NOT NULL");
    run(
        "ALTER TABLE v MODIFY QUERY SELECT a, a AS n FROM s",
        "ALTER TABLE t ALTER COLUMN n DROP DEFAULT",
        "ALTER TABLE s DETACH PARTITION tuple()",
        "ALTER TABLE s ADD COLUMN z INT NOT NULL");
    assertFails("ALTER TABLE s ATTACH PARTITION tuple()", "NOT NULL");
    run("ALTER TABLE s ATTACH PARTITION tuple() SETTINGS coppice_allow_value_loss = 1");
    assertThat(numbers("SELECT a FROM s")).containsExactly(1);
  }

  @Test
  void aSettingForcesACloneAndAViewWithoutAValue() throws IOException {
    String clone = "CREATE TABLE u (a INT CHECK (a > 0)) CLONE AS s";
    String view =
        "CREATE MATERIALIZED VIEW w (a INT, n INT NOT NULL) ENGINE = MergeTree ORDER BY tuple() AS SELECT a FROM s";
    run("CREATE TABLE s (a INT) AS SELECT -1");
    assertFails(clone, "coppice_allow_value_loss");
    assertFails(view, "coppice_allow_value_loss");
    run(
        "SET coppice_allow_value_loss = 1",
        clone,
        view,
        "ALTER TABLE w MODIFY QUERY SELECT a + 1 AS a FROM s",
        "INSERT INTO s VALUES (1)");
    assertThat(numbers("SELECT a FROM u")).containsExactly(-1);
    assertThat(numbers("SELECT a + n FROM w")).containsExactly(2);
  }

  @Test
  @Tag("extended")
  void anAlterMayUseTheNameThatItGives() throws IOException {
    run(
        "CREATE TABLE t (a INT DEFAULT 1, b INT, m INT MATERIALIZED 4, n INT)",
        "INSERT INTO t VALUES (2, 3, 5), (2, 3, 6)",
        "SET mutations_sync = 1",
        "ALTER TABLE t RENAME COLUMN a TO x, ALTER COLUMN x DROP DEFAULT",
        "ALTER TABLE t RENAME COLUMN IF EXISTS a TO x, ADD CONSTRAINT c CHECK (x > 0)",
        "ALTER TABLE t RENAME COLUMN b TO y, CLEAR COLUMN y",
        "ALTER TABLE t RENAME COLUMN m TO z, MATERIALIZE COLUMN z");
    assertThat(numbers("SELECT x + z FROM t WHERE y IS NULL")).containsExactly(6, 6);
    run("ALTER TABLE t DROP COLUMN y, RENAME COLUMN n TO y, DELETE WHERE y = 5");
    assertThat(numbers("SELECT y FROM t")).containsExactly(6);
  }

  /** Regression: an UPDATE of one column changed another. */
  @Test
  void aClearedDefaultDoesNotFollowAnUpdate() throws IOException {
    run(
        "CREATE TABLE t (a INT, b INT DEFAULT a)",
        "INSERT INTO t VALUES (1, 0), (2, 0)",
        "ALTER TABLE t CLEAR COLUMN b",
        "UPDATE t SET a = 7 WHERE a = 1",
        "UPDATE t SET a = 8");
    assertThat(numbers("SELECT b FROM t ORDER BY b")).containsExactly(1, 2);
  }

  @Test
  void aDetachedPartDoesNotTakeANewDefault() throws IOException {
    String change = "ALTER TABLE t ALTER COLUMN z SET DEFAULT 6";
    run(
        "CREATE TABLE t (a INT) AS SELECT 1",
        "ALTER TABLE t ADD COLUMN z INT DEFAULT 5",
        "ALTER TABLE t DETACH PARTITION tuple()",
        "ALTER TABLE t RENAME COLUMN a TO b",
        "ALTER TABLE t ALTER COLUMN b SET DEFAULT 2");
    assertFails(change, "detached part");
    run(
        change + " SETTINGS coppice_allow_value_loss = 1",
        "ALTER TABLE t ATTACH PARTITION tuple()");
    assertThat(numbers("SELECT b + z FROM t")).containsExactly(7);
  }

  @Test
  void aTemporaryCopyHasTheChecksOfItsTable() throws IOException {
    run(
        "CREATE TABLE t (a INT PRIMARY KEY CHECK (a + 1 > 1), s VARCHAR(1))",
        "CREATE TEMPORARY TABLE u AS t",
        "CREATE TEMPORARY TABLE v AS u",
        "INSERT INTO v VALUES (1, 'a')");
    assertFails("INSERT INTO u VALUES (-1, 'a')", "violated");
    assertFails("INSERT INTO v VALUES (2, 'ab')", "length_of_s");
  }

  @Test
  void aNewComputedColumnNeedsOneValueInEachRow() throws IOException {
    run("CREATE TABLE t (a INT)", "INSERT INTO t VALUES (0), (NULL)");
    assertFails("ALTER TABLE t ADD COLUMN z INT MATERIALIZED 1 / a", "division by zero");
    assertFails("ALTER TABLE t ADD COLUMN z INT NOT NULL MATERIALIZED a", "NULL");
    assertFails("ALTER TABLE t ADD COLUMN z BIGINT MATERIALIZED rand()", "or is not constant");
    run("ALTER TABLE t ADD COLUMN z INT MATERIALIZED a + 1", "OPTIMIZE TABLE t FINAL");
    assertThat(numbers("SELECT max(z) FROM t")).containsExactly(1);
  }

  @Test
  void aCheckOfWhatMergesComputeIsRefused() throws IOException {
    run(
        "CREATE TABLE t (k INT NOT NULL, d DATE NOT NULL, a INT NOT NULL CHECK (a > 0)) ORDER BY k",
        "CREATE TABLE copied AS system.one ENGINE = SummingMergeTree ORDER BY dummy",
        "CREATE TABLE sums (k INT CHECK (k > 0), a INT, b INT CHECK (b > 0), s VARCHAR(3)) ENGINE = SummingMergeTree(a) ORDER BY k",
        "CREATE TABLE latest (k INT, a INT CHECK (a > 0), b INT) ENGINE = CoalescingMergeTree ORDER BY k",
        "ALTER TABLE t ADD COLUMN s VARCHAR(3) TTL d + INTERVAL 1 DAY",
        "ALTER TABLE t MODIFY TTL d + INTERVAL 1 DAY");
    for (String statement :
        List.of(
            "CREATE TABLE u AS t ENGINE = SummingMergeTree ORDER BY k",
            "CREATE TABLE u (k INT, a SimpleAggregateFunction(sum, Int64) CHECK (a < 9)) ENGINE = AggregatingMergeTree ORDER BY k",
            "CREATE TABLE u (Path String, Value DOUBLE CHECK (Value < 9)) ENGINE = GraphiteMergeTree('g') ORDER BY Path",
            "ALTER TABLE sums ADD CONSTRAINT c CHECK (A < 9)",
            "ALTER TABLE latest ADD CONSTRAINT c CHECK (a < b)",
            "ALTER TABLE t MODIFY COLUMN a INT TTL d + INTERVAL 1 DAY",
            "ALTER TABLE t MODIFY TTL d + INTERVAL 1 DAY GROUP BY k SET a = min(-a)")) {
      assertFails(statement, "a merge or a TTL computes");
    }
  }

  @Test
  void checkedPartsComeBack() throws IOException {
    for (String column : List.of("INT", "INT PRIMARY KEY", "INT CHECK (a > 0)", "VARCHAR(3)")) {
      run(
          "CREATE OR REPLACE TABLE t (a " + column + ")",
          "INSERT INTO t VALUES (1)",
          "ALTER TABLE t DETACH PARTITION tuple()",
          "ALTER TABLE t ATTACH PARTITION tuple()");
      assertThat(numbers("SELECT CAST(a AS INT) FROM t")).containsExactly(1);
    }
  }

  @Test
  void aTransactionCannotCommitRowsThatMissedAConstraint() throws IOException {
    run("CREATE TABLE t (a INT)");
    Session other = new Session(engine);
    other.update("BEGIN");
    other.update("INSERT INTO t VALUES (-1)");
    run("ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0)");
    assertThatThrownBy(() -> other.update("COMMIT")).isInstanceOf(EngineException.class);
    assertThat(numbers("SELECT a FROM t")).isEmpty();
  }

  @Test
  void theTableChecksANewConstraintItself() throws IOException {
    run("CREATE TABLE t (a INT)", "INSERT INTO t VALUES (1), (-1)");
    run("SET additional_table_filters = {'t': 'a > 0'}");
    assertFails("ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0)", "the new constraint c");
  }

  @Test
  @Tag("extended")
  void updatesOfOnePartRepeatAfterAConflict() throws Exception {
    run("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES (1, 0)");
    Callable<Long> counting =
        () -> {
          Session own = new Session(engine);
          own.update("SET standard_sql = 1");
          long changed = 0;
          for (int i = 0; i < 10; i++) {
            changed += own.update("UPDATE t SET n = n + 1 WHERE id = 1");
          }
          return changed;
        };
    ExecutorService threads = Executors.newFixedThreadPool(3);
    try {
      for (Future<Long> one : threads.invokeAll(List.of(counting, counting, counting))) {
        assertThat(one.get()).isEqualTo(10);
      }
    } finally {
      threads.shutdown();
    }
    assertThat(numbers("SELECT n FROM t")).containsExactly(30);
  }
}
