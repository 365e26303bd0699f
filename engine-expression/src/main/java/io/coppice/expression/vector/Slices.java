package io.coppice.expression.vector;

import io.coppice.base.bytes.Memory;
import io.coppice.base.duty.Cancellation;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/**
 * Makes strings of ranges of others, in an array of just their size. A <b>slice</b> is a range of
 * bytes, with its start in the upper half of a long and its end in the lower. Stateless.
 */
public final class Slices {
  public static final long EMPTY = 0;

  /** Up to so many bytes are copied as whole words, because a call costs more. */
  public static final int SHORT_BYTES = 32;

  private Slices() {}

  public static long of(int from, int to) {
    return (long) from << 32 | to;
  }

  public static int from(long slice) {
    return (int) (slice >>> 32);
  }

  public static int to(long slice) {
    return (int) slice;
  }

  /** The strings of a column of slices, each of which lies within the string of its row. */
  static Values.Strings cut(Values.Strings strings, Values.Longs slices) {
    long[] ranges = slices.buffer().longs;
    int count = slices.size();
    int[] offsets = new int[count + 1];
    long total = 0;
    for (int i = 0; i < count; i++) {
      total += to(ranges[i]) - from(ranges[i]);
      offsets[i + 1] = (int) total;
    }
    if (count == strings.size() && total == strings.end() - strings.offsets[0]) {
      return new Values.Strings(strings.bytes, strings.offsets, slices.constant(), null);
    }
    byte[] bytes = strings.bytes;
    byte[] out = RawBytes.scratch(total + SHORT_BYTES);
    for (int i = 0; i < count; i++) {
      copy(bytes, from(ranges[i]), out, offsets[i], offsets[i + 1] - offsets[i]);
    }
    return new Values.Strings(out, offsets, slices.constant(), null);
  }

  /** The strings of several columns, joined in each of so many rows. */
  public static Values.Strings joined(Values.Strings[] parts, int count, boolean constant) {
    long total = 0;
    for (Values.Strings part : parts) {
      total +=
          part.constant() ? (long) count * part.length(0) : part.offsets[count] - part.offsets[0];
    }
    byte[] out = RawBytes.scratch(total + SHORT_BYTES);
    int[] offsets = new int[count + 1];
    int at = 0;
    for (int row = 0; row < count; row++) {
      for (Values.Strings part : parts) {
        int index = row & part.mask();
        int from = part.offsets[index];
        int length = part.offsets[index + 1] - from;
        copy(part.bytes, from, out, at, length);
        at += length;
      }
      offsets[row + 1] = at;
    }
    return new Values.Strings(out, offsets, constant, null);
  }

  /** The strings of each of packed arrays, joined with a separator. */
  public static Values.Strings joined(int[] arrays, Values.Strings texts, byte[] separator) {
    int count = arrays.length - 1;
    int[] source = texts.offsets;
    int[] offsets = new int[count + 1];
    long total = 0;
    for (int row = 0; row < count; row++) {
      long gaps = Math.max(0, arrays[row + 1] - arrays[row] - 1);
      total += source[arrays[row + 1]] - source[arrays[row]] + gaps * separator.length;
      offsets[row + 1] = (int) total;
    }
    byte[] out = RawBytes.scratch(total + SHORT_BYTES);
    Cancellation.spend(total / Long.BYTES);
    byte[] between = Arrays.copyOf(separator, separator.length + SHORT_BYTES);
    long word = Memory.getLong(between, 0);
    for (int row = 0; row < count; row++) {
      int at = offsets[row];
      for (int j = arrays[row]; j < arrays[row + 1]; j++) {
        int length = source[j + 1] - source[j];
        copy(texts.bytes, source[j], out, at, length);
        at += length;
        if (separator.length <= Long.BYTES) { // the next row overwrites the last one
          Memory.putLong(out, at, word);
        } else if (j + 1 < arrays[row + 1]) {
          copy(between, 0, out, at, separator.length);
        }
        at += separator.length;
      }
    }
    return new Values.Strings(out, offsets, false, null);
  }

  /** Copies bytes. Those after them in the target may change. */
  public static void copy(byte[] from, int start, byte[] to, int at, int length) {
    if ((start | at | length | SHORT_BYTES - length) >= 0
        && start <= from.length - SHORT_BYTES
        && at <= to.length - SHORT_BYTES) {
      Memory.putLong(to, at, Memory.getLong(from, start));
      Memory.putLong(to, at + 8, Memory.getLong(from, start + 8));
      Memory.putLong(to, at + 16, Memory.getLong(from, start + 16));
      Memory.putLong(to, at + 24, Memory.getLong(from, start + 24));
    } else {
      System.arraycopy(from, start, to, at, length);
    }
  }
}
