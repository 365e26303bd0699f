package io.coppice.simulation.runbook;

import static io.coppice.simulation.runbook.RunbookWorld.table;
import static io.coppice.simulation.runbook.RunbookWorld.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.rebalance.Move;
import io.coppice.distributed.rebalance.Rebalance;
import io.coppice.engine.PartInfo;
import io.coppice.engine.Table;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates the tables and their writers, and does the jobs as the manual describes them. It repeats
 * what fails.
 *
 * <pre>
 * src      → dst, and default.total, which both shards share     producers, one name on both shards
 * eu, us   → pool                                                Null tables; producers of one name
 * again    → late, while that view exists                        a client with deduplication
 * </pre>
 */
final class Operator {
  static final String TOTAL = "default.total";
  private static final List<String> OF_PRODUCERS = List.of("r.src", "r.dst", "r.pool");
  private static final List<String> ALL = List.of("r.src", "r.dst", "r.pool", "r.again", "r.late");

  final List<Writer> writers = new ArrayList<>();
  final List<SimWorld.Task<Boolean>> tasks = new ArrayList<>();
  private final RunbookWorld cluster;
  private final SimWorld world;
  private final RowLedger ledger;
  private final Writer client;
  private Optional<RowLedger.Span> lateView = Optional.empty();
  private final List<Writer> moved = new ArrayList<>();
  private boolean restoredSinceMove;
  private boolean restoring;
  private int names;
  private String euView = "of_eu";

