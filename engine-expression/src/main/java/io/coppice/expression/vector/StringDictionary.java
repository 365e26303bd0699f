package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.table.BytesTable;
import io.coppice.parts.expression.Values;
import java.util.BitSet;

/**
 * Gives codes to the strings of consecutive pieces of a column. A string under NULL is a value of
 * its own, so that no byte is lost. Confined to one thread.
 */
final class StringDictionary {
  /** So many rows show whether nearly all strings differ. */
  private static final int SAMPLE_ROWS = 1024;

  /** A table whose searches are longer was given strings that are made to collide. */
  private static final int MAX_PROBES = 512;

  private final BytesTable table = new BytesTable();

  /**
   * The code plus one of each value, or 0. A value is twice the number of its string, plus one
   * under NULL.
   */
  private int[] codeOfValue = new int[64];

  private int[] valueOfCode = new int[64];
  private int count;
  private boolean wasEmpty;

  /** The values so far, while no string has been added since they were given out. */
  private Values.Strings values;

  /** Whether it had no strings before the last piece. */
  boolean wasEmpty() {
    return wasEmpty;
  }

  /**
   * The codes of a piece. They are null if its strings mostly differ, or if it adds to a dictionary
   * of which it uses little. The dictionary is of no more use then.
   */
  CodedValues encode(Values.Strings strings) {
    int rows = strings.size();
    int before = count;
    wasEmpty = before == 0;
    int[] codes = Heap.ints(rows);
    for (int row = 0; row < rows; row++) {
      codes[row] = code(strings, row);
      int added = count - before;
      if (codes[row] < 0
          || added > rows / 2
          || (row == SAMPLE_ROWS && added > SAMPLE_ROWS - SAMPLE_ROWS / 16)) {
        return null;
      }
    }
    if (count > before) {
      if (!wasEmpty && count > 2L * usedCount(codes) + 64) {
        return null;
      }
      values = copy();
    }
    return values == null ? null : new CodedValues(values, RowCodes.of(codes, rows));
  }

  private int usedCount(int[] codes) {
    BitSet used = new BitSet(count);
    for (int code : codes) {
      used.set(code);
    }
    return used.cardinality();
  }

  /** The codes of the strings [from, to), whatever they add; null if a search is too long. */
  int[] codes(Values.Strings strings, int from, int to) {
    int[] codes = Heap.ints(to - from);
    for (int row = from; row < to; row++) {
      codes[row - from] = code(strings, row);
      if (codes[row - from] < 0) {
        return null;
      }
    }
    return codes;
  }

  /** The values so far, in the order of their codes. */
  Values.Strings copy() {
    int[] offsets = Heap.ints(count + 1);
    boolean[] nulls = null;
    for (int code = 0; code < count; code++) {
      int number = valueOfCode[code] / 2;
      offsets[code + 1] =
          ValueSizes.elementCount(
              (long) offsets[code] + table.offset(number + 1) - table.offset(number));
      if (valueOfCode[code] % 2 != 0) {
        nulls = nulls == null ? new boolean[count] : nulls;
        nulls[code] = true;
      }
    }
    byte[] bytes = Heap.bytes(offsets[count] + Slices.SHORT_BYTES);
    for (int code = 0; code < count; code++) {
      int from = table.offset(valueOfCode[code] / 2);
      System.arraycopy(
          table.bytes(), from, bytes, offsets[code], offsets[code + 1] - offsets[code]);
    }
    return new Values.Strings(bytes, offsets, false, nulls).notLent();
  }

  /** The code of a row, which is added if it is new; -1 if the search is too long. */
  private int code(Values.Strings strings, int row) {
    int number = table.number(strings.bytes, strings.offsets[row], strings.offsets[row + 1]);
    int value = 2 * number + (strings.isNull(row) ? 1 : 0);
    return value < codeOfValue.length && codeOfValue[value] != 0
        ? codeOfValue[value] - 1
        : add(value);
  }

  private int add(int value) {
    if (table.longestSearch() > MAX_PROBES) {
      return -1;
    }
    if (value >= codeOfValue.length) {
      codeOfValue = Heap.copyOf(codeOfValue, 2 * codeOfValue.length);
      valueOfCode = Heap.copyOf(valueOfCode, codeOfValue.length);
    }
    valueOfCode[count] = value;
    codeOfValue[value] = ++count;
    return count - 1;
  }
}
