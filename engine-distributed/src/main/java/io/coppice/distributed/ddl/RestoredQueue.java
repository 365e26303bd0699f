package io.coppice.distributed.ddl;

import io.coppice.base.duty.Turn;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.util.List;
import java.util.Optional;

/** Fails the ON CLUSTER entries that a copy of ZooKeeper has made due again. Thread-safe. */
final class RestoredQueue {
  private final DdlContext context;
  private final QueueProgress progress;
  private final Turn checking;

  RestoredQueue(DdlContext context, QueueProgress progress) {
    this.context = context;
    this.progress = progress;
    this.checking = new Turn(context.scheduler(), "compare the DDL queue with this host's record");
  }

  QueueProgress progress() {
    return progress;
  }

  /** Precedes each use of the queue. Only the first call in a session makes requests. */
  void check(Coordinator session) {
    if (!progress.hasAccepted(session)) {
      checking.take(
          () -> {
            Optional<QueueProgress.State> lost = progress.lost(session);
            if (lost.isPresent()) {
              DdlContext.entries(session.children(context.config().path()))
                  .forEach(name -> check(session, name, lost.get()));
            }
            context.createRoots(session);
            progress.accept(session);
            return lost;
          });
    }
  }

  private void check(Coordinator session, String name, QueueProgress.State lost) {
    String path = context.entry(name);
    String status = path + "/finished/" + context.self().id();
    List<Optional<Znode>> read = session.read(List.of(Read.data(status), Read.data(path)));
    Optional<Znode> entry = read.get(1).filter(lost::doubts).filter(context::isForThisHost);
    if (read.get(0).isPresent() || entry.isEmpty()) {
      return;
    }
    DdlContext.createEach(session, List.of(path + "/" + QueueProgress.IN_DOUBT));
    if (lost.mayHaveRun(entry.get())) {
      HostStatus failed = HostStatus.of(QueueProgress.inDoubt());
      DdlContext.LOG.log(System.Logger.Level.WARNING, "{0} failed: {1}", name, failed.message());
      context.createStatusDirectories(session, name, Optional.empty());
      DdlContext.refusal(session, List.of(Op.create(status, failed.bytes())));
      DdlContext.createEach(session, List.of(path + "/synced/" + context.self().id()));
    }
  }
}
