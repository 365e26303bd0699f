package io.coppice.backup.manifest;

import io.coppice.backup.io.ByteSink;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.format.ChecksumsFile;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Lists the files of a part without reading its column data. Stateless. */
public final class PartFiles {
  private PartFiles() {}

  /** Gets a file of a directory. */
  public interface Visitor {
    void file(Disk disk, String directory, String file, Content content) throws IOException;
  }

  /**
   * Visits the files of a part and of its projections. Their contents are those of checksums.txt,
   * and only the files that it does not list are read.
   *
   * @param directory the part's path in the backup
   */
  public static void list(Disk part, String directory, Copier copier, Visitor visitor)
      throws IOException {
    List<Disk.Entry> entries = part.list("");
    SortedMap<String, Content> files = new TreeMap<>();
    if (entries.stream().anyMatch(entry -> entry.name().equals(ChecksumsFile.NAME))) {
      byte[] checksums = part.readAll(ChecksumsFile.NAME, ChecksumsFile.LIMIT_BYTES);
      files.put(ChecksumsFile.NAME, Content.of(checksums));
      ChecksumsFile.read(checksums, part.describe(ChecksumsFile.NAME))
          .files()
          .forEach((name, entry) -> files.put(name, Content.of(entry.sizeBytes(), entry.hash())));
    }
    for (Disk.Entry entry : entries) {
      if (entry.directory()) {
        files.remove(entry.name());
        list(part.within(entry.name()), directory + "/" + entry.name(), copier, visitor);
      } else if (!files.containsKey(entry.name())) {
        files.put(entry.name(), hash(part, entry.name(), Long.MAX_VALUE, copier));
      }
    }
    for (Map.Entry<String, Content> file : files.entrySet()) {
      visitor.file(part, directory, file.getKey(), file.getValue());
    }
  }

  /** The content of a file's leading bytes. */
  public static Content hash(Disk disk, String file, long sizeBytes, Copier copier)
      throws IOException {
    try (ReadableByteChannel in = new DirectoryStore(disk, "", false).open(file)) {
      return copier.hash(in, sizeBytes);
    }
  }

  /**
   * Reads a file, and gives a sink all but its leading bytes.
   *
   * @throws EngineException BACKUP_DAMAGED unless it has the expected content
   */
  public static void copy(
      Disk disk, String file, Content expected, long skipBytes, Copier copier, ByteSink sink)
      throws IOException {
    String found;
    try (ReadableByteChannel in = new DirectoryStore(disk, "", false).open(file)) {
      copier.reset();
      copier.copy(in, skipBytes, bytes -> {});
      copier.copy(in, expected.sizeBytes() - skipBytes, sink);
      boolean longer = copier.surplus(in) > 0;
      if (!longer && copier.content().equals(expected)) {
        return;
      }
      found = longer ? disk.sizeBytes(file) + " bytes" : copier.content().toString();
    } catch (NoSuchFileException e) {
      found = "no such file";
    }
    throw EngineException.of(
        ErrorCode.BACKUP_DAMAGED,
        "%s is damaged: expected %s, found %s; this file of the table cannot be backed up."
            + " Find the damaged parts with CHECK TABLE, or back up another replica",
        disk.describe(file),
        expected,
        found);
  }
}
