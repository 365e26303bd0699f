package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.CountFile;
import io.coppice.parts.format.DefaultCodecFile;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.SerializationFile;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * The metadata files of a part that are as durable as those of the next parts must be. A new part
 * hard-links those that it would write with the same bytes, and so has a third as many files to
 * create and sync. Thread-safe.
 */
public final class SyncedFiles {
  private static final int MAX_BYTES = 1 << 16;

  /** So many parts link the files, so that a damaged file breaks few. */
  private static final int MAX_SHARERS = 64;

  /** Never checksums.txt, whose time is the part's. */
  private static final Set<String> NAMES =
      Set.of(
          ColumnsFile.NAME,
          ColumnsSubstreamsFile.NAME,
          CountFile.NAME,
          DefaultCodecFile.NAME,
          MetadataVersionFile.NAME,
          PartitionFile.NAME,
          SerializationFile.NAME);

  private final String part;
  private final Map<String, byte[]> contents;

  private final BooleanSupplier unchanged;
  private final AtomicInteger sharers = new AtomicInteger();

  /** Gives a new part files of another. */
  @Internal
  public interface Links {
    /** Whether the part now has a file with this name and content. */
    boolean link(String name, byte[] content) throws IOException;
  }

  private SyncedFiles(String part, Map<String, byte[]> contents, BooleanSupplier unchanged) {
    this.part = part;
    this.contents = contents;
    this.unchanged = unchanged;
  }

  /**
   * Reads them from a part whose files were synced, and whose name no other part will get.
   *
   * @return empty if the part cannot be read, for example because it is gone
   */
  public static Optional<SyncedFiles> read(Disk table, String part) {
    return read(table, part, () -> true);
  }

  /**
   * As {@link #read(Disk, String)}, for a part whose name may come to stand for other files.
   *
   * @param unchanged whether the name has stood for the same files since before this call
   */
  @Internal
  public static Optional<SyncedFiles> read(Disk table, String part, BooleanSupplier unchanged) {
    if (table.within(part).requestThreads().isPresent()) {
      return Optional.empty(); // reading them would take longer than writing them side by side
    }
    Map<String, byte[]> contents = new HashMap<>();
    try {
      for (Disk.Entry file :
          table.list(part, name -> NAMES.contains(name) || name.startsWith("minmax_"))) {
        if (file.sizeBytes() <= MAX_BYTES) {
          contents.put(file.name(), table.readAll(part + "/" + file.name(), MAX_BYTES));
        }
      }
    } catch (IOException | EngineException e) {
      return Optional.empty();
    }
    return Optional.of(new SyncedFiles(part, contents, unchanged));
  }

  /** Whether no further part will link these files. */
  @Internal
  public boolean spent() {
    return sharers.get() >= MAX_SHARERS;
  }

  /** Links into the directory of one new part of the same table. */
  @Internal
  public Links into(Disk table, String directory) {
    boolean admitted = sharers.getAndIncrement() < MAX_SHARERS;
    return (name, content) ->
        admitted
            && Arrays.equals(content, contents.get(name))
            && link(table, name, directory + "/" + name);
  }

  private boolean link(Disk table, String name, String path) throws IOException {
    try {
      table.link(part + "/" + name, path);
    } catch (IOException | UnsupportedOperationException e) {
      return false; // the part is gone, or the disk has no hard links: the file is written
    }
    if (!unchanged.getAsBoolean()) {
      table.delete(path);
      return false;
    }
    return true;
  }
}
