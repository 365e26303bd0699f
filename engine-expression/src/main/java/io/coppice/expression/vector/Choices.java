package io.coppice.expression.vector;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** Columns whose rows come from one of several columns of one kind. Stateless. */
public final class Choices {
  /** A constant takes few rows if it has one in so many at most. */
  private static final int MIN_ROWS_OF_FILLED = 4;

  private Choices() {}

  /** For each of so many rows, whether a number is neither 0 nor NULL. Not to be changed. */
  public static boolean[] truths(Values values, int rows) {
    if (values instanceof Values.Nothings) {
      return new boolean[rows];
    }
    NumberBuffer numbers =
        (values instanceof Values.Longs longs
                ? longs
                : Loops.ofDoubles(values, PlainType.BOOL, x -> x != 0 ? 1 : 0))
            .buffer();
    boolean[] truths =
        numbers.flags != null && numbers.size == rows
            ? numbers.flags
            : Loops.copy(numbers, NumberBuffer.allocate(NumberBuffer.FLAGS, rows)).flags;
    return NullFlags.without(truths, NullFlags.of(values, rows));
  }

  /** {@code yes} where {@code first}, else {@code no}. The type gives the width of numbers. */
  public static Values choose(boolean[] first, Values yes, Values no, DataType type, int rows) {
    boolean[] yesNulls = NullFlags.of(yes, rows);
    boolean[] noNulls = NullFlags.of(no, rows);
    boolean[] nulls =
        NullFlags.either(
            yesNulls == null ? null : NullFlags.both(yesNulls, first),
            noNulls == null ? null : NullFlags.without(noNulls, first));
    if (yes instanceof Values.Nothings || no instanceof Values.Nothings) {
      // As in ClickHouse the other column's values stay, under NULL: parts hold them.
      return (yes instanceof Values.Nothings ? no : yes).full(rows).withNulls(nulls);
    }
    if (yes instanceof Values.Longs || yes instanceof Values.Doubles) {
      return NotInlined.get(() -> select(first, yes, no, type)).withNulls(nulls);
    }
    Values x = WideIntegers.narrowest(yes);
    Values y = WideIntegers.narrowest(no);
    if (x instanceof Values.Longs && y instanceof Values.Longs) {
      return Values.Bigs.ofNarrow(() -> select(first, x, y, PlainType.INT64)).withNulls(nulls);
    }
    Values[] columns = {no.withNulls(null), yes.withNulls(null)};
    int[] which =
        Loops.copy(NumberBuffer.of(first), NumberBuffer.allocate(NumberBuffer.INT32, rows)).ints;
    return choose(columns, which, rows).withNulls(nulls);
  }

  /** Numbers without NULLs. Where a constant takes few rows, it is written over a copy. */
  private static Values select(boolean[] first, Values yes, Values no, DataType type) {
    int rows = first.length;
    Values column = yes.constant() ? no : yes;
    if (yes.constant() != no.constant()
        && column.size() == rows
        && column instanceof Values.Longs numbers
        && !type.isFloat()) {
      int set = NullFlags.count(first, rows);
      if ((yes.constant() ? set : rows - set) <= rows / MIN_ROWS_OF_FILLED) {
        int[] taken = ScratchArrays.ints(rows);
        int count = NumberTests.listFlagged(first, yes.constant(), taken, rows);
        Values.Longs filler = (Values.Longs) (yes.constant() ? yes : no);
        return filled(numbers.withNulls(null), taken, count, filler.withNulls(null));
      }
      int layout = NumberBuffer.layoutOf(type);
      if (numbers.buffer().ints != null
          && (layout == NumberBuffer.INT32 || layout == NumberBuffer.UINT32)) {
        NumberBuffer out = NumberBuffer.forResults(layout, rows);
        int constant = (int) ((Values.Longs) (yes.constant() ? yes : no)).get(0);
        selectInts(first, yes.constant() ? -1 : 0, numbers.buffer(), constant, out.ints);
        return new Values.Longs(out, null);
      }
    }
    return Loops.select(first, yes, no, type);
  }

  /** A number where its flag is set, and else the constant. A flip of all ones swaps the two. */
  private static void selectInts(
      boolean[] flags, int flip, NumberBuffer numbers, int constant, int[] to) {
    int[] from = numbers.ints;
    int shift = (int) numbers.base - constant;
    for (int i = 0; i < flags.length; i++) {
      to[i] = constant + ((from[i] + shift) & (-(flags[i] ? 1 : 0) ^ flip));
    }
  }

  /** Chooses between values of any type, with numbers in 64 bits. */
  public static Values choose(boolean[] first, Values yes, Values no, int rows) {
    return choose(
        first, yes, no, yes instanceof Values.Doubles ? PlainType.FLOAT64 : PlainType.INT64, rows);
  }

  /** Each row from the column of the first flag that is set, else from the last column. */
  public static Values choose(List<boolean[]> flags, Values[] columns, DataType type, int rows) {
    Values chosen = columns[flags.size()];
    if (flags.size() < 2 || chosen instanceof Values.Longs || chosen instanceof Values.Doubles) {
      for (int k = flags.size() - 1; k >= 0; k--) {
        chosen = choose(flags.get(k), columns[k], chosen, type, rows);
      }
      return chosen;
    }
    Values which = Values.Longs.constant(flags.size());
    for (int k = flags.size() - 1; k >= 0; k--) {
      which = Loops.select(flags.get(k), Values.Longs.constant(k), which, PlainType.INT32);
    }
    return choose(columns, ((Values.Longs) which).buffer().ints, rows);
  }

