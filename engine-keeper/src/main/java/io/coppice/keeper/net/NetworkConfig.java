package io.coppice.keeper.net;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * The ports of a member.
 *
 * @param peers the peer ports of all members, not resolved; empty for a keeper that runs alone
 * @param peerTls present if the members talk over TLS
 * @param bufferBytes the most that all client connections together may buffer
 * @param clientCertificates whether the secure port admits only clients with a trusted certificate
 */
public record NetworkConfig(
    Optional<InetSocketAddress> plain,
    Optional<InetSocketAddress> secure,
    Optional<InetSocketAddress> metrics,
    Optional<SSLContext> clientTls,
    Map<Integer, InetSocketAddress> peers,
    String secret,
    Optional<SSLContext> peerTls,
    int mostConnections,
    int requestBytes,
    long bufferBytes,
    boolean clientCertificates) {

  private static final Pattern ADDRESS =
      Pattern.compile("(?:([\\w.-]+)|\\[([\\w:.%]+)]):(\\d{1,5})");

  /** Ports that ask for no client certificate. */
  public NetworkConfig(
      Optional<InetSocketAddress> plain,
      Optional<InetSocketAddress> secure,
      Optional<InetSocketAddress> metrics,
      Optional<SSLContext> clientTls,
      Map<Integer, InetSocketAddress> peers,
      String secret,
      Optional<SSLContext> peerTls,
      int mostConnections,
      int requestBytes,
      long bufferBytes) {
    this(
        plain,
        secure,
        metrics,
        clientTls,
        peers,
        secret,
        peerTls,
        mostConnections,
        requestBytes,
        bufferBytes,
        false);
  }

  /** Reads {@code host:port} without resolving it; empty if the text is not that. */
  public static Optional<InetSocketAddress> address(String text) {
    Matcher parts = ADDRESS.matcher(text);
    int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
    return port < 1 || port > 65_535
        ? Optional.empty()
        : Optional.of(
            InetSocketAddress.createUnresolved(
                Objects.requireNonNullElse(parts.group(1), parts.group(2)), port));
  }

  static InetSocketAddress resolve(InetSocketAddress address) {
    return new InetSocketAddress(address.getHostString(), address.getPort());
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return "ports " + plain + " and " + secure + ", peers " + peers;
  }
}
