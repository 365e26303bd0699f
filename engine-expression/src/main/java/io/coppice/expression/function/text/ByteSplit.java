package io.coppice.expression.function.text;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.parts.expression.Values;

/** Splits all strings of a column at one byte, with one search through the column. Stateless. */
final class ByteSplit {
  private ByteSplit() {}

  static Values of(Values.Strings strings, byte separator) {
    long[] marks = ScratchArrays.longs(strings.end() / Long.SIZE + 1);
    int count = mark(strings.bytes, strings.end(), (separator & 0xFFL) * ByteScans.ONES, marks);
    int[] separators = ScratchArrays.ints(count + 1);
    list(marks, separators, count);
    separators[count] = strings.end();
    byte[] bytes = RawBytes.scratch((long) strings.end() + Slices.SHORT_BYTES);
    copyBetween(strings.bytes, separators, count, bytes);
    int[] ends = Heap.ints(ValueSizes.elementCount(1L + count + strings.size()));
    int[] offsets = Heap.ints(strings.size() + 1);
    cut(strings.offsets, separators, ends, offsets);
    return new Values.Lists(
        offsets, new Values.Strings(bytes, ends, false, null), strings.constant(), null);
  }

  /** Sets a bit for each separator before the end, and returns their number. */
  private static int mark(byte[] bytes, int end, long separators, long[] marks) {
    int count = 0;
    for (int word = 0; word <= end / Long.SIZE; word++) {
      int from = word * Long.SIZE;
      long bits = ByteScans.equalBits(bytes, from, separators);
      marks[word] = end - from >= Long.SIZE ? bits : bits & ~(-1L << (end - from));
      count += Long.bitCount(marks[word]);
    }
    return count;
  }

  private static void list(long[] marks, int[] separators, int count) {
    for (int word = 0, next = 0; next < count; word++) {
      for (long bits = marks[word]; bits != 0; bits &= bits - 1) {
        separators[next++] = word * Long.SIZE + Long.numberOfTrailingZeros(bits);
      }
    }
  }

  private static void copyBetween(byte[] from, int[] separators, int count, byte[] to) {
    for (int i = 0, start = 0; i <= count; start = separators[i++] + 1) {
      Slices.copy(from, start, to, start - i, separators[i] - start);
    }
  }

  /** A piece ends at each separator, and where its string ends. */
  private static void cut(int[] stringEnds, int[] separators, int[] ends, int[] offsets) {
    for (int row = 1, next = 0; row < offsets.length; row++) {
      for (; separators[next] < stringEnds[row]; next++) {
        ends[next + row] = separators[next] - next;
      }
      ends[next + row] = stringEnds[row] - next;
      offsets[row] = next + row;
    }
  }
}
