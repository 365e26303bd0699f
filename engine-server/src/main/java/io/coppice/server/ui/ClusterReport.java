package io.coppice.server.ui;

import io.coppice.base.error.EngineException;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.EntryState;
import io.coppice.distributed.ddl.HostId;
import io.coppice.engine.Engine;
import io.coppice.language.text.Identifiers;
import io.coppice.query.Session;
import io.coppice.query.status.Fact;
import io.coppice.query.status.ServerStatus;
import io.coppice.query.system.Secrets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The status of this server and of all servers of its clusters. For one thread, once. */
public final class ClusterReport {
  private static final String THIS_SERVER = "this server";
  private static final int DDL_ENTRIES = 50;
  private static final int MAX_SPLIT_TABLES = 3;
  private static final long DDL_WARNING_SECONDS = 30;
  private static final String ASK_ALL =
      "SELECT toInt32(_shard_num) AS number, kind, fields FROM clusterAllReplicas(%s, system.coppice_status)"
          + " SETTINGS skip_unavailable_shards = 1, connections_with_failover_max_tries = 1,"
          + " handshake_timeout_ms = 4000, log_queries = 0, max_execution_time = 15";

  /** A fact of the server that has this number among all replicas of a cluster, from 1. */
  public record Answer(int number, String kind, Map<String, String> fields) {}

  private final Engine engine;
  private final List<Fact> facts = new ArrayList<>();
  private final Set<String> hostsAsked = new HashSet<>();
  private final Set<String> serverIds = new HashSet<>();

  private ClusterReport(Engine engine) {
    this.engine = engine;
  }

  /** The fields of all facts, by their kind. Errors come first among the findings. */
  public static Map<String, List<Map<String, String>>> of(Engine engine) throws IOException {
    ClusterReport report = new ClusterReport(engine);
    for (Cluster cluster : engine.distribution().clusters().all()) {
      report.ask(cluster);
    }
    if (!report.serverIds.contains(ServerStatus.id(engine))) {
      report.add(
          THIS_SERVER, report.query("SELECT toInt32(1) AS number, * FROM system.coppice_status"));
    }
    engine.distribution().clusters().all().forEach(report::comparePaths);
    engine.ddl().node().ifPresent(report::addPendingDdl);
    report.facts.addAll(KeeperReport.of(engine));
    Map<String, List<Map<String, String>>> byKind = new LinkedHashMap<>();
    for (String kind :
        List.of("finding", "server", "replica", "spool", "ddl", "backup", "disk", "keeper")) {
      byKind.put(
          kind,
          report.facts.stream()
              .filter(fact -> fact.kind().equals(kind))
              .sorted(ServerStatus.ERRORS_FIRST)
              .map(Fact::fields)
              .toList());
    }
    return byKind;
  }

  private List<Answer> query(String sql) throws IOException {
    return new Session(engine).query(Answer.class, sql);
  }

  private void ask(Cluster cluster) throws IOException {
    List<String> hosts = new ArrayList<>();
    for (int shard = 0; shard < cluster.shards().size(); shard++) {
      for (Cluster.Replica replica : cluster.shards().get(shard).replicas()) {
        String host = new HostId(replica.host(), replica.port()).toString();
        hosts.add(host);
        facts.add(Fact.of("replica", "cluster", cluster.name(), "shard", shard + 1, "host", host));
      }
    }
    if (hostsAsked.containsAll(hosts)) {
      return;
    }
    List<Answer> answers;
    try {
      answers = query(ASK_ALL.formatted(Identifiers.quoteString(cluster.name())));
    } catch (EngineException e) {
      facts.add(
          Fact.error(
              "Cluster %s cannot be asked: %s."
                  .formatted(cluster.name(), Secrets.mask(e.getMessage())),
              "Check its hosts and passwords in remote_servers."));
      return;
    }
    for (int i = 0; i < hosts.size(); i++) {
      int number = i + 1;
      if (hostsAsked.add(hosts.get(i))) {
        add(hosts.get(i), answers.stream().filter(answer -> answer.number() == number).toList());
      }
    }
  }

  private void add(String host, List<Answer> answers) {
    if (answers.isEmpty()) {
      facts.add(
          0,
          Fact.error(
                  "The server does not answer.",
                  "Start it, or check the network to its native port. ClickHouse servers and older releases of Coppice give no status.")
              .with("host", host));
    }
    for (Answer answer : answers) {
      facts.add(new Fact(answer.kind(), answer.fields()).with("host", host));
      if (answer.kind().equals("server")) {
        serverIds.add(answer.fields().get("id"));
      }
    }
  }

  /** Finds tables of one name that should be replicas of each other, and are not. */
  private void comparePaths(Cluster cluster) {
    for (Cluster.Shard shard : cluster.shards()) {
      List<String> hosts =
          shard.replicas().stream()
              .map(one -> new HostId(one.host(), one.port()).toString())
              .toList();
      Map<String, Map<String, String>> byTable = new TreeMap<>();
      for (Fact fact : facts) {
        Map<String, String> fields = fact.fields();
        if (fact.kind().equals("path") && hosts.contains(fields.get("host"))) {
          byTable
              .computeIfAbsent(fields.get("table"), any -> new TreeMap<>())
              .put(fields.get("host"), fields.get("path"));
        }
      }
      byTable.entrySet().stream()
          .filter(table -> Set.copyOf(table.getValue().values()).size() > 1)
          .limit(MAX_SPLIT_TABLES)
          .map(
              table ->
                  Fact.error(
                          "Table %s has different ZooKeeper paths on the replicas of one shard, so they do not share rows: %s."
                              .formatted(table.getKey(), table.getValue()),
                          "Copy the rows of the newer table to the older one. Then drop the newer table,"
                              + " and create it again with the older one's UUID and path.")
                      .with("host", table.getValue().keySet().iterator().next()))
          .filter(finding -> !facts.contains(finding))
          .toList()
          .forEach(facts::add);
    }
  }

  private void addPendingDdl(DdlNode node) {
    Map<HostId, List<EntryState>> pending = new LinkedHashMap<>();
    try {
      for (EntryState entry : node.newestEntries(DDL_ENTRIES)) {
        entry.hosts().stream()
            .filter(host -> !entry.removing() && !entry.finished().containsKey(host))
            .forEach(host -> pending.computeIfAbsent(host, any -> new ArrayList<>()).add(entry));
      }
    } catch (EngineException e) {
      facts.add(
          Fact.error(
              "The queue of ON CLUSTER statements cannot be read: " + e.getMessage() + ".",
              "Check the connection to the keeper."));
    }
    pending.forEach(this::addPendingDdl);
  }

  private void addPendingDdl(HostId host, List<EntryState> entries) {
    EntryState oldest = entries.get(0);
    long waited = Math.max(0, engine.config().time().wallMillis() - oldest.createdMillis()) / 1000;
    boolean running = oldest.active().contains(host);
    facts.add(
        Fact.of("ddl", "host", host, "entries", entries.size(), "oldest", oldest.name())
            .with("query", oldest.entry().map(entry -> Secrets.mask(entry.query())).orElse(""))
            .with("running", running)
            .with("waited", waited));
    if (waited >= DDL_WARNING_SECONDS && !running) {
      facts.add(
          Fact.warning(
                  "The ON CLUSTER statement %s has waited for %s s."
                      .formatted(oldest.name(), waited),
                  "It runs when the server is back. SYSTEM WAIT DDL '%s' tells why it waits."
                      .formatted(oldest.name()))
              .with("host", host));
    }
  }
}
