package io.coppice.parts.stream;

import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.Objects;
import org.apache.arrow.memory.ArrowBuf;

/**
 * Where encoded bytes come from: a window of raw memory that {@link #refill} moves on. Every read
 * is checked against the window; what is missing is a typed error that names the place.
 *
 * <p>Confined to one thread.
 */
public abstract class Source implements AutoCloseable {
  /** Address of the next byte. */
  protected long position;

  /** Address behind the last byte of the window. */
  protected long limit;

  /** Moves the window to the next bytes; false when there are none. */
  protected abstract boolean refill() throws IOException;

  /** Where the next byte stands, for messages. */
  public abstract String place();

  /**
   * Makes the next byte that at {@code inFrame} of the frame at {@code offset}, as a mark says.
   * Only a file of frames can.
   */
  public void seek(long offset, long inFrame) {
    throw EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "%s: the data refers to a mark, which only a file of a part can have; the data is damaged, so get it again from its source or a backup",
        place());
  }

  /** Reads {@code sizeBytes} bytes to {@code to}. */
  public final void read(long to, long sizeBytes) throws IOException {
    long left = sizeBytes;
    long at = to;
    while (left > 0) {
      long n = Math.min(left, limit - position);
      if (n > 0) {
        Memory.copy(position, at, n);
        position += n;
        at += n;
        left -= n;
      } else if (!refill()) {
        throw short_(sizeBytes, left);
      }
    }
  }

  /** Reads into a buffer at {@code offset}; sides that can decompress straight into it do so. */
  public void read(ArrowBuf to, long offset, long sizeBytes) throws IOException {
    to.checkBytes(offset, offset + sizeBytes);
    read(to.memoryAddress() + offset, sizeBytes);
  }

  public final void read(byte[] to, int offset, int sizeBytes) throws IOException {
    int left = sizeBytes;
    int at = offset;
    while (left > 0) {
      int n = (int) Math.min(left, limit - position);
      if (n > 0) {
        Memory.copy(position, to, at, n);
        position += n;
        at += n;
        left -= n;
      } else if (!refill()) {
        throw short_(sizeBytes, left);
      }
    }
  }

  /** Fills the first bytes of an array of primitives, as {@link Sink#writeArray} wrote them. */
  @Internal
  public final void readArray(Object array, long sizeBytes) throws IOException {
    for (long done = 0; done < sizeBytes; ) {
      long n = Math.min(sizeBytes - done, available());
      if (n == 0) {
        throw short_(sizeBytes, sizeBytes - done);
      }
      Memory.copyToArray(take(n), array, done, n);
      done += n;
    }
  }

  /** Passes over {@code sizeBytes} bytes. */
  public void skip(long sizeBytes) throws IOException {
    long left = sizeBytes;
    while (left > 0) {
      long n = Math.min(left, limit - position);
      if (n > 0) {
        position += n;
        left -= n;
      } else if (!refill()) {
        throw short_(sizeBytes, left);
      }
    }
  }

  /** How many bytes {@link #take} can give now; 0 only at the end. */
  public final long available() throws IOException {
    return atEnd() ? 0 : limit - position;
  }

  /**
   * Passes over {@linkplain #available available} bytes. Their address is valid until the next
   * read.
   */
  public final long take(long sizeBytes) {
    Objects.checkFromIndexSize(0, sizeBytes, limit - position);
    position += sizeBytes;
    return position - sizeBytes;
  }

  /** Whether no byte is left. */
  public final boolean atEnd() throws IOException {
    while (position == limit) {
      if (!refill()) {
        return true;
      }
    }
    return false;
  }

  public final int readByte() throws IOException {
    while (position == limit) {
      if (!refill()) {
        throw short_(1, 1);
      }
    }
    return Memory.getByte(position++) & 0xFF;
  }

  public final long readLong() throws IOException {
    if (limit - position >= 8) {
      long value = Memory.getLong(position);
      position += 8;
      return value;
    }
    long value = 0;
    for (int i = 0; i < 64; i += 8) {
      value |= (long) readByte() << i;
    }
    return value;
  }

  /** Reads an unsigned number in seven-bit groups, of at most ten bytes. */
  public final long readVarUInt() throws IOException {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int b = readByte();
      if (shift == 63 && b > 1) {
        break;
      }
      value |= (long) (b & 0x7F) << shift;
      if (b < 0x80) {
        return value;
      }
    }
    throw EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s: a variable-length number has more than 64 bits; the data is damaged, so get it again from its source or a backup",
        place());
  }

  /** Reads a count and refuses one above {@code most}, naming what was counted. */
  public final int readCount(long most, String what) throws IOException {
    return checkedCount(readVarUInt(), most, what);
  }

  /** {@code count} as an int, refused when it is not in [0, most]. */
  public final int checkedCount(long count, long most, String what) {
    if (count < 0 || count > most) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "%s: found %s %s, but at most %s can be read at once; the data is damaged, or the block is too large. If a client sent the data, send smaller blocks. If it is stored, check it with CHECK TABLE",
          place(),
          Long.toUnsignedString(count),
          what,
          most);
    }
    return (int) count;
  }

  private EngineException short_(long wanted, long missing) {
    return EngineException.of(
        ErrorCode.CANNOT_READ_ALL_DATA,
        "%s: the data ends %s bytes before the end of a value of %s bytes; it is cut short or damaged, so get it again from its source or a backup",
        place(),
        missing,
        wanted);
  }

  @Override
  public void close() throws IOException {}

  /**
   * Reads strings that stand behind their size of one byte, as long as they are at hand and fit;
   * tells how many.
   *
   * @param offsets of a number of 32 bits that says where in the data the first goes; where each
   *     ends is put behind it
   * @param roomBytes of the data, all of which behind the first's place may be written
   */
  public final int readShortStrings(int most, long offsets, long data, long roomBytes) {
    long at = position;
    long lastAt = limit - (Byte.MAX_VALUE + 33);
    long end = Memory.getInt(offsets);
    int count = 0;
    while (count < most && at <= lastAt) {
      int size = Memory.getByte(at);
      if (size < 0 || end + size + 32 > roomBytes) {
        break;
      }
      Memory.copyWithSlack(at + 1, data + end, size);
      at += 1 + size;
      end += size;
      count++;
      Memory.putInt(offsets + count * 4L, (int) end);
    }
    position = at;
    return count;
  }

  /** As the other form, into an array of bytes from {@code offsets[row]} on. */
  @Internal
  public final int readShortStrings(int most, int[] offsets, int row, byte[] data) {
    long at = position;
    long lastAt = limit - (Byte.MAX_VALUE + 33);
    int end = Objects.checkIndex(offsets[row], data.length + 1);
    int count = 0;
    while (count < most && at <= lastAt) {
      int size = Memory.getByte(at);
      if (size < 0 || size + 32 > data.length - end) {
        break;
      }
      Memory.copyWithSlack(at + 1, data, end, size);
      at += 1 + size;
      end += size;
      count++;
      offsets[row + count] = end;
    }
    position = at;
    return count;
  }
}
