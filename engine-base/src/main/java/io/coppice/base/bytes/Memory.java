package io.coppice.base.bytes;

import io.coppice.base.check.Internal;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import sun.misc.Unsafe;

/**
 * Raw memory by address, for the inner loops: no bounds are checked here, so callers check a whole
 * range before they touch it. All multi-byte values are little-endian, as in every ClickHouse file.
 *
 * <p>The only class that touches {@code sun.misc.Unsafe}. Stateless; any thread may call it.
 */
public final class Memory {
  private static final Unsafe UNSAFE = unsafe();
  private static final long BUFFER_ADDRESS = bufferAddressOffset();
  private static final long FILLED_BYTES = 256;
  private static final long MAX_WORDS_BYTES = 64;
  private static final long BYTES = Unsafe.ARRAY_BYTE_BASE_OFFSET;

  static {
    if (ByteOrder.nativeOrder() != ByteOrder.LITTLE_ENDIAN) {
      throw new ExceptionInInitializerError("Coppice runs on little-endian machines only");
    }
  }

  private Memory() {}

  private static Unsafe unsafe() {
    try {
      Field field = Unsafe.class.getDeclaredField("theUnsafe");
      field.setAccessible(true);
      return (Unsafe) field.get(null);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  @SuppressWarnings("deprecation") // the only way to a direct buffer's address without JNI on 17
  private static long bufferAddressOffset() {
    try {
      return UNSAFE.objectFieldOffset(Buffer.class.getDeclaredField("address"));
    } catch (NoSuchFieldException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** Address of byte 0 of a direct buffer; keep the buffer reachable while using it. */
  public static long address(ByteBuffer direct) {
    if (!direct.isDirect()) {
      throw new IllegalArgumentException("a heap buffer has no address");
    }
    return UNSAFE.getLong(direct, BUFFER_ADDRESS);
  }

  /** Memory of the caller's, to be given to {@link #free}; what it holds is anything. */
  public static long allocate(long sizeBytes) {
    return UNSAFE.allocateMemory(sizeBytes);
  }

  /** Gives back what {@link #allocate} gave, once. */
  public static void free(long address) {
    UNSAFE.freeMemory(address);
  }

  /** Frees a buffer of {@link ByteBuffer#allocateDirect} now. No view of it may be used again. */
  @Internal
  public static void free(ByteBuffer direct) {
    UNSAFE.invokeCleaner(direct);
  }

  public static byte getByte(long address) {
    return UNSAFE.getByte(address);
  }

  public static short getShort(long address) {
    return UNSAFE.getShort(address);
  }

  public static int getInt(long address) {
    return UNSAFE.getInt(address);
  }

  public static long getLong(long address) {
    return UNSAFE.getLong(address);
  }

  public static float getFloat(long address) {
    return UNSAFE.getFloat(address);
  }

  public static double getDouble(long address) {
    return UNSAFE.getDouble(address);
  }

  public static void putByte(long address, byte value) {
    UNSAFE.putByte(address, value);
  }

  public static void putShort(long address, short value) {
    UNSAFE.putShort(address, value);
  }

  public static void putInt(long address, int value) {
    UNSAFE.putInt(address, value);
  }

  public static void putLong(long address, long value) {
    UNSAFE.putLong(address, value);
  }

  public static byte getByte(byte[] array, int index) {
    return array[index];
  }

  /** Eight bytes of {@code array} from {@code index}; the caller has checked the range. */
  public static long getLong(byte[] array, int index) {
    return UNSAFE.getLong(array, BYTES + index);
  }

  /** Four bytes of {@code array} from {@code index}; the caller has checked the range. */
  public static int getInt(byte[] array, int index) {
    return UNSAFE.getInt(array, BYTES + index);
  }

  public static void copy(long from, long to, long sizeBytes) {
    move(null, from, null, to, sizeBytes);
  }

  /**
   * Most values are a few bytes, for which a call costs more than they do. All is read before
   * anything is written. The JIT puts barriers around an access whose base may be null or not, so
   * callers check their arrays.
   */
  private static void move(byte[] fromBase, long from, byte[] toBase, long to, long size) {
    if (size > 16 || size < 0) {
      UNSAFE.copyMemory(fromBase, from, toBase, to, size);
    } else if (size >= 8) {
      long last = UNSAFE.getLong(fromBase, from + size - 8);
      UNSAFE.putLong(toBase, to, UNSAFE.getLong(fromBase, from));
      UNSAFE.putLong(toBase, to + size - 8, last);
    } else if (size >= 4) {
      int last = UNSAFE.getInt(fromBase, from + size - 4);
      UNSAFE.putInt(toBase, to, UNSAFE.getInt(fromBase, from));
      UNSAFE.putInt(toBase, to + size - 4, last);
    } else if (size > 0) {
      byte middle = UNSAFE.getByte(fromBase, from + size / 2);
      byte last = UNSAFE.getByte(fromBase, from + size - 1);
      UNSAFE.putByte(toBase, to, UNSAFE.getByte(fromBase, from));
      UNSAFE.putByte(toBase, to + size / 2, middle);
      UNSAFE.putByte(toBase, to + size - 1, last);
    }
  }

  /**
   * Copies 32 bytes at a time, once at least: both ends must have 32 more than the size, and not
   * overlap.
   */
  public static void copyWithSlack(long from, long to, int sizeBytes) {
    int at = 0;
    do {
      putLong(to + at, getLong(from + at));
      putLong(to + at + 8, getLong(from + at + 8));
      putLong(to + at + 16, getLong(from + at + 16));
      putLong(to + at + 24, getLong(from + at + 24));
      at += 32;
    } while (at < sizeBytes);
  }

  /** As {@link #copyWithSlack(long, long, int)}, into an array. */
  @Internal
  public static void copyWithSlack(long from, byte[] to, int offset, int sizeBytes) {
    int at = 0;
    do {
      putLong(to, offset + at, getLong(from + at));
      putLong(to, offset + at + 8, getLong(from + at + 8));
      putLong(to, offset + at + 16, getLong(from + at + 16));
      putLong(to, offset + at + 24, getLong(from + at + 24));
      at += 32;
    } while (at < sizeBytes);
  }

  public static void copy(byte[] from, int offset, long to, int sizeBytes) {
    move(Objects.requireNonNull(from), BYTES + offset, null, to, sizeBytes);
  }

  public static void copy(long from, byte[] to, int offset, int sizeBytes) {
    move(null, from, Objects.requireNonNull(to), BYTES + offset, sizeBytes);
  }

  /** Copies {@code count} values from memory to the start of an array. */
  public static void copy(long from, int[] to, int count) {
    Objects.checkFromIndexSize(0, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_INT_BASE_OFFSET, count * 4L);
  }

  /** Copies {@code count} values from memory to the start of an array. */
  public static void copy(long from, long[] to, int count) {
    Objects.checkFromIndexSize(0, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_LONG_BASE_OFFSET, count * 8L);
  }

  /** Copies {@code count} values from memory to the start of an array. */
  public static void copy(long from, double[] to, int count) {
    Objects.checkFromIndexSize(0, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_DOUBLE_BASE_OFFSET, count * 8L);
  }

  /** Copies {@code count} values from memory into an array, from {@code at} on. */
  public static void copy(long from, short[] to, int at, int count) {
    Objects.checkFromIndexSize(at, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_SHORT_BASE_OFFSET + at * 2L, count * 2L);
  }

  /** Copies {@code count} values from memory into an array, from {@code at} on. */
  public static void copy(long from, int[] to, int at, int count) {
    Objects.checkFromIndexSize(at, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_INT_BASE_OFFSET + at * 4L, count * 4L);
  }

  /** Copies {@code count} values from memory into an array, from {@code at} on. */
  public static void copy(long from, float[] to, int at, int count) {
    Objects.checkFromIndexSize(at, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_FLOAT_BASE_OFFSET + at * 4L, count * 4L);
  }

  /** Copies {@code count} values from memory into an array, from {@code at} on. */
  public static void copy(long from, long[] to, int at, int count) {
    Objects.checkFromIndexSize(at, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_LONG_BASE_OFFSET + at * 8L, count * 8L);
  }

  /** Copies {@code count} values from memory into an array, from {@code at} on. */
  public static void copy(long from, double[] to, int at, int count) {
    Objects.checkFromIndexSize(at, count, to.length);
    UNSAFE.copyMemory(null, from, to, Unsafe.ARRAY_DOUBLE_BASE_OFFSET + at * 8L, count * 8L);
  }

  /** Copies the first {@code count} values of an array to memory. */
  public static void copy(long[] from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.length);
    UNSAFE.copyMemory(from, Unsafe.ARRAY_LONG_BASE_OFFSET, null, to, count * 8L);
  }

  /** Copies the first {@code count} values of an array to memory. */
  public static void copy(double[] from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.length);
    UNSAFE.copyMemory(from, Unsafe.ARRAY_DOUBLE_BASE_OFFSET, null, to, count * 8L);
  }

  /** Copies the first {@code count} values of an array to memory. */
  public static void copy(short[] from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.length);
    UNSAFE.copyMemory(from, Unsafe.ARRAY_SHORT_BASE_OFFSET, null, to, count * 2L);
  }

  /** Copies the first {@code count} values of an array to memory. */
  public static void copy(int[] from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.length);
    UNSAFE.copyMemory(from, Unsafe.ARRAY_INT_BASE_OFFSET, null, to, count * 4L);
  }

