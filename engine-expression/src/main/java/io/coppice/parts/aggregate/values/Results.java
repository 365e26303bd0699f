package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;

/** Makes the results of aggregate functions, each as a copy. Stateless. */
public final class Results {
  private Results() {}

  /** The first integers of an array, cut or widened to a type. */
  public static Values of(long[] values, int count, DataType declared) {
    DataType type = declared.bare();
    if (Types.big(type)) {
      long[] words = WideIntegers.allocate(count);
      for (int i = 0; i < count; i++) {
        words[2 * i] = values[i];
        words[2 * i + 1] = values[i] >> 63;
      }
      return Values.Bigs.wrapped(words, type, false);
    }
    return new Values.Longs(copy(NumberBuffer.of(values, false), count, type), null);
  }

  /** The first floats of an array, rounded to a type. */
  public static Values of(double[] values, int count, DataType declared) {
    DataType type = declared.bare();
    NumberBuffer floats = copy(NumberBuffer.of(values, false), count, type);
    for (int i = 0; type == PlainType.BFLOAT16 && i < count; i++) {
      floats.doubles[i] =
          Float.intBitsToFloat(Float.floatToRawIntBits((float) values[i]) & ~0xFFFF);
    }
    return new Values.Doubles(floats, null);
  }

  /** Numbers of up to 64 bits, from their bits. The array is taken over. */
  public static Values ofBits(long[] bits, DataType declared) {
    DataType type = declared.bare();
    int unused = Long.SIZE - Byte.SIZE * type.widthBytes();
    if (!type.isFloat()) {
      for (int i = 0; unused > 0 && i < bits.length; i++) {
        bits[i] = bits[i] << unused >> unused;
      }
      return of(bits, bits.length, type);
    }
    if (type == PlainType.FLOAT32) {
      float[] floats = Heap.floats(bits.length);
      for (int i = 0; i < bits.length; i++) {
        floats[i] = Float.intBitsToFloat((int) bits[i]);
      }
      return new Values.Doubles(NumberBuffer.of(floats), null);
    }
    double[] doubles = Heap.doubles(bits.length);
    Arrays.setAll(
        doubles,
        i ->
            unused == 0
                ? Double.longBitsToDouble(bits[i])
                : Float.intBitsToFloat((int) bits[i] << 16));
    return new Values.Doubles(doubles, false, null);
  }

  private static NumberBuffer copy(NumberBuffer from, int count, DataType type) {
    Heap.taking(8L * count);
    return from.first(count, NumberBuffer.layoutOf(type));
  }

  /** Averages. Those of dates and times are rounded, half to even. */
  public static Values ofAverages(double[] values, int count, DataType type) {
    if (type.isFloat()) {
      return of(values, count, type);
    }
    long[] nearest = Heap.longs(count);
    for (int i = 0; i < count; i++) {
      nearest[i] = (long) Math.rint(values[i]);
    }
    return of(nearest, count, type);
  }

  /** The offsets of so many arrays of the given sizes. */
  public static int[] offsets(int count, IntUnaryOperator sizeOf) {
    int[] offsets = Heap.ints(count + 1);
    for (int row = 0; row < count; row++) {
      offsets[row + 1] = ValueSizes.elementCount((long) offsets[row] + sizeOf.applyAsInt(row));
    }
    return offsets;
  }

  public static Values arrays(int[] offsets, Values elements) {
    return new Values.Lists(offsets, elements, false, null);
  }

  /** Tuples of columns that have equally many rows. */
  public static Values tuples(Values... elements) {
    return new Values.Tuples(elements[0].size(), List.of(elements), false, null);
  }

  /** Values with NULL in some more rows. */
  public static Values withNulls(Values values, IntPredicate isNull) {
    boolean[] nulls = null;
    for (int row = 0; row < values.size(); row++) {
      if (isNull.test(row)) {
        nulls = nulls == null ? new boolean[values.size()] : nulls;
        nulls[row] = true;
      }
    }
    return nulls == null ? values : values.withNulls(NullFlags.either(values.nulls(), nulls));
  }
}
