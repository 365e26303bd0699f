package io.coppice.query.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.ProducerMark;
import io.coppice.engine.Table;
import io.coppice.language.statement.TableName;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Idempotent producers, in plain and in replicated tables. */
@Timeout(120)
class ProducersTest {
  private static final String MARKS =
      "SELECT producer, epoch, first_sequence, next_sequence FROM system.coppice_producers WHERE table = '%s'";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  @TempDir Path directory;
  private boolean replicated;
  private TestReplica a;

  private void open(boolean withReplicas) throws IOException {
    replicated = withReplicas;
    start();
    create("t", "(n Int64) ENGINE = %s PARTITION BY n % 3 ORDER BY n");
  }

  private void start() {
    a =
        new TestReplica(
            "a",
            EngineConfig.at(directory.resolve("a")),
            keeper.connect(),
            new InProcessTransport());
  }

  private void create(String table, String rest) throws IOException {
    String engine = replicated ? "ReplicatedMergeTree('/{database}/{table}', 'a')" : "MergeTree";
    a.run("CREATE TABLE " + table + " " + rest.replace("%s", engine));
  }

  @AfterEach
  void close() {
    a.close();
  }

  private static String as(long epoch, long first) {
    return " SETTINGS coppice_producer = 'p', coppice_producer_epoch = %s, coppice_producer_sequence = %s "
        .formatted(epoch, first);
  }

  private static String insert(String table, long epoch, long from, long to) {
    return "INSERT INTO %s %s SELECT number FROM numbers(%s, %s)"
        .formatted(table, as(epoch, from), from, to - from);
  }

  private List<Long> counts(String insert) throws IOException {
    try (QueryResult result = new Session(a.engine).execute(insert)) {
      InsertResult done = result.inserted().orElseThrow();
      return List.of(done.rows(), done.duplicateRows());
    }
  }

