package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import java.io.IOException;
import java.io.Writer;
import java.util.Optional;
import java.util.UUID;

/** A backup whose files lie side by side in a directory or below a prefix. */
final class DirectoryOutput extends BackupOutput {
  DirectoryOutput(FileStore store, UUID uuid) {
    super(store, LOCK, uuid);
  }

  @Override
  public String describe() {
    return store.describe("");
  }

  @Override
  public FileStore.Output create(String name, long sizeBytes) throws IOException {
    return store.create(name, sizeBytes);
  }

  @Override
  public int parallelism() {
    return store.parallelism();
  }

  @Override
  public Optional<FileStore> shared() {
    return Optional.of(store);
  }

  @Override
  boolean isFree() throws IOException {
    return store.isEmptyExcept(LOCK);
  }

  @Override
  void writeManifest(Writer manifest, long sizeBytes) throws IOException {
    write(store.createAtomically(MANIFEST, sizeBytes), manifest);
  }

  @Override
  void discard() throws IOException {
    store.delete(MANIFEST); // first, and durably: the rest is then no backup
    store.syncNames();
    store.deleteAllExcept(LOCK);
  }
}
