package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Some directories and small files of the data directory as they were at one moment. A read-only
 * engine opens its catalog and its tables by them.
 *
 * @param directories their entries on all disks in the order of the names, by their paths
 * @param texts the contents of files, by their paths
 */
public record Listing(Map<String, List<Disk.Entry>> directories, Map<String, String> texts) {
  /** That of an engine that writes, and so sees its own changes. */
  public static final Listing NONE = new Listing(Map.of(), Map.of());

  /**
   * A directory that shows what is listed here, and the rest as it is.
   *
   * @param path where it lies in the data directory
   */
  public Disk over(Disk directory, String path) {
    return directories.isEmpty() ? directory : new View(directory, path);
  }

  private final class View implements Disk {
    private final Disk disk;
    private final String base;

    View(Disk disk, String base) {
      this.disk = disk;
      this.base = base;
    }

    private Optional<List<Entry>> listed(String directory) {
      return Optional.ofNullable(directories.get(DiskPath.join(base, directory)));
    }

    @Override
    public List<Entry> list(String directory) throws IOException {
      Optional<List<Entry>> listed = listed(directory);
      return listed.isPresent() ? listed.get() : disk.list(directory);
    }

    @Override
    public boolean exists(String path) throws IOException {
      Optional<List<Entry>> beside =
          path.isEmpty() ? Optional.empty() : listed(DiskPath.parent(path));
      if (beside.isEmpty()) {
        return disk.exists(path);
      }
      String name = path.substring(path.lastIndexOf('/') + 1);
      return Collections.binarySearch(
              beside.get(), new Entry(name, false, 0), Comparator.comparing(Entry::name))
          >= 0;
    }

    @Override
    public byte[] readAll(String path, int limitBytes) throws IOException {
      String text = texts.get(DiskPath.join(base, path));
      return text == null ? disk.readAll(path, limitBytes) : text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public ReadableFile open(String path) throws IOException {
      return disk.open(path);
    }

    @Override
    public long sizeBytes(String path) throws IOException {
      return disk.sizeBytes(path);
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
    public NameRules nameRules() {
      return disk.nameRules();
    }

    @Override
    public Disk within(String directory) {
      return disk.within(directory);
    }

    @Override
    public String describe(String path) {
      return disk.describe(path);
    }

    @Override
    public WritableFile create(String path) throws IOException {
      return disk.create(path);
    }

    @Override
    public void createDirectories(String directory) throws IOException {
      disk.createDirectories(directory);
    }

    @Override
    public void rename(String from, String to) throws IOException {
      disk.rename(from, to);
    }

    @Override
    public void replace(String from, String to) throws IOException {
      disk.replace(from, to);
    }

    @Override
    public void link(String from, String to) throws IOException {
      disk.link(from, to);
    }

    @Override
    public void delete(String path) throws IOException {
      disk.delete(path);
    }

    @Override
    public void deleteRecursively(String directory) throws IOException {
      disk.deleteRecursively(directory);
    }

    @Override
    public void syncDirectory(String directory) throws IOException {
      disk.syncDirectory(directory);
    }
  }
}