  /** Copies the first {@code count} values of an array to memory. */
  public static void copy(float[] from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.length);
    UNSAFE.copyMemory(from, Unsafe.ARRAY_FLOAT_BASE_OFFSET, null, to, count * 4L);
  }

  /** Copies the first {@code count} flags to memory, a byte of 0 or 1 each. */
  public static void copy(boolean[] from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.length);
    UNSAFE.copyMemory(from, Unsafe.ARRAY_BOOLEAN_BASE_OFFSET, null, to, count);
  }

  /** Eight flags from {@code index}, a byte of 0 or 1 each. */
  public static long getLong(boolean[] flags, int index) {
    Objects.checkIndex(index, flags.length - 7);
    return UNSAFE.getLong(flags, Unsafe.ARRAY_BOOLEAN_BASE_OFFSET + (long) index);
  }

  /** Writes eight flags at {@code index}; each byte of {@code value} is 0 or 1. */
  public static void putLong(boolean[] flags, int index, long value) {
    Objects.checkIndex(index, flags.length - 7);
    UNSAFE.putLong(flags, Unsafe.ARRAY_BOOLEAN_BASE_OFFSET + (long) index, value);
  }

  /**
   * Copies ranges of an array of primitives into another of its class, one behind another. Range
   * {@code i} begins at {@code starts[i]}, and goes to {@code [offsets[i], offsets[i + 1])}. Bounds
   * are checked. Elements behind the last range may change, since short ranges are copied as words.
   */
  public static void copyRanges(Object from, int[] starts, Object to, int[] offsets, int count) {
    Class<?> type = from.getClass();
    if (type != to.getClass() || !type.isArray() || !type.getComponentType().isPrimitive()) {
      throw new IllegalArgumentException("ranges are copied between arrays of one primitive type");
    }
    long base = UNSAFE.arrayBaseOffset(type);
    long width = UNSAFE.arrayIndexScale(type);
    int most = (int) (MAX_WORDS_BYTES / width);
    int lastStart = Array.getLength(from) - most;
    int lastOffset = Array.getLength(to) - most;
    for (int i = 0; i < count; i++) {
      int start = starts[i];
      int at = offsets[i];
      int length = offsets[i + 1] - at;
      if ((start | at | length | most - length | lastStart - start | lastOffset - at) < 0) {
        System.arraycopy(from, start, to, at, length);
        continue;
      }
      long source = base + start * width;
      long target = base + at * width;
      copyFourWords(from, source, to, target);
      if (length * width > MAX_WORDS_BYTES / 2) {
        copyFourWords(from, source + MAX_WORDS_BYTES / 2, to, target + MAX_WORDS_BYTES / 2);
      }
    }
  }

  /** Copies bytes of an array of primitives to memory. They begin so many bytes into it. */
  public static void copyOfArray(Object array, long offsetBytes, long to, long sizeBytes) {
    UNSAFE.copyMemory(array, offsetIn(array, offsetBytes, sizeBytes), null, to, sizeBytes);
  }

  /** Copies bytes from memory into an array of primitives, from so many bytes into it. */
  public static void copyToArray(long from, Object array, long offsetBytes, long sizeBytes) {
    UNSAFE.copyMemory(null, from, array, offsetIn(array, offsetBytes, sizeBytes), sizeBytes);
  }

  private static long offsetIn(Object array, long offsetBytes, long sizeBytes) {
    Class<?> type = array.getClass();
    if (!type.isArray() || !type.getComponentType().isPrimitive()) {
      throw new IllegalArgumentException(type + " is no array of primitives");
    }
    Objects.checkFromIndexSize(
        offsetBytes, sizeBytes, (long) Array.getLength(array) * UNSAFE.arrayIndexScale(type));
    return UNSAFE.arrayBaseOffset(type) + offsetBytes;
  }

  private static void copyFourWords(Object from, long source, Object to, long target) {
    UNSAFE.putLong(to, target, UNSAFE.getLong(from, source));
    UNSAFE.putLong(to, target + 8, UNSAFE.getLong(from, source + 8));
    UNSAFE.putLong(to, target + 16, UNSAFE.getLong(from, source + 16));
    UNSAFE.putLong(to, target + 24, UNSAFE.getLong(from, source + 24));
  }

  public static void fill(long address, long sizeBytes, byte value) {
    // Before Java 23, only a copy uses the widest registers.
    UNSAFE.setMemory(address, Math.min(sizeBytes, FILLED_BYTES), value);
    for (long done = FILLED_BYTES; done < sizeBytes; ) {
      long next = Math.min(Math.min(done, 1 << 13), sizeBytes - done);
      UNSAFE.copyMemory(address, address + done, next);
      done += next;
    }
  }

  /*
   * One loop for memory and for arrays: a place is a base and an offset. The base is null and the
   * offset an address, or the base is a byte[] and the offset comes from arrayOffset.
   */

  /** The offset that stands for {@code array[index]} when the array is the base. */
  public static long arrayOffset(long index) {
    return BYTES + index;
  }

  /** The byte at {@code offset} of {@code base}: an address when {@code base} is null. */
  public static byte byteAt(byte[] base, long offset) {
    return UNSAFE.getByte(base, offset);
  }

  /** Two bytes at {@code offset} of {@code base}: an address when {@code base} is null. */
  public static short shortAt(byte[] base, long offset) {
    return UNSAFE.getShort(base, offset);
  }

  /** Four bytes at {@code offset} of {@code base}: an address when {@code base} is null. */
  public static int intAt(byte[] base, long offset) {
    return UNSAFE.getInt(base, offset);
  }

  /** Eight bytes at {@code offset} of {@code base}: an address when {@code base} is null. */
  public static long longAt(byte[] base, long offset) {
    return UNSAFE.getLong(base, offset);
  }

  /** Copies from {@code offset} of {@code base} (an address when null) into an array. */
  public static void copy(byte[] base, long offset, byte[] to, int toIndex, int sizeBytes) {
    UNSAFE.copyMemory(base, offset, to, BYTES + toIndex, sizeBytes);
  }

  /** Writes two bytes of {@code array} at {@code index}; the caller has checked the range. */
  public static void putShort(byte[] array, int index, short value) {
    UNSAFE.putShort(array, BYTES + index, value);
  }

  /** Writes four bytes of {@code array} at {@code index}; the caller has checked the range. */
  public static void putInt(byte[] array, int index, int value) {
    UNSAFE.putInt(array, BYTES + index, value);
  }

  /** Writes eight bytes of {@code array} at {@code index}; the caller has checked the range. */
  public static void putLong(byte[] array, int index, long value) {
    UNSAFE.putLong(array, BYTES + index, value);
  }
}
