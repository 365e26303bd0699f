package io.coppice.cli.admin;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.Shell;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.distributed.link.NativeConnector;
import io.coppice.distributed.rebalance.Move;
import io.coppice.distributed.rebalance.Rebalance;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteResult;
import io.coppice.protocol.Timeouts;
import io.coppice.server.RemoteServers;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "rebalance",
    description =
        "Moves partitions of replicated tables between shards, to even them out or to empty one."
            + " After a kill, run it again.",
    mixinStandardHelpOptions = true)
public final class RebalanceCommand implements Callable<Integer> {
  private static final Duration CONNECTING = Duration.ofSeconds(10);

  /** A server is silent while a partition moves. */
  private static final Timeouts TIMEOUTS =
      new Timeouts(CONNECTING, Duration.ofDays(7), Duration.ofDays(7));

  private final Shell shell;

  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "TABLE",
      arity = "1..*",
      description = "A ReplicatedMergeTree table that each shard has, such as db.hits.")
  private List<String> tables = new ArrayList<>();

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      description = "The native port of a server that knows the cluster. Default: 127.0.0.1:9000.")
  private String server = "127.0.0.1:9000";

  @Option(names = "--cluster", paramLabel = "NAME", description = "Default: the only one.")
  private String clusterName;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "For all servers. The password comes from COPPICE_PASSWORD.")
  private String user = "default";

  @Option(names = "--secure", description = "Uses TLS for all servers.")
  private boolean secure;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "With --secure: YAML whose tls has the trusted certificates.")
  private Path config;

  @Option(
      names = "--empty",
      paramLabel = "SHARD",
      description = "Moves all rows off the shard with this number; repeatable.")
  private Set<Integer> emptied = new TreeSet<>();

  @Option(names = "--dry-run", description = "Prints the moves, and makes none.")
  private boolean dryRun;

  @Option(
      names = "--ignore-sharding-key",
      description = "Also if a Distributed table has placed the rows by their columns.")
  private boolean ignoresShardingKey;

  public RebalanceCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException {
    Optional<SSLContext> tls =
        config == null ? Optional.empty() : RemoteServers.trusted(ServerConfig.read(config));
    try (BufferAllocator allocator = new RootAllocator();
        NativeConnector connector =
            new NativeConnector(tls, TIMEOUTS, TimeSource.system(), allocator)) {
      String password = Objects.requireNonNullElse(System.getenv("COPPICE_PASSWORD"), "");
      Rebalance.Servers servers =
          (replica, statement) ->
              rows(
                  connector.endpoint(replica.withCredentials(user, password).withSecure(secure)),
                  statement,
                  allocator);
      Cluster cluster = cluster(servers);
      for (String table : tables) {
        Rebalance.Request request =
            new Rebalance.Request(
                cluster, Parser.tableName(table).in("default"), emptied, ignoresShardingKey);
        run(request.table().text(), new Rebalance(request, servers, TimeSource.system()));
      }
    }
    return 0;
  }

  private static List<List<String>> rows(
      Endpoint endpoint, String statement, BufferAllocator allocator) {
    List<List<String>> rows = new ArrayList<>();
    try (NativeClient client = NativeClient.connect(endpoint, Timeouts.of(CONNECTING), allocator)) {
      client.timeouts(TIMEOUTS);
      try (RemoteResult result = client.query(QueryPacket.of(statement))) {
        for (var next = result.next(); next.isPresent(); next = result.next()) {
          try (VectorSchemaRoot block = next.get()) {
            for (int row = 0; row < block.getRowCount(); row++) {
              int at = row;
              rows.add(
                  block.getFieldVectors().stream().map(one -> text(one.getObject(at))).toList());
            }
          }
        }
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR, Objects.toString(e.getMessage(), e.toString()), e);
    }
    return rows;
  }

  private static String text(Object value) {
    return value instanceof byte[] bytes ? ByteText.of(bytes) : String.valueOf(value);
  }

  private Cluster cluster(Rebalance.Servers servers) {
    Map<String, List<Cluster.Shard>> shards = new LinkedHashMap<>();
    for (List<String> row :
        servers.run(
            SpoolSendCommand.replica(spec, "--server", server),
            "SELECT cluster, toString(any(shard_weight)), arrayStringConcat(groupArray(concat(host_name, ':', toString(port))), ' ') FROM system.clusters GROUP BY cluster, shard_num ORDER BY cluster, shard_num")) {
      shards
          .computeIfAbsent(row.get(0), any -> new ArrayList<>())
          .add(
              new Cluster.Shard(
                  Integer.parseInt(row.get(1)),
                  true,
                  Stream.of(row.get(2).split(" "))
                      .map(address -> SpoolSendCommand.replica(spec, "the replica", address))
                      .toList()));
    }
    List<Cluster> all = new ArrayList<>();
    shards.forEach((name, list) -> all.add(new Cluster(name, list)));
    if (clusterName == null && all.size() != 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "give --cluster; the server has the clusters %s",
          shards.keySet());
    }
    return clusterName == null ? all.get(0) : new Clusters(all).require(clusterName);
  }

  private void run(String table, Rebalance rebalance) {
    List<Move> plan = rebalance.plan();
    List<Long> rows = new ArrayList<>(rebalance.rowCounts());
    say(table + ": " + shares(rows));
    if (dryRun) {
      for (Move move : plan) {
        say("  " + text(move));
        rows.set(move.from() - 1, rows.get(move.from() - 1) - move.rowCount());
        rows.set(move.to() - 1, rows.get(move.to() - 1) + move.rowCount());
      }
      say("would make " + total(plan) + "; " + shares(rows));
      return;
    }
    List<Move> made =
        rebalance.run(
            new Rebalance.Progress() {
              @Override
              public void moving(int doneCount, List<Move> left) {
                say(
                    "  [%s/%s] %s"
                        .formatted(doneCount + 1, doneCount + left.size(), text(left.get(0))));
              }

              @Override
              public void retrying(EngineException failure) {
                say("  trying again: " + failure.getMessage());
              }

              @Override
              public void warning(String text) {
                say("  " + text);
              }
            });
    say("made " + total(made) + "; " + shares(rebalance.rowCounts()));
  }

  private void say(String line) {
    shell.line(line);
    shell.flush();
  }

  private static String text(Move move) {
    return "partition %s from shard %s to %s: %s, %s"
        .formatted(
            move.partition(),
            move.from(),
            move.to(),
            Amounts.count(move.rowCount(), "row"),
            Amounts.bytes(move.sizeBytes()));
  }

  private static String total(List<Move> moves) {
    return Amounts.count(moves.size(), "move")
        + " of "
        + Amounts.bytes(moves.stream().mapToLong(Move::sizeBytes).sum());
  }

  private static String shares(List<Long> rows) {
    return "rows by shard: " + String.join(" | ", rows.stream().map(Amounts::count).toList());
  }
}
