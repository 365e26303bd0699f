package io.coppice.server.http;

import io.coppice.server.listen.Port;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Who may ask, where, and how much.
 *
 * @param users by name; they have all rights, and stand beside the users of the engine
 * @param mostRequestBytes of a body, once it is decompressed
 * @param idle how long a connection is kept between requests
 * @param grace how long statements may go on when the server is closed
 * @param corsHeaders added to the answers to requests that have an Origin
 */
public record HttpSettings(
    List<Port> ports,
    Map<String, User> users,
    int mostConnections,
    int mostQueries,
    long mostRequestBytes,
    Duration idle,
    Duration grace,
    Map<String, String> corsHeaders) {
  public HttpSettings {
    ports = List.copyOf(ports);
    users = Map.copyOf(users);
    corsHeaders = Map.copyOf(corsHeaders);
  }

  /** Settings under which pages of other origins may not read answers. */
  public HttpSettings(
      List<Port> ports,
      Map<String, User> users,
      int mostConnections,
      int mostQueries,
      long mostRequestBytes,
      Duration idle,
      Duration grace) {
    this(ports, users, mostConnections, mostQueries, mostRequestBytes, idle, grace, Map.of());
  }
}
