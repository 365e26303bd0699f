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
  private Concatenation() {}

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
    int[] starts = starts(columns);
    int total = starts[columns.length];
    boolean[] nulls = null;
    Values sample = columns[0];
    for (int c = 0; c < columns.length; c++) {
      sample = columns[c] instanceof Values.Nothings ? sample : columns[c];
      if (columns[c].nulls() != null) {
        nulls = nulls == null ? new boolean[total] : nulls;
        System.arraycopy(columns[c].nulls(), 0, nulls, starts[c], columns[c].size());
      }
    }
    return withoutNulls(sample, columns, starts, total).withNulls(nulls);
  }

  private static Values withoutNulls(Values sample, Values[] columns, int[] starts, int total) {
    if (sample instanceof Values.Longs) {
      return new Values.Longs(numbers(columns, starts, Values.Longs.constant(0).buffer()), null);
    }
    if (sample instanceof Values.Doubles) {
      return new Values.Doubles(
          numbers(columns, starts, Values.Doubles.constant(0).buffer()), null);
    }
    if (sample instanceof Values.Bigs) {
      return bigs(columns, starts, total);
    }
    if (sample instanceof Values.Strings) {
      return strings(columns, starts, total);
    }
    if (sample instanceof Values.Tuples tuples) {
      List<Values> elements = new ArrayList<>();
      for (int k = 0; k < tuples.elements.size(); k++) {
        Values[] inner = new Values[columns.length];
        for (int c = 0; c < columns.length; c++) {
          inner[c] = rows(((Values.Tuples) columns[c]).elements.get(k), columns[c].size());
        }
        elements.add(of(inner));
      }
      return new Values.Tuples(total, elements, false, null);
    }
    return sample instanceof Values.Lists
        ? lists(columns, starts, total)
        : Values.Nothings.of(total, false);
  }

  private static NumberBuffer numbers(Values[] columns, int[] starts, NumberBuffer zero) {
    NumberBuffer[] buffers = new NumberBuffer[columns.length];
    for (int c = 0; c < columns.length; c++) {
      buffers[c] =
          columns[c] instanceof Values.Longs longs
              ? longs.buffer()
              : columns[c] instanceof Values.Doubles doubles ? doubles.buffer() : zero;
    }
    Heap.taking(8L * starts[columns.length]);
    NumberBuffer all = NumberBuffer.forAll(starts[columns.length], buffers);
    for (int c = 0; c < columns.length; c++) {
      NumberWidths.copy(buffers[c], all, starts[c], columns[c].size());
    }
    return all;
  }

  private static Values rows(Values values, int count) {
    return values.size() == count ? values : values.pick(Offsets.first(count), count);
  }

  private static Values bigs(Values[] columns, int[] starts, int total) {
    long[] words = WideIntegers.allocate(total);
    for (int c = 0; c < columns.length && words != null; c++) {
      if (columns[c] instanceof Values.Bigs bigs) {
        long[] some = bigs.words();
        if (some == null) {
          words = null;
        } else {
          System.arraycopy(some, 0, words, 2 * starts[c], some.length);
        }
      }
    }
    if (words != null) {
      return Values.Bigs.ofWords(words, false);
    }
    BigInteger[] all = ValueSizes.bigs(total);
    Arrays.fill(all, BigInteger.ZERO);
    for (int c = 0; c < columns.length; c++) {
      if (columns[c] instanceof Values.Bigs bigs) {
        System.arraycopy(bigs.values(), 0, all, starts[c], bigs.size());
      }
    }
    return new Values.Bigs(all, false, null);
  }

  private static Values strings(Values[] columns, int[] starts, int total) {
    long sizeBytes = 0;
    for (Values column : columns) {
      sizeBytes +=
          column instanceof Values.Strings strings
              ? strings.offsets[strings.size()] - strings.offsets[0]
              : 0;
    }
    if (sizeBytes > Integer.MAX_VALUE - 32) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "strings of one batch exceed 2 GiB; use smaller batches");
    }
    byte[] bytes = ScratchArrays.bytes((int) sizeBytes + 16);
    int[] offsets = Heap.ints(total + 1);
    for (int c = 0; c < columns.length; c++) {
      int[] own =
          columns[c] instanceof Values.Strings strings
              ? strings.offsets
              : new int[columns[c].size() + 1];
      if (columns[c] instanceof Values.Strings strings) {
        System.arraycopy(
            strings.bytes, own[0], bytes, offsets[starts[c]], own[own.length - 1] - own[0]);
      }
      append(own, offsets, starts[c]);
    }
    return new Values.Strings(bytes, offsets, false, null);
  }

  private static Values lists(Values[] columns, int[] starts, int total) {
    Values[] elements = new Values[columns.length];
    int[] offsets = Heap.ints(total + 1);
    for (int c = 0; c < columns.length; c++) {
      Values.Lists packed = ((Values.Lists) columns[c]).packed(columns[c].size());
      elements[c] = packed.elements;
      append(packed.offsets, offsets, starts[c]);
    }
    return new Values.Lists(offsets, of(elements), false, null);
  }

  private static void append(int[] own, int[] offsets, int at) {
    int shift = offsets[at] - own[0];
    for (int i = 1; i < own.length; i++) {
      offsets[at + i] = own[i] + shift;
    }
  }
}
