package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on the replicated tables t and u, beside what else happens to a replica. */
@Tag("simulation")
class TransactionHazardsTest extends TwoReplicas {
  private static final String SUMS = "SELECT (SELECT sum(x) FROM t), (SELECT sum(x) FROM u)";

  @BeforeEach
  void createBoth() {
    create();
    world.everywhere(table("u"));
  }

  private static void commit(SimReplica on, List<String> statements) {
    try (SimClient client = on.connect()) {
      client.transaction(statements);
    }
  }

  /** Adds x to both sums, with two parts in t. */
  private static void commit(SimReplica on, int x) {
    commit(
        on,
        List.of(
            "INSERT INTO t VALUES (0, %1$d, 0), (1, 0, %1$d)".formatted(x),
            "INSERT INTO u VALUES (0, %d, 0)".formatted(x)));
  }

  private void allShow(int t, int u) {
    world.check();
    world.running().forEach(one -> assertThat(one.sql(SUMS)).containsExactly(t + "\t" + u));
  }

  @Test
  void aReservedNumberThatAMergeHasPassedHidesNoRow() {
    IntStream.rangeClosed(1, 40).forEach(x -> insert(a, x));
    insert(b, 100);
    world.settle();
    a.sql("OPTIMIZE TABLE t FINAL");
    Table t = a.table("t");
    List<Long> counts = new ArrayList<>();
    AtomicBoolean committed = new AtomicBoolean();
    world
        .keeper()
        .observe(
            (session, ops, result) -> {
              if (!committed.get()) {
                counts.add(t.rowCount());
              }
            });
    commit(a, 1000);
    committed.set(true);
    assertThat(counts).contains(41L).isSubsetOf(41L, 43L);
    allShow(1920, 1000);
  }

  @Test
  void aSyncWaitsForRowsThatComeInOnePartWithALaterTransaction() {
    b.sql("SYSTEM STOP FETCHES");
    insert(a, 100);
    SimWorld.Task<List<Integer>> synced =
        world.begin(
            () -> {
              b.sql("SYSTEM SYNC REPLICA t");
              return rows(b);
            });
    seconds(1);
    IntStream.of(10, 20, 30).forEach(x -> commit(a, x));
    a.sql("OPTIMIZE TABLE t FINAL");
    b.sql("SYSTEM START FETCHES t");
    seconds(20);
    b.sql("SYSTEM START FETCHES u");
    assertThat(synced.join()).contains(100);
  }

  @Test
  void aFullDiskStillTakesTheDropThatMakesRoom() {
    commit(a, 1);
    world.settle();
    b.disk().fill();
    commit(a, 10);
    seconds(10);
    a.sql("ALTER TABLE t DROP PARTITION 0");
    seconds(100);
    assertThat(b.parts("t")).noneMatch(part -> part.startsWith("0_"));
    b.disk().withCapacity(Long.MAX_VALUE);
    allShow(0, 11);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatAFullDiskCouldNotRecordIsHiddenAfterACrash(boolean fetched) {
    b.disk().fill();
    commit(a, 10);
    seconds(10);
    a.sql("SYSTEM STOP REPLICATED SENDS u");
    b.sql("SYSTEM STOP FETCHES");
    b.disk().withCapacity(Long.MAX_VALUE);
    if (fetched) {
      b.sql("SYSTEM START FETCHES");
      seconds(300);
      assertThat(b.parts("t")).hasSize(2);
      world.keeper().setAvailable(false);
    }
    b.crash();
    b.start();
    seconds(300);
    assertThat(b.parts("t")).hasSize(2);
    assertThat(b.sql(SUMS)).containsExactly("0\t0");
    world.keeper().setAvailable(true);
    a.sql("SYSTEM START REPLICATED SENDS u");
    allShow(10, 10);
  }

  @Test
  void aConsistentScanThatIsOpenedLateHasWholeTransactions() {
    insert(a, 1);
    Scan scan = a.call(Duration.ofMinutes(1), engine -> a.table("t").scanConsistent());
    commit(a, 10);
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL");
    long count =
        a.call(
            Duration.ofMinutes(1),
            engine -> {
              long rows = 0;
              try (BufferAllocator allocator = new RootAllocator();
                  BatchStream batches = scan.columns("x").open(allocator)) {
                while (batches.next()) {
                  rows += batches.batch().getRowCount();
                }
              }
              return rows;
            });
    assertThat(count).isEqualTo(3);
  }

  @Test
  void aReadOnlyEngineHidesATransactionThatArrivesWhileItOpens() throws IOException {
    commit(a, 1);
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    AtomicBoolean arrived = new AtomicBoolean();
    InvocationHandler arriving =
        (proxy, method, arguments) -> {
          if (method.getName().equals("list")
              && arguments[0].equals("store")
              && !arrived.getAndSet(true)) {
            commit(a, 10);
            seconds(10);
          }
          try {
            return method.invoke(b.disk(), arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Disk disk =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, arriving);
    try (Engine reader = Engine.open(EngineConfig.on(disk).withThreads(1).withReadOnly(true))) {
      assertThat(arrived).isTrue();
      assertThat(reader.table("t").rowCount()).isEqualTo(2);
      assertThat(reader.table("u").rowCount()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "sums"})
  void insertsThatCancelEachOtherKeepTheirIds(String into) {
    world.everywhere(table("sums").replace("Replicated", "ReplicatedSumming"));
    world.everywhere("CREATE MATERIALIZED VIEW mv TO sums AS SELECT * FROM t");
    List<String> inserts =
        IntStream.of(5, -5, 7, -7)
            .mapToObj(v -> "INSERT INTO %s VALUES (0, 1, %d)".formatted(into, v))
            .toList();
    commit(a, inserts);
    seconds(1000);
    commit(b, inserts);
    b.sql(inserts.get(0));
    world.check();
    assertThat(a.sql("SELECT sum(v) FROM sums")).containsExactly("0");
  }
}
