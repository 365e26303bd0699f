package io.coppice.engine.insert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.CrashStory;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineTest;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.write.SyncedFiles;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Concurrent inserts share syncs, of the log or of a directory, and still survive power cuts. */
@Tag("sweep")
class ConcurrentInsertCrashTest {
  private static final long SEED = Seeds.seed();
  private static final String CREATE = "CREATE TABLE t (a Int64) ENGINE = MergeTree ORDER BY a";
  private static final int THREADS = 4;
  private static final int INSERTS = 4;

  /** Fewer than the operations of one thread's inserts. */
  private static final int OPERATIONS_PER_THREAD = 20 * INSERTS;

  private static final Logger LOG = Logger.getLogger("io.coppice");

  private enum Fault {
    NONE,
    TABLE_DIRECTORY_NOT_SYNCED,
    FILE_NOT_SYNCED,
    LOG_NOT_SYNCED,
    GROUP_NOT_SYNCED
  }

  @BeforeAll
  static void beQuiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(null);
  }

  private static Engine open(Disk disk) {
    return Engine.open(EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void acknowledgedRowsOfConcurrentInsertsSurviveAPowerCut(boolean logged) throws IOException {
    sweep(Fault.NONE, Seeds.count(Sweep.size(15, 100)), false, logged);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("extended")
  void acknowledgedRowsOfGroupedInsertsSurviveAPowerCut(boolean logged) throws IOException {
    assertThat(sweep(Fault.NONE, Seeds.count(Sweep.size(15, 100)), true, logged))
        .as("parts of groups")
        .isPositive();
    Fault fault = logged ? Fault.LOG_NOT_SYNCED : Fault.GROUP_NOT_SYNCED;
    assertThatThrownBy(() -> sweep(fault, 200, true, logged))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("acknowledged rows");
  }

  @Test
  void aMissingSyncIsCaught() {
    for (Fault fault :
        List.of(Fault.TABLE_DIRECTORY_NOT_SYNCED, Fault.FILE_NOT_SYNCED, Fault.LOG_NOT_SYNCED)) {
      assertThatThrownBy(() -> sweep(fault, 200, false, fault == Fault.LOG_NOT_SYNCED))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("acknowledged rows");
    }
  }

  @Test
  void overlappingInsertsSurviveAPowerCutAtEveryOperation() throws IOException {
    CrashStory story = new CrashStory("overlapping inserts").create(CREATE);
    for (long value : new long[] {1, 2, 3}) {
      story.then(engine -> insertBesideAnother(engine, value));
    }
    story
        .alter("ALTER TABLE t DROP PART 'all_1_1_0'")
        .then(engine -> insertBesideAnother(engine, 4))
        .alter("ALTER TABLE t ADD COLUMN b Int64 DEFAULT 7")
        .then(engine -> insertBesideAnother(engine, 5))
        .optimize("t", OptimizeOptions.FINAL)
        .cut(new CrashStory.Cuts(Sweep.size(23, 1), 0));
  }

  @Test
  void aSmallInsertSyncsOnlyTheLog() throws IOException {
    FaultyDisk disk = new FaultyDisk(new SimDisk(SEED));
    try (Engine engine = open(disk)) {
      engine.createTable(CREATE);
      insertBesideAnother(engine, 1);
      int before = disk.operations().size();
      insertBesideAnother(engine, 2);
      assertThat(disk.operations().stream().skip(before))
          .filteredOn(operation -> operation.startsWith("sync"))
          .singleElement()
          .asString()
          .contains("coppice_redo/");
    }
  }

  @Test
  void aDamagedFileOfOnePartReachesNoLaterPart(@TempDir Path path) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(path).withBackgroundThreads(0))) {
      Table table = engine.createTable(CREATE);
      insertBesideAnother(engine, 1);
      Files.writeString(Path.of(table.directory().describe("all_1_1_0/columns.txt")), "damaged");
      insertBesideAnother(engine, 2);
      assertThat(Path.of(table.directory().describe("all_2_2_0/columns.txt")))
          .content()
          .contains("Int64");
      assertThat(EngineTest.read(table, engine.allocator(), "a")).containsExactly(1L, 2L);
    }
  }

  private static void insertBesideAnother(Engine engine, long value) throws IOException {
    try (TableInsert other = engine.table("t").insert()) {
      EngineTest.insert(engine.table("t"), engine.allocator(), value);
    }
  }

  /**
   * @param grouping whether inserts form groups, for which merges must be allowed
   * @param logged whether the parts commit through the redo log, or as large ones do
   * @return how many parts of groups were found after the cuts
   */
  private static long sweep(Fault fault, int cuts, boolean grouping, boolean logged)
      throws IOException {
    int inserters = grouping ? 2 * THREADS : THREADS;
    long groups = 0;
    Random random = new Random(fault == Fault.NONE ? SEED : Seeds.FIXED);
    ExecutorService threads = Executors.newFixedThreadPool(inserters);
    try (SmallThresholds parts = SmallThresholds.logging(logged)) {
      for (int cut = 0; cut < cuts; cut++) {
        SimDisk disk = new SimDisk(random.nextLong());
        Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
        try (Engine engine = open(disk)) {
          engine.createTable(CREATE + " SETTINGS min_parts_to_merge_at_once = 50");
        }
        // With several threads, the files of a part are synced side by side.
        EngineConfig config = EngineConfig.on(with(fault, disk)).withThreads(1 + cut % 2);
        try (Engine engine = Engine.open(config.withBackgroundThreads(grouping ? 1 : 0))) {
          disk.crashAt(disk.operations() + random.nextInt(THREADS * OPERATIONS_PER_THREAD));
          List<CompletableFuture<Void>> all = new ArrayList<>();
          for (long thread = 0; thread < inserters; thread++) {
            long first = thread * INSERTS;
            all.add(
                CompletableFuture.runAsync(
                    () -> insertUntilCut(engine, disk, first, acknowledged), threads));
          }
          all.forEach(CompletableFuture::join);
        }
        try (Engine engine = open(disk.reboot())) {
          List<Long> rows = EngineTest.read(engine.table("t"), engine.allocator(), "a");
          assertThat(rows).as("acknowledged rows, cut %d", cut).doesNotHaveDuplicates();
          assertThat(acknowledged).as("acknowledged rows, cut %d", cut).isSubsetOf(rows);
          groups += engine.table("t").parts().stream().filter(p -> p.name().level() > 0).count();
          if (fault == Fault.NONE) {
            assertThat(engine.table("t").loadReport().broken()).isEmpty();
          }
        }
      }
    } finally {
      threads.shutdown();
    }
    return groups;
  }

  private static void insertUntilCut(Engine engine, SimDisk disk, long first, Set<Long> done) {
    try {
      for (long value = first; value < first + INSERTS; value++) {
        insertBesideAnother(engine, value);
        done.add(value);
      }
    } catch (IOException | EngineException e) {
      assertThat(disk.crashed()).as("%s", e).isTrue();
    }
  }

  /** The disk with a planted fault. Other threads get their turn after each sync of a directory. */
  private static Disk with(Fault fault, Disk disk) {
    AtomicBoolean groupRenamed = new AtomicBoolean();
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              String path = arguments == null ? "" : String.valueOf(arguments[0]);
              if (method.getName().equals("within")) {
                return new SubDisk((Disk) proxy, path);
              }
              if (method.getName().equals("rename")) {
                groupRenamed.set(arguments[1].toString().matches(".*/all_\\d+_\\d+_1"));
              }
              if (method.getName().equals("syncDirectory")) {
                boolean skipped =
                    fault == Fault.TABLE_DIRECTORY_NOT_SYNCED
                        || (fault == Fault.GROUP_NOT_SYNCED && groupRenamed.get());
                if (!skipped || path.contains("tmp_insert")) {
                  disk.syncDirectory(path);
                }
                LockSupport.parkNanos(100_000);
                return null;
              }
              Object result = call(disk, method, arguments);
              boolean unsynced =
                  (fault == Fault.FILE_NOT_SYNCED && path.endsWith("/columns.txt"))
                      || (fault == Fault.LOG_NOT_SYNCED && path.startsWith("coppice_redo/"));
              return unsynced && result instanceof WritableFile file
                  ? withoutSync(file, fault == Fault.LOG_NOT_SYNCED ? 1 : 0)
                  : result;
            });
  }

  /** A file that omits all syncs but the first ones. */
  private static Object withoutSync(WritableFile file, int first) {
    AtomicInteger syncs = new AtomicInteger();
    return Proxy.newProxyInstance(
        WritableFile.class.getClassLoader(),
        new Class<?>[] {WritableFile.class},
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "sync" -> syncs.incrementAndGet() <= first ? call(file, method, null) : null;
              case "seal" -> call(file, WritableFile.class.getMethod("close"), null);
              default -> call(file, method, arguments);
            });
  }

  private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  @Test
  void aPartLinksNoFileOfANameThatStandsForOtherFilesByNow() throws IOException {
    SimDisk disk = new SimDisk(SEED);
    byte[] content = {'1'};
    for (String directory : List.of("old", "first", "second")) {
      disk.createDirectories(directory);
    }
    AtomicFile.write(disk, "old/count.txt", content);
    AtomicBoolean unchanged = new AtomicBoolean(true);
    SyncedFiles files = SyncedFiles.read(disk, "old", unchanged::get).orElseThrow();
    assertThat(files.into(disk, "first").link("count.txt", content)).isTrue();
    AtomicFile.write(disk, "old/count.txt", new byte[] {'2'});
    unchanged.set(false);
    assertThat(files.into(disk, "second").link("count.txt", content)).isFalse();
    assertThat(disk.list("second")).isEmpty();
  }
}
