package io.coppice.query;

import java.io.InputStream;
import java.util.Optional;

/** What comes with an INSERT: bytes in a format, blocks, or neither. */
record InsertData(Optional<InputStream> stream, Optional<InsertBlocks> blocks) {
  static InsertData of(Optional<InputStream> stream) {
    return new InsertData(stream, Optional.empty());
  }
}
