package io.coppice.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Finds out whether a client has hung up, after its request was read to the end. Thread-safe.
 *
 * <p>Jetty does not read while it answers, so this does. What it gets instead of the end is of a
 * request that was sent ahead: then the connection is closed behind this answer, and the client
 * sends that one again (RFC 9112, 9.3.2).
 */
final class HangUp {
  private static final long INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

  private final Request request;
  private final EndPoint connection;
  private final ByteBuffer ahead = BufferUtil.allocate(1024);

  @GuardedBy("this")
  private long lastNanos;

  HangUp(Request request) {
    this.request = request;
    this.connection = request.getConnectionMetaData().getConnection().getEndPoint();
  }

  /** Looks, if a look is due. Never waits. */
  synchronized boolean seen(long elapsedNanos) {
    if (elapsedNanos - lastNanos < INTERVAL_NANOS) {
      return false;
    }
    lastNanos = elapsedNanos;
    try {
      BufferUtil.clear(ahead);
      int count = connection.fill(ahead);
      if (count > 0) {
        Request.addCompletionListener(request, failure -> connection.close());
      }
      return count < 0;
    } catch (IOException e) {
      return true;
    }
  }
}
