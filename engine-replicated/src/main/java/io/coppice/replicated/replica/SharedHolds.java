package io.coppice.replicated.replica;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Turn;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.ListedPart.State;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.shared.PartList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives a replica the parts of a shared table. A hold is a znode of the replica that keeps the
 * objects of one part. It is taken before the part has local files, only while the part is not
 * retired, and is released after the files are gone. Thread-safe.
 */
public final class SharedHolds {
  private static final String DETACHED = "detached";

  private final SharedParts shared;
  private final Turn mirroring;

  /** The list as it was last read; a guess, since taking a hold checks it. */
  private volatile PartList known = PartList.EMPTY;

  SharedHolds(SharedParts shared, Turn mirroring) {
    this.shared = shared;
    this.mirroring = mirroring;
  }

  /** The names that the holds on a part have, whatever its state is now. */
  public static Stream<String> names(PartName part) {
    return Stream.of(part.text(), name(part, true));
  }

  private static String name(PartName part, boolean detached) {
    return (detached ? DETACHED + "." : "") + part.text();
  }

  static Op creation(Replica replica, ListedPart entry) {
    String name = name(entry.part(), entry.state() == State.DETACHED);
    return Op.create(replica.own().holds() + "/" + name, entry.node());
  }

  private static List<ListedPart> entries(Tenure tenure, Stream<String> holds) {
    List<Read> reads = holds.map(Read::data).toList();
    return reads.isEmpty()
        ? List.of()
        : tenure.session().read(reads).stream()
            .flatMap(Optional::stream)
            .map(Znode::text)
            .map(ListedPart::parse)
            .toList();
  }

  /** The entries of those of some parts that this replica holds, as they were then. 1 RTT. */
  public static List<ListedPart> held(Tenure tenure, List<PartName> parts, boolean detached) {
    String holds = tenure.replica().own().holds();
    return entries(tenure, parts.stream().map(part -> holds + "/" + name(part, detached)));
  }

