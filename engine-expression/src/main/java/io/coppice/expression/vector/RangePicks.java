package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/** Copies ranges of the rows of a column, such as the elements of some arrays. Stateless. */
public final class RangePicks {
  private RangePicks() {}

  /**
   * So many ranges, one behind another; never a constant. Range {@code i} begins at row {@code
   * starts[i]}, and becomes the rows {@code [offsets[i], offsets[i + 1])}. The first offset is 0.
   */
  public static Values of(Values values, int[] starts, int[] offsets, int count) {
    int total = offsets[count];
    if (values.constant() || values instanceof Values.Bigs || values instanceof Values.Nothings) {
      return values.pick(Offsets.sequences(starts, 1, offsets, count), total);
    }
    boolean[] nulls = null;
    if (values.nulls() != null) {
      Heap.taking(total);
      nulls = new boolean[total];
      Memory.copyRanges(values.nulls(), starts, nulls, offsets, count);
    }
    if (values instanceof Values.Longs longs) {
      return new Values.Longs(numbers(longs.buffer(), starts, offsets, count), nulls);
    }
    if (values instanceof Values.Doubles doubles) {
      return new Values.Doubles(numbers(doubles.buffer(), starts, offsets, count), nulls);
    }
    if (values instanceof Values.Strings strings) {
      Contents inner = new Contents(strings.offsets, starts, offsets, count);
      byte[] bytes = RawBytes.scratch(inner.total + Slices.SHORT_BYTES);
      Memory.copyRanges(strings.bytes, inner.starts, bytes, inner.ends, count);
      return new Values.Strings(bytes, inner.rowOffsets(), false, nulls);
    }
    if (values instanceof Values.Lists lists) {
      Contents inner = new Contents(lists.offsets, starts, offsets, count);
      ValueSizes.elementCount(inner.total);
      Values elements = of(lists.elements, inner.starts, inner.ends, count);
      return new Values.Lists(inner.rowOffsets(), elements, false, nulls);
    }
    List<Values> elements = new ArrayList<>();
    for (Values element : ((Values.Tuples) values).elements) {
      elements.add(of(element, starts, offsets, count));
    }
    return new Values.Tuples(total, elements, false, nulls);
  }

  /** All strings of a column, so many times in turn. None is NULL. */
  public static Values.Strings repeated(Values.Strings strings, int times) {
    int size = strings.size();
    int sizeBytes = strings.end();
    byte[] bytes = RawBytes.scratch((long) sizeBytes * times + Slices.SHORT_BYTES);
    System.arraycopy(strings.bytes, 0, bytes, 0, times == 0 ? 0 : sizeBytes);
    for (long done = sizeBytes; done < (long) sizeBytes * times; done *= 2) {
      System.arraycopy(
          bytes, 0, bytes, (int) done, (int) Math.min(done, (long) sizeBytes * times - done));
    }
    int[] offsets = Heap.ints(size * times + 1);
    for (int j = 1, row = 0, shift = 0; j < offsets.length; j++) {
      offsets[j] = strings.offsets[++row] + shift;
      if (row == size) {
        row = 0;
        shift += sizeBytes;
      }
    }
    return new Values.Strings(bytes, offsets, false, null);
  }

  private static NumberBuffer numbers(NumberBuffer from, int[] starts, int[] offsets, int count) {
    Heap.taking((long) from.widthBytes() * offsets[count]);
    NumberBuffer out = from.forSome(offsets[count]);
    Memory.copyRanges(from.array(), starts, out.array(), offsets, count);
    return out;
  }

  /** The bytes of a range of strings, or the elements of a range of arrays, are a range too. */
  private static final class Contents {
    private final int[] source;
    private final int[] rowStarts;
    private final int[] rowEnds;
    private final int count;
    final int[] starts;
    final int[] ends;
    final long total;

    Contents(int[] source, int[] rowStarts, int[] rowEnds, int count) {
      this.source = source;
      this.rowStarts = rowStarts;
      this.rowEnds = rowEnds;
      this.count = count;
      int[] firsts = ScratchArrays.ints(count);
      int[] sums = ScratchArrays.ints(count + 1);
      sums[0] = 0;
      long sum = 0;
      for (int i = 0; i < count; i++) {
        int first = source[rowStarts[i]];
        sum += source[rowStarts[i] + rowEnds[i + 1] - rowEnds[i]] - first;
        firsts[i] = first;
        sums[i + 1] = (int) sum;
      }
      this.starts = firsts;
      this.ends = sums;
      this.total = sum;
    }

    /** The offsets of the rows that are taken. */
    int[] rowOffsets() {
      int[] out = Heap.ints(rowEnds[count] + 1);
      for (int i = 0; i < count; i++) {
        int shift = ends[i] - starts[i];
        int from = rowStarts[i];
        int at = rowEnds[i];
        // Four at a time, so that most ranges take one turn. The next range overwrites the excess.
        int end = rowEnds[i + 1];
        for (; at < end && at < out.length - 4 && from < source.length - 4; at += 4, from += 4) {
          out[at + 4] = source[from + 4] + shift;
          out[at + 1] = source[from + 1] + shift;
          out[at + 2] = source[from + 2] + shift;
          out[at + 3] = source[from + 3] + shift;
        }
        while (at < end) {
          out[++at] = source[++from] + shift;
        }
      }
      return out;
    }
  }
}
