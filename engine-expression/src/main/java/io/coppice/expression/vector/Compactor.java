package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * Makes {@link CompactColumn}s of the consecutive pieces of one column. Integers get the narrowest
 * width that their bounds allow, or become runs. Strings of which few differ get a dictionary,
 * which the next pieces share while it suits them. Confined to one thread.
 */
public final class Compactor {
  /** Shorter runs save little, and cost a step each. */
  private static final int MIN_MEAN_RUN = 64;

  /** So many pieces are copied as they are behind one whose strings mostly differ. */
  private static final int UNTRIED_PIECES = 8;

  private StringDictionary strings = new StringDictionary();
  private int untried;

  /** A copy of values that are no constant. */
  public CompactColumn of(Values values) {
    return ScratchArrays.unlent(
        () -> {
          CodedValues coded =
              values instanceof Values.Longs longs
                  ? inRuns(longs)
                  : values instanceof Values.Strings texts ? withDictionary(texts) : null;
          return coded != null ? of(coded) : new CompactColumn(copy(values), null);
        });
  }

  /** As {@link #of(Values)}, for rows that are read in any order. */
  public CompactColumn withoutRuns(Values values) {
    return values instanceof Values.Longs
        ? ScratchArrays.unlent(() -> new CompactColumn(copy(values), null))
        : of(values);
  }

  /** A copy of the codes. The dictionary is shared, so its arrays must not be lent. */
  public static CompactColumn of(CodedValues column) {
    int[] ends = column.codes().runEnds() == null ? runEnds(column.codes()) : null;
    if (ends != null && ends.length == 1) {
      // The other values of a large dictionary are not worth keeping for one.
      int[] code = {column.codes().ints()[0]};
      Values only = ScratchArrays.unlent(() -> column.dictionary().pick(code, 1));
      return new CompactColumn(null, new CodedValues(only, RowCodes.ofRuns(ends)));
    }
    RowCodes codes = column.codes().narrowed(column.dictionary().size());
    return new CompactColumn(null, new CodedValues(column.dictionary(), codes));
  }

  private static int[] runEnds(RowCodes codes) {
    return runEnds(NumberBuffer.of(codes.ints(), codes.size()));
  }

  private static CodedValues inRuns(Values.Longs numbers) {
    int[] ends = numbers.nulls() == null ? runEnds(numbers.buffer()) : null;
    if (ends == null) {
      return null;
    }
    int[] lasts = Arrays.stream(ends).map(end -> end - 1).toArray();
    return new CodedValues(copy(numbers.pick(lasts, lasts.length)), RowCodes.ofRuns(ends));
  }

  /** The row before which each run of equal integers ends; null if the runs are short. */
  private static int[] runEnds(NumberBuffer numbers) {
    int[] ends = new int[numbers.size / MIN_MEAN_RUN];
    long[] block = new long[Math.min(numbers.size, 512)];
    int count = 0;
    long last = ends.length == 0 ? 0 : numbers.get(0);
    for (int first = 0; first < numbers.size && count < ends.length; first += block.length) {
      int size = Math.min(block.length, numbers.size - first);
      numbers.read(first, block, size);
      for (int i = 0; i < size && count < ends.length; i++) {
        if (block[i] != last) {
          ends[count++] = first + i;
          last = block[i];
        }
      }
    }
    if (count == ends.length) {
      return null;
    }
    ends[count++] = numbers.size;
    return Arrays.copyOf(ends, count);
  }

  private CodedValues withDictionary(Values.Strings texts) {
    if (untried > 0) {
      untried--;
      return null;
    }
    CodedValues coded = strings.encode(texts);
    if (coded == null && !strings.wasEmpty()) {
      strings = new StringDictionary();
      coded = strings.encode(texts);
    }
    if (coded == null) {
      strings = new StringDictionary();
      untried = UNTRIED_PIECES;
    }
    return coded;
  }

  private static Values copy(Values values) {
    boolean[] nulls = values.nulls() == null ? null : Arrays.copyOf(values.nulls(), values.size());
    if (values instanceof Values.Longs longs) {
      return new Values.Longs(longs.buffer().narrowed(), nulls);
    }
    if (values instanceof Values.Lists lists) {
      return new Values.Lists(lists.offsets.clone(), copy(lists.elements), false, nulls);
    }
    if (values instanceof Values.Tuples tuples) {
      List<Values> elements = tuples.elements.stream().map(Compactor::copy).toList();
      return new Values.Tuples(tuples.size(), elements, false, nulls);
    }
    if (values instanceof Values.Strings texts) {
      byte[] bytes = Heap.bytes(texts.end() + Slices.SHORT_BYTES);
      System.arraycopy(texts.bytes, 0, bytes, 0, texts.end());
      return new Values.Strings(bytes, texts.offsets.clone(), false, nulls);
    }
    return values.pick(Offsets.first(values.size()), values.size());
  }
}
