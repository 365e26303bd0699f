package io.coppice.replicated.replica;

import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.ReplicationQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Writes a replica's queue and log pointer to the coordinator. Each entry before the stored pointer
 * is done or has a znode. So an entry that is done before the pointer is stored never gets one, and
 * a crash only makes the replica read it from the log again.
 *
 * <p>Guarded by the turn of its {@link LogPuller}, except for {@link #queued}.
 */
final class QueueZnodes {
  /** The longest time by which the znodes lag behind the queue. */
  static final Duration DELAY = Duration.ofMillis(200);

  private final Tenure tenure;
  private final TablePaths.OfReplica own;
  private final UnrecordedTransactions unrecorded;
  private long pointer;
  private int pointerVersion;

  /** A moment after the pointer got that version, and after the replica became active. */
  private long pointerNanos;

  private long oldestOpen = -1;
  private long newestDone;

  QueueZnodes(Tenure tenure, UnrecordedTransactions unrecorded) {
    this.unrecorded = unrecorded;
    this.tenure = tenure;
    this.own = tenure.replica().own();
  }

  /** Reads the pointer. */
  long load() {
    Znode node = tenure.require(Read.data(own.logPointer()));
    pointer = Znodes.number(Optional.of(node));
    pointerVersion = node.version();
    if (node.text().isEmpty()) {
      tenure.commit(List.of(Op.set(own.logPointer(), "0")));
      pointerVersion++;
    }
    pointerNanos = tenure.replica().time().monotonicNanos();
    return pointer;
  }

  /** Shows a clock the znodes of which this replica knows when it has written them. */
  void adjust(CoordinatorClock clock) {
    List<Optional<Znode>> nodes =
        tenure.session().read(List.of(Read.data(own.host()), Read.data(own.logPointer())));
    nodes
        .get(0)
        .filter(host -> host.version() == tenure.fence().version())
        .ifPresent(host -> clock.see(host, pointerNanos));
    nodes
        .get(1)
        .filter(node -> node.version() == pointerVersion)
        .ifPresent(node -> clock.see(node, pointerNanos));
  }

  /** The operation that gives an entry its znode. */
  Op queued(String text) {
    return Op.create(Op.Kind.CREATE_SEQUENTIAL, own.queue() + "/queue-", text);
  }

  /**
   * Deletes the znodes of entries that are done, creates those of open ones, and moves the pointer.
   * It also tells others how far behind this replica is.
   *
   * @param arriving entries before {@code next} that the caller adds to the queue afterwards
   */
  void store(List<QueueEntry> arriving, long next) {
    ReplicationQueue.Changes changes = tenure.queue().changes();
    unrecorded.keep(changes.done());
    List<QueueEntry> fresh = Stream.concat(changes.unstored().stream(), arriving.stream()).toList();
    List<Op> ops = new ArrayList<>();
    changes.done().stream()
        .filter(QueueEntry::stored)
        .forEach(entry -> ops.add(Op.delete(own.queue() + "/" + entry.node())));
    fresh.forEach(entry -> ops.add(queued(entry.text())));
    if (next != pointer) {
      ops.add(Op.set(own.logPointer(), Long.toString(next)));
    }
    long oldest = insertTimes(tenure.queue().open(QueueEntry::gets)).min().orElse(0);
    long newest = insertTimes(changes.done()).max().orElse(0);
    if (oldest != oldestOpen && (oldest > 0 || newest > 0)) {
      ops.add(Op.set(own.of("min_unprocessed_insert_time"), Long.toString(oldest)));
      oldestOpen = oldest;
    }
    if (newest > newestDone) {
      ops.add(Op.set(own.of("max_processed_insert_time"), Long.toString(newest)));
      newestDone = newest;
    }
    Iterator<QueueEntry> unnamed = fresh.iterator();
    for (List<Op> piece : tenure.pieces(ops)) {
      List<String> paths = tenure.commit(piece);
      for (int i = 0; i < piece.size(); i++) {
        if (piece.get(i).kind().sequential()) {
          unnamed.next().storedAs(TablePaths.name(paths.get(i)));
        }
      }
    }
    if (next != pointer) {
      pointerVersion++;
      pointerNanos = tenure.replica().time().monotonicNanos();
    }
    pointer = next;
    if (!changes.done().isEmpty()) {
      tenure.queue().forget(changes.done().size());
    }
  }

  private static LongStream insertTimes(List<QueueEntry> entries) {
    return entries.stream()
        .filter(QueueEntry::gets)
        .mapToLong(entry -> entry.entry().createTimeSeconds());
  }
}
