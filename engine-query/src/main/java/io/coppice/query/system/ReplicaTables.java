package io.coppice.query.system;

import io.coppice.engine.Engine;
import io.coppice.engine.Replication;
import io.coppice.engine.Table;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.execute.FetchInfo;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.queue.QueueInfo;
import io.coppice.replicated.table.ReplicaStatus;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/** The tables about replicas, their queues and their fetches. */
final class ReplicaTables {
  private static final List<String> MERGE_TYPES =
      List.of("Regular", "TTLDelete", "TTLRecompress", "TTLDrop");

  /** The columns of system.replicas for which ZooKeeper is asked. */
  private static final List<String> FROM_ZOOKEEPER =
      List.of(
          "log_max_index",
          "total_replicas",
          "active_replicas",
          "lost_part_count",
          "replica_is_active");

  private ReplicaTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put(
        "replicas",
        asked ->
            rows(
                asked,
                (table, replica) ->
                    List.of(
                        replica(
                            asked.engine(),
                            table,
                            replica,
                            FROM_ZOOKEEPER.stream().anyMatch(asked.wanted())))));
    sources.put("replication_queue", asked -> rows(asked, ReplicaTables::queue));
    sources.put(
        "replicated_fetches",
        asked ->
            rows(
                asked,
                (table, replica) ->
                    replica.fetches().stream()
                        .map(fetch -> fetch(asked.engine(), table, fetch))
                        .toList()));
  }

  /** Only of the tables that are asked for: a replica's status takes round trips. */
  private static List<SystemRow> rows(
      SystemTables.Asked asked, BiFunction<Table, ReplicatedTable, List<SystemRow>> of)
      throws IOException {
    return ServedTables.rows(
        asked.tables(),
        (table, rows) ->
            table.replica().ifPresent(replica -> rows.addAll(of.apply(table, replica))));
  }

  private static SystemRow row(Table table) {
    return new SystemRow()
        .set("database", table.name().database())
        .set("table", table.name().table());
  }

  private static SystemRow replica(
      Engine engine, Table table, ReplicatedTable replica, boolean asking) {
    ReplicaStatus status = replica.status(asking);
    Replication.Place place = engine.replication().orElseThrow().place(table);
    List<QueueInfo> queue = replica.queue();
    SystemRow named = row(table);
    long since = replica.readOnlySinceMillis();
    if (status.readOnly() && since > 0) {
      named.time("readonly_start_time", since);
    }
    SystemRow row =
        named
            .set("uuid", table.uuid())
            .set("engine", table.create().engine().orElseThrow().name())
            .set("is_leader", status.leader())
            .set("can_become_leader", status.canLead())
            .set("is_readonly", status.readOnly())
            .set("is_session_expired", status.sessionExpired())
            .set(
                "future_parts",
                queue.stream()
                    .filter(QueueInfo::executing)
                    .mapToLong(info -> info.entry().action().virtualParts().size())
                    .sum())
            .set("parts_to_check", status.partsToCheck())
            .set("zookeeper_name", place.ensembleName())
            .set("zookeeper_path", status.path())
            .set("replica_name", status.name())
            .set("replica_path", place.paths().replica(status.name()).root())
            .set("columns_version", -1)
            .set("queue_size", queue.size())
            .time(
                "queue_oldest_time",
                1000
                    * queue.stream()
                        .mapToLong(info -> info.entry().createTimeSeconds())
                        .min()
                        .orElse(0))
            .set("log_max_index", status.logMaxIndex())
            .set("log_pointer", status.logPointer())
            .time("last_queue_update", status.pulledMillis())
            .set("total_replicas", status.replicas().size())
            .set("active_replicas", Collections.frequency(status.replicas().values(), true))
            .set("lost_part_count", status.lostPartCount())
            .set("last_queue_update_exception", replica.pullFailure().map(Secrets::mask))
            .set("zookeeper_exception", status.readOnlyReason())
            .flags("replica_is_active", status.replicas());
    List<LogEntry> inserts = oldestFirst(queue, "GET_PART", "ATTACH_PART");
    waiting(row, "inserts", "get", inserts);
    waiting(row, "merges", "merge_to", oldestFirst(queue, "MERGE_PARTS"));
    waiting(row, "part_mutations", "mutate_to", oldestFirst(queue, "MUTATE_PART"));
    return row.set("absolute_delay", replica.delaySeconds());
  }

  private static List<LogEntry> oldestFirst(List<QueueInfo> queue, String... types) {
    return queue.stream()
        .map(QueueInfo::entry)
        .filter(entry -> List.of(types).contains(entry.action().type()))
        .sorted(Comparator.comparingLong(LogEntry::createTimeSeconds))
        .toList();
  }

  private static void waiting(SystemRow row, String kind, String verb, List<LogEntry> entries) {
    row.set(kind + "_in_queue", entries.size());
    if (!entries.isEmpty()) {
      row.time(kind + "_oldest_time", 1000 * entries.get(0).createTimeSeconds())
          .set("oldest_part_to_" + verb, newPart(entries.get(0).action()));
    }
  }

  private static Optional<PartName> newPart(Action action) {
    return action instanceof Action.DropRange drop
        ? Optional.of(drop.range())
        : action.virtualParts().stream().findFirst();
  }

  private static List<SystemRow> queue(Table table, ReplicatedTable replica) {
    List<SystemRow> rows = new ArrayList<>();
    for (QueueInfo info : replica.queue()) {
      LogEntry entry = info.entry();
      Action action = entry.action();
      SystemRow row =
          row(table)
              .set("replica_name", replica.name())
              .set("position", rows.size())
              .set("node_name", info.node())
              .set("type", action.type())
              .time("create_time", 1000 * entry.createTimeSeconds())
              .set("required_quorum", entry.quorum())
              .set("source_replica", entry.sourceReplica())
              .set("new_part_name", newPart(action))
              .set("is_detach", action instanceof Action.DropRange drop && drop.detach())
              .set("is_currently_executing", info.executing())
              .set("num_tries", info.tries())
              .set("last_exception", info.failure().map(Throwable::getMessage))
              .time("last_exception_time", info.failureMillis())
              .time("last_attempt_time", info.lastAttemptMillis())
              .set("num_postponed", Math.min(info.postponed(), Integer.MAX_VALUE))
              .set("postpone_reason", info.postponeReason())
              .time("last_postpone_time", info.postponeMillis());
      if (action instanceof Action.MergeParts merge) {
        row.set("parts_to_merge", merge.sources().stream().map(PartName::text).toList())
            .set("merge_type", MERGE_TYPES.get(merge.mergeType() - 1));
      } else if (action instanceof Action.MutatePart mutate) {
        row.set("parts_to_merge", List.of(mutate.source().text()));
      }
      rows.add(row);
    }
    return rows;
  }

  private static SystemRow fetch(Engine engine, Table table, FetchInfo fetch) {
    return row(table)
        .set("elapsed", (engine.config().time().monotonicNanos() - fetch.startedNanos()) / 1e9)
        .set("progress", fetch.doneBytes() / (double) Math.max(1, fetch.totalBytes()))
        .set("result_part_name", fetch.part())
        .set(
            "result_part_path",
            table.directory().describe((fetch.toDetached() ? "detached/" : "") + fetch.part())
                + "/")
        .set("partition_id", fetch.part().partition())
        .set("total_size_bytes_compressed", fetch.totalBytes())
        .set("bytes_read_compressed", fetch.doneBytes())
        .set("source_replica_path", fetch.sourcePath())
        .set("source_replica_hostname", fetch.source().host())
        .set("source_replica_port", fetch.source().port())
        .set("interserver_scheme", fetch.source().scheme())
        .set("URI", uri(fetch))
        .set("thread_id", fetch.threadId())
        .set("to_detached", fetch.toDetached());
  }

  private static String uri(FetchInfo fetch) {
    return "%s://%s:%s/?endpoint=%s&part=%s&compress=false"
        .formatted(
            fetch.source().scheme(),
            fetch.source().host(),
            fetch.source().port(),
            URLEncoder.encode("DataPartsExchange:" + fetch.sourcePath(), StandardCharsets.UTF_8),
            fetch.part().text());
  }
}
