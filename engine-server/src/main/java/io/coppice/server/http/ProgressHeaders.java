package io.coppice.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Supplier;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.Blocker;

/**
 * {@code X-ClickHouse-Progress} while a statement runs, which keeps proxies from hanging up.
 * Thread-safe.
 *
 * <p>Jetty sends the head of an answer in one piece. So status 200 and these lines go to the
 * connection past it, and last the name of a header whose value Jetty's own status line becomes.
 */
final class ProgressHeaders {
  private final EndPoint connection;
  private final long intervalNanos;

  @GuardedBy("this")
  private long lastNanos;

  @GuardedBy("this")
  private boolean begun;

  @GuardedBy("this")
  private boolean ended;

  ProgressHeaders(EndPoint connection, Duration interval) {
    this.connection = connection;
    this.intervalNanos = interval.toNanos();
  }

  /** Sends a line if one is due; NETWORK_ERROR when the client is gone. */
  synchronized void tell(long elapsedNanos, Supplier<String> json) {
    if (!ended && elapsedNanos - lastNanos >= intervalNanos) {
      lastNanos = elapsedNanos;
      send((begun ? "" : "HTTP/1.1 200 OK\r\n") + "X-ClickHouse-Progress: " + json.get() + "\r\n");
      begun = true;
    }
  }

  /** Leaves the connection to Jetty; whether the client has been told status 200. */
  synchronized boolean end() {
    boolean open = begun && !ended;
    ended = true;
    if (open) {
      send("X-Coppice-Status: ");
    }
    return begun;
  }

  private void send(String text) {
    try (Blocker.Callback sent = Blocker.callback()) {
      connection.write(sent, StandardCharsets.US_ASCII.encode(text));
      sent.block();
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR,
          "can't send progress to the client, which may have closed its HTTP connection: " + e,
          e);
    }
  }
}
