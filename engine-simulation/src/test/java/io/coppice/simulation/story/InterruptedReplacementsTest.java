package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers see the old or the new rows of a REPLACE PARTITION, wherever it is interrupted. */
@Tag("sweep")
@Tag("extended")
class InterruptedReplacementsTest extends TwoReplicas {
  private static final String NO_MERGES = "max_bytes_to_merge_at_max_space_in_pool = 1";
  private static final String REPLACE =
      "ALTER TABLE t REPLACE PARTITION 0 FROM s SETTINGS alter_sync = 0";
  private static final List<Integer> OLD = List.of(1, 2);
  private static final List<Integer> NEW = List.of(3, 4);

  @BeforeEach
  void fill() {
    create(NO_MERGES);
    a.sql(table("s", NO_MERGES));
    NEW.forEach(x -> a.sql("INSERT INTO s VALUES (0, %s, 0)".formatted(x)));
    OLD.forEach(x -> insert(a, x));
    world.settle();
  }

  private boolean replaces() {
    try {
      a.sql(REPLACE);
      return true;
    } catch (EngineException e) {
      assertThat(a.disk().crashed()).as(e.getMessage()).isTrue();
      return false;
    }
  }

  private static List<String> notes(SimReplica of) throws IOException {
    return directory(of).list("", name -> name.startsWith("replacing_")).stream()
        .map(Disk.Entry::name)
        .toList();
  }