  /** Row {@code at[i]} of some values, or a constant where that is negative. */
  public static Values pickOr(Values values, int[] at, Values filler) {
    int count = at.length;
    if (values.size() == 0) {
      return filler.full(count);
    }
    if (values instanceof Values.Strings strings
        && filler instanceof Values.Strings empty
        && empty.length(0) == 0) {
      Values.StringsBuilder out = new Values.StringsBuilder(count);
      for (int i = 0; i < count; i++) {
        int row = at[i] & ~(at[i] >> 31);
        int from = strings.from(row);
        out.add(strings.bytes, from, from + (strings.length(row) & ~(at[i] >> 31)));
      }
      if (values.nulls() == null && filler.nulls() == null) {
        return out.build(null);
      }
      boolean[] nulls = new boolean[count];
      for (int i = 0; i < count; i++) {
        nulls[i] = at[i] < 0 ? filler.isNull(0) : values.isNull(at[i]);
      }
      return out.build(nulls);
    }
    int[] rows = ScratchArrays.ints(count);
    int[] missing = ScratchArrays.ints(count + 1);
    int missed = 0;
    for (int i = 0; i < count; i++) {
      rows[i] = at[i] & ~(at[i] >> 31);
      missing[missed] = i;
      missed += at[i] >>> 31;
    }
    Values picked = values.pick(rows, count);
    if (missed == 0) {
      return picked;
    }
    if (picked instanceof Values.Longs numbers && filler instanceof Values.Longs number) {
      return filled(numbers, missing, missed, number);
    }
    boolean[] flags = new boolean[count];
    for (int k = 0; k < missed; k++) {
      flags[missing[k]] = true;
    }
    return choose(flags, filler, picked, count);
  }

  /** Integers with a constant in some rows. They keep their width if it can hold the constant. */
  private static Values filled(Values.Longs numbers, int[] rows, int count, Values.Longs filler) {
    int size = numbers.size();
    NumberBuffer out = NumberBuffer.forAll(size, numbers.buffer(), filler.buffer());
    NumberWidths.copy(numbers.buffer(), 0, out, 0, size);
    long value = filler.get(0);
    fill(out, rows, count, value);
    if (numbers.nulls() == null && !filler.isNull(0)) {
      return new Values.Longs(out, null);
    }
    boolean[] nulls = numbers.nulls() == null ? new boolean[size] : numbers.nulls().clone();
    for (int k = 0; k < count; k++) {
      nulls[rows[k]] = filler.isNull(0);
    }
    return new Values.Longs(out, nulls);
  }

  private static void fill(NumberBuffer out, int[] rows, int count, long value) {
    for (int k = 0; k < count; k++) {
      out.set(rows[k], value);
    }
  }

  /** Replaces each NULL by a constant. */
  public static Values replaceNulls(Values values, Values filler, DataType type) {
    if (values.nulls() == null) {
      return values;
    }
    Values chosen = choose(values.nulls(), filler, values.withNulls(null), type, values.size());
    return values.constant() ? chosen.asConstant() : chosen;
  }

  /** Replaces each NULL among scalars by 0 or an empty string. */
  public static Values zerosUnderNull(Values values) {
    DataType type =
        values instanceof Values.Doubles
            ? PlainType.FLOAT64
            : values instanceof Values.Bigs
                ? PlainType.INT128
                : values instanceof Values.Strings ? PlainType.STRING : PlainType.INT64;
    return values.nulls() == null ? values : replaceNulls(values, DefaultValues.of(type), type);
  }

  /** Row i from column {@code which[i]}. */
  static Values choose(Values[] columns, int[] which, int rows) {
    int[] masks = new int[columns.length];
    Arrays.setAll(masks, c -> columns[c].mask());
    if (Arrays.stream(columns)
        .allMatch(one -> one instanceof Values.Strings && one.nulls() == null)) {
      return strings(
          Arrays.copyOf(columns, columns.length, Values.Strings[].class), masks, which, rows);
    }
    int[] starts = Concatenation.starts(columns);
    int[] picked = new int[rows];
    for (int i = 0; i < rows; i++) {
      picked[i] = starts[which[i]] + (i & masks[which[i]]);
    }
    return Concatenation.of(columns).pick(picked, rows);
  }

  private static Values strings(Values.Strings[] columns, int[] masks, int[] which, int rows) {
    long sizeBytes = 0;
    byte[][] bytes = new byte[columns.length][];
    for (int c = 0; c < columns.length; c++) {
      // With room after it, a short constant is copied as words.
      bytes[c] =
          masks[c] == 0 ? Arrays.copyOf(columns[c].bytes, columns[c].to(0) + 16) : columns[c].bytes;
    }
    for (int i = 0; i < rows; i++) {
      int[] offsets = columns[which[i]].offsets;
      int at = i & masks[which[i]];
      sizeBytes += offsets[at + 1] - offsets[at];
    }
    Values.StringsBuilder out = new Values.StringsBuilder(rows, sizeBytes);
    for (int i = 0; i < rows; i++) {
      int[] offsets = columns[which[i]].offsets;
      int at = i & masks[which[i]];
      out.add(bytes[which[i]], offsets[at], offsets[at + 1]);
    }
    return out.build(null);
  }
}
