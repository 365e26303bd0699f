package io.coppice.backup.io;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Takes bytes, which are valid during the call. */
public interface ByteSink {
  /** Takes the remaining bytes of a buffer. */
  void take(ByteBuffer bytes) throws IOException;
}
