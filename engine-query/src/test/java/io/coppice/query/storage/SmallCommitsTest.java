package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.redo.RedoRecords;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.Split;
import io.coppice.engine.scan.TableScan;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements that commit through the redo log. Nothing runs in the background. */
@Timeout(120)
class SmallCommitsTest {
  private static final String STANDARD = "SET standard_sql = 1; ";

  private static final Logger LOG = Logger.getLogger("io.coppice");

  private final SimTime time = new SimTime(1_700_000_000_000L);
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private SimDisk files = new SimDisk(1);
  private FaultyDisk disk = new FaultyDisk(files);
  private Engine engine = open(EngineConfig.on(disk));

  @BeforeAll
  static void silence() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void logAgain() {
    LOG.setLevel(null);
  }

  @AfterEach
  void close() {
    released.complete(null);
    engine.close();
  }

  private Engine open(EngineConfig config) {
    return Engine.open(config.withTime(time).withThreads(1).withBackgroundThreads(0));
  }

  /** Returns the result of the last statement. */
  private static String sql(Engine engine, String script) {
    Session session = new Session(engine);
    try {
      String result = "";
      for (String statement : script.split("; ", -1)) {
        result = Texts.tsv(session, engine.allocator(), statement);
      }
      return result;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      session.end();
    }
  }

  private String sql(String script) {
    return sql(engine, script);
  }

  /** Makes tables with the row (0, 0). Those whose names begin with "unique" check their keys. */
  private void create(String... tables) {
    for (String table : tables) {
      sql(
          table.startsWith("unique")
              ? STANDARD + "CREATE TABLE " + table + " (k INT PRIMARY KEY, v INT NOT NULL)"
              : "CREATE TABLE " + table + " (k Int32, v Int32) ORDER BY k");
      sql("INSERT INTO " + table + " VALUES (0, 0), (-1, 0)");
      // The first change of rows after a start also writes a file for spools.
      sql(STANDARD + "DELETE FROM " + table + " WHERE k = -1");
    }
    engine.table(tables[0]).storage().state().resources().housekeeping().close();
  }

  /** Commits so often that the last of the keys 1 to 30 are only in the log. */
  private void makeBusy(String table) {
    for (int k = 1; k <= 30; k++) {
      sql("INSERT INTO %s VALUES (%s, 1)".formatted(table, k));
    }
  }

  private String store(String table) {
    return Layout.store(engine.table(table).storage().uuid());
  }

  private void restartOn(SimDisk found) {
    engine.close();
    files = found;
    disk = new FaultyDisk(files);
    engine = open(EngineConfig.on(disk));
  }

  private List<String> syncsSince(long first) {
    return disk.operations().stream().skip(first).filter(one -> one.startsWith("sync")).toList();
  }

  /** A full heap can end a step with any unchecked exception, also behind the log's sync. */
  @Test
  @Tag("extended")
  void anUncheckedFailureOfTheLogTellsTheOutcomeOfACommit() throws IOException {
    String total = "SELECT (SELECT sum(v) FROM a) + (SELECT sum(v) FROM b)";
    for (int step = 0; ; step += 3) {
      restartOn(new SimDisk(1));
      create("a", "b");
      Session session = new Session(engine);
      session.update("BEGIN");
      session.update("UPDATE a SET v = 1 WHERE k = 0");
      session.update("INSERT INTO b VALUES (1, 1)");
      long at = disk.operationCount() + step;
      disk.runAt(
          at,
          () -> {
            if (StackWalker.getInstance()
                .walk(
                    all -> all.anyMatch(one -> one.getClassName().equals(Redo.class.getName())))) {
              throw new IllegalArgumentException("Self-suppression not permitted");
            }
          });
      Throwable failure = catchThrowable(() -> session.update("COMMIT"));
      if (disk.operationCount() < at) {
        return;
      }
      disk.runAt(Long.MAX_VALUE, () -> {});
      restartOn(files.reboot());
      assertThat(sql(total).strip()).as("step %s", step).isEqualTo(failure == null ? "2" : "0");
    }
  }

