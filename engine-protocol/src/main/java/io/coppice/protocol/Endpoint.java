package io.coppice.protocol;

import io.coppice.base.check.Check;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * A server's native port, and who connects to it.
 *
 * @param database the current one of the connection; empty for the server's default
 * @param tls with it the connection is encrypted, and the certificate must name the host
 */
public record Endpoint(
    String host,
    int port,
    String database,
    String user,
    String password,
    Optional<SSLContext> tls) {
  public Endpoint {
    Check.argument(0 <= port && port <= 65_535, "port %d", port);
  }

  /** The user {@code default} without a password, unencrypted. */
  public static Endpoint of(String host, int port) {
    return new Endpoint(host, port, "", "default", "", Optional.empty());
  }

  /** Host and port, without the credentials. */
  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
