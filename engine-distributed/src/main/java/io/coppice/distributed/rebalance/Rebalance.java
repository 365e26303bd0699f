package io.coppice.distributed.rebalance;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.rebalance.MovePlan.Piece;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.CopyProducers;
import io.coppice.language.statement.TableName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Moves the partitions of one table between shards. Each move is atomic, and the rows are counted
 * anew before each. So a run that was killed is resumed by another, and two may run at once.
 * Confined to one thread.
 */
public final class Rebalance {
  /** Later passes take what inserts, or another run, have brought meanwhile. */
  private static final int MAX_PASSES = 3;

  private static final int MAX_FAILURES = 10;
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Request request;
  private final Servers servers;
  private final TimeSource time;

  /** For each shard, which of its replicas is asked. */
  private final int[] chosen;

  private final List<String> paths = new ArrayList<>();
  private List<Piece> pieces = List.of();

  /**
   * What is wanted.
   *
   * @param table with its database; the same name on each shard
   * @param emptied the numbers of the shards that are to have no rows; if none, all are evened out
   */
  public record Request(
      Cluster cluster, TableName table, Set<Integer> emptied, boolean ignoresShardingKey) {
    /**
     * Checks the shards.
     *
     * @throws EngineException INVALID_SHARD_ID; BAD_ARGUMENTS if no shard can take rows
     */
    public Request {
      emptied = Set.copyOf(emptied);
      emptied.forEach(cluster::shard);
      Set<Integer> leaving = emptied;
      if (IntStream.rangeClosed(1, cluster.shards().size())
          .noneMatch(shard -> cluster.shard(shard).weight() > 0 && !leaving.contains(shard))) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "cluster %s has no shard with a weight above 0 that could take rows; give a"
                + " shard a weight above 0",
            cluster.name());
      }
    }
  }

  /** Runs statements. */
  public interface Servers {
    /** The rows of a statement's result, as texts. Any failure is an {@link EngineException}. */
    List<List<String>> run(Cluster.Replica server, String statement);
  }

  /** Hears how a run goes. */
  public interface Progress {
    /** Before each move, with the number of those that are done. */
    void moving(int doneCount, List<Move> left);

    /** After a failure that may pass. */
    void retrying(EngineException failure);

    /** About something that is left for the operator to do. */
    default void warning(String text) {}
  }

  public Rebalance(Request request, Servers servers, TimeSource time) {
    this.request = request;
    this.servers = servers;
    this.time = time;
    this.chosen = new int[request.cluster().shards().size()];
  }

  /**
   * The moves that a run would make now. Changes nothing.
   *
   * @throws EngineException if a server would refuse one
   */
  public List<Move> plan() {
    List<Move> moves = plan(List.of());
    Set<List<Integer>> checked = new HashSet<>();
    for (Move move : moves) {
      if (checked.add(List.of(move.from(), move.to()))) {
        onAnyReplica(move.from(), () -> ask(move.from(), statement(move, true)));
      }
    }
    return moves;
  }

  private List<Move> plan(List<Move> done) {
    count();
    List<Integer> weights = request.cluster().shards().stream().map(Cluster.Shard::weight).toList();
    return new MovePlan(weights, request.emptied(), pieces, done).moves();
  }

  /** The rows of each shard, as they were last counted. */
  public List<Long> rowCounts() {
    return IntStream.rangeClosed(1, chosen.length)
        .mapToObj(
            shard ->
                pieces.stream()
                    .filter(one -> one.shard() == shard)
                    .mapToLong(Piece::rowCount)
                    .sum())
        .toList();
  }

  /**
   * Makes the moves.
   *
   * @return those that were made
   * @throws EngineException what a move throws; UNFINISHED if a shard that is to be empty keeps
   *     getting rows
   */
  public List<Move> run(Progress progress) {
    List<Move> all = new ArrayList<>();
    int passBegin = 0;
    int passes = 1;
    int failures = 0;
    while (true) {
      try {
        List<Move> left = plan(all.subList(passBegin, all.size()));
        if (!left.isEmpty()) {
          progress.moving(all.size(), left);
          ask(left.get(0).from(), statement(left.get(0), false));
          all.add(left.get(0));
          failures = 0;
        } else if (passBegin < all.size() && passes++ < MAX_PASSES) {
          passBegin = all.size();
        } else {
          break;
        }
      } catch (EngineException e) {
        if (!passing(e) || ++failures == MAX_FAILURES) {
          throw e;
        }
        progress.retrying(e);
        time.pause(PAUSE.multipliedBy(failures));
      }
    }
    for (int shard : request.emptied()) {
      if (rowCounts().get(shard - 1) > 0) {
        throw EngineException.of(
            ErrorCode.UNFINISHED,
            "shard %d keeps getting rows, and has %d now, so it cannot be emptied; give it"
                + " the weight 0, run SYSTEM FLUSH DISTRIBUTED on each server, stop inserts that"
                + " go straight to the shard, and repeat the rebalance",
            shard,
            rowCounts().get(shard - 1));
      }
    }
    request.emptied().stream().sorted().forEach(shard -> copyProducers(shard, progress));
    return all;
  }

  /** Lets the producers of an emptied shard resume on any other. */
  private void copyProducers(int emptied, Progress progress) {
    String statement =
        new CopyProducers(Optional.empty(), Optional.of(paths.get(emptied - 1)), request.table())
            .text();
    for (int number = 1; number <= chosen.length; number++) {
      int shard = number;
      try {
        if (!request.emptied().contains(shard)) {
          onAnyReplica(shard, () -> ask(shard, statement));
        }
      } catch (EngineException e) {
        if (e.code() != ErrorCode.SYNTAX_ERROR && e.code() != ErrorCode.NOT_IMPLEMENTED) {
          throw e.within(
              "shard "
                  + emptied
                  + " has no rows left, but its producer positions could not be copied to another shard");
        }
        progress.warning(
            ("shard %s runs an earlier release, and cannot receive producer positions; after"
                    + " its upgrade, run there: %s")
                .formatted(shard, statement));
      }
    }
  }

  /** A server or ZooKeeper is away, or a table is being closed. */
  private static boolean passing(EngineException failure) {
    return failure.code().kind() == ErrorCode.Kind.COORDINATION
        || failure.code() == ErrorCode.ABORTED
        || failure.code() == ErrorCode.QUERY_WAS_CANCELLED;
  }

  private String statement(Move move, boolean dryRun) {
    return "ALTER TABLE %s MOVE PARTITION ID %s TO SHARD %s SETTINGS alter_sync = 3, %s = %s, %s = %s"
        .formatted(
            request.table().text(),
            quoted(move.partition()),
            quoted(paths.get(move.to() - 1)),
            ChangeKeys.COPPICE_SHARD_MOVE_DRY_RUN,
            dryRun ? 1 : 0,
            ChangeKeys.COPPICE_SHARD_MOVE_IGNORES_SHARDING_KEY,
            request.ignoresShardingKey() ? 1 : 0);
  }

  private static String quoted(String text) {
    return new Literal.StringLiteral(text).text();
  }

  private void count() {
    String own =
        "database = %s AND table = %s"
            .formatted(
                quoted(request.table().database().orElseThrow()), quoted(request.table().table()));
    List<Piece> all = new ArrayList<>();
    for (int number = 1; number <= chosen.length; number++) {
      int shard = number;
      if (paths.size() < shard) {
        paths.add(path(shard, own));
      }
      for (List<String> row :
          onAnyReplica(
              shard,
              () -> {
                ask(shard, "SYSTEM SYNC REPLICA " + request.table().text() + " LIGHTWEIGHT");
                return ask(
                    shard,
                    "SELECT partition_id, toString(sum(rows)), toString(sum(bytes_on_disk)) FROM system.parts WHERE active AND rows > 0 AND NOT startsWith(name, 'patch-') AND %s GROUP BY 1 ORDER BY 1"
                        .formatted(own));
              })) {
        all.add(
            new Piece(shard, row.get(0), Long.parseLong(row.get(1)), Long.parseLong(row.get(2))));
      }
    }
    pieces = all;
  }

  private String path(int shard, String own) {
    List<List<String>> rows =
        onAnyReplica(
            shard,
            () ->
                ask(
                    shard,
                    "SELECT zookeeper_name, zookeeper_path FROM system.replicas WHERE " + own));
    if (rows.isEmpty()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "shard %d has no replicated table %s; name the ReplicatedMergeTree table, not a Distributed one, and create it on each shard",
          shard,
          request.table().text());
    }
    String ensemble = rows.get(0).get(0);
    String path = (ensemble.equals("default") ? "" : ensemble + ":") + rows.get(0).get(1);
    if (paths.contains(path)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "shards %d and %d are replicas of the same rows, at %s; list them as replicas of"
              + " one shard in the cluster",
          paths.indexOf(path) + 1,
          shard,
          path);
    }
    return path;
  }

  private <T> T onAnyReplica(int shard, Supplier<T> work) {
    for (int left = request.cluster().shard(shard).replicas().size(); ; left--) {
      try {
        return work.get();
      } catch (EngineException e) {
        if (!passing(e) || left == 1) {
          throw e;
        }
      }
    }
  }

  /** After a failure, the shard's next replica is asked. */
  private List<List<String>> ask(int shard, String statement) {
    List<Cluster.Replica> replicas = request.cluster().shard(shard).replicas();
    Cluster.Replica server = replicas.get(chosen[shard - 1]);
    try {
      return servers.run(server, statement);
    } catch (EngineException e) {
      chosen[shard - 1] = (chosen[shard - 1] + 1) % replicas.size();
      throw e.within("shard " + shard + " at " + server.address());
    }
  }
}
