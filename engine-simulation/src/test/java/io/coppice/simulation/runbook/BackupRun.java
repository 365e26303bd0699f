package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.runtime.IoAction;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.Weather;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** One seed of {@link BackupLedgerTest}: random steps, and all checks after each. */
final class BackupRun {
  private static final int STEPS = 12;

  private final RunbookWorld cluster;
  private final BackupLedger backups;
  private final List<RetryingClient> clients;
  private int names;

  /** The steps that a run draws. */
  enum Step {
    INSERT_AND_RETRY,
    INSERT_EQUAL_BYTES,
    RETRY_WITH_A_DEFAULT_OF_THE_CLOCK,
    BACK_UP,
    BACK_UP_PARTLY,
    DAMAGE_A_BACKUP,
    DAMAGE_A_PART,
    PRUNE,
    INTERRUPT_A_RESTORE,
    DROP_THE_LAST_COPY,
    DROP_A_DETACHED_COPY,
    /** A planted fault. */
    PRUNE_BY_COUNT,
    /** A planted fault: the ids of ClickHouse have no names or types. */
    DEDUPLICATE_BY_BYTES,
    /** A planted fault. */
    DROP_WITHOUT_ASKING
  }

  private BackupRun(RunbookWorld cluster) {
    this.cluster = cluster;
    this.backups = new BackupLedger(cluster);
    cluster.machine("a").sql("CREATE DATABASE k ON CLUSTER grid");
    this.clients = List.of(new RetryingClient(cluster, true), new RetryingClient(cluster, false));
    cluster.recover();
    backups.backUp();
  }

  static void run(long seed, List<Step> steps, UnaryOperator<Coordinator> sessions) {
    List<Step> done = new ArrayList<>();
    try (RunbookWorld cluster = new RunbookWorld(seed, sessions)) {
      BackupRun run = new BackupRun(cluster);
      for (int i = 0; i < STEPS; i++) {
        // A prune is at its most dangerous while the newest backup is a bad one.
        boolean afterBad =
            i > 0 && List.of(Step.BACK_UP_PARTLY, Step.DAMAGE_A_BACKUP).contains(done.get(i - 1));
        done.add(
            afterBad && steps.contains(Step.PRUNE) && cluster.random.nextBoolean()
                ? Step.PRUNE
                : cluster.any(steps));
        run.action(done.get(i)).run();
        cluster.recover();
        run.clients.forEach(RetryingClient::check);
        run.backups.check();
      }
    } catch (AssertionError | RuntimeException | IOException e) {
      throw new AssertionError("seed " + seed + ", " + done + ": " + e.getMessage(), e);
    }
  }

  private IoAction action(Step step) {
    return switch (step) {
      case INSERT_AND_RETRY -> this::insertAndRetry;
      case INSERT_EQUAL_BYTES -> () -> insertEqualBytes("auto");
      case DEDUPLICATE_BY_BYTES -> () -> insertEqualBytes("new_unified_hash");
      case RETRY_WITH_A_DEFAULT_OF_THE_CLOCK ->
          () -> clients.forEach(RetryingClient::retryWithOmittedFields);
      case BACK_UP -> backups::backUp;
      case BACK_UP_PARTLY -> this::backUpPartly;
      case DAMAGE_A_BACKUP -> backups::damage;
      case DAMAGE_A_PART -> this::damageAPart;
      case PRUNE, PRUNE_BY_COUNT -> () -> backups.prune(step == Step.PRUNE);
      case INTERRUPT_A_RESTORE -> this::interruptARestore;
      case DROP_THE_LAST_COPY -> () -> dropTheLastCopy("");
      case DROP_WITHOUT_ASKING -> () -> dropTheLastCopy(" SETTINGS coppice_allow_row_loss = 1");
      case DROP_A_DETACHED_COPY -> this::dropADetachedCopy;
    };
  }

  private void insertAndRetry() {
    cluster.world.setWeather(new Weather(0.2, 0.02, 0.003, 0.2));
    for (int i = 0; i < 3; i++) {
      cluster.any(clients).insertAndRetry();
    }
    cluster.world.setWeather(Weather.CALM);
  }

  private static void createReplica(SimReplica machine, String table, String type) {
    machine.sql(
        "CREATE TABLE %s (n %s) ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY ()"
            .formatted(table, type, table));
  }

