package io.coppice.server.http;

import io.coppice.distributed.send.QueueStatus;
import io.coppice.engine.DiskUsage;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.engine.backup.UnfinishedRestores;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.CatchUpGate;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.DiskInfo;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.status.ServerStatus;
import io.coppice.query.status.TableFigures;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** What monitors ask a server without being a user. Asks no coordinator. Stateless. */
final class Health {
  /** ClickHouse's {@code min_relative_delay_to_close}. */
  private static final long MAX_DELAY_SECONDS = 300;

  private Health() {}

  /**
   * A line for stale grants, for each log of statements that the server has not caught up with, and
   * for each replica that is not available, read-only or far behind; empty if there is none.
   */
  static String complaints(Engine engine, Predicate<TableName> named) {
    StringBuilder out = new StringBuilder();
    if (engine.breakage().isPresent()) {
      out.append("The engine:\tis broken.\n");
    }
    if (engine.access().staleness().isPresent()) {
      out.append("Users and grants:\tcannot be read from ZooKeeper.\n");
    }
    for (CatchUpGate.Lag lag : engine.ddl().gate().lags()) {
      out.append(
              lag.database()
                  .map(
                      name ->
                          named.test(TableName.of(name, "*")) ? "Database " + name : "A database")
                  .orElse("ON CLUSTER"))
          .append(":\thas not caught up.\n");
    }
    engine.backups().unfinishedRestores().list().stream()
        .filter(one -> one.state() == UnfinishedRestores.State.INTERRUPTED && one.entry().closed())
        .filter(one -> !one.entry().renamed()) // a failed copy must not take servers out of service
        .map(one -> named.test(one.table()) ? one.table().text() : "A table")
        .distinct()
        .forEach(table -> out.append(table).append(":\tits RESTORE was interrupted.\n"));
    for (TableName table : unavailableReplicas(engine)) {
      out.append(named.test(table) ? table.text() : "A replica").append(":\tis not available.\n");
    }
    for (Table table : engine.tables()) {
      table
          .replica()
          .ifPresent(
              replica -> {
                long delay = replica.delaySeconds();
                if (replica.readOnly() || delay >= MAX_DELAY_SECONDS) {
                  out.append(named.test(table.name()) ? table.name().text() : "A replica")
                      .append(
                          replica.readOnly()
                              ? ":\tis readonly.\n"
                              : ":\tAbsolute delay: " + delay + ".\n");
                }
              });
    }
    return out.toString();
  }

  /** The replicated tables that could not be opened, or were opened without ZooKeeper. */
  private static List<TableName> unavailableReplicas(Engine engine) {
    Predicate<CreateTable> replicated = create -> create.engineName().startsWith("Replicated");
    return Stream.concat(
            engine.unservedTables().values().stream()
                .flatMap(table -> table.entry().stream())
                .filter(table -> replicated.test(table.create()))
                .map(TableEntry::name),
            engine.tables().stream()
                .filter(
                    table -> !engine.config().readOnly() && engine.config().replication().isEmpty())
                .filter(table -> replicated.test(table.create()))
                .map(Table::name))
        .toList();
  }

  /** system.events and system.metrics in the text format of Prometheus, with ClickHouse's names. */
  static String metrics(Engine engine, int running, Predicate<TableName> named) throws IOException {
    StringBuilder out = new StringBuilder();
    Session session = new Session(engine);
    add(
        session,
        "SELECT concat('ClickHouseProfileEvents_', event), toString(value) FROM system.events",
        "counter",
        out);
    add(
        session,
        "SELECT concat('ClickHouseMetrics_', metric), toString(value) FROM system.metrics",
        "gauge",
        out);
    List<ReplicatedTable> replicas =
        engine.tables().stream().flatMap(table -> table.replica().stream()).toList();
    add("ClickHouseMetrics_Query", running, "gauge", out);
    add(
        "ClickHouseMetrics_ReadonlyReplica",
        replicas.stream().filter(ReplicatedTable::readOnly).count()
            + unavailableReplicas(engine).size(),
        "gauge",
        out);
    add(
        "ClickHouseAsyncMetrics_ReplicasSumQueueSize",
        replicas.stream().mapToLong(replica -> replica.queue().size()).sum(),
        "gauge",
        out);
    add(
        "ClickHouseAsyncMetrics_ReplicasMaxAbsoluteDelay",
        replicas.stream()
            .filter(replica -> !replica.readOnly())
            .mapToLong(ReplicatedTable::delaySeconds)
            .reduce(0, Math::max),
        "gauge",
        out);
    DiskUsage disk = engine.diskUsage();
    add("ClickHouseAsyncMetrics_DiskAvailable_default", disk.freeBytes(), "gauge", out);
    add("coppice_disk_free_bytes", disk.freeBytes(), "gauge", out);
    disk.totalBytes()
        .ifPresent(
            bytes -> {
              add("ClickHouseAsyncMetrics_DiskTotal_default", bytes, "gauge", out);
              add("coppice_disk_total_bytes", bytes, "gauge", out);
            });
    for (DiskInfo other : engine.disks()) {
      if (!other.name().equals(DiskConfig.DEFAULT) && !other.remote()) {
        add(
            "ClickHouseAsyncMetrics_DiskAvailable_" + other.name(),
            other.freeBytes(),
            "gauge",
            out);
        other
            .totalBytes()
            .ifPresent(
                bytes ->
                    add("ClickHouseAsyncMetrics_DiskTotal_" + other.name(), bytes, "gauge", out));
      }
    }
    findings(engine, out);
    byTable(engine, named, out);
    return out.toString();
  }

