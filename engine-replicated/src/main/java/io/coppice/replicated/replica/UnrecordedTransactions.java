package io.coppice.replicated.replica;

import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.transaction.LoggedTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keeps in ZooKeeper the transactions that a full disk could not record, when a drop ends the queue
 * entries that list them. Each is a znode {@code flags/coppice_transaction-N} of the replica, with
 * the text of a {@link LoggedTransaction}. Guarded by the turn of its {@link LogPuller}.
 */
final class UnrecordedTransactions {
  private static final String PREFIX = "coppice_transaction-";

  private final Tenure tenure;
  private final String flags;
  private final List<String> paths = new ArrayList<>();

  UnrecordedTransactions(Tenure tenure) {
    this.tenure = tenure;
    this.flags = tenure.replica().own().of("flags");
  }

  /** The transactions that some entries list. */
  static List<LoggedTransaction> in(List<QueueEntry> entries) {
    return entries.stream()
        .flatMap(entry -> LoggedTransaction.parse(LogEntry.entryIdIn(entry.text())).stream())
        .toList();
  }

  /** Reads those that earlier epochs have left. 1 RTT if there is none. */
  List<LoggedTransaction> load() {
    List<String> names =
        tenure.session().children(flags).stream().filter(name -> name.startsWith(PREFIX)).toList();
    Map<String, Znode> nodes = Znodes.data(tenure.session(), flags, names);
    nodes.keySet().forEach(name -> paths.add(flags + "/" + name));
    return nodes.values().stream()
        .flatMap(node -> LoggedTransaction.parse(node.text()).stream())
        .toList();
  }

  /** Runs before the queue's znodes forget some entries. Deletes all once the disk has them. */
  void keep(List<QueueEntry> done) {
    if (tenure.replica().transactions().filter(member -> !member.isRecorded()).isPresent()) {
      List<Op> creations =
          in(done).stream()
              .map(one -> Op.create(Op.Kind.CREATE_SEQUENTIAL, flags + "/" + PREFIX, one.text()))
              .toList();
      tenure.pieces(creations).forEach(piece -> paths.addAll(tenure.commit(piece)));
    } else {
      Znodes.each(tenure.session(), paths.stream().map(Op::delete).toList());
      paths.clear();
    }
  }
}
