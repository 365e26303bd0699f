package io.coppice.query.system;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.link.ReplicaErrors;
import io.coppice.distributed.send.QueueStatus;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;

/** The tables clusters and distribution_queue, and the metrics of spools. Stateless. */
final class DistributedTables {
  private DistributedTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("clusters", DistributedTables::clusters);
    sources.put("database_replicas", DatabaseReplicaTables::rows);
    sources.put("distribution_queue", asked -> queues(asked));
  }

  private static List<SystemRow> clusters(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    ReplicaErrors errors = asked.engine().distribution().errors();
    for (Cluster cluster : asked.engine().distribution().clusters().all()) {
      if (!asked.allows("cluster", cluster.name())) {
        continue;
      }
      BiConsumer<Cluster.Replica, SystemRow> ofDatabase =
          DatabaseReplicaTables.columns(asked, cluster);
      for (int s = 0; s < cluster.shards().size(); s++) {
        Cluster.Shard shard = cluster.shards().get(s);
        for (int r = 0; r < shard.replicas().size(); r++) {
          Cluster.Replica replica = shard.replicas().get(r);
          rows.add(
              new SystemRow()
                  .set("cluster", cluster.name())
                  .set("shard_num", s + 1)
                  .set("shard_weight", shard.weight())
                  .set("internal_replication", shard.internalReplication())
                  .set("replica_num", r + 1)
                  .set("host_name", replica.host())
                  .set("host_address", address(asked, replica.host()))
                  .set("port", replica.port())
                  .set("is_local", replica.local())
                  .set("errors_count", errors.count(replica.address()))
                  .set("estimated_recovery_time", errors.recoverySeconds(replica.address()))
                  .set("user", replica.user())
                  .set("default_database", replica.defaultDatabase()));
          ofDatabase.accept(replica, rows.get(rows.size() - 1));
        }
      }
    }
    asked
        .server()
        .ifPresent(
            server ->
                server
                    .clusters()
                    .forEach(
                        h ->
                            rows.add(
                                ServerState.row(h).set("host_address", address(asked, h.host())))));
    return rows;
  }

  /**
   * The IP address of a host, or an empty text if it has none. A look-up can take long, so only a
   * server makes one, and only for a query that reads the column.
   */
  private static String address(SystemTables.Asked asked, String host) {
    if (host.matches("[0-9]+(\\.[0-9]+){3}|.*:.*")) {
      return host;
    }
    if (asked.server().isEmpty() || !asked.wanted().test("host_address")) {
      return "";
    }
    try {
      return InetAddress.getByName(host).getHostAddress();
    } catch (UnknownHostException e) {
      return "";
    }
  }

  private static List<SystemRow> queues(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (DistributedTable table : asked.engine().distribution().tables()) {
      if (!asked.allows("table", table.name())) {
        continue;
      }
      for (QueueStatus queue : table.queues()) {
        rows.add(
            new SystemRow()
                .set("database", table.name().database())
                .set("table", table.name().table())
                .set("data_path", queue.path() + "/")
                .set("is_blocked", queue.stopped())
                .set("error_count", queue.errorCount())
                .set("data_files", queue.pending().files())
                .set("data_compressed_bytes", queue.pending().sizeBytes())
                .set("broken_data_files", queue.broken().files())
                .set("broken_data_compressed_bytes", queue.broken().sizeBytes())
                .set(
                    "last_exception",
                    queue
                        .lastError()
                        .map(
                            e ->
                                "Code: %s. %s (%s)"
                                    .formatted(e.code().number(), e.getMessage(), e.code())))
                .time("last_exception_time", queue.lastErrorMillis())
                .time("oldest_file_time", queue.oldestFileMillis().orElse(0)));
      }
    }
    return rows;
  }

  static List<SystemRow> metrics(Engine engine) {
    List<QueueStatus> queues =
        engine.distribution().tables().stream().flatMap(table -> table.queues().stream()).toList();
    return List.of(
        metric(
            "BrokenDistributedBytesToInsert",
            queues,
            queue -> queue.broken().sizeBytes(),
            "Bytes of spool files that were moved to broken/."),
        metric(
            "BrokenDistributedFilesToInsert",
            queues,
            queue -> queue.broken().files(),
            "Spool files that were moved to broken/."),
        metric(
            "DistributedBytesToInsert",
            queues,
            queue -> queue.pending().sizeBytes(),
            "Bytes of spool files that wait to be sent."),
        metric(
            "DistributedFilesToInsert",
            queues,
            queue -> queue.pending().files(),
            "Spool files that wait to be sent."),
        metric(
            "DistributedSend",
            queues,
            queue -> queue.sending() ? 1 : 0,
            "Spool directories that are sending."));
  }

  private static SystemRow metric(
      String name,
      List<QueueStatus> queues,
      ToLongFunction<QueueStatus> value,
      String description) {
    return StatisticsTables.metric(name, queues.stream().mapToLong(value).sum(), description);
  }
}
