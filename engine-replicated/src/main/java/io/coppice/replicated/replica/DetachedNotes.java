package io.coppice.replicated.replica;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.coordination.Read;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * What a replica knows of its own parts in {@code detached/}. A part that was fetched or copied
 * there has no note until an ATTACH takes it. Each partition with notes has a file {@code
 * detached_notes_PARTITION.txt}.
 *
 * <pre>
 *   format version: 1
 *   part name TAB hash of its checksums.txt [_tryN] TAB origin TAB missed commands
 * </pre>
 *
 * <p>A note is written before its part appears, and deleted after it. It holds under any prefix and
 * suffix of the directory. But two directories can have the same name and bytes, and the rows of
 * different inserts. The later one then has a note of its own, which names its suffix. Thread-safe.
 */
public final class DetachedNotes {
  /** Begins the names of the files in the table's directory. */
  public static final String PREFIX = "detached_notes_";

  /** Where a restore keeps the parts that it may detach. */
  public static final String SAVED = "restore_replica";

  private static final String SUFFIX = ".txt";
  private static final String DETACHED = "detached/";
  private static final String TRY = "_try";
  private static final String HEAD = "format version: 1";
  private static final int LIMIT_BYTES = 64 << 20;

  private final LocalTable local;

  /** The origins that the running ATTACH relies on, although the queue may delete their copies. */
  private final Set<String> held = new HashSet<>();

  private long ownOriginCount;

  /**
   * A text is empty if there is nothing to say.
   *
   * @param origin the DETACH that has made the part, see {@link AttachedBlocks#origin}, or {@link
   *     AttachedBlocks#ownOrigin}
   * @param missed commands of ALTERs that a restore has found missing
   */
  public record Note(String origin, String missed) {
    static final Note NONE = new Note("", "");
  }

  /** The files of a part, by their path in the table's directory. */
  public record Copy(PartName part, String path) {
    /** Empty if the files are not in {@code detached/}. */
    public Optional<DetachedName> name() {
      return path.startsWith(DETACHED)
          ? DetachedName.tryParse(path.substring(DETACHED.length()))
          : Optional.empty();
    }
  }

  DetachedNotes(LocalTable local) {
    this.local = local;
  }

  /** Returns the note of a copy. Its origin stays in use until {@link #release}. */
  public synchronized Note hold(Copy copy) throws IOException {
    Note note = note(read(copy.part().partition()), copy);
    held.add(note.origin());
    return note;
  }

  /**
   * Chooses the directories for the parts that a DETACH takes, and notes their origin durably.
   * Returns those that are yet to be made: an attempt before a crash may have made some.
   */
  public synchronized Map<Copy, DetachedName> reserve(List<Copy> leaving, String origin)
      throws IOException {
    Disk disk = local.directory();
    Map<Copy, DetachedName> names = new LinkedHashMap<>();
    Map<PartName, List<Copy>> present =
        detached().stream().collect(Collectors.groupingBy(Copy::part));
    for (List<Copy> group : byPartition(leaving)) {
      String partition = group.get(0).part().partition();
      Map<String, Note> notes = read(partition);
      for (Copy copy : group) {
        List<Copy> equal = equalTo(copy, present.getOrDefault(copy.part(), List.of()));
        boolean made = false;
        for (Copy other : equal) {
          made |=
              note(notes, other).origin().equals(origin)
                  && SecondNames.contains(disk.within(other.path()), disk.within(copy.path()));
        }
        if (!made) {
          DetachedName name = freeName(copy.part());
          String own = key(copy) + TRY + name.attempt();
          notes.remove(own);
          notes.put(equal.isEmpty() ? key(copy) : own, new Note(origin, ""));
          names.put(copy, name);
        }
      }
      write(partition, notes);
    }
    return names;
  }

  private DetachedName freeName(PartName part) throws IOException {
    DetachedName name = new DetachedName(Optional.empty(), part, 0);
    while (local.directory().exists(DETACHED + name)) {
      name = new DetachedName(Optional.empty(), part, name.attempt() + 1);
    }
    return name;
  }

