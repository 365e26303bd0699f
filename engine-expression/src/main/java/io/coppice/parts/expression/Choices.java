package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Columns whose rows come from one of several columns of one kind. Stateless. */
final class Choices {
  private Choices() {}

  /** For each of so many rows, whether a number is neither 0 nor NULL. Not to be changed. */
  static boolean[] truths(Values values, int rows) {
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
  static Values choose(boolean[] first, Values yes, Values no, DataType type, int rows) {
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
      return Loops.select(first, yes, no, type).withNulls(nulls);
    }
    Values[] columns = {no.withNulls(null), yes.withNulls(null)};
    int[] which =
        Loops.copy(NumberBuffer.of(first), NumberBuffer.allocate(NumberBuffer.INT32, rows)).ints;
    return choose(columns, which, rows).withNulls(nulls);
  }

  /** The same for values of any type, with numbers in 64 bits. */
  static Values choose(boolean[] first, Values yes, Values no, int rows) {
    return choose(
        first, yes, no, yes instanceof Values.Doubles ? PlainType.FLOAT64 : PlainType.INT64, rows);
  }

  /** Each row from the column of the first flag that is set, else from the last column. */
  static Values choose(List<boolean[]> flags, Values[] columns, DataType type, int rows) {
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

  /** The same values without NULLs, and with a constant where those were. */
  static Values replaceNulls(Values values, Values filler, DataType type) {
    if (values.nulls() == null) {
      return values;
    }
    Values chosen = choose(values.nulls(), filler, values.withNulls(null), type, values.size());
    return values.constant() ? chosen.asConstant() : chosen;
  }

  /** The same scalars without NULLs, and with 0 or an empty string where those were. */
  static Values zerosUnderNull(Values values) {
    DataType type =
        values instanceof Values.Doubles
            ? PlainType.FLOAT64
            : values instanceof Values.Bigs
                ? PlainType.INT128
                : values instanceof Values.Strings ? PlainType.STRING : PlainType.INT64;
    return values.nulls() == null ? values : replaceNulls(values, Defaults.of(type), type);
  }

  /** Row i from column {@code which[i]}. A column that is only NULL gives 0 or an empty string. */
  static Values choose(Values[] columns, int[] which, int rows) {
    boolean[] nulls = null;
    Values sample = null;
    for (Values column : columns) {
      nulls = nulls == null && column.nulls() != null ? new boolean[rows] : nulls;
      sample = column instanceof Values.Nothings ? sample : column;
    }
    for (int i = 0; nulls != null && i < rows; i++) {
      nulls[i] = columns[which[i]].isNull(i);
    }
    if (sample == null) {
      return Values.Nothings.of(rows, false);
    }
    if (sample instanceof Values.Tuples || sample instanceof Values.Lists) {
      return containers(sample, columns, which, rows, nulls);
    }
    int[] masks = new int[columns.length];
    Arrays.setAll(masks, c -> columns[c] instanceof Values.Nothings ? 0 : columns[c].mask());
    return scalars(sample, columns, masks, which, rows).withNulls(nulls);
  }

  private static Values scalars(
      Values sample, Values[] columns, int[] masks, int[] which, int rows) {
    if (sample instanceof Values.Longs) {
      long[][] all = new long[columns.length][];
      Arrays.setAll(
          all, c -> columns[c] instanceof Values.Longs longs ? longs.values() : new long[1]);
      return Loops.rows(rows, false, PlainType.INT64, i -> all[which[i]][i & masks[which[i]]]);
    }
    if (sample instanceof Values.Doubles) {
      double[][] all = new double[columns.length][];
      Arrays.setAll(
          all,
          c -> columns[c] instanceof Values.Doubles doubles ? doubles.values() : new double[1]);
      return Loops.doubleRows(
          rows, false, PlainType.FLOAT64, i -> all[which[i]][i & masks[which[i]]]);
    }
    if (sample instanceof Values.Bigs) {
      return bigs(columns, masks, which, rows);
    }
    Values.Strings[] all = new Values.Strings[columns.length];
    Arrays.setAll(
        all,
        c ->
            columns[c] instanceof Values.Strings strings
                ? strings
                : Values.Strings.constant(new byte[0]));
    return strings(all, masks, which, rows);
  }

  private static Values strings(Values.Strings[] columns, int[] masks, int[] which, int rows) {
    long sizeBytes = 0;
    byte[][] bytes = new byte[columns.length][];
    for (int c = 0; c < columns.length; c++) {
      // With room behind it, a short constant is copied as words.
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

  private static Values bigs(Values[] columns, int[] masks, int[] which, int rows) {
    long[][] words = new long[columns.length][];
    Arrays.setAll(words, c -> columns[c] instanceof Values.Bigs bigs ? bigs.words() : new long[2]);
    if (Arrays.asList(words).contains(null)) {
      BigInteger[] out = ValueSizes.bigs(rows);
      Arrays.setAll(
          out,
          i ->
              columns[which[i]] instanceof Values.Bigs bigs
                  ? bigs.values()[bigs.at(i)]
                  : BigInteger.ZERO);
      return new Values.Bigs(out, false, null);
    }
    long[] out = WideIntegers.allocate(rows);
    for (int i = 0; i < rows; i++) {
      int at = 2 * i & masks[which[i]];
      out[2 * i] = words[which[i]][at];
      out[2 * i + 1] = words[which[i]][at + 1];
    }
    return Values.Bigs.ofWords(out, false);
  }

  private static Values containers(
      Values sample, Values[] columns, int[] which, int rows, boolean[] nulls) {
    if (sample instanceof Values.Tuples tuples) {
      List<Values> elements = new ArrayList<>();
      for (int k = 0; k < tuples.elements.size(); k++) {
        Values[] inner = new Values[columns.length];
        for (int c = 0; c < columns.length; c++) {
          inner[c] = ((Values.Tuples) columns[c].full(rows)).elements.get(k);
        }
        elements.add(choose(inner, which, rows));
      }
      return new Values.Tuples(rows, elements, false, nulls);
    }
    int[] offsets = new int[rows + 1];
    Values[] elements = new Values[columns.length];

    for (int c = 0; c < columns.length; c++) {
      elements[c] = ((Values.Lists) columns[c]).elements;
    }
    for (int i = 0; i < rows; i++) {
      Values.Lists list = (Values.Lists) columns[which[i]];
      offsets[i + 1] = offsets[i] + list.offsets[list.at(i) + 1] - list.offsets[list.at(i)];
    }
    int total = offsets[rows];
    int[] from = Heap.ints(total);
    int[] row = Heap.ints(total);
    int n = 0;
    for (int i = 0; i < rows; i++) {
      Values.Lists list = (Values.Lists) columns[which[i]];
      for (int j = list.offsets[list.at(i)]; j < list.offsets[list.at(i) + 1]; j++) {
        from[n] = which[i];
        row[n++] = j;
      }
    }
    Values[] picked = new Values[columns.length];
    for (int c = 0; c < columns.length; c++) {
      int[] rowsOf = Heap.ints(total);
      for (int i = 0; i < total; i++) {
        rowsOf[i] = from[i] == c ? row[i] : 0;
      }
      picked[c] = elements[c].size() == 0 && total > 0 ? null : elements[c].pick(rowsOf, total);
    }
    for (int c = 0; c < columns.length; c++) {
      if (picked[c] == null) {
        picked[c] = picked[from[0]]; // no element is taken from a column that has none
      }
    }
    return new Values.Lists(offsets, choose(picked, from, total), false, nulls);
  }
}
