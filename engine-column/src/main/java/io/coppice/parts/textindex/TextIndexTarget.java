package io.coppice.parts.textindex;

import io.coppice.parts.table.TextIndexLayout;
import java.io.Closeable;
import java.io.IOException;

/** The open files of a text index that is being written. The owner closes it. */
public interface TextIndexTarget extends TextIndexWriter.Output, Closeable {
  TextIndexLayout layout();

  /** Ends the dictionary and the posting lists, and writes the header and the marks. */
  void finish(byte[] header) throws IOException;
}
