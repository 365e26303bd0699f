package io.coppice.parts.write;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.table.TableSettings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * The files of a part that is being written, and their entries for checksums.txt. Borrows the disk
 * and the compressor. Confined to one thread; others write through {@link #with}.
 */
final class NewPartFiles implements Closeable {
  /** So many small files may be open and wait for their sync. */
  private static final int MAX_WAITING = 12;

  /** A file that will be synced is written back in such steps while it grows. */
  private static final long WRITE_BACK_BYTES = 4 << 20;

  private final Disk disk;
  private final Compressor compressor;
  private final boolean sync;
  private final Syncs syncs;
  private final SortedMap<String, ChecksumsFile.Entry> entries;
  private final LongAdder sizeBytes;
  private final List<WritableFile> waiting = new ArrayList<>();
  private Optional<SyncedFiles.Links> reuse = Optional.empty();
  private boolean syncingLate;

  /**
   * @param disk of the part's directory
   * @param sync whether each file is made durable before the next
   */
  NewPartFiles(Disk disk, Compressor compressor, boolean sync) {
    this(disk, compressor, sync, Syncs.AT_ONCE);
  }

  /** As the other, but files are durable only when {@code syncs} has been awaited. */
  NewPartFiles(Disk disk, Compressor compressor, boolean sync, Syncs syncs) {
    this(disk, compressor, sync, syncs, ChecksumsFile.newFiles(), new LongAdder());
  }

  private NewPartFiles(
      Disk disk,
      Compressor compressor,
      boolean sync,
      Syncs syncs,
      SortedMap<String, ChecksumsFile.Entry> entries,
      LongAdder sizeBytes) {
    this.syncs = syncs;
    this.disk = disk;
    this.compressor = compressor;
    this.sync = sync;
    this.entries = entries;
    this.sizeBytes = sizeBytes;
  }

  /** The same files, for another thread with its own compressor. */
  NewPartFiles with(Compressor other) {
    return new NewPartFiles(disk, other, sync, syncs, entries, sizeBytes);
  }

  /**
   * Small files are synced together, by {@link #syncWaiting}, and the owner closes this. A sync
   * after each creation would write the directory each time.
   */
  NewPartFiles syncingLate(Optional<SyncedFiles.Links> given) {
    syncingLate = sync;
    reuse = given;
    return this;
  }

  void syncWaiting() throws IOException {
    while (!waiting.isEmpty()) {
      syncs.take(waiting.remove(0));
    }
  }

  private void end(WritableFile file) throws IOException {
    if (sync) {
      syncs.take(file);
    } else {
      file.close();
    }
  }

  @Override
  public void close() throws IOException {
    IOException failure = null;
    for (WritableFile file : waiting) {
      try {
        file.close();
      } catch (IOException e) {
        failure = failure == null ? e : failure;
      }
    }
    waiting.clear();
    if (failure != null) {
      throw failure;
    }
  }

  Disk disk() {
    return disk;
  }

  /** What the files of a stream are called on this disk, without extension. */
  String stem(String stream, TableSettings settings) {
    return FileNames.ofStream(stream, settings.fileNameLimit(), disk.nameRules());
  }

  boolean sync() {
    return sync;
  }

  /** Writes a file that checksums.txt lists. */
  void write(String name, byte[] content) throws IOException {
    writeUnlisted(name, content);
    list(name, content.length, FileHash.of(content), Optional.empty());
  }

  /** Writes a file of frames that checksums.txt lists with its content's hash. */
  void writeCompressed(String name, byte[] content, CodecChain chain, int blockBytes)
      throws IOException {
    writeCompressed(name, content, chain, blockBytes, blockBytes);
  }

  /** The same with frames that double in size, from {@code firstBytes} up to {@code mostBytes}. */
  void writeCompressed(String name, byte[] content, CodecChain chain, int firstBytes, int mostBytes)
      throws IOException {
    byte[] frames = compressor.compressAll(chain, content, firstBytes, mostBytes);
    writeFrames(name, frames, content.length, FileHash.of(content));
  }

  /** Writes a file of frames made before, which checksums.txt lists with its content's hash. */
  void writeFrames(String name, byte[] frames, long contentBytes, Hash128 contentHash)
      throws IOException {
    writeUnlisted(name, frames);
    list(
        name,
        frames.length,
        FileHash.of(frames),
        Optional.of(new ChecksumsFile.Content(contentBytes, contentHash)));
  }

  /** Writes a file that holds not one frame. */
  void writeNoFrames(String name) throws IOException {
    writeNoFrames(name, Hash128.ZERO);
  }

  /** Writes a file that holds not one frame, of which checksums.txt says another hash. */
  void writeNoFrames(String name, Hash128 contentHash) throws IOException {
    writeFrames(name, new byte[0], 0, contentHash);
  }

  /** Writes a file that checksums.txt does not list. */
  void writeUnlisted(String name, byte[] content) throws IOException {
    sizeBytes.add(content.length);
    if (reuse.isPresent() && reuse.get().link(name, content)) {
      return;
    }
    if (syncingLate) {
      if (waiting.size() == MAX_WAITING) {
        syncWaiting();
      }
      WritableFile file = disk.create(name);
      waiting.add(file);
      file.write(ByteBuffer.wrap(content));
      return;
    }
    WritableFile file = disk.create(name);
    try {
      file.write(ByteBuffer.wrap(content));
    } catch (Throwable e) {
      try (file) {
        throw e;
      }
    }
    end(file);
  }

  /** Begins a file without frames that checksums.txt will list. The caller closes it. */
  Growing begin(String name) throws IOException {
    return new Growing(name);
  }

  /** A file that is written piece by piece. */
  final class Growing implements Closeable {
    private final String name;
    private final FileHash hash = new FileHash();
    private WritableFile file;

    private Growing(String name) throws IOException {
      this.name = name;
      this.file = disk.create(name);
    }

    void write(byte[] bytes, int size) throws IOException {
      hash.update(bytes, 0, size);
      file.write(ByteBuffer.wrap(bytes, 0, size));
    }

    /** Ends the file and lists it. */
    void finish() throws IOException {
      finish(Optional.empty());
    }

    /** The same for a file of frames that were made elsewhere. */
    void finish(Optional<ChecksumsFile.Content> content) throws IOException {
      WritableFile whole = file;
      file = null;
      end(whole);
      sizeBytes.add(hash.sizeBytes());
      list(name, hash.sizeBytes(), hash.value(), content);
    }

    @Override
    public void close() throws IOException {
      if (file != null) {
        file.close();
      }
    }
  }

  /** Notes that a file of frames may have grown. */
  void grown(CompressedSink.FrameFile file) throws IOException {
    if (sync) {
      file.writeBack(syncs, WRITE_BACK_BYTES);
    }
  }

  /** Ends a file of frames and lists it. */
  void finish(
      String name, CompressedSink.FrameFile file, long uncompressedBytes, Hash128 uncompressedHash)
      throws IOException {
    end(file.finish());
    sizeBytes.add(file.sizeBytes());
    list(
        name,
        file.sizeBytes(),
        file.hash(),
        Optional.of(new ChecksumsFile.Content(uncompressedBytes, uncompressedHash)));
  }

  private void list(
      String name, long size, Hash128 hash, Optional<ChecksumsFile.Content> uncompressed) {
    synchronized (entries) {
      entries.put(name, new ChecksumsFile.Entry(size, hash, uncompressed));
    }
  }

  SortedMap<String, ChecksumsFile.Entry> entries() {
    return entries;
  }

  /** Bytes of all files written. */
  long sizeBytes() {
    return sizeBytes.sum();
  }
}
