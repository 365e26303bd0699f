package io.coppice.query.system;

import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * What a server knows and its engine does not. Thread-safe.
 *
 * @param allowedHosts gives the hosts, with or without a port, that clients may name in {@code
 *     remote()}
 */
public record ServerState(
    ProcessList processes,
    List<Host> clusters,
    Supplier<List<Pattern>> allowedHosts,
    MetricLog metrics) {
  public ServerState {
    clusters = List.copyOf(clusters);
  }

  /** A server whose hosts for {@code remote()} never change. */
  public ServerState(
      ProcessList processes, List<Host> clusters, List<Pattern> remoteHosts, MetricLog metrics) {
    this(processes, clusters, fixed(List.copyOf(remoteHosts)), metrics);
  }

  private static Supplier<List<Pattern>> fixed(List<Pattern> hosts) {
    return () -> hosts;
  }

  /** The hosts that clients may name now. */
  public List<Pattern> remoteHosts() {
    return allowedHosts.get();
  }

  /** A server that logs no metrics. */
  public ServerState(ProcessList processes, List<Host> clusters, List<Pattern> remoteHosts) {
    this(processes, clusters, remoteHosts, new MetricLog(0));
  }

  /** A server whose clients may not use {@code remote()}. */
  public ServerState(ProcessList processes, List<Host> clusters) {
    this(processes, clusters, List.of());
  }

  /** Whether clients may make the server connect to an address. */
  public boolean allowsRemote(String host, int port) {
    return remoteHosts().stream()
        .anyMatch(one -> one.matcher(host).matches() || one.matcher(host + ":" + port).matches());
  }

  /** A row of {@code system.clusters} beside those of the engine; numbers begin at 1. */
  public record Host(
      String cluster,
      int shard,
      int weight,
      boolean internalReplication,
      int replica,
      String host,
      int port) {}

  /** Without a server these tables are empty. */
  static void addTo(Map<String, SystemTables.Source> sources) {
    Map.<String, BiFunction<MetricLog, SystemTables.Asked, List<SystemRow>>>of(
            "metric_log", MetricLog::rows,
            "asynchronous_metric_log", MetricLog::asynchronousRows,
            "asynchronous_metrics", (log, asked) -> log.latestRows())
        .forEach(
            (name, rows) ->
                sources.put(
                    name,
                    asked ->
                        asked
                            .server()
                            .map(server -> rows.apply(server.metrics, asked))
                            .orElse(List.of())));
    sources.put(
        "processes",
        asked -> asked.server().map(server -> server.processes.runningRows()).orElse(List.of()));
    sources.put(
        "query_log",
        asked -> asked.server().map(server -> server.processes.logRows(asked)).orElse(List.of()));
  }

  static SystemRow row(Host host) {
    return new SystemRow()
        .set("cluster", host.cluster())
        .set("shard_num", host.shard())
        .set("shard_weight", host.weight())
        .set("internal_replication", host.internalReplication())
        .set("replica_num", host.replica())
        .set("host_name", host.host())
        .set("port", host.port())
        .set("user", "default");
  }
}
