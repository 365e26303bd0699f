package io.coppice.query.shard;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.ServerException;
import io.coppice.protocol.TableStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds a replica of one shard that answers, has the table and is not far behind, and another one
 * when that fails. Confined to one thread.
 */
final class ReplicaChoice {
  private static final int MAX_TRIES = 100;

  /** A server refuses a much longer request for statuses. */
  private static final int MAX_TABLES = 1000;

  private final ShardContext context;
  private final ShardSettings settings;
  private final ShardedTable table;
  private final List<TableName> joined;
  private final int shard;
  private final List<Cluster.Replica> candidates;
  private final Map<String, String> failures = new LinkedHashMap<>();
  private ErrorCode verdict = ErrorCode.ALL_CONNECTION_TRIES_FAILED;

  /** The {@link TableStatuses#moves} of the replica that was asked last. */
  private TableStatus moves = TableStatus.PLAIN;

  /**
   * A replica to read.
   *
   * @param client empty if the replica is this engine; else the caller closes it
   */
  record Chosen(Cluster.Replica replica, Optional<NativeClient> client) {}

  private record Stale(Cluster.Replica replica, long delaySeconds) {}

  ReplicaChoice(ShardContext context, ShardedTable table, List<TableName> joined, int shard) {
    this.joined = joined;
    this.context = context;
    this.settings = context.settings();
    this.table = table;
    this.shard = shard;
    this.candidates = ordered(table.cluster().shard(shard).replicas());
  }

  private List<Cluster.Replica> ordered(List<Cluster.Replica> replicas) {
    String balancing = settings.get(ClusterKeys.LOAD_BALANCING);
    List<Cluster.Replica> ordered = new ArrayList<>(replicas);
    int kept =
        balancing.equals("in_order") ? ordered.size() : balancing.equals("first_or_random") ? 1 : 0;
    for (int i = kept; i < ordered.size(); i++) {
      Collections.swap(ordered, i, context.random().nextInt(i, ordered.size()));
    }
    ordered.sort(
        Comparator.comparing((Cluster.Replica one) -> !isRead(one))
            .thenComparingLong(Cluster.Replica::priority));
    return ordered;
  }

  /** Whether a replica is read without a connection. */
  private boolean isRead(Cluster.Replica replica) {
    return replica.local()
        && (replica.port() == 0 || settings.get(ClusterKeys.PREFER_LOCALHOST_REPLICA));
  }

  /**
   * The best of the replicas that have not failed; empty if none is usable.
   *
   * @param leastRevision of the protocol that it must speak
   * @param local the status of the table on this engine, if it is there
   */
  Optional<Chosen> choose(int leastRevision, LocalShard local) {
    long tries = Math.min(MAX_TRIES, settings.get(ClusterKeys.CONNECTIONS_WITH_FAILOVER_MAX_TRIES));
    long mostDelay = settings.get(ClusterKeys.MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES);
    List<Stale> stale = new ArrayList<>();
    List<Cluster.Replica> unreachable = new ArrayList<>(candidates);
    for (long round = 0; round < Math.max(1, tries); round++) {
      for (Cluster.Replica replica : List.copyOf(unreachable)) {
        Optional<Chosen> connected = connect(replica);
        try {
          if (connected.isEmpty()) {
            continue;
          }
          Optional<TableStatus> status = status(connected.get(), local);
          unreachable.remove(replica);
          if (status.isEmpty()) {
            failed(replica, "it has no table " + table.remoteTable().orElseThrow().text());
          } else if (connected
              .get()
              .client()
              .filter(c -> c.revision() < leastRevision)
              .isPresent()) {
            failed(replica, "it is older than the replica for which the query was planned");
          } else if (mostDelay > 0 && status.get().delaySeconds() >= mostDelay) {
            stale.add(new Stale(replica, status.get().delaySeconds()));
          } else {
            Optional<Chosen> chosen = connected;
            connected = Optional.empty();
            return chosen;
          }
        } catch (IOException e) {
          note(replica, reason(e));
        } finally {
          connected.flatMap(Chosen::client).ifPresent(NativeClient::close);
        }
      }
    }
    return leastStale(stale, local);
  }

  /**
   * A replica in place of the chosen one, while the other shards keep their snapshots.
   *
   * @throws EngineException ABORTED if a partition has moved between shards meanwhile
   */
  Optional<Chosen> chooseAgain(int leastRevision, LocalShard local) {
    TableStatus before = moves;
    Optional<Chosen> chosen = choose(leastRevision, local);
    if (chosen.isPresent()
        && !TableStatuses.canTakeOver(before, moves)
        && settings.get(ClusterKeys.MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES) > 0) {
      chosen.flatMap(Chosen::client).ifPresent(NativeClient::close);
      throw EngineException.of(
          ErrorCode.ABORTED,
          "the query cannot fail over to %s, because a partition is moving between"
              + " shards; run the query again, or set %s = 0 to accept missing or doubled rows",
          describe(chosen.get().replica()),
          ClusterKeys.MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES);
    }
    return chosen;
  }

