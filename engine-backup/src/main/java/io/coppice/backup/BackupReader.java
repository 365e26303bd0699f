package io.coppice.backup;

import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.io.Locations;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.manifest.BackupChain;
import io.coppice.backup.manifest.Copier;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.Manifest;
import io.coppice.backup.store.Destinations;
import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadOnlyDisk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.BackupLocation;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongConsumer;

/**
 * Reads a backup and its base backups, without an engine. A file whose size or checksum is not the
 * manifest's is refused by BACKUP_DAMAGED. Thread-safe. Close it, unless it reads only directories.
 */
public final class BackupReader implements Closeable {
  private static final String DISK = "backup";

  private final Scratch scratch;
  private final BackupChain chain;

  /**
   * Reads the manifest of a directory.
   *
   * @throws EngineException BACKUP_NOT_FOUND; BACKUP_DAMAGED; BACKUP_VERSION_NOT_SUPPORTED;
   *     WRONG_BASE_BACKUP
   */
  public BackupReader(Disk backup) throws IOException {
    this(BackupLocation.disk(DISK, ""), Optional.empty(), Destinations.NONE.withDisk(DISK, backup));
  }

  /**
   * Reads the manifest at any location. A compressed archive is unpacked in {@code java.io.tmpdir}.
   *
   * @param base where the base backup is, if not where the manifest says
   * @param known the keys for S3, and the disks
   */
  public BackupReader(BackupLocation location, Optional<BackupLocation> base, Destinations known)
      throws IOException {
    scratch = Scratch.temporary(UUID.randomUUID());
    try {
      chain = BackupChain.open(new Locations(known, false, scratch), location, base);
    } catch (IOException | RuntimeException e) {
      scratch.close();
      throw e;
    }
  }

  /** The backup's UUID. */
  public UUID uuid() {
    return chain.manifest().uuid();
  }

  /** When it was finished. ClickHouse writes its local time, which is read as UTC. */
  public Instant made() {
    return chain.manifest().made();
  }

  /** The location of its base backup as the manifest has it, which may include keys. */
  public Optional<String> base() {
    return chain.manifest().base().map(Manifest.Base::location);
  }

  /** Says what the backup lacks, as the result of its BACKUP did. Empty if it records nothing. */
  public List<String> warnings() {
    return chain.manifest().scope().warnings();
  }

  /** Where the base backups that it reads were found, nearest first. */
  public List<String> basesRead() {
    return chain.describeBases();
  }

  /** The files in and below a directory, by name; all for the empty path. */
  public List<BackupFile> files(String directory) {
    return chain.filesBelow(directory).stream()
        .map(BackupFile::of)
        .sorted(Comparator.comparing(BackupFile::name))
        .toList();
  }

  /** Reads each content in and below a directory once, and tells what is wrong. */
  public List<EngineException> faults(String directory) throws IOException {
    return faults(directory, bytes -> {});
  }

  /**
   * As {@link #faults(String)}.
   *
   * @param progress gets the size of each file when it has been checked
   */
  public List<EngineException> faults(String directory, LongConsumer progress) throws IOException {
    return chain.faults(directory, progress);
  }

  /** The bytes of a small file; BACKUP_ENTRY_NOT_FOUND if the manifest has none of that name. */
  public byte[] bytes(String name) throws IOException {
    FileInfo file =
        chain
            .find(name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BACKUP_ENTRY_NOT_FOUND,
                        "backup %s does not contain %s; it has %s",
                        chain.describe(),
                        name,
                        files("metadata").stream().map(BackupFile::name).limit(20).toList()));
    return chain.bytes(file, new Copier(bytes -> {}));
  }

  /**
   * The backup's files as a read-only disk, until this reader is closed. A file that cannot be read
   * in place is copied to {@code java.io.tmpdir} when it is first opened. What is read in place is
   * not compared with the manifest; parts have checksums of their own.
   */
  public Disk disk() {
    return new ReadOnlyDisk(new BackupDisk(chain, scratch));
  }

  /** Copies a directory to a new one, in which all is durable when this returns. */
  public void copy(String directory, Disk to, String target) throws IOException {
    DirectoryStore store = new DirectoryStore(to, target, true);
    Copier copier = new Copier(bytes -> Cancellation.current().check());
    for (FileInfo file : chain.filesBelow(directory)) {
      String name = file.name().substring(directory.isEmpty() ? 0 : directory.length() + 1);
      try (FileStore.Output out = store.create(name, file.content().sizeBytes())) {
        chain.read(file, copier, out::write);
        out.finish();
      }
    }
    store.syncNames();
  }

  @Override
  public void close() throws IOException {
    try (scratch) {
      chain.close();
    }
  }
}
