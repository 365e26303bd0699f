package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * A backup whose files lie side by side in a directory or below a prefix.
 *
 * <p>In an attempt that can be resumed, each file appears whole and replaces none. So a host that
 * has not noticed the end of its attempt can add files to a later one, and cannot damage any.
 */
final class DirectoryOutput extends BackupOutput {
  /** The first names of the files that the hosts of a cluster write. */
  private static final Pattern OF_HOSTS = Pattern.compile("shards|\\.file_infos\\..*");

  private static final Pattern BY_NAME =
      Pattern.compile("(shards|data|metadata|temporary_tables)/.*|\\.file_infos\\..*");
  private static final String PARTIAL = ".partial-";
  private static final Pattern PARTIAL_BY_CHECKSUM =
      Pattern.compile("([0-9a-f]+/)?\\.partial-[0-9a-f-]{36}");

  /** Coppice writes the UUID within so many bytes of a manifest's start. */
  private static final int HEADER_BYTES = 1024;

  private final UUID uuid;

  /** The first names of the files that this writer has begun. */
  private final Set<String> written = ConcurrentHashMap.newKeySet();

  private volatile boolean shared;
  private volatile boolean resumable;
  private volatile boolean resumed;
  private boolean keeping;
  private BooleanSupplier givenUp = () -> false;

  DirectoryOutput(FileStore store, UUID uuid) {
    super(store, LOCK, uuid);
    this.uuid = uuid;
  }

  @Override
  public String describe() {
    return store.describe("");
  }

  @Override
  public void claimResumable(Claimant claimant) throws IOException {
    Optional<Unfinished> earlier =
        store.isEmptyExcept(LOCK) ? Optional.empty() : Unfinished.read(store);
    if ((earlier.isPresent() || claimant.takeOver() && lockHolder().isPresent())
        && store.size(MANIFEST).isEmpty()) {
      breakLock(earlier, claimant);
      keeping = true;
      reclaim();
      flush();
      store.delete(Unfinished.NAME);
      resumed = !store.isEmptyExcept(LOCK);
      keeping = resumed;
    } else {
      claim();
      flush(); // a power cut must not leave a file without the lock
    }
    resumable = true;
    givenUp = claimant.givenUp();
    new Unfinished(uuid, claimant.now(), claimant.server(), claimant.base(), resumed).write(store);
  }

  /** Deletes the lock of an attempt that has died. Only its own server knows that for certain. */
  private void breakLock(Optional<Unfinished> earlier, Claimant claimant) throws IOException {
    Optional<String> holder = lockHolder();
    if (holder.isEmpty()) {
      return;
    }
    boolean dead =
        earlier
            .filter(one -> one.attempt().toString().equals(holder.get()))
            .filter(one -> !one.server().isEmpty() && one.server().equals(claimant.server()))
            .filter(one -> !claimant.running().test(one.attempt()))
            .isPresent();
    if (!dead && !claimant.takeOver()) {
      throw EngineException.of(
          ErrorCode.BACKUP_ALREADY_EXISTS,
          "another backup is being written to %s. Wait for it. If its process has died,"
              + " repeat its BACKUP statement on the server that began it. On another server, add"
              + " coppice_take_over = 1, which also ends that backup if it is still running",
          describe());
    }
    requireMark(); // files with neither a lock nor this mark would be taken for somebody else's
    store.delete(LOCK);
  }

  @Override
  public void join() throws IOException {
    Optional<Unfinished> own = Unfinished.read(store).filter(one -> one.attempt().equals(uuid));
    resumable = own.isPresent();
    resumed = own.filter(Unfinished::resumed).isPresent();
  }

  @Override
  public boolean isResumed() {
    return resumed;
  }

  @Override
  public void keepOnFailure() {
    keeping = resumable;
  }

  @Override
  public void forbidResuming() throws IOException {
    if (resumable) {
      resumable = false;
      tidy();
      flush();
    }
  }

  @Override
  public void deleteUnused(Set<String> used) throws IOException {
    if (resumed) {
      requireLocked();
      store.deleteFiles(name -> !used.contains(name) && isOfBackup(name));
    }
  }

  /** Whether a file can be one that a manifest lists, or that a writer has left. */
  static boolean isOfBackup(String name) {
    return BY_NAME.matcher(name).matches() || isByChecksum(name);
  }

  private static boolean isByChecksum(String name) {
    return DataFileNames.isByChecksum(name) || PARTIAL_BY_CHECKSUM.matcher(name).matches();
  }

  @Override
  public FileStore.Output create(String name, long sizeBytes) throws IOException {
    if (!isByChecksum(name)) {
      written.add(name.split("/", 2)[0]);
    }
    if (!resumable) {
      return store.create(name, sizeBytes);
    }
    UUID own = UUID.nameUUIDFromBytes((uuid + name).getBytes(StandardCharsets.UTF_8));
    return store.createAtomically(
        name, DiskPath.join(DiskPath.parent(name), PARTIAL + own), sizeBytes);
  }

  @Override
  public int parallelism() {
    return store.parallelism();
  }

  @Override
  public Optional<FileStore> shared() {
    shared = true;
    return Optional.of(store);
  }

  @Override
  boolean isFree() throws IOException {
    return store.isEmptyExcept(LOCK) && store.size(MANIFEST).isEmpty(); // a listing may lag
  }

  @Override
  void writeManifest(Writer manifest, long sizeBytes) throws IOException {
    write(store.createAtomically(MANIFEST, sizeBytes), manifest);
  }

  @Override
  void tidy() throws IOException {
    store.delete(Unfinished.NAME);
  }

  @Override
  boolean suspend() throws IOException {
    keeping &= resumed || !givenUp.getAsBoolean();
    if (!keeping || hasOtherManifest()) {
      return false;
    }
    deleteManifest();
    requireMark();
    return true;
  }

  private void requireMark() throws IOException {
    if (store.size(Unfinished.NAME).isEmpty()) {
      new Unfinished(uuid, Instant.EPOCH, "", "", true).write(store);
    }
  }

  @Override
  String leftovers(Exception cause) {
    return keeping
        ? ("The files that the backup has stored are kept, but %s could not be deleted: %s."
                + " The same statement on this server resumes it")
            .formatted(store.describe(LOCK), cause.getMessage())
        : super.leftovers(cause);
  }

  private void deleteManifest() throws IOException {
    store.delete(MANIFEST); // first, and durably: the rest is then no backup
    store.syncNames();
    store.delete(MANIFEST + AtomicFile.TEMPORARY_SUFFIX);
  }

  @Override
  void discard() throws IOException {
    if (hasOtherManifest()) {
      return; // its files cannot be told from ours
    }
    deleteManifest();
    store.deleteAllExcept(
        LOCK, name -> written.contains(name) || shared && OF_HOSTS.matcher(name).matches());
    tidy();
    if (!store.isEmptyExcept(LOCK)) {
      store.deleteFiles(DirectoryOutput::isByChecksum);
    }
  }

  private boolean hasOtherManifest() throws IOException {
    try (InputStream in = Channels.newInputStream(store.open(MANIFEST))) {
      return !new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1)
          .contains("<uuid>" + uuid + "</uuid>");
    } catch (NoSuchFileException e) {
      return false;
    }
  }
}
