package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * A backup that is being written. Its creator claims it with a lock file that holds the backup's
 * UUID. The manifest comes last, so a backup that has one is whole.
 *
 * <p>Its owner closes it. Closing deletes a backup that this writer has claimed and not committed,
 * unless it is kept for a later attempt.
 */
public abstract class BackupOutput implements Closeable {
  /** The name of the manifest. */
  public static final String MANIFEST = ".backup";

  static final String LOCK = ".lock";

  final FileStore store;
  private final String lock;
  private final byte[] owner;

  /** Whether the lock may be this writer's, though its creation may have failed. */
  private boolean locking;

  private boolean claimed;

  /** Says what a failed backup has left. */
  private static final class LeftoverException extends IOException {
    private static final long serialVersionUID = 1L;

    LeftoverException(String message, Exception cause) {
      super(message, cause);
    }
  }

  /**
   * Who begins an attempt that can be resumed.
   *
   * @param server its id; empty if it has none
   * @param base the last name in the path of the base backup; empty if there is none
   * @param running tells the attempts that this server is still working on
   * @param takeOver whether a lock is taken even if its owner may be alive
   * @param givenUp whether the backup is no longer wanted, so that a first attempt leaves nothing
   */
  public record Claimant(
      String server,
      String base,
      Instant now,
      Predicate<UUID> running,
      boolean takeOver,
      BooleanSupplier givenUp) {}

  /** Writes the same bytes each time. */
  public interface Writer {
    void writeTo(OutputStream out) throws IOException;
  }

  BackupOutput(FileStore store, String lock, UUID uuid) {
    this.store = store;
    this.lock = lock;
    this.owner = uuid.toString().getBytes(StandardCharsets.US_ASCII);
  }

  /** A backup in the root of a disk. */
  public static BackupOutput on(Disk disk, UUID uuid) {
    return new DirectoryOutput(new DirectoryStore(disk, "", true), uuid);
  }

  /** How messages name it. */
  public abstract String describe();

  /** Begins a file. Up to {@link #parallelism} threads may write at a time. */
  public abstract FileStore.Output create(String name, long sizeBytes) throws IOException;

  /** How many files are best written at a time. */
  public abstract int parallelism();

  /** The files as other hosts see them; empty for an archive, which has one writer. */
  public abstract Optional<FileStore> shared();

  /** Announces about how many bytes will be written. */
  public void expect(long sizeBytes) {}

  /** Whether the location holds nothing but the lock. */
  abstract boolean isFree() throws IOException;

  abstract void writeManifest(Writer manifest, long sizeBytes) throws IOException;

  /** Called after the commit, while the lock is still there. */
  void tidy() throws IOException {}

  /** Leaves the files of a failed backup, and no manifest. Returns false if they are to go. */
  boolean suspend() throws IOException {
    return false;
  }

  /** Closes what is still being written, whoever has the lock. */
  void stopWriting() throws IOException {}

  /** Deletes this backup's files, and no others. */
  abstract void discard() throws IOException;

  /** The bytes at the destination, given the sum of the files. Known after the commit. */
  public long storedBytes(long fileBytes) {
    return fileBytes;
  }

  /**
   * Takes the location.
   *
   * @throws EngineException BACKUP_ALREADY_EXISTS
   */
  public final void claim() throws IOException {
    requireFree();
    lock();
    requireFree(); // another backup may have begun and finished meanwhile
    claimed = true;
  }

  /**
   * As {@link #claim}, but it also takes the files of an unfinished backup. An archive has none.
   */
  public void claimResumable(Claimant claimant) throws IOException {
    claim();
  }

  /** Takes a location that has the files of an unfinished backup, and no lock. */
  final void reclaim() throws IOException {
    lock();
    if (store.size(MANIFEST).isPresent()) {
      throw notFree();
    }
    claimed = true;
  }

  /** For a host of a cluster: learns whether the initiator's attempt resumes, or can be resumed. */
  public void join() throws IOException {}

  /** Whether the location may have files of an earlier attempt. */
  public boolean isResumed() {
    return false;
  }

  /** From now on a failure leaves the files, if the claim was resumable. */
  public void keepOnFailure() {}

  /** Says that some host writes its files in place, so that no later attempt may use them. */
  public void forbidResuming() throws IOException {}

