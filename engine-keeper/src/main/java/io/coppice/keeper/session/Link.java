package io.coppice.keeper.session;

import io.coppice.keeper.wire.PacketWriter;

/** The transport of one client's connection. No method calls back into the connection. */
public interface Link {
  /** Sends a packet, to which the link adds the length. It does not keep the writer. */
  void send(PacketWriter packet);

  /** Whether so much output is waiting that no more requests should be read. */
  boolean isCongested();

  /** Says that {@link Connection#isReady} may have become true. */
  void resume();

  /** Closes after what was sent. */
  void close();
}
