package io.coppice.expression.vector;

import java.util.Arrays;

/**
 * The place in a dictionary of each row's value. There is a code for each row, or one for each run
 * of rows, or one for each of the few rows that do not have the default. Immutable.
 */
public final class RowCodes {
  private final int size;

  /** Null for runs and sparse codes. None is negative, and they have no base. */
  private final NumberBuffer codes;

  /** The row before which each run ends, or null. A run may be empty. */
  private final int[] runEnds;

  private final int[] runCodes;

  /**
   * The rows of sparse codes, ascending; or null. Row {@code sparseRows[i]} has the code {@code i},
   * and all other rows have the next code.
   */
  private final int[] sparseRows;

  private RowCodes(int size, NumberBuffer codes) {
    this.size = size;
    this.codes = codes;
    this.runEnds = null;
    this.runCodes = null;
    this.sparseRows = null;
  }

  private RowCodes(int[] runEnds, int[] runCodes) {
    this.size = runEnds[runEnds.length - 1];
    this.codes = null;
    this.runEnds = runEnds;
    this.runCodes = runCodes;
    this.sparseRows = null;
  }

  private RowCodes(int[] sparseRows, int size) {
    this.size = size;
    this.codes = null;
    this.runEnds = null;
    this.runCodes = null;
    this.sparseRows = sparseRows;
  }

  /**
   * So many rows, of which {@code rows[i]} has the code {@code i}. All others have the code {@code
   * rows.length}. The rows ascend, and are taken over.
   */
  public static RowCodes ofSparse(int[] rows, int size) {
    return rows.length == 0 ? ofOneRun(0, size) : new RowCodes(rows, size);
  }

  /** The rows of {@linkplain #ofSparse sparse} codes, and else null. */
  int[] sparseRows() {
    return sparseRows;
  }

  /** Whether only few rows have a code of their own. */
  public boolean isSparse() {
    return sparseRows != null;
  }

  /** The first codes of an array, which is borrowed. */
  public static RowCodes of(int[] codes, int size) {
    return new RowCodes(size, NumberBuffer.of(codes, size));
  }

  /** The first codes of an array, which have no sign and are borrowed. */
  static RowCodes of(short[] codes, int size) {
    return new RowCodes(size, NumberBuffer.ofUnsigned(codes, size));
  }

  /** Codes that are given as numbers, which are borrowed. None is negative. */
  public static RowCodes of(NumberBuffer codes) {
    boolean fit = codes.base == 0 && codes.ints != null;
    return new RowCodes(
        codes.size,
        fit ? codes : Loops.copy(codes, NumberBuffer.forResults(NumberBuffer.INT32, codes.size)));
  }

  /** Codes in the {@link #layoutFor} their values, which are borrowed. */
  static RowCodes ofNarrow(NumberBuffer codes) {
    return new RowCodes(codes.size, codes);
  }

  /** The narrowest layout for the codes of so many values. */
  static int layoutFor(int valueCount) {
    return valueCount <= 1 << 8
        ? NumberBuffer.UINT8
        : valueCount <= 1 << 16 ? NumberBuffer.UINT16 : NumberBuffer.INT32;
  }

  /** The code of each row, at the width that it has. Runs are expanded. */
  public NumberBuffer numbers() {
    return codes != null ? codes : NumberBuffer.of(ints(), size);
  }

  /** Runs, one at least, that end before these rows. Run {@code i} has the code {@code i}. */
  public static RowCodes ofRuns(int[] ends) {
    return new RowCodes(ends, Offsets.first(ends.length));
  }

  /** So many rows with one code. */
  public static RowCodes ofOneRun(int code, int size) {
    return new RowCodes(new int[] {size}, new int[] {code});
  }

  /** The same codes in runs if those are long, and else these. */
  public RowCodes inRuns() {
    int[] ends = codes != null ? NumberRuns.ends(codes) : null;
    if (ends == null) {
      return this;
    }
    int[] ofRuns = new int[ends.length];
    Arrays.setAll(ofRuns, run -> (int) codes.get(ends[run] - 1));
    return new RowCodes(ends, ofRuns);
  }

