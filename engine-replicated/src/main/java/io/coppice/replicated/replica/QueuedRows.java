package io.coppice.replicated.replica;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ChangeKeys;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Lets a statement have the rows written that other replicas have acknowledged and still hold in
 * memory. Thread-safe.
 *
 * <p>A replica that takes such rows has the ephemeral znode {@code coppice_v1_queued_N}, where N is
 * the version of its {@code host}. A statement sets it to {@code flush}. The replica writes the
 * rows, and empties the znode.
 */
public final class QueuedRows {
  private static final String PREFIX = "coppice_v1_queued_";
  private static final String REQUEST = "flush";

  private volatile Optional<Tenure> announced = Optional.empty();

  /** Creates the znode, once in a tenure. No row is acknowledged unwritten before that. */
  public void announce(Tenure tenure) {
    if (announced.filter(tenure::equals).isPresent()) {
      return;
    }
    String path = tenure.replica().own().of(PREFIX + tenure.fence().version());
    if (tenure.multi(List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, path, "")))
        instanceof MultiResult.Committed) {
      new Answering(tenure, path).duty.wake();
    }
    announced = Optional.of(tenure);
  }

  /** Rows can outlast a tenure, so the next one announces them too. */
  void follow(Tenure tenure) {
    if (announced.isPresent()) {
      announce(tenure);
    }
  }

  private static final class Answering {
    final Duty duty;
    private final Tenure tenure;
    private final Read read;

    /** The version of the request that {@link #flush} answers. Both are confined to the duty. */
    private int version = -1;

    private CompletableFuture<?> flush = new CompletableFuture<>();

    Answering(Tenure tenure, String path) {
      this.tenure = tenure;
      this.duty =
          tenure.duty("write asynchronous inserts", Scheduler.Lane.COORDINATION, this::answer);
      this.read = Read.data(path).watched(duty::wake);
    }

    private void answer() {
      Znode node = tenure.require(read);
      if (!node.text().equals(REQUEST)) {
        return;
      }
      if (node.version() != version) {
        flush = tenure.replica().local().flushQueuedRows();
        version = node.version();
        CompletableFuture<?> unused = flush.thenRun(duty::wake);
      } else if (flush.isDone()) {
        tenure.multi(List.of(Op.set(read.path(), "", version))); // refused after a new request
      }
    }
  }

  /**
   * Waits until the other active replicas have written the rows that they hold now.
   *
   * @throws EngineException TIMEOUT_EXCEEDED
   */
  public static void flushOthers(Tenures tenures, Duration limit) {
    Replica replica = tenures.replica();
    for (Peer peer : tenures.during(QueuedRows::request)) {
      if (!tenures.await(replica.news(), limit, tenure -> hasAnswered(tenure, peer))) {
        throw replica.error(
            ErrorCode.TIMEOUT_EXCEEDED,
            "nothing was changed: replica %s has not written its asynchronous inserts after"
                + " %d s. Try again, or set %s = 1 to ignore those inserts, whose rows may then"
                + " arrive after this statement",
            peer.name(),
            limit.toSeconds(),
            ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
      }
    }
  }

  private static String path(Peer peer) {
    return peer.paths().of(PREFIX + peer.hostVersion());
  }

  private static List<Peer> request(Tenure tenure) {
    tenure.session().sync();
    List<Peer> asked =
        tenure.others().stream()
            .filter(peer -> peer.active() && tenure.session().get(path(peer)).isPresent())
            .toList();
    asked.forEach(peer -> tenure.multi(List.of(Op.set(path(peer), REQUEST))));
    return asked;
  }

  /** A replica whose tenure has ended can't answer. */
  private static boolean hasAnswered(Tenure tenure, Peer peer) {
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                Stream.of(path(peer), peer.paths().active(), peer.paths().host())
                    .map(Read::data)
                    .map(tenure::watched)
                    .toList());
    return !Znodes.text(nodes.get(0)).equals(REQUEST)
        || nodes.get(1).isEmpty()
        || nodes.get(2).filter(host -> host.version() == peer.hostVersion()).isEmpty();
  }
}