  /**
   * Takes a hold on the active part that has the rows of a part; empty if there is none. The list
   * is only read if no other replica holds this very part.
   *
   * @param claiming makes the caller's entry of the queue cover a part, before its hold is taken
   */
  public Optional<ListedPart> take(
      Tenure tenure, PartName part, List<Peer> others, Consumer<PartName> claiming) {
    Optional<ListedPart> found =
        known
            .covering(part)
            .or(
                () ->
                    entries(tenure, others.stream().map(peer -> peer.paths().holds() + "/" + part))
                        .stream()
                        .findFirst());
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      found.map(ListedPart::part).ifPresent(claiming);
      if (found.isPresent() && take(tenure, found.get())) {
        return found;
      }
      PartList now = SharedParts.list(tenure);
      known = now;
      found = now.covering(part);
      if (found.isEmpty()) {
        return found;
      }
    }
    throw Znodes.overtaken("take part " + part + " of " + tenure.replica());
  }

  /** Takes a hold, or keeps it; false if the entry has moved to a later state. */
  public static boolean take(Tenure tenure, ListedPart entry) {
    List<Op> ops =
        List.of(
            Op.check(tenure.paths().shared().part(entry), Op.ANY),
            creation(tenure.replica(), entry));
    if (!(tenure.multi(ops) instanceof Refused refused)
        || refused.reason() == MultiResult.Reason.NODE_EXISTS) {
      return true;
    }
    if (refused.index() > 0) {
      throw Znodes.unexpected(ops, refused);
    }
    return false;
  }

  /** Creates the files of a held part in a new temporary directory, which is the caller's. */
  public String unpack(Replica replica, ListedPart entry) throws IOException {
    return unpack(replica, entry, shared.manifest(entry));
  }

  private String unpack(Replica replica, ListedPart entry, Manifest manifest) throws IOException {
    String directory = replica.registry().temporary("tmp-fetch", entry.part());
    Disk disk = replica.local().directory();
    boolean whole = false;
    try {
      disk.createDirectories(directory);
      if (entry.state() == State.DETACHED) {
        // Nothing fetches a detached part again, so every release must be able to read its files.
        manifest.unpack(shared.files(directory), replica.local().durable());
      } else {
        manifest.putPacked(shared.files(directory), replica.local().durable());
      }
      whole = true;
      return directory;
    } finally {
      if (!whole) {
        replica.registry().deleteTemporary(directory);
      }
    }
  }

  /** Releases the holds on parts that are neither active in a list nor here. */
  public static void release(Tenure tenure, PartList list) {
    Replica replica = tenure.replica();
    List<Op> ops = new ArrayList<>();
    for (PartName part : Replica.partNames(tenure.session().children(replica.own().holds()))) {
      // The queue first: an entry runs from before its hold until its part is placed.
      if (!list.isActive(part)
          && tenure.queue().idle(part)
          && replica.parts().part(part).isEmpty()) {
        ops.add(Op.delete(replica.own().holds() + "/" + part));
      }
    }
    tenure.pieces(ops).forEach(tenure::commit);
  }

  /**
   * Makes {@code detached/} have the table's detached parts. Other directories there stay. A part
   * whose manifest is lost gets an empty directory, so that it is listed and can be dropped.
   */
  public void mirrorDetached(Tenure tenure) {
    mirrorDetached(tenure, true);
  }

  /** As {@link #mirrorDetached}, for the parts that are still here, so without the store. */
  public void mirrorDetachedOfLocalParts(Tenure tenure) {
    mirrorDetached(tenure, false);
  }

  private void mirrorDetached(Tenure tenure, boolean fetching) {
    mirroring.take(
        () -> {
          try {
            mirror(tenure, fetching);
            return tenure;
          } catch (IOException e) {
            throw tenure.replica().typed(e);
          }
        });
  }

  private void mirror(Tenure tenure, boolean fetching) throws IOException {
    Replica replica = tenure.replica();
    Disk disk = replica.local().directory();
    Set<PartName> held = new TreeSet<>();
    for (String hold : tenure.session().children(replica.own().holds())) {
      if (hold.startsWith(DETACHED + ".")) {
        held.add(PartName.parse(hold.substring(DETACHED.length() + 1)));
      }
    }
    PartList now = SharedParts.list(tenure);
    known = now;
    for (ListedPart entry : now.in(State.DETACHED)) {
      String path = DETACHED + "/" + entry.part();
      if (!held.remove(entry.part())) {
        freeName(disk, entry.part());
        if (!take(tenure, entry)) {
          continue;
        }
      }
      if (disk.exists(path) && !isPlaceholder(disk, path)) {
        continue;
      }
      Optional<String> copy = linked(replica, entry.part());
      if (copy.isEmpty() && !fetching) {
        continue;
      }
      Optional<Manifest> manifest = copy.isEmpty() ? shared.findManifest(entry) : Optional.empty();
      if (manifest.isPresent()) {
        copy = Optional.of(unpack(replica, entry, manifest.get()));
      }
      disk.createDirectories(DETACHED);
      if (copy.isPresent()) {
        disk.deleteRecursively(path);
        disk.rename(copy.get(), path);
      } else {
        disk.createDirectories(path);
      }
      disk.syncDirectory(DETACHED);
      disk.syncDirectory("");
    }
    for (PartName gone : held) {
      if (disk.exists(DETACHED + "/" + gone)) {
        replica.parts().dropDetached(gone.text());
      }
      if (disk.exists(DETACHED)) {
        disk.syncDirectory(DETACHED);
      }
      tenure.commit(List.of(Op.delete(replica.own().holds() + "/" + name(gone, true))));
    }
  }

  /** Whether a directory stands for a detached part whose manifest is lost. */
  public static boolean isPlaceholder(Disk disk, String path) throws IOException {
    return !disk.exists(path + "/" + ChecksumsFile.NAME) && disk.list(path).isEmpty();
  }

  /** A temporary directory with the files of an active part; empty if there is no such part. */
  private static Optional<String> linked(Replica replica, PartName part) throws IOException {
    Optional<PartSnapshot> active = replica.parts().snapshot(List.of(part));
    if (active.isEmpty()) {
      return Optional.empty();
    }
    Disk disk = replica.local().directory();
    String directory = replica.registry().temporary("tmp_clone", part);
    try (PartSnapshot held = active.get()) {
      SecondNames.ofDirectory(disk, part.text(), directory);
      return Optional.of(directory);
    } catch (IOException e) {
      disk.deleteRecursively(directory);
      return Optional.empty(); // the manifest has the same files
    }
  }

  /** A directory without a hold is from before a restore, and has other rows under this name. */
  private static void freeName(Disk disk, PartName part) throws IOException {
    if (disk.exists(DETACHED + "/" + part)) {
      DetachedName free = new DetachedName(Optional.of("clone"), part, 0);
      while (disk.exists(DETACHED + "/" + free)) {
        free = new DetachedName(free.reason(), part, free.attempt() + 1);
      }
      disk.rename(DETACHED + "/" + part, DETACHED + "/" + free);
      disk.syncDirectory(DETACHED);
    }
  }
}
