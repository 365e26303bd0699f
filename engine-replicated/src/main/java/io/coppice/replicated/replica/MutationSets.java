package io.coppice.replicated.replica;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.text.ByteText;
import io.coppice.replicated.log.MutationEntry;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps the members of a mutation's {@linkplain StoredSets sets}, which do not fit into its znode.
 * Thread-safe.
 *
 * <p>The lines with the members are cut into the znodes {@code
 * temp/coppice_v1_sets/VERSION-HASH-COUNT-N}, and the mutation's header line ends with {@code
 * VERSION-HASH-COUNT}. The pieces are written before the mutation is committed. That commit
 * requires VERSION of the znode {@code mutations} and raises it. So no mutation can begin to use
 * the pieces of an older version.
 */
public final class MutationSets {
  /** The parent of all pieces, below the table's path. */
  public static final String NODE = "temp/coppice_v1_sets";

  private static final int MAX_PIECE_BYTES = 256 << 10;

  /** ZooKeeper has all pieces in memory, and keeps them while a replica is behind. */
  private static final int MAX_PIECES = 768;

  private final Tenure tenure;
  private volatile boolean mayExist;

  MutationSets(Tenure tenure) {
    this.tenure = tenure;
  }

  private String parent() {
    return tenure.paths().of(NODE);
  }

  /**
   * Stores the members in a mutation's text.
   *
   * @param version of the znode {@code mutations} that the commit requires
   * @return the text for the mutation's znode
   */
  public String store(String text, int version) {
    int offset = StoredSets.membersOffset(text);
    if (offset == text.length()) {
      return text;
    }
    List<Peer> peers = tenure.peers();
    for (Peer peer : peers) {
      if (peer.mark().filter(mark -> mark.storedSets() || mark.loader()).isEmpty()) {
        throw tenure
            .replica()
            .error(
                ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
                "the results of the mutation's subqueries take more than 512 KiB, which replica"
                    + " %s cannot read; upgrade it, or change fewer rows at a time",
                peer.name());
      }
    }
    trim(peers);
    int size = Math.min(MAX_PIECE_BYTES, tenure.session().requestLimitBytes() / 2);
    int count = (text.length() - offset + size - 1) / size;
    if (tenure.session().children(parent()).size() + count > MAX_PIECES) {
      throw tenure
          .replica()
          .error(
              ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
              "can't start the mutation: ZooKeeper holds too many results of subqueries for"
                  + " this table's mutations; wait until all replicas have finished their"
                  + " mutations, or change fewer rows at a time");
    }
    // The commands have the digests, so equal names mean equal pieces.
    String head = text.substring(0, offset);
    long hash = new SipHash().update(ByteText.bytes(head + size)).hash64();
    String name = version + "-" + Long.toHexString(hash) + "-" + count;
    create(parent(), "");
    for (int i = 0; i < count; i++) {
      Cancellation.current().check();
      int from = offset + i * size;
      create(
          parent() + "/" + name + "-" + i,
          text.substring(from, Math.min(text.length(), from + size)));
      mayExist = true;
    }
    return head + " " + name;
  }

  private void create(String path, String data) {
    List<Op> ops = List.of(Op.create(path, data));
    if (Znodes.answered(tenure.session().multi(ops)) instanceof MultiResult.Refused refused
        && tenure.session().get(path).isEmpty()) {
      throw Znodes.unexpected(ops, refused);
    }
  }

  private static Optional<String> name(String text) {
    return StoredSets.location(text).map(String::strip);
  }

  /** The text of a mutation's znode with its members, or alone if they are deleted. */
  String load(String text) {
    Optional<String> name = name(text);
    if (name.isEmpty()) {
      return text;
    }
    mayExist = true;
    StringBuilder whole = new StringBuilder(text);
    int count = Integer.parseInt(name.get().substring(name.get().lastIndexOf('-') + 1));
    for (int i = 0; i < count; i++) {
      Optional<Znode> piece = tenure.session().get(parent() + "/" + name.get() + "-" + i);
      if (piece.isEmpty()) {
        return text;
      }
      whole.append(piece.get().text());
    }
    return whole.toString();
  }

  /** Whether this replica has met pieces that it has not seen deleted. */
  public boolean mayExist() {
    return mayExist;
  }

  /** Deletes the pieces of mutations that are finished everywhere, killed or never committed. */
  public void trim(List<Peer> peers) {
    Znode listed = tenure.require(Read.children(tenure.paths().mutations()));
    NavigableMap<String, MutationEntry> known = tenure.log().mutations().entries();
    if (!known.keySet().containsAll(listed.children())
        || peers.stream().anyMatch(peer -> peer.active() && peer.lost())) {
      return; // the log is yet to be pulled, or a replica is cloning
    }
    String done =
        peers.stream()
            .filter(peer -> !peer.lost())
            .map(Peer::mutationPointer)
            .min(Comparator.naturalOrder())
            .orElse("");
    Set<String> needed =
        known.tailMap(done, false).values().stream()
            .flatMap(mutation -> name(mutation.commands()).stream())
            .collect(Collectors.toSet());
    mayExist = false; // before the listing, because another thread may store or load pieces
    List<String> pieces = tenure.session().children(parent());
    List<Op> deletions =
        pieces.stream()
            .filter(piece -> Long.parseLong(piece.split("-", 2)[0]) < listed.version())
            .filter(piece -> !needed.contains(piece.substring(0, piece.lastIndexOf('-'))))
            .map(piece -> Op.delete(parent() + "/" + piece))
            .toList();
    Znodes.each(tenure.session(), deletions);
    tenure.log().releaseSets(done);
    if (deletions.size() < pieces.size()) {
      mayExist = true;
    }
  }
}
