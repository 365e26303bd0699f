package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.codec.Zlib;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** A backup in one archive, which appears only when it is whole. Confined to one thread. */
final class ArchiveOutput extends BackupOutput {
  private static final int BUFFER_BYTES = 1 << 18;

  private final String name;
  private final ArchiveKind kind;
  private final int level;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private long expectedBytes;

  /** Whether an archive under the final name would be this writer's. */
  private boolean maybeStored;

  /** Whether the compressor is only being freed, so that its last bytes go nowhere. */
  private boolean discarding;

  /** Present from the first file on. */
  private Optional<Streams> streams = Optional.empty();

  private record Streams(FileStore.Output file, CountingStream written, OutputStream archive) {}

  ArchiveOutput(FileStore store, String name, ArchiveKind kind, int level, UUID uuid) {
    super(store, name + LOCK, uuid);
    this.name = name;
    this.kind = kind;
    this.level = level;
  }

  @Override
  public String describe() {
    return store.describe(name);
  }

  @Override
  public void expect(long sizeBytes) {
    expectedBytes = sizeBytes;
  }

  private OutputStream archive() throws IOException {
    if (streams.isEmpty()) {
      kind.compressing(OutputStream.nullOutputStream(), level).close(); // refuses a bad level
      FileStore.Output file = store.createAtomically(name, expectedBytes);
      CountingStream written =
          new CountingStream(
              bytes -> {
                if (!discarding) {
                  file.write(bytes);
                }
              });
      try {
        OutputStream out = kind.compressing(new BufferedOutputStream(written, BUFFER_BYTES), level);
        streams =
            Optional.of(
                new Streams(
                    file,
                    written,
                    kind == ArchiveKind.ZIP ? Zlib.zip(out, level < 0 ? 1 : level) : tar(out)));
      } catch (IOException | RuntimeException | Error e) { // a compressor may lack heap
        file.close();
        throw e;
      }
    }
    return streams.get().archive();
  }

  /** The library writes blocks of 512 bytes, which the compressor should not get one by one. */
  private static TarArchiveOutputStream tar(OutputStream out) {
    TarArchiveOutputStream tar =
        new TarArchiveOutputStream(new BufferedOutputStream(out, BUFFER_BYTES), "UTF-8");
    tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
    tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
    return tar;
  }

  @Override
  public FileStore.Output create(String member, long sizeBytes) throws IOException {
    OutputStream archive = archive();
    if (archive instanceof TarArchiveOutputStream tar) {
      TarArchiveEntry entry = new TarArchiveEntry(member);
      entry.setSize(sizeBytes);
      entry.setModTime(0);
      tar.putArchiveEntry(entry);
    } else if (archive instanceof ZipOutputStream zip) {
      zip.putNextEntry(new ZipEntry(member));
    }
    return new FileStore.Output() {
      @Override
      public void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
          int count = Math.min(bytes.remaining(), buffer.length);
          bytes.get(buffer, 0, count);
          archive.write(buffer, 0, count);
        }
      }

      @Override
      public void finish() throws IOException {
        if (archive instanceof TarArchiveOutputStream tar) {
          tar.closeArchiveEntry();
        } else if (archive instanceof ZipOutputStream zip) {
          zip.closeEntry();
        }
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public int parallelism() {
    return 1;
  }

  @Override
  public Optional<FileStore> shared() {
    return Optional.empty();
  }

  @Override
  boolean isFree() throws IOException {
    return store.size(name).isEmpty();
  }

  @Override
  void writeManifest(Writer manifest, long sizeBytes) throws IOException {
    write(create(MANIFEST, sizeBytes), manifest);
    archive().close();
    try {
      maybeStored = true;
      streams.orElseThrow().file().finish();
    } catch (FileAlreadyExistsException e) {
      maybeStored = false;
      throw e;
    }
  }

  @Override
  public long storedBytes(long fileBytes) {
    return streams.orElseThrow().written().count();
  }

  @Override
  void stopWriting() throws IOException {
    if (streams.isPresent()) {
      discarding = true;
      try (FileStore.Output file = streams.get().file()) {
        streams.get().archive().close(); // frees the compressor
      } catch (IOException | RuntimeException e) { // a zip may have ended its deflater already
        System.getLogger(ArchiveOutput.class.getName())
            .log(System.Logger.Level.DEBUG, "an unfinished archive is discarded", e);
      }
    }
  }

  @Override
  void discard() throws IOException {
    if (maybeStored) {
      store.delete(name);
    }
  }
}
