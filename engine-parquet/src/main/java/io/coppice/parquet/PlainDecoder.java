package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Slices;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.parquet.format.SchemaElement;

/**
 * Reads numbers and strings in the encoding PLAIN: little-endian numbers, big-endian decimals of a
 * fixed length, and strings after their length in four bytes. Confined to one thread.
 */
final class PlainDecoder {
  private static final VarHandle INTS =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  private static final VarHandle BIG_LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final SchemaElement element;
  private final DataType type;
  private final byte[] bytes;
  private final int end;
  private int position;

  /**
   * @param type without Nullable, and one that it {@link #reads}
   */
  PlainDecoder(SchemaElement element, DataType type, byte[] bytes, int from, int end) {
    this.element = element;
    this.type = type;
    this.bytes = bytes;
    this.position = from;
    this.end = end;
  }

  /** Whether it can give the values of a column in a type without Nullable. */
  static boolean reads(SchemaElement element, DataType type) {
    return switch (element.getType()) {
      case INT32 -> !type.isTimeOrTime64() && type.widthBytes() <= Long.BYTES;
      case INT64 -> !type.isTimeOrTime64() && type.widthBytes() == Long.BYTES;
      case FLOAT, DOUBLE -> true;
      case BYTE_ARRAY -> type == PlainType.STRING;
      case FIXED_LEN_BYTE_ARRAY ->
          type.isDecimal()
              && type.widthBytes() <= 16
              && element.getType_length() <= type.widthBytes();
      case BOOLEAN, INT96 -> false;
    };
  }

  /**
   * The next values, in arrays that may be lent.
   *
   * @param withDefault whether the type's default follows them as one more row
   */
  Values read(int count, boolean withDefault) {
    int size = withDefault ? count + 1 : count;
    return switch (element.getType()) {
      case INT32 -> ints(count, size);
      case INT64 -> {
        ByteBuffer from = take(count, Long.BYTES);
        NumberBuffer numbers = NumberBuffer.forResults(NumberBuffer.INT64, size);
        from.asLongBuffer().get(numbers.longs, 0, count);
        if (LocalTimes.shifts(type)) {
          LocalTimes times = new LocalTimes(element, type);
          for (int i = 0; i < count; i++) {
            numbers.longs[i] = times.instant(numbers.longs[i]);
          }
        }
        Arrays.fill(numbers.longs, count, size, 0);
        yield new Values.Longs(numbers, null);
      }
      case FLOAT -> {
        ByteBuffer from = take(count, Float.BYTES);
        float[] floats = Heap.floats(size);
        from.asFloatBuffer().get(floats, 0, count);
        yield new Values.Doubles(NumberBuffer.of(floats), null);
      }
      case DOUBLE -> {
        ByteBuffer from = take(count, Double.BYTES);
        NumberBuffer numbers = NumberBuffer.forResults(NumberBuffer.FLOAT64, size);
        from.asDoubleBuffer().get(numbers.doubles, 0, count);
        Arrays.fill(numbers.doubles, count, size, 0);
        yield new Values.Doubles(numbers, null);
      }
      case BYTE_ARRAY -> strings(count, size);
      default -> decimals(count, size);
    };
  }

  private ByteBuffer take(int count, int widthBytes) {
    if ((long) count * widthBytes > end - position) {
      throw truncated();
    }
    ByteBuffer taken = ByteBuffer.wrap(bytes, position, count * widthBytes);
    position += count * widthBytes;
    return taken.order(ByteOrder.LITTLE_ENDIAN);
  }

  private IllegalArgumentException truncated() {
    return new IllegalArgumentException(
        "a page of column " + element.getName() + " ends before its last value");
  }

  private Values ints(int count, int size) {
    ByteBuffer from = take(count, Integer.BYTES);
    int[] ints = ScratchArrays.ints(size);
    from.asIntBuffer().get(ints, 0, count);
    Arrays.fill(ints, count, size, 0);
    if (type.widthBytes() < Integer.BYTES) {
      narrow(ints, count);
    }
    boolean unsigned = type == PlainType.UINT32 || type == PlainType.IPV4;
    return new Values.Longs(
        unsigned ? NumberBuffer.ofUnsigned(ints, size) : NumberBuffer.of(ints, size), null);
  }

  /** Some writers extend the sign of small unsigned integers, so those may be negative. */
  private void narrow(int[] ints, int count) {
    int bits = 8 * type.widthBytes();
    boolean signed = type == PlainType.INT8 || type == PlainType.INT16;
    int min = -(1 << (bits - 1));
    int max = signed ? -min - 1 : (1 << bits) - 1;
    int mask = signed ? -1 : max;
    for (int i = 0; i < count; i++) {
      ints[i] = ValueSetter.within(element, ints[i], min, max) & mask;
    }
  }

  private Values strings(int count, int size) {
    if (count > (end - position) / Integer.BYTES) {
      throw truncated();
    }
    int[] offsets = Heap.ints(size + 1);
    int at = position;
    for (int i = 0; i < count; i++) {
      int length = end - at < Integer.BYTES ? -1 : (int) INTS.get(bytes, at);
      if (length < 0 || length > end - at - Integer.BYTES) {
        throw truncated();
      }
      at += Integer.BYTES + length;
      offsets[i + 1] = offsets[i] + length;
    }
    offsets[size] = offsets[count];
    byte[] text = ScratchArrays.bytes(offsets[count] + Slices.SHORT_BYTES);
    for (int i = 0; i < count; i++) {
      int from = position + Integer.BYTES * (i + 1) + offsets[i];
      System.arraycopy(bytes, from, text, offsets[i], offsets[i + 1] - offsets[i]);
    }
    position = at;
    return new Values.Strings(text, offsets, false, null);
  }

  private Values decimals(int count, int size) {
    int length = element.getType_length();
    int from = take(count, length).position();
    if (type.widthBytes() <= Long.BYTES) {
      NumberBuffer numbers = NumberBuffer.forResults(NumberBuffer.INT64, size);
      for (int i = 0; i < count; i++) {
        numbers.longs[i] = bigEndian(from + i * length, length);
      }
      Arrays.fill(numbers.longs, count, size, 0);
      return new Values.Longs(numbers, null);
    }
    long[] words = Heap.longs(2 * size);
    int highBytes = Math.max(0, length - Long.BYTES);
    for (int i = 0; i < count; i++) {
      long low = bigEndian(from + i * length + highBytes, length - highBytes);
      words[2 * i] = low;
      words[2 * i + 1] = highBytes == 0 ? low >> 63 : bigEndian(from + i * length, highBytes);
    }
    return Values.Bigs.ofWords(words, false);
  }

  /** A number with a sign of up to eight bytes. The array has eight more after its values. */
  private long bigEndian(int at, int length) {
    return (long) BIG_LONGS.get(bytes, at) >> (Long.SIZE - 8 * length);
  }
}
