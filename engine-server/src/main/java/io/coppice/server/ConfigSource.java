package io.coppice.server;

import java.io.IOException;

/** Where a running server reads its configuration again, such as a file. */
public interface ConfigSource {
  /** The whole configuration of this moment. */
  ServerConfig read() throws IOException;
}
