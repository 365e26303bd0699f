package io.coppice.query.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ProducerMark;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.PositionCopies;
import io.coppice.engine.mergetree.TablePositions;
import io.coppice.engine.runtime.IoAction;
import io.coppice.language.statement.TableName;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A producer's position belongs to its source table, and agrees with the rows or is unknown. */
@Timeout(120)
@ParameterizedClass
@ValueSource(booleans = {false, true})
class ProducerPositionsTest {
  private static final ErrorCode UNKNOWN = ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION;

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final boolean replicated;
  @TempDir Path directory;
  private TestReplica a;
  private SimEnsemble ensemble;
  private int tableCount;

  ProducerPositionsTest(boolean replicated) {
    this.replicated = replicated;
  }

  @BeforeEach
  void start() {
    ensemble = keeper.connect();
    a =
        new TestReplica(
            "a", EngineConfig.at(directory.resolve("a")), ensemble, new InProcessTransport());
  }

  @AfterEach
  void close() {
    a.close();
  }

  private String engine() {
    return " ENGINE = %s PARTITION BY n %% 2 ORDER BY n "
        .formatted(
            replicated ? "ReplicatedMergeTree('/t%s', 'a')".formatted(tableCount++) : "MergeTree");
  }

  private void tables(String... names) throws IOException {
    for (String name : names) {
      a.run("CREATE TABLE " + name + " (n Int64)" + engine());
    }
  }

  private void nulls(String... names) throws IOException {
    for (String name : names) {
      a.run("CREATE TABLE " + name + " (n Int64) ENGINE = Null");
    }
  }

  private static String view(String name, String from, String to) {
    return "CREATE MATERIALIZED VIEW %s TO %s AS SELECT n FROM %s".formatted(name, to, from);
  }

  /** The rows with some numbers of the producer p. Each is its number plus {@code shift}. */
  private static String send(String table, long from, long to, long shift) {
    return "INSERT INTO %s SETTINGS coppice_producer = 'p', coppice_producer_sequence = %s SELECT number + %s FROM numbers(%s, %s)"
        .formatted(table, from, shift, from, to - from);
  }

  private static String send(String table, long from, long to) {
    return send(table, from, to, 0);
  }

  private String position(String table) throws IOException {
    return a.tsv(
        "SELECT concat(state, ' ', toString(next_sequence)) FROM system.coppice_producers WHERE table = '%s'"
            .formatted(table));
  }

  private void hasOnce(String table, long rowCount) throws IOException {
    assertThat(a.tsv("SELECT count(), uniqExact(n) FROM " + table))
        .as(table)
        .isEqualTo(rowCount + "\t" + rowCount);
  }

  private String file(String name) {
    return " File('" + directory.resolve(name) + "')";
  }

  @Test
  void aCopyFromBeforeTheFirstRowAsksForAllRows() throws IOException {
    tables("t", "copy", "target");
    a.run(view("v", "t", "target"));
    a.run("ALTER TABLE copy ATTACH PARTITION ALL FROM t");
    a.run(send("t", 0, 3));
    a.run("EXCHANGE TABLES t AND copy");
    assertThatThrownBy(() -> a.run(send("t", 3, 5)))
        .hasMessageContaining("from 0 on; send those first");
    a.run(send("t", 0, 5));
    hasOnce("t", 5);
    hasOnce("target", 5);
  }

