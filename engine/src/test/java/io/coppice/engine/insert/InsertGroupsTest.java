package io.coppice.engine.insert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineTest;
import io.coppice.engine.InsertResult;
import io.coppice.engine.PartInfo;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Small inserts that queue behind others are written as one part. */
@Timeout(120)
class InsertGroupsTest {
  /** The rows of the inserts that keep the writers busy. */
  private static final List<Long> FIRST = List.of(100L, 101L);

  private static final String NO_MERGES = " SETTINGS min_parts_to_merge_at_once = 50";
  private static final Pattern GROUP_PART = Pattern.compile("/all_\\d+_\\d+_1");

  private final SimDisk disk = new SimDisk(1);
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final Semaphore held = new Semaphore(0);
  private final List<FutureTask<InsertResult>> first = new ArrayList<>();
  private final List<TableInsert> idle = new ArrayList<>();
  private volatile boolean groupsFail;
  private Engine engine;
  private Table table;

  @AfterEach
  void close() throws IOException {
    released.complete(null);
    for (TableInsert insert : idle) {
      insert.close();
    }
    engine.close();
  }

  /** Holds the threads named "held" at their first use of the disk, before they commit. */
  private Disk holding() {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("within")) {
                return new SubDisk((Disk) proxy, (String) arguments[0]);
              }
              if (Thread.currentThread().getName().equals("held")) {
                held.release();
                released.join();
              } else if (groupsFail) {
                for (FutureTask<InsertResult> task : first) {
                  task.get(); // they could share the record that fails
                }
              }
              if (method.getName().equals("rename")) {
                failIfGroup(arguments[1].toString());
              }
              Object result = call(disk, method, arguments);
              return result instanceof WritableFile file
                      && arguments[0].toString().startsWith("coppice_redo/")
                  ? failingLog(file)
                  : result;
            });
  }

  private Object failingLog(WritableFile file) {
    return Proxy.newProxyInstance(
        WritableFile.class.getClassLoader(),
        new Class<?>[] {WritableFile.class},
        (proxy, method, arguments) -> {
          if (arguments != null && arguments[0] instanceof ByteBuffer record) {
            failIfGroup(StandardCharsets.ISO_8859_1.decode(record.duplicate()));
          }
          return call(file, method, arguments);
        });
  }

  private void failIfGroup(CharSequence names) throws IOException {
    if (groupsFail && GROUP_PART.matcher(names).find()) {
      throw new IOException("the commit fails");
    }
  }

  private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private void create(String definition) {
    engine = Engine.open(EngineConfig.on(holding()).withThreads(1).withBackgroundThreads(1));
    table = engine.createTable("CREATE TABLE t " + definition);
  }

  private void holdWriters() throws InterruptedException {
    for (int i = 0; i < MergeTreeStorage.GROUP_WRITERS; i++) {
      idle.add(table.insert());
    }
    for (long value : FIRST) {
      first.add(task(value));
      new Thread(first.get(first.size() - 1), "held").start();
      held.acquire();
    }
  }

  private FutureTask<InsertResult> task(long... values) {
    return new FutureTask<>(() -> EngineTest.insert(table, engine.allocator(), values));
  }

  /** Starts an insert, and returns when it waits for its group or has ended. */
  private FutureTask<InsertResult> insert(long... values) {
    FutureTask<InsertResult> task = task(values);
    Thread thread = new Thread(task);
    thread.start();
    while (!task.isDone() && !waitsForFuture(thread)) {
      TimeSource.system().pause(Duration.ofMillis(1));
    }
    return task;
  }

  private static boolean waitsForFuture(Thread thread) {
    return String.valueOf(LockSupport.getBlocker(thread)).contains("CompletableFuture");
  }

  private void release() throws ExecutionException, InterruptedException {
    released.complete(null);
    for (FutureTask<InsertResult> task : first) {
      task.get();
    }
  }

  private List<Long> read(String column) throws IOException {
    return EngineTest.read(table, engine.allocator(), column);
  }

  private List<PartInfo> mergedParts() {
    return table.parts().stream().filter(part -> part.name().level() > 0).toList();
  }

  @Test
  void queuedInsertsBecomeOneMergedPartAndEachReportsItsOwnBlock() throws Exception {
    create("(a Int64, b Int64 DEFAULT a * 2) ENGINE = MergeTree ORDER BY a" + NO_MERGES);
    holdWriters();
    List<FutureTask<InsertResult>> queued = List.of(insert(3, 1), insert(2), insert(5, 4, 6));
    assertThat(table.rowCount()).isZero();
    release();
    List<InsertResult> results = new ArrayList<>();
    for (FutureTask<InsertResult> task : queued) {
      results.add(task.get());
    }
    assertThat(results).extracting(InsertResult::rows).containsExactly(2L, 1L, 3L);
    assertThat(mergedParts()).hasSize(1);
    long block = mergedParts().get(0).name().minBlock();
    assertThat(mergedParts().get(0).name()).isEqualTo(new PartName("all", block, block + 2, 1));
    for (int i = 0; i < results.size(); i++) {
      assertThat(results.get(i).parts())
          .containsExactly(new PartName("all", block + i, block + i, 0));
    }
    assertThat(read("b")).containsExactlyInAnyOrder(2L, 4L, 6L, 8L, 10L, 12L, 200L, 202L);
    assertThat(insert(7).get().parts()).containsExactly(new PartName("all", 6, 6, 0));
  }

  @Test
  void aRowThatFailsInTheSortingKeyFailsOnlyItsOwnInsert() throws Exception {
    create("(a Int64) ENGINE = MergeTree ORDER BY intDiv(10, a)" + NO_MERGES);
    holdWriters();
    List<FutureTask<InsertResult>> queued = List.of(insert(1), insert(9, 0), insert(2));
    release();
    assertThat(queued.get(0).get().rows() + queued.get(2).get().rows()).isEqualTo(2);
    assertThatThrownBy(queued.get(1)::get)
        .cause()
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ILLEGAL_DIVISION));
    assertThat(read("a")).containsExactlyInAnyOrder(1L, 2L, 100L, 101L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedCommitFailsEveryInsertOfTheGroupAndNoneIsRepeated(boolean logged) throws Exception {
    try (SmallThresholds parts = SmallThresholds.logging(logged)) {
      create("(a Int64) ENGINE = MergeTree ORDER BY a" + NO_MERGES);
      holdWriters();
      List<FutureTask<InsertResult>> queued = List.of(insert(1), insert(2));
      groupsFail = true;
      release();
      for (FutureTask<InsertResult> task : queued) {
        assertThatThrownBy(task::get).hasStackTraceContaining("the commit fails");
      }
      insert(3).get();
      assertThat(read("a")).containsExactlyInAnyOrder(3L, 100L, 101L);
    }
  }

  @Test
  void insertsBeforeAndAfterAnAlterFormSeparateGroups() throws Exception {
    create("(a Int64, b Int64 DEFAULT 1) ENGINE = MergeTree ORDER BY a" + NO_MERGES);
    holdWriters();
    List<FutureTask<InsertResult>> queued = new ArrayList<>(List.of(insert(1), insert(2)));
    engine.alterTable("ALTER TABLE t MODIFY COLUMN b DEFAULT 2");
    queued.addAll(List.of(insert(3), insert(4)));
    release();
    for (FutureTask<InsertResult> task : queued) {
      task.get();
    }
    assertThat(mergedParts()).hasSize(2);
    assertThat(read("b")).containsExactlyInAnyOrder(1L, 1L, 1L, 1L, 2L, 2L);
  }

  @Test
  void aGroupFollowsAColumnThatWasRenamedWhileItWaited() throws Exception {
    create("(a Int64, b Int64 DEFAULT rand() % 1 + 7) ENGINE = MergeTree ORDER BY a" + NO_MERGES);
    holdWriters();
    List<FutureTask<InsertResult>> queued = List.of(insert(1), insert(2));
    engine.alterTable("ALTER TABLE t RENAME COLUMN b TO c");
    engine.alterTable("ALTER TABLE t MODIFY COLUMN c REMOVE DEFAULT");
    release();
    for (FutureTask<InsertResult> task : queued) {
      task.get();
    }
    assertThat(mergedParts()).hasSize(1);
    assertThat(read("c")).containsExactly(7L, 7L, 7L, 7L);
  }

  @Test
  void insertsIntoOtherOrSeveralPartitionsDoNotWait() throws Exception {
    create("(a Int64) ENGINE = MergeTree PARTITION BY intDiv(a, 100) ORDER BY a" + NO_MERGES);
    holdWriters();
    assertThat(insert(1)).isDone();
    assertThat(insert(102, 2)).isDone();
    FutureTask<InsertResult> queued = insert(103);
    assertThat(queued).isNotDone();
    release();
    assertThat(queued.get().parts()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ReplacingMergeTree ORDER BY a",
        "MergeTree ORDER BY a SETTINGS enable_block_number_column = 1",
        "MergeTree ORDER BY a SETTINGS enable_block_offset_column = 1",
        "MergeTree ORDER BY a SETTINGS max_bytes_to_merge_at_max_space_in_pool = 0",
        "MergeTree ORDER BY a SETTINGS merge_selector_algorithm = 'Manual'",
        "MergeTree ORDER BY a SETTINGS non_replicated_deduplication_window = 10"
      })
  void insertsStayApartWhereAGroupWouldDifferFromAMerge(String engineClause) throws Exception {
    create("(a Int64) ENGINE = " + engineClause);
    holdWriters();
    assertThat(insert(1)).isDone();
    release();
    assertThat(table.rowCount()).isEqualTo(3);
  }

  @Test
  void insertsStayApartWhileMergesAreStopped() throws Exception {
    create("(a Int64) ENGINE = MergeTree ORDER BY a");
    holdWriters();
    table.stopMerges(true);
    assertThat(insert(1)).isDone();
    release();
    assertThat(table.parts()).hasSize(3);
  }
}
