package io.coppice.query.file;

import io.coppice.parts.text.FileCompression;
import io.coppice.parts.text.FileStream;
import io.coppice.rowformat.columnar.ByteRanges;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.OptionalLong;

/** A file, an object or an address that a call names. One thread at a time uses it. */
interface FileEntry {
  /** Its size, and the time of its last change, where they are known. */
  record Facts(OptionalLong sizeBytes, OptionalLong modifiedMillis) {
    static final Facts UNKNOWN = new Facts(OptionalLong.empty(), OptionalLong.empty());

    Facts(long sizeBytes, long modifiedMillis) {
      this(OptionalLong.of(sizeBytes), OptionalLong.of(modifiedMillis));
    }
  }

  /** How messages name it, without secrets. */
  String name();

  /** The value of {@code _path}, with slashes. */
  String path();

  /** The path in which the names of Hive's directories still have their escapes. */
  default String escapedPath() {
    return path();
  }

  /** What is known without a request. Opening it may add to that. */
  Facts facts();

  /** As {@link #facts}, with a request if that is needed. */
  default Facts fetchFacts() {
    return facts();
  }

  /**
   * Its bytes from the start, decompressed; empty if it turns out to be absent, and may be.
   *
   * @param compression a name, or {@code auto}
   */
  Optional<InputStream> openStream(String compression) throws IOException;

  /** Its bytes at any offset; empty as for {@link #openStream}. */
  Optional<ByteRanges> openRanges() throws IOException;

  /** The contents of a compressed stream, which is taken over, also after a failure. */
  static InputStream decompressed(InputStream raw, String compression, String path)
      throws IOException {
    try {
      return FileCompression.of(compression, path).open(raw);
    } catch (IOException | RuntimeException e) {
      raw.close();
      throw e;
    }
  }

  /** A temporary copy of a stream, which is closed. */
  static ByteRanges copied(InputStream in) throws IOException {
    FileStream copy;
    try (in) {
      copy = FileStream.of(new FilterInputStream(in) {});
    }
    return ByteRanges.open(copy.path(), copy);
  }
}
