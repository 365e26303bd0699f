package io.coppice.keeper.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * Reads big-endian numbers and length-prefixed bytes, as ZooKeeper's jute writes them. Every length
 * is checked against the bytes that remain before anything is allocated. Confined to one thread.
 */
public final class PacketReader {
  private final ByteBuffer bytes;

  public PacketReader(byte[] bytes) {
    this.bytes = ByteBuffer.wrap(bytes);
  }

  private ByteBuffer need(int sizeBytes) {
    if (sizeBytes < 0 || sizeBytes > bytes.remaining()) {
      throw new MalformedPacketException(
          "expected "
              + sizeBytes
              + " bytes at offset "
              + bytes.position()
              + ", found "
              + bytes.remaining());
    }
    return bytes;
  }

  public boolean hasMore() {
    return bytes.hasRemaining();
  }

  public int int8() {
    return need(1).get();
  }

  public boolean bool() {
    return int8() != 0;
  }

  public int int32() {
    return need(4).getInt();
  }

  public long int64() {
    return need(8).getLong();
  }

  /** Bytes with their length before them; null for the length -1. */
  public byte[] nullableBuffer() {
    int length = int32();
    return length == -1 ? null : raw(length);
  }

  /** As {@link #nullableBuffer}, but empty instead of null. */
  public byte[] buffer() {
    int length = int32();
    return raw(length == -1 ? 0 : length);
  }

  /** A buffer as UTF-8. */
  public String string() {
    return new String(buffer(), UTF_8);
  }

  /** The size of a list whose items take at least one byte each; 0 for a null list. */
  public int count() {
    int count = int32();
    if (count == -1) {
      return 0;
    }
    need(count);
    return count;
  }

  public void skip(int sizeBytes) {
    need(sizeBytes).position(bytes.position() + sizeBytes);
  }

  /** All bytes that remain. */
  public byte[] rest() {
    return raw(bytes.remaining());
  }

  private byte[] raw(int length) {
    need(length);
    byte[] copy = new byte[length];
    bytes.get(copy);
    return copy;
  }
}
