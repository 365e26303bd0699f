package io.coppice.keeper.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Writes what {@link PacketReader} reads, into an array that grows. Confined to one thread. */
public final class PacketWriter {
  private ByteBuffer bytes = ByteBuffer.allocate(128);

  private ByteBuffer room(int sizeBytes) {
    if (bytes.remaining() < sizeBytes) {
      int capacity = Math.max(bytes.capacity() * 2, bytes.position() + sizeBytes + 128);
      bytes = ByteBuffer.allocate(capacity).put(bytes.flip());
    }
    return bytes;
  }

  public PacketWriter int8(int value) {
    room(1).put((byte) value);
    return this;
  }

  public PacketWriter bool(boolean value) {
    return int8(value ? 1 : 0);
  }

  public PacketWriter int32(int value) {
    room(4).putInt(value);
    return this;
  }

  public PacketWriter int64(long value) {
    room(8).putLong(value);
    return this;
  }

  /** Bytes with their length before them; null has the length -1. */
  public PacketWriter buffer(byte[] value) {
    return value == null ? int32(-1) : int32(value.length).raw(value);
  }

  public PacketWriter string(String value) {
    return buffer(value.getBytes(UTF_8));
  }

  /** Bytes without their length. */
  public PacketWriter raw(byte[] value) {
    room(value.length).put(value);
    return this;
  }

  /** Overwrites four bytes that were written before. */
  public void setInt32(int offset, int value) {
    bytes.putInt(offset, value);
  }

  public int sizeBytes() {
    return bytes.position();
  }

  /** Discards everything after the first {@code sizeBytes} bytes. */
  public void truncate(int sizeBytes) {
    bytes.position(sizeBytes);
  }

  /** The array behind it, valid up to {@link #sizeBytes} and until the next write. */
  public byte[] array() {
    return bytes.array();
  }

  public byte[] toByteArray() {
    return Arrays.copyOf(bytes.array(), bytes.position());
  }
}
