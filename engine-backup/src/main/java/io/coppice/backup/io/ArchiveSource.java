package io.coppice.backup.io;

import io.coppice.backup.store.FileSource;
import io.coppice.base.bytes.Heap;
import io.coppice.base.codec.Zlib;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipFile;

/**
 * The regular files of an uncompressed tar or of a zip, read in place. Nothing is extracted, so the
 * archive's names never reach a file system. Thread-safe.
 */
final class ArchiveSource implements FileSource {
  private static final int BLOCK_BYTES = 512;
  private static final int MAX_HEADER_BYTES = 1 << 16;
  private static final int ENTRY_BYTES = 120;

  /** How many bytes of heap the library takes for a byte of a zip's directory, at most. */
  private static final int ZIP_EXPANSION = 12;

  private final String archive;
  private final Closeable owned;
  private final Map<String, Member> members = new HashMap<>();

  private interface Opener {
    ReadableByteChannel open() throws IOException;
  }

  private record Member(long sizeBytes, Opener opener) {}

  /**
   * Reads the headers.
   *
   * @param owned closed with this source, unless the constructor throws
   * @throws EngineException BACKUP_DAMAGED
   */
  ArchiveSource(
      String archive, boolean zip, ReadableFile file, Closeable owned, Allowance allowance)
      throws IOException {
    this.archive = archive;
    this.owned = owned;
    long sizeBytes = file.sizeBytes();
    try {
      if (zip) {
        indexZip(FileRange.of(file, 0, sizeBytes), allowance);
      } else {
        indexTar(file, sizeBytes, allowance);
      }
    } catch (IOException | IllegalArgumentException e) {
      throw damaged(archive, e);
    }
  }

  static EngineException damaged(String archive, Exception cause) {
    Throwable reason = cause.getCause() instanceof IOException inner ? inner : cause;
    return new EngineException(
        ErrorCode.BACKUP_DAMAGED,
        "the archive "
            + archive
            + " is damaged or incomplete, and can't be read: "
            + reason.getMessage()
            + "; copy it again, or restore another backup",
        cause);
  }

  /** Each header gets a new stream, so that no content is read and no header is unbounded. */
  private void indexTar(ReadableFile file, long sizeBytes, Allowance allowance) throws IOException {
    for (long at = 0; at < sizeBytes; ) {
      Cancellation.current().check();
      FileRange rest = FileRange.of(file, at, sizeBytes - at).allowing(MAX_HEADER_BYTES);
      TarArchiveEntry entry;
      try (TarArchiveInputStream tar =
          new TarArchiveInputStream(Channels.newInputStream(rest), BLOCK_BYTES, "UTF-8")) {
        entry = tar.getNextEntry();
      }
      if (entry == null) {
        return;
      }
      long start = at + rest.position();
      long length = entry.getSize();
      if (length > sizeBytes - start) {
        throw new IOException("the archive is cut off inside " + entry.getName());
      }
      if (entry.isFile() && !entry.isLink() && !entry.isSymbolicLink() && !entry.isSparse()) {
        add(entry.getName(), length, () -> FileRange.of(file, start, length), allowance);
      }
      at = start + (length + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }
  }

  private void indexZip(FileRange channel, Allowance allowance) throws IOException {
    // It holds nothing but the channel, which borrows the file.
    ZipFile zip =
        ZipFile.builder()
            .setSeekableByteChannel(channel.allowing(Heap.budgetBytes() / ZIP_EXPANSION))
            .setIgnoreLocalFileHeader(true)
            .get();
    channel.allowing(Long.MAX_VALUE);
    for (ZipArchiveEntry entry : Collections.list(zip.getEntries())) {
      int method = entry.getMethod();
      if (entry.getGeneralPurposeBit().usesEncryption()
          || (method != ZipArchiveEntry.STORED && method != ZipArchiveEntry.DEFLATED)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s is encrypted or has compression method %d; only store and deflate are"
                + " supported, so unpack the archive, and restore from the directory",
            describe(entry.getName()),
            method);
      }
      Opener opener =
          () ->
              Channels.newChannel(
                  method == ZipArchiveEntry.STORED
                      ? zip.getRawInputStream(entry)
                      : Zlib.inflate(zip.getRawInputStream(entry), true));
      add(entry.getName(), entry.getSize(), opener, allowance);
    }
  }

  private void add(String name, long sizeBytes, Opener opener, Allowance allowance) {
    allowance.take(ENTRY_BYTES + (long) name.length(), archive);
    members.put(name.startsWith("./") ? name.substring(2) : name, new Member(sizeBytes, opener));
  }

  @Override
  public String describe(String name) {
    return DiskPath.join(archive, name);
  }

  @Override
  public OptionalLong size(String name) {
    Member member = members.get(name);
    return member == null ? OptionalLong.empty() : OptionalLong.of(member.sizeBytes());
  }

  @Override
  public ReadableByteChannel open(String name) throws IOException {
    Member member = members.get(name);
    if (member == null) {
      throw new NoSuchFileException(describe(name));
    }
    return member.opener().open();
  }

  /** A zip's members share one channel. */
  @Override
  public int parallelism() {
    return 1;
  }

  @Override
  public void close() throws IOException {
    owned.close();
  }
}
