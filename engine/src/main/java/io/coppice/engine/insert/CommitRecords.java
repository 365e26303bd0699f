package io.coppice.engine.insert;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.TableState;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.PositionList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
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
 * <p>A file without its last line counts for nothing. Thread-safe.
 */
public final class CommitRecords {
  private static final String DIRECTORY = "view_commits";
  private static final String HEAD = "format version: 1\n";
  private static final String HEAD_WITH_POSITION = "format version: 2\n";
  private static final String HEAD_WITH_NAMES = "format version: 3\n";
  private static final String END = "end\n";
  private static final int LIMIT_BYTES = 1 << 28;
  private static final Pattern MUTATION = Pattern.compile("mutation_([0-9]{1,18})\\.txt");
  private static final System.Logger LOG = System.getLogger(CommitRecords.class.getName());

  private final Disks disks;
  private final Disk disk;
  private final boolean durable;
  private volatile boolean directoryMade;

  /** Files of failed commits that could not be deleted. */
  private final Set<String> abandoned = ConcurrentHashMap.newKeySet();

  public CommitRecords(Disks disks, boolean durable) {
    this.disks = disks;
    this.disk = disks.home().root();
    this.durable = durable;
  }

  /**
   * Writes the record of some commits that are locked.
   *
   * @param created gets its path as soon as the file exists
   */
  void write(List<PlainCommit> commits, Consumer<String> created) throws IOException {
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
      if (durable) {
        table.directory().syncDirectory("");
      }
      Iterator<PartName> numbers =
          numbered ? insert.number().iterator() : Collections.emptyIterator();
      for (NewPart part : insert.parts()) {
        text.append(table.uuid() + "\t" + table.mutations().last() + "\t" + part.prefix());
        text.append("\t" + part.written() + (numbered ? "\t" + numbers.next() : "") + "\n");
      }
    }
    UUID table = first.table().uuid();
    if (position.isPresent()) {
      String names = first.number().stream().map(PartName::text).collect(Collectors.joining(" "));
      text.append(table + "\tmark\t" + position.get().key() + "\t" + position.get().after().text());
      text.append("\t" + names + "\n");
    }
    String path = DIRECTORY + "/" + table + "." + first.parts().get(0).prefix() + ".txt";
    try (WritableFile file = disk.create(path)) {
      created.accept(path);
      file.write(ByteBuffer.wrap(text.append(END).toString().getBytes(StandardCharsets.UTF_8)));
      if (durable) {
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
          "the disk failed a commit and its undoing. The rows are not visible; a restart commits"
              + " them if it finds %s, which is deleted when the disk works again",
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
          "can't delete the records of failed commits, %s; try again when the disk works",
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

  /** Finishes the commits that a crash has interrupted, before any table is opened. */
  public void recover() throws IOException {
    if (!disk.exists(DIRECTORY)) {
      return;
    }
    for (Disk.Entry file : disk.list(DIRECTORY)) {
      String path = DIRECTORY + "/" + file.name();
      String text = new String(disk.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8);
      if (text.endsWith("\n" + END) && text.indexOf('\0') < 0) {
        if (Stream.of(HEAD, HEAD_WITH_POSITION, HEAD_WITH_NAMES).noneMatch(text::startsWith)) {
          throw damaged(path);
        }
        List<String[]> lines =
            text.substring(HEAD.length(), text.length() - END.length())
                .lines()
                .map(line -> line.split("\t", -1))
                .toList();
        if (text.startsWith(HEAD_WITH_POSITION)) {
          recoverMarked(lines, path);
        } else if (text.startsWith(HEAD_WITH_NAMES)) {
          for (String[] line : lines) {
            PartName name = partName(line[line.length - 1]).orElseThrow(() -> damaged(path));
            recover(Arrays.copyOf(line, line.length - 1), path, Optional.of(name));
          }
        } else {
          for (String[] line : lines) {
            recover(line, path, Optional.empty());
          }
        }
      }
      disk.delete(path);
    }
    disk.syncDirectory(DIRECTORY); // temporary names are used again from now on
  }

  private EngineException damaged(String path) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s is not a list of parts in format version 1 to 3; deleting it leaves its insert out of some tables",
        disk.describe(path));
  }

  private static Optional<PartName> partName(String text) {
    return PartName.tryParse(text).or(() -> PartName.tryParseWithDays(text));
  }

  private void recoverMarked(List<String[]> lines, String path) throws IOException {
    String[] last = lines.get(lines.size() - 1);
    if (last.length != 5 || lines.size() < 2 || !last[0].equals(lines.get(0)[0])) {
      throw damaged(path);
    }
    Position position = Position.parse(last[3]).orElseThrow(() -> damaged(path));
    List<PartName> names =
        Stream.of(last[4].split(" "))
            .map(name -> partName(name).orElseThrow(() -> damaged(path)))
            .toList();
    if (names.size() != lines.size() - 1) {
      throw damaged(path);
    }
    for (int i = 0; i < names.size(); i++) {
      recover(lines.get(i), path, Optional.of(names.get(i)));
    }
    UUID uuid = UUID.fromString(last[0]);
    if (!disk.exists(Layout.store(uuid))) {
      return;
    }
    List<PartName> there =
        disks.everywhere(uuid).list("").stream()
            .flatMap(entry -> partName(entry.name()).stream())
            .toList();
    if (names.stream().allMatch(name -> there.stream().anyMatch(part -> part.covers(name)))) {
      Disk home = disk.within(Layout.store(uuid));
      SortedMap<String, Position> positions = PositionList.read(home, LocalPositions.FILE);
      positions.merge(last[2], position, Position::raisedTo);
      PositionList.write(home, LocalPositions.FILE, positions);
    }
  }

  /**
   * @param numbered the name that the part was to get; without one it gets a new number
   */
  private void recover(String[] fields, String path, Optional<PartName> numbered)
      throws IOException {
    if (fields.length != 4
        || !fields[0].matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
        || !fields[1].matches("-?[0-9]{1,18}")
        || !fields[2].matches("tmp_\\w+")) {
      throw damaged(path);
    }
    PartName part = partName(fields[3]).orElseThrow(() -> damaged(path));
    String directory = Layout.store(UUID.fromString(fields[0]));
    if (!disk.exists(directory)) {
      return;
    }
    Disk table = disks.everywhere(UUID.fromString(fields[0]));
    String staged = fields[2] + fields[3];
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
          numbered
              .orElse(new PartName(part.partition(), block, block, part.level(), 0, part.days()))
              .text();
      if (lastMutation > Long.parseLong(fields[1])) {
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
