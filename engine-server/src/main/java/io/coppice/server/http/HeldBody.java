package io.coppice.server.http;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.server.listen.Resets;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Blocker;

/**
 * The body of an answer, whose beginning is held back: until it is sent, an error can still have
 * its status, and headers can tell what was done. Flushing and closing send nothing. For one
 * thread.
 */
final class HeldBody extends OutputStream {
  private static final int HELD_BYTES = 1 << 20;

  private final Response response;
  private final boolean whole;
  private final Runnable beforeSending;
  private final ByteWriter held = new ByteWriter();
  private FileChannel spool;
  private boolean broken;
  private boolean dropping;

  /** With {@code whole}, all is held back, beyond a megabyte in a file. */
  HeldBody(Response response, boolean whole, Runnable beforeSending) {
    this.response = response;
    this.whole = whole;
    this.beforeSending = beforeSending;
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int count) throws IOException {
    if (dropping) {
      return;
    }
    held.bytes(bytes, from, count);
    if (held.size() < HELD_BYTES) {
      return;
    }
    if (whole) {
      if (spool == null) {
        spool =
            FileChannel.open(
                Files.createTempFile("coppice-answer", null),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
      }
      held.writeTo(Channels.newOutputStream(spool));
    } else {
      send(held.toByteBuffer());
    }
    held.clear();
  }

  /** Whether bytes may be sent before the end. */
  boolean streams() {
    return !whole;
  }

  /** Sends the bytes that are held. */
  void sendHeld() throws IOException {
    if (held.size() > 0) {
      send(held.toByteBuffer());
      held.clear();
    }
  }

  /**
   * Ends the last chunk of an answer that is about to be cut. Jetty would do so only with the next
   * one. Python's urllib3 drops a chunk without an end, and clickhouse-connect then takes the rows
   * before the lost error for the whole result.
   */
  void endChunk() throws IOException {
    if (hasChunks()) {
      ConnectionMetaData peer = response.getRequest().getConnectionMetaData();
      try (Blocker.Callback sent = Blocker.callback()) {
        peer.getConnection().getEndPoint().write(sent, ByteBuffer.wrap(new byte[] {'\r', '\n'}));
        sent.block();
      }
    }
  }

  private EndPoint endPoint() {
    return response.getRequest().getConnectionMetaData().getConnection().getEndPoint();
  }

  private boolean hasChunks() {
    return response.getRequest().getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_1_1;
  }

  /** Whether more can follow the bytes that were sent. If not, all further bytes are dropped. */
  boolean continues() {
    dropping = broken || !response.isCommitted();
    return !dropping;
  }

  private void send(ByteBuffer bytes) throws IOException {
    if (!response.isCommitted()) {
      RowStream.tag(response);
      beforeSending.run();
      if (hasChunks()) {
        // For "Connection: close" Jetty would use none, and a cut would look like the end.
        response.getHeaders().put(HttpHeader.TRANSFER_ENCODING, "chunked");
      } else {
        Resets.arm(endPoint(), true);
      }
    }
    try {
      Content.Sink.write(response, false, bytes);
    } catch (IOException e) {
      broken = true;
      // Jetty throws the same object again when a writer closes, and it cannot suppress itself.
      throw new IOException("can't send the answer to the client: " + e, e);
    }
  }

  /**
   * Sends what is left but for the last bytes, with which the caller says that the answer is whole.
   */
  ByteBuffer finish() throws IOException {
    if (spool != null) {
      if (!hasChunks() && !response.isCommitted()) {
        response.getHeaders().put(HttpHeader.CONTENT_LENGTH, spool.size() + held.size());
      }
      spool.position(0);
      for (ByteBuffer piece = ByteBuffer.allocate(HELD_BYTES);
          spool.read(piece) > 0;
          piece.clear()) {
        send(piece.flip());
      }
    }
    if (!response.isCommitted()) {
      beforeSending.run();
    } else if (!hasChunks()) {
      // With a length, the client would not wait for the caller's last step.
      if (spool == null) {
        sendHeld();
      }
      Resets.arm(endPoint(), false);
    }
    return held.toByteBuffer();
  }

  /** Deletes the file, if there is one, and cuts an unfinished answer over HTTP/1.0. */
  void release() throws IOException {
    if (spool != null) {
      spool.close();
    }
    if (!hasChunks()) {
      Resets.closeIfArmed(endPoint());
    }
  }
}