  Operator(RunbookWorld cluster, RowLedger ledger) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.ledger = ledger;
    world.everywhere(
        "CREATE TABLE "
            + TOTAL
            + RunbookWorld.COLUMNS
            + "ReplicatedMergeTree('/total', '{replica}') ORDER BY n");
    for (String name : ALL) {
      cluster.ddl(
          "CREATE " + table(name, !name.equals("r.late") && cluster.random.nextInt(3) == 0));
    }
    cluster.ddl(
        "CREATE TABLE r.eu" + RunbookWorld.COLUMNS + "Null",
        "CREATE TABLE r.us" + RunbookWorld.COLUMNS + "Null",
        view("of_src", "r.src", "r.dst"),
        view("of_all", "r.src", TOTAL),
        view(euView, "r.eu", "r.pool"),
        view("of_us", "r.us", "r.pool"));
    client = start(1, "again", "", "r.again");
    start(1, "src", "p", "r.src", "r.dst", TOTAL);
    start(2, "src", "p", "r.src", "r.dst", TOTAL);
    start(2, "src", "second", "r.src", "r.dst", TOTAL);
    start(1, "eu", "p", "r.pool");
  }

  private Writer start(int shard, String table, String producer, String... reached) {
    Writer writer = new Writer(cluster, ledger, writers.size(), shard, table, producer);
    Stream.of(reached).forEach(one -> ledger.leads(writer.who, one));
    writers.add(writer);
    tasks.add(world.begin(writer::run));
    return writer;
  }

  /** Whether a RESTORE is running. */
  boolean restoring() {
    return restoring;
  }

  void run(Job job) {
    world.trace(() -> "job " + job);
    Runnable steps =
        switch (job) {
          case RETURN_OF_A_REPLICA -> this::returnOfAReplica;
          case REPLACE_A_VIEW -> this::replaceAView;
          case RESTORE_A_BACKUP -> this::restoreABackup;
          case CONVERT_A_TABLE -> this::convertATable;
          case SWAP_BY_RENAMES -> this::swapByRenames;
          case REPLACE_A_REPLICA -> this::replaceAReplica;
          case EMPTY_A_SHARD -> this::emptyAShard;
          case RESTORE_ZOOKEEPER -> this::restoreZooKeeper;
          case LOSE_A_PART -> this::loseAPart;
        };
    steps.run();
    cluster.reserved.clear();
    stateUnknownPositions();
  }

  private List<Writer> producers(Predicate<Writer> which) {
    return writers.stream()
        .filter(one -> !one.producer.isEmpty() && !one.stopped() && which.test(one))
        .toList();
  }

  /** Keeps faults from cutting the power of some machines until the job ends. */
  private void reserve(List<SimReplica> machines) {
    world.runUntil(Duration.ofHours(1), () -> machines.stream().allMatch(SimReplica::up));
    cluster.reserved.addAll(machines);
  }

  private void returnOfAReplica() {
    SimReplica away = cluster.any(cluster.shard(1));
    reserve(cluster.shard(1));
    if (cluster.random.nextBoolean()) {
      away.stop();
    } else {
      away.crash();
    }
    world.run(Weather.LONGEST_LINGER);
    for (int i = cluster.random.nextInt(6); i > 0; i--) {
      cluster.ddl("ALTER TABLE r.eu MODIFY COMMENT 'change " + i + "'");
    }
    if (lateView.isEmpty()) {
      cluster.ddl(view("of_again", "r.again", "r.late"));
      lateView = Optional.of(ledger.leads(client.who, "r.late"));
    } else if (cluster.random.nextBoolean()) {
      lateView.get().end();
      lateView = Optional.empty();
      cluster.ddl("DROP TABLE IF EXISTS r.of_again");
    }
    if (cluster.random.nextBoolean()) {
      RowLedger.Span emptying = ledger.emptying("r.again");
      RowLedger.Span ids = ledger.losingIds();
      if (cluster.random.nextBoolean()) {
        cluster.ddl("CREATE OR REPLACE " + table("r.again", false));
      } else {
        cluster.ddl(
            "DROP TABLE IF EXISTS r.again",
            "CREATE " + table("IF NOT EXISTS r.again", cluster.random.nextBoolean()));
      }
      emptying.end();
      ids.end();
    }
    client.hold();
    client.flush();
    cluster.restart(away);
    for (int i = 0; i < 3; i++) {
      client.insert(away);
    }
    client.release();
  }

  private void replaceAView() {
    String producer = "q" + names++;
    start(1, "eu", producer, "r.pool").flush();
    List<Writer> held = producers(one -> one.table.equals("eu"));
    held.forEach(Writer::hold);
    cluster.ddl("DROP TABLE IF EXISTS r." + euView);
    start(1, "us", producer, "r.pool").flush();
    euView = cluster.random.nextBoolean() ? "of_eu" : "of_eu_" + names;
    cluster.ddl(view(euView, "r.eu", "r.pool"));
    held.forEach(Writer::release);
  }

  private void restoreABackup() {
    SimReplica machine = cluster.any(cluster.shard(1));
    reserve(List.of(machine));
    String tables =
        OF_PRODUCERS.stream().map(one -> "TABLE " + one).collect(Collectors.joining(", "));
    String place;
    do {
      place = " Disk('b', 'backup" + names++ + "')";
    } while (cluster.attempt(machine, "BACKUP " + tables + " TO" + place).isEmpty());
    cluster.pause(10_000);
    List<Writer> held = producers(one -> one.shard() == 1);
    held.forEach(Writer::hold);
    held.forEach(Writer::flush);
    for (String table : OF_PRODUCERS) {
      cluster.must(() -> machine, "ALTER TABLE " + table + " DROP PARTITION ALL");
    }
    restoring = true;
    cluster.must(
        () -> machine,
        "RESTORE "
            + tables
            + " FROM"
            + place
            + " SETTINGS allow_non_empty_tables = "
            + cluster.random.nextInt(2));
    restoring = false;
    restoredSinceMove = !moved.isEmpty();
    held.forEach(Writer::release);
  }

  private void convertATable() {
    boolean shared = cluster.definition("src").contains("shared_storage");
    cluster.ddl("CREATE " + table("IF NOT EXISTS r.fresh", !shared));
    for (int shard = 1; shard <= 2; shard++) {
      SimReplica machine = cluster.any(cluster.shard(shard));
      cluster.sync(machine, List.of());
      do {
        cluster.must(() -> machine, "ALTER TABLE r.fresh DROP PARTITION ALL");
      } while (cluster
              .attempt(machine, "ALTER TABLE r.fresh ATTACH PARTITION ALL FROM r.src")
              .isEmpty()
          || !cluster
              .must(
                  () -> machine,
                  "SELECT 1 FROM system.coppice_producers WHERE table = 'fresh' AND state = 'unknown'")
              .isEmpty());
    }
    cluster.pause(5000);
    cluster.ddlUnless(
        "EXCHANGE TABLES r.src AND r.fresh",
        () -> cluster.definition("src").contains("shared_storage") != shared);
    cluster.ddl("DROP TABLE IF EXISTS r.fresh");
  }

  private void swapByRenames() {
    List<Writer> held = producers(one -> one.table.equals("src"));
    held.forEach(Writer::hold);
    held.forEach(Writer::flush);
    boolean shared = cluster.definition("src").contains("shared_storage");
    cluster.ddl("CREATE " + table("IF NOT EXISTS r.fresh", shared));
    for (int shard = 1; shard <= 2; shard++) {
      SimReplica machine = cluster.any(cluster.shard(shard));
      cluster.sync(machine, List.of("r.src"));
      do {
        cluster.must(() -> machine, "ALTER TABLE r.fresh DROP PARTITION ALL");
      } while (cluster.attempt(machine, "INSERT INTO r.fresh SELECT * FROM r.src").isEmpty());
    }
    cluster.ddl("RENAME TABLE IF EXISTS r.src TO r.old");
    reserve(cluster.machines);
    cluster.machines.forEach(machine -> cluster.sync(machine, List.of()));
    cluster.machines.forEach(SimReplica::crash);
    cluster.machines.forEach(cluster::restart);
    cluster.ddl("RENAME TABLE IF EXISTS r.fresh TO r.src", "DROP TABLE IF EXISTS r.old");
    held.forEach(Writer::release);
  }

  private void replaceAReplica() {
    List<SimReplica> shard = new ArrayList<>(cluster.shard(1));
    reserve(shard);
    SimReplica leaving = shard.remove(cluster.random.nextInt(2));
    SimReplica staying = shard.get(0);
    staying.sql("SYSTEM STOP FETCHES");
    client.insert(leaving);
    SimWorld.Task<List<String>> fetching =
        world.begin(
            () -> {
              cluster.pause(20_000);
              return staying.sql("SYSTEM START FETCHES");
            });
    for (int attempt = 0; !dropsDatabase(leaving); attempt++) {
      assertThat(attempt).as("refusals of DROP DATABASE").isLessThan(50);
      cluster.pause(3000);
    }
    fetching.join();
    cluster.join(leaving);
  }

  /** False if the machine has rows that the other replica lacks. */
  private boolean dropsDatabase(SimReplica machine) {
    try {
      cluster.must(() -> machine, "DROP DATABASE IF EXISTS r");
      return true;
    } catch (EngineException e) {
      assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.TABLE_WAS_NOT_DROPPED);
      return false;
    }
  }

  private void emptyAShard() {
    List<Writer> moving = producers(one -> one.shard() == 2);
    if (Stream.of("src", "dst")
        .anyMatch(one -> cluster.definition(one).contains("shared_storage"))) {
      return; // shared tables do not move between shards
    }
    reserve(cluster.machines);
    SimReplica last = cluster.shard(2).get(0);
    cluster.must(() -> last, "SYSTEM STOP SHARD INSERTS r");
    if (restoredSinceMove) { // shard 1 no longer knows that it has copied their marks
      moved.forEach(writer -> dropProducer(last, writer));
    }
    for (Writer writer : moving) {
      writer.hold();
      writer.flush();
      if (writer.producer.equals("p")) { // shard 1 has that name too
        writer.stop();
        dropProducer(last, writer);
      }
    }
    for (String table : List.of("src", "dst")) {
      new Rebalance(
              new Rebalance.Request(RunbookWorld.GRID, TableName.of("r", table), Set.of(2), false),
              (server, statement) ->
                  cluster.machine(server.host()).sql(Duration.ofMinutes(10), statement).stream()
                      .map(row -> List.of(row.split("\t")))
                      .toList(),
              world.time())
          .run(
              new Rebalance.Progress() {
                @Override
                public void moving(int doneCount, List<Move> left) {}

                @Override
                public void retrying(EngineException failure) {}
              });
    }
    for (Writer writer : moving) {
      writer.moveTo(1);
      moved.add(writer);
      writer.release();
    }
  }

  private void dropProducer(SimReplica machine, Writer writer) {
    while (!cluster.must(() -> machine, "SELECT producer " + writer.mark()).isEmpty()) {
      cluster.attempt(
          machine, "SYSTEM DROP PRODUCER '" + writer.producer + "' FROM TABLE r." + writer.table);
    }
  }

  private void restoreZooKeeper() {
    reserve(cluster.machines);
    cluster.machines.forEach(machine -> cluster.sync(machine, List.of()));
    RowLedger.Span ids = ledger.losingIds();
    world.loseZnodes();
    List<SimReplica> order = new ArrayList<>(cluster.machines);
    Collections.shuffle(order, new Random(cluster.random.nextLong()));
    for (SimReplica machine : order) {
      cluster.restart(machine);
      restore(machine, "SYSTEM RESTORE DATABASE REPLICA r");
      String setAside =
          "SELECT database || '.' || table FROM system.replicas WHERE database LIKE 'r_broken%'";
      Stream.of(ALL, List.of(TOTAL), cluster.must(() -> machine, setAside))
          .flatMap(List::stream)
          .forEach(table -> restore(machine, "SYSTEM RESTORE REPLICA " + table));
    }
    ids.end();
  }

  private void restore(SimReplica machine, String statement) {
    try {
      cluster.must(() -> machine, statement);
    } catch (EngineException e) {
      assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.BAD_ARGUMENTS); // an attempt has done it
    }
  }

  private void loseAPart() {
    SimReplica alone = cluster.shard(2).get(0);
    reserve(List.of(alone));
    cluster.sync(alone, List.of("r.dst"));
    if (cluster.definition("dst").contains("shared_storage")) {
      return;
    }
    alone.call(
        Duration.ofMinutes(1),
        engine -> {
          Table table = engine.table(TableName.of("r", "dst"));
          for (PartInfo part : table.parts().stream().limit(1).toList()) {
            table.directory().within(part.name().text()).delete("data.bin");
          }
          return table;
        });
    cluster.must(() -> alone, "CHECK TABLE r.dst");
    cluster.sync(alone, List.of("r.dst"));
    // The operator gives the lost rows up, so each producer goes on after its acknowledged ones.
    for (Writer writer : producers(one -> one.shard() == 2)) {
      writer.hold();
      writer
          .stoppedBy()
          .filter("r.dst"::equals)
          .ifPresent(rows -> statePosition(writer, rows, writer.next()));
      writer.release();
    }
  }

  /** Finds each unknown position from the rows of the table that the error names. */
  void stateUnknownPositions() {
    for (Writer writer : producers(any -> true)) {
      writer.hold();
      writer.stoppedBy().ifPresent(rows -> statePosition(writer, rows, 0));
      writer.release();
    }
  }

  private void statePosition(Writer writer, String rows, long least) {
    long next = least;
    for (int shard = 1; shard <= 2; shard++) {
      SimReplica reader = cluster.any(cluster.shard(shard));
      cluster.sync(reader, List.of(rows));
      String after = "SELECT max(n + 1) FROM " + rows + " WHERE who = " + writer.who;
      next = Math.max(next, Long.parseLong(cluster.must(() -> reader, after).get(0)));
    }
    SimReplica machine = cluster.any(cluster.shard(writer.shard()));
    cluster.must(
        () -> machine,
        "SYSTEM SET PRODUCER '%s' TO %s IN TABLE r.%s"
            .formatted(writer.producer, next, writer.table));
  }
}
