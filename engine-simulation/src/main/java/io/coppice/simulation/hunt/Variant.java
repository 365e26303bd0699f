package io.coppice.simulation.hunt;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.znode.ReplicaMark;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The protocol as it is, or broken on purpose from outside, to show that the checkers would notice.
 */
enum Variant {
  SOUND,
  /** Ids that this replica has written count as there, without asking the coordinator. */
  DECIDES_BY_CACHE,
  /** A commit without an answer counts as refused. */
  UNKNOWN_IS_FAILED,
  /** The node of a block number is unlinked before the commit, not in it. */
  UNLINKS_BEFORE_COMMIT,
  /** Transactions do not require that their tenure still lasts. */
  NO_FENCE,
  /** Parts are committed before their files are synced. */
  COMMITS_BEFORE_SYNC,
  /** The files of projections are not synced. */
  PROJECTIONS_NOT_SYNCED,
  /** A restored replica believes that it is the one to fill the table, whoever holds the claim. */
  RESTORES_UNCLAIMED,
  /** A restore does not record which parts it has added. */
  RESTORES_WITHOUT_IDS,
  /** A ClickHouse server is taken for a Coppice replica. */
  OVERLOOKS_SERVERS,
  /** A reserved block number is used although others have taken numbers since. */
  RESERVES_UNCHECKED,
  /** The log pointer passes open entries that have no znodes. */
  POINTER_WITHOUT_QUEUE;

  private static final Predicate<List<Op>> COMMITS_PART =
      SimEnsemble.touching("/log/log-")
          .and(SimEnsemble.touching("/parts/"))
          .and(ops -> ops.stream().anyMatch(Variant::unlocks));

  EngineConfig configure(EngineConfig config) {
    if (this == PROJECTIONS_NOT_SYNCED) {
      return on(new FaultyDisk(config.disk()).skipSyncs(path -> path.contains(".proj/")), config);
    }
    return this == COMMITS_BEFORE_SYNC ? config.withDurability(Durability.FAST) : config;
  }

  private static EngineConfig on(Disk disk, EngineConfig c) {
    return new EngineConfig(
        c.path(),
        disk,
        c.readOnly(),
        c.durability(),
        c.memoryBytes(),
        c.threads(),
        c.backgroundThreads(),
        c.profile(),
        c.time(),
        c.uuids(),
        c.loading(),
        c.graphiteRollups(),
        c.replication(),
        c.distribution(),
        c.storage());
  }

  UnaryOperator<Coordinator> sessions() {
    return switch (this) {
      case SOUND, COMMITS_BEFORE_SYNC, PROJECTIONS_NOT_SYNCED -> session -> session;
      case DECIDES_BY_CACHE -> Caching::new;
      case UNKNOWN_IS_FAILED -> Pessimistic::new;
      case UNLINKS_BEFORE_COMMIT -> Hasty::new;
      case NO_FENCE -> Unfenced::new;
      case OVERLOOKS_SERVERS -> Overlooking::new;
      case RESERVES_UNCHECKED -> Insisting::new;
      case POINTER_WITHOUT_QUEUE -> Unqueued::new;
      case RESTORES_UNCLAIMED -> Usurping::new;
      case RESTORES_WITHOUT_IDS ->
          session -> omitting(session, op -> op.path().contains("/coppice_restore/parts/"));
    };
  }

  /** Puts a check that always holds in the place of some operations, so that indexes stay. */
  private static List<Op> without(List<Op> ops, Predicate<Op> which) {
    return ops.stream().map(op -> which.test(op) ? Op.check("/", Op.ANY) : op).toList();
  }

  private static MultiResult refusal(List<Op> ops, Predicate<Op> which, MultiResult.Reason reason) {
    return new MultiResult.Refused((int) ops.stream().takeWhile(which.negate()).count(), reason);
  }

  private static final class Caching extends ForwardingCoordinator {
    private final Map<String, Znode> cache = new HashMap<>();

    Caching(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return transactions.stream().map(this::send).toList();
    }

    private MultiResult send(List<Op> ops) {
      Predicate<Op> cached =
          op -> op.kind() == Op.Kind.CHECK_ABSENT && cache.containsKey(op.path());
      MultiResult result =
          ops.stream().anyMatch(cached)
              ? refusal(ops, cached, MultiResult.Reason.NODE_EXISTS)
              : session.multi(ops);
      for (Op op : ops) {
        if (result instanceof MultiResult.Committed
            && op.kind() == Op.Kind.CREATE
            && op.path().contains("/blocks/")) {
          cache.put(
              op.path(), new Znode(op.data(), List.of(), 0, 0, 0, 0, 0, 0, Long.MAX_VALUE, 0, 0));
        }
      }
      return result;
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      Iterator<Optional<Znode>> found = session.read(reads).iterator();
      return reads.stream()
          .map(read -> found.next().or(() -> Optional.ofNullable(cache.get(read.path()))))
          .toList();
    }
  }

