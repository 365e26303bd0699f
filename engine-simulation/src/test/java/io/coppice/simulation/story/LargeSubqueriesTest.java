package io.coppice.simulation.story;

import static io.coppice.simulation.story.TwoReplicas.refused;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The result of a mutation's subquery may be too large for its SQL and for its znode. */
@Tag("extended")
class LargeSubqueriesTest {
  private static final String SETS = "/t/temp/coppice_v1_sets/";
  private static final String COLUMNS = "(i UInt64, u UUID, s String, v UInt8)";
  private static final String DELETE =
      "ALTER TABLE t DELETE WHERE u IN (SELECT u FROM staging) SETTINGS mutations_sync = 0";
  private static final String TOTALS = "SELECT count(), min(i), sum(v) FROM t";

  enum Storage {
    PLAIN,
    REPLICATED,
    SHARED
  }

  private final SimWorld world = new SimWorld(Seeds.seed());
  private final SimBucket bucket = new SimBucket(world);
  private SmallThresholds small;
  private Storage storage;
  private SimReplica a;

  /** The second replica, or else the only machine. */
  private SimReplica b;

  @BeforeEach
  void packEverySet() {
    for (long seed = 0; Threshold.MUTATION_SET_BYTES.size() > 8 || small == null; seed++) {
      small = SmallThresholds.draw(seed, Threshold.MUTATION_SET_BYTES::equals);
    }
  }

  @AfterEach
  void end() {
    small.close();
    world.close();
  }

  private SimReplica add(String name) {
    SimReplica machine =
        world.add(
            name,
            config ->
                storage == Storage.SHARED
                    ? bucket.configure(name, config, (SimDisk) config.disk())
                    : config,
            session -> session);
    machine.sql(
        "CREATE TABLE t %s ENGINE = %s ORDER BY i SETTINGS min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 20%s"
            .formatted(
                COLUMNS,
                storage == Storage.PLAIN ? "MergeTree" : "ReplicatedMergeTree('/t', '{replica}')",
                storage == Storage.SHARED ? ", disk = 's3', shared_storage = 1" : ""));
    return machine;
  }

  /** The table t has ten rows more than the table staging. */
  private void fill(Storage kind, int keys) {
    storage = kind;
    a = add("a");
    b = kind == Storage.PLAIN ? a : add("b");
    a.sql("CREATE TABLE staging " + COLUMNS + " ENGINE = MergeTree ORDER BY i");
    String rows =
        "INSERT INTO %s SELECT number, reinterpretAsUUID(sipHash128(number) AS h), hex(h), 0 FROM numbers(%s)";
    a.sql(rows.formatted("staging", keys));
    a.sql(rows.formatted("t", keys + 10));
    world.settle();
  }

  private List<String> pieces() {
    return world.keeper().paths().stream().filter(path -> path.startsWith(SETS)).toList();
  }

  private static List<String> filesWithSets(Disk disk, String directory) throws IOException {
    List<String> found = new ArrayList<>();
    for (Disk.Entry entry : disk.list(directory)) {
      String path = directory + "/" + entry.name();
      if (entry.directory()) {
        found.addAll(filesWithSets(disk, path));
      } else if (entry.name().contains("mutation")
          && new String(disk.readAll(path, 1 << 28), UTF_8).contains("coppice sets")) {
        found.add(path);
      }
    }
    return found;
  }

  /** All machines have these rows, and no set is left. */
  private void endsWith(String totals) throws IOException {
    world.settle();
    world.run(Duration.ofMinutes(15));
    world.check();
    assertThat(pieces()).isEmpty();
    for (SimReplica machine : world.running()) {
      assertThat(machine.sql(TOTALS)).containsExactly(totals);
      assertThat(filesWithSets(machine.disk(), "store")).isEmpty();
      assertThat(machine.sql("SELECT command FROM system.mutations WHERE NOT is_done")).isEmpty();
    }
  }

  private void changeRows(String key, int keys) throws IOException {
    String set = " IN (SELECT " + key + " FROM staging)";
    a.sql("ALTER TABLE t UPDATE v = v + 1 WHERE (" + key + ") NOT" + set);
    a.sql("DELETE FROM t WHERE (" + key + ")" + set);
    assertThat(b.sql("SELECT command FROM system.mutations"))
        .isNotEmpty()
        .allSatisfy(command -> assertThat(command).contains("__set1").hasSizeLessThan(200));
    endsWith("10\t" + keys + "\t10");
  }

  @ParameterizedTest
  @EnumSource(Storage.class)
  void allStatementsTakeAllKeys(Storage kind) throws IOException {
    fill(kind, 40);
    int from = 0;
    for (String key : List.of("i", "u", "s", "i, s")) {
      String in = "(" + key + ") IN (SELECT " + key + " FROM staging WHERE i < %s)";
      String notIn = "(" + key + ") NOT IN (SELECT " + key + " FROM t WHERE i >= %s)";
      a.sql("DELETE FROM t WHERE " + in.formatted(from + 5));
      a.sql("ALTER TABLE t DELETE WHERE " + notIn.formatted(from + 10));
      a.sql("UPDATE t SET v = v + (" + notIn.formatted(45) + ") WHERE NOT " + in.formatted(40));
      from += 10;
    }
    assertThat(a.sql("SELECT countIf(command LIKE '%__set1%') FROM system.mutations"))
        .containsExactly("12");
    endsWith("10\t40\t20");
    a.stop();
    a.start();
    endsWith("10\t40\t20");
  }

