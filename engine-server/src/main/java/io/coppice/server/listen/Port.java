package io.coppice.server.listen;

import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * Where connections are taken.
 *
 * @param number 0 for any that is free
 * @param tls with it, connections are encrypted
 */
public record Port(String host, int number, Optional<SSLContext> tls) {
  @Override
  public String toString() {
    return host + ":" + number;
  }
}
