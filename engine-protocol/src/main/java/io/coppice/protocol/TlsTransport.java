package io.coppice.protocol;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/**
 * TLS over a socket that does not block. An {@code SSLSocket} would do, but its writes have no
 * timeout and it cannot be asked whether the peer has gone. The handshake runs within reads and
 * writes.
 */
final class TlsTransport implements Transport {
  private final SocketChannel channel;
  private final SSLEngine engine;
  private final ByteBuffer nothing = ByteBuffer.allocate(0);

  /** All three are ready to be read between calls. */
  private final ByteBuffer received;

  private final ByteBuffer decrypted;
  private final ByteBuffer unsent;
  private boolean ended;

  TlsTransport(SocketChannel channel, SSLEngine engine) throws SSLException {
    this.channel = channel;
    this.engine = engine;
    // Twice the size, because a peer may negotiate larger records.
    int size = 2 * engine.getSession().getPacketBufferSize();
    received = ByteBuffer.allocate(size).flip();
    decrypted = ByteBuffer.allocate(size).flip();
    unsent = ByteBuffer.allocate(size).flip();
    engine.beginHandshake();
  }

  @Override
  public int read(ByteBuffer to) throws IOException {
    while (!decrypted.hasRemaining()) {
      if (!handshake() || !(decrypted.hasRemaining() || unwrap())) {
        return ended ? -1 : 0;
      }
    }
    int size = Math.min(to.remaining(), decrypted.remaining());
    to.put(decrypted.slice(decrypted.position(), size));
    decrypted.position(decrypted.position() + size);
    return size;
  }

  @Override
  public void write(ByteBuffer from) throws IOException {
    while (handshake() && flush() && from.hasRemaining()) {
      wrap(from);
    }
    if (ended && needsInput()) {
      throw new SSLException("the peer closed the connection during the TLS handshake");
    }
  }

  /** Takes the handshake as far as it goes without waiting; true when none is under way. */
  private boolean handshake() throws IOException {
    while (true) {
      boolean flushed = flush();
      switch (engine.getHandshakeStatus()) {
        case NEED_TASK -> engine.getDelegatedTask().run();
        case NEED_WRAP -> {
          if (!flushed) {
            return false;
          }
          wrap(nothing);
        }
        case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
          if (!unwrap()) {
            return false;
          }
        }
        case FINISHED, NOT_HANDSHAKING -> {
          return true;
        }
      }
    }
  }

  private void wrap(ByteBuffer from) throws IOException {
    SSLEngineResult result = engine.wrap(from, unsent.clear());
    unsent.flip();
    if (result.getStatus() != SSLEngineResult.Status.OK && !unsent.hasRemaining()) {
      throw new SSLException("the TLS connection is closed");
    }
  }

  /** Decrypts one record; false when it has not arrived. */
  private boolean unwrap() throws IOException {
    while (!ended) {
      SSLEngineResult.Status status = engine.unwrap(received, decrypted.compact()).getStatus();
      decrypted.flip();
      switch (status) {
        case OK -> {
          return true;
        }
        case CLOSED -> ended = true;
        case BUFFER_OVERFLOW -> throw new SSLException("a TLS record is too large");
        case BUFFER_UNDERFLOW -> {
          int count = channel.read(received.compact());
          received.flip();
          if (count == 0) {
            return false;
          }
          ended = count < 0;
        }
      }
    }
    return false;
  }

  private boolean flush() throws IOException {
    if (unsent.hasRemaining()) {
      channel.write(unsent);
    }
    return !unsent.hasRemaining();
  }

  @Override
  public boolean holdsOutput() {
    return unsent.hasRemaining();
  }

  @Override
  public boolean needsInput() {
    return !holdsOutput() && engine.getHandshakeStatus() == HandshakeStatus.NEED_UNWRAP;
  }

  @Override
  public void shutdownOutput() throws IOException {
    engine.closeOutbound();
    if (flush()) {
      engine.wrap(nothing, unsent.clear());
      channel.write(unsent.flip());
    }
    channel.shutdownOutput();
  }
}
