package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Columns of one kind after each other, so that rows can be picked from all. Stateless. */
public final class Concatenation {
  /** So many integers show whether a range is too wide to be narrowed. */
  private static final int SAMPLE_ROWS = 8;

  private Concatenation() {}

  /** The rows [from, to) of values. A constant has any row. */
  public record Range(Values of, int from, int to) {
    int rows() {
      return to - from;
    }

    /** The same rows, of values that are no constant. */
    Range expanded() {
      return of.constant() ? new Range(of.full(rows()), 0, rows()) : this;
    }
  }

  /** Where the rows of each column begin, and the number of all. A constant has one row. */
  public static int[] starts(Values[] columns) {
    int[] starts = new int[columns.length + 1];
    for (int c = 0; c < columns.length; c++) {
      starts[c + 1] = ValueSizes.elementCount((long) starts[c] + columns[c].size());
    }
    return starts;
  }

  /** All rows. A column that is only NULL gives 0 or an empty string. */
  public static Values of(Values[] columns) {
    List<Range> ranges = new ArrayList<>(columns.length);
    for (Values column : columns) {
      ranges.add(new Range(column, 0, column.size()));
    }
    return of(ranges, false);
  }

  /** The rows of ranges, one at least. Integers of 64 bits, or of several layouts, are narrowed. */
  static Values narrow(List<Range> ranges) {
    return of(ranges, true);
  }

  /** The rows of ranges, one at least. */
  public static Values of(List<Range> ranges) {
    return of(ranges, false);
  }

  /** The rows of ranges, one at least. */
  static Values of(List<Range> ranges, boolean narrows) {
    long rows = 0;
    Values sample = ranges.get(0).of;
    for (Range range : ranges) {
      rows += range.rows();
      sample = range.of instanceof Values.Nothings ? sample : range.of;
    }
    int total = ValueSizes.elementCount(rows);
    boolean[] nulls = nulls(ranges, total);
    if (narrows && nulls != null) {
      nulls = NullFlags.ifAny(NumberBuffer.of(nulls));
    }
    if (sample instanceof Values.Longs) {
      return new Values.Longs(numbers(ranges, total, false, narrows), nulls);
    }
    if (sample instanceof Values.Doubles) {
      return new Values.Doubles(numbers(ranges, total, true, false), nulls);
    }
    if (sample instanceof Values.Bigs) {
      return bigs(ranges, total, narrows).withNulls(nulls);
    }
    if (sample instanceof Values.Strings) {
      return strings(ranges, total, nulls);
    }
    if (sample instanceof Values.Tuples tuples) {
      return new Values.Tuples(
          total, elements(ranges, tuples.elements.size(), narrows), false, nulls);
    }
    return sample instanceof Values.Lists
        ? lists(ranges, total, nulls, narrows)
        : Values.Nothings.of(total, false);
  }

  private static boolean[] nulls(List<Range> ranges, int total) {
    boolean[] nulls = null;
    int at = 0;
    for (Range range : ranges) {
      if (range.of.nulls() != null) {
        nulls = nulls == null ? new boolean[total] : nulls;
        if (range.of.constant()) {
          Arrays.fill(nulls, at, at + range.rows(), range.of.isNull(0));
        } else {
          System.arraycopy(range.of.nulls(), range.from, nulls, at, range.rows());
        }
      }
      at += range.rows();
    }
    return nulls;
  }

  private static NumberBuffer numbers(
      List<Range> ranges, int total, boolean floats, boolean narrows) {
    NumberBuffer[] buffers = new NumberBuffer[ranges.size()];
    for (int i = 0; i < buffers.length; i++) {
      Values values = ranges.get(i).of;
      buffers[i] =
          values instanceof Values.Longs longs
              ? longs.buffer()
              : values instanceof Values.Doubles doubles
                  ? doubles.buffer()
                  : floats
                      ? NumberBuffer.of(new double[1], true)
                      : NumberBuffer.of(new long[1], true);
    }
    Heap.taking(8L * total);
    NumberBuffer all =
        narrows ? narrowFor(buffers, ranges, total) : NumberBuffer.forAll(total, buffers);
    for (int i = 0, at = 0; i < buffers.length; at += ranges.get(i++).rows()) {
      NumberWidths.copy(buffers[i], ranges.get(i).from, all, at, ranges.get(i).rows());
    }
    return all;
  }

  /**
   * Integers of one narrow layout keep it, so that they are neither read for bounds nor changed.
   */
  private static NumberBuffer narrowFor(NumberBuffer[] buffers, List<Range> ranges, int total) {
    NumberBuffer first = buffers[0];
    boolean kept = !first.constant() && first.widthBytes() < Long.BYTES;
    for (NumberBuffer buffer : buffers) {
      kept &= buffer.layout == first.layout && buffer.base == first.base;
    }
    Bounds all = null;
    for (int i = 0; i < buffers.length; i++) {
      Range range = ranges.get(i);
      Bounds own = buffers[i].notedBounds();
      if (own == null && kept) {
        return first.forSome(total).having(null);
      }
      if (range.rows() > 0) {
        own = own != null ? own : bounds(buffers[i], range.from, range.to);
        all = all == null ? own : all.union(own);
      }
    }
    return kept
        ? first.forSome(total).having(all)
        : NumberBuffer.forBounds(all == null ? new Bounds(0, 0) : all, total);
  }

  private static Bounds bounds(NumberBuffer numbers, int from, int to) {
    Bounds sample = NumberFolds.bounds(numbers, from, Math.min(to, from + SAMPLE_ROWS));
    return sample.count() > 1L << Integer.SIZE ? Bounds.ALL : NumberFolds.bounds(numbers, from, to);
  }

