package io.coppice.server.tcp;

import io.coppice.server.listen.Port;
import java.time.Duration;
import java.util.List;

/**
 * Where the native protocol is spoken, and its limits.
 *
 * @param ports none for a server without a native port
 * @param mostRequestBytes that a client may send for one statement
 * @param grace how long statements may go on when the server is closed
 */
public record TcpSettings(
    List<Port> ports, int mostConnections, long mostRequestBytes, Duration grace) {
  public TcpSettings {
    ports = List.copyOf(ports);
  }
}