  /** How many rows there are. */
  public int size() {
    return size;
  }

  /** The row before which each run ends, or null if the rows are not in runs. */
  public int[] runEnds() {
    return runEnds;
  }

  /** The code of each run, or null if the rows are not in runs. */
  int[] runCodes() {
    return runCodes;
  }

  /** The code of each row, in an array that may be longer. Not to be changed. */
  public int[] ints() {
    if (codes != null && codes.ints != null) {
      return codes.ints;
    }
    int[] all = ScratchArrays.ints(size);
    if (runEnds != null) {
      for (int run = 0; run < runEnds.length; run++) {
        Arrays.fill(all, runStart(run), runEnds[run], runCodes[run]);
      }
    } else if (sparseRows != null) {
      Arrays.fill(all, 0, size, sparseRows.length);
      for (int code = 0; code < sparseRows.length; code++) {
        all[sparseRows[code]] = code;
      }
    } else if (codes.bytes != null) {
      widen(codes.bytes, all, size);
    } else {
      widen(codes.shorts, all, size);
    }
    return all;
  }

  /** Puts the code of each row, plus an offset, into 16 bits of an array from {@code at} on. */
  void copyTo(short[] to, int at, int offset) {
    if (runEnds != null) {
      for (int run = 0; run < runEnds.length; run++) {
        Arrays.fill(to, at + runStart(run), at + runEnds[run], (short) (runCodes[run] + offset));
      }
    } else if (codes != null && codes.bytes != null) {
      for (int row = 0; row < size; row++) {
        to[at + row] = (short) ((codes.bytes[row] & 0xFF) + offset);
      }
    } else {
      int[] all = ints();
      for (int row = 0; row < size; row++) {
        to[at + row] = (short) (all[row] + offset);
      }
    }
  }

  private int runStart(int run) {
    return run == 0 ? 0 : runEnds[run - 1];
  }

  private static void widen(byte[] from, int[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[i] & 0xFF;
    }
  }

  private static void widen(short[] from, int[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[i] & 0xFFFF;
    }
  }

  /** The codes of some rows. Runs stay runs if the rows ascend. */
  RowCodes pick(Selection selection) {
    int[] rows = selection.rows();
    int count = selection.count();
    if (codes != null) {
      return new RowCodes(count, NumberPicks.of(codes, rows, count));
    }
    if (sparseRows != null || (runEnds.length > 1 && !selection.ascends())) {
      return of(ints(), size).pick(selection);
    }
    int[] ends = new int[runEnds.length];
    for (int run = 0; run < ends.length - 1; run++) {
      ends[run] = firstFrom(runEnds[run], rows, run == 0 ? 0 : ends[run - 1], count);
    }
    ends[ends.length - 1] = count;
    return new RowCodes(ends, runCodes);
  }

