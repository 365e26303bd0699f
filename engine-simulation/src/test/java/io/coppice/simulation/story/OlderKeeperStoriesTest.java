package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.EditableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.health.Watermark;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The coordinator is restored from a copy. Regression: later rows left the table on all replicas.
 */
@Tag("simulation")
@Tag("extended")
class OlderKeeperStoriesTest extends TwoReplicas {
  private static final String RESTORE = "SYSTEM RESTORE REPLICA t";

  /** What the machines do while the coordinator is restored. */
  enum Machines {
    RUN,
    STOP,
    CRASH
  }

  private void setBack(ZnodeTree copy, Machines machines) {
    if (machines != Machines.RUN) {
      Stream.of(a, b).forEach(machines == Machines.STOP ? SimReplica::stop : SimReplica::crash);
    }
    world.restoreZnodes(copy);
    if (machines != Machines.RUN) {
      Stream.of(a, b).forEach(SimReplica::start);
    }
    seconds(60);
  }

  private ZnodeTree copyWithOneRow() {
    create("old_parts_lifetime = 0");
    insert(a, 1);
    world.settle();
    return world.keeper().copy();
  }

  private void outdate(Machines machines) {
    ZnodeTree copy = copyWithOneRow();
    insert(a, 2);
    insert(b, 3);
    world.settle();
    setBack(copy, machines);
  }

