package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Ranges of the rows of {@link CompactColumn}s of one type, which it puts one behind another.
 * Strings keep their codes if the dictionaries are small beside the rows. Confined to one thread.
 */
public final class ColumnRanges {
  private static final int CHUNK_ROWS = 512;

  private final List<Range> ranges = new ArrayList<>();
  private long rows;

  private record Range(CompactColumn of, int from, int to) {
    int rows() {
      return to - from;
    }
  }

  /** Adds the rows [from, to) of a column. Nothing is copied yet. */
  public void add(CompactColumn column, int from, int to) {
    ranges.add(new Range(column, from, to));
    rows += to - from;
  }

  /** All rows in arrays that may be kept. */
  public CompactColumn join(DataType type) {
    return ScratchArrays.unlent(() -> joined(type, false));
  }

  /** All rows; valid until the memory is released. */
  public CompactColumn join(DataType type, BatchMemory memory) {
    return memory.lendingTo(() -> joined(type, true));
  }

  /** All rows as a column of one batch; valid until the memory is released. */
  public BatchColumn open(DataType type, BatchMemory memory) {
    if (ranges.size() == 1) {
      return ranges.get(0).of.open(ranges.get(0).from, ranges.get(0).to, type, memory);
    }
    return join(type, memory).open(0, (int) rows, type, memory);
  }

  private CompactColumn joined(DataType type, boolean lent) {
    if (rows == 0) {
      return new CompactColumn(DefaultValues.empty(type), null);
    }
    if (ranges.size() == 1
        && rows == ranges.get(0).of.rows()
        && (lent || !ranges.get(0).of.isLent())) {
      return ranges.get(0).of;
    }
    CodedValues coded = withCodes();
    if (coded != null) {
      return new CompactColumn(null, coded, lent);
    }
    List<Concatenation.Range> flat = new ArrayList<>(ranges.size());
    for (Range range : ranges) {
      flat.add(range.of.flatRange(range.from, range.to));
    }
    return new CompactColumn(Concatenation.narrow(flat), null, lent);
  }

  /** Null if codes do not pay. */
  private CodedValues withCodes() {
    Map<Values, int[]> newCodes = new IdentityHashMap<>();
    long flatRows = 0;
    long valueCount = 0;
    Values last = null;
    for (Range range : ranges) {
      Values dictionary = range.of.dictionary();
      if (!(dictionary instanceof Values.Strings)) {
        flatRows += range.rows();
      } else if (!dictionary.equals(last) && !newCodes.containsKey(dictionary)) {
        newCodes.put(dictionary, null);
        valueCount += dictionary.size();
        last = dictionary;
      }
    }
    if (last == null || !CompactColumn.codesPay(valueCount + flatRows, rows)) {
      return null;
    }
    return newCodes.size() == 1 && flatRows == 0 ? withSameCodes(last) : withNewCodes(newCodes);
  }

  private NumberBuffer codesFor(Values dictionary) {
    Heap.taking(4L * rows);
    return NumberBuffer.forResults(
        RowCodes.layoutFor(dictionary.size()), ValueSizes.elementCount(rows));
  }

  private CodedValues withSameCodes(Values dictionary) {
    NumberBuffer codes = codesFor(dictionary);
    int at = 0;
    for (Range range : ranges) {
      NumberWidths.copy(range.of.codes(), range.from, codes, at, range.rows());
      at += range.rows();
    }
    return new CodedValues(dictionary, RowCodes.ofNarrow(codes));
  }

  /** Unites the dictionaries and the strings without codes; null if those are made to collide. */
  private CodedValues withNewCodes(Map<Values, int[]> newCodes) {
    StringDictionary united = new StringDictionary();
    int[][] tables = new int[ranges.size()][];
    for (int i = 0; i < tables.length; i++) {
      Range range = ranges.get(i);
      Values.Strings strings = (Values.Strings) range.of.values();
      tables[i] =
          range.of.dictionary() == null
              ? united.codes(strings, range.from, range.to)
              : newCodes.computeIfAbsent(strings, any -> united.codes(strings, 0, strings.size()));
      if (tables[i] == null) {
        return null;
      }
    }
    Values dictionary = united.copy();
    NumberBuffer codes = codesFor(dictionary);
    long[] chunk = new long[CHUNK_ROWS];
    for (int i = 0, at = 0; i < tables.length; at += ranges.get(i++).rows()) {
      Range range = ranges.get(i);
      if (range.of.dictionary() == null) {
        NumberWidths.copy(NumberBuffer.of(tables[i]), 0, codes, at, range.rows());
      } else {
        recode(range, tables[i], chunk, codes, at);
      }
    }
    return new CodedValues(dictionary, RowCodes.ofNarrow(codes));
  }

  private static void recode(Range range, int[] table, long[] chunk, NumberBuffer to, int at) {
    NumberBuffer old = range.of.codes();
    for (int done = 0; done < range.rows(); done += chunk.length) {
      int count = Math.min(chunk.length, range.rows() - done);
      old.read(range.from + done, chunk, count);
      lookUp(table, chunk, count);
      NumberWidths.write(chunk, to, at + done, count);
    }
  }

  private static void lookUp(int[] table, long[] chunk, int count) {
    for (int i = 0; i < count; i++) {
      chunk[i] = table[(int) chunk[i]];
    }
  }
}
