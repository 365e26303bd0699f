package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.util.List;
import java.util.Optional;

/**
 * The parts that a table has given up because no replica had them. ClickHouse's znode {@code
 * lost_part_count} only grows. Its child {@code coppice_v1_acknowledged} has the count that an
 * operator has seen. Thread-safe.
 */
public final class LostPartCount {
  private static final String COUNT = "lost_part_count";
  private static final String ACKNOWLEDGED = COUNT + "/coppice_v1_acknowledged";

  private volatile long unacknowledged;

  /** The lost parts that nobody has acknowledged, as they were read last. It makes no request. */
  public long unacknowledged() {
    return unacknowledged;
  }

  /** Reads how many parts the table has ever given up. */
  public static Read total(TablePaths paths) {
    return Read.data(paths.of(COUNT));
  }

  /** The operation that counts one more. A table with the znodes of 18.16 gets the counter. */
  public static Op increment(Coordinator session, TablePaths paths) {
    Optional<Znode> count = session.get(paths.of(COUNT));
    return count
        .map(
            node ->
                Op.set(paths.of(COUNT), Long.toString(Znodes.number(count) + 1), node.version()))
        .orElseGet(() -> Op.create(paths.of(COUNT), "1"));
  }

  /** The reads whose answers {@link #update} takes. Only the first needs a watch. */
  static List<Read> reads(TablePaths paths) {
    return List.of(total(paths), Read.data(paths.of(ACKNOWLEDGED)));
  }

  void update(List<Optional<Znode>> nodes) {
    unacknowledged = Math.max(0, Znodes.number(nodes.get(0)) - Znodes.number(nodes.get(1)));
  }

  /** Acknowledges the losses so far, for all replicas. */
  public void acknowledge(Coordinator session, TablePaths paths) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      session.sync();
      List<Optional<Znode>> nodes = session.read(reads(paths));
      update(nodes);
      if (Znodes.number(nodes.get(0)) <= Znodes.number(nodes.get(1))) {
        return;
      }
      Znode count = nodes.get(0).orElseThrow();
      List<Op> ops =
          List.of(
              Op.set(paths.of(COUNT), count.text(), count.version()), // fires the watches
              nodes.get(1).isPresent()
                  ? Op.set(paths.of(ACKNOWLEDGED), count.text())
                  : Op.create(paths.of(ACKNOWLEDGED), count.text()));
      if (!(Znodes.answered(session.multi(ops)) instanceof Refused)) {
        unacknowledged = 0;
        return;
      }
    }
    throw Znodes.overtaken("acknowledge the lost parts of " + paths.root());
  }
}
