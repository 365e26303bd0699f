package io.coppice.replicated.restore;

import io.coppice.base.hash.Hash128;
import io.coppice.coordination.Coordinator;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides what becomes of each saved part once the table is filled. A part with the content of one
 * of the table's takes that part's name. Any other goes to {@code detached/}: under its own name if
 * the table cannot have its rows, else as {@code clone_…}, which ATTACH PARTITION leaves alone.
 * Confined to one thread, used once.
 */
final class Rejoining {
  private final Tenure tenure;
  private final Replica replica;
  private final SavedParts saved;
  private final Set<PartName> used = new HashSet<>();
  private final Map<PartName, PartHeader> headers = new TreeMap<>();
  private final Map<Content, List<PartName>> byContent = new HashMap<>();
  private boolean fetching;

  /** What two parts with the same rows in the same files have in common. */
  private record Content(
      String partition, Hash128 columns, Hash128 plainFiles, Hash128 compressed) {
    static Content of(PartName name, PartHeader header) {
      return new Content(
          name.partition(),
          header.columnsHash(),
          header.sums().plainFiles(),
          header.sums().contents());
    }
  }

  Rejoining(Tenure tenure, SavedParts saved) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.saved = saved;
  }

  /**
   * Reuses or detaches every saved part.
   *
   * @param claim of the restore whose old part names are comparable with this replica's
   * @return whether rows that the table may have are not here now
   */
  boolean run(Optional<RestoreClaim> claim) throws IOException {
    Coordinator session = tenure.session();
    List<SavedParts.Saved> parts = saved.list();
    readHeaders(parts.stream().map(part -> part.name().partition()).collect(Collectors.toSet()));
    tenure.log().pull();
    VirtualParts future = tenure.queue().virtualParts();
    Quorums quorums = Quorums.read(tenure);
    Predicate<PartName> wanted =
        name -> future.holding(name).isPresent() && quorums.required(name) == 0 && fits(name);
    Map<String, PartName> added =
        claim.isPresent() ? RestoreClaim.added(session, replica.paths()) : Map.of();
    VirtualParts before =
        VirtualParts.of(added.keySet().stream().map(RestoreClaim::oldName).toList());
    Set<String> partitions = Set.copyOf(session.children(replica.paths().blockNumbers()));
    boolean unaltered =
        claim.filter(one -> one.schemaVersion() == replica.local().history().version()).isPresent();
    boolean overlapping = false;
    for (SavedParts.Saved part : parts) {
      tenure.requireGoing();
      PartName old = part.name();
      if (!partitions.contains(old.partition())
          || claim.isPresent()
              && before.within(old.partition(), old.minBlock(), old.maxBlock()).isEmpty()) {
        replica.log(
            Level.WARNING,
            "part %s is moved to detached/%s: the restored table does not have its rows. ATTACH PART adds them, unless they were meant to be dropped",
            old,
            saved.detach(old, awaitsEqual(part) ? Optional.of("clone") : Optional.empty()));
      } else if (!reuse(
          part,
          Optional.ofNullable(added.get(RestoreClaim.id(part))).filter(name -> unaltered),
          wanted)) {
        overlapping = true;
        replica.log(
            Level.WARNING,
            "part %s is moved to detached/%s: %s",
            old,
            saved.detach(old, Optional.of("clone")),
            before.holding(old).isPresent()
                ? "the table was restored with its rows"
                : "the table has no equal part, and may have any of its rows; compare before attaching it");
      }
    }
    return overlapping || fetching;
  }

  /** Whether an entry would take a detached part for the copy of its own, and delete it. */
  private boolean awaitsEqual(SavedParts.Saved part) {
    String checksum = part.header().totalChecksumHex();
    return tenure.queue().openIn(part.name().partition()).stream()
        .anyMatch(
            entry ->
                entry.action() instanceof Action.AttachPart attach
                    && attach.checksum().equalsIgnoreCase(checksum)
                    && replica.parts().covering(attach.part()).isEmpty());
  }

  private void readHeaders(Set<String> partitions) {
    List<Peer> peers = tenure.peers().stream().filter(peer -> !peer.lost()).toList();
    Peer.parts(tenure.session(), peers)
        .forEach(
            (peer, names) -> {
              for (PartName name : names) {
                if (partitions.contains(name.partition()) && !headers.containsKey(name)) {
                  peer.header(tenure.session(), name)
                      .ifPresent(header -> headers.put(name, header));
                }
              }
            });
    headers.forEach(
        (name, header) ->
            byContent
                .computeIfAbsent(Content.of(name, header), any -> new ArrayList<>())
                .add(name));
  }

  /** Whether a part of this name can be added here as one of the current schema. */
  private boolean fits(PartName name) {
    return !tenure.queue().drops(name)
        && replica.parts().part(name).isEmpty()
        && replica.parts().active().stream().allMatch(there -> there.name().disjoint(name))
        && tenure.log().mutations().pending(name).values().stream()
            .allMatch(mutation -> mutation.alterVersion() < 0);
  }

  /**
   * Tries the name that the restore gave the same part, which may have been merged since, first.
   */
  private boolean reuse(
      SavedParts.Saved part, Optional<PartName> renamed, Predicate<PartName> wanted)
      throws IOException {
    List<PartName> names = new ArrayList<>();
    renamed
        .filter(name -> !headers.containsKey(name) || headers.get(name).sameData(part.header()))
        .ifPresent(names::add);
    names.addAll(byContent.getOrDefault(Content.of(part.name(), part.header()), List.of()));
    for (PartName name : names) {
      boolean here = replica.parts().covering(name).isPresent();
      if ((here || wanted.test(name)) && used.add(name)) {
        if (!here && replica.shared().isPresent()) {
          fetching = true; // the saved part has objects that the table has not
        } else if (!here) {
          register(part, name);
        }
        return true;
      }
    }
    return false;
  }

  private void register(SavedParts.Saved part, PartName name) throws IOException {
    PartRegistry registry = replica.registry();
    String directory = registry.temporary("tmp_restore", name);
    List<PartRegistry.Placed> placed = new ArrayList<>();
    try {
      saved.copy(part, directory, replica.local().history().version());
      placed.add(registry.place(tenure, directory, name));
      tenure.commit(PartRegistry.creation(replica, name, part.header()));
      registry.accept(placed, Optional.empty());
    } finally {
      registry.abandon(tenure, placed);
      replica.registry().deleteTemporary(directory);
    }
  }
}
