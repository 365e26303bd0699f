package io.coppice.replicated.execute;

import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Fetches the small parts of several inserts with one read of their headers and one transaction for
 * their znodes. It only tries the usual case, in which one replica has them all. Entries that it
 * leaves run alone, and that attempt finds other sources and reports errors. Confined to one
 * thread, used once.
 */
final class FetchBatch {
  static final int MAX_ENTRIES = 16;

  /** After so many bytes the parts are committed, and other threads fetch the rest. */
  private static final long MAX_BYTES = 1 << 20;

  private final Tenure tenure;
  private final FetchExecutor fetches;
  private final Downloads downloads;
  private final List<QueueEntry> entries;
  private final Map<QueueEntry, Downloads.Received> received = new LinkedHashMap<>();
  private boolean committed;

  /** A batch of running entries, each of which {@link #takes} accepts. */
  FetchBatch(Tenure tenure, FetchExecutor fetches, Downloads downloads, List<QueueEntry> entries) {
    this.tenure = tenure;
    this.fetches = fetches;
    this.downloads = downloads;
    this.entries = entries;
  }

  /**
   * Whether an entry's own part is to be fetched, and is likely to be small: the Compact part of an
   * insert without a quorum, or an unmerged part that this replica has asked for.
   */
  static boolean takes(QueueEntry entry, FetchExecutor fetches) {
    return entry.action() instanceof Action.GetPart get
        && entry.entry().quorum() == 0
        && (isWish(entry) ? get.part().level() == 0 : entry.entry().compact())
        && fetches.wanted(get.part()).equals(get.part());
  }

  private static boolean isWish(QueueEntry entry) {
    return entry.entry().sourceReplica().isEmpty();
  }

  /** False if a part waits for its quorum or has failed it, which a wish does not tell. */
  private boolean register(List<Op> creation) {
    List<PartName> wished =
        received.keySet().stream()
            .filter(FetchBatch::isWish)
            .map(entry -> entry.produces().get(0))
            .toList();
    if (wished.isEmpty()) {
      tenure.commit(creation);
      return true;
    }
    Quorums quorums = Quorums.read(tenure);
    List<Op> ops = new ArrayList<>(creation);
    wished.forEach(part -> ops.add(Op.checkAbsent(Quorums.failure(tenure.paths(), part))));
    return wished.stream().allMatch(part -> quorums.required(part) == 0)
        && tenure.multi(ops) instanceof Committed;
  }

  /** Whether an entry's part is committed, also after {@link #run} has thrown. */
  boolean isDone(QueueEntry entry) {
    return committed && received.containsKey(entry);
  }

  void run(Peer source) throws IOException {
    try {
      download(source);
      if (!received.isEmpty()
          && fetches.commit(entries.get(0), List.copyOf(received.values()), this::register)) {
        committed = true;
        tenure.replica().hit(Probe.FETCHED_TOGETHER);
      }
    } finally {
      for (Downloads.Received part : received.values()) {
        tenure.replica().registry().deleteTemporary(part.directory());
      }
    }
  }

  private void download(Peer source) throws IOException {
    List<PartName> parts = entries.stream().map(entry -> entry.produces().get(0)).toList();
    List<Optional<PartHeader>> headers = source.headers(tenure.session(), parts); // 1 RTT
    long partBytes = 0;
    long requestBytes = 0;
    for (int i = 0; i < parts.size() && partBytes < MAX_BYTES; i++) {
      if (headers.get(i).isEmpty()) {
        continue;
      }
      Downloads.Offer offer = new Downloads.Offer(source, parts.get(i), headers.get(i).get());

      // A drop waits for the entries in its range, so it must not wait for the fetch of another.
      Downloads.Received part =
          downloads.fetch(offer, false, () -> entries.forEach(fetches::requireWanted));
      for (Op op : PartRegistry.creation(tenure.replica(), part.part(), part.header())) {
        requestBytes += op.sizeBytes();
      }
      requestBytes +=
          isWish(entries.get(i))
              ? Op.checkAbsent(Quorums.failure(tenure.paths(), part.part())).sizeBytes()
              : 0;
      if (requestBytes > tenure.session().requestLimitBytes() / 2) {
        tenure.replica().local().directory().deleteRecursively(part.directory());
        return;
      }
      received.put(entries.get(i), part);
      partBytes += part.header().files().orElseThrow().totalSizeBytes();
    }
  }
}
