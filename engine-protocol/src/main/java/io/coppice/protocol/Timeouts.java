package io.coppice.protocol;

import java.time.Duration;

/**
 * How long a connection waits for its peer.
 *
 * @param connect for the connection to be accepted
 * @param send for the peer to take the next byte
 * @param receive for the peer's next byte
 * @param handshake for the server's answer to the login
 */
public record Timeouts(Duration connect, Duration send, Duration receive, Duration handshake) {
  /** With as much time for the login as for the connection. */
  public Timeouts(Duration connect, Duration send, Duration receive) {
    this(connect, send, receive, connect);
  }

  /** ClickHouse's defaults: 10 seconds to connect, 300 for the rest. */
  public static final Timeouts DEFAULT =
      new Timeouts(Duration.ofSeconds(10), Duration.ofSeconds(300), Duration.ofSeconds(300));

  /** The same time for everything. */
  public static Timeouts of(Duration all) {
    return new Timeouts(all, all, all);
  }
}
