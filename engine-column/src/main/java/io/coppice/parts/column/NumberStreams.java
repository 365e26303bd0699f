package io.coppice.parts.column;

import io.coppice.base.check.Internal;
import io.coppice.parts.stream.Source;
import java.io.IOException;

/** Reads the streams of a column of plain numbers into a form of its own. */
@Internal
public interface NumberStreams {
  /** Reads a byte for each of so many rows, which is not 0 where the row is NULL. */
  void nulls(Source source, int rows) throws IOException;

  /** Reads so many values, each as wide as its type. */
  void values(Source source, int rows) throws IOException;
}
