package io.coppice.server.exchange;

import io.coppice.base.check.Check;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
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
 * @param otherCredentials accepted too, and shown to a server that refuses {@code credentials}; an
 *     empty text stands for none
 */
public record ExchangeSettings(
    InetSocketAddress address,
    Optional<String> credentials,
    Optional<SSLContext> tls,
    long sendBytesPerSecond,
    long fetchBytesPerSecond,
    List<String> otherCredentials) {
  public ExchangeSettings {
    Check.argument(
        sendBytesPerSecond >= 0 && fetchBytesPerSecond >= 0,
        "the bandwidth limits for sending and fetching parts are %s and %s bytes a"
            + " second, expected 0 or more",
        sendBytesPerSecond,
        fetchBytesPerSecond);
    otherCredentials = List.copyOf(otherCredentials);
  }

  /** Settings without other credentials. */
  public ExchangeSettings(
      InetSocketAddress address,
      Optional<String> credentials,
      Optional<SSLContext> tls,
      long sendBytesPerSecond,
      long fetchBytesPerSecond) {
    this(address, credentials, tls, sendBytesPerSecond, fetchBytesPerSecond, List.of());
  }

  /** Plain HTTP for anybody, as fast as it goes. */
  public static ExchangeSettings at(String host, int port) {
    return new ExchangeSettings(
        new InetSocketAddress(host, port), Optional.empty(), Optional.empty(), 0, 0);
  }

  /** What all replicas know each other by. */
  public ExchangeSettings withCredentials(String user, String password) {
    return new ExchangeSettings(
        address,
        Optional.of(user + ":" + password),
        tls,
        sendBytesPerSecond,
        fetchBytesPerSecond,
        otherCredentials);
  }

  /** HTTPS. */
  public ExchangeSettings withTls(SSLContext context) {
    return new ExchangeSettings(
        address,
        credentials,
        Optional.of(context),
        sendBytesPerSecond,
        fetchBytesPerSecond,
        otherCredentials);
  }

  /** Bytes a second of all transfers together. */
  public ExchangeSettings withBandwidth(long send, long fetch) {
    return new ExchangeSettings(address, credentials, tls, send, fetch, otherCredentials);
  }

  /** The values of the header Authorization, in the order to try them; an empty one for none. */
  List<String> authorizations() {
    return Stream.concat(Stream.of(credentials.orElse("")), otherCredentials.stream())
        .map(text -> text.getBytes(StandardCharsets.UTF_8))
        .map(bytes -> bytes.length == 0 ? "" : "Basic " + Base64.getEncoder().encodeToString(bytes))
        .toList();
  }

  /** Whether who shows this header may fetch. */
  boolean admits(String authorization) {
    byte[] shown = authorization.getBytes(StandardCharsets.UTF_8);
    return credentials.isEmpty()
        || authorizations().stream()
            .anyMatch(one -> MessageDigest.isEqual(shown, one.getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public String toString() {
    return "interserver port " + address;
  }
}
