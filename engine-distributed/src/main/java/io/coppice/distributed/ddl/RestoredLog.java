package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The entries of a database that a copy of ZooKeeper has made due again on this replica. Immutable.
 *
 * @param lost what the replica had reached
 */
record RestoredLog(DatabaseWorker.Parts parts, Coordinator session, QueueProgress.State lost) {
  /** Keeps all replicas from running the entries after a number on replicated tables. */
  void markAfter(long number) {
    for (String name : after(number, lost::doubts)) {
      DdlContext.createEach(session, List.of(path(name) + "/" + QueueProgress.IN_DOUBT));
    }
  }

  /**
   * Gives up the undecided entries that this replica may have run, as if they were newer than the
   * copy.
   *
   * @return the last committed one that it may have run, or else the pointer
   */
  long closeAfter(long pointer) {
    long last = pointer;
    for (String name : after(pointer, lost::mayHaveRun)) {
      List<String> children = session.children(path(name));
      while (children.contains(DatabaseLog.TRY) || children.contains(DatabaseLog.OPEN)) {
        DatabaseTask.giveUp(session, path(name), children, QueueProgress.inDoubt());
        List<String> before = children;
        children = session.children(path(name));
        if (children.equals(before)) {
          throw EngineException.of(
              ErrorCode.KEEPER_EXCEPTION,
              "ZooKeeper was restored from a copy in which the DDL statement %s is"
                  + " unfinished, and now refuses to cancel that statement; if this repeats, check"
                  + " that no other program changes these znodes or their ACLs",
              path(name));
        }
      }
      if (children.contains(DatabaseLog.COMMITTED)) {
        last = DatabaseLog.number(name);
      }
    }
    // Later entries only announce replicas.
    return Math.max(pointer, Math.min(last, parts.nodes().maxPointer(session)));
  }

  private String path(String name) {
    return parts.context().entry(name);
  }

  private List<String> after(long number, Predicate<Znode> which) {
    List<String> names = parts.log().after(session, number);
    List<Optional<Znode>> nodes =
        DdlContext.readAll(session, names.stream().map(this::path).map(Read::children).toList());
    return IntStream.range(0, names.size())
        .filter(i -> nodes.get(i).filter(which).isPresent())
        .mapToObj(names::get)
        .toList();
  }
}
