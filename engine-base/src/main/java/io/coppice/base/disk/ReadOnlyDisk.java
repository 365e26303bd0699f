package io.coppice.base.disk;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Another disk, of which nothing is changed: whatever would is refused with READONLY. As
 * thread-safe as the disk behind it.
 */
public final class ReadOnlyDisk implements Disk {
  private final Disk disk;
  private final boolean besideWriter;

  public ReadOnlyDisk(Disk disk) {
    this(disk, false);
  }

  private ReadOnlyDisk(Disk disk, boolean besideWriter) {
    this.disk = disk;
    this.besideWriter = besideWriter;
  }

  /** The disk of a read-only engine. The error for a missing file names the likely cause. */
  public static ReadOnlyDisk besideWriter(Disk disk) {
    return new ReadOnlyDisk(disk, true);
  }

  private NoSuchFileException explained(NoSuchFileException missing) {
    return besideWriter
        ? new NoSuchFileException(
            missing.getFile(),
            null,
            "there is no such file; if a writer has replaced its part, open the directory again. The table setting old_parts_lifetime keeps replaced parts for readers")
        : missing;
  }

  private EngineException refused(String what, String path) {
    return EngineException.of(
        ErrorCode.READONLY,
        "can't %s %s: it was opened read-only; make the change through an engine that has"
            + " the data directory open for writing",
        what,
        disk.describe(path));
  }

  @Override
  public WritableFile create(String path) {
    throw refused("create", path);
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    try {
      return disk.open(path);
    } catch (NoSuchFileException e) {
      throw explained(e);
    }
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    try {
      return disk.readAll(path, limitBytes);
    } catch (NoSuchFileException e) {
      throw explained(e);
    }
  }

  @Override
  public byte[] readListed(String path, int sizeBytes) throws IOException {
    try {
      return disk.readListed(path, sizeBytes);
    } catch (NoSuchFileException e) {
      throw explained(e);
    }
  }

  @Override
  public Optional<Executor> requestThreads() {
    return disk.requestThreads();
  }

  @Override
  public Optional<Prefetch> prefetch(String path, long offset, int sizeBytes) {
    return disk.prefetch(path, offset, sizeBytes);
  }

  @Override
  public boolean exists(String path) throws IOException {
    return disk.exists(path);
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    return disk.sizeBytes(path);
  }

  @Override
  public List<Entry> list(String directory) throws IOException {
    return disk.list(directory);
  }

  @Override
  public List<Entry> list(String directory, Predicate<String> wanted) throws IOException {
    return disk.list(directory, wanted);
  }

  @Override
  public OpenDirectory openDirectory(String directory) throws IOException {
    return disk.openDirectory(directory);
  }

  @Override
  public void createDirectories(String directory) {
    throw refused("create", directory);
  }

  @Override
  public void rename(String from, String to) {
    throw refused("rename", from);
  }

  @Override
  public void replace(String from, String to) {
    throw refused("replace", to);
  }

  @Override
  public void link(String from, String to) {
    throw refused("link", from);
  }

  @Override
  public OptionalInt linkCount(String path) throws IOException {
    return disk.linkCount(path);
  }

  @Override
  public EditableFile edit(String path) throws IOException {
    throw refused("change", path);
  }

  @Override
  public void delete(String path) {
    throw refused("delete", path);
  }

  @Override
  public void deleteRecursively(String directory) {
    throw refused("delete", directory);
  }

  @Override
  public void syncDirectory(String directory) {
    throw refused("sync", directory);
  }

  @Override
  public OptionalLong modifiedMillis(String path) throws IOException {
    return disk.modifiedMillis(path);
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public OptionalLong totalBytes() throws IOException {
    return disk.totalBytes();
  }

  @Override
  public NameRules nameRules() {
    return disk.nameRules();
  }

  @Override
  public Disk within(String directory) {
    return new ReadOnlyDisk(disk.within(directory), besideWriter);
  }

  @Override
  public String describe(String path) {
    return disk.describe(path);
  }

  @Override
  public String toString() {
    return disk.toString();
  }
}
