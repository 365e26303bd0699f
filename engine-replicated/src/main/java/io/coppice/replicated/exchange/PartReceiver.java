package io.coppice.replicated.exchange;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.write.SyncedFiles;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The receiving end of every transport: writes a part down, and believes nothing that it has not
 * checked.
 */
public final class PartReceiver {
  private static final int BUFFER_BYTES = 1 << 18;
  private static final int MAX_FILES = 1 << 20;

  /** A part up to this size is not worth asking the disk how much room it has. */
  private static final long SMALL_BYTES = 1 << 20;

  /** Hears how far a transfer is. */
  public interface Progress {
    /** May throw to cancel it. If the peer tells no total, that is the size of the files so far. */
    void at(long doneBytes, long totalBytes);
  }

  private final PartStream stream;
  private final Disk directory;
  private final boolean sync;
  private final Progress progress;
  private final SyncedFiles.Links links;
  private final Map<String, ChecksumsFile.Entry> received = new TreeMap<>();
  private final Map<String, byte[]> kept = new HashMap<>();
  private final FileHash hash = new FileHash();
  private byte[] buffer = new byte[4096];
  private long doneBytes;

  private PartReceiver(
      PartStream stream, Disk directory, boolean sync, Progress progress, SyncedFiles.Links links) {
    this.links = links;
    this.stream = stream;
    this.directory = directory;
    this.sync = sync;
    this.progress = progress;
  }

  /**
   * Writes the part into a temporary directory, in place of what an earlier try left there. After a
   * failure the directory is gone.
   *
   * @param stream borrowed
   * @param sync whether files and their names in the directory are made durable
   * @throws EngineException what the stream throws; CHECKSUM_DOESNT_MATCH, INCORRECT_FILE_NAME,
   *     NO_FILE_IN_DATA_PART, UNEXPECTED_FILE_IN_DATA_PART, BAD_SIZE_OF_FILE_IN_DATA_PART,
   *     NOT_ENOUGH_SPACE
   */
  public static PartHeader receive(
      PartStream stream, Disk tableDirectory, String tmpDirectory, boolean sync, Progress progress)
      throws IOException {
    return receive(stream, tableDirectory, tmpDirectory, sync, progress, Optional.empty());
  }

  /**
   * The same, with hard links in the place of files that equal those of another part of the table.
   */
  @Internal
  public static PartHeader receive(
      PartStream stream,
      Disk tableDirectory,
      String tmpDirectory,
      boolean sync,
      Progress progress,
      Optional<SyncedFiles> linkable)
      throws IOException {
    remove(tableDirectory, DiskPath.checkBelow(tmpDirectory));
    try {
      tableDirectory.createDirectories(tmpDirectory);
      SyncedFiles.Links links =
          linkable
              .map(files -> files.into(tableDirectory, tmpDirectory))
              .orElse((name, content) -> false);
      return new PartReceiver(stream, tableDirectory.within(tmpDirectory), sync, progress, links)
          .all();
    } catch (IOException | RuntimeException e) {
      try {
        remove(tableDirectory, tmpDirectory);
      } catch (IOException also) {
        e.addSuppressed(also);
      }
      throw e;
    }
  }

  private static void remove(Disk disk, String directory) throws IOException {
    if (disk.exists(directory)) {
      disk.deleteRecursively(directory);
    }
  }

  private PartHeader all() throws IOException {
    requireRoom(stream.totalBytes().orElse(0));
    for (Optional<PartStream.File> next = stream.next(); next.isPresent(); next = stream.next()) {
      admit(next.get());
      write(next.get());
    }
    ChecksumsFile checksums = verify("");
    if (!received.isEmpty()) {
      throw EngineException.of(
          ErrorCode.UNEXPECTED_FILE_IN_DATA_PART,
          "another replica sent the file %s, which the part's checksums.txt does not list;"
              + " run CHECK TABLE on that replica",
          directory.describe(received.keySet().iterator().next()));
    }
    return PartHeader.of(content(ColumnsFile.NAME), checksums);
  }

  private void requireRoom(long sizeBytes) throws IOException {
    if (sizeBytes > SMALL_BYTES && sizeBytes > directory.freeBytes()) {
      throw EngineException.of(
          ErrorCode.NOT_ENOUGH_SPACE,
          "fetching into %s needs %d more bytes, but only %d are free; free some disk space",
          directory.describe(""),
          sizeBytes,
          directory.freeBytes());
    }
  }

