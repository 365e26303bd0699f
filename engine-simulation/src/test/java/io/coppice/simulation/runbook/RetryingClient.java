package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.simulation.SimReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Fills a table of the database {@code k} and the target of its view. It repeats each insert until
 * that is acknowledged, and often beyond.
 */
final class RetryingClient {
  private static final int PARTITIONS = 3;

  private final RunbookWorld cluster;
  private final boolean replicated;
  private final List<String> tables;
  private final RowLedger ledger = new RowLedger();
  private int last;

  /** An insert, with the machine of its first attempt. */
  record Insert(SimReplica machine, String statement, List<RowLedger.Span> rows) {}

  RetryingClient(RunbookWorld cluster, boolean replicated) {
    this.cluster = cluster;
    this.replicated = replicated;
    String source = replicated ? "k.replicated" : "k.plain";
    tables = List.of(source, source + "_target");
    SimReplica machine = cluster.any(cluster.machines);
    for (String table : tables) {
      machine.sql(
          "CREATE TABLE %s ON CLUSTER grid (who Int32, n Int32, at DateTime64(6) DEFAULT now64(6)) ENGINE = %s PARTITION BY n %% %s ORDER BY n %s"
              .formatted(
                  table,
                  replicated
                      ? "ReplicatedMergeTree('/" + table + "/{shard}', '{replica}')"
                      : "MergeTree",
                  PARTITIONS,
                  replicated ? "" : "SETTINGS non_replicated_deduplication_window = 1000"));
    }
    machine.sql(
        "CREATE MATERIALIZED VIEW %s_view ON CLUSTER grid TO %s AS SELECT who, n FROM %s"
            .formatted(source, tables.get(1), source));
    cluster.machines.forEach(one -> complete(next(one)));
  }

  List<String> tables() {
    return tables;
  }

  /** An unused number of the first partition. */
  private int fresh() {
    last += PARTITIONS;
    return last;
  }

  private Insert insert(SimReplica machine, String data, int who, int... numbers) {
    tables.forEach(table -> ledger.leads(who, table));
    return new Insert(
        machine,
        "INSERT INTO " + tables.get(0) + " " + data,
        IntStream.of(numbers).mapToObj(n -> ledger.sending(who, n)).toList());
  }

  private Insert values(SimReplica machine, int who, int... numbers) {
    return insert(
        machine,
        IntStream.of(numbers)
            .mapToObj(n -> "(" + who + ", " + n + ")")
            .collect(Collectors.joining(", ", "(who, n) VALUES ", "")),
        who,
        numbers);
  }

  /** Only rows without a default of the clock are recognized by partition, in any block. */
  private Insert timed(SimReplica machine, int who, int... numbers) {
    return insert(
        machine,
        IntStream.of(numbers)
            .mapToObj(n -> "(" + who + ", " + n + ", 0)")
            .collect(Collectors.joining(", ", "VALUES ", "")),
        who,
        numbers);
  }

  /** A new insert with a row for each partition. */
  Insert next(SimReplica machine) {
    return values(machine, fresh(), 0, 1, 2);
  }

  /** Any machine that must know the insert. */
  private SimReplica forRetry(Insert insert) {
    return replicated && cluster.shard(1).contains(insert.machine())
        ? cluster.any(cluster.shard(1))
        : insert.machine();
  }

  void complete(Insert insert) {
    cluster.must(() -> forRetry(insert), insert.statement());
    insert.rows().forEach(RowLedger.Span::end);
  }

  /** Sends inserts that look alike, each at least twice. */
  void insertAndRetry() {
    SimReplica machine = cluster.any(cluster.machines);
    int x = fresh();
    int y = fresh();
    List<Insert> inserts =
        switch (cluster.random.nextInt(replicated ? 6 : 5)) {
          case 0 -> List.of(next(machine));
          case 1 ->
              List.of(
                  values(machine, x, y),
                  insert(machine, "(n, who) VALUES (%s, %s)".formatted(x, y), y, x));
          case 2 ->
              List.of(
                  values(machine, x, y),
                  insert(machine, "(n) VALUES (%s), (%s)".formatted(x, y), 0, x, y));
          case 3 ->
              List.of(
                  insert(
                      machine, "FORMAT JSONEachRow {\"who\":%s,\"n\":%s}".formatted(x, y), x, y));
          case 4 ->
              List.of(insert(machine, "FORMAT CSVWithNames\nwho,n\n%s,%s\n".formatted(x, y), x, y));
          default ->
              List.of(timed(machine, x, x, y), timed(machine, x, y, x), timed(machine, x, x, y, 1));
        };
    for (Insert insert : inserts) {
      boolean cut = cluster.random.nextInt(3) == 0;
      if (cut) {
        machine.disk().crashAt(machine.disk().operations() + cluster.random.nextInt(300));
      }
      cluster.failure(machine, insert.statement());
      if (cut) {
        machine.crash();
        cluster.restart(machine);
      }
      cluster.pause(2000);
      complete(insert);
    }
  }

  /** Repeats inserts whose format leaves out the time of some or all rows. */
  void retryWithOmittedFields() {
    for (String format :
        List.of(
            "JSONEachRow {\"who\":%s,\"n\":1} {\"who\":%<s,\"n\":4}",
            "JSONEachRow {\"who\":%s,\"n\":1} {\"who\":%<s,\"n\":4,\"at\":\"2020-01-01 00:00:00\"}",
            "CSVWithNames\nwho,n\n%s,1\n%<s,4\n",
            "Values (%s, 1, NULL), (%<s, 4, 0)")) {
      for (String settings :
          List.of("", "SETTINGS async_insert = 1, async_insert_deduplicate = 1")) {
        int who = fresh();
        Insert insert =
            insert(
                cluster.any(cluster.machines),
                settings + " FORMAT " + format.formatted(who),
                who,
                1,
                4);
        insert.machine().sql(insert.statement());
        cluster.pause(2000);
        complete(insert);
      }
    }
  }

  /** Checks that the table and the target have each acknowledged row once. */
  void check() {
    for (String table : tables) {
      List<RowLedger.Row> found = new ArrayList<>(RunbookRun.rows(cluster, "a", table));
      if (replicated) {
        assertThat(RunbookRun.rows(cluster, "b", table))
            .as("rows of %s on b", table)
            .isEqualTo(found);
      } else {
        found.addAll(RunbookRun.rows(cluster, "b", table));
      }
      found.addAll(RunbookRun.rows(cluster, "c", table));
      ledger.requireExact(table, found);
    }
  }
}
