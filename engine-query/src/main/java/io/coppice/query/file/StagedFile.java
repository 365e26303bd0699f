package io.coppice.query.file;

import io.coppice.parts.text.FormatSettings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A file that an INSERT writes. Its bytes go into a temporary file first, which closing deletes.
 * Confined to one thread.
 */
interface StagedFile extends Closeable {
  /** The temporary file. */
  Path content();

  /** Whether the bytes will follow those of a file that exists. */
  boolean appends();

  /** The settings that keep the form of the file to which the bytes are appended. */
  default Optional<FormatSettings> form() throws IOException {
    return Optional.empty();
  }

  /** Whether a file that exists is replaced, which {@link #takeBack} cannot undo. */
  boolean replaces();

  /** Gives the bytes their place. After a failure the file is as it was. */
  void publish() throws IOException;

  /** Undoes {@link #publish}. */
  void takeBack() throws IOException;
}
