package io.coppice.backup.manifest;

import io.coppice.base.disk.DiskPath;
import java.util.Comparator;

/**
 * A file of a backup. The name is in two pieces, which many files share.
 *
 * @param base the leading bytes that come from the base backup: none, some or all
 * @param dataFile where the other bytes are stored; empty for the file's own name
 */
public record FileInfo(
    String directory, String file, Content content, Content base, String dataFile) {
  /** By directory, then by file. */
  public static final Comparator<FileInfo> BY_NAME =
      Comparator.comparing(FileInfo::directory).thenComparing(FileInfo::file);

  /** A file that is stored whole under its own name. */
  public static FileInfo of(String directory, String file, Content content) {
    return new FileInfo(directory, file, content, Content.EMPTY, "");
  }

  /** The path in the backup. */
  public String name() {
    return DiskPath.join(directory, file);
  }

  /** The path of the bytes that this backup stores. */
  public String storedName() {
    return dataFile.isEmpty() ? name() : dataFile;
  }

  /** How many bytes this backup stores. */
  public long storedBytes() {
    return content.sizeBytes() - base.sizeBytes();
  }

  /** The same file in another directory. */
  public FileInfo in(String other) {
    return new FileInfo(other, file, content, base, dataFile);
  }

  /** The same file with leading bytes from the base backup. */
  public FileInfo withBase(Content other) {
    return new FileInfo(directory, file, content, other, dataFile);
  }

  /** The same file with its bytes stored under another name. */
  public FileInfo storedAs(String other) {
    return new FileInfo(directory, file, content, base, other);
  }
}