  // Syncs

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO a VALUES (1, 1)",
        "INSERT INTO unique_a VALUES (1, 1)",
        "UPDATE a SET v = 1 WHERE k = 0",
        "DELETE FROM unique_a WHERE k = 0",
        "BEGIN; UPDATE a SET v = 1 WHERE k = 0; INSERT INTO unique_a VALUES (1, 1); COMMIT"
      })
  void aSmallCommitTakesOneSync(String script) {
    create("a", "unique_a");
    String rows = "SELECT (SELECT sum(v + 1) FROM a) + (SELECT sum(v + 1) FROM unique_a)";
    long first = disk.operationCount();

    sql(STANDARD + script);

    assertThat(syncsSince(first)).singleElement().asString().startsWith("sync coppice_redo/");
    String committed = sql(rows);
    restartOn(files.reboot());
    assertThat(sql(rows)).isEqualTo(committed).isNotEqualTo("2");
  }

  /** Starts a script, and returns when it waits in a method. */
  private CompletableFuture<String> waitingIn(String method, String script) {
    CompletableFuture<String> result = new CompletableFuture<>();
    Thread thread = new Thread(() -> result.completeAsync(() -> sql(script), Runnable::run));
    thread.start();
    while (thread.getState() != Thread.State.WAITING
        || Arrays.stream(thread.getStackTrace())
            .noneMatch(one -> (one.getClassName() + "." + one.getMethodName()).endsWith(method))) {
      assertThat(result).as(script).isNotDone();
      LockSupport.parkNanos(1_000_000);
    }
    return result;
  }

  /** Starts a script, whose sync waits until it is {@link #released}. */
  private CompletableFuture<String> heldInItsSync(String script, boolean fails) {
    AtomicBoolean first = new AtomicBoolean(true);
    disk.beforeEach(
        operation -> {
          if (operation.startsWith("sync") && first.getAndSet(false)) {
            released.join();
            if (fails) {
              disk.failAt(disk.operationCount());
            }
          }
        });
    return waitingIn("FaultyDisk.operation", script);
  }

  @Test
  void theCommitsThatArriveDuringASyncShareTheNext() {
    create("a", "b", "c", "d", "unique_a", "unique_b");
    long first = disk.operationCount();
    List<CompletableFuture<String>> commits = new ArrayList<>();
    commits.add(heldInItsSync("INSERT INTO unique_a VALUES (1, 1)", false));
    for (String script :
        List.of(
            "INSERT INTO a VALUES (1, 1)",
            "INSERT INTO unique_a VALUES (2, 1)",
            "INSERT INTO unique_a VALUES (3, 1)",
            "UPDATE b SET v = 1 WHERE k = 0",
            "BEGIN; INSERT INTO c VALUES (1, 1); UPDATE d SET v = 1 WHERE k = 0; COMMIT",
            "BEGIN; INSERT INTO unique_b VALUES (1, 1); COMMIT")) {
      commits.add(waitingIn("RedoLog.flush", STANDARD + script));
    }

    released.complete(null);
    commits.forEach(CompletableFuture::join);

    assertThat(syncsSince(first)).hasSize(2);
    restartOn(files.reboot());
    assertThat(sql("SELECT sum(v) FROM merge('default', '.')")).isEqualTo("8");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInsertWaitsForTheCommitThatHasItsKey(boolean thatFails) {
    create("unique_a");
    CompletableFuture<String> first =
        heldInItsSync("INSERT INTO unique_a VALUES (1, 1)", thatFails);
    CompletableFuture<String> second =
        waitingIn("KeyReservations.check", "INSERT INTO unique_a VALUES (1, 2)");

    released.complete(null);

    (thatFails ? second : first).join();
    assertThatThrownBy((thatFails ? first : second)::join)
        .hasMessageContaining(thatFails ? "injected failure" : "two rows with the primary key");
    restartOn(files.reboot());
    assertThat(sql("SELECT v FROM unique_a WHERE k = 1")).isEqualTo(thatFails ? "2" : "1");
  }

  // Other readers

  private long sumOfSplits(TableScan scan) throws IOException {
    long sum = 0;
    try (ScanPlan plan = scan.select("v").plan()) {
      for (Split split : plan.splits()) {
        try (BatchStream batches = Split.fromBytes(split.toBytes()).open(engine.allocator())) {
          while (batches.next()) {
            for (int row = 0; row < batches.batch().getRowCount(); row++) {
              sum += (Integer) batches.batch().getVector(0).getObject(row);
            }
          }
        }
      }
    }
    return sum;
  }

  @Test
  @Tag("extended")
  void otherReadersSeeThePartsAndPatchesThatAreOnlyInTheLog(@TempDir Path directory)
      throws IOException {
    Path data = directory.resolve("data");
    engine.close();
    engine = open(EngineConfig.at(data));
    create("a");
    makeBusy("a");
    sql(STANDARD + "UPDATE a SET v = 100 WHERE k IN (1, 30); DELETE FROM a WHERE k IN (2, 29)");
    assertThat(data.resolve(store("a")).toFile().list())
        .noneMatch(name -> name.matches(".*all_3[0-9]_.*"));

    assertThat(sumOfSplits(engine.table("a").newScan())).isEqualTo(226);
    assertThat(sumOfSplits(ScanCatalog.ofDirectory(data).newScan("default", "a"))).isEqualTo(226);
    assertThat(sumOfSplits(ScanCatalog.ofDirectoryWithoutLease(data).newScan("default", "a")))
        .isEqualTo(226);
    String backup = "File('%s')".formatted(directory.resolve("backup"));
    try (Engine reader = open(EngineConfig.at(data).withReadOnly(true))) {
      assertThat(sql(reader, "SELECT sum(v) FROM a")).isEqualTo("226");
      assertThat(sumOfSplits(reader.table("a").newScan())).isEqualTo(226);
      sql(reader, "BACKUP TABLE a TO " + backup);
    }
    assertThat(sql("RESTORE TABLE a AS b FROM " + backup + "; SELECT sum(v) FROM b"))
        .isEqualTo("226");
  }

  /** The part stays for its lifetime, but the writer deletes the patch at once. */
  @Test
  void aReadOnlyEngineKeepsThePatchesOfItsParts() throws IOException {
    create("a");
    sql(STANDARD + "UPDATE a SET v = 1 WHERE k = 0");
    time.advance(Duration.ofSeconds(5));
    engine.table("a").storage().state().resources().redo().checkpoint();
    try (Engine reader = open(EngineConfig.on(files).withReadOnly(true))) {
      sql("OPTIMIZE TABLE a FINAL");
      engine.table("a").storage().clean();
      engine.table("a").storage().clean();
      assertThat(files.list(store("a"))).noneMatch(one -> one.name().startsWith("patch"));
      assertThat(sql(reader, "SELECT sum(v) FROM a")).isEqualTo("1");
    }
  }

  @Test
  void aLargePatchStaysForALifetimeThatIsSet() throws IOException {
    sql("CREATE TABLE a (k Int32, s String) ORDER BY k SETTINGS old_parts_lifetime = 60");
    sql("INSERT INTO a SELECT number, '' FROM numbers(100)");
    sql(STANDARD + "UPDATE a SET s = randomString(600000) WHERE k < 2");
    String query = "SELECT sum(length(s)) FROM a";
    try (Engine early = open(EngineConfig.on(files).withReadOnly(true));
        Engine late = open(EngineConfig.on(files).withReadOnly(true))) {
      sql("OPTIMIZE TABLE a FINAL; ALTER TABLE a DROP COLUMN s");
      time.advance(Duration.ofSeconds(5));
      engine.table("a").storage().clean();
      assertThat(sql(early, query)).isEqualTo("1200000");

      time.advance(Duration.ofMinutes(1));
      engine.table("a").storage().clean();
      assertThat(files.list(store("a"))).noneMatch(one -> one.name().startsWith("patch"));
      assertThatThrownBy(() -> sql(late, query)).hasMessageContaining("open the directory again");
    }
  }

  @Test
  void aDetachedTableHasAllItsFiles() throws IOException {
    create("a");
    makeBusy("a");
    String last = store("a") + "/all_30_30_0";
    assertThat(files.exists(last)).isFalse();
    sql("DETACH TABLE a");
    assertThat(files.exists(last)).isTrue();
  }

  // Faults

  @Test
  void aPartThatOutgrowsItsEstimateLeavesTheMemory() throws IOException {
    sql("CREATE TABLE a (k Int32, s String) ORDER BY tuple()");
    sql("INSERT INTO a SELECT 1, '' FROM numbers(3000)");
    sql("INSERT INTO a VALUES (1, '')");
    sql("ALTER TABLE a ADD COLUMN big String DEFAULT randomString(1000); OPTIMIZE TABLE a FINAL");
    sql("CREATE TABLE b (k Int32, s String) ORDER BY tuple()");
    sql("INSERT INTO b SELECT 1, '' FROM numbers(3000)");
    sql(STANDARD + "BEGIN; UPDATE b SET s = randomString(1000) WHERE k = 1; COMMIT");

    assertThat(RedoRecords.read(files).directories().values())
        .allSatisfy(part -> assertThat(part.files().bytes().length).isLessThan(1 << 20));
    restartOn(files.reboot());
    assertThat(sql("SELECT sum(length(big)) FROM a")).isEqualTo("3001000");
    assertThat(sql("SELECT sum(length(s)) FROM b")).isEqualTo("3000000");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a full disk", "stopped merges", "no memory", "a dead disk"})
  void anEngineClosesAlthoughItCannotWriteItsPatchesIntoTheirParts(String cause) {
    create("a");
    sql(STANDARD + "UPDATE a SET v = 1 WHERE k = 0");
    switch (cause) {
      case "a full disk" -> files.fill();
      case "stopped merges" -> sql("SYSTEM STOP MERGES a");
      case "no memory" -> engine.table("a").storage().state().backgroundAllocator().setLimit(0);
      default -> disk.failFrom(0);
    }

    engine.close();

    assertThatThrownBy(() -> engine.table("a")).hasMessageContaining("closed");
    restartOn(files.reboot().withCapacity(1 << 30));
    assertThat(sql("SELECT v FROM a")).isEqualTo("1");
  }

  @Test
  void theIdsOfACommitInDoubtStayWhileAStartMayFindItsParts() {
    create("a");
    sql("ALTER TABLE a MODIFY SETTING non_replicated_deduplication_window = 9");
    sql("INSERT INTO a VALUES (1, 0)");
    AtomicBoolean first = new AtomicBoolean(true);
    disk.beforeEach(
        operation -> {
          if (operation.startsWith("sync coppice_redo") && first.getAndSet(false)) {
            disk.failAt(disk.operationCount()).failRenamesFrom(0);
          }
        });
    String insert = "INSERT INTO a VALUES (2, 1)";
    assertThatThrownBy(() -> sql(insert))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_STATUS_OF_INSERT));
    assertThatThrownBy(() -> sql(insert)).hasMessageContaining("injected failure");

    restartOn(files.reopen());

    assertThat(sql(insert + "; SELECT sum(v) FROM a")).isEqualTo("1");
  }

  // A full disk

  /** The log has more than the reserve of the disk. */
  private void fillTheDisk() throws IOException {
    files.withCapacity(32 << 20);
    engine.table("a").storage().state().resources().space().check();
    sql("CREATE TABLE t (s String) ORDER BY tuple()");
    sql("INSERT INTO t SELECT randomString(1000) FROM numbers(6000)");
    for (int i = 0; i < 20; i++) {
      sql("INSERT INTO t VALUES ('')");
    }
    for (int i = 0; i < 12; i++) {
      sql("INSERT INTO t SELECT randomString(1000) FROM numbers(200)");
    }
    try (WritableFile file = files.create("filler")) {
      file.write(ByteBuffer.allocate((int) files.freeBytes()));
      file.sync();
    }
    files.syncDirectory("");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {"DROP TABLE t SYNC", "TRUNCATE TABLE t", "ALTER TABLE t DROP PART 'all_1_1_0'"})
  void statementsFreeAFullDisk(String statement) throws IOException {
    for (String before : List.of("nothing", "insert", "kill")) {
      restartOn(new SimDisk(1));
      create("a");
      fillTheDisk();
      if (before.equals("insert")) {
        assertThatThrownBy(() -> sql("INSERT INTO a VALUES (1, 1)")).hasMessageContaining("space");
      } else if (before.equals("kill")) {
        restartOn(files.reopen().withCapacity(32 << 20));
      }
      sql(statement);
      assertThat(files.freeBytes()).as("after a " + before).isGreaterThan(1 << 20);
      sql("INSERT INTO a VALUES (1, 1)");
    }
  }

  /** Only a new log ends the doubt, and the reserve has no room for a large one. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {"DROP TABLE t SYNC", "TRUNCATE TABLE t", "ALTER TABLE t DROP PARTITION tuple()"})
  void statementsFreeADiskThatASyncOfTheLogHasFoundFull(String statement) throws IOException {
    for (boolean largeLog : List.of(false, true)) {
      restartOn(new SimDisk(1));
      create("a");
      fillTheDisk();
      files.withCapacity(64 << 20);
      if (!largeLog) {
        time.advance(Duration.ofSeconds(5));
        engine.table("a").storage().state().resources().redo().checkpoint();
      }
      AtomicBoolean first = new AtomicBoolean(true);
      disk.beforeEach(
          operation -> {
            if (operation.startsWith("sync coppice_redo") && first.getAndSet(false)) {
              files.fill();
              disk.failAt(disk.operationCount());
            }
          });
      assertThatThrownBy(() -> sql("INSERT INTO a VALUES (1, 1)"))
          .hasMessageContaining("being undone");
      if (largeLog) {
        assertThatThrownBy(() -> sql(statement)).hasMessageContaining("space");
        engine.close();
        SimDisk found = files.reopen();
        found.fill();
        restartOn(found);
      }
      sql(statement);
      assertThat(files.freeBytes()).isGreaterThan(1 << 20);
      sql("INSERT INTO a VALUES (2, 1)");
    }
  }

  @Test
  @Tag("extended")
  void replacedPartsAreDeletedFromAFullDisk() throws IOException {
    create("a");
    fillTheDisk();
    files.withCapacity(64 << 20);
    sql("OPTIMIZE TABLE t FINAL");
    for (int i = 0; i < 12; i++) {
      sql("INSERT INTO t SELECT randomString(1000) FROM numbers(200)");
    }
    files.fill();
    time.advance(Duration.ofHours(1));

    engine.table("t").storage().clean();
    engine.table("t").storage().clean();

    assertThat(files.freeBytes()).isGreaterThan(1 << 20);
    restartOn(files.reboot().withCapacity(64 << 20));
    assertThat(sql("SELECT count() FROM t")).isEqualTo("10820");
  }
}
