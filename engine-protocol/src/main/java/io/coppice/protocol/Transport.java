package io.coppice.protocol;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** The bytes of a socket, plain or encrypted. No method waits. */
interface Transport {
  /** Reads what has arrived; 0 if nothing has, -1 at the end. */
  int read(ByteBuffer to) throws IOException;

  /** Takes as many bytes as it can. */
  void write(ByteBuffer from) throws IOException;

  /** Whether bytes that were taken still wait for room in the socket. */
  boolean holdsOutput();

  /** Whether a write that took nothing waits for the peer's bytes, as in a handshake. */
  boolean needsInput();

  /** Tells the peer that nothing more will be written. */
  void shutdownOutput() throws IOException;

  /** The bytes as they are. */
  static Transport plain(SocketChannel channel) {
    return new Transport() {
      @Override
      public int read(ByteBuffer to) throws IOException {
        return channel.read(to);
      }

      @Override
      public void write(ByteBuffer from) throws IOException {
        channel.write(from);
      }

      @Override
      public boolean holdsOutput() {
        return false;
      }

      @Override
      public boolean needsInput() {
        return false;
      }

      @Override
      public void shutdownOutput() throws IOException {
        channel.shutdownOutput();
      }
    };
  }
}
