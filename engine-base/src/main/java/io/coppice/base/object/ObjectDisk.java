package io.coppice.base.object;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.Prefetch;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * A disk whose bytes are objects in a store, and whose names are {@link ObjectFile}s on another
 * disk, as with ClickHouse's disks of type {@code s3}. Renames and links make no request.
 *
 * <p>A metadata file is written after its object exists, and an object is deleted after its last
 * name is durably gone. So a crash can only leak objects. A file whose metadata file is empty or
 * cut short is empty.
 *
 * <p>If the store has an executor, closed files are uploaded side by side. Whatever looks at such a
 * file or at its directory waits for the upload, and throws its failure. Without an executor no
 * thread is used. No lock is held during a request.
 *
 * <p>Thread-safe. Borrows the store and the disk.
 */
public final class ObjectDisk implements Disk {
  /** Follows the prefix in the keys of objects that replicas share. Only an owner deletes those. */
  public static final String SHARED_FOLDER = "shared/";

  private static final Pattern SHARED_KEY =
      Pattern.compile("(.*/)?" + SHARED_FOLDER + "[^/]+/[0-9]+/[^/]+");

  /** Decides the keys and the lifetime of objects in place of the disk. Thread-safe. */
  public interface Owner {
    /** The whole key of a new object. May throw an EngineException. */
    String newKey();

    /** These objects have lost their last local name, or their upload has failed. */
    void released(List<String> keys);

    /** Files of at most so many bytes are kept in their metadata files. */
    int inlineBytes();
  }

  /** What all views of one disk have in common. Its paths begin at the root. */
  private record Shared(
      Disk root,
      Keys keys,
      boolean copy,
      Watches watches,
      MetadataFiles metadataFiles,
      Uploads uploads,
      ReadAheadBuffers readAhead,
      WriteCache writeCache,
      KeysInUse inUse,
      Deletions deletions,
      LostFiles lost,
      Set<ObjectStore> clients) {}

  private final Shared shared;
  private final ObjectStore store;
  private final Optional<Owner> owner;
  private final String directory;

  /**
   * @param metadata holds the names
   * @param keyPrefix begins every new key; empty, or ends with a slash
   * @param keys chooses the rest of them, and must never repeat itself
   */
  public ObjectDisk(Disk metadata, ObjectStore store, String keyPrefix, RandomGenerator keys) {
    this(metadata, store, keyPrefix, keys, "");
  }

  /**
   * @param id of this directory of metadata, by which {@link Orphans} knows the disk's own keys
   */
  public ObjectDisk(
      Disk metadata, ObjectStore store, String keyPrefix, RandomGenerator keys, String id) {
    this(metadata, store, keyPrefix, keys, id, false);
  }

  /**
   * @param copy whether the directory may be a copy; it then deletes only objects written under
   *     this id
   */
  @Internal
  public ObjectDisk(
      Disk metadata,
      ObjectStore store,
      String keyPrefix,
      RandomGenerator keys,
      String id,
      boolean copy) {
    this(
        new Shared(
            metadata,
            new Keys(keyPrefix, keys, id),
            copy,
            new Watches(),
            new MetadataFiles(metadata, keyPrefix),
            new Uploads(store),
            new ReadAheadBuffers(),
            new WriteCache(),
            new KeysInUse(),
            new Deletions(),
            new LostFiles(),
            new CopyOnWriteArraySet<>(List.of(store))),
        store,
        Optional.empty(),
        "");
  }

  private ObjectDisk(Shared shared, ObjectStore store, Optional<Owner> owner, String directory) {
    this.shared = shared;
    this.store = store;
    this.owner = owner;
    this.directory = directory;
  }

  public ObjectStore store() {
    return store;
  }

  public String keyPrefix() {
    return shared.keys().prefix();
  }

  /** The local files of this directory. Those that are not packed have the paths of their files. */
  public Disk metadata() {
    return directory.isEmpty() ? shared.root() : shared.root().within(directory);
  }

  public Optional<Owner> owner() {
    return owner;
  }

  /** The same files, on a disk that takes its keys from an owner and never deletes an object. */
  public ObjectDisk ownedBy(Owner newOwner) {
    return new ObjectDisk(shared, store, Optional.of(newOwner), directory);
  }

  /** The same files through another client of the same bucket, such as a cache. */
  public ObjectDisk through(ObjectStore other) {
    shared.clients().add(other);
    return new ObjectDisk(shared, other, owner, directory);
  }

  @Override
  public NameRules nameRules() {
    return shared.root().nameRules();
  }

  @Override
  public ObjectDisk within(String path) {
    return new ObjectDisk(shared, store, owner, at(path));
  }

  private String at(String path) {
    return DiskPath.join(directory, DiskPath.check(path));
  }

  private String below(String path) {
    return DiskPath.join(directory, DiskPath.checkBelow(path));
  }