  private Optional<Chosen> leastStale(List<Stale> stale, LocalShard local) {
    stale.sort(Comparator.comparingLong(Stale::delaySeconds));
    for (Stale one : stale) {
      if (!settings.get(ClusterKeys.FALLBACK_TO_STALE_REPLICAS_FOR_DISTRIBUTED_QUERIES)) {
        verdict = ErrorCode.ALL_REPLICAS_ARE_STALE;
        failed(one.replica(), "it is " + one.delaySeconds() + " s behind");
        continue;
      }
      Optional<Chosen> chosen = connect(one.replica());
      boolean usable = false;
      try {
        // The request also makes the replica check the query for moves between shards.
        usable = chosen.isPresent() && status(chosen.get(), local).isPresent();
      } catch (IOException e) {
        note(one.replica(), reason(e));
      } finally {
        if (!usable) {
          chosen.flatMap(Chosen::client).ifPresent(NativeClient::close);
        }
      }
      if (usable) {
        return chosen;
      }
    }
    return Optional.empty();
  }

  private Optional<Chosen> connect(Cluster.Replica replica) {
    context.read().refuseIfCancelled();
    if (isRead(replica)) {
      return Optional.of(new Chosen(replica, Optional.empty()));
    }
    try (Cancellation.Binding bound = context.read().cancellation().bind()) {
      NativeClient client =
          NativeClient.connect(
              context.endpoints().apply(replica),
              settings.timeouts(replica.secure()),
              context.allocator());
      client.whileWaiting(context.read()::refuseIfCancelled);
      return Optional.of(new Chosen(replica, Optional.of(client)));
    } catch (IOException e) {
      note(replica, reason(e));
      return Optional.empty();
    } catch (ServerException e) {
      throw e.within(describe(replica));
    }
  }

  private Optional<TableStatus> status(Chosen chosen, LocalShard local) throws IOException {
    List<TableName> names =
        table.tablesOn(chosen.replica(), local).stream().limit(MAX_TABLES).toList();
    List<TableName> all =
        Stream.concat(names.stream(), joined.stream()).distinct().limit(MAX_TABLES).toList();
    Optional<TableStatus> status;
    if (chosen.client().isEmpty()) {
      moves = local.moves(chosen.replica(), all);
      status = table.remoteTable().flatMap(name -> local.status(chosen.replica(), name));
    } else {
      status = ask(chosen, names);
      // Earlier releases count no moves, and would fail at a database that only the initiator has.
      if (moves.replicated() && !moves.readOnly() && !all.equals(names)) {
        status = ask(chosen, Stream.concat(Stream.of(TableStatuses.MOVES), all.stream()).toList());
      }
    }
    TableStatus stale = new TableStatus(true, context.time().wallMillis() / 1000, true);
    return (table.remoteTable().isPresent() ? status : Optional.of(TableStatus.PLAIN))
        .map(own -> moves.readOnly() ? stale : own);
  }

  private Optional<TableStatus> ask(Chosen chosen, List<TableName> names) throws IOException {
    NativeClient client = chosen.client().orElseThrow();
    List<TableName> asked =
        client.server().isCoppice()
            ? Stream.concat(names.stream(), Stream.of(TableStatuses.MOVES)).toList()
            : table.remoteTable().stream().toList();
    try {
      Map<TableName, TableStatus> answers =
          new HashMap<>(asked.isEmpty() ? Map.of() : client.tablesStatus(asked));
      moves = Objects.requireNonNullElse(answers.remove(TableStatuses.MOVES), TableStatus.PLAIN);
      return client.server().isCoppice()
          ? table.remoteTable().map(answers::get)
          : answers.values().stream().findFirst();
    } catch (ServerException e) {
      throw e.within(describe(chosen.replica()));
    }
  }

  /** Does not offer a replica again. */
  void failed(Cluster.Replica replica, String why) {
    candidates.remove(replica);
    note(replica, why);
  }

  private void note(Cluster.Replica replica, String why) {
    failures.put(replica.address(), why);
    context.errors().add(replica.address());
  }

  static String reason(IOException failure) {
    return Objects.toString(failure.getMessage(), failure.toString());
  }

  /** The error for a shard that has no usable replica. */
  EngineException unavailable() {
    return EngineException.of(
        verdict,
        "%s has no usable replica: %s",
        table.describe(shard),
        failures.entrySet().stream()
            .map(one -> one.getKey() + ": " + one.getValue())
            .collect(Collectors.joining("; ")));
  }

  /** A replica of this shard, for messages. */
  String describe(Cluster.Replica replica) {
    return table.describe(shard)
        + " ("
        + (isRead(replica) ? "this server" : replica.address())
        + ")";
  }
}
