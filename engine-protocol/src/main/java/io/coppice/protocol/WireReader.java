package io.coppice.protocol;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.stream.Source;
import java.io.IOException;

/**
 * Reads the small fields of packets from a connection or an array. Every length has a limit, and
 * memory for a long string is taken as its bytes arrive. Confined to one thread.
 */
public abstract class WireReader {
  /** The longest name, address, password or similar text. */
  static final int MAX_NAME_BYTES = 1 << 16;

  private static final int STEP_BYTES = 1 << 16;

  private WireReader() {}

  /** Reads from an array, such as the header of a spool file. */
  public static WireReader of(ByteReader bytes) {
    return new WireReader() {
      @Override
      public long varUInt() {
        return bytes.varUInt();
      }

      @Override
      void read(byte[] to, int offset, int size) {
        bytes.read(to, offset, size);
      }
    };
  }

  /** Reads from a stream. */
  public static WireReader of(Source source) {
    return new WireReader() {
      @Override
      public long varUInt() throws IOException {
        return source.readVarUInt();
      }

      @Override
      void read(byte[] to, int offset, int size) throws IOException {
        source.read(to, offset, size);
      }
    };
  }

  /** An unsigned number in seven-bit groups. */
  public abstract long varUInt() throws IOException;

  abstract void read(byte[] to, int offset, int size) throws IOException;

  /** An unsigned little-endian number of up to eight bytes. */
  final long fixed(int sizeBytes) throws IOException {
    byte[] bytes = new byte[Long.BYTES];
    read(bytes, 0, sizeBytes);
    return Memory.getLong(bytes, 0);
  }

  final boolean flag() throws IOException {
    return fixed(1) != 0;
  }

  /** A count from 0 to {@code most}. */
  public final int count(String what, int most) throws IOException {
    long count = varUInt();
    if (count < 0 || count > most) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "a native protocol packet or a spool file announces %s %s, but at most %d are allowed; send fewer. If you did not send that many, check that the connection uses the native port, or that the spool file is not damaged",
          Long.toUnsignedString(count),
          what,
          most);
    }
    return (int) count;
  }

  /** A short string, such as a name. */
  public final String name() throws IOException {
    return string("a name", MAX_NAME_BYTES);
  }

  /** A string behind its length; bytes that are not UTF-8 are kept as {@link ByteText} does. */
  public final String string(String what, int mostBytes) throws IOException {
    long size = varUInt();
    if (size < 0 || size > mostBytes) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "a native protocol packet or a spool file announces %s of %s bytes, but at most %d are allowed; send a shorter text. If you did not send that much, check that the connection uses the native port, or that the spool file is not damaged",
          what,
          Long.toUnsignedString(size),
          mostBytes);
    }
    byte[] bytes = new byte[0];
    while (bytes.length < size) {
      int done = bytes.length;
      int next = (int) Math.min(size, Math.max(STEP_BYTES, 2L * done));
      Heap.takingIfLarge(3L * next); // the bytes, and then their text
      bytes = java.util.Arrays.copyOf(bytes, next);
      read(bytes, done, next - done);
    }
    return ByteText.of(bytes);
  }
}