  @Test
  void aSetMayTakeSeveralZnodes() throws IOException {
    small.close();
    fill(Storage.REPLICATED, 30_000);
    b.sql("SYSTEM STOP MERGES t");
    a.sql(DELETE);
    assertThat(pieces()).hasSizeGreaterThan(2);
    a.crash();
    b.sql("SYSTEM START MERGES t");
    world.run(Duration.ofMinutes(2));
    assertThat(b.sql(TOTALS)).containsExactly("10\t30000\t0");
    a.start();
    endsWith("10\t30000\t0");
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource(
      delimiter = '|',
      value = {"PLAIN | s", "REPLICATED | u", "REPLICATED | i", "SHARED | i, u"})
  void aMillionKeys(Storage kind, String key) throws IOException {
    small.close();
    world.checkEachStep(false);
    fill(kind, 1_000_000);
    changeRows(key, 1_000_000);
  }

  @ParameterizedTest
  @EnumSource(Storage.class)
  void aPendingMutationOutlastsItsSourceAndARestart(Storage kind) throws IOException {
    fill(kind, 40);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(DELETE);
    a.sql("DROP TABLE staging");
    world.run(Duration.ofMinutes(15));
    List<SimReplica> all = List.copyOf(world.running());
    all.forEach(SimReplica::crash);
    all.forEach(SimReplica::start);
    a.sql("ALTER TABLE t DELETE WHERE i = 99"); // a simulated plain table works only for statements
    endsWith("10\t40\t0");
  }

  @Test
  void aLateReplicaRunsItAloneUnderTheDefinitionOfItsTime() throws IOException {
    fill(Storage.REPLICATED, 40);
    b.stop();
    a.sql(DELETE);
    a.sql("ALTER TABLE t MODIFY COLUMN u String");
    world.run(Duration.ofMinutes(15));
    assertThat(pieces()).isNotEmpty();
    a.stop();
    b.start();
    endsWith("10\t40\t0");
  }

  @Test
  void aNewReplicaTakesOverThePendingMutation() throws IOException {
    fill(Storage.REPLICATED, 40);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(DELETE);
    SimReplica c = add("c");
    world.run(Duration.ofMinutes(2));
    assertThat(c.sql(TOTALS)).containsExactly("10\t40\t0");
    world.everywhere("SYSTEM START MERGES t");
    endsWith("10\t40\t0");
  }

  @Test
  void aLostReplicaKeepsNoSetAndClonesTheResult() throws IOException {
    fill(Storage.REPLICATED, 40);
    b.stop();
    a.sql(DELETE);
    for (int i = 0; i < 25; i++) {
      a.sql("INSERT INTO t (i) VALUES (%s)".formatted(100 + i));
    }
    world.run(Duration.ofMinutes(15));
    assertThat(pieces()).isEmpty();
    b.start();
    add("c");
    endsWith("35\t40\t0");
  }

  @Test
  void aRestoredReplicaFinishesIt() throws IOException {
    fill(Storage.REPLICATED, 40);
    b.stop();
    a.sql("SYSTEM STOP MERGES t");
    a.sql(DELETE);
    a.crash();
    world.loseZnodes();
    a.start();
    a.sql("SYSTEM RESTORE REPLICA t");
    endsWith("10\t40\t0");
  }

  @ParameterizedTest
  @EnumSource(Storage.class)
  void aBackupHasThePendingMutation(Storage kind) throws IOException {
    fill(kind, 40);
    b.engine()
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", new SimDisk(1))));
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(DELETE);
    world.run(Duration.ofSeconds(5));
    b.sql("BACKUP TABLE t TO Disk('b', 'one')");
    world.everywhere("SYSTEM START MERGES t");
    a.sql("TRUNCATE TABLE t");
    world.settle();
    b.sql("RESTORE TABLE t FROM Disk('b', 'one')");
    endsWith("10\t40\t0");
  }

  @ParameterizedTest
  @EnumSource(Storage.class)
  void aKilledMutationLeavesNoSet(Storage kind) throws IOException {
    fill(kind, 40);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(DELETE);
    assertThat(a.sql("KILL MUTATION WHERE table = 't'")).hasSize(1);
    world.everywhere("SYSTEM START MERGES t");
    endsWith("50\t0\t0");
  }

  @Test
  void aReplicaOfAnEarlierReleaseGetsNoSet() {
    fill(Storage.REPLICATED, 40);
    b.stop();
    String earlier = new ReplicaMark(999_999, false, true, true, true, true, true).text();
    world.keeper().apply(Op.set("/t/replicas/b/coppice", earlier));
    assertThat(refused(ErrorCode.SET_SIZE_LIMIT_EXCEEDED, () -> a.sql(DELETE)))
        .contains("replica b");
    assertThat(pieces()).isEmpty();
  }

  /** Regression: the pieces stayed until the next large subquery. */
  @Test
  void aStartDeletesTheSetOfAKilledMutation() {
    fill(Storage.REPLICATED, 100);
    world.everywhere("SYSTEM STOP MERGES");
    world.everywhere("SYSTEM STOP CLEANUP");
    a.sql(DELETE);
    a.sql("KILL MUTATION WHERE 1");
    assertThat(pieces()).isNotEmpty();
    a.stop();
    b.stop();
    a.start();
    b.start();
    world.run(Duration.ofMinutes(10));
    assertThat(pieces()).isEmpty();
  }

  /** Regression: each element of the list made the filter compile the whole list again. */
  @Test
  void aListOfTuplesThatIsTooShortToPackIsDeleted() {
    small.close();
    small = SmallThresholds.draw(0, any -> false);
    fill(Storage.PLAIN, 900);
    a.sql(
        "ALTER TABLE t DELETE WHERE (i, s) IN (SELECT i, s FROM staging) SETTINGS mutations_sync = 1");
    assertThat(a.sql(TOTALS)).containsExactly("10\t900\t0");
  }
}
