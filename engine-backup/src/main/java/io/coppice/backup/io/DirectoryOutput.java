package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.AtomicFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** A backup whose files lie side by side in a directory or below a prefix. */
final class DirectoryOutput extends BackupOutput {
  /** The first names of the files that the hosts of a cluster write. */
  private static final Pattern OF_HOSTS = Pattern.compile("shards|\\.file_infos\\..*");

  /** Coppice writes the UUID within so many bytes of a manifest's start. */
  private static final int HEADER_BYTES = 1024;

  private final UUID uuid;

  /** The first names of the files that this writer has begun. */
  private final Set<String> written = ConcurrentHashMap.newKeySet();

  private volatile boolean shared;

  DirectoryOutput(FileStore store, UUID uuid) {
    super(store, LOCK, uuid);
    this.uuid = uuid;
  }

  @Override
  public String describe() {
    return store.describe("");
  }

  @Override
  public FileStore.Output create(String name, long sizeBytes) throws IOException {
    written.add(name.split("/", 2)[0]);
    return store.create(name, sizeBytes);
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
  void discard() throws IOException {
    if (hasOtherManifest()) {
      return; // its files cannot be told from ours
    }
    store.delete(MANIFEST); // first, and durably: the rest is then no backup
    store.syncNames();
    store.delete(MANIFEST + AtomicFile.TEMPORARY_SUFFIX);
    store.deleteAllExcept(
        LOCK, name -> written.contains(name) || shared && OF_HOSTS.matcher(name).matches());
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
