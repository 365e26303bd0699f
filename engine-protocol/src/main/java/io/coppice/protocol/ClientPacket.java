package io.coppice.protocol;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** What a client can send, in the order of the numbers on the wire. */
public enum ClientPacket {
  HELLO,
  QUERY,
  DATA,
  CANCEL,
  PING,
  TABLES_STATUS_REQUEST,
  KEEP_ALIVE,
  /** The value of a scalar subquery, as a named block. */
  SCALAR;

  /** The number on the wire. */
  public int number() {
    return ordinal();
  }

  /**
   * The packet of a number.
   *
   * @throws EngineException UNKNOWN_PACKET_FROM_CLIENT
   */
  public static ClientPacket of(long number) {
    if (number < 0 || number >= values().length) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_PACKET_FROM_CLIENT,
          "the client sent a packet of type %s, which is not supported; check that the client uses the native protocol on this port",
          Long.toUnsignedString(number));
    }
    return values()[(int) number];
  }
}
