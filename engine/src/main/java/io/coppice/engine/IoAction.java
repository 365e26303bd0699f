package io.coppice.engine;

import java.io.IOException;

/** Work that may fail on the disk. */
interface IoAction {
  void run() throws IOException;
}