  /** The path from the root, once the uploads at and below it are done. */
  private String settled(String path) throws IOException {
    String full = below(path);
    shared.uploads().await(full);
    return full;
  }

  /** What a file consists of. Its objects exist. */
  public ObjectFile file(String path) throws IOException {
    return shared.metadataFiles().read(settled(path));
  }

  /**
   * Creates a file of objects that exist, without a request. It counts as their only name, whatever
   * the reference count of {@code file}.
   */
  public void put(String path, ObjectFile file, boolean sync) throws IOException {
    shared.watches().using(file.keys());
    shared.metadataFiles().write(below(path), file.withReferenceCount(0).print(), sync);
  }

  /**
   * As {@link #put} for all files of an empty directory, by their names, as one local file. Only
   * the directory of a part can be packed, and only if an owner keeps its objects.
   *
   * @return false, and there is no file, if these files cannot be packed or are too large
   */
  public boolean putPacked(String path, Map<String, ObjectFile> files, boolean sync)
      throws IOException {
    List<String> keys = files.values().stream().flatMap(file -> file.keys().stream()).toList();
    Optional<byte[]> packed =
        keys.stream().allMatch(this::isShared) ? PackedDirectory.print(files) : Optional.empty();
    if (packed.isPresent()) {
      shared.watches().using(keys);
      shared
          .metadataFiles()
          .write(DiskPath.join(at(path), PackedDirectory.NAME), packed.get(), sync);
    }
    return packed.isPresent();
  }

  /**
   * Copies a file between any two disks: inside the store if both are object disks of one bucket,
   * and else by its bytes. The copy is {@linkplain WritableFile#seal sealed}.
   */
  public static void copy(Disk source, String from, Disk target, String to) throws IOException {
    if (source instanceof ObjectDisk objects
        && target instanceof ObjectDisk other
        && objects.store.address().equals(other.store.address())) {
      ObjectFile file = objects.file(from);
      if (!file.objects().isEmpty() && file.sizeBytes() > other.inlineBytes()) {
        other.copyObjects(file, other.below(to), objects.use(file));
        return;
      }
    }
    SecondNames.copy(source, from, target, to);
  }

  /** The object of a file that has exactly one. It exists as long as the file does. */
  public Optional<ObjectRef> object(String path) throws IOException {
    ObjectFile file = file(path);
    return file.objects().size() == 1 && file.inline().isEmpty()
        ? Optional.of(new ObjectRef(store.address(), file.objects().get(0).key(), file.sizeBytes()))
        : Optional.empty();
  }

  /**
   * Creates a file by a copy inside the server, and syncs it.
   *
   * @return false, and there is no file, if the server cannot do that
   */
  public boolean copyFrom(ObjectRef source, String path) throws IOException {
    String key = beginObject();
    boolean named = false;
    try {
      named = store.copyFrom(source, key);
      if (named) {
        put(path, ObjectFile.of(key, source.sizeBytes()), true);
      }
      return named;
    } finally {
      if (named) {
        endObject(key);
      } else {
        giveUpObject(key);
      }
    }
  }

  private void copyObjects(ObjectFile file, String path, Runnable done) throws IOException {
    WritableFile text;
    try {
      text = shared.metadataFiles().create(path);
    } catch (IOException | RuntimeException e) {
      done.run();
      throw e;
    }
    shared
        .uploads()
        .finish(
            path,
            store.executor(),
            () -> {
              List<ObjectFile.Piece> copies = new ArrayList<>();
              boolean named = false;
              try (text) {
                for (ObjectFile.Piece piece : file.objects()) {
                  String key = beginObject();
                  copies.add(new ObjectFile.Piece(key, piece.sizeBytes()));
                  store.copy(piece.key(), key, piece.sizeBytes());
                }
                named = true;
                text.write(ByteBuffer.wrap(ObjectFile.of(copies).print()));
                text.sync();
              } finally {
                done.run();
                ObjectFile.of(copies).keys().forEach(named ? this::endObject : this::giveUpObject);
              }
            });
  }

  /** Sends the deletions again that have failed. Returns how many objects still wait. */
  public int retryDeletions() {
    shared.deletions().delete(store, List.of(), true);
    return shared.deletions().waitingCount();
  }

  /**
   * Asks the store whether it is there, and waits only a few seconds. A refusal counts as an
   * answer.
   *
   * @throws EngineException S3_ERROR if it is away
   */
  public void requireReachable() throws IOException {
    Cancellation probe = Cancellation.current().child();
    probe.limit(TimeSource.system(), StoreChecks.TIMEOUT);
    try (Cancellation.Binding bound = probe.bind()) {
      store.readAll(keyPrefix() + "no-such-object", 0);
    } catch (EngineException e) {
      Cancellation.current().check();
      if (e.code() != ErrorCode.S3_ERROR || store.trouble().isPresent()) {
        throw new EngineException(
            ErrorCode.S3_ERROR,
            "can't reach " + store.trouble().orElse(store.address() + ": it does not answer"));
      }
    }
  }

