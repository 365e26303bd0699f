package io.coppice.parts.stream;

import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Where encoded bytes go: a direct buffer that grows up to a limit and is then given to {@link
 * #drain}. A value may be cut at any byte, as ClickHouse cuts it when its buffer is full.
 *
 * <p>Confined to one thread.
 */
public abstract class Sink implements AutoCloseable {
  private static final int FIRST_CAPACITY = 4096;

  private final int mostBytes;
  private int limitBytes;
  private ByteBuffer buffer;
  private long address;
  private int position;
  private int capacity;

  /**
   * @param limitBytes bytes gathered before they are drained
   */
  protected Sink(int limitBytes) {
    this(limitBytes, limitBytes);
  }

  /**
   * @param mostBytes bytes gathered before they are drained
   * @param firstBytes the same for the first time; doubled each time that the buffer was full
   */
  protected Sink(int mostBytes, int firstBytes) {
    this.mostBytes = mostBytes;
    this.limitBytes = Math.min(firstBytes, mostBytes);
    this.buffer = allocate(Math.min(FIRST_CAPACITY, limitBytes));
  }

  private ByteBuffer allocate(int bytes) {
    ByteBuffer fresh = DirectMemory.take(bytes, "a stream being written");
    address = Memory.address(fresh);
    capacity = bytes;
    return fresh;
  }

  /** Takes {@code size} bytes from the start of {@code bytes}, which lie at {@code address}. */
  protected abstract void drain(ByteBuffer bytes, long address, int size) throws IOException;

  /** Bytes gathered and not drained yet. */
  public final int pending() {
    return position;
  }

  /** Where in its file the frame of the {@link #pending} bytes will lie; 0 without frames. */
  public long frameOffset() {
    return 0;
  }

  /** Whether the next byte is the first behind a drain. */
  public final boolean full() {
    return position == limitBytes;
  }

  /** Drains what has been gathered, if anything. */
  public final void flush() throws IOException {
    if (position > 0) {
      int size = position;
      if (full()) {
        limitBytes = (int) Math.min(mostBytes, limitBytes * 2L);
      }
      position = 0;
      drain(buffer, address, size);
    }
  }

  private void makeRoom() throws IOException {
    Check.invariant(capacity > 0, "a stream is written that was closed");
    if (capacity < limitBytes) {
      ByteBuffer old = buffer;
      long from = address;
      buffer = allocate((int) Math.min(limitBytes, capacity * 4L));
      Memory.copy(from, address, position);
      DirectMemory.giveBack(old);
      java.lang.ref.Reference.reachabilityFence(old);
    } else {
      flush();
    }
  }

  /** Appends {@code sizeBytes} bytes at {@code from}. */
  public final void write(long from, long sizeBytes) throws IOException {
    long left = sizeBytes;
    long at = from;
    while (left > 0) {
      if (position == capacity) {
        makeRoom();
      }
      int n = (int) Math.min(left, capacity - position);
      Memory.copy(at, address + position, n);
      position += n;
      at += n;
      left -= n;
    }
  }

  /**
   * Appends strings, each behind its size as a varint.
   *
   * @param offsets of {@code count + 1} numbers of 32 bits, which say where in the data they begin
   *     and end
   */
  public final void writeStrings(long offsets, long data, int count) throws IOException {
    int last = Memory.getInt(offsets + count * 4L);
    int start = Memory.getInt(offsets);
    for (int row = 1; row <= count; row++) {
      int end = Memory.getInt(offsets + row * 4L);
      int size = end - start;
      if (size >>> 7 == 0 && last - end >= 32 && capacity - position > size + 32) {
        long at = address + position;
        position += 1 + size;
        Memory.putByte(at, (byte) size);
        Memory.copyWithSlack(data + start, at + 1, size);
      } else {
        putVarUInt(size);
        write(data + start, size);
      }
      start = end;
    }
  }

  /** Appends bytes of an array. */
  public final void write(byte[] from, int offset, int sizeBytes) throws IOException {
    int left = sizeBytes;
    int at = offset;
    while (left > 0) {
      if (position == capacity) {
        makeRoom();
      }
      int n = Math.min(left, capacity - position);
      Memory.copy(from, at, address + position, n);
      position += n;
      at += n;
      left -= n;
    }
  }

  /** Appends the first bytes of an array of primitives, as they lie in memory. */
  @Internal
  public final void writeArray(Object array, long sizeBytes) throws IOException {
    for (long done = 0; done < sizeBytes; ) {
      if (position == capacity) {
        makeRoom();
      }
      int n = (int) Math.min(sizeBytes - done, capacity - position);
      Memory.copyOfArray(array, done, address + position, n);
      position += n;
      done += n;
    }
  }

  public final void putByte(int value) throws IOException {
    if (position == capacity) {
      makeRoom();
    }
    Memory.putByte(address + position, (byte) value);
    position++;
  }

  public final void putShort(int value) throws IOException {
    if (capacity - position >= 2) {
      Memory.putShort(address + position, (short) value);
      position += 2;
    } else {
      putByte(value);
      putByte(value >>> 8);
    }
  }

  public final void putInt(int value) throws IOException {
    if (capacity - position >= 4) {
      Memory.putInt(address + position, value);
      position += 4;
    } else {
      putShort(value);
      putShort(value >>> 16);
    }
  }

  public final void putLong(long value) throws IOException {
    if (capacity - position >= 8) {
      Memory.putLong(address + position, value);
      position += 8;
    } else {
      putInt((int) value);
      putInt((int) (value >>> 32));
    }
  }

  /** Appends an unsigned number in seven-bit groups, low first. */
  public final void putVarUInt(long value) throws IOException {
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      putByte((int) (rest & 0x7F | 0x80));
      rest >>>= 7;
    }
    putByte((int) rest);
  }

  /** Gives the buffer back; what was not flushed is forgotten. */
  @Override
  public void close() throws IOException {
    if (capacity > 0) {
      capacity = 0;
      position = 0;
      DirectMemory.giveBack(buffer);
    }
  }
}