  /** The first place in [from, to) whose row is not below a given one, or {@code to}. */
  private static int firstFrom(int row, int[] rows, int from, int to) {
    int low = from;
    int high = to;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (rows[middle] < row) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Keeps the rows whose code has a 1 in {@code passing} at the start of {@code rows}, which
   * ascend. Returns how many those are.
   */
  public int select(byte[] passing, int[] rows, int count) {
    if (sparseRows != null) {
      return passing[sparseRows.length] == 0
          ? selectSparse(passing, rows, count)
          : dropSparse(passing, rows, count);
    }
    if (runEnds == null && count == size && codes.bytes != null) {
      return selectOfAll(codes.bytes, passing, rows, count);
    }
    if (runEnds == null) {
      return codes.bytes != null
          ? select(codes.bytes, passing, rows, count)
          : codes.shorts != null
              ? select(codes.shorts, passing, rows, count)
              : select(codes.ints, passing, rows, count);
    }
    int kept = 0;
    int from = 0;
    for (int run = 0; run < runEnds.length; run++) {
      int to = firstFrom(runEnds[run], rows, from, count);
      if (passing[runCodes[run]] != 0) {
        System.arraycopy(rows, from, rows, kept, to - from);
        kept += to - from;
      }
      from = to;
    }
    return kept;
  }

  /** Selects where the default fails. */
  private int selectSparse(byte[] passing, int[] rows, int count) {
    int kept = 0;
    int next = 0;
    for (int code = 0; code < sparseRows.length; code++) {
      int row = sparseRows[code];
      next = count == size ? row : firstFrom(row, rows, next, Math.min(count, row));
      if (passing[code] != 0 && next < count && (count == size || rows[next] == row)) {
        rows[kept++] = row;
        next++;
      }
    }
    return kept;
  }

  /** Selects where the default passes. */
  private int dropSparse(byte[] passing, int[] rows, int count) {
    int kept = 0;
    int from = 0;
    for (int code = 0; code < sparseRows.length; code++) {
      if (passing[code] == 0) {
        int row = sparseRows[code];
        int to = count == size ? row : firstFrom(row, rows, from, count);
        System.arraycopy(rows, from, rows, kept, to - from);
        kept += to - from;
        from = to < count && rows[to] == row ? to + 1 : to;
      }
    }
    System.arraycopy(rows, from, rows, kept, count - from);
    return kept + count - from;
  }

  private static int selectOfAll(byte[] codes, byte[] passing, int[] rows, int count) {
    int kept = 0;
    for (int row = 0; row < count; row++) {
      rows[kept] = row;
      kept += passing[codes[row] & 0xFF];
    }
    return kept;
  }

  private static int select(byte[] codes, byte[] passing, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += passing[codes[row] & 0xFF];
    }
    return kept;
  }

  private static int select(short[] codes, byte[] passing, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += passing[codes[row] & 0xFFFF];
    }
    return kept;
  }

  private static int select(int[] codes, byte[] passing, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += passing[codes[row]];
    }
    return kept;
  }

  /** Adds to {@code sums[row]} the number that {@code byCode} has for the code of each row. */
  public void addLookedUp(int[] byCode, int[] sums) {
    if (runEnds != null) {
      for (int run = 0; run < runEnds.length; run++) {
        add(byCode[runCodes[run]], sums, runStart(run), runEnds[run]);
      }
    } else if (sparseRows != null) {
      int ofDefault = byCode[sparseRows.length];
      add(ofDefault, sums, 0, size);
      for (int code = 0; code < sparseRows.length; code++) {
        sums[sparseRows[code]] += byCode[code] - ofDefault;
      }
    } else if (codes.bytes != null) {
      addLookedUp(codes.bytes, byCode, sums, size);
    } else if (codes.shorts != null) {
      addLookedUp(codes.shorts, byCode, sums, size);
    } else {
      addLookedUp(codes.ints, byCode, sums, size);
    }
  }

  /** Adds to {@code sums[row]} a multiple of the code of each row. */
  public void addMultiples(int factor, int[] sums) {
    NumberFolds.addDistances(numbers(), 0, factor, sums, size);
  }

  private static void add(int number, int[] sums, int from, int to) {
    for (int i = from; i < to; i++) {
      sums[i] += number;
    }
  }

  private static void addLookedUp(byte[] codes, int[] byCode, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += byCode[codes[i] & 0xFF];
    }
  }

  private static void addLookedUp(short[] codes, int[] byCode, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += byCode[codes[i] & 0xFFFF];
    }
  }

  private static void addLookedUp(int[] codes, int[] byCode, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += byCode[codes[i]];
    }
  }

  /** A copy in new arrays, as narrow as the codes of so many values can be. */
  RowCodes narrowed(int valueCount) {
    if (codes == null) {
      return this;
    }
    return new RowCodes(
        size, Loops.copy(codes, NumberBuffer.allocate(layoutFor(valueCount), size)));
  }

  /** The heap that the codes take. */
  long sizeBytes() {
    if (codes == null) {
      return runEnds != null ? 8L * runEnds.length : 4L * sparseRows.length;
    }
    return (long) size * codes.widthBytes();
  }
}