  /** Deletes what earlier attempts have stored under other names than these. */
  public void deleteUnused(Set<String> used) throws IOException {}

  private void lock() throws IOException {
    locking = true;
    try {
      store.createLock(lock, owner);
    } catch (FileAlreadyExistsException e) {
      locking = false;
      throw new EngineException(
          ErrorCode.BACKUP_ALREADY_EXISTS,
          ("another backup is being written to %s. Wait for it. If its process has died,"
                  + " delete the files that it left, including %s")
              .formatted(describe(), store.describe(lock)),
          e);
    }
  }

  private void requireFree() throws IOException {
    if (!isFree()) {
      throw notFree();
    }
  }

  private EngineException notFree() {
    return EngineException.of(
        ErrorCode.BACKUP_ALREADY_EXISTS,
        "can't write a backup to %s, which exists and is not empty; choose another location",
        describe());
  }

  /** The start of the lock's text, if there is a lock. */
  final Optional<String> lockHolder() throws IOException {
    try (InputStream in = Channels.newInputStream(store.open(lock))) {
      return Optional.of(new String(in.readNBytes(owner.length + 1), StandardCharsets.US_ASCII));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Whether the lock is there and belongs to this backup. */
  public final boolean isLocked() throws IOException {
    return lockHolder().equals(Optional.of(new String(owner, StandardCharsets.US_ASCII)));
  }

  /** Throws FAILED_TO_SYNC_BACKUP_OR_RESTORE unless it {@link #isLocked}. */
  public final void requireLocked() throws IOException {
    if (!isLocked()) {
      throw EngineException.of(
          ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
          "the lock file %s was deleted or taken by another backup while this one was"
              + " being written; run the backup again, to a location that nothing else uses",
          store.describe(lock));
    }
  }

  /** Makes the names of the files that were written durable. */
  public final void flush() throws IOException {
    store.syncNames();
  }

  /**
   * Writes the manifest and removes the lock.
   *
   * @return the size of the manifest
   */
  public final long commit(Writer manifest) throws IOException {
    CountingStream size = new CountingStream(bytes -> {});
    manifest.writeTo(size);
    flush();
    requireLocked();
    writeManifest(manifest, size.count());
    flush();
    locking = false;
    try {
      tidy();
      store.delete(lock);
      flush();
    } catch (IOException | EngineException e) {
      System.getLogger(BackupOutput.class.getName())
          .log(System.Logger.Level.WARNING, "a finished backup keeps " + store.describe(lock), e);
    }
    return size.count();
  }

  /** Writes a whole file and closes it. */
  public static void write(FileStore.Output file, Writer content) throws IOException {
    try (file) {
      OutputStream out = new BufferedOutputStream(new CountingStream(file::write), 1 << 16);
      content.writeTo(out);
      out.flush();
      file.finish();
    }
  }

  @Override
  public final void close() throws IOException {
    try (store) {
      if (locking) {
        locking = false;
        release();
      }
    }
  }

  private void release() throws IOException {
    boolean kept = false;
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      stopWriting();
      if (isLocked()) {
        if (claimed) {
          kept = suspend();
          if (!kept) {
            discard();
          }
          flush(); // a power cut must not leave files without their lock
        }
        store.delete(lock);
        flush();
      }
      store.deleteIfEmpty();
    } catch (IOException | EngineException e) {
      throw new LeftoverException(leftovers(e), e);
    }
    if (kept) {
      throw new LeftoverException(
          "The files that the backup has stored are kept, and the same statement resumes it", null);
    }
  }

  /** What to do with a failed backup whose lock could not be released. */
  String leftovers(Exception cause) {
    return "The unfinished backup could not be deleted: %s. Delete it, with %s, before you use that location again"
        .formatted(cause.getMessage(), store.describe(lock));
  }

  /**
   * The error of a failed backup, which also says so if its files are left.
   *
   * @param thrown by the block that closed the output
   */
  public static EngineException withLeftovers(EngineException error, Throwable thrown) {
    for (Throwable suppressed : thrown.getSuppressed()) {
      if (suppressed instanceof LeftoverException) {
        return new EngineException(
            error.code(), error.getMessage() + ". " + suppressed.getMessage(), thrown);
      }
    }
    return error;
  }
}