  /** Why the store cannot be used now. It is asked, and gets a few seconds. */
  public Optional<String> failure() {
    return StoreChecks.failure(store, () -> store.probe(shared.keys().next()));
  }

  /** The keys that reads below this directory have found absent, by the paths of their files. */
  public Map<String, String> lostObjects() {
    return shared.lost().recheck(directory, store);
  }

  /** Writes an object and deletes it again. */
  public void requireWritable() throws IOException {
    String key = shared.keys().next();
    try {
      store.write(key, new byte[1]);
    } finally {
      shared.deletions().delete(store, List.of(key), true);
    }
  }

  Disk root() {
    return shared.root();
  }

  Keys keys() {
    return shared.keys();
  }

  MetadataFiles metadataFiles() {
    return shared.metadataFiles();
  }

  Watches watches() {
    return shared.watches();
  }

  Set<String> keysInUse() {
    return shared.inUse().all();
  }

  int inlineBytes() {
    return owner.map(Owner::inlineBytes).orElse(0);
  }

  Uploads uploads() {
    return shared.uploads();
  }

  /** The key of a new object, which is in use until it is ended or given up. */
  String beginObject() {
    String key = owner.isPresent() ? owner.get().newKey() : shared.keys().next();
    shared.inUse().begin(List.of(key));
    shared.watches().using(List.of(key));
    return key;
  }

  /** A cache would lack what is served from memory, and a simulation wants every request. */
  void written(String key, byte[] content) {
    if (store.executor().isPresent() && !(store instanceof CachedStore)) {
      shared.writeCache().add(key, content);
    }
  }

  void endObject(String key) {
    dispose(shared.inUse().end(List.of(key)), false);
  }

  void giveUpObject(String key) {
    shared.inUse().release(List.of(key));
    endObject(key);
  }

  /** Replaces the metadata file of a file that has grown after a sync. */
  void rewrite(String fullPath, ObjectFile file) throws IOException {
    AtomicFile.write(shared.root(), fullPath, file.print());
  }

  private void dispose(List<String> keys, boolean await) {
    if (keys.isEmpty()) {
      return;
    }
    shared.clients().forEach(client -> client.forget(keys));
    if (owner.isPresent()) {
      owner.get().released(keys);
    } else {
      shared.deletions().delete(store, keys.stream().filter(this::mayDelete).toList(), await);
    }
  }

  private boolean mayDelete(String key) {
    return !isShared(key) && (!isCopy() || (keys().hasShape(key) && keys().isOwn(key)));
  }

  /** Whether another directory may name the objects that this one came with. */
  @Internal
  public boolean isCopy() {
    return shared.copy();
  }

  /** A shared table lies below the prefix of its first replica, which may be another disk's. */
  private boolean isShared(String key) {
    return key.startsWith(keyPrefix() + SHARED_FOLDER) || SHARED_KEY.matcher(key).matches();
  }

  /** Keeps a file's objects until the result is run. */
  private Runnable use(ObjectFile file) {
    List<String> keys = file.keys();
    shared.inUse().begin(keys);
    return () -> dispose(shared.inUse().end(keys), false);
  }

  @Override
  public WritableFile create(String path) throws IOException {
    String full = below(path);
    return new ObjectWriter(this, full, shared.metadataFiles().create(full));
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    while (true) {
      ObjectFile file = file(path);
      Runnable done = use(file);
      boolean kept = false;
      try {
        // A deletion between the first look and the use would have taken the objects.
        kept = file.objects().isEmpty() || file(path).keys().equals(file.keys());
        if (kept) {
          return new ObjectReader(
              store, shared.readAhead(), file, done, e -> shared.lost().add(at(path), file, e));
        }
      } finally {
        if (!kept) {
          done.run();
        }
      }
    }
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    ObjectFile file = file(path);
    Optional<byte[]> known =
        file.objects().isEmpty() ? Optional.of(file.inlineBytes()) : shared.writeCache().take(file);
    return known.isPresent() && known.get().length <= limitBytes
        ? known.get()
        : ObjectReader.readAll(this, path, limitBytes);
  }

  @Override
  public Optional<Executor> requestThreads() {
    return store.executor();
  }

  @Override
  public Optional<Prefetch> prefetch(String path, long offset, int sizeBytes) {
    try {
      ObjectFile file =
          store.executor().isEmpty()
              ? ObjectFile.EMPTY
              : shared.metadataFiles().readLeniently(below(path));
      return shared.writeCache().has(file)
          ? Optional.of(Prefetch.NONE)
          : ObjectReader.prefetch(store, shared.readAhead(), file, offset, sizeBytes);
    } catch (IOException leftToTheRead) {
      return Optional.of(Prefetch.NONE);
    }
  }

