package io.coppice.engine.insert;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.TableState;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.PositionList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the renames of an insert of several parts, into one plain table or several, atomic across a
 * crash. Before the first part is renamed, a file lists the parts of all, which are complete under
 * their temporary names. The next start commits those that are still there.
 *
 * <pre>
 * view_commits/TABLE-UUID.TEMPORARY.txt
 *
 * format version: 1
 * TABLE-UUID \t LAST-MUTATION \t PREFIX \t PART      for each part; its directory is PREFIX + PART
 * end
 * </pre>
 *
 * <p>Version 2 is the commit of a producer into one table. Before {@code end} it has this line,
 * with the names that the parts get. The position counts if the table has all of them.
 *
 * <pre>
 * TABLE-UUID \t mark \t KEY \t EPOCH FIRST NEXT \t NAME NAME
 * </pre>
 *
 * <p>In version 3 each line ends with the name that the deduplication log has for its part.
 *
 * <p>In version 1 each line is followed by one with the prefix {@code tmp_named_} and the name that
 * its part gets. Earlier releases find no such directory, and give the part a new number.
 *
 * <p>A start carries out no file that lacks the line {@code end}. A notice is of version 3, has the
 * line {@code notice} instead, and is not synced. It only tells read-only engines what to leave
 * out. Thread-safe.
 */
public final class CommitRecords {
  private static final String DIRECTORY = "view_commits";
  private static final String HEAD = "format version: 1\n";
  private static final String HEAD_WITH_POSITION = "format version: 2\n";
  private static final String HEAD_WITH_NAMES = "format version: 3\n";
  private static final String NAMED = "tmp_named_";
  private static final String END = "end\n";
  private static final String NOTICE_END = "notice\n";
  private static final int LIMIT_BYTES = 1 << 28;
  private static final Pattern MUTATION = Pattern.compile("mutation_([0-9]{1,18})\\.txt");
  private static final System.Logger LOG = System.getLogger(CommitRecords.class.getName());

  private final Disk disk;
  private final Directories tables;
  private final boolean durable;
  private volatile boolean directoryMade;

  /** Files of failed commits that could not be deleted. */
  private final Set<String> abandoned = ConcurrentHashMap.newKeySet();

  public CommitRecords(Disks disks, boolean durable) {
    this(disks.home().root(), disks::everywhere, durable);
  }

  /** Gives the directory of a table, joined over its disks. */
  public interface Directories {
    Disk of(UUID table) throws IOException;
  }

  public CommitRecords(Disk disk, Directories tables, boolean durable) {
    this.disk = disk;
    this.tables = tables;
    this.durable = durable;
  }

  /**
   * Writes the record of some commits that are locked.
   *
   * @param notice whether no start is to finish the commits
   * @param created gets its path as soon as the file exists
   */
  void write(List<PlainCommit> commits, boolean notice, Consumer<String> created)
      throws IOException {
    boolean synced = durable && !notice;
    if (!directoryMade) {
      disk.createDirectories(DIRECTORY);
      disk.syncDirectory("");
      directoryMade = true;
    }
    PlainCommit first = commits.get(0);
    Optional<PositionChange> position = first.position();
    boolean numbered = first.ids().isPresent();
    StringBuilder text =
        new StringBuilder(
            position.isPresent() ? HEAD_WITH_POSITION : numbered ? HEAD_WITH_NAMES : HEAD);
    for (PlainCommit insert : commits) {
      TableState table = insert.table();
      if (synced) {
        table.directory().syncDirectory("");
      }
      Iterator<PartName> names = insert.number().iterator();
      String start = table.uuid() + "\t" + table.mutations().last() + "\t";
      for (NewPart part : insert.parts()) {
        text.append(start + part.prefix() + "\t" + part.written());
        if (position.isEmpty()) {
          text.append((numbered ? "\t" : "\n" + start + NAMED + "\t") + names.next());
        }
        text.append("\n");
      }
    }
    UUID table = first.table().uuid();
    if (position.isPresent()) {
      String names = first.number().stream().map(PartName::text).collect(Collectors.joining(" "));
      text.append(table + "\tmark\t" + position.get().key() + "\t" + position.get().after().text());
      text.append("\t" + names + "\n");
    }
    String path = DIRECTORY + "/" + table + "." + first.parts().get(0).prefix() + ".txt";
    text.append(notice ? NOTICE_END : END);
    try (WritableFile file = disk.create(path)) {
      created.accept(path);
      file.write(ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
      if (synced) {
        file.sync();
        disk.syncDirectory(DIRECTORY);
      }
    }
  }

  /**
   * Deletes the record of a commit that has failed.
   *
   * @throws EngineException UNKNOWN_STATUS_OF_INSERT if it stays
   */
  void abandon(String file) {
    abandoned.add(file);
    deleteAbandoned();
    if (abandoned.contains(file)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          "the disk failed during a commit, and again while the commit was being undone."
              + " The rows are not visible, but a restart commits them if it finds %s. Repair"
              + " the disk and restart. Then check whether the table has the rows before you retry",
          disk.describe(file));
    }
  }

