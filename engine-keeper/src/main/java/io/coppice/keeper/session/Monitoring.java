package io.coppice.keeper.session;

import io.coppice.keeper.raft.Replica;
import io.coppice.keeper.state.Tree;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The answers to ZooKeeper's four-letter words, and the same figures for Prometheus. */
public final class Monitoring {
  /** Clients read the features of a server from this version. */
  private static final String VERSION = "3.9.5-coppice";

  private static final Set<String> COUNTERS =
      Set.of(
          "packets_received",
          "packets_sent",
          "requests_answered",
          "snapshots_written",
          "damaged_snapshots",
          "recoveries",
          "changelog_syncs");

  private final Clients clients;

  public Monitoring(Clients clients) {
    this.clients = clients;
  }

  /** One of standalone, leader, follower and observer; empty while clients are not served. */
  public Optional<String> mode() {
    Replica.Report report = clients.replica().report();
    if (clients.replica().leader() == 0 || !clients.replica().isTrusted()) {
      return Optional.empty();
    }
    return Optional.of(
        report.members().members().size() == 1
            ? "standalone"
            : report.leader() == report.id()
                ? "leader"
                : report.members().voters().contains(report.id()) ? "follower" : "observer");
  }

  /** Answers a four-letter word. */
  public String answer(String word) {
    return switch (word) {
      case "ruok" -> "imok";
      case "isro" -> mode().isPresent() ? "rw" : "null";
      case "envi" -> "Environment:\nzookeeper.version=" + VERSION + "\n";
      case "srvr", "stat", "mntr" ->
          mode()
              .map(mode -> word.equals("mntr") ? mntr(mode) : srvr(mode, word.equals("stat")))
              .orElse("This ZooKeeper instance is not currently serving requests\n");
      default ->
          word + " is not supported; the keeper answers ruok, srvr, stat, mntr, isro and envi\n";
    };
  }

  private String srvr(String mode, boolean withClients) {
    Map<String, Number> figures = figures();
    StringBuilder text = new StringBuilder("Zookeeper version: " + VERSION + "\n");
    if (withClients) {
      text.append("Clients:\n");
      for (Connection each : clients.connections()) {
        text.append(
            " /"
                + each.address()
                + "(queued="
                + each.waitingCount()
                + ",sid=0x"
                + Long.toHexString(each.session())
                + ")\n");
      }
      text.append('\n');
    }
    return text
        + "Latency min/avg/max: 0/"
        + figures.get("avg_latency")
        + "/"
        + figures.get("max_latency")
        + "\nReceived: "
        + figures.get("packets_received")
        + "\nSent: "
        + figures.get("packets_sent")
        + "\nConnections: "
        + figures.get("num_alive_connections")
        + "\nOutstanding: "
        + figures.get("outstanding_requests")
        + "\nZxid: 0x"
        + Long.toHexString(clients.replica().tree().zxid())
        + "\nMode: "
        + mode
        + "\nNode count: "
        + figures.get("znode_count")
        + "\n";
  }

  private String mntr(String mode) {
    StringBuilder text =
        new StringBuilder("zk_version\t" + VERSION + "\nzk_server_state\t" + mode + "\n");
    figures().forEach((name, value) -> text.append("zk_" + name + "\t" + value + "\n"));
    return text + "zk_digest\t" + Long.toUnsignedString(clients.replica().tree().digest()) + "\n";
  }

  /**
   * The figures in Prometheus's text format. The digest is left out, because a double cannot hold
   * it.
   */
  public String prometheus() {
    StringBuilder text = new StringBuilder();
    figures()
        .forEach(
            (figure, value) -> {
              boolean counter = COUNTERS.contains(figure);
              String name = "coppice_keeper_" + figure + (counter ? "_total" : "");
              text.append(
                  "# TYPE "
                      + name
                      + (counter ? " counter\n" : " gauge\n")
                      + name
                      + " "
                      + value
                      + "\n");
            });
    return text.toString();
  }

  private Map<String, Number> figures() {
    Replica.Report report = clients.replica().report();
    Clients.Counts counts = clients.counts();
    Tree tree = clients.replica().tree();
    List<Connection> connections = clients.connections();
    Map<String, Number> figures = new LinkedHashMap<>();
    figures.put("serving", mode().isPresent() ? 1 : 0);
    figures.put("is_leader", report.leader() == report.id() ? 1 : 0);
    figures.put(
        "avg_latency",
        Math.round(counts.latencyNanos() / 1e3 / Math.max(1, counts.answered())) / 1e3);
    figures.put("max_latency", counts.mostLatencyNanos() / 1_000_000);
    figures.put("packets_received", counts.received());
    figures.put("packets_sent", counts.sent());
    figures.put("requests_answered", counts.answered());
    figures.put("num_alive_connections", connections.size());
    figures.put(
        "outstanding_requests", connections.stream().mapToInt(Connection::waitingCount).sum());
    figures.put("znode_count", tree.znodeCount());
    figures.put("watch_count", counts.watches());
    figures.put("ephemerals_count", tree.ephemeralCount());
    figures.put("global_sessions", tree.sessions().size());
    figures.put("approximate_data_size", tree.sizeBytes());
    figures.put("zxid", tree.zxid());
    figures.put("term", report.term());
    figures.put("last_committed_log_idx", report.committedIndex());
    figures.put("last_log_idx", report.lastIndex());
    figures.put("last_snapshot_idx", report.snapshotIndex());
    figures.put("snapshots_written", report.snapshotCount());
    figures.put("damaged_snapshots", report.damagedSnapshotCount());
    figures.put("recoveries", report.recoveryCount());
    figures.put("changelog_syncs", report.syncCount());
    figures.put("quorum_size", report.members().voters().size());
    figures.put("synced_followers", report.syncedFollowers().size());
    return figures;
  }
}
