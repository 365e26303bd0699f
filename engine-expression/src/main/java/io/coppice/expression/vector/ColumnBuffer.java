package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects rows of one column for an operator that holds them. Integers are narrowed, and strings
 * keep their codes while their dictionaries are small. Confined to one thread at a time.
 */
public final class ColumnBuffer {

  /** Longer strings could make a batch of codes too large once it is decoded. */
  private static final int MAX_CODED_BYTES = 256;

  private static final int FEW_ROWS = 4096;

  private final DataType type;
  private final List<CompactColumn> pieces = new ArrayList<>();

  /** The pieces before this one are never joined before the end. */
  private int settled;

  private long rows;
  private long flatBytes;
  private long heapBytes;

  /** The last dictionary that was taken, which is only recognized, and the values of all. */
  private Values last;

  private long valueCount;

  /** Lends the arrays of pieces, which are narrowed when they are joined; null for one piece. */
  private final ScratchArrays lender;

  private boolean onlyLends;

  public ColumnBuffer(DataType type) {
    this(type, new ScratchArrays());
  }

  private ColumnBuffer(DataType type, ScratchArrays lender) {
    this.type = type;
    this.lender = lender;
  }

  /** A buffer whose pieces lie in a memory. Its rows are only for {@link #lend}. */
  public static ColumnBuffer in(BatchMemory memory, DataType type) {
    ColumnBuffer buffer = new ColumnBuffer(type, memory.scratch());
    buffer.onlyLends = true;
    return buffer;
  }

  /** A buffer that copies each piece to its final form, so that a single one is copied once. */
  public static ColumnBuffer ofOnePiece(DataType type) {
    return new ColumnBuffer(type, null);
  }

  /** About the size of the rows without codes. */
  public long flatBytes() {
    return flatBytes;
  }

  /** The heap that the rows take. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Copies the rows [from, to) of a column, which is borrowed. */
  public void add(BatchColumn column, int from, int to) {
    if (from == to) {
      return;
    }
    CodedValues coded = column.coded();
    if (coded != null
        && coded.dictionary() instanceof Values.Strings strings
        && takes(strings, to - from)) {
      addCodes(strings, coded.codes().numbers(), from, to);
      return;
    }
    Values picked =
        onlyLends && to - from == column.rows() ? column.pickedInto(lender, type) : null;
    if (picked != null) {
      addPiece(new CompactColumn(picked, null, true));
      return;
    }
    CompactColumn kept = column.kept();
    if (kept != null) {
      add(kept, from, to);
    } else {
      add(column.values(type), from, to);
    }
  }

  /** Adds all rows of a column that is no constant and lies {@link #in} the buffer's memory. */
  public void adopt(BatchColumn column) {
    CodedValues coded = column.coded();
    if (coded != null
        && coded.dictionary() instanceof Values.Strings strings
        && takes(strings, column.rows())) {
      addCodes(strings, coded.codes().numbers(), 0, column.rows());
    } else {
      addPiece(new CompactColumn(column.values(type), null, true));
    }
  }

  /** Copies the rows [from, to) of values, which are borrowed. A constant has any row. */
  public void add(Values values, int from, int to) {
    if (values.constant() && values instanceof Values.Strings one) {
      Values.Strings dictionary = new Values.Strings(one.bytes, one.offsets, false, one.nulls());
      if (takes(dictionary, to - from)) {
        addCodes(dictionary, Values.Longs.constant(0).buffer(), from, to);
        return;
      }
    }
    List<Concatenation.Range> range = List.of(new Concatenation.Range(values, from, to));
    addPiece(
        lender == null
            ? new CompactColumn(ScratchArrays.unlent(() -> Concatenation.narrow(range)), null)
            : new CompactColumn(
                lender.lendingTo(() -> Concatenation.of(range, false)), null, true));
  }

  /** Adds the rows [from, to) of a column. All rows of a flat one are shared instead of copied. */
  public void add(CompactColumn column, int from, int to) {
    if (column.dictionary() instanceof Values.Strings strings && takes(strings, to - from)) {
      addCodes(strings, column.codes(), from, to);
    } else if (column.dictionary() == null && to - from == column.rows() && !column.isLent()) {
      addPiece(column);
    } else {
      Concatenation.Range range = column.flatRange(from, to);
      add(range.of(), range.from(), range.to());
    }
  }

  private boolean takes(Values.Strings dictionary, int moreRows) {
    if (dictionary.equals(last)) {
      return true;
    }
    long all = valueCount + dictionary.size();
    if (Threshold.DICTIONARY_HELD_VALUES.isExceededBy(all)
        || !CompactColumn.codesPay(all, rows + moreRows)) {
      return false;
    }
    for (int i = 0; i < dictionary.size(); i++) {
      if (dictionary.length(i) > MAX_CODED_BYTES) {
        return false;
      }
    }
    last = dictionary;
    valueCount = all;
    heapBytes += CompactColumn.sizeBytes(dictionary.kept());
    return true;
  }

  private void addCodes(Values.Strings dictionary, NumberBuffer codes, int from, int to) {
    Heap.taking(2L * (to - from));
    NumberBuffer own = NumberBuffer.allocate(RowCodes.layoutFor(dictionary.size()), to - from);
    NumberWidths.copy(codes, from, own, 0, to - from);
    addPiece(new CompactColumn(null, new CodedValues(dictionary.kept(), RowCodes.ofNarrow(own))));
  }

  private void addPiece(CompactColumn piece) {
    pieces.add(piece);
    rows += piece.rows();
    flatBytes += piece.flatBytes();
    heapBytes += piece.sizeBytes();
    if (Threshold.DICTIONARY_JOINED_PIECES.isReachedBy(pieces.size() - settled)) {
      List<CompactColumn> late = pieces.subList(settled, pieces.size());
      if (late.stream().mapToLong(CompactColumn::rows).sum() < FEW_ROWS) {
        CompactColumn joined = join(late);
        heapBytes += joined.heapBytes() - late.stream().mapToLong(CompactColumn::sizeBytes).sum();
        late.clear();
        pieces.add(joined);
      }
      settled = pieces.size();
    }
  }

  private CompactColumn join(List<CompactColumn> some) {
    return rangesOf(some).join(type);
  }

  private static ColumnRanges rangesOf(List<CompactColumn> some) {
    ColumnRanges ranges = new ColumnRanges();
    some.forEach(piece -> ranges.add(piece, 0, piece.rows()));
    return ranges;
  }

  /** The rows for a short look; valid until the memory is released or this is cleared. */
  public CompactColumn lend(BatchMemory memory) {
    return rangesOf(pieces).join(type, memory);
  }

  /** Hands the rows over, and is empty again. */
  public CompactColumn take() {
    CompactColumn all = join(pieces);
    clear();
    return all;
  }

  /** Drops all rows. */
  public void clear() {
    pieces.clear();
    if (lender != null) {
      lender.takeBack();
    }
    settled = 0;
    rows = 0;
    flatBytes = 0;
    heapBytes = 0;
    last = null;
    valueCount = 0;
  }
}
