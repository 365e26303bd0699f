package io.coppice.engine.catalog;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The disks beside the data directory that a table may have parts on. It shows when one of them is
 * no longer configured or mounted, and leads readers without a configuration to the parts. A table
 * that names no policy and has no other disk has no such file.
 *
 * <pre>
 * coppice_disks.txt in the table's directory of the data directory
 *
 * format version: 1
 * policy \t NAME               each policy that the list is complete for; __DISK for disk = 'DISK'
 * local \t NAME \t DIRECTORY   a disk of this machine
 * other \t NAME                any other disk
 * </pre>
 *
 * <p>A policy's name is escaped as a file name. Immutable.
 */
public record DiskList(List<String> policies, List<Listed> disks) {
  public static final String FILE = "coppice_disks.txt";

  private static final String HEADER = "format version: 1";
  private static final int LIMIT_BYTES = 1 << 20;

  /** A disk, by the name of the one that has its files. */
  public record Listed(String name, Optional<String> directory) {}

  public DiskList {
    policies = List.copyOf(policies);
    disks = List.copyOf(disks);
  }

  /** The list in a table's directory, if it has one. */
  public static Optional<DiskList> read(Disk table) throws IOException {
    List<String> lines;
    try {
      lines = new String(table.readAll(FILE, LIMIT_BYTES), StandardCharsets.UTF_8).lines().toList();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    if (lines.indexOf(HEADER) != 0) {
      throw damaged(table);
    }
    List<String> policies = new ArrayList<>();
    List<Listed> disks = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      String[] fields = line.split("\t", 3);
      switch (fields[0] + " " + fields.length) {
        case "policy 2" -> policies.add(FileNames.unescape(fields[1]));
        case "local 3" -> disks.add(new Listed(fields[1], Optional.of(fields[2])));
        case "other 2" -> disks.add(new Listed(fields[1], Optional.empty()));
        default -> throw damaged(table);
      }
    }
    return Optional.of(new DiskList(policies, disks));
  }

  /**
   * Whether a table whose policy is unknown may have parts outside the data directory. Without a
   * list it may if ClickHouse has opened it, which makes {@code detached/} on the disks of the
   * policy, and no directory elsewhere.
   */
  public static boolean mayBeSpread(Disk table, Optional<DiskList> listed) throws IOException {
    return listed.isPresent()
        ? !listed.get().disks().isEmpty()
        : table.exists("detached") || !table.exists("");
  }

  private static EngineException damaged(Disk table) {
    return EngineException.of(
        ErrorCode.UNKNOWN_FORMAT_VERSION,
        "%s is damaged, or a newer release wrote it: expected a list of disks in format"
            + " version 1. Use that release, or delete the file, which is then written anew",
        table.describe(FILE));
  }

  public void write(Disk table) throws IOException {
    StringBuilder text = new StringBuilder(HEADER + "\n");
    policies.forEach(policy -> text.append("policy\t" + FileNames.escape(policy) + "\n"));
    for (Listed disk : disks) {
      text.append(
          disk.directory()
              .filter(path -> path.lines().count() == 1)
              .map(path -> "local\t" + disk.name() + "\t" + path + "\n")
              .orElse("other\t" + disk.name() + "\n"));
    }
    AtomicFile.write(table, FILE, text.toString().getBytes(StandardCharsets.UTF_8));
  }
}
