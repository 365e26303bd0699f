package io.coppice.replicated.plan;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Keeps a query across shards from reading moved rows twice or not at all. Thread-safe.
 *
 * <p>An initiator asks all shards for their status before it sends any its query. Each replica
 * takes a {@link Mark} then, and checks it when it has its snapshot. These periods have a moment in
 * common, so if no move falls into one, all snapshots have the same moves.
 *
 * <p>A replica keeps the count and asks nobody, until a move tells it not to. {@link MoveNotice}
 * has the znodes.
 */
public final class MoveWatch {
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Replica replica;
  private final Supplier<Optional<Tenure>> entering;
  private final AtomicLong releases = new AtomicLong();
  private volatile Optional<Reading> last = Optional.empty();
  private volatile int followed;

  /**
   * @param release wakes the duty that forgets this reading
   * @param registered whether a move waits for that duty
   */
  private record Reading(
      Tenure tenure,
      Runnable release,
      long releases,
      int count,
      boolean announced,
      boolean registered) {}

  /**
   * @param entering enters the present tenure, if there is one
   */
  public MoveWatch(Replica replica, Supplier<Optional<Tenure>> entering) {
    this.replica = replica;
    this.entering = entering;
  }

  /** The number of moves at one moment; empty unless the replica had followed them all. */
  public record Mark(MoveWatch watch, OptionalInt moves) {
    /** Refuses a snapshot that was taken after this mark, if other shards may have other moves. */
    public void requireNoMove() {
      if (moves.isEmpty() || !watch.count(Duration.ZERO).equals(moves)) {
        throw watch.replica.error(
            ErrorCode.ABORTED,
            "a partition is moving between shards, and the query could read it twice or not"
                + " at all; run the query again, or set %s = 0 to accept such a result",
            ClusterKeys.MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES);
      }
    }
  }

  /** Waits a little for this replica to follow the moves so far. */
  public Mark mark() {
    return new Mark(this, count(PATIENCE));
  }

  private OptionalInt count(Duration patience) {
    if (replica.shared().isPresent()) {
      return OptionalInt.of(0); // its partitions cannot move
    }
    Optional<Tenure> entered = entering.get();
    try {
      if (entered.isPresent()) {
        int count = read(entered.get());
        return count == followed || follow(entered.get(), count, patience)
            ? OptionalInt.of(count)
            : OptionalInt.empty();
      }
    } catch (SessionLostException e) {
      replica.log(Level.DEBUG, "it cannot ask for moves: %s", e.getMessage());
    } finally {
      entered.ifPresent(Tenure::leave);
    }
    return last.filter(one -> one.announced() || one.count() != followed).isPresent()
        ? OptionalInt.empty()
        : OptionalInt.of(followed);
  }

  private int read(Tenure tenure) {
    long now = releases.get();
    Optional<Reading> before = last.filter(one -> one.tenure() == tenure);
    if (before.filter(one -> one.registered() && one.releases() == now).isPresent()) {
      return before.get().count();
    }
    String moves = replica.paths().moves();
    if (before.isEmpty()) {
      close();
      tenure.multi(List.of(Op.create(moves, ""))); // refused if it is there
    }
    Runnable release =
        before
            .map(Reading::release)
            .orElseGet(
                () ->
                    tenure.duty("let partitions move", Lane.COORDINATION, () -> release(tenure))
                        ::wake);
    tenure.session().sync();
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                List.of(
                    Read.data(moves).watched(release),
                    Read.children(moves),
                    Read.data(replica.paths().moveCount())));
    List<String> children = Znodes.names(nodes.get(1));
    boolean announced = children.stream().anyMatch(MoveNotice::isNotice);
    boolean registered =
        !announced
            && nodes.get(0).isPresent()
            && register(tenure, nodes.get(0).get().version(), children);
    int count = nodes.get(2).map(node -> node.version() - 1).orElse(0);
    last = Optional.of(new Reading(tenure, release, now, count, announced, registered));
    return count;
  }

  private String readerPrefix(Tenure tenure) {
    return MoveNotice.readerPrefix(replica.name(), tenure.fence().version());
  }

  private boolean register(Tenure tenure, int version, List<String> children) {
    String name = readerPrefix(tenure) + version;
    return children.contains(name)
        || MoveNotice.create(
            tenure, Op.check(replica.paths().moves(), version), Op.Kind.CREATE_EPHEMERAL, name);
  }

  /** Forgets the count, and then removes the registrations from before the last notice. */
  private void release(Tenure tenure) {
    String moves = replica.paths().moves();
    List<Optional<Znode>> nodes =
        tenure.session().read(List.of(Read.children(moves), Read.data(moves)));
    releases.incrementAndGet();
    String current = readerPrefix(tenure) + nodes.get(1).map(Znode::version).orElse(0);
    for (String name : Znodes.names(nodes.get(0))) {
      if (name.startsWith(readerPrefix(tenure)) && !name.equals(current)) {
        tenure.multi(List.of(Op.delete(moves + "/" + name)));
      }
    }
  }

  /**
   * Removes the registration of a tenure that has ended. Its session may last, and a new replica of
   * this name would hold up every move.
   */
  public void close() {
    last.map(Reading::tenure)
        .filter(tenure -> tenure.ended() && !tenure.session().ended())
        .ifPresent(this::unregister);
  }

  private void unregister(Tenure tenure) {
    String moves = replica.paths().moves();
    try {
      tenure.session().children(moves).stream()
          .filter(name -> name.startsWith(readerPrefix(tenure)))
          .forEach(name -> tenure.session().multi(List.of(Op.delete(moves + "/" + name))));
    } catch (SessionLostException e) {
      replica.log(Level.DEBUG, "its registration goes with the session: %s", e.getMessage());
    }
  }

  private boolean follow(Tenure tenure, int count, Duration patience) {
    tenure.log().pull();
    boolean done =
        Cancellation.current()
            .await(
                replica.news(),
                patience,
                () ->
                    !tenure
                        .queue()
                        .has(
                            entry ->
                                entry.action() instanceof Action.DropRange
                                    || entry.action() instanceof Action.ReplaceRange));
    if (done) {
      followed = count;
    }
    return done;
  }
}
