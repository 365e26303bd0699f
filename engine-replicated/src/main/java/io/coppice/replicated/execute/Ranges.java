package io.coppice.replicated.execute;

import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Carries out the entries that drop parts, with or without others in their place. Thread-safe. */
final class Ranges {
  private final Tenure tenure;
  private final Replica replica;
  private final FetchExecutor fetches;

  Ranges(Tenure tenure, FetchExecutor fetches) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.fetches = fetches;
  }

  /** DROP_RANGE and DROP_PART. */
  void drop(Action.DropRange drop) throws IOException {
    if (drop.detach()) {
      new Detaching(tenure)
          .copy(
              PartRegistry.within(replica.parts().activeIn(drop.range().partition()), drop.range()),
              drop.range());
    }
    replica.registry().accept(List.of(), Optional.of(drop.range()));
    replica.registry().purge(tenure, drop.range());
    replica.shared().ifPresent(shared -> shared.updateLosses(tenure));
  }

  /**
   * REPLACE_RANGE. The new parts come from replicas, never from the table that they were copied
   * from, which may be gone. The old rows are read until all of the new ones are here; a part that
   * no replica even claims to have is asked for by itself, to be found lost.
   */
  void replace(QueueEntry entry) throws IOException {
    List<Downloads.Received> received = new ArrayList<>();
    try {
      List<PartName> missing = new ArrayList<>();
      for (PartName part : entry.produces()) {
        boolean here =
            replica.parts().covering(part).isPresent()
                || received.stream().anyMatch(one -> one.part().covers(part));
        if (here || tenure.queue().drops(part)) {
          continue;
        }
        if (replica.loader()) {
          tenure.log().enqueue(List.of(tenure.log().wish(part)), List.of());
        } else {
          fetches.download(entry, part).ifPresentOrElse(received::add, () -> missing.add(part));
        }
      }
      if (replica.shared().isPresent()) {
        tenure.log().pull(); // a part that the list lacks has been dropped
      } else if (!missing.isEmpty()) {
        requireGone(missing);
        tenure.log().enqueue(missing.stream().map(tenure.log()::wish).toList(), List.of());
        replica.log(Level.WARNING, "%s continues without %s, which no replica has", entry, missing);
      }
      fetches.requireWanted(entry); // a later replacement may have made it leave parts out
      List<PartName> widest =
          VirtualParts.of(received.stream().map(Downloads.Received::part).toList()).names();
      for (PartName part : widest) {
        if (!entry.produces().contains(part)) {
          dropInside(part);
          if (dropsParts(entry) && replica.transactions().isPresent()) {
            replica.transactions().get().beforeReplacement(part);
          }
        }
      }
      Runnable ended = replica.registry().beginReplacement(entry.drops(), widest);
      try {
        fetches.commit(
            entry, received.stream().filter(one -> widest.contains(one.part())).toList());
      } finally {
        ended.run();
      }
      if (entry.drops().isPresent()) {
        replica.registry().purge(tenure, entry.drops().get());
      }
    } finally {
      for (Downloads.Received one : received) {
        replica.registry().deleteTemporary(one.directory());
      }
    }
  }

  private boolean dropsParts(QueueEntry entry) {
    return entry.drops().stream()
        .anyMatch(
            range ->
                !PartRegistry.within(replica.parts().activeIn(range.partition()), range).isEmpty());
  }

  /**
   * Drops the parts across which a part was merged, as they may be in its way. Their own entries
   * wait for the replacement, and then find nothing.
   */
  private void dropInside(PartName merged) throws IOException {
    for (QueueEntry other : tenure.queue().openIn(merged.partition())) {
      if (other.action() instanceof Action.DropRange drop
          && !merged.disjoint(drop.range())
          && merged.minBlock() < drop.range().minBlock()
          && drop.range().maxBlock() < merged.maxBlock()) {
        drop(drop);
      }
    }
  }

  private void requireGone(List<PartName> missing) {
    Peer.parts(tenure.session(), tenure.others())
        .forEach(
            (peer, parts) -> {
              if (parts.stream().anyMatch(there -> missing.stream().anyMatch(there::covers))) {
                throw replica.error(
                    ErrorCode.NO_REPLICA_HAS_PART,
                    "parts %s are on replica %s, which is not active; start that replica",
                    missing,
                    peer.name());
              }
            });
  }
}
