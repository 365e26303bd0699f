package io.coppice.replicated.exchange;

import io.coppice.base.hash.Hash128;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The files of a part as ClickHouse sends them: of each its name and size, its bytes, its hash.
 * Nothing in it is to be trusted. For one thread.
 */
public interface PartStream extends Closeable {
  /** A file of the part; of a projection, the name is {@code p.proj/file}. */
  record File(String name, long sizeBytes) {}

  /** The size of all files together, if the peer tells it. */
  OptionalLong totalBytes();

  /** Goes to the next file, if there is one. */
  Optional<File> next() throws IOException;

  /** Fills the beginning of the target with exactly so many more bytes of the file. */
  void read(byte[] target, int sizeBytes) throws IOException;

  /** The sender's hash of the file; asked once, when all its bytes are read. */
  Hash128 hash() throws IOException;
}
