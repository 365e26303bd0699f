package io.coppice.replicated.replica;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A REPLACE PARTITION whose old and new parts may both be on a replica's disk. After a crash,
 * readers see only one of the two sets. Immutable.
 *
 * <p>The file {@code replacing_RANGE.txt} is written before the first new part gets its name. Its
 * lines have {@code format version: 1}, the old parts and the new parts, with spaces between names.
 * The line of the old parts is emptied if they outlast the commit.
 */
public record Replacement(PartName range, List<PartName> oldParts, List<PartName> newParts) {
  private static final String PREFIX = "replacing_";
  private static final String SUFFIX = ".txt";
  private static final String HEAD = "format version: 1";
  private static final int MAX_BYTES = 64 << 20;

  String file() {
    return PREFIX + range + SUFFIX;
  }

  Replacement asCommitted() {
    return new Replacement(range, List.of(), newParts);
  }

  boolean isCommitted() {
    return oldParts.isEmpty();
  }

  void write(Disk directory) throws IOException {
    AtomicFile.write(
        directory, file(), ByteText.bytes(HEAD + "\n" + line(oldParts) + line(newParts)));
  }

  private static String line(List<PartName> parts) {
    return parts.stream().map(PartName::text).collect(Collectors.joining(" ", "", "\n"));
  }

  static List<Replacement> read(Disk directory) throws IOException {
    List<Replacement> found = new ArrayList<>();
    for (Disk.Entry entry :
        directory.list("", name -> name.startsWith(PREFIX) && name.endsWith(SUFFIX))) {
      String file = entry.name();
      List<String> lines = ByteText.of(directory.readAll(file, MAX_BYTES)).lines().toList();
      if (lines.size() != 3 || !lines.get(0).equals(HEAD)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_FORMAT_VERSION,
            "%s is damaged, or a newer release wrote it. Use that release, or delete the"
                + " file and run SYSTEM SYNC REPLICA before you read the table",
            directory.describe(file));
      }
      found.add(
          new Replacement(
              PartName.parse(file.substring(PREFIX.length(), file.length() - SUFFIX.length())),
              Replica.partNames(List.of(lines.get(1).split(" "))),
              Replica.partNames(List.of(lines.get(2).split(" ")))));
    }
    return found;
  }

  /** Whether the disk has both old and new parts. */
  boolean isMixed(PartSet parts) {
    return newParts.stream().anyMatch(name -> parts.part(name).isPresent())
        && !PartRegistry.within(parts.partsIn(range.partition()), range).isEmpty();
  }

  /** The active parts that the replacement drops. */
  List<PartName> dropped(PartSet parts) {
    return PartRegistry.within(parts.activeIn(range.partition()), range);
  }

  /**
   * The parts that do not count while ZooKeeper has not told what is committed. They are the new
   * ones, unless the commit is noted, the deletion of the old ones has begun, or a new one was
   * merged with later inserts. Nor do those count that are {@link #marked}.
   */
  public static Set<PartName> uncounted(Disk directory, PartSet parts) throws IOException {
    Set<PartName> uncounted = marked(directory, parts);
    for (Replacement one : read(directory)) {
      if (one.isMixed(parts)) {
        boolean undone =
            !one.isCommitted()
                && one.isUntouched(directory, parts)
                && one.newParts.stream().noneMatch(parts::coversAny);
        uncounted.addAll(undone ? one.newParts : one.dropped(parts));
      }
    }
    return uncounted;
  }

  /** The parts that were dropped while a scan read them, and that a start has made active. */
  static Set<PartName> marked(Disk directory, PartSet parts) throws IOException {
    Set<PartName> marked = new HashSet<>();
    for (Part part : parts.active()) {
      String mark = part.name() + "/" + PartRegistry.DROPPED_MARK;
      if (directory.exists(mark) && directory.readAll(mark, 4096).length > 0) {
        marked.add(part.name());
      }
    }
    return marked;
  }

  private boolean isUntouched(Disk directory, PartSet parts) throws IOException {
    for (PartName part : oldParts) {
      boolean broken =
          parts.loadReport().broken().stream().anyMatch(one -> one.part().equals(part))
              || directory.exists("detached/broken-on-start_" + part);
      if ((parts.covering(part).isEmpty() && !broken)
          || directory.exists(part + "/" + PartRegistry.DROPPED_MARK)) {
        return false;
      }
    }
    return true;
  }
}
