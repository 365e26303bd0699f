package io.coppice.replicated.execute;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.SharedPaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Leaves each merge and mutation of a shared table to one replica. A claim only saves work: it ends
 * with its session, and the part list lets just one result in. Thread-safe.
 */
final class MergeClaims {
  private final Tenure tenure;
  private final Replica replica;
  private final SharedPaths paths;

  MergeClaims(Tenure tenure) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.paths = tenure.paths().shared();
  }

  private String path(QueueEntry entry) {
    return paths.merges() + "/" + entry.produces().get(0);
  }

  /**
   * Claims an entry, which the caller then releases.
   *
   * @return its sources; empty if they have been merged or dropped
   * @throws io.coppice.base.error.EngineException NO_REPLICA_HAS_PART while another replica has the
   *     claim; the entry is tried again when that ends
   */
  Optional<List<ListedPart>> take(QueueEntry entry) {
    List<ListedPart> sources = SharedHolds.held(tenure, entry.sources(), false);
    if (sources.size() < entry.sources().size()) {
      return Optional.empty();
    }
    List<Op> ops = new ArrayList<>();
    sources.forEach(source -> ops.add(Op.check(paths.part(source), Op.ANY)));
    ops.add(Op.create(Op.Kind.CREATE_EPHEMERAL, path(entry), replica.name()));
    if (!(tenure.multi(ops) instanceof Refused refused)) {
      return Optional.of(sources);
    }
    if (refused.index() < sources.size()) {
      return Optional.empty();
    }
    // An earlier epoch of this replica may have left its claim.
    Optional<String> holder = tenure.session().get(path(entry)).map(Znode::text);
    if (holder.equals(Optional.of(replica.name()))) {
      return Optional.of(sources);
    }
    Runnable retry =
        () -> {
          tenure.queue().retry(entry::equals);
          tenure.changed();
        };
    if (tenure.session().read(List.of(Read.data(path(entry)).watched(retry))).get(0).isEmpty()) {
      retry.run();
    }
    PartName result = entry.produces().get(0);
    replica.hit(Probe.SHARED_MERGE_AWAITED);
    throw replica.error(
        ErrorCode.NO_REPLICA_HAS_PART,
        "part %s is being produced by replica %s; this replica waits for the result",
        result,
        holder.orElse("that has just finished"));
  }

  /** Needs no fence, so that it also works when the epoch has ended and the session has not. */
  void release(QueueEntry entry) {
    if (!tenure.session().ended()) {
      tenure.session().multi(List.of(Op.delete(path(entry))));
    }
  }
}