  /** The detached parts with the name and the bytes of a copy, by their origins. */
  public synchronized Map<String, Copy> equalByOrigin(Copy copy) throws IOException {
    Map<String, Note> notes = read(copy.part().partition());
    Map<String, Copy> found = new HashMap<>();
    for (Copy other : equalTo(copy, detached())) {
      found.putIfAbsent(note(notes, other).origin(), other);
    }
    return found;
  }

  /** Leaves out the directories that no ATTACH takes. */
  private List<Copy> equalTo(Copy copy, List<Copy> detached) throws IOException {
    List<Copy> equal = new ArrayList<>();
    for (Copy other : detached) {
      if (other.part().equals(copy.part())
          && other.name().flatMap(DetachedName::reason).isEmpty()
          && key(other).equals(key(copy))) {
        equal.add(other);
      }
    }
    return equal;
  }

  /** The parts that a DETACH has put here. Some may have left since. */
  synchronized List<PartName> partsOf(String origin) throws IOException {
    return read(AttachedBlocks.range(origin).partition()).entrySet().stream()
        .filter(note -> note.getValue().origin().equals(origin))
        .map(note -> PartName.parse(part(note.getKey())))
        .toList();
  }

  /** Ends an ATTACH. A replica runs one at a time. */
  public synchronized void release() {
    held.clear();
  }

  /**
   * Gives each of these copies an origin of its own, durably. The commit of its ATTACH records the
   * origin, so a copy that a crash leaves behind is known to be attached.
   */
  public void giveOrigins(Tenure tenure, List<Copy> copies) throws IOException {
    // Each tenure of a replica begins by writing this znode.
    long began = tenure.require(Read.data(tenure.replica().own().host())).modifiedZxid();
    editEach(
        copies,
        (copy, old) ->
            new Note(
                AttachedBlocks.ownOrigin(copy.part(), began + "-" + ownOriginCount++),
                old.missed()));
  }

  /** Changes the notes of some copies durably. */
  public void edit(List<Copy> copies, UnaryOperator<Note> change) throws IOException {
    editEach(copies, (copy, old) -> change.apply(old));
  }

  private synchronized void editEach(List<Copy> copies, BiFunction<Copy, Note, Note> change)
      throws IOException {
    for (List<Copy> group : byPartition(copies)) {
      String partition = group.get(0).part().partition();
      Map<String, Note> notes = read(partition);
      for (Copy copy : group) {
        notes.put(key(notes, copy), change.apply(copy, note(notes, copy)));
      }
      write(partition, notes);
    }
  }

  private static Collection<List<Copy>> byPartition(List<Copy> copies) {
    return copies.stream().collect(Collectors.groupingBy(one -> one.part().partition())).values();
  }

  /** The parts in {@code detached/}. */
  public List<Copy> detached() throws IOException {
    return local.parts().detached().stream()
        .flatMap(
            name ->
                DetachedName.tryParse(name).stream()
                    .map(one -> new Copy(one.part(), DETACHED + name)))
        .toList();
  }

  /** Deletes the notes of parts that have left, and returns the origins in use. */
  public Set<String> prune() throws IOException {
    return prune(
        local.directory().list("").stream()
            .map(Disk.Entry::name)
            .filter(name -> name.startsWith(PREFIX) && name.endsWith(SUFFIX))
            .map(name -> name.substring(PREFIX.length(), name.length() - SUFFIX.length()))
            .toList());
  }