  private void requireReadOnlyWith(List<Integer> rows, SimReplica... machines) {
    for (SimReplica machine : machines) {
      assertThat(rows(machine)).as("rows of %s", machine).isEqualTo(rows);
      assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(machine, 99)))
          .contains("has an older state", "SYSTEM RESTORE REPLICA default.t");
      assertThat(detached(machine)).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void replicasStayReadOnlyUntilTheyAreRestored(Machines machines) {
    outdate(machines);
    requireReadOnlyWith(List.of(1, 2, 3), a, b);
    b.start();
    requireReadOnlyWith(List.of(1, 2, 3), b);
    a.sql(RESTORE);
    assertThat(rows(b)).containsExactly(1, 2, 3);
    b.sql(RESTORE);
    insert(b, 4);
    a.start();
    endsWith(1, 2, 3, 4);
    assertThat(detached(a)).isEqualTo(detached(b)).isEmpty();
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(RESTORE));
  }

  @Test
  void aCopyThatLacksNothingNeedsNoRestore() {
    setBack(copyWithOneRow(), Machines.RUN);
    insert(b, 2);
    endsWith(1, 2);
  }

  @Test
  void theRightZnodesOrTheFlagEndTheReadOnlyState() {
    ZnodeTree copy = copyWithOneRow();
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 2);
    world.settle();
    ZnodeTree newest = world.keeper().copy();
    setBack(copy, Machines.RUN);
    requireReadOnlyWith(List.of(1, 2), a, b);
    setBack(newest, Machines.RUN);
    endsWith(1, 2);
    setBack(copy, Machines.STOP);
    Stream.of(a, b)
        .forEach(
            one ->
                world
                    .keeper()
                    .apply(Op.create("/t/replicas/" + one + "/flags/force_restore_data", "")));
    seconds(60);
    a.start();
    endsWith(1);
    assertThat(world.keeper().children("/t/replicas/a/flags")).isEmpty();
    assertThat(
            a.sql(
                "SELECT fields['problem'] FROM system.coppice_status WHERE fields['kind'] = 'set_aside_parts'"))
        .singleElement()
        .asString()
        .contains("detached/ignored_");
  }

  /** Without the file, only the unused block number of a part reveals the copy. */
  @Test
  void aReplicaWithoutAWatermarkNoticesUnusedNumbers() throws IOException {
    ZnodeTree copy = copyWithOneRow();
    b.stop();
    insert(a, 2);
    Disk directory = a.table("t").directory();
    a.stop();
    directory.delete(Watermark.FILE);
    world.restoreZnodes(copy);
    startsReadOnlyWithItsRow();
    b.start();
    insert(b, 3);
    startsReadOnlyWithItsRow();
  }

  private void outdateOnlyA() {
    ZnodeTree copy = copyWithOneRow();
    b.stop();
    insert(a, 2);
    a.crash();
    world.restoreZnodes(copy);
    Stream.of(a, b).forEach(SimReplica::start);
    seconds(60);
  }

  @Test
  void aReplicaThatSawNothingNewerFollowsTheRestore() {
    outdateOnlyA();
    assertThat(replica(b).readOnly()).isFalse();
    a.sql(RESTORE);
    assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(b, 3)))
        .contains("SYSTEM RESTORE REPLICA");
    b.sql(RESTORE);
    endsWith(1, 2);
  }

  @Test
  void ifBothSidesHaveNewRowsTheOperatorChooses() {
    outdateOnlyA();
    insert(b, 3);
    insert(b, 4);
    a.start();
    seconds(60);
    requireReadOnlyWith(List.of(1, 2), a);
    assertThat(refused(ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR, () -> a.sql(RESTORE)))
        .contains("SYSTEM DROP REPLICA 'a'");
    b.sql("SYSTEM DROP REPLICA 'a' FROM TABLE t");
    a.sql(RESTORE);
    endsWith(1, 3, 4);
    assertThat(detached(a)).isNotEmpty();
  }

  /** The replica b commits each result first, which raises the child version of the parts of a. */
  private void mergeFirstOnB() {
    for (int i = 0; i < 3; i++) {
      a.sql("SYSTEM STOP MERGES");
      b.sql("OPTIMIZE TABLE t FINAL");
      a.sql("SYSTEM START MERGES");
      a.sql("SYSTEM SYNC REPLICA t");
    }
    a.sql("SYSTEM STOP MERGES");
  }

  /** Only a has the row 2. After the set-back, b gives its block number to the row 3. */
  private void reuseANumber(int secondsBeforeStop) {
    ZnodeTree copy = world.keeper().copy();
    b.stop();
    insert(a, 2);
    seconds(secondsBeforeStop);
    a.stop();
    world.restoreZnodes(copy);
    b.start();
    b.sql("SYSTEM STOP MERGES");
    insert(b, 3);
  }

  private void startsReadOnlyWithItsRow() {
    a.start();
    seconds(60);
    requireReadOnlyWith(List.of(1, 2), a);
  }

  /** The replica a loses power, and b gives the next block numbers of the copy to other rows. */
  private void crashAndReuseNumbers(ZnodeTree copy) {
    a.crash();
    world.restoreZnodes(copy);
    b.start();
    Stream.of(3, 4, 5).forEach(x -> insert(b, x));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO t VALUES (0, 2, 2)",
        "BEGIN TRANSACTION; INSERT INTO u VALUES (0, 9, 9); INSERT INTO t VALUES (0, 2, 2); COMMIT",
        "ALTER TABLE t ATTACH PARTITION 0 FROM u",
        "ALTER TABLE u MOVE PARTITION 0 TO TABLE t"
      })
  void theFirstRowsAfterAQuietTimeAreRecordedDurably(String script) {
    world.everywhere(table("u"));
    a.sql("INSERT INTO u VALUES (0, 2, 2)");
    ZnodeTree copy = copyWithOneRow();
    seconds(100);
    b.stop();
    try (SimClient client = a.connect()) {
      Stream.of(script.split("; ")).forEach(client::sql);
    }
    crashAndReuseNumbers(copy);
    a.start();
    seconds(60);
    assertThat(replica(a).readOnly()).isTrue();
    assertThat(detached(a)).isEmpty();
  }

  @Test
  void aCommitWhoseReplyWasLostIsRecorded() {
    ZnodeTree copy = copyWithOneRow();
    b.stop();
    a.ensemble().failNext(Fault.LOSE_REPLY, COMMIT);
    insert(a, 2);
    crashAndReuseNumbers(copy);
    startsReadOnlyWithItsRow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void laterRowsAreRecordedAtOnceAndSyncedSoon(boolean onlyKilled) throws IOException {
    create("max_replicated_merges_in_queue = 0");
    insert(a, 1);
    b.sql("SYSTEM SYNC REPLICA t");
    b.stop();
    ZnodeTree copy = world.keeper().copy();
    Disk directory = a.table("t").directory();
    directory.link(Watermark.FILE, "link");
    insert(a, 2);
    assertThat(directory.linkCount(Watermark.FILE)).as("it is changed in place").hasValue(2);
    if (onlyKilled) {
      try (EditableFile file = directory.edit(Watermark.FILE)) {
        file.sync(); // the operating system outlives the process
      }
    } else {
      seconds(2);
    }
    crashAndReuseNumbers(copy);
    startsReadOnlyWithItsRow();
  }

  @Test
  void aTableThatSyncsEachInsertNoticesACopyFromBetweenTwoCommits() {
    create("max_replicated_merges_in_queue = 0", "fsync_after_insert = 1");
    a.sql("SYSTEM STOP FETCHES t");
    insert(a, 1);
    insert(b, 9);
    b.sql("SYSTEM SYNC REPLICA t");
    List<ZnodeTree> copies = new ArrayList<>();
    a.ensemble()
        .afterNext(
            SimEnsemble.touching("/replicas/a/parts/"),
            () -> {
              copies.add(world.keeper().copy());
              seconds(4); // the fetch waits for its answer
            });
    a.sql("SYSTEM START FETCHES t");
    seconds(1);
    b.stop();
    insert(a, 2);
    crashAndReuseNumbers(copies.get(0));
    a.start();
    seconds(60);
    assertThat(replica(a).readOnly()).isTrue();
    assertThat(detached(a)).isEmpty();
    assertThat(rows(a)).contains(1, 2);
  }

  @Test
  void aWatermarkThatCannotBeWrittenFailsNoInsert() throws IOException {
    create();
    insert(a, 1);
    Disk directory = a.table("t").directory();
    directory.delete(Watermark.FILE);
    directory.createDirectories(Watermark.FILE);
    assertThat(insert(a, 2).rows()).isEqualTo(1);
    assertThat(insert(a, 3).rows()).isEqualTo(1);
    directory.delete(Watermark.FILE);
    insert(a, 4);
    assertThat(Watermark.replicaOf(directory)).contains("/t/replicas/a");
    endsWith(1, 2, 3, 4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void earlierMergesOfAnotherReplicaHideNoSetBack(boolean cleanupBeforeCopy) {
    create();
    insert(b, 1);
    mergeFirstOnB();
    seconds(cleanupBeforeCopy ? 120 : 0);
    reuseANumber(cleanupBeforeCopy ? 0 : 120);
    startsReadOnlyWithItsRow();
  }

  @Test
  void aCommitThatIsAnsweredAfterACleanupCountsOnce() {
    create("cleanup_delay_period = 1");
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 1);
    a.ensemble().afterNext(COMMIT, () -> seconds(3));
    insert(a, 2);
    a.stop();
    a.start();
    insert(a, 3);
    endsWith(1, 2, 3);
  }

  /** Regression: the restore of a healthy replica deleted the znodes of all. */
  @Test
  void aCommitDuringTheComparisonIsNoSetBack() {
    AtomicBoolean armed = new AtomicBoolean();
    newWorld(
        world.random().nextLong(),
        inner ->
            new ForwardingCoordinator(inner) {
              @Override
              public List<Optional<Znode>> read(List<Read> reads) {
                List<Optional<Znode>> nodes = session.read(reads);
                if (reads.contains(Read.data("/t/replicas/a/parts")) && armed.getAndSet(false)) {
                  insert(a, 1);
                }
                return nodes;
              }
            });
    create();
    world.settle();
    armed.set(true);
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(RESTORE));
    endsWith(1);
  }

  @Test
  void mergesSinceTheLastCleanupHideNoSetBack() {
    create();
    insert(b, 1);
    mergeFirstOnB();
    reuseANumber(0);
    startsReadOnlyWithItsRow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void laterMergesOfAnotherReplicaHideNoSetBack(boolean staleActive) {
    create();
    insert(b, 1);
    world.settle();
    reuseANumber(0);
    seconds(60);
    String active = "/t/replicas/a/is_active";
    assertThat(world.keeper().get(active)).isEmpty();
    if (staleActive) {
      world.keeper().apply(Op.create(active, "")); // the copy's session has not expired yet
    }
    b.sql("SYSTEM START MERGES");
    b.sql("OPTIMIZE TABLE t FINAL");
    world.keeper().apply(Op.delete(active));
    startsReadOnlyWithItsRow();
  }

  /** Release 0.4 has left the data version alone, and stored the child version. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyFromBeforeAnUpgradeIsNoticed(boolean ranSinceUpgrade) throws IOException {
    String parts = "/t/replicas/a/parts";
    AtomicBoolean upgraded = new AtomicBoolean();
    newWorld(
        world.random().nextLong(),
        session ->
            upgraded.get() ? session : PlantedFaults.ignoring("SET " + parts).apply(session));
    create("max_replicated_merges_in_queue = 0");
    insert(b, 1);
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    b.stop();
    insert(a, 2);
    Disk directory = a.table("t").directory();
    a.stop();
    Znode node = world.keeper().get(parts).orElseThrow();
    assertThat(node.version()).isZero();
    AtomicFile.write(
        directory,
        Watermark.FILE,
        "format version: 1\nreplica: /t/replicas/a\ncreated: %s\nparts version: %s\nchanged: 0\n"
            .formatted(node.createdMillis(), node.childrenVersion())
            .getBytes(StandardCharsets.UTF_8));
    upgraded.set(true);
    if (ranSinceUpgrade) {
      a.start();
      seconds(10);
      assertThat(replica(a).readOnly()).isFalse();
      a.stop();
    }
    world.restoreZnodes(copy);
    b.start();
    insert(b, 3);
    startsReadOnlyWithItsRow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "u"})
  void eachTableOfATransactionNoticesTheCopy(String name) {
    create();
    world.everywhere(table("u"));
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    b.stop();
    try (SimClient client = a.connect()) {
      Stream.of(
              "BEGIN TRANSACTION",
              "INSERT INTO t VALUES (0, 1, 0)",
              "INSERT INTO u VALUES (0, 1, 0)",
              "COMMIT")
          .forEach(client::sql);
    }
    a.stop();
    a.start();
    seconds(10);
    assertThat(a.table(name).replica().orElseThrow().readOnly()).isFalse();
    a.stop();
    world.restoreZnodes(copy);
    b.start();
    b.sql("INSERT INTO %s VALUES (0, 2, 0)".formatted(name));
    b.sql("OPTIMIZE TABLE %s FINAL".formatted(name));
    a.start();
    seconds(60);
    assertThat(a.table(name).replica().orElseThrow().readOnly()).isTrue();
    assertThat(a.sql("SELECT name FROM system.detached_parts")).isEmpty();
  }

  private static void attempt(SimReplica replica) {
    try {
      replica.sql(RESTORE);
    } catch (EngineException e) {
      assertThat(e.code()).as(e.getMessage()).isIn(ErrorCode.NETWORK_ERROR, ErrorCode.UNFINISHED);
    }
  }

  @Tag("sweep")
  @ParameterizedTest
  @EnumSource
  void twoRestoresAtOnceSurviveAFaultAtEveryTransaction(Fault fault) {
    boolean reached = true;
    for (int step = 0; reached; step += Sweep.size(11, 1)) {
      end();
      begin();
      outdate(Machines.RUN);
      AtomicInteger left = new AtomicInteger(step);
      a.ensemble().failNext(fault, ops -> !ops.isEmpty() && left.getAndDecrement() == 0);
      Stream.of(a, b)
          .map(
              one ->
                  world.begin(
                      () -> {
                        attempt(one);
                        return true;
                      }))
          .toList()
          .forEach(SimWorld.Task::join);
      reached = left.getAndSet(-1) < 0 && step < 40;
      endsWith(1, 2, 3);
    }
  }

  private void change(SplittableRandom random, AtomicInteger next) {
    SimReplica on = random.nextBoolean() ? a : b;
    int x = next.incrementAndGet();
    on.sql(
        switch (random.nextInt(8)) {
          case 0 -> "OPTIMIZE TABLE t FINAL";
          case 1 -> "ALTER TABLE t UPDATE v = v + 1 WHERE 1";
          case 2 -> "ALTER TABLE t ADD COLUMN c" + x + " UInt8";
          case 3 -> "ALTER TABLE t DROP PARTITION " + random.nextInt(3);
          default -> "INSERT INTO t (p, x, v) VALUES (%s, %s, 0)".formatted(random.nextInt(3), x);
        });
    world.settle();
    seconds(random.nextInt(3) * 20L);
  }

  private void newWorld(long seed, UnaryOperator<Coordinator> sessions) {
    world.close();
    world = new SimWorld(seed);
    a = world.add("a", config -> config, sessions);
    b = world.add("b", config -> config, sessions);
  }

  /** Random statements run before and after the copy, and the last one is an insert. */
  private void scenario(long seed) {
    newWorld(seed, session -> session);
    SplittableRandom random = world.random();
    AtomicInteger next = new AtomicInteger();
    create("old_parts_lifetime = " + random.nextInt(2) * 100);
    world.settle();
    for (int left = random.nextInt(6); left > 0; left--) {
      change(random, next);
    }
    ZnodeTree copy = world.keeper().copy();
    for (int left = random.nextInt(6); left > 0; left--) {
      change(random, next);
    }
    a.sql("INSERT INTO t (p, x, v) VALUES (0, 1000, 0)");
    world.settle();
    String all = "SELECT * FROM t ORDER BY x";
    List<String> before = a.sql(all);
    setBack(copy, Machines.values()[random.nextInt(3)]);
    for (SimReplica machine : List.of(a, b)) {
      assertThat(machine.sql(all)).as("seed %d: rows of %s", seed, machine).isEqualTo(before);
      assertThat(replica(machine).readOnly())
          .as("seed %d: %s is read-only", seed, machine)
          .isTrue();
    }
    Stream.of(b, a)
        .map(one -> world.begin(() -> one.sql(RESTORE)))
        .toList()
        .forEach(SimWorld.Task::join);
    world.check();
    assertThat(List.of(a.sql(all), b.sql(all))).as("seed %d", seed).containsOnly(before);
  }

  @Tag("sweep")
  @Test
  void noRowIsLostWhateverRanAfterTheCopy() {
    long first = world.random().nextLong(1_000_000_000);
    for (int i = 0; i < Seeds.count(Sweep.size(8, 60)); i++) {
      scenario(first + i);
    }
  }

  /** Only a has the last row. After the set-back, b reuses its number and goes on for a while. */
  private void goOnWithoutA(long seed, UnaryOperator<Coordinator> sessions) {
    newWorld(seed, sessions);
    SplittableRandom random = world.random();
    AtomicInteger next = new AtomicInteger(10);
    create("old_parts_lifetime = " + random.nextInt(2) * 100);
    world.settle();
    for (int left = random.nextInt(4); left > 0; left--) {
      change(random, next);
    }
    String insert = "INSERT INTO t (p, x, v) VALUES (0, %s, 0)";
    b.sql(insert.formatted(1));
    mergeFirstOnB();
    ZnodeTree copy = world.keeper().copy();
    b.stop();
    a.sql(insert.formatted(2));
    List<Integer> before = rows(a);
    if (random.nextBoolean()) {
      a.stop();
    } else {
      seconds(60);
      a.crash();
    }
    world.restoreZnodes(copy);
    b.start();
    b.sql(insert.formatted(3));
    for (int left = random.nextInt(4); left > 0; left--) {
      b.sql(
          SeededRuns.any(
              world,
              List.of(
                  "OPTIMIZE TABLE t FINAL",
                  "ALTER TABLE t UPDATE v = v + 1 WHERE 1",
                  insert.formatted(next.incrementAndGet()))));
      seconds(random.nextInt(3) * 20L);
    }
    a.start();
    seconds(60);
    assertThat(rows(a)).as("seed %d: rows of a", seed).isEqualTo(before);
    assertThat(replica(a).readOnly()).as("seed %d: a is read-only", seed).isTrue();
  }

  @Tag("sweep")
  @Test
  void noRowIsLostWhateverAnotherReplicaDoesWithTheCopy() {
    for (int i = 0; i < Seeds.count(Sweep.size(3, 20)); i++) {
      goOnWithoutA(Seeds.seed() + i, session -> session);
    }
  }

  /** The planted fault: the measure is the child version, which other replicas raise too. */
  private static final class SharedCounter extends ForwardingCoordinator {
    SharedCounter(Coordinator session) {
      super(session);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      List<Optional<Znode>> nodes = new ArrayList<>(session.read(reads));
      int index = reads.indexOf(Read.data("/t/replicas/a/parts"));
      if (index >= 0) {
        nodes.set(index, nodes.get(index).map(SharedCounter::withChildVersion));
      }
      return nodes;
    }

    private static Znode withChildVersion(Znode node) {
      return new Znode(
          node.data(),
          node.children(),
          node.childrenVersion(),
          node.childrenVersion(),
          node.childCount(),
          node.createdZxid(),
          node.modifiedZxid(),
          node.childrenZxid(),
          node.createdMillis(),
          node.modifiedMillis(),
          node.ephemeralOwner());
    }
  }

  @Test
  void theChecksCatchAReplicaThatOverlooksTheOlderZnodes() {
    assertThatThrownBy(() -> goOnWithoutA(0, SharedCounter::new))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("rows of a");
  }
}
