package io.coppice.backup.store;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectRef;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A directory, or a prefix in an object store. A file is written once and never replaced.
 * Thread-safe; its owner closes it.
 */
public interface FileStore extends FileSource {
  /** A file that is being written. Closing it before {@link #finish} discards it. */
  interface Output extends Closeable {
    /** Appends the remaining bytes of a buffer. */
    void write(ByteBuffer bytes) throws IOException;

    /**
     * Makes the content durable.
     *
     * @throws java.nio.file.FileAlreadyExistsException if another writer has created the file
     */
    void finish() throws IOException;
  }

  /**
   * Begins a file.
   *
   * @param sizeBytes its expected size, which need not be exact
   * @throws java.nio.file.FileAlreadyExistsException here or at the end, if it exists
   */
  Output create(String name, long sizeBytes) throws IOException;

  /** As {@link #create}, for a file that appears whole or not at all, also after a crash. */
  Output createAtomically(String name, long sizeBytes) throws IOException;

  /**
   * As {@link #createAtomically(String, long)}, where several writers may try one name.
   *
   * @param temporary a name that only this writer uses, for a store that needs one
   */
  default Output createAtomically(String name, String temporary, long sizeBytes)
      throws IOException {
    return createAtomically(name, sizeBytes);
  }

  /**
   * Creates a small file that at most one of several writers gets.
   *
   * @throws java.nio.file.FileAlreadyExistsException if another writer has it, or is taking it
   */
  default void createLock(String name, byte[] content) throws IOException {
    try (Output out = create(name, content.length)) {
      out.write(ByteBuffer.wrap(content));
      out.finish();
    }
  }

  /**
   * Creates a file by a copy inside an object store.
   *
   * @return false, and there is no file, if its bytes have to be written instead
   */
  default boolean copyFrom(ObjectRef source, String name) throws IOException {
    return false;
  }

  /** Makes the names of the files that were created so far durable. */
  void syncNames() throws IOException;

  /** Removes the directory if this store has made it, and it is empty. */
  default void deleteIfEmpty() throws IOException {}

  /** Removes a directory below this one if it is empty. */
  default void deleteEmptyDirectory(String name) throws IOException {}

  /** Deletes a file if it exists. */
  void delete(String name) throws IOException;

  /** Whether there is nothing but, at most, one file. */
  boolean isEmptyExcept(String name) throws IOException;

  /** Deletes everything but one file. */
  void deleteAllExcept(String name) throws IOException;

  /**
   * As {@link #deleteAllExcept(String)}, but keeps the files of other writers.
   *
   * @param own tests the first name of a file's path
   */
  default void deleteAllExcept(String name, Predicate<String> own) throws IOException {
    deleteAllExcept(name);
  }

  /**
   * Deletes files at any depth. The next {@link #syncNames} also covers the files that stay. A
   * store that cannot list its files deletes none.
   *
   * @param unwanted tests a file's path
   */
  default void deleteFiles(Predicate<String> unwanted) throws IOException {}

  /** Passes the path of each file at any depth. */
  default void forEachFile(Consumer<String> action) throws IOException {
    throw new EngineException(ErrorCode.NOT_IMPLEMENTED, describe("") + " cannot be listed");
  }
}
