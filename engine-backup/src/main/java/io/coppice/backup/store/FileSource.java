package io.coppice.backup.store;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.OptionalLong;

/** Files that can be read by name, without listing. Thread-safe; its owner closes it. */
public interface FileSource extends Closeable {
  /** How messages name a file; the empty name stands for the whole. */
  String describe(String name);

  /** The size of a file; empty if it does not exist. */
  OptionalLong size(String name) throws IOException;

  /**
   * Opens a file. The caller closes the result.
   *
   * @throws java.nio.file.NoSuchFileException if it does not exist
   */
  ReadableByteChannel open(String name) throws IOException;

  /** How many files are best transferred at a time. */
  int parallelism();
}
