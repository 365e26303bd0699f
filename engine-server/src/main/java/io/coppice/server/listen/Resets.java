package io.coppice.server.listen;

import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.EndPoint;

/**
 * Ends connections by a TCP reset. HTTP/1.0 would take an orderly close for the end of an answer.
 * Stateless.
 */
public final class Resets {
  private Resets() {}

  /** Sets whether closing resets a connection. That also holds if the process is killed. */
  public static void arm(EndPoint end, boolean armed) throws IOException {
    if (belowTls(end).getTransport() instanceof SocketChannel socket) {
      try {
        socket.setOption(StandardSocketOptions.SO_LINGER, armed ? 0 : -1);
      } catch (ClosedChannelException e) {
        // The client has hung up.
      }
    }
  }

  /** Closes an armed connection before Jetty or TLS can announce an orderly end. */
  public static void closeIfArmed(EndPoint end) throws IOException {
    if (belowTls(end).getTransport() instanceof SocketChannel socket) {
      try {
        if (socket.getOption(StandardSocketOptions.SO_LINGER) == 0) {
          belowTls(end).close();
        }
      } catch (ClosedChannelException e) {
        // The client has hung up.
      }
    }
  }

  private static EndPoint belowTls(EndPoint end) {
    return end instanceof EndPoint.Wrapper wrapper ? belowTls(wrapper.unwrap()) : end;
  }
}