  private void hasEachOnce(String table, long from, long to) throws IOException {
    assertThat(a.tsv("SELECT count(), uniqExact(n), min(n), max(n) + 1 FROM " + table))
        .as(table)
        .isEqualTo("%s\t%<s\t%s\t%s".formatted(to - from, from, to));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheNewRowsOfABatchAreStoredAfterAnyTime(boolean withReplicas) throws IOException {
    open(withReplicas);
    assertThat(counts(insert("t", 0, 10, 20))).containsExactly(10L, 0L);
    assertThat(counts(insert("t", 0, 15, 27))).containsExactly(7L, 5L);
    a.run("OPTIMIZE TABLE t FINAL", "RENAME TABLE t TO u", "RENAME TABLE u TO t");
    a.close();
    start();
    assertThat(counts(insert("t", 0, 10, 25))).containsExactly(0L, 15L);
    hasEachOnce("t", 10, 27);
    assertThat(a.tsv(MARKS.formatted("t"))).isEqualTo("p\t0\t10\t27");
    assertThat(keeper.paths()).noneMatch(path -> path.matches(".*/(blocks|.*_hashes)/.*"));

    a.run("TRUNCATE TABLE t");
    assertThat(counts(insert("t", 0, 10, 27))).containsExactly(0L, 17L);
    a.run("SYSTEM DROP PRODUCER 'p' FROM TABLE t", insert("t", 0, 0, 3));
    hasEachOnce("t", 0, 3);
    a.refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP PRODUCER 'q' FROM TABLE t");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void gapsZombiesAndWrongSettingsAreRefusedAndChangeNothing(boolean withReplicas)
      throws IOException {
    open(withReplicas);
    a.run(insert("t", 1, 10, 20));
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, insert("t", 1, 21, 30));
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, insert("t", 1, 9, 30));
    a.refuses(ErrorCode.INVALID_TRANSACTION, insert("t", 0, 20, 30));
    a.run(insert("t", 2, 0, 0));
    a.refuses(ErrorCode.INVALID_TRANSACTION, insert("t", 1, 20, 30));
    a.refuses(ErrorCode.INVALID_TRANSACTION, insert("t", 1, 10, 20));
    for (String settings :
        List.of(
            "SETTINGS coppice_producer = 'p'",
            "SETTINGS coppice_producer_sequence = 20",
            as(2, 20) + ", insert_deduplication_token = 'x'",
            as(2, 20) + ", input_format_allow_errors_num = 1",
            as(2, 20) + ", coppice_producer_sequence_column = 'missing'",
            as(2, 20) + ", coppice_producer_sequence_column = 'n'",
            as(2, 20).replace("'p'", "'" + "x".repeat(201) + "'"),
            as(2, Long.MAX_VALUE))) {
      a.refuses(ErrorCode.BAD_ARGUMENTS, "INSERT INTO t " + settings + " VALUES (30), (29)");
    }
    hasEachOnce("t", 10, 20);
    assertThat(a.engine.table("t").openProducer("p")).isEqualTo(new ProducerMark("p", 3, 10, 20));
    assertThat(a.engine.table("t").openProducer("a/b@ü \n"))
        .isEqualTo(new ProducerMark("a/b@ü \n", 1, 0, 0));
    assertThat(a.engine.table("t").producers())
        .map(ProducerMark::producer)
        .containsExactly("a/b@ü \n", "p");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aColumnNumbersRowsWithGaps(boolean withReplicas) throws IOException {
    open(withReplicas);
    a.run("ALTER TABLE t ADD COLUMN at UInt32 EPHEMERAL");
    String insert =
        "INSERT INTO t (n, at) %s, coppice_producer_sequence_column = 'at', async_insert = 1 VALUES %s";
    a.run(insert.formatted(as(0, 0), "(0, 5), (1, 9)"));
    assertThat(counts(insert.formatted(as(0, 6), "(1, 9), (2, 10), (3, 4000000000)")))
        .containsExactly(2L, 1L);
    hasEachOnce("t", 0, 4);
    assertThat(a.tsv(MARKS.formatted("t"))).isEqualTo("p\t0\t0\t4000000001");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aLargeOverlappingInsertIsCutWhileItArrives(boolean withReplicas) throws IOException {
    open(withReplicas);
    a.run(insert("t", 0, 0, 1_100_001));
    assertThat(counts(insert("t", 0, 7, 2_500_000))).containsExactly(1_399_999L, 1_099_994L);
    hasEachOnce("t", 0, 2_500_000);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void viewsGetEachRowOnceWhenARetryIsBatchedAnew(boolean withReplicas) throws IOException {
    open(withReplicas);
    create("early", "(n Int64) ENGINE = %s ORDER BY n");
    a.run(
        "CREATE TABLE late (n Int64) ENGINE = MergeTree ORDER BY n",
        "CREATE MATERIALIZED VIEW first TO early AS SELECT n FROM t",
        "CREATE MATERIALIZED VIEW second TO late AS SELECT n FROM early",
        insert("t", 0, 0, 5));
    String marks = a.tsv(MARKS.formatted("t"));
    // The source is set back, as if it had failed after its targets committed.
    a.run("BACKUP TABLE t TO File('" + directory + "/old')", insert("t", 0, 5, 12));
    a.run("TRUNCATE TABLE t", "RESTORE TABLE t FROM File('" + directory + "/old')");
    assertThat(a.tsv(MARKS.formatted("t"))).isEqualTo(marks);
    a.run(insert("t", 0, 3, 8), insert("t", 0, 8, 20));
    for (String table : List.of("t", "early", "late")) {
      hasEachOnce(table, 0, 20);
    }

    a.run("DROP TABLE t SYNC", "TRUNCATE TABLE late");
    create("t", "(n Int64) ENGINE = %s ORDER BY n");
    a.run(insert("t", 0, 0, 4));
    hasEachOnce("late", 0, 4);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aRestoreIntoAnEmptyTableSetsBackAProducerThatItsBackupLacks(boolean withReplicas)
      throws IOException {
    open(withReplicas);
    String file = "File('" + directory + "/old')";
    a.run("INSERT INTO t VALUES (0)", "BACKUP TABLE t TO " + file, insert("t", 3, 1, 5));
    a.run("TRUNCATE TABLE t", "RESTORE TABLE t FROM " + file);
    assertThat(a.tsv(MARKS.formatted("t"))).isEqualTo("p\t3\t0\t0");
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, insert("t", 3, 5, 7));
    a.run(insert("t", 3, 0, 0));
    a.refuses(ErrorCode.ARGUMENT_OUT_OF_BOUND, insert("t", 3, 2, 7));
    a.run(insert("t", 3, 1, 5));
    hasEachOnce("t", 0, 5);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void theTargetsOfANullTableKeepTheirMarksWhenViewsGetOtherNames(boolean withReplicas)
      throws IOException {
    open(withReplicas);
    a.run("CREATE DATABASE d", "CREATE TABLE d.front (n Int64) ENGINE = Null");
    create("d.t", "(n Int64) ENGINE = %s ORDER BY n");
    String file = "File('" + directory + "/d')";
    a.run(
        "CREATE MATERIALIZED VIEW d.even TO d.t AS SELECT n FROM d.front WHERE n % 2 = 0",
        "CREATE MATERIALIZED VIEW d.odd TO d.t AS SELECT n FROM d.front WHERE n % 2 = 1",
        insert("d.front", 0, 0, 4),
        "RENAME TABLE d.odd TO d.uneven",
        insert("d.front", 0, 1, 6),
        "BACKUP DATABASE d TO " + file,
        "RESTORE DATABASE d AS e FROM " + file);
    assertThat(a.tsv(MARKS.formatted("front"))).isEqualTo("p\t0\t0\t6\np\t0\t0\t6");
    a.run(insert("e.front", 0, 2, 9), insert("e.front", 0, 8, 10));
    hasEachOnce("d.t", 0, 6);
    hasEachOnce("e.t", 0, 10);

    a.run(
        "CREATE TABLE other (n Int64) ENGINE = Null",
        "CREATE MATERIALIZED VIEW more TO d.t AS SELECT n + 6 AS n FROM other",
        insert("other", 0, 0, 2),
        "SYSTEM DROP PRODUCER 'p' FROM TABLE e.front");
    hasEachOnce("d.t", 0, 8);
    assertThat(a.engine.storage(TableName.of("e", "front")).producers()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT n FROM t",
        "CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY n AS SELECT n FROM t WHERE n IN (SELECT n FROM w); CREATE OR REPLACE VIEW w AS SELECT n FROM t",
        "DROP TABLE t; CREATE TABLE t (n Int64) ENGINE = Null"
      })
  void routesThatCannotKeepThePromiseAreRefused(String script) throws IOException {
    open(false);
    a.run("CREATE VIEW w AS SELECT 1 AS n");
    a.run(script.split("; "));
    a.refuses(ErrorCode.NOT_IMPLEMENTED, insert("t", 0, 0, 5));
    a.refuses(ErrorCode.NOT_IMPLEMENTED, insert("FUNCTION null('n Int64')", 0, 0, 5));
    assertThat(a.tsv("SELECT count() FROM t")).isEqualTo("0");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void anAppenderResumesAtTheMarkAndStopsWhenItIsFenced(boolean withReplicas) throws IOException {
    open(withReplicas);
    Table table = a.engine.table("t");
    AppenderSettings small = AppenderSettings.DEFAULT.withBatchRows(7);
    Appender zombie = table.appender(small.withSequence(table.openProducer("p").resume()));
    IntStream.range(0, 20).forEach(zombie::append);
    zombie.flush();
    ProducerMark mark = table.openProducer("p");
    assertThat(mark.nextSequence()).isEqualTo(20);
    zombie.append(-1);
    assertThatThrownBy(zombie::close).hasMessageContaining("fenced");
    try (Appender again = table.appender(small.withSequence(mark.resume().withFirst(10)))) {
      IntStream.range(10, 50).forEach(again::append);
    }
    hasEachOnce("t", 0, 50);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void racingWritersAndBackupsAgreeOnTheMark(boolean withReplicas) throws IOException {
    open(withReplicas);
    AtomicBoolean enough = new AtomicBoolean();
    a.run(insert("t", 0, 0, 1));
    List<CompletableFuture<Void>> writers =
        IntStream.of(2, 3)
            .mapToObj(
                size ->
                    CompletableFuture.runAsync(
                        () -> write(size, enough), work -> new Thread(work).start()))
            .toList();
    try {
      for (int i = 0; i < 4; i++) {
        String file = "File('" + directory + "/" + i + "')";
        a.run("BACKUP TABLE t TO " + file, "RESTORE TABLE t AS r" + i + " FROM " + file);
        hasEachOnce("r" + i, 0, a.engine.table("r" + i).producers().get(0).nextSequence());
      }
    } finally {
      enough.set(true);
      writers.forEach(CompletableFuture::join);
    }
    hasEachOnce("t", 0, a.engine.table("t").producers().get(0).nextSequence());
  }

  private void write(int size, AtomicBoolean enough) {
    try {
      for (long next = 0; !enough.get(); next += size) {
        counts(insert("t", 0, next, next + size));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
