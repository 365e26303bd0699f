package io.coppice.expression.vector;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * Makes {@link CompactColumn}s of the consecutive pieces of one column. Integers get the narrowest
 * width that their bounds allow, or become runs. Strings of which few differ get a dictionary,
 * which the next pieces share while it suits them. Confined to one thread.
 */
public final class Compactor {

  /** A dictionary with so many times more values than there are runs is not kept for those. */
  private static final int MAX_UNUSED_SHARE = 1024;

  /** So many pieces are copied as they are behind one whose strings mostly differ. */
  private static final int UNTRIED_PIECES = 8;

  /** With fewer rows for each value, flat bytes are smaller and read as quickly. */
  private static final int MIN_ROWS_OF_SPARSE_VALUE = 16;

  private StringDictionary strings = new StringDictionary();
  private int untried;

  /** A copy of a column that is no constant. Sparse integers stay sparse if they are few. */
  public CompactColumn of(BatchColumn column, DataType type) {
    CodedValues coded = column.coded();
    if (coded != null
        && coded.codes().isSparse()
        && coded.dictionary() instanceof Values.Longs numbers
        && numbers.size() <= column.rows() / MIN_ROWS_OF_SPARSE_VALUE) {
      Values kept = ScratchArrays.unlent(() -> copy(numbers));
      return new CompactColumn(null, new CodedValues(kept, coded.codes()));
    }
    CompactColumn compact = of(column.values(type));
    if (compact.values() instanceof Values.Longs numbers && numbers.nulls() != null) {
      numbers.buffer().noteBoundsWithoutZero();
    }
    return compact;
  }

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
    if (column.dictionary() instanceof Values.Strings strings) {
      strings.notLent();
    }
    RowCodes codes = column.codes().inRuns();
    int[] used = codes.runCodes();
    if (used != null && used.length < column.dictionary().size() / MAX_UNUSED_SHARE) {
      Values few = ScratchArrays.unlent(() -> column.dictionary().pick(used, used.length));
      return new CompactColumn(null, new CodedValues(few, RowCodes.ofRuns(codes.runEnds())));
    }
    return new CompactColumn(
        null, new CodedValues(column.dictionary(), codes.narrowed(column.dictionary().size())));
  }

  private static CodedValues inRuns(Values.Longs numbers) {
    CodedValues runs = NumberRuns.of(numbers);
    return runs == null ? null : new CodedValues(copy(runs.dictionary()), runs.codes());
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

  static Values copy(Values values) {
    boolean[] nulls = values.nulls() == null ? null : Arrays.copyOf(values.nulls(), values.size());
    if (values instanceof Values.Longs longs) {
      return new Values.Longs(longs.buffer().narrowed(), nulls);
    }
    if (values instanceof Values.Bigs bigs && bigs.hasWords() && bigs.unsignedBits() == 0) {
      Values.Bigs small =
          bigs.narrow() != null
              ? bigs
              : WideIntegers.ifNarrow(bigs.words(), bigs.size(), PlainType.INT128);
      if (small != null) {
        return Values.Bigs.ofNarrow(() -> copy(small.narrow())).withNulls(nulls);
      }
    }
    if (values instanceof Values.Lists lists) {
      return new Values.Lists(lists.offsets.clone(), copy(lists.elements), false, nulls);
    }
    if (values instanceof Values.Tuples tuples) {
      List<Values> elements = tuples.elements.stream().map(Compactor::copy).toList();
      return new Values.Tuples(tuples.size(), elements, false, nulls);
    }
    if (values instanceof Values.Strings texts) {
      return new Values.Strings(texts.bytes, texts.offsets, false, nulls).kept();
    }
    return values.pick(Offsets.first(values.size()), values.size());
  }
}