  // Views

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"DETACH TABLE v_eu;ATTACH TABLE v_eu", "DROP TABLE v_eu;"})
  void twoSourcesKeepTheirMarksApartWhileAViewIsAway(String statements) throws IOException {
    String[] away = statements.split(";", -1);
    tables("t");
    nulls("eu", "us");
    a.run(view("v_eu", "eu", "t"), view("v_us", "us", "t"), send("eu", 0, 10));
    a.run(away[0], send("us", 0, 15, 100));
    hasOnce("t", 25);
    a.run(away[1].isEmpty() ? view("other", "eu", "t") : away[1], send("eu", 5, 20));
    hasOnce("t", 35);
    assertThat(List.of(position("eu"), position("us"))).containsExactly("known 20", "known 15");
  }

  @Test
  void aViewThatGetsAnotherSourceDoesNotBringItsMark() throws IOException {
    tables("t");
    nulls("eu", "us");
    a.run(view("v", "eu", "t"), send("eu", 0, 10), "DROP TABLE v", "DROP TABLE eu");
    a.run(view("v", "us", "t"), send("us", 0, 15, 100));
    hasOnce("t", 25);
  }

  @Test
  @Tag("extended")
  void droppingAProducerReachesTheMarksOfViewsThatAreGone() throws IOException {
    tables("t", "u");
    nulls("front");
    a.run(view("v1", "front", "t"), view("v2", "front", "t"), view("v3", "front", "u"));
    a.run(send("front", 0, 10), "DROP TABLE v1", "DROP TABLE v3");
    a.run("SYSTEM DROP PRODUCER 'p' FROM TABLE front", "TRUNCATE TABLE t", "TRUNCATE TABLE u");
    assertThat(position("front")).isEmpty();
    a.run(view("v3", "front", "u"), send("front", 0, 10));
    hasOnce("t", 10);
    hasOnce("u", 10);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "DROP TABLE v1;DROP TABLE v2;CREATE",
        "DROP TABLE v1;CREATE;DROP TABLE v2",
        "DETACH TABLE v1;DROP TABLE v2;ATTACH TABLE v1"
      })
  void aViewThatReturnsDoesNotSetThePositionBack(String statements) throws IOException {
    String[] steps = statements.replace("CREATE", view("v1", "front", "t")).split(";", -1);
    tables("t");
    nulls("front");
    a.run(view("v1", "front", "t"), send("front", 0, 20), view("v2", "front", "t"));
    a.run(steps[0], send("front", 20, 30));
    for (String step : List.of(steps[1], steps[2])) {
      a.run(step);
      assertThat(position("front")).isIn("known 30", "");
    }
    a.run(send("front", 25, 40));
    hasOnce("t", 40);
  }

  @Test
  @Tag("extended")
  void aNullSourceKeepsItsPositionThroughRenamesAndABackup() throws IOException {
    a.run("CREATE DATABASE d");
    tables("d.t");
    nulls("d.front");
    a.run(view("d.v", "d.front", "d.t"), send("d.front", 0, 10));
    a.run("RENAME TABLE d.front TO d.entry", send("d.entry", 5, 12));
    a.run("RENAME TABLE d.entry TO d.front", send("d.front", 5, 14));
    a.run("CREATE OR REPLACE TABLE d.front (n Int64, m Int8 ALIAS 1) ENGINE = Null");
    a.run(send("d.front", 5, 16), "RENAME DATABASE d TO e", "RENAME TABLE e.front TO e.gate");
    a.run("BACKUP DATABASE e AS f TO" + file("b"), "RESTORE DATABASE f AS g FROM" + file("b"));
    for (String database : List.of("e", "g")) {
      a.run(send(database + ".gate", 5, 18));
      hasOnce(database + ".t", 18);
    }
  }

  @Test
  @Tag("extended")
  void exchangedSourcesKeepTheirOwnMarksInACommonTarget() throws IOException {
    tables("t", "eu", "us");
    a.run(view("v_eu", "eu", "t"), view("v_us", "us", "t"));
    a.run(send("eu", 0, 10), send("us", 0, 5, 100), "EXCHANGE TABLES eu AND us");
    a.run(send("eu", 5, 12, 100), send("us", 10, 11));
    hasOnce("t", 23);
  }

  // Marks of release ba281d02

  /** Gives the table t marks as that release writes them. */
  private void oldMarks(String... keysAndPositions) throws IOException {
    Path store = Path.of(a.tsv("SELECT data_paths[1] FROM system.tables WHERE name = 't'"));
    close();
    if (replicated) {
      String root = "/t0/temp/coppice_producers";
      Stream.of("", "/marks", "/pauses").forEach(one -> keeper.apply(Op.create(root + one, "")));
      for (String one : keysAndPositions) {
        String[] fields = one.split(" ", -1);
        keeper.apply(
            Op.create(
                root + "/marks/" + fields[0],
                "format version: 1\nmark: 0 0 " + fields[1] + "\nparts: \n"));
      }
    } else {
      Files.writeString(
          store.resolve("coppice_producers.txt"),
          Stream.of(keysAndPositions)
              .map(one -> one.replace(" ", "\t0 0 ") + "\n")
              .collect(Collectors.joining("", "format version: 1\n", "end\n")));
    }
    start();
  }

  @Test
  @Tag("extended")
  void oldMarksGoToTheSourcesOfTheirViews() throws IOException {
    tables("t");
    nulls("eu", "us");
    a.run(view("v_eu", "eu", "t"), view("v_us", "us", "t"), "RENAME TABLE v_us TO w");
    oldMarks("p@default%2Ev_eu 10", "p@default%2Ev_us 4", "p@default%2Egone 2");
    assertThat(List.of(position("eu"), position("us"))).containsExactly("known 10", "known 4");
    a.run(send("eu", 0, 12), "DROP TABLE v_eu", send("us", 0, 15, 100));
    hasOnce("t", 13);
  }

  @Test
  @Tag("extended")
  void anOldMarkWhoseViewIsGoneIsUnknownUnlessAnInsertContinuesAtIt() throws IOException {
    tables("t");
    nulls("eu", "us");
    a.run(view("v_eu", "eu", "t"), view("v_us", "us", "t"));
    oldMarks("p@default%2Egone 10");
    assertThat(position("us")).isEqualTo("unknown 10");
    a.refuses(UNKNOWN, send("us", 0, 15, 100));
    a.run("SYSTEM SET PRODUCER 'p' TO 0 IN TABLE us", send("us", 0, 15, 100), send("eu", 10, 12));
    hasOnce("t", 17);
  }

  // Another table takes the name

  private static final String COPY = "INSERT INTO fresh SELECT * FROM t;";

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        COPY + "EXCHANGE TABLES t AND fresh",
        COPY + "RENAME TABLE t TO old, fresh TO t",
        COPY + "RENAME TABLE t TO old;RENAME TABLE fresh TO t",
        COPY + "DROP TABLE t;RENAME TABLE fresh TO t",
        "RENAME TABLE t TO old;CREATE TABLE t ENGINE AS SELECT * FROM old",
        COPY + "DROP TABLE t;CREATE TABLE t ENGINE AS SELECT * FROM fresh",
        "ALTER TABLE fresh ATTACH PARTITION ALL FROM t;DETACH TABLE t;ATTACH TABLE t;DROP TABLE t;CREATE TABLE t AS fresh ENGINE = Null;DROP TABLE t;RENAME TABLE fresh TO t",
        "ALTER TABLE fresh ATTACH PARTITION 0 FROM t;ALTER TABLE fresh ATTACH PARTITION 1 FROM t;EXCHANGE TABLES fresh AND t",
        "CREATE OR REPLACE TABLE t ENGINE AS SELECT * FROM t",
        COPY + "CREATE OR REPLACE TABLE t ENGINE AS SELECT * FROM fresh",
        "CREATE OR REPLACE TABLE fresh CLONE AS t ENGINE ;EXCHANGE TABLES t AND fresh"
      })
  void thePositionGoesWithAWholeCopy(String statements) throws IOException {
    tables("t", "fresh", "target");
    a.run(view("v", "t", "target"), send("t", 0, 12));
    a.run(statements.replaceAll(" ENGINE (?!=)", engine()).split(";", -1));
    assertThat(position("t")).isEqualTo("known 12");
    a.run(send("t", 2, 14));
    hasOnce("t", 14);
    hasOnce("target", 14);
  }

  private void restart() {
    a.close();
    start();
  }

  /** Regression: only the memory had the position of a free name, so repeats were doubled. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"RENAME TABLE t TO old", "DROP TABLE t SYNC"})
  void thePositionOfAFreeNameSurvivesARestart(String freeing) throws IOException {
    tables("t", "fresh", "target");
    a.run(view("v", "t", "target"), send("t", 0, 12), "INSERT INTO fresh SELECT * FROM t", freeing);
    restart();
    a.run("DROP TABLE IF EXISTS t", "RENAME TABLE fresh TO t");
    assertThat(position("t")).isEqualTo("known 12");
    a.run(send("t", 2, 14));
    hasOnce("t", 14);
    hasOnce("target", 14);
  }

  @Test
  @Tag("extended")
  void aDamagedFileOfAFreeNameStopsOnlyThatName() throws IOException {
    tables("t", "u", "fresh");
    a.run(send("t", 0, 12), send("u", 0, 3), "RENAME TABLE t TO old");
    try (Stream<Path> files = Files.list(directory.resolve("a/coppice_freed_names"))) {
      Files.writeString(files.findAny().orElseThrow(), "format version: 2\n");
    }
    restart();
    a.refuses(ErrorCode.CORRUPTED_DATA, "RENAME TABLE fresh TO t");
    a.run("RENAME TABLE u TO other", "RENAME TABLE fresh TO u");
    assertThat(position("u")).isEqualTo("known 3");
  }

  /** Regression: the producer counted as new, and the target got its repeated rows again. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "EXCHANGE TABLES s AND fresh",
        "RENAME TABLE s TO old, fresh TO s",
        "RENAME TABLE s TO old;RENAME TABLE fresh TO s"
      })
  void aMergeTreeTableGoesOnAtThePositionOfTheNullTableThatItReplaces(String statements)
      throws IOException {
    tables("fresh", "target");
    nulls("s");
    a.run(view("v", "s", "target"), send("s", 0, 12));
    a.run(statements.split(";", -1));
    assertThat(position("s")).isEqualTo("known 12");
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, send("s", 2, 14));
    a.run(send("s", 12, 14));
    hasOnce("s", 2);
    hasOnce("target", 14);
  }

  @Test
  @Tag("extended")
  void theRowsOfATableThatReplacesANullTableMakeThePositionUnknown() throws IOException {
    tables("fresh", "target");
    nulls("s");
    a.run(view("v", "s", "target"), send("s", 0, 12), "INSERT INTO fresh SELECT * FROM target");
    a.run("DROP TABLE s", "RENAME TABLE fresh TO s");
    a.refuses(UNKNOWN, send("s", 2, 14));
    a.run("SYSTEM SET PRODUCER 'p' TO 12 IN TABLE s", send("s", 2, 14));
    hasOnce("s", 14);
    hasOnce("target", 14);
  }

  /** Regression: the producer counted as new in the database that took the name. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"RENAME DATABASE live TO old", "DROP DATABASE live"})
  void thePositionGoesToTheDatabaseThatTakesTheName(String freeing) throws IOException {
    a.run("CREATE DATABASE live", "CREATE DATABASE next");
    tables("live.t", "next.t", "live.u", "next.u");
    a.run(send("live.t", 0, 12), "INSERT INTO next.t SELECT * FROM live.t");
    a.run(send("live.u", 0, 12), "INSERT INTO next.u VALUES (0)");
    a.refuses(ErrorCode.DATABASE_ALREADY_EXISTS, "RENAME DATABASE next TO live");
    a.run(freeing, "RENAME DATABASE next TO live", send("live.t", 2, 14));
    hasOnce("live.t", 14);
    a.refuses(UNKNOWN, send("live.u", 2, 14));
  }

  /** Regression: the copy counted as whole, and the later rows were left out as repeats. */
  @Test
  @Tag("extended")
  void equalCountsSayNothingOfATableThatCombinesRows() throws IOException {
    for (String name : List.of("t", "fresh")) {
      a.run(
          "CREATE TABLE "
              + name
              + " (n Int64)"
              + engine()
                  .replace("MergeTree", "ReplacingMergeTree")
                  .replace("ORDER BY n", "ORDER BY n % 2"));
    }
    a.run(send("t", 0, 10), COPY, send("t", 10, 20), "OPTIMIZE TABLE t FINAL");
    a.run("EXCHANGE TABLES t AND fresh");
    assertThat(a.tsv("SELECT count() FROM t")).isEqualTo(a.tsv("SELECT count() FROM fresh"));
    assertThat(position("t")).isEqualTo("unknown 20");
  }

  @Test
  @Tag("extended")
  void deletedRowsDoNotCountWhenACopyIsCompared() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), "DELETE FROM t WHERE n < 2", COPY, "EXCHANGE TABLES t AND fresh");
    assertThat(position("t")).isEqualTo("known 12");
    a.run("TRUNCATE TABLE fresh", COPY, "DELETE FROM fresh WHERE n = 5");
    a.run("SYSTEM DROP PRODUCER 'p' FROM TABLE fresh", "EXCHANGE TABLES t AND fresh");
    assertThat(position("t")).isEqualTo("unknown 12");
  }

  @Test
  @Tag("extended")
  void theTargetOfANullSourceCanBeSwapped() throws IOException {
    tables("t", "fresh");
    nulls("front");
    a.run(view("v", "front", "t"), send("front", 0, 12), COPY, "EXCHANGE TABLES t AND fresh");
    a.run(send("front", 2, 14));
    hasOnce("t", 14);
  }

  @Test
  @Tag("extended")
  void aCopyThatLacksRowsHasAnUnknownPositionUntilTheOperatorStatesIt() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), COPY, send("t", 12, 15), "EXCHANGE TABLES t AND fresh");
    assertThat(position("t")).isEqualTo("unknown 15");
    assertThat(a.engine.table("t").unknownProducers()).containsExactly("p");
    assertThat(a.engine.table("t").producers())
        .containsExactly(new ProducerMark("p", 0, 0, 15, false));
    for (long from : List.of(0L, 12L, 15L)) {
      a.refuses(UNKNOWN, send("t", from, 20));
    }
    a.run("SYSTEM SET PRODUCER 'p' TO 12 IN TABLE t", send("t", 10, 20));
    hasOnce("t", 20);
    assertThat(a.engine.table("t").unknownProducers()).isEmpty();
    assertThat(a.tsv("SELECT value FROM system.events WHERE event = 'CoppiceRepeatedProducerRows'"))
        .isEqualTo("2");
  }

  @Test
  @Tag("extended")
  void aConversionUnderInsertsLetsTheProducerSendWhatTheCopyLacks() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), "ALTER TABLE fresh ATTACH PARTITION ALL FROM t", send("t", 12, 15));
    a.run("EXCHANGE TABLES t AND fresh");
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, send("t", 15, 20));
    a.run(send("t", 12, 20));
    hasOnce("t", 20);
  }

  /** Runs a step in which there is no memory to count rows, unless a certain class does that. */
  private static void withoutCounting(ErrorCode lack, Class<?> spared, IoAction step)
      throws IOException {
    AtomicBoolean refused = new AtomicBoolean();
    Heap.refuseWhen(
        () -> {
          List<StackTraceElement> callers = List.of(new Throwable().getStackTrace());
          if (callers.stream().anyMatch(one -> one.getMethodName().equals("visibleRowCount"))
              && callers.stream().noneMatch(one -> one.getClassName().equals(spared.getName()))) {
            refused.set(true);
            throw new EngineException(lack, "no memory is left");
          }
          return false;
        });
    try {
      step.run();
    } finally {
      Heap.refuseWhen(null);
    }
    assertThat(refused).as("counting has asked for memory").isTrue();
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"MEMORY_LIMIT_EXCEEDED", "CANNOT_ALLOCATE_MEMORY"})
  void deletedRowsAreNotCountedForLackOfMemory(ErrorCode lack) throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), "DELETE FROM t WHERE n = 3", COPY);
    withoutCounting(lack, Void.class, () -> a.refuses(lack, "EXCHANGE TABLES t AND fresh"));
    a.run("EXCHANGE TABLES t AND fresh");
    assertThat(position("t")).isEqualTo("known 12");
  }

  /** Regression: the statement failed after it had attached the rows, so a retry doubled them. */
  @Test
  void anAttachSucceedsIfItsRowsCannotBeCountedAfterwards() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), "DELETE FROM t WHERE n = 3");
    withoutCounting(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        TablePositions.class,
        () -> a.run("ALTER TABLE fresh ATTACH PARTITION ALL FROM t"));
    hasOnce("fresh", 11);
    assertThat(position("fresh")).isEqualTo("unknown 12");
  }

  /** Regression: the table got rows without positions, so it took the producer's rows again. */
  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void anAttachThatLosesItsSessionLeavesThePositionsUnknown(Fault fault) throws IOException {
    tables("t");
    a.run(
        "CREATE TABLE fresh (n Int64) ENGINE = ReplicatedMergeTree('/fresh', 'a') PARTITION BY n % 2 ORDER BY n",
        send("t", 0, 12));
    String attach = "ALTER TABLE fresh ATTACH PARTITION ALL FROM t";
    ensemble.failNext(fault, SimEnsemble.touching("/fresh/log/log-"));
    assertThatThrownBy(() -> a.run(attach)).isInstanceOf(SessionLostException.class);
    a.awaits("SELECT sum(is_readonly) FROM system.replicas", "0");
    a.run("SYSTEM SYNC REPLICA fresh");
    a.refuses(UNKNOWN, send("fresh", 0, 12));
    a.run("TRUNCATE TABLE fresh", attach, send("fresh", 0, 15));
    hasOnce("fresh", 15);
  }

  /** Regression: an ALTER aborted the scan, and the deleted rows then counted. */
  @Test
  @Tag("extended")
  void deletedRowsAreNotCountedDuringAnAlter() throws Exception {
    List<String> columns = IntStream.range(0, 50).mapToObj(i -> "c" + i).toList();
    a.run(
        "CREATE TABLE t (n Int64, %s Int8)".formatted(String.join(" Int8, ", columns)) + engine(),
        "INSERT INTO t (n) SELECT number * 2 FROM numbers(12)",
        "DELETE FROM t WHERE n = 4",
        "SYSTEM STOP MERGES t");
    var reader = a.engine.table("t").storage().reader();
    AtomicBoolean altering = new AtomicBoolean(true);
    FutureTask<Long> counting =
        new FutureTask<>(
            () -> {
              long count;
              do {
                count = reader.visibleRowCount();
              } while (count == 11 && altering.get());
              return count;
            });
    new Thread(counting).start();
    try {
      for (String column : columns) {
        a.run("ALTER TABLE t DROP COLUMN %s SETTINGS alter_sync = 0".formatted(column));
      }
    } finally {
      altering.set(false);
    }
    assertThat(counting.get()).isEqualTo(11);
  }

  private void startOn(FaultyDisk disk) {
    a.close();
    a = new TestReplica("a", EngineConfig.on(disk), keeper.connect(), new InProcessTransport());
  }

  /** Makes the disk fail from the operation after the next commit of the catalog's journal. */
  private static void failAfterCommit(FaultyDisk disk, int firstOperation) {
    List<String> all = disk.operations();
    if (all.subList(firstOperation, all.size()).stream()
        .anyMatch(one -> one.startsWith("replace coppice.journal"))) {
      disk.failFrom(all.size());
    } else {
      disk.runAt(all.size(), () -> failAfterCommit(disk, firstOperation));
    }
  }

  /** Regression: a replicated table got the name, and its positions were taken back. */
  @Test
  void anExchangeThatCannotBeSyncedKeepsThePositions() throws IOException {
    FaultyDisk disk = new FaultyDisk(new SimDisk(1));
    startOn(disk);
    tables("t", "fresh");
    a.run(send("t", 0, 12), COPY);
    int first = disk.operations().size();
    disk.runAt(first + 10L, () -> failAfterCommit(disk, first)); // background work may come first
    a.refuses(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, "EXCHANGE TABLES t AND fresh");
    disk.heal();
    startOn(disk);
    if (replicated) {
      a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, send("t", 0, 14));
    }
    a.run(send("t", replicated ? 12 : 0, 14));
    hasOnce("t", 14);
    // Regression: the other table had no record of the copy, and came back with its old position.
    a.run("TRUNCATE TABLE fresh", COPY, "EXCHANGE TABLES t AND fresh", send("t", 12, 16));
    hasOnce("t", 16);
  }

  /** Regression: the inner table keeps its name, so its positions were taken back. */
  @Test
  void anExchangeOfViewsThatCannotBeSyncedKeepsThePositions() throws IOException {
    FaultyDisk disk = new FaultyDisk(new SimDisk(1));
    startOn(disk);
    nulls("source");
    for (String name : List.of("t", "fresh")) {
      a.run("CREATE MATERIALIZED VIEW " + name + engine() + "AS SELECT n FROM source");
    }
    a.run(send("t", 0, 12), COPY);
    int first = disk.operations().size();
    disk.runAt(first + 10L, () -> failAfterCommit(disk, first));
    a.refuses(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, "EXCHANGE TABLES t AND fresh");
    disk.heal();
    startOn(disk);
    a.run(send("t", 0, 14));
    hasOnce("t", 14);
  }

  @Test
  @Tag("extended")
  void anEmptyTableThatIsSwappedInContinuesAndRefusesARepeat() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), "EXCHANGE TABLES t AND fresh");
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, send("t", 0, 14));
    a.run(send("t", 12, 14), "INSERT INTO t SELECT * FROM fresh");
    hasOnce("t", 14);
  }

  @Test
  @Tag("extended")
  void aTableThatIsCreatedAnewHasNoProducers() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), "CREATE OR REPLACE TABLE t (n Int64)" + engine(), send("t", 0, 5));
    hasOnce("t", 5);
    a.run("DROP TABLE t", "RENAME TABLE fresh TO t", send("t", 0, 3));
    hasOnce("t", 3);
  }

  @Test
  @Tag("extended")
  void swappingBackKeepsAnOldMarkOnlyWithItsRows() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), COPY, "EXCHANGE TABLES t AND fresh", send("t", 12, 20));
    a.run("EXCHANGE TABLES t AND fresh");
    assertThat(position("t")).isEqualTo("known 12");
    a.run(send("t", 12, 25), "TRUNCATE TABLE fresh", COPY, "EXCHANGE TABLES t AND fresh");
    a.run(send("t", 12, 30));
    hasOnce("t", 30);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void anExchangeThatLosesItsSessionKeepsThePositionsWithTheName(Fault fault) throws IOException {
    ClusterDdl.start(a.engine, DdlConfig.of("a", 9000));
    String table =
        " (n Int64) ENGINE = %sMergeTree ORDER BY n".formatted(replicated ? "Replicated" : "");
    a.run(
        "CREATE DATABASE r ENGINE = Replicated('/r', 's', 'a')",
        "CREATE TABLE r.t" + table,
        "CREATE TABLE r.fresh" + table,
        send("r.t", 0, 12),
        "INSERT INTO r.fresh SELECT * FROM r.t");
    ensemble.failNext(fault, SimEnsemble.touching("/r/metadata/"));
    a.run("EXCHANGE TABLES r.t AND r.fresh");
    assertThat(ensemble.waitingHooks()).isZero();
    a.awaits("SELECT count() FROM system.replicas WHERE is_readonly", "0");
    a.run("SYSTEM SYNC DATABASE REPLICA r");
    a.run(send("r.t", 0, 14));
    hasOnce("r.t", 14);
  }

  /** Regression: the other table kept the position, and dropped the rows that it was sent. */
  @Test
  @Tag("extended")
  void aCrashBeforeTheRenameLeavesNoPositionThatDropsRows() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), send("fresh", 0, 12, 100).replace("'p'", "'own'"));
    TableName name = a.engine.table("t").name();
    AbstractMergeTreeStorage fresh = a.engine.table("fresh").storage();
    TablePositions held = TablePositions.caughtUp(a.engine.table("t").storage(), false);
    PositionCopies.giveWithNames(
        Map.of(fresh, held), Map.of(fresh.name(), name), table -> false, a::close);
    start();
    if (replicated) {
      a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, send("fresh", 0, 14));
      a.run("EXCHANGE TABLES t AND fresh", send("t", 0, 14));
      hasOnce("t", 14);
    } else {
      a.run(
          "RENAME TABLE fresh TO other",
          "SYSTEM DROP PRODUCER 'p' FROM TABLE t",
          "EXCHANGE TABLES t AND other");
      restart();
      a.run(send("t", 0, 14));
      hasOnce("t", 26);
    }
  }

  @Test
  void aRefusedRenameLeavesNoMarks() throws IOException {
    tables("t", "fresh");
    a.run(send("t", 0, 12), COPY, "CREATE USER u");
    a.run(
        "CREATE ROW POLICY one ON t USING n > 1 TO u",
        "CREATE ROW POLICY two ON fresh USING n > 2 TO u");
    a.refuses(ErrorCode.HAVE_DEPENDENT_OBJECTS, "EXCHANGE TABLES t AND fresh");
    assertThat(position("fresh")).isEmpty();
  }

  @Test
  @Tag("extended")
  void marksAreCopiedOnRequestUnlessANameIsTaken() throws IOException {
    tables("t", "fresh", "busy");
    String copy = "SYSTEM COPY PRODUCERS FROM TABLE t TO TABLE ";
    a.run(send("t", 0, 12), COPY, copy + "fresh", send("t", 12, 14), send("busy", 0, 3));
    a.run("INSERT INTO fresh VALUES (12), (13)", copy + "fresh", send("fresh", 0, 16));
    hasOnce("fresh", 16);
    a.refuses(ErrorCode.BAD_ARGUMENTS, copy + "busy");
    assertThat(position("busy")).isEqualTo("known 3");
  }

  // RESTORE

  @Test
  @Tag("extended")
  void aRestoreSetsBackATargetThatItsBackupHasNoPartsOf() throws IOException {
    a.run("CREATE DATABASE d");
    tables("d.s", "d.t");
    a.run(view("d.v", "d.s", "d.t") + " WHERE n >= 10", send("d.s", 0, 10));
    a.run("BACKUP DATABASE d TO" + file("b"), send("d.s", 10, 20));
    a.run("TRUNCATE TABLE d.s", "TRUNCATE TABLE d.t", "RESTORE DATABASE d FROM" + file("b"));
    assertThat(position("s")).isEqualTo("known 10");
    a.run(send("d.s", 10, 20));
    hasOnce("d.s", 20);
    hasOnce("d.t", 10);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"t", "t PARTITION 0;t PARTITION 1", "t PARTITIONS 0, 1"})
  void anEmptyTableGetsTheMarksOfItsBackup(String elements) throws IOException {
    tables("t");
    a.run(send("t", 0, 10), "BACKUP TABLE t TO" + file("b"), send("t", 10, 20), "TRUNCATE TABLE t");
    for (String element : elements.split(";", -1)) {
      assertThat(position("t")).isIn("known 20", "unknown 10");
      a.run(
          "RESTORE TABLE "
              + element
              + " FROM"
              + file("b")
              + " SETTINGS allow_non_empty_tables = 1");
    }
    a.run(send("t", 0, 20));
    hasOnce("t", 20);
  }

  /** Regression: the producer counted as new, so it went on without the rows that were gone. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(longs = {0, 100})
  void aProducerThatBeganAfterTheBackupMustSendItsRowsAgain(long first) throws IOException {
    a.run("CREATE DATABASE d");
    tables("d.s", "d.t", "d.u");
    nulls("d.front");
    a.run(view("d.v", "d.s", "d.t"), view("d.w", "d.front", "d.u"));
    a.run("BACKUP DATABASE d TO" + file("b"));
    a.run(send("d.s", first, first + 10), send("d.front", first, first + 10));
    a.run("TRUNCATE TABLE d.s", "TRUNCATE TABLE d.t", "TRUNCATE TABLE d.u");
    a.run("RESTORE DATABASE d FROM" + file("b"), "RESTORE DATABASE d FROM" + file("b"));

    for (String source : List.of("s", "front")) {
      assertThat(position(source)).isEqualTo("known 0");
      a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, send("d." + source, first + 10, first + 20));
      a.run(send("d." + source, first, first + 10), send("d." + source, first + 5, first + 20));
    }

    for (String table : List.of("d.s", "d.t", "d.u")) {
      hasOnce(table, 20);
    }
  }

  /** Regression: masked rows kept the marks, so the rows after the backup were left out. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {0, 1})
  void aTableThatDeleteHasEmptiedGetsTheMarksOfItsBackup(int allowing) throws IOException {
    tables("t");
    a.run(send("t", 0, 10), "BACKUP TABLE t TO" + file("b"), send("t", 10, 20));
    a.run("DELETE FROM t WHERE n >= 0");
    a.run("RESTORE TABLE t FROM" + file("b") + " SETTINGS allow_non_empty_tables = " + allowing);
    a.run(send("t", 10, 20));
    hasOnce("t", 20);
  }

  @Test
  @Tag("extended")
  void someOfThePartitionsGiveAnUnknownPosition() throws IOException {
    tables("t");
    a.run(send("t", 0, 10), "BACKUP TABLE t PARTITION 1 TO" + file("b"), send("t", 10, 20));
    a.run("RESTORE TABLE t AS part FROM" + file("b"));
    a.refuses(UNKNOWN, send("part", 0, 20));
    a.run("ALTER TABLE t DROP PARTITION 1");
    a.run("RESTORE TABLE t FROM" + file("b") + " SETTINGS allow_non_empty_tables = 1");
    assertThat(List.of(position("part"), position("t"))).containsExactly("unknown 10", "known 20");
    a.run("SYSTEM DROP PRODUCER 'p' FROM TABLE part");
    assertThat(a.engine.table("part").unknownProducers()).isEmpty();
  }

  /** Regression: any row made a partition count as restored, so rows sent again were left out. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {1, 3, 5})
  void anInsertDoesNotStandForAPartitionOfTheBackup(int inserted) throws IOException {
    a.run(
        "CREATE TABLE t (n Int64)"
            + engine().replace("n % 2", "n % 3").replace("MergeTree", "ReplacingMergeTree"));
    a.run(send("t", 0, 9), "BACKUP TABLE t TO" + file("b"), "TRUNCATE TABLE t");
    String restore = "RESTORE TABLE t PARTITION %s FROM%s SETTINGS allow_non_empty_tables = 1";
    a.run(restore.formatted(1, file("b")));
    a.run("INSERT INTO t SELECT 300 + number * 3 FROM numbers(%s)".formatted(inserted));
    a.run(restore.formatted(2, file("b")));
    assertThat(position("t")).isEqualTo("unknown 9");

    a.run(restore.formatted(0, file("b")));
    assertThat(position("t")).isEqualTo("known 9");
  }

  @Test
  @Tag("extended")
  void aPositionIsKnownAfterTheLastOfManyPartitions() throws IOException {
    a.run("CREATE TABLE t (n Int64)" + engine().replace("n % 2", "n % 70"));
    a.run(send("t", 0, 70), "BACKUP TABLE t TO" + file("b"), "TRUNCATE TABLE t");
    String restore = "RESTORE TABLE t PARTITIONS %s FROM%s SETTINGS allow_non_empty_tables = 1";
    String most =
        IntStream.range(0, 69).mapToObj(Integer::toString).collect(Collectors.joining(", "));
    a.run(restore.formatted(most, file("b")));
    assertThat(position("t")).isEqualTo("unknown 70");

    a.run(restore.formatted(69, file("b")));

    assertThat(position("t")).isEqualTo("known 70");
    hasOnce("t", 70);
    assertThat(a.engine.table(TableName.of("default", "t")).storage().positions().all().keySet())
        .noneMatch(key -> key.contains("@restored@"));
  }

  /** A backup that meets a pull of the log once stored an unknown position. */
  @RepeatedTest(8)
  @Tag("extended")
  void aBackupThatDoesNotWaitForRowsHasTheirMarks() throws IOException {
    tables("t");
    a.run(
        send("t", 0, 10), "BACKUP TABLE t TO" + file("b") + " SETTINGS coppice_wait_for_rows = 0");
    a.run("RESTORE TABLE t AS u FROM" + file("b"), send("u", 0, 12));
    hasOnce("u", 12);
  }

  @Test
  @Tag("extended")
  void aSourceThatIsRestoredAfterADropDoesNotFillItsTargetTwice() throws IOException {
    tables("s", "t");
    a.run(
        view("v", "s", "t"), send("s", 0, 10), "BACKUP TABLE s TO" + file("b"), send("s", 10, 20));
    a.run("DROP TABLE s SYNC", "RESTORE TABLE s FROM" + file("b"), send("s", 10, 25));
    hasOnce("s", 25);
    hasOnce("t", 25);
  }

  @Test
  void theStatementsOfOperatorsNeedTheirGrants() throws IOException {
    tables("t", "own");
    a.run(
        send("t", 0, 2, 0),
        "CREATE USER tenant",
        "GRANT SELECT, INSERT ON default.t TO tenant",
        "GRANT ALL ON default.own TO tenant",
        "CREATE ROW POLICY few ON t USING n = 0 TO tenant");
    String copy = "SYSTEM COPY PRODUCERS FROM TABLE t TO TABLE own";
    Session tenant = Session.of(a.engine, "tenant", "");

    for (String statement :
        List.of(
            copy,
            "SYSTEM COPY PRODUCERS FROM TABLE own TO TABLE t",
            "SYSTEM COPY PRODUCERS FROM ZKPATH '/t0' TO TABLE own",
            "SYSTEM SET PRODUCER 'p' TO 9 IN TABLE t",
            "SYSTEM ACKNOWLEDGE LOST ROWS own",
            "SYSTEM STOP SHARD INSERTS own")) {
      assertThatThrownBy(() -> tenant.execute(statement).close(), "%s", statement)
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).as(statement).isEqualTo(ErrorCode.ACCESS_DENIED));
    }

    a.run("DROP ROW POLICY few ON t");
    tenant.execute(copy).close();
    assertThat(a.tsv("SELECT next_sequence FROM system.coppice_producers WHERE table = 'own'"))
        .isEqualTo("2");
  }
}
