package io.coppice.base.object;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The objects of one bucket. An object is written once, under a key that is never used again.
 *
 * <p>A request that fails may still be carried out, at any later time. Every failure of the store
 * is an {@code EngineException} with the code S3_ERROR, also a missing object: it says nothing
 * about a part. A wait ends with the thread's {@code Cancellation}. Thread-safe.
 */
public interface ObjectStore extends Closeable {
  /** An object that a listing has found. */
  record Listed(String key, long sizeBytes, long modifiedMillis) {}

  /** A multipart upload that was neither finished nor given up. */
  record Unfinished(String key, String id, long startedMillis) {}

  /** An object being written. Confined to one thread. */
  interface Upload extends Closeable {
    /** Appends what remains of {@code bytes}. */
    void write(ByteBuffer bytes) throws IOException;

    /** Makes the object exist, whole and durably. */
    void finish() throws IOException;

    /** Gives the upload up, unless it is finished. */
    @Override
    void close() throws IOException;
  }

  /** The URL of the bucket, without secrets. Stores with equal addresses have the same objects. */
  String address();

  /** Fills {@code target} from {@code offset}; the range must lie within the object. */
  void read(String key, long offset, ByteBuffer target) throws IOException;

  /** As {@link #read}, but a cache does not check its bytes, because the caller does. */
  default void readUnchecked(String key, long offset, ByteBuffer target) throws IOException {
    read(key, offset, target);
  }

  /** A whole object of unknown size; an error if it is larger than the limit. */
  byte[] readAll(String key, int limitBytes) throws IOException;

  /** Begins an object. The caller closes the result. */
  Upload create(String key) throws IOException;

  /** The size up to which an {@link Upload} is sure to be taken. A larger file needs several. */
  default long maxObjectBytes() {
    return Long.MAX_VALUE;
  }

  /** Whether a listing has an object. Unlike a read, it tells an absent object from a failure. */
  default boolean exists(String key) throws IOException {
    List<String> found = new ArrayList<>();
    list(key, object -> found.add(object.key()));
    return found.contains(key);
  }

  /**
   * Makes a small request, and throws if the store does not answer or refuses this client.
   *
   * @param unusedKey of an object that may be written and deleted again
   */
  default void probe(String unusedKey) throws IOException {
    try {
      readAll(unusedKey, 0);
    } catch (EngineException e) {
      if (!MissingObject.caused(e)) {
        throw e;
      }
    }
  }

  /** Writes a whole object. */
  default void write(String key, byte[] bytes) throws IOException {
    try (Upload upload = create(key)) {
      upload.write(ByteBuffer.wrap(bytes));
      upload.finish();
    }
  }

  /** Copies an object, inside the store if it can do that. */
  void copy(String from, String to, long sizeBytes) throws IOException;

  /**
   * Copies an object of this or another bucket, if the server can do that by itself.
   *
   * @return false if the bytes have to be read and written instead
   */
  default boolean copyFrom(ObjectRef source, String to) throws IOException {
    boolean own = source.address().equals(address());
    if (own) {
      copy(source.key(), to, source.sizeBytes());
    }
    return own;
  }

  /** Deletes objects; fine if some are absent. */
  void delete(Collection<String> keys) throws IOException;

  /**
   * Threads on which requests may run side by side; each task starts at once. Empty for a store
   * that must be called by its user's thread, as in a simulation.
   */
  default Optional<Executor> executor() {
    return Optional.empty();
  }

  /** How many bytes from an offset on, up to a number, {@link #read} has without a request. */
  default long cachedBytes(String key, long offset, long mostBytes) {
    return 0;
  }

  /** Drops the local copies of objects that will not be read here again. */
  default void forget(Collection<String> keys) {}

  /** Why the last request has failed, if the store has not answered one since. */
  default Optional<String> trouble() {
    return Optional.empty();
  }

  /**
   * From now on requests wait only seconds for a store that is away, so that a shutdown can end.
   */
  default void stopRetrying() {}

  /** The unfinished uploads whose keys start with {@code prefix}. */
  default List<Unfinished> unfinished(String prefix) throws IOException {
    return List.of();
  }

  /** Removes one of {@link #unfinished}; fine if it is gone. */
  default void abort(Unfinished upload) throws IOException {}

  /** Passes each object whose key starts with {@code prefix}. */
  void list(String prefix, Consumer<Listed> each) throws IOException;

  /** The counts of its own requests so far, by the names of ClickHouse's events. */
  @Internal
  default Map<String, Long> events() {
    return Map.of();
  }
}
