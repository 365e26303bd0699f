package io.coppice.server.exchange;

import io.coppice.base.check.Check;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * How parts are served and fetched. Each {@code with} method gives a changed copy.
 *
 * @param address to listen on; port 0 for any that is free
 * @param credentials {@code interserver_http_credentials} as {@code user:password}: asked of who
 *     fetches, and shown to who serves
 * @param tls the own key and who is trusted; with it the port speaks HTTPS
 * @param sendBytesPerSecond {@code max_replicated_sends_network_bandwidth_for_server}, 0 for any
 * @param fetchBytesPerSecond the same for fetches
 */
public record ExchangeSettings(
    InetSocketAddress address,
    Optional<String> credentials,
    Optional<SSLContext> tls,
    long sendBytesPerSecond,
    long fetchBytesPerSecond) {
  public ExchangeSettings {
    Check.argument(
        sendBytesPerSecond >= 0 && fetchBytesPerSecond >= 0,
        "%d and %d bytes a second",
        sendBytesPerSecond,
        fetchBytesPerSecond);
  }

  /** Plain HTTP for anybody, as fast as it goes. */
  public static ExchangeSettings at(String host, int port) {
    return new ExchangeSettings(
        new InetSocketAddress(host, port), Optional.empty(), Optional.empty(), 0, 0);
  }

  /** What all replicas know each other by. */
  public ExchangeSettings withCredentials(String user, String password) {
    return new ExchangeSettings(
        address, Optional.of(user + ":" + password), tls, sendBytesPerSecond, fetchBytesPerSecond);
  }

  /** HTTPS. */
  public ExchangeSettings withTls(SSLContext context) {
    return new ExchangeSettings(
        address, credentials, Optional.of(context), sendBytesPerSecond, fetchBytesPerSecond);
  }

  /** Bytes a second of all transfers together. */
  public ExchangeSettings withBandwidth(long send, long fetch) {
    return new ExchangeSettings(address, credentials, tls, send, fetch);
  }

  /** The value of the header Authorization. */
  Optional<String> authorization() {
    return credentials.map(
        text ->
            "Basic " + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public String toString() {
    return "interserver port " + address;
  }
}