  @Override
  public boolean exists(String path) throws IOException {
    return shared.metadataFiles().exists(at(path));
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    return file(path).sizeBytes();
  }

  @Override
  public List<Entry> list(String path) throws IOException {
    return list(path, name -> true);
  }

  @Override
  public List<Entry> list(String path, Predicate<String> wanted) throws IOException {
    String full = at(path);
    shared.uploads().awaitIn(full);
    return shared.metadataFiles().list(full, wanted);
  }

  /** As {@link #list}, without a wait for uploads. A file that is being written has no bytes. */
  public List<Entry> listNow(String path) throws IOException {
    return shared.metadataFiles().list(at(path), name -> true);
  }

  @Override
  public void createDirectories(String path) throws IOException {
    shared.metadataFiles().createDirectories(at(path));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    String target = below(to);
    String source = settled(from);
    shared.watches().naming(target, () -> shared.metadataFiles().rename(source, target));
    shared.lost().renamed(source, target);
  }

  @Override
  public void replace(String from, String to) throws IOException {
    String target = settled(to);
    List<String> keys = new ArrayList<>();
    String source = settled(from);
    shared
        .watches()
        .naming(target, () -> shared.metadataFiles().replace(source, target, keys::addAll));
    shared.lost().deleted(target);
    shared.lost().renamed(source, target);
    dispose(shared.inUse().release(keys), true);
  }

  @Override
  public void link(String from, String to) throws IOException {
    String target = below(to);
    String source = settled(from);
    shared.watches().naming(target, () -> shared.metadataFiles().link(source, target));
    shared.lost().linked(source, target);
  }

  @Override
  public OptionalInt linkCount(String path) throws IOException {
    return shared.root().linkCount(shared.metadataFiles().localPath(below(path)));
  }

  @Override
  public void syncFile(String path) throws IOException {
    shared.root().syncFile(shared.metadataFiles().localPath(settled(path)));
  }

  @Override
  public void delete(String path) throws IOException {
    String full = below(path);
    // A failed upload is forgotten even if the local disk fails, or it would block its directory.
    if (!shared.uploads().has(full) && shared.metadataFiles().isDirectory(full)) {
      shared.root().delete(full);
    } else {
      delete(full, false);
    }
  }

  @Override
  public void deleteRecursively(String path) throws IOException {
    String full = below(path);
    if (shared.metadataFiles().exists(full)) {
      delete(full, shared.metadataFiles().isDirectory(full));
    }
  }

  private void delete(String full, boolean tree) throws IOException {
    shared.uploads().giveUp(full);
    shared.lost().deleted(full);
    List<String> keys = new ArrayList<>();
    try {
      if (tree) {
        deleteTree(full, keys);
      } else {
        shared
            .metadataFiles()
            .delete(DiskPath.parent(full), List.of(DiskPath.name(full)), keys::addAll);
      }
    } finally {
      dispose(shared.inUse().release(keys), true);
    }
  }

  private void deleteTree(String full, List<String> keys) throws IOException {
    // A symbolic link goes at once, and is not followed.
    while (!deleteIfEmpty(full)) {
      try {
        shared.metadataFiles().deletePacked(full, keys::addAll);
        List<Entry> entries = shared.root().list(full);
        if (entries.isEmpty()) { // it was packed, or has only links to nothing
          shared.root().deleteRecursively(full);
        }
        List<String> files = new ArrayList<>();
        for (Entry entry : entries) {
          if (entry.directory()) {
            deleteTree(DiskPath.join(full, entry.name()), keys);
          } else {
            files.add(entry.name());
          }
        }
        shared.metadataFiles().delete(full, files, keys::addAll);
      } catch (NoSuchFileException e) {
        // Another thread deletes here too.
      }
    }
  }

  private boolean deleteIfEmpty(String full) throws IOException {
    try {
      shared.root().delete(full);
      return true;
    } catch (NoSuchFileException e) {
      return true;
    } catch (DirectoryNotEmptyException e) {
      return false;
    }
  }

  @Override
  public void syncDirectory(String path) throws IOException {
    shared.uploads().awaitIn(at(path));
    shared.root().syncDirectory(at(path));
  }

  @Override
  public OptionalLong modifiedMillis(String path) throws IOException {
    return shared.root().modifiedMillis(shared.metadataFiles().localPath(at(path)));
  }

  /** A store has no limit; this is small enough to be added to others. */
  @Override
  public long freeBytes() {
    return 1L << 56;
  }

  @Override
  public String describe(String path) {
    return shared.root().describe(at(path));
  }

  @Override
  public String toString() {
    return describe("");
  }
}