  private static void findings(Engine engine, StringBuilder out) {
    out.append("# TYPE coppice_findings gauge\n");
    ServerStatus.findings(engine)
        .forEach(
            (kind, found) -> {
              for (String severity : List.of("warning", "error")) {
                out.append(
                    "coppice_findings{kind=\"%s\",severity=\"%s\"} %s\n"
                        .formatted(
                            kind.label(),
                            severity,
                            found.stream()
                                .filter(one -> severity.equals(one.fields().get("severity")))
                                .count()));
              }
            });
  }

  private static void byTable(Engine engine, Predicate<TableName> named, StringBuilder out) {
    List<TableFigures> all =
        TableFigures.of(engine).stream().filter(t -> named.test(t.table().name())).toList();
    List<TableFigures> replicas =
        all.stream().filter(t -> t.table().replica().isPresent()).toList();
    Function<TableFigures, TableName> name = figures -> figures.table().name();
    labelled("table_parts", all, name, TableFigures::parts, out);
    labelled("table_max_parts_in_partition", all, name, TableFigures::mostParts, out);
    labelled("table_rows", all, name, TableFigures::rows, out);
    labelled("table_bytes", all, name, TableFigures::bytes, out);
    labelled("replica_read_only", replicas, name, figures -> figures.readOnly() ? 1 : 0, out);
    labelled("replica_delay_seconds", replicas, name, TableFigures::delaySeconds, out);
    labelled("replica_queue_size", replicas, name, TableFigures::queueSize, out);
    List<DistributedTable> spools =
        engine.distribution().tables().stream().filter(t -> named.test(t.name())).toList();
    labelled("spool_files", spools, DistributedTable::name, sum(q -> q.pending().files()), out);
    labelled("spool_bytes", spools, DistributedTable::name, sum(q -> q.pending().sizeBytes()), out);
    labelled(
        "spool_broken_files", spools, DistributedTable::name, sum(q -> q.broken().files()), out);
  }

  private static ToLongFunction<DistributedTable> sum(ToLongFunction<QueueStatus> value) {
    return table -> table.queues().stream().mapToLong(value).sum();
  }

  private static <T> void labelled(
      String metric,
      List<T> tables,
      Function<T, TableName> name,
      ToLongFunction<T> value,
      StringBuilder out) {
    out.append("# TYPE coppice_").append(metric).append(" gauge\n");
    for (T table : tables) {
      out.append("coppice_")
          .append(metric)
          .append("{database=\"")
          .append(label(name.apply(table).database().orElseThrow()))
          .append("\",table=\"")
          .append(label(name.apply(table).table()))
          .append("\"} ")
          .append(value.applyAsLong(table))
          .append('\n');
    }
  }

  private static String label(String text) {
    return text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  private static void add(Session session, String query, String type, StringBuilder out)
      throws IOException {
    try (QueryResult rows = session.execute(query)) {
      while (rows.next()) {
        for (int row = 0; row < rows.batch().getRowCount(); row++) {
          add(
              rows.batch().getVector(0).getObject(row),
              rows.batch().getVector(1).getObject(row),
              type,
              out);
        }
      }
    }
  }

  private static void add(Object name, Object value, String type, StringBuilder out) {
    out.append("# TYPE %s %s\n%1$s %s\n".formatted(name, type, value));
  }
}