  private static List<Values> elements(List<Range> ranges, int count, boolean narrows) {
    List<Values> elements = new ArrayList<>(count);
    for (int k = 0; k < count; k++) {
      List<Range> inner = new ArrayList<>(ranges.size());
      for (Range range : ranges) {
        Values element = ((Values.Tuples) range.of).elements.get(k);
        inner.add(
            new Range(range.of.constant() ? element.constantAt(0) : element, range.from, range.to));
      }
      elements.add(of(inner, narrows));
    }
    return elements;
  }

  private static Values bigs(List<Range> ranges, int total, boolean narrows) {
    List<Range> narrow = new ArrayList<>(ranges.size());
    for (Range range : ranges) {
      Values numbers = WideIntegers.narrowest(range.of);
      if (numbers instanceof Values.Bigs) {
        return bigWords(ranges, total);
      }
      narrow.add(new Range(numbers, range.from, range.to));
    }
    return Values.Bigs.ofNarrow(
        () -> new Values.Longs(numbers(narrow, total, false, narrows), null));
  }

  /** The same rows. Narrow numbers are copied, so that their holder does not keep wider ones. */
  private static Range widenable(Range range) {
    return range.of instanceof Values.Bigs bigs && bigs.narrow() != null
        ? new Range(bigs(List.of(range), range.rows(), false), 0, range.rows())
        : range.expanded();
  }

  private static Values bigWords(List<Range> ranges, int total) {
    long[] words = WideIntegers.allocate(total);
    int unsignedBits = 0;
    int at = 0;
    for (Range given : ranges) {
      Range range = widenable(given);
      if (range.of instanceof Values.Bigs bigs) {
        long[] some = bigs.hasWords() ? bigs.storedWords() : WideIntegers.words(objects(range));
        if (some == null) {
          return bigObjects(ranges, total);
        }
        System.arraycopy(
            some, bigs.hasWords() ? 2 * range.from : 0, words, 2 * at, 2 * range.rows());
        unsignedBits = Math.max(unsignedBits, bigs.unsignedBits());
      }
      at += range.rows();
    }
    return Values.Bigs.ofStoredWords(words, unsignedBits);
  }

  private static Values bigObjects(List<Range> ranges, int total) {
    BigInteger[] all = ValueSizes.bigs(total);
    Arrays.fill(all, BigInteger.ZERO);
    int at = 0;
    for (Range range : ranges) {
      if (range.of instanceof Values.Bigs) {
        System.arraycopy(objects(widenable(range)), 0, all, at, range.rows());
      }
      at += range.rows();
    }
    return new Values.Bigs(all, false, null);
  }

  private static BigInteger[] objects(Range range) {
    Values.Bigs bigs = (Values.Bigs) range.of;
    return bigs.hasWords()
        ? WideIntegers.objects(
            Arrays.copyOfRange(bigs.storedWords(), 2 * range.from, 2 * range.to),
            bigs.unsignedBits())
        : Arrays.copyOfRange(bigs.values(), range.from, range.to);
  }

  private static Values strings(List<Range> ranges, int total, boolean[] nulls) {
    long sizeBytes = 0;
    for (Range range : ranges) {
      if (range.of instanceof Values.Strings strings) {
        sizeBytes +=
            strings.constant()
                ? (long) strings.length(0) * range.rows()
                : strings.offsets[range.to] - strings.offsets[range.from];
      }
    }
    if (sizeBytes > Integer.MAX_VALUE - 2 * Slices.SHORT_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "strings of one batch exceed 2 GiB; use smaller batches, as with a lower max_block_size");
    }
    byte[] bytes = ScratchArrays.bytes((int) sizeBytes + Slices.SHORT_BYTES);
    int[] offsets = Heap.ints(total + 1);
    int at = 0;
    for (Range given : ranges) {
      Range range = given.rows() == 1 && given.from == 0 ? given : given.expanded();
      if (range.of instanceof Values.Strings strings) {
        int start = strings.offsets[range.from];
        System.arraycopy(
            strings.bytes, start, bytes, offsets[at], strings.offsets[range.to] - start);
        append(strings.offsets, range, offsets, at);
      } else {
        Arrays.fill(offsets, at + 1, at + range.rows() + 1, offsets[at]);
      }
      at += range.rows();
    }
    return new Values.Strings(bytes, offsets, false, nulls);
  }

  private static Values lists(List<Range> ranges, int total, boolean[] nulls, boolean narrows) {
    List<Range> elements = new ArrayList<>(ranges.size());
    int[] offsets = Heap.ints(total + 1);
    int at = 0;
    for (Range given : ranges) {
      Range range = given.expanded();
      Values.Lists lists = (Values.Lists) range.of;
      elements.add(new Range(lists.elements, lists.offsets[range.from], lists.offsets[range.to]));
      append(lists.offsets, range, offsets, at);
      at += range.rows();
    }
    return new Values.Lists(offsets, of(elements, narrows), false, nulls);
  }

  /** The JIT adds in wide registers only at one index, so the offsets are copied first. */
  private static void append(int[] own, Range range, int[] offsets, int at) {
    int shift = offsets[at] - own[range.from];
    int end = at + range.rows() + 1;
    System.arraycopy(own, range.from + 1, offsets, at + 1, range.rows());
    for (int i = at + 1; shift != 0 && i < end; i++) {
      offsets[i] += shift;
    }
  }
}