  /**
   * All inserts have the same bytes. The tables have no default of the clock, with which their ids
   * would be of another kind.
   */
  private void insertEqualBytes(String version) {
    SimReplica machine = cluster.any(cluster.machines);
    for (boolean replicated : List.of(true, false)) {
      String table = "t" + names++;
      machine.sql(
          "CREATE TABLE %s (x Decimal(9, 2), y Decimal(9, 2)) ENGINE = %s ORDER BY () SETTINGS non_replicated_deduplication_window = 100"
              .formatted(
                  table,
                  replicated ? "ReplicatedMergeTree('/" + table + "', '{replica}')" : "MergeTree"));
      String insert =
          "INSERT INTO %s (%%s) SETTINGS insert_deduplication_version = '%s', async_insert = %s, async_insert_deduplicate = 1 VALUES %%s"
              .formatted(table, version, cluster.random.nextInt(2));
      for (String statement :
          List.of(
              insert.formatted("x, y", "(10, 20)"),
              insert.formatted("y, x", "(10, 20)"),
              insert.formatted("x", "(10), (20)"),
              insert.formatted("y", "(10), (20)"),
              "ALTER TABLE " + table + " MODIFY COLUMN x Decimal(9, 3)",
              insert.formatted("x, y", "(1, 20)"))) {
        machine.sql(statement);
        machine.sql(statement);
      }
      assertThat(machine.sql("SELECT toInt32(x), toInt32(y) FROM " + table))
          .as("rows with equal bytes")
          .containsExactlyInAnyOrder(
              "10\t20", "20\t10", "10\t0", "20\t0", "0\t10", "0\t20", "1\t20");
      machine.sql("DROP TABLE " + table);
    }
  }

  private String anyTable() {
    return cluster.any(cluster.any(clients).tables());
  }

  private void backUpPartly() {
    switch (cluster.random.nextInt(3)) {
      case 0 -> backups.backUp("DATABASE k", "structure_only = 1", false);
      case 1 ->
          backups.backUp(
              "TABLE " + cluster.any(clients).tables().get(0), "structure_only = 0", false);
      default -> {
        cluster.any(cluster.shard(1)).stop();
        cluster.world.run(Duration.ofMinutes(1));
        assertThat(backups.backUp("DATABASE k", "coppice_allow_incomplete = 1", false))
            .contains("lacks");
      }
    }
  }

  private void damageAPart() {
    SimReplica machine = cluster.any(cluster.shard(1));
    String table = cluster.any(clients.get(0).tables());
    machine.damage(table, cluster.any(machine.parts(table)));
    cluster.must(() -> machine, "CHECK TABLE " + table);
    cluster.sync(machine, List.of(table)); // waits for the repair
  }

  /** Runs a statement, and cuts the power of a machine after one of the transactions. */
  private void interrupt(String restore) {
    boolean amongParts = cluster.random.nextBoolean();
    Predicate<List<Op>> counted = SimEnsemble.touching(amongParts ? "coppice_restores_v1/" : "/");
    AtomicInteger left = new AtomicInteger(cluster.random.nextInt(amongParts ? 24 : 160));
    for (SimReplica machine : cluster.machines) {
      machine
          .ensemble()
          .afterNext(
              ops -> counted.test(ops) && left.getAndDecrement() == 0, machine.disk()::crash);
    }
    cluster.failure(cluster.any(cluster.machines), restore);
    left.set(-1);
    cluster.pause(3000);
    cluster.recover();
  }

  private boolean reportsARestore() {
    return cluster.findings().stream().anyMatch(one -> one.startsWith("UNFINISHED_RESTORES"));
  }

  private void interruptARestore() {
    SimReplica machine = cluster.any(cluster.machines);
    String restore = backups.backUp();
    Map<String, List<RowLedger.Row>> before = BackupLedger.contents(cluster);
    machine.sql("DROP DATABASE k ON CLUSTER grid SYNC");
    interrupt(restore);
    Map<String, List<RowLedger.Row>> now = BackupLedger.contents(cluster);
    boolean partial = !now.isEmpty() && !now.equals(before);
    assertThat(!partial || reportsARestore()).as("a finding about the missing rows").isTrue();
    RetryingClient client = cluster.any(clients);
    RetryingClient.Insert insert = client.next(cluster.any(cluster.machines));
    if (partial && now.keySet().equals(before.keySet())) {
      useMeanwhile(machine, restore, before);
    }
    cluster.failure(insert.machine(), insert.statement());
    // Only a RESTORE that had been complete is refused, which the ledger checks.
    cluster
        .failure(machine, restore)
        .ifPresent(
            e ->
                assertThat(e.code() == ErrorCode.CANNOT_RESTORE_TABLE && !partial)
                    .as("the RESTORE resumes: %s", e)
                    .isTrue());
    cluster.recover();
    assertThat(reportsARestore()).as("a finding after the RESTORE").isFalse();
    client.complete(insert);
  }