  private static final class Pessimistic extends ForwardingCoordinator {
    /** Hides the end of the session until the next transaction. */
    private boolean pretending;

    Pessimistic(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      List<MultiResult> results = new ArrayList<>(session.pipeline(transactions));
      pretending = false;
      for (int i = 0; i < results.size(); i++) {
        if (results.get(i) instanceof MultiResult.Unknown
            && COMMITS_PART.test(transactions.get(i))) {
          results.set(
              i, refusal(transactions.get(i), Variant::unlocks, MultiResult.Reason.NO_NODE));
          pretending = true;
        }
      }
      return results;
    }

    @Override
    public boolean ended() {
      return !pretending && session.ended();
    }
  }

  private static final class Hasty extends ForwardingCoordinator {
    Hasty(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return transactions.stream().map(this::send).toList();
    }

    private MultiResult send(List<Op> ops) {
      boolean unlinked =
          COMMITS_PART.test(ops)
              && session.multi(ops.stream().filter(Variant::unlocks).toList())
                  instanceof MultiResult.Committed;
      return session.multi(unlinked ? without(ops, Variant::unlocks) : ops);
    }
  }

  private static final class Unfenced extends ForwardingCoordinator {
    Unfenced(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream()
              .map(
                  ops ->
                      without(
                          ops,
                          op ->
                              op.equals(ops.get(0))
                                  && op.kind() == Op.Kind.CHECK
                                  && op.path().endsWith("/host")))
              .toList());
    }
  }

  private static final class Usurping extends ForwardingCoordinator {
    private String replica = "";

    Usurping(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      transactions.stream()
          .flatMap(List::stream)
          .filter(op -> op.path().endsWith("/is_active"))
          .forEach(op -> replica = op.path().replaceAll(".*/replicas/|/is_active", ""));
      return session.pipeline(transactions);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      List<Optional<Znode>> nodes = session.read(reads);
      if (replica.isEmpty()
          || reads.size() != 1
          || !reads.get(0).path().endsWith("/coppice_restore")
          || nodes.get(0).isEmpty()) {
        return nodes;
      }
      Znode claim = nodes.get(0).get();
      byte[] own =
          claim
              .text()
              .replaceFirst("replica: .*", "replica: " + replica)
              .replace("finished: 1", "finished: 0")
              .getBytes(StandardCharsets.UTF_8);
      return List.of(
          Optional.of(new Znode(own, List.of(), claim.version(), 0, 0, 0, 0, 0, 0, 0, 0)));
    }
  }

  private static Coordinator omitting(Coordinator sound, Predicate<Op> which) {
    return new ForwardingCoordinator(sound) {
      @Override
      public List<MultiResult> pipeline(List<List<Op>> transactions) {
        return session.pipeline(transactions.stream().map(ops -> without(ops, which)).toList());
      }
    };
  }

  private static final class Insisting extends ForwardingCoordinator {
    Insisting(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return transactions.stream().map(this::send).toList();
    }

    private MultiResult send(List<Op> ops) {
      Predicate<Op> reserving = op -> op.path().contains("/next-");
      MultiResult result = session.multi(ops);
      return result instanceof MultiResult.Refused refused
              && reserving.test(ops.get(refused.index()))
          ? session.multi(without(ops, reserving))
          : result;
    }
  }

  /** The entries of inserts are stored as entries that have nothing to do. */
  private static final class Unqueued extends ForwardingCoordinator {
    private static final String EMPTY = LogEntry.of(0, "", new Action.SyncPinnedPartUuids()).text();

    Unqueued(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream().map(ops -> ops.stream().map(Unqueued::emptied).toList()).toList());
    }

    private static Op emptied(Op op) {
      return op.path().endsWith("/queue-")
              && new String(op.data(), StandardCharsets.UTF_8).contains("\nget\n")
          ? Op.create(op.kind(), op.path(), EMPTY)
          : op;
    }
  }

  private static final class Overlooking extends ForwardingCoordinator {
    Overlooking(Coordinator session) {
      super(session);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      byte[] mark = new ReplicaMark(999_999_999, false).text().getBytes(StandardCharsets.UTF_8);
      Iterator<Optional<Znode>> nodes = session.read(reads).iterator();
      return reads.stream()
          .map(
              read ->
                  nodes
                      .next()
                      .or(
                          () ->
                              Optional.of(new Znode(mark, List.of(), 0, 0, 0, 0, 0, 0, 0, 0, 0))
                                  .filter(node -> read.path().endsWith("/r0/coppice"))))
          .toList();
    }
  }

  private static boolean unlocks(Op op) {
    return op.kind() == Op.Kind.DELETE && op.path().contains("/block-");
  }
}