  private static Disk directory(SimReplica of) {
    return replica(of).tenures().replica().local().directory();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPowerCutAtEachDiskOperation(boolean initiator) throws IOException {
    SimReplica victim = initiator ? a : b;
    int stride = Sweep.size(7, 1);
    boolean cut = true;
    for (int step = world.random().nextInt(stride); cut; step += stride) {
      victim.disk().crashAt(victim.disk().operations() + step);
      boolean acknowledged = replaces();
      seconds(3);
      cut = victim.disk().crashed();
      victim.crash();
      world.keeper().setAvailable(false);
      victim.start();
      assertThat(rows(victim)).as("step %d", step).isIn(OLD, NEW);
      victim.sql("SYSTEM STOP REPLICATION QUEUES t");
      world.keeper().setAvailable(true);
      seconds(60);
      assertThat(rows(victim)).as("step %d, recovered", step).isIn(OLD, NEW);
      victim.sql("SYSTEM START REPLICATION QUEUES t");
      world.check();
      assertThat(rows(victim)).isIn(acknowledged ? NEW : OLD, NEW);
      assertThat(notes(victim)).isEmpty();
      a.sql("TRUNCATE TABLE t");
      OLD.forEach(x -> insert(a, x));
      world.settle();
    }
  }

  private void crashAfterTheCommit() {
    a.ensemble().afterNext(COMMIT, a.disk()::crash);
    replaces();
    a.crash();
    world.keeper().setAvailable(false);
    a.start();
  }

  @Test
  void aMissingNoteIsCaught() throws IOException {
    crashAfterTheCommit();
    assertThat(rows(a)).isEqualTo(OLD);
    directory(a).delete(notes(a).get(0));
    a.start();
    assertThat(rows(a)).containsExactly(1, 2, 3, 4);
  }

  @Test
  void aBrokenOldPartIsNoSignOfACommit() throws IOException {
    crashAfterTheCommit();
    directory(a).delete("0_1_1_0/data.bin");
    for (int start = 0; start < 2; start++) {
      a.start();
      assertThat(rows(a)).containsExactly(1);
    }
  }

  @Test
  void theNoteGoesWithThePartsThatAReaderHeld() throws IOException {
    SimClient reader = a.connect();
    reader.sql("BEGIN");
    reader.sql("SELECT * FROM t");
    a.sql(REPLACE);
    seconds(5);
    assertThat(notes(a)).hasSize(1);
    reader.sql("ROLLBACK");
    endsWith(3, 4);
    assertThat(notes(a)).isEmpty();
  }

  @Test
  void aRestoreTakesOneOfTheTwoSets() {
    b.stop();
    crashAfterTheCommit();
    world.loseZnodes();
    world.keeper().setAvailable(true);
    seconds(60);
    a.sql("SYSTEM RESTORE REPLICA t");
    assertThat(rows(a)).isEqualTo(OLD);
    assertThat(detached(a)).hasSize(2).allMatch(name -> name.startsWith("ignored_"));
    insert(a, 5);
    insert(a, 6);
    a.start();
    assertThat(rows(a)).containsExactly(1, 2, 5, 6);
  }

  /** Regression: the old rows came back, and a restore set the acknowledged ones aside. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNewRowsStayIfZooKeeperIsLostBeforeTheOldOnesAreDeleted(boolean initiator) {
    SimReplica victim = initiator ? a : b;
    b.sql("SYSTEM STOP REPLICATION QUEUES t");
    victim
        .ensemble()
        .beforeNext(
            SimEnsemble.touching("/parts/0_0_0_0"), () -> world.keeper().setAvailable(false));
    a.sql(REPLACE);
    b.sql("SYSTEM START REPLICATION QUEUES t");
    seconds(3);
    assertThat(rows(victim)).isEqualTo(NEW);
    a.stop();
    b.stop();
    victim.start();
    assertThat(rows(victim)).isEqualTo(NEW);
    world.loseZnodes();
    world.keeper().setAvailable(true);
    seconds(60);
    victim.sql("SYSTEM RESTORE REPLICA t");
    assertThat(rows(victim)).isEqualTo(NEW);
    assertThat(detached(victim)).containsExactly("ignored_0_0_0_0", "ignored_0_1_1_0");
  }

  /** Regression: a start without ZooKeeper showed them, and a restore kept them. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void droppedRowsThatAReaderHeldStayAway(boolean replacing) {
    b.stop();
    a.sql("ALTER TABLE t MODIFY SETTING old_parts_lifetime = 1");
    try (SimClient reader = a.connect()) {
      reader.sql("BEGIN");
      reader.sql("SELECT * FROM t");
      if (replacing) {
        a.sql(REPLACE);
      } else {
        a.sql("ALTER TABLE t DROP PARTITION 0");
        NEW.forEach(x -> insert(a, x));
      }
      a.sql("OPTIMIZE TABLE t FINAL");
      seconds(200);
      a.crash();
    }
    world.keeper().setAvailable(false);
    a.start();
    assertThat(rows(a)).isEqualTo(NEW);
    world.loseZnodes();
    world.keeper().setAvailable(true);
    seconds(60);
    a.sql("SYSTEM RESTORE REPLICA t");
    assertThat(rows(a)).isEqualTo(NEW);
  }

  @ParameterizedTest
  @ValueSource(strings = {"attached", "copied", "registered"})
  void aPartThatCountsLosesTheMarkOfADrop(String how) throws IOException {
    AtomicFile.write(
        directory(a),
        "0_0_0_0/" + PartRegistry.DROPPED_MARK,
        PartRegistry.ROWS_DROPPED.getBytes(StandardCharsets.UTF_8));
    switch (how) {
      case "attached" -> {
        a.sql("ALTER TABLE t DETACH PARTITION 0");
        a.sql("ALTER TABLE t ATTACH PARTITION 0");
      }
      case "copied" -> {
        a.sql("ALTER TABLE s REPLACE PARTITION 0 FROM t");
        a.sql(REPLACE);
      }
      default -> a.start();
    }
    seconds(60);
    a.stop();
    world.keeper().setAvailable(false);
    a.start();
    assertThat(rows(a)).isEqualTo(OLD);
  }

  /** Earlier releases write it, and so does a recovery that sets a merged part aside. */
  @Test
  void anEmptyMarkHidesNoRows() throws IOException {
    AtomicFile.write(directory(a), "0_0_0_0/" + PartRegistry.DROPPED_MARK, new byte[0]);
    a.stop();
    world.keeper().setAvailable(false);
    a.start();
    assertThat(rows(a)).isEqualTo(OLD);
  }

  /** Regression: the partition read as empty. */
  @Test
  void anOlderZooKeeperHidesNoCommittedRows() throws IOException {
    b.stop();
    ZnodeTree copy = world.keeper().copy();
    Disk directory = directory(a);
    byte[] mark = directory.readAll(Watermark.FILE, 1000);
    String note;
    byte[] noted;
    try (SimClient reader = a.connect()) {
      reader.sql("BEGIN TRANSACTION");
      reader.sql("SELECT x FROM t");
      a.sql(REPLACE);
      seconds(5);
      note = notes(a).get(0);
      noted = directory.readAll(note, 1000);
    }
    seconds(60);
    a.stop();
    AtomicFile.write(directory, Watermark.FILE, mark); // it may lag
    AtomicFile.write(directory, note, noted); // a crash may undo its deletion
    assertThat(directory.exists(note)).isTrue();
    world.restoreZnodes(copy);
    a.start();
    seconds(60);
    assertThat(rows(a)).isEqualTo(NEW);
  }

  @Test
  void aCommitWithoutAnswerDropsTheOldRowsAtOnce() {
    a.sql("SYSTEM STOP REPLICATION QUEUES t");
    a.ensemble().failNext(Fault.CUT_BEHIND, COMMIT);
    refused(ErrorCode.KEEPER_EXCEPTION, () -> a.sql(REPLACE));
    seconds(60);
    assertThat(rows(a)).isEqualTo(NEW);
  }

  @ParameterizedTest
  @CsvSource({"PARTITION 0, 2", "PART '0_0_0_0', 1"})
  void anOpenDetachGoesFirst(String what, int parts) {
    a.sql("SYSTEM STOP REPLICATION QUEUES t");
    b.sql("ALTER TABLE t DETACH " + what);
    a.sql(REPLACE);
    assertThat(rows(a)).isEqualTo(NEW);
    a.sql("SYSTEM START REPLICATION QUEUES t");
    endsWith(3, 4);
    assertThat(detached(a)).hasSize(parts).isEqualTo(detached(b));
  }
}