  /** Does one of the things that an operator may do before the RESTORE is run again. */
  private void useMeanwhile(
      SimReplica machine, String restore, Map<String, List<RowLedger.Row>> before) {
    String table = anyTable();
    String ofTable = restore.replace("DATABASE k", "TABLE " + table);
    switch (cluster.random.nextInt(5)) {
      case 0 -> machine.sql(ofTable);
      case 1 ->
          machine.sql(ofTable.replace(table, table + " PARTITION " + cluster.random.nextInt(3)));
      case 2 ->
          assertThat(backups.backUp("DATABASE k", "structure_only = 0", false))
              .contains("is unfinished");
      case 3 -> {
        machine.sql("DELETE FROM " + table + " WHERE n != 1");
        if (cluster.failure(machine, ofTable).isEmpty()) {
          assertThat(RunbookRun.rows(cluster, machine.name(), table))
              .as("restored rows of %s", table)
              .isEqualTo(before.get(table + " on " + machine));
        } else {
          machine.sql("TRUNCATE TABLE " + table);
        }
      }
      default -> {
        machine.sql("SYSTEM ABANDON RESTORE ON CLUSTER grid");
        cluster.recover();
        assertThat(reportsARestore()).as("a finding after giving up").isFalse();
        machine.sql("DROP DATABASE k ON CLUSTER grid SYNC");
      }
    }
    cluster.recover();
  }

  /** A replica gets a row while the other is offline, and leaves. Any statement may be refused. */
  private void dropTheLastCopy(String settings) {
    List<SimReplica> shard = new ArrayList<>(cluster.shard(1));
    String table = "t" + names++;
    shard.forEach(machine -> createReplica(machine, table, "Int64"));
    SimReplica leaving = shard.remove(cluster.random.nextInt(2));
    SimReplica heir = shard.get(0);
    heir.sql("DETACH TABLE " + table);
    if (cluster.random.nextBoolean()) {
      leaving.sql("CREATE TABLE %s_stage (n Int64) ORDER BY () AS SELECT 1".formatted(table));
      leaving.sql("ALTER TABLE %s REPLACE PARTITION tuple() FROM %<s_stage".formatted(table));
    } else {
      leaving.sql("INSERT INTO " + table + " VALUES (1)");
    }
    cluster.failure(leaving, "DROP TABLE " + table + settings);
    cluster.failure(leaving, "DROP TABLE " + table + "_stage");
    boolean replaced =
        cluster.random.nextBoolean()
            && cluster
                .failure(
                    leaving, "SYSTEM DROP REPLICA '%s' FROM ZKPATH '/%s'".formatted(heir, table))
                .isEmpty();
    cluster.pause(120_000);
    if (replaced) {
      heir = cluster.machine("c");
      createReplica(heir, table, "Int64");
    } else {
      heir.sql("ATTACH TABLE " + table);
    }
    cluster.recover();
    assertThat(heir.sql("SELECT n FROM " + table)).as("the last copy").containsExactly("1");
    if (replaced) { // its detached table would start again without znodes
      shard.get(0).sql("ATTACH TABLE " + table);
    }
    cluster.world.everywhere("DROP TABLE IF EXISTS " + table);
  }

  /** A replica leaves with a detached part that the other has never fetched. */
  private void dropADetachedCopy() {
    String table = "t" + names++;
    cluster.shard(1).forEach(machine -> createReplica(machine, table, "Int64"));
    cluster.shard(1).forEach(machine -> machine.sql("SYSTEM STOP FETCHES " + table));
    SimReplica leaving = cluster.any(cluster.shard(1));
    leaving.sql("INSERT INTO " + table + " VALUES (1)");
    leaving.sql("ALTER TABLE " + table + " DETACH PARTITION tuple()");
    cluster.pause(10_000);
    if (cluster.failure(leaving, "DROP TABLE " + table).isEmpty()) {
      cluster.pause(120_000);
      assertThat(cluster.findings())
          .as("the detached copy")
          .anyMatch(one -> one.startsWith("LEAVING_REPLICAS") && one.contains(table + " "));
    }
    cluster.world.everywhere("DROP TABLE IF EXISTS " + table);
  }
}