  /** The same for some partitions. */
  public synchronized Set<String> prune(List<String> partitions) throws IOException {
    // In the order in which a part moves, so that one on its way is seen.
    Set<String> active = new HashSet<>();
    partitions.forEach(
        one -> local.parts().activeIn(one).forEach(part -> active.add(part.name().text())));
    boolean restoring = local.directory().exists(SAVED);
    List<Copy> detached = detached();
    Set<String> present = new HashSet<>();
    for (Copy copy : detached) {
      present.add(copy.part().text());
      present.add(copy.part() + suffix(copy));
    }
    Set<String> origins = new HashSet<>(held);
    for (String partition : partitions) {
      Map<String, Note> notes = read(partition);
      boolean changed = forgetOwnOrigins(notes, partition, detached);
      if (!restoring) {
        changed |=
            notes
                .keySet()
                .removeIf(
                    key ->
                        !active.contains(part(key)) && !present.contains(part(key) + suffix(key)));
      }
      if (changed) {
        if (local.directory().exists("detached")) {
          local.directory().syncDirectory("detached"); // no part returns without its note
        }
        write(partition, notes);
      }
      notes.values().forEach(note -> origins.add(note.origin()));
    }
    return origins;
  }

  /**
   * An origin of its own ends when its directory is deleted or set aside, also if an active part
   * has the same name. The same files may be copied to {@code detached/} again, and are then to be
   * attached again.
   */
  private boolean forgetOwnOrigins(Map<String, Note> notes, String partition, List<Copy> detached)
      throws IOException {
    Set<String> left = new HashSet<>(notes.keySet());
    left.removeIf(key -> !AttachedBlocks.isOwn(notes.get(key).origin()));
    for (Copy copy : detached) {
      if (!left.isEmpty()
          && copy.part().partition().equals(partition)
          && !copy.path().startsWith("detached/inactive_")) {
        left.remove(key(notes, copy));
      }
    }
    return notes.keySet().removeAll(left);
  }

  private Note note(Map<String, Note> notes, Copy copy) throws IOException {
    return notes.getOrDefault(key(notes, copy), Note.NONE);
  }

  /** The key of the directory's own note, or else the key that all equal directories share. */
  private String key(Map<String, Note> notes, Copy copy) throws IOException {
    String shared = key(copy);
    return notes.containsKey(shared + suffix(copy)) ? shared + suffix(copy) : shared;
  }

  private static String suffix(Copy copy) {
    return copy.name()
        .filter(name -> name.reason().isEmpty())
        .map(name -> TRY + name.attempt())
        .orElse("");
  }

  private static String suffix(String key) {
    int at = key.indexOf(TRY, key.indexOf('\t'));
    return at < 0 ? "" : key.substring(at);
  }

  private static String part(String key) {
    return key.substring(0, key.indexOf('\t'));
  }

  private String key(Copy copy) throws IOException {
    Disk disk = local.directory();
    String sums = copy.path() + "/" + ChecksumsFile.NAME;
    return copy.part()
        + "\t"
        + FileHash.of(
            disk.exists(sums) ? disk.readAll(sums, ChecksumsFile.LIMIT_BYTES) : new byte[0]);
  }

  private Map<String, Note> read(String partition) throws IOException {
    Disk disk = local.directory();
    String file = PREFIX + partition + SUFFIX;
    Map<String, Note> notes = new TreeMap<>();
    if (!disk.exists(file)) {
      return notes;
    }
    List<String> lines =
        new String(disk.readAll(file, LIMIT_BYTES), StandardCharsets.UTF_8).lines().toList();
    List<String[]> rows = lines.stream().skip(1).map(line -> line.split("\t", 4)).toList();
    if (lines.indexOf(HEAD) != 0 || rows.stream().anyMatch(fields -> fields.length < 4)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it. Use that release, or delete the"
              + " file; then attach its partition on one replica only, so that rows do not double",
          disk.describe(file));
    }
    rows.forEach(fields -> notes.put(fields[0] + "\t" + fields[1], new Note(fields[2], fields[3])));
    return notes;
  }

  private void write(String partition, Map<String, Note> notes) throws IOException {
    Disk disk = local.directory();
    String file = PREFIX + partition + SUFFIX;
    if (notes.isEmpty()) {
      disk.delete(file);
      disk.syncDirectory("");
      return;
    }
    StringBuilder text = new StringBuilder(HEAD).append('\n');
    notes.forEach(
        (key, note) ->
            text.append(String.join("\t", key, note.origin(), note.missed())).append('\n'));
    AtomicFile.write(disk, file, text.toString().getBytes(StandardCharsets.UTF_8));
  }
}