  /** Deletes the files of failed commits, so that no start carries them out. */
  public void deleteAbandoned() {
    for (String file : abandoned) {
      Cleanup.run(
          "delete the record of a failed commit",
          () -> {
            disk.deleteRecursively(file);
            disk.syncDirectory(DIRECTORY);
            abandoned.remove(file);
          });
    }
  }

  /** Throws while a start would carry out a commit that has failed. Its retry would be doubled. */
  void requireNoneAbandoned() {
    deleteAbandoned();
    if (!abandoned.isEmpty()) {
      throw EngineException.of(
          ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
          "can't commit, because the disk does not let Coppice delete %s. These files record earlier commits that have failed, and a restart would still store their rows. Repair the disk without restarting, and then repeat the statement",
          abandoned);
    }
  }

  /** Deletes the record of a commit that is done. It may come back after a crash. */
  void delete(String path) throws IOException {
    disk.deleteRecursively(path);
  }

  /** Makes sure that no deleted record comes back. */
  void syncDeletions() throws IOException {
    if (directoryMade) {
      disk.syncDirectory(DIRECTORY);
    }
  }

  /**
   * A part that a record lists.
   *
   * @param name that it is to get; without one it gets a new number
   */
  private record Listed(
      UUID table, long lastMutation, String staged, PartName written, Optional<PartName> name) {
    Listed named(PartName given) {
      return new Listed(table, lastMutation, staged, written, Optional.of(given));
    }
  }

  private record Mark(String key, Position position) {}

  private record Content(List<Listed> parts, Optional<Mark> mark) {}

  private List<String> paths() throws IOException {
    return disk.exists(DIRECTORY)
        ? disk.list(DIRECTORY).stream()
            .map(file -> DIRECTORY + "/" + file.name())
            .filter(path -> !path.startsWith(Redo.MARKER))
            .toList()
        : List.of();
  }

  private Content read(String path, boolean withNotices) throws IOException {
    String text = new String(disk.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8);
    List<Listed> parts = new ArrayList<>();
    String end = withNotices && text.endsWith(NOTICE_END) ? NOTICE_END : END;
    if (!text.endsWith("\n" + end) || text.indexOf('\0') >= 0) {
      return new Content(parts, Optional.empty());
    }
    if (Stream.of(HEAD, HEAD_WITH_POSITION, HEAD_WITH_NAMES).noneMatch(text::startsWith)) {
      throw damaged(path);
    }
    List<String[]> lines =
        text.substring(HEAD.length(), text.length() - end.length())
            .lines()
            .map(line -> line.split("\t", -1))
            .toList();
    if (text.startsWith(HEAD_WITH_POSITION)) {
      return marked(lines, path);
    }
    for (String[] line : lines) {
      if (text.startsWith(HEAD_WITH_NAMES)) {
        parts.add(
            listed(Arrays.copyOf(line, line.length - 1), path)
                .named(partName(line[line.length - 1]).orElseThrow(() -> damaged(path))));
        continue;
      }
      Listed part = listed(line, path);
      boolean isName = line[2].equals(NAMED) && !parts.isEmpty();
      parts.add(isName ? parts.remove(parts.size() - 1).named(part.written()) : part);
    }
    return new Content(parts, Optional.empty());
  }

  private Content marked(List<String[]> lines, String path) {
    if (lines.size() < 2) {
      throw damaged(path);
    }
    String[] last = lines.get(lines.size() - 1);
    if (last.length != 5 || !last[0].equals(lines.get(0)[0])) {
      throw damaged(path);
    }
    Position position = Position.parse(last[3]).orElseThrow(() -> damaged(path));
    String[] names = last[4].split(" ", -1);
    if (names.length != lines.size() - 1) {
      throw damaged(path);
    }
    List<Listed> parts = new ArrayList<>();
    for (int i = 0; i < names.length; i++) {
      parts.add(
          listed(lines.get(i), path).named(partName(names[i]).orElseThrow(() -> damaged(path))));
    }
    return new Content(parts, Optional.of(new Mark(last[2], position)));
  }

  private Listed listed(String[] fields, String path) {
    if (fields.length != 4
        || !fields[0].matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
        || !fields[1].matches("-?[0-9]{1,18}")
        || !fields[2].matches("tmp_\\w+")) {
      throw damaged(path);
    }
    return new Listed(
        UUID.fromString(fields[0]),
        Long.parseLong(fields[1]),
        fields[2] + fields[3],
        partName(fields[3]).orElseThrow(() -> damaged(path)),
        Optional.empty());
  }

