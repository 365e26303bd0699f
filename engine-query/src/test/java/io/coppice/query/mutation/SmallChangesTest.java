package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.Threshold;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.table.StatementLock;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The patches that the engine writes by itself hinder no other statement, and do not pile up. */
class SmallChangesTest {
  private static final String CREATE =
      "CREATE TABLE t (k Int32, v Int64, s String) ORDER BY k; INSERT INTO t SELECT number, number, '1' FROM numbers(2000)";

  private final SimDisk disk = new SimDisk(1);
  private final SimTime time = new SimTime(1_800_000_000_000L);
  private Engine engine = open();
  private Session session = new Session(engine);

  private Engine open() {
    return Engine.open(
        EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0).withTime(time));
  }

  @AfterEach
  void close() {
    engine.close();
  }

  /** Returns the answer to the last statement. */
  private String sql(String statements) throws IOException {
    String answer = "";
    for (String one : statements.split("; ")) {
      answer = Texts.tsv(session, engine.allocator(), one);
    }
    return answer;
  }

  private long patchCount() {
    return engine.table("t").activeParts().stream().filter(part -> part.name().patch()).count();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE t SET s = 'x' WHERE k = 5; UPDATE t SET s = '2' WHERE k = 5 | ALTER TABLE t MODIFY COLUMN s Int8",
        "ALTER TABLE t UPDATE v = 1e10 WHERE k = 5; DELETE FROM t WHERE k = 5 | ALTER TABLE t MODIFY COLUMN v Int32",
        "UPDATE t SET v = 1e10 WHERE k = 5; UPDATE t SET v = 1 WHERE k = 5; OPTIMIZE TABLE t FINAL | ALTER TABLE t MODIFY COLUMN v Int32",
        "ALTER TABLE t ADD COLUMN d Int8 DEFAULT 5; UPDATE t SET d = 1 WHERE k = 5 | SET standard_sql = 1; ALTER TABLE t ALTER COLUMN d SET DEFAULT 0; SET standard_sql = 0",
        "ALTER TABLE t ADD COLUMN z Int8, MODIFY ORDER BY (k, z); DELETE FROM t WHERE k = 5 | ALTER TABLE t APPLY PATCHES",
        "ALTER TABLE t MODIFY SETTING parts_to_throw_insert = 2; DELETE FROM t WHERE k = 5; DELETE FROM t WHERE k = 6 | INSERT INTO t (k) VALUES (-1)",
        "ALTER TABLE t MODIFY SETTING max_parts_in_total = 2; DELETE FROM t WHERE k = 5 | INSERT INTO t (k) VALUES (-1)",
        "UPDATE t SET v = 0 WHERE k = 5 | ALTER TABLE t DELETE WHERE (_part, _part_offset) IN (SELECT _part, _part_offset FROM t WHERE v = 0)",
        "ALTER TABLE t ADD PROJECTION p (SELECT k, v ORDER BY v); ALTER TABLE t MATERIALIZE PROJECTION p; UPDATE t SET v = 0 WHERE k = 5 | INSERT INTO t (k) SELECT k FROM t WHERE v = 0 SETTINGS force_optimize_projection = 1",
        "ALTER TABLE t MODIFY SETTING lightweight_mutation_projection_mode = 'rebuild'; ALTER TABLE t ADD PROJECTION p (SELECT sum(v)); ALTER TABLE t MATERIALIZE PROJECTION p; DELETE FROM t WHERE k = 5 | INSERT INTO t (v) SELECT sum(v) FROM t SETTINGS force_optimize_projection_name = 'p'",
        "UPDATE t SET v = 0 WHERE k = 5 | DELETE FROM t WHERE _part = '$part' AND v = 0",
        "UPDATE t SET v = 0 WHERE k = 5 | ALTER TABLE t MODIFY COLUMN s Int8, DELETE WHERE _part = '$part' AND v = 0",
        "UPDATE t SET v = 0 WHERE k = 5 | BEGIN; UPDATE t SET v = v + 1 WHERE _part = '$part'; COMMIT",
        "BEGIN; UPDATE t SET v = 0 WHERE k = 5; COMMIT | BEGIN; DELETE FROM t WHERE k = 6; ALTER TABLE t DELETE WHERE _part = '$part' AND v = 0; COMMIT"
      })
  void aStatementAfterAPatchDoesWhatItDoesAfterAMutation(String script) throws IOException {
    String[] steps = script.split(" \\| ", 2);
    String rows = "SELECT count(), sum(cityHash64(*)) FROM t";
    String part = "SELECT any(_part) FROM t";
    sql(
        CREATE
            + "; "
            + steps[0]
                .replace("UPDATE t SET", "ALTER TABLE t UPDATE")
                .replace("DELETE FROM t", "ALTER TABLE t DELETE"));
    String expected = sql(steps[1].replace("$part", sql(part)) + "; " + rows);

    sql("DROP TABLE t; " + CREATE + "; " + steps[0]);
    assertThat(patchCount()).isPositive();
    assertThat(sql(steps[1].replace("$part", sql(part)) + "; " + rows)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"10 / (v - 5) = 10", "k = 6 AND 10 / (v - 5) > 0", "60 / (v - 5) IN (60)"})
  void aDeletedRowDoesNotFailTheConditionOfAPatch(String condition) throws IOException {
    sql(CREATE + "; SET standard_sql = 1; DELETE FROM t WHERE k = 5");
    String changed = "SELECT k FROM t WHERE s = '%s'";
    assertThat(sql("UPDATE t SET s = 'a' WHERE " + condition + "; " + changed.formatted("a")))
        .isEqualTo("6");
    time.advance(Duration.ofMinutes(1));
    work(); // the part itself now marks the deleted row
    assertThat(patchCount()).isZero();
    assertThat(sql("UPDATE t SET s = 'b' WHERE " + condition + "; " + changed.formatted("b")))
        .isEqualTo("6");
    assertThat(patchCount()).isOne();
    assertThat(sql("UPDATE t SET v = 0 WHERE k = 5; SELECT count(*) FROM t")).isEqualTo("1999");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "60 / (v - 5) = 60",
        "60 / (v - 5) = 60 OR k = -1",
        "CAST(s AS INTEGER) = 6",
        "k < 100 AND CAST(s AS INTEGER) IN (6, 7)",
        "CAST(z AS INTEGER) = 6",
        "k < 100 AND CAST(w AS SMALLINT) = 6"
      })
  void noKindOfDeletedRowFailsASmallChange(String condition) throws IOException {
    for (String change : List.of("UPDATE t SET u = 1", "DELETE FROM t")) {
      for (String deletion : List.of("patch", "mask", "transaction")) {
        sql(
            "SET standard_sql = 0; DROP TABLE IF EXISTS t; CREATE TABLE t (k Int32, u Int8, v Int64, w Int64, s String, z LowCardinality(String)) ORDER BY k;"
                + " INSERT INTO t SELECT number, 0, number, if(number = 5, 100000, number), multiIf(number = 5, 'x', number = 6, '6', '1') AS s, s FROM numbers(2000);"
                + " SET standard_sql = 1");
        String statement = change + " WHERE " + condition;
        assertThatThrownBy(() -> sql(statement)).isInstanceOf(EngineException.class);
        sql((deletion.equals("transaction") ? "BEGIN; " : "") + "DELETE FROM t WHERE k = 5");
        if (deletion.equals("mask")) {
          time.advance(Duration.ofMinutes(1));
          work();
          assertThat(engine.table("t").activeParts()).hasSize(1);
          assertThat(
                  sql("SELECT sum(rows) FROM system.parts WHERE active AND name NOT LIKE 'patch%'"))
              .isEqualTo("2000");
        }
        sql(statement + (deletion.equals("transaction") ? "; COMMIT" : ""));
        assertThat(patchCount()).isPositive();
        assertThat(sql("SELECT count(*), sum(k) FROM t WHERE u = 0"))
            .as("%s after a %s", statement, deletion)
            .isEqualTo("1998\t1998989");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "BEGIN; "})
  void aPatchRefusesAValueOutsideItsColumnAsAMutationDoes(String begin) throws IOException {
    sql(CREATE);
    assertThatThrownBy(() -> sql(begin + "UPDATE t SET v = k * 1e30 WHERE k = 5"))
        .hasMessageContaining("outside the range of Int64");
    session = new Session(engine);
    assertThat(sql("SELECT v FROM t WHERE k = 5")).isEqualTo("5");
  }

  private static void finish(BackgroundTask task) throws IOException {
    try (task) {
      for (boolean more = true; more; ) {
        more = task.advance();
      }
    } catch (EngineException e) {
      assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.ABORTED);
    }
  }

  private void work() throws IOException {
    Optional<BackgroundTask> task = engine.table("t").storage().nextWork();
    while (task.isPresent()) {
      finish(task.get());
      task = engine.table("t").storage().nextWork();
    }
    engine.table("t").storage().clean();
  }

  @Test
  void theBackgroundRenamesNoPartThatAMutationNames() throws IOException {
    sql(CREATE + "; UPDATE t SET v = 0 WHERE k = 5");
    time.advance(Duration.ofMinutes(1));
    BackgroundTask applying = engine.table("t").storage().nextWork().orElseThrow();
    try {
      sql("ALTER TABLE t DELETE WHERE _part = 'all_1_1_0' AND v = 0 SETTINGS mutations_sync = 0");
    } finally {
      finish(applying);
    }
    work();
    assertThat(sql("SELECT count() FROM t")).isEqualTo("1998");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TABLE d.t", "DATABASE d"})
  void aDetachedTableHasNoPatches(String what) throws IOException {
    sql("CREATE DATABASE d; USE d; " + CREATE + "; DELETE FROM t WHERE k = 5; USE default");
    sql("DETACH " + what + "; ATTACH " + what);
    assertThat(sql("SELECT name FROM system.parts WHERE active")).doesNotContain("patch");
    assertThat(sql("SELECT count() FROM d.t")).isEqualTo("1999");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTableIsClosedWithThePatchesThatCannotBeWritten(boolean detaches) throws IOException {
    sql(CREATE + "; UPDATE t SET s = '' WHERE k = 5");
    sql(
        "ALTER TABLE t MODIFY TTL toDate('2100-01-01') + intDiv(1, length(s)) SETTINGS materialize_ttl_after_modify = 0");
    if (detaches) {
      sql("DETACH TABLE t");
    }
    engine.close();
    engine = open();
    session = new Session(engine);
    assertThat(sql("SELECT k FROM t WHERE s = ''")).isEqualTo("5");
    assertThat(patchCount()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"intDiv(k, length(s))", "(k + 1, intDiv(1, size))"})
  void aPatchHasNoValueThatAnIndexFailsOn(String index) throws IOException {
    sql(
        CREATE.replace(
            "s String", "s String, size ALIAS length(s), INDEX i " + index + " TYPE minmax"));
    assertThatThrownBy(() -> sql("UPDATE t SET s = '' WHERE k = 5"))
        .hasMessageContaining("division by zero");
    sql("UPDATE t SET s = 'ab' WHERE k = 5");
    assertThat(patchCount()).isOne();
    assertThat(sql("OPTIMIZE TABLE t FINAL; SELECT sum(size) FROM t")).isEqualTo("2001");
  }

  @ParameterizedTest
  @Tag("extended")
  @Timeout(60)
  @ValueSource(booleans = {false, true})
  void aLongUpdateGetsItsTurnBesideShortOnes(boolean byAppender) throws Exception {
    engine.close();
    engine = Engine.open(EngineConfig.on(disk));
    session = new Session(engine);
    sql(
        "SET standard_sql = 1; CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT); INSERT INTO t SELECT number, 0, 0 FROM numbers(100000)");
    AtomicBoolean done = new AtomicBoolean();
    CountDownLatch begun = new CountDownLatch(1);
    FutureTask<Integer> shortOnes = new FutureTask<>(() -> changeOneRow(byAppender, begun, done));
    new Thread(shortOnes).start();
    try {
      begun.await();
      for (int round = 0; round < 5; round++) {
        assertThat(session.update("UPDATE t SET b = b + 1 WHERE k >= 0")).isEqualTo(100_000);
      }
    } finally {
      done.set(true);
    }
    int last = shortOnes.get();
    assertThat(sql("SELECT sum(a), sum(b) FROM t")).isEqualTo(last + "\t500000");
  }

  /**
   * A backup or a commit can have the turn of the view's source, and wait for that of its target.
   */
  @Test
  @Timeout(20)
  void aStatementWithATurnWaitsForNoAppenderOfAnotherTable() throws Exception {
    sql(CREATE + "; SET standard_sql = 1; CREATE TABLE source (k INT PRIMARY KEY)");
    sql("SET standard_sql = 0; CREATE MATERIALIZED VIEW feeding TO t AS SELECT k FROM source");
    sql("SET standard_sql = 1");
    try (Appender appender =
            engine.table("source").appender(AppenderSettings.DEFAULT.withUpserts());
        StatementLock.Held turn = engine.transactions().takeTurn(engine.table("source").name())) {
      appender.append(-1);
      FutureTask<String> repeated =
          new FutureTask<>(
              () -> {
                try (StatementLock.Held own =
                    engine.transactions().takeTurn(engine.table("t").name())) {
                  return sql("UPDATE t SET v = 0 WHERE k = 5");
                }
              });
      new Thread(repeated).start();
      repeated.get();
    }
    assertThat(sql("SELECT count(*) FROM t WHERE v = 0")).isEqualTo("3");
  }

  /** Returns the last value that it has given to the row. */
  private int changeOneRow(boolean byAppender, CountDownLatch begun, AtomicBoolean done)
      throws IOException {
    Session own = new Session(engine);
    own.update("SET standard_sql = 1");
    int count = 0;
    try (Appender appender =
        engine.table("t").appender(AppenderSettings.DEFAULT.withColumns("k", "a").withUpserts())) {
      while (!done.get()) {
        count++;
        if (byAppender) {
          appender.append(0, count);
          appender.flush();
        } else {
          own.update("UPDATE t SET a = a + 1 WHERE k = 0");
        }
        begun.countDown();
      }
    } finally {
      begun.countDown();
    }
    return count;
  }

  @Test
  @Tag("extended")
  void endlessSmallChangesTakeBoundedSpace() throws IOException {
    int rows = 20_000;
    sql(CREATE.replace("2000", Integer.toString(rows)));
    SplittableRandom random = new SplittableRandom(1);
    long sum = Long.parseLong(sql("SELECT sum(v) FROM t"));
    for (int step = 0; step < 2400; step++) {
      int k = random.nextInt(rows);
      String add = "UPDATE t SET v = v + 1 WHERE k = " + k;
      switch (step % 4) {
        case 0 -> sql(add);
        case 1 -> sql("BEGIN; " + add + "; COMMIT");
        case 2 -> sql("UPDATE t SET s = '%s' WHERE k BETWEEN %s AND %<s + 50".formatted(step, k));
        default ->
            sql(
                "DELETE FROM t WHERE k = %s; INSERT INTO t VALUES (%s, 0, '')"
                    .formatted(rows + step, rows + step + 4));
      }
      time.advance(Duration.ofMillis(100));
      if (step % 10 == 9) {
        work();
      }
      if (step % 100 == 99) {
        assertThat(engine.table("t").activeParts()).hasSizeLessThan(25);
        assertThat(Long.parseLong(sql("SELECT count() FROM system.parts"))).isLessThan(150);
        assertThat(Long.parseLong(sql("SELECT sum(rows) FROM system.parts WHERE active")))
            .isLessThan(rows + Threshold.PATCH_APPLIED_ROWS.size() + 1000);
        assertThat(bytes("")).isLessThan(Threshold.REDO_LOG_BYTES.size() + (4 << 20));
      }
    }
    assertThat(sql("SELECT count(), sum(v) FROM t")).isEqualTo((rows + 1) + "\t" + (sum + 1200));
  }

  private long bytes(String directory) throws IOException {
    long sum = 0;
    for (Disk.Entry entry : disk.list(directory)) {
      String path = directory.isEmpty() ? entry.name() : directory + "/" + entry.name();
      sum += entry.directory() ? bytes(path) : disk.sizeBytes(path);
    }
    return sum;
  }
}
