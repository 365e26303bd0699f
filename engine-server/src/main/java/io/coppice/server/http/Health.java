package io.coppice.server.http;

import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.List;

/** What monitors ask a server without being a user. Asks no coordinator. Stateless. */
final class Health {
  /** ClickHouse's {@code min_relative_delay_to_close}. */
  private static final long MOST_DELAY_SECONDS = 300;

  private Health() {}

  /** A line for each replica that is read-only or far behind; empty if there is none. */
  static String complaints(Engine engine) {
    StringBuilder out = new StringBuilder();
    for (Table table : engine.tables()) {
      table
          .replica()
          .ifPresent(
              replica -> {
                long delay = replica.delaySeconds();
                if (replica.readOnly() || delay >= MOST_DELAY_SECONDS) {
                  out.append(table.name().text())
                      .append(
                          replica.readOnly()
                              ? ":\tis readonly.\n"
                              : ":\tAbsolute delay: " + delay + ".\n");
                }
              });
    }
    return out.toString();
  }

  /** system.events and system.metrics in the text format of Prometheus, with ClickHouse's names. */
  static String metrics(Engine engine, int running) throws IOException {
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
        replicas.stream().filter(ReplicatedTable::readOnly).count(),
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
    return out.toString();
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
