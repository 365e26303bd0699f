package io.coppice.base.object;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The objects of a bucket that other programs write too, so that any may be replaced. A failure of
 * the store is an {@code EngineException} with the code S3_ERROR. A wait ends with the thread's
 * {@code Cancellation}. Thread-safe.
 */
public interface BucketFiles extends Closeable {
  /** One version of an object. */
  record Entry(String key, long sizeBytes, long modifiedMillis, String tag) {}

  /** The name of the bucket. */
  String name();

  /** How messages name an object. */
  String describe(String key);

  Optional<Entry> find(String key);

  /** Passes each object whose key starts with a prefix. */
  void list(String prefix, Consumer<Entry> each);

  /**
   * As {@link #list}, but for the keys with a slash after the prefix it may pass just their
   * folders.
   */
  default void listShallow(String prefix, Consumer<Entry> each, Consumer<String> folders) {
    list(prefix, each);
  }

  /** As {@link #list}, but it may stop after one request. Returns whether it has passed all. */
  default boolean listStart(String prefix, Consumer<Entry> each) {
    list(prefix, each);
    return true;
  }

  /** Fills a buffer from an offset on. Fails if the object has been replaced. */
  void read(Entry object, long offset, ByteBuffer target);

  /**
   * Writes an object, which appears whole or not at all.
   *
   * @throws java.nio.file.FileAlreadyExistsException if it exists, and is not to be replaced
   */
  void write(String key, Path content, boolean replace) throws IOException;

  void delete(String key);
}