  private void admit(PartStream.File file) throws IOException {
    List<String> names = List.of(file.name().split("/", -1));
    boolean ofProjection = names.size() == 2 && names.get(0).endsWith(PartSender.PROJECTION);
    if ((names.size() != 1 && !ofProjection) || !names.stream().allMatch(FileNames::staysInside)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_FILE_NAME,
          "a replica sent a file named '%s', which is not inside a part, so the fetch was"
              + " refused; check that replica, and that its address leads to the right server",
          file.name());
    }
    if (received.containsKey(file.name()) || received.size() == MAX_FILES) {
      throw EngineException.of(
          ErrorCode.UNEXPECTED_FILE_IN_DATA_PART,
          "another replica sent the file %s twice, or sent more than %d files for one"
              + " part; run CHECK TABLE on that replica",
          directory.describe(file.name()),
          MAX_FILES);
    }
    long mostBytes = stream.totalBytes().orElse(Long.MAX_VALUE) - doneBytes;
    if (file.sizeBytes() < 0 || file.sizeBytes() > mostBytes) {
      throw EngineException.of(
          ErrorCode.BAD_SIZE_OF_FILE_IN_DATA_PART,
          "another replica announced %s with %d bytes, but only %d bytes of the part are"
              + " left; run CHECK TABLE on that replica",
          directory.describe(file.name()),
          file.sizeBytes(),
          mostBytes);
    }
    requireRoom(file.sizeBytes());
    if (ofProjection) {
      directory.createDirectories(names.get(0));
    }
  }

  private void write(PartStream.File file) throws IOException {
    if (buffer.length < Math.min(file.sizeBytes(), BUFFER_BYTES)) {
      buffer = new byte[BUFFER_BYTES];
    }
    long endBytes = doneBytes + file.sizeBytes();
    hash.reset();
    int size = read(endBytes);
    if (doneBytes == endBytes) {
      byte[] content = Arrays.copyOf(buffer, size);
      if (PartSender.UNLISTED.contains(file.name())) {
        kept.put(file.name(), content);
      }
      if (links.link(file.name(), content)) {
        compareWithSender(file);
        return;
      }
    }
    try (WritableFile out = directory.create(file.name())) {
      for (; size > 0; size = read(endBytes)) {
        out.write(ByteBuffer.wrap(buffer, 0, size));
      }
      compareWithSender(file);
      if (sync) {
        out.seal();
      }
    }
  }

  /** Reads the next piece of a file into the buffer, and returns its size; 0 at the file's end. */
  private int read(long endBytes) throws IOException {
    int size = (int) Math.min(buffer.length, endBytes - doneBytes);
    if (size > 0) {
      stream.read(buffer, size);
      hash.update(buffer, 0, size);
      doneBytes += size;
      progress.at(doneBytes, stream.totalBytes().orElse(endBytes));
    }
    return size;
  }

  private void compareWithSender(PartStream.File file) throws IOException {
    ChecksumsFile.Entry found = ChecksumsFile.Entry.of(file.sizeBytes(), hash.value());
    compare(
        file.name(), found, ChecksumsFile.Entry.of(file.sizeBytes(), stream.hash()), "the sender");
    received.put(file.name(), found);
  }

  private byte[] content(String path) throws IOException {
    return kept.containsKey(path)
        ? kept.get(path)
        : directory.readAll(path, ChecksumsFile.LIMIT_BYTES);
  }

  /** Compares the part, or a projection, with its checksums.txt, and strikes its files off. */
  private ChecksumsFile verify(String within) throws IOException {
    String list = DiskPath.join(within, ChecksumsFile.NAME);
    String columns = DiskPath.join(within, ColumnsFile.NAME);
    take(list);
    take(columns);
    // No checksum covers it on the sender's disk.
    ColumnsFile.read(content(columns), directory.describe(columns));
    ChecksumsFile checksums = ChecksumsFile.read(content(list), directory.describe(list));
    for (Map.Entry<String, ChecksumsFile.Entry> listed : checksums.files().entrySet()) {
      String path = DiskPath.join(within, listed.getKey());
      ChecksumsFile.Entry found;
      if (path.endsWith(PartSender.PROJECTION)) {
        if (received.keySet().stream().noneMatch(file -> file.startsWith(path + "/"))) {
          continue; // servers do not send a projection that the table no longer has
        }
        ChecksumsFile projection = verify(path);
        found = ChecksumsFile.Entry.of(projection.totalSizeBytes(), projection.hashOfAllFiles());
      } else {
        found = take(path);
      }
      compare(path, found, listed.getValue(), ChecksumsFile.NAME);
    }
    PartSender.UNLISTED.forEach(name -> received.remove(DiskPath.join(within, name)));
    if (sync) {
      directory.syncDirectory(within);
    }
    return checksums;
  }

  private ChecksumsFile.Entry take(String path) {
    ChecksumsFile.Entry found = received.remove(path);
    if (found == null) {
      throw EngineException.of(
          ErrorCode.NO_FILE_IN_DATA_PART,
          "the other replica did not send %s, which the part needs; run CHECK TABLE on that replica",
          directory.describe(path));
    }
    return found;
  }

  private void compare(
      String path, ChecksumsFile.Entry found, ChecksumsFile.Entry expected, String witness) {
    if (found.sizeBytes() != expected.sizeBytes() || !found.hash().equals(expected.hash())) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "the fetched file %s has %d bytes and the hash %s, but %s says %d and %s; if"
              + " this repeats, run CHECK TABLE on the sending replica, and check the network",
          directory.describe(path),
          found.sizeBytes(),
          found.hash(),
          witness,
          expected.sizeBytes(),
          expected.hash());
    }
  }
}
