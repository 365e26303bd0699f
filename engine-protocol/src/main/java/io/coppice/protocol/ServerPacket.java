package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** What a server can send, in the order of the numbers on the wire. */
public enum ServerPacket {
  HELLO,
  DATA,
  EXCEPTION,
  PROGRESS,
  PONG,
  END_OF_STREAM,
  PROFILE_INFO,
  TOTALS,
  EXTREMES,
  TABLES_STATUS_RESPONSE,
  LOG,
  TABLE_COLUMNS,
  PART_UUIDS,
  READ_TASK_REQUEST,
  PROFILE_EVENTS,
  READ_RANGES_ANNOUNCEMENT,
  READ_RANGES_REQUEST,
  TIMEZONE_UPDATE;

  /** The number on the wire. */
  public int number() {
    return ordinal();
  }

  /** A packet that begins with this number; the caller appends the rest. */
  public ByteWriter begin() {
    return new ByteWriter().varUInt(number());
  }

  static ServerPacket of(long number) {
    if (number < 0 || number >= values().length) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_PACKET_FROM_SERVER,
          "the server sent the unknown packet %s; check that this is its native port",
          Long.toUnsignedString(number));
    }
    return values()[(int) number];
  }
}
