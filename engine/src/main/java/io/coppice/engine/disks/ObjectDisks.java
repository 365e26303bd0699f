package io.coppice.engine.disks;

import io.coppice.backup.store.S3Provider;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.CachedStore;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectStore;
import io.coppice.engine.storage.DiskConfig;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Builds the S3 and cache disks of a configuration, and owns their clients. */
final class ObjectDisks implements Closeable {
  private static final String ID_FILE = "coppice_disk_id.txt";

  private final Disk data;
  private final boolean readOnly;

  /** In the order in which they are closed: a cache before the store below it. */
  private final List<ObjectStore> stores = new ArrayList<>();

  ObjectDisks(Disk data, boolean readOnly) {
    this.data = data;
    this.readOnly = readOnly;
  }

  ObjectDisk open(DiskConfig.S3 config) throws IOException {
    S3Provider provider = S3Provider.load("disk " + config.name());
    S3Retries standard = S3Retries.OF_DISKS;
    ObjectStore store =
        provider.objects(
            config.endpoint(),
            new S3Retries(
                config.retries().orElse(standard.count()),
                standard.backoff(),
                standard.idleTimeout()));
    stores.add(0, store);
    Disk metadata =
        config
            .metadataPath()
            .map(path -> LocalDisk.fencedLike(new LocalDisk(path), data))
            .orElseGet(() -> data.underlying().within("disks/" + config.name()));
    String id = id(metadata);
    Optional<Path> local =
        config
            .metadataPath()
            .or(
                () ->
                    data.underlying() instanceof LocalDisk home
                        ? Optional.of(home.root().resolve("disks").resolve(config.name()))
                        : Optional.empty());
    Optional<String> copy =
        local.isPresent() && !readOnly && !id.isEmpty()
            ? CopiedMetadata.placeOfCopy(local.get(), ID_FILE)
            : Optional.empty();
    return new ObjectDisk(
        metadata,
        store,
        provider.keyPrefix(config.endpoint()),
        new SecureRandom(),
        id + copy.orElse(""),
        copy.isPresent());
  }

  /**
   * The id lies with the names of the objects. If those are lost or not mounted, so is the id, and
   * no object counts as the disk's own orphan.
   */
  private String id(Disk metadata) {
    try {
      if (!metadata.exists(ID_FILE) && !readOnly) {
        if (metadata instanceof LocalDisk local) {
          Disks.createDurably(local.root());
        }
        metadata.createDirectories("");
        if (data.exists("disks")) {
          data.syncDirectory("disks"); // the default place
          data.syncDirectory("");
        }
        AtomicFile.write(
            metadata, ID_FILE, (UUID.randomUUID() + "\n").getBytes(StandardCharsets.UTF_8));
      }
      return new String(metadata.readAll(ID_FILE, 100), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      System.getLogger(Disks.class.getName())
          .log(
              readOnly ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
              "an S3 disk has no id: {0}",
              IoFailures.describe(e));
      return "";
    }
  }

  /** A read-only engine reads past the cache, whose directory may be a writer's. */
  ObjectDisk open(DiskConfig.Cache config, ObjectDisk below) throws IOException {
    if (readOnly) {
      return below;
    }
    CachedStore cache = new CachedStore(below.store(), config.directory(), config.maxSizeBytes());
    stores.add(0, cache);
    return below.through(cache);
  }

  /**
   * Checks the keys of an open disk's new configuration, and returns the step that applies them.
   */
  static Runnable prepareKeys(ObjectDisk open, DiskConfig.S3 next) {
    return S3Provider.load("disk " + next.name()).prepareKeys(open.store(), next.endpoint());
  }

  /** Becomes the owner of another's clients. */
  void takeOver(ObjectDisks other) {
    stores.addAll(0, other.stores);
    other.stores.clear();
  }

  @Override
  public void close() throws IOException {
    Closing.all(stores);
  }
}
