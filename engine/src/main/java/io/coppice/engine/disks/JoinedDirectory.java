package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.EditableFile;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.OpenDirectory;
import io.coppice.base.disk.Prefetch;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.object.ObjectDisk;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * A table's directories on several disks as one directory.
 *
 * <p>Each name at the top, and each below {@code detached/} or {@code restore_replica/}, lies whole
 * on one disk, and is found by asking the disks. New files at the top go to the first disk, which
 * is the data directory. A rename stays on its disk, and a link between two disks is a copy. {@link
 * #within} gives the disk's own directory, so that reading a part does not pass through here.
 *
 * <p>Only a part that is being moved has its name on two disks. It is then pinned to the one that
 * counts. The other copy durably loses the name before the pinned one does, so a dropped part
 * cannot come back. Thread-safe.
 */
final class JoinedDirectory implements Disk {
  /** Directories that every disk has, and whose entries are placed one by one. */
  private static final Set<String> CONTAINERS = Set.of("detached", "restore_replica");

  /** The name of a second copy while it is being deleted. A start deletes such directories. */
  private static final String DISCARDED = "delete_tmp_moved_";

  private final Shared shared;
  private final Disk home;
  private final Chooser chooser;

  /** The member for new directories in a view by {@link #creatingOn}. */
  private final Optional<Disk> placed;

  /** Names the member that gets a new directory. */
  interface Chooser {
    Disk choose() throws IOException;
  }

  /** What the views of one directory have in common. */
  private static final class Shared {
    final List<Disk> members = new CopyOnWriteArrayList<>();
    final Map<String, Disk> pinned = new ConcurrentHashMap<>();
    final AtomicLong pins = new AtomicLong();
    final Set<Discarded> discarded = ConcurrentHashMap.newKeySet();
  }

  private record Discarded(Disk member, String directory) {}

  JoinedDirectory(Disk home, Chooser chooser) {
    this(new Shared(), home, chooser, Optional.empty());
    shared.members.add(home);
  }

  private JoinedDirectory(Shared shared, Disk home, Chooser chooser, Optional<Disk> placed) {
    this.shared = shared;
    this.home = home;
    this.chooser = chooser;
    this.placed = placed;
  }

  /** Adds the table's directory on another disk, which must exist. */
  void join(Disk member) {
    shared.members.add(member);
  }

  /** The same directory, with new directories on one member. */
  Disk creatingOn(Disk member) {
    return new JoinedDirectory(shared, home, () -> member, Optional.of(member));
  }

  // Finding

  /** The leading names of a path that lie on one disk as a whole. */
  private static String unit(String path) {
    int slash = DiskPath.check(path).indexOf('/');
    if (slash >= 0 && CONTAINERS.contains(path.substring(0, slash))) {
      slash = path.indexOf('/', slash + 1);
    }
    return slash < 0 ? path : path.substring(0, slash);
  }

  private static boolean onAll(String directory) {
    return directory.isEmpty() || CONTAINERS.contains(directory);
  }

  /** The member that has a path, or the directory of the part that it would lie in. */
  Optional<Disk> holder(String path) throws IOException {
    String unit = unit(path);
    Disk pinned = shared.pinned.get(unit);
    if (pinned != null) {
      return Optional.of(pinned);
    }
    for (Disk member : shared.members) {
      if (member.exists(unit)) {
        return Optional.of(shared.pinned.getOrDefault(unit, member)); // a move may have begun
      }
    }
    return Optional.empty();
  }

  private Disk of(String path) throws IOException {
    return shared.members.size() == 1 ? home : holder(path).orElse(home);
  }

  /** As {@link #holder}, for methods that cannot fail: the later use of the path does. */
  Optional<Disk> knownHolder(String path) {
    try {
      return shared.members.size() == 1 ? Optional.of(home) : holder(path);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The members that have a path; the first member if none has, so that it gives the error. */
  private List<Disk> having(String path) throws IOException {
    List<Disk> having = new ArrayList<>();
    if (shared.members.size() > 1) {
      for (Disk member : shared.members) {
        if (member.exists(path)) {
          having.add(member);
        }
      }
    }
    return having.isEmpty() ? List.of(home) : having;
  }

  // Second copies

  /** Says which member's copy of a part counts, until {@link #unpin}. */
  void pin(String part, Disk member) {
    shared.pinned.put(part, member);
    shared.pins.incrementAndGet();
  }

  Set<String> pinned() {
    return Collections.unmodifiableSet(shared.pinned.keySet());
  }

  /** Durably takes the name from the other copies of a part, which nobody may be reading. */
  void unpin(String part) throws IOException {
    if (!shared.pinned.containsKey(part)) {
      return;
    }
    synchronized (shared) {
      Disk kept = shared.pinned.get(part);
      for (Disk member : kept == null ? List.<Disk>of() : shared.members) {
        if (!member.equals(kept)) {
          discard(member, part, kept);
          member.syncDirectory(""); // also for an attempt that came as far as the rename
        }
      }
      shared.pinned.remove(part);
    }
  }

  private void discard(Disk member, String part, Disk kept) throws IOException {
    if (!member.exists(part)) {
      return;
    }
    String directory = DISCARDED + part;
    for (int attempt = 1; member.exists(directory); attempt++) {
      directory = DISCARDED + attempt + "_" + part;
    }
    member.rename(part, directory);
    if (!kept.exists(part)) {
      member.rename(directory, part);
      throw new FileSystemException(
          member.describe(part),
          kept.describe(part),
          "the duplicate of the part was not deleted, because the other copy vanished with"
              + " it; check that the two disks do not use the same directory");
    }
    shared.discarded.add(new Discarded(member, directory));
  }

  /** Deletes the files of the copies that have lost their names. */
  void deleteDiscarded() throws IOException {
    for (Discarded copy : List.copyOf(shared.discarded)) {
      if (shared.discarded.remove(copy)) {
        try {
          copy.member().syncDirectory("");
          copy.member().deleteRecursively(copy.directory());
        } catch (IOException | RuntimeException e) {
          shared.discarded.add(copy);
          throw e;
        }
      }
    }
  }

  // Disk

  @Override
  public WritableFile create(String path) throws IOException {
    return of(path).create(path);
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    return of(path).open(path);
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    return of(path).readAll(path, limitBytes);
  }

  @Override
  public byte[] readListed(String path, int sizeBytes) throws IOException {
    return of(path).readListed(path, sizeBytes);
  }

  @Override
  public boolean exists(String path) throws IOException {
    while (true) {
      long pins = shared.pins.get();
      boolean found = of(path).exists(path);
      if (found || pins == shared.pins.get()) { // else a move may have overtaken the search
        return found;
      }
    }
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    return of(path).sizeBytes(path);
  }

  @Override
  public List<Entry> list(String directory) throws IOException {
    return list(directory, name -> true);
  }

  @Override
  public List<Entry> list(String directory, Predicate<String> wanted) throws IOException {
    if (!onAll(directory) || shared.members.size() == 1) {
      return of(directory).list(directory, wanted);
    }
    Map<String, Entry> entries = new TreeMap<>();
    for (Disk member : having(directory)) {
      member.list(directory, wanted).forEach(entry -> entries.putIfAbsent(entry.name(), entry));
    }
    return List.copyOf(entries.values());
  }

  @Override
  public OpenDirectory openDirectory(String directory) throws IOException {
    return onAll(directory) && shared.members.size() > 1
        ? OpenDirectory.of(this, directory)
        : of(directory).openDirectory(directory);
  }

  @Override
  public void createDirectories(String directory) throws IOException {
    if (onAll(directory) || shared.members.size() == 1) {
      for (Disk member : shared.members) {
        member.createDirectories(directory);
      }
      return;
    }
    synchronized (shared) { // two threads must not choose different disks for one name
      Optional<Disk> holder = holder(directory);
      Disk member = holder.isPresent() ? holder.get() : chooser.choose();
      createContainer(member, directory);
      member.createDirectories(directory);
    }
  }

  /** A container that one member has counts as being there, so its callers do not sync it. */
  private static void createContainer(Disk member, String path) throws IOException {
    String container = DiskPath.parent(unit(path));
    if (!container.isEmpty() && !member.exists(container)) {
      member.createDirectories(container);
      member.syncDirectory("");
    }
  }

  @Override
  public void rename(String from, String to) throws IOException {
    if (shared.members.size() == 1) {
      home.rename(from, to);
      return;
    }
    Disk member = holder(from).orElseThrow(() -> new NoSuchFileException(describe(from)));
    Optional<Disk> other = holder(to).filter(holder -> !holder.equals(member));
    if (other.isPresent()) {
      throw other.get().exists(to)
          ? new FileAlreadyExistsException(describe(to))
          : new FileSystemException(describe(from), describe(to), "are on different disks");
    }
    unpin(from);
    if (exists(DiskPath.parent(to))) {
      createContainer(member, to);
    }
    member.rename(from, to);
  }

  @Override
  public void replace(String from, String to) throws IOException {
    of(from).replace(from, to);
  }

  @Override
  public void link(String from, String to) throws IOException {
    Disk source = of(from);
    Disk target = of(to);
    if (source.equals(target)) {
      source.link(from, to);
    } else {
      ObjectDisk.copy(source, from, target, to);
    }
  }

  @Override
  public EditableFile edit(String path) throws IOException {
    return of(path).edit(path);
  }

  @Override
  public void syncFile(String path) throws IOException {
    of(path).syncFile(path);
  }

  @Override
  public void delete(String path) throws IOException {
    for (Disk member : path.equals(unit(path)) ? having(path) : List.of(of(path))) {
      member.delete(path);
    }
  }

  @Override
  public void deleteRecursively(String directory) throws IOException {
    unpin(directory);
    for (Disk member :
        directory.equals(unit(directory)) ? shared.members : List.of(of(directory))) {
      member.deleteRecursively(directory);
    }
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    for (Disk member : onAll(directory) ? having(directory) : List.of(of(directory))) {
      member.syncDirectory(directory);
    }
  }

  @Override
  public OptionalLong modifiedMillis(String path) throws IOException {
    return of(path).modifiedMillis(path);
  }

  @Override
  public Optional<Executor> requestThreads() {
    return shared.members.size() == 1 ? home.requestThreads() : Optional.empty();
  }

  @Override
  public Optional<Prefetch> prefetch(String path, long offset, int sizeBytes) {
    return knownHolder(path).flatMap(member -> member.prefetch(path, offset, sizeBytes));
  }

  @Override
  public OptionalInt linkCount(String path) throws IOException {
    return of(path).linkCount(path);
  }

  /** The most that one member has. */
  @Override
  public long freeBytes() throws IOException {
    long most = 0;
    for (Disk member : shared.members) {
      most = Math.max(most, member.freeBytes());
    }
    return most;
  }

  @Override
  public OptionalLong totalBytes() throws IOException {
    return shared.members.size() == 1 ? home.totalBytes() : OptionalLong.empty();
  }

  @Override
  public Disk beside(String path) throws IOException {
    return shared.members.size() == 1 ? this : creatingOn(of(path));
  }

  /** The strictest rules of the members, because a part may move to any of them. */
  @Override
  public NameRules nameRules() {
    return shared.members.stream()
        .map(Disk::nameRules)
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  @Override
  public Disk within(String directory) {
    if (directory.isEmpty()) {
      return this;
    }
    return (onAll(directory) ? Optional.<Disk>empty() : knownHolder(directory).or(() -> placed))
        .map(member -> member.within(directory))
        .orElseGet(() -> new SubDisk(this, directory));
  }

  @Override
  public String describe(String path) {
    return knownHolder(path).orElse(home).describe(path);
  }

  @Override
  public String toString() {
    return home.describe("");
  }
}