  /**
   * The commits that have renamed only some of their parts.
   *
   * @param parts the new paths of their parts
   * @param unnamed the tables of those that earlier releases have written, without the new names
   */
  public record HalfCommitted(Set<String> parts, Set<UUID> unnamed) {}

  /** For a reader that cannot finish commits. */
  public HalfCommitted halfCommitted() throws IOException {
    HalfCommitted half = new HalfCommitted(new HashSet<>(), new HashSet<>());
    for (String path : paths()) {
      List<Listed> parts;
      try {
        parts = read(path, true).parts();
      } catch (NoSuchFileException ended) {
        continue;
      }
      int waiting = 0;
      for (Listed part : parts) {
        waiting += tables.of(part.table()).exists(part.staged()) ? 1 : 0;
      }
      if (waiting > 0 && waiting < parts.size()) {
        for (Listed part : parts) {
          if (part.name().isEmpty()) {
            half.unnamed().add(part.table());
          } else {
            half.parts().add(Layout.store(part.table()) + "/" + part.name().get());
          }
        }
      }
    }
    return half;
  }

  /** Finishes the commits that a crash has interrupted, before any table is opened. */
  public void recover() throws IOException {
    if (!disk.exists(DIRECTORY)) {
      return;
    }
    for (String path : paths()) {
      Content content = read(path, false);
      for (Listed part : content.parts()) {
        recover(part);
      }
      if (content.mark().isPresent()) {
        recover(content.mark().get(), content.parts());
      }
      disk.delete(path);
    }
    disk.syncDirectory(DIRECTORY); // temporary names are used again from now on
  }

  private EngineException damaged(String path) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "the commit record %s is damaged, or a newer release wrote it: expected a list"
            + " of parts in format version 1 to 3. Use that release, or delete the file; some"
            + " tables then lack the rows of its insert",
        disk.describe(path));
  }

  private static Optional<PartName> partName(String text) {
    return PartName.tryParse(text).or(() -> PartName.tryParseWithDays(text));
  }

  private void recover(Mark mark, List<Listed> parts) throws IOException {
    List<PartName> names = parts.stream().map(part -> part.name().orElseThrow()).toList();
    UUID uuid = parts.get(0).table();
    if (!disk.exists(Layout.store(uuid))) {
      return;
    }
    List<PartName> there =
        tables.of(uuid).list("").stream()
            .flatMap(entry -> partName(entry.name()).stream())
            .toList();
    if (names.stream().allMatch(name -> there.stream().anyMatch(part -> part.covers(name)))) {
      Disk home = disk.within(Layout.store(uuid));
      SortedMap<String, Position> positions = PositionList.read(home, LocalPositions.FILE);
      positions.merge(mark.key(), mark.position(), Position::raisedTo);
      PositionList.write(home, LocalPositions.FILE, positions);
    }
  }

  private void recover(Listed listed) throws IOException {
    if (!disk.exists(Layout.store(listed.table()))) {
      return;
    }
    Disk table = tables.of(listed.table());
    PartName part = listed.written();
    String staged = listed.staged();
    if (table.exists(staged)) {
      long lastBlock = 0;
      long lastMutation = 0;
      for (Disk.Entry entry : table.list("")) {
        Matcher mutation = MUTATION.matcher(entry.name());
        if (mutation.matches()) {
          lastMutation = Math.max(lastMutation, Long.parseLong(mutation.group(1)));
        }
        lastBlock =
            Math.max(
                lastBlock,
                partName(entry.name())
                    .map(one -> Math.max(one.maxBlock(), one.mutation()))
                    .orElse(0L));
      }
      long block = Math.max(lastBlock, lastMutation) + 1;
      String name =
          listed
              .name()
              .orElse(new PartName(part.partition(), block, block, part.level(), 0, part.days()))
              .text();
      if (lastMutation > listed.lastMutation()) {
        detach(table, staged, name);
      } else {
        table.rename(staged, name);
      }
    }
    table.syncDirectory(""); // also for a rename that the ended process has not synced
  }

  /** A part with a later number would not follow the ALTER that came during its insert. */
  private static void detach(Disk table, String staged, String name) throws IOException {
    table.createDirectories("detached");
    String free = "detached/ignored_" + name;
    for (int i = 1; table.exists(free); i++) {
      free = "detached/ignored_" + name + "_try" + i;
    }
    table.rename(staged, free);
    table.syncDirectory("detached");
    LOG.log(
        System.Logger.Level.WARNING,
        "{0} has rows of an interrupted insert that other tables got; the table was altered meanwhile",
        table.describe(free));
  }
}
