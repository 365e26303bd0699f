package io.coppice.replicated.replica;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Shortens the entries of a replica that is far behind. Where another replica has the result of
 * some inserts, merges and mutations, one fetch of that part replaces them all. Stateless.
 */
final class Backlog {
  /** Fewer entries are carried out as they are. */
  static final int LONG = 100;

  private Backlog() {}

  /** Entries that lead to the same parts as some that follow each other in the log. */
  static List<QueueEntry> shortened(Tenure tenure, List<QueueEntry> entries) {
    Replica replica = tenure.replica();
    if (entries.size() < LONG || !replica.allCurrent() || replica.loader()) {
      return entries;
    }
    if (replica.transactions().filter(member -> !member.isRecorded()).isPresent()) {
      return entries; // only they list the transactions
    }
    if (entries.stream().allMatch(entry -> entry.sources().isEmpty())) {
      return entries; // no result can replace others, so the replicas' parts need no listing
    }
    VirtualParts fetched = worthFetching(tenure, entries);
    Map<PartName, LogEntry> firsts = new HashMap<>();
    List<QueueEntry> kept = new ArrayList<>();
    for (QueueEntry entry : entries) {
      Optional<PartName> cover =
          replaceable(entry) ? fetched.holding(entry.produces().get(0)) : Optional.empty();
      if (cover.isEmpty()) {
        kept.add(entry);
        continue;
      }
      PartName part = cover.get();
      if (entry.gets()) {
        firsts.merge(part, entry.entry(), Backlog::ofBoth);
      }
      if (entry.produces().get(0).equals(part)) {
        LogEntry first = firsts.getOrDefault(part, entry.entry());
        LogEntry get =
            LogEntry.of(first.createTimeSeconds(), first.sourceReplica(), new Action.GetPart(part));
        kept.add(QueueEntry.unstored(entry.node(), get.text(replica.settings().format()), get));
        replica.hit(Probe.BACKLOG_SHORTENED);
      }
    }
    return kept;
  }

  /** SYSTEM SYNC REPLICA waits for an entry without a source, whichever replicas it names. */
  private static LogEntry ofBoth(LogEntry first, LogEntry later) {
    return first.sourceReplica().equals(later.sourceReplica())
        ? first
        : LogEntry.of(first.createTimeSeconds(), "", first.action());
  }

  private static boolean replaceable(QueueEntry entry) {
    return (entry.action() instanceof Action.GetPart && entry.entry().quorum() == 0)
        || !entry.sources().isEmpty();
  }

  /**
   * The widest results that another replica has. A result with rows that are here, or are on their
   * way, is left to its merge: that may be cheaper, and it keeps them if the other replica is lost.
   */
  private static VirtualParts worthFetching(Tenure tenure, List<QueueEntry> entries) {
    List<Peer> peers = tenure.others().stream().filter(Peer::serving).toList();
    VirtualParts elsewhere =
        VirtualParts.of(
            Peer.parts(tenure.session(), peers).values().stream().flatMap(List::stream).toList());
    VirtualParts here = tenure.queue().virtualParts();
    return VirtualParts.of(
        entries.stream()
            .filter(entry -> !entry.sources().isEmpty())
            .map(entry -> entry.produces().get(0))
            .filter(part -> elsewhere.holding(part).isPresent())
            .filter(
                part -> here.within(part.partition(), part.minBlock(), part.maxBlock()).isEmpty())
            .toList());
  }
}
