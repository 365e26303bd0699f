package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberPicks;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The {@linkplain KeyColumn words} of the keys of ORDER BY, for one batch of columns after another.
 * Numbers and strings are read in the form that they have. Any other key becomes a vector when it
 * is first needed. Keys are numbered as in {@link RowKeys}. Confined to one thread.
 */
final class KeyWords {
  private final List<OutputColumn> columns;
  private final List<SortKey> order;

  /** The keys before the first one that is nested or always NULL. */
  private final List<Key> scalars = new ArrayList<>();

  private List<BatchColumn> batch;
  private BatchMemory memory;

  /** All keys of the batch as vectors; null until they are needed. */
  private RowKeys vectors;

  KeyWords(List<OutputColumn> columns, List<SortKey> order) {
    this.columns = columns;
    this.order = order;
    for (SortKey key : order) {
      DataType type = columns.get(key.column()).type();
      if (!KeyColumn.hasWords(TypeOperators.of(type))) {
        break;
      }
      scalars.add(new Key(key, type));
    }
  }

  /** Goes on to other columns, which are borrowed. Only those of the keys are read. */
  void moveTo(List<BatchColumn> next, BatchMemory lender) {
    batch = next;
    memory = lender;
    vectors = null;
    scalars.forEach(key -> key.ofVector = null);
  }

  /** The keys as vectors, for those that can only be compared. */
  RowKeys vectors() {
    if (vectors == null) {
      vectors = new RowKeys(columns, order, column -> batch.get(column).vector());
    }
    return vectors;
  }

  boolean hasFirstWord() {
    return !scalars.isEmpty() || (vectors().count() > 0 && vectors().get(0).hasWords(0));
  }

  /** Puts the word of {@code rows[i]} into {@code words[i]}, for each i below {@code count}. */
  void words(int key, int level, int[] rows, int count, long[] words) {
    if (key < scalars.size()) {
      scalars.get(key).words(level, rows, count, words);
    } else {
      vectors().get(key).words(level, rows, 0, count, words);
    }
  }

  /** As {@link RowKeys#atMost}. The bound is the greatest word, or above no earlier bound. */
  int atMost(long bound, int from, int to, int[] rows) {
    if (bound == Long.MAX_VALUE) {
      return listAll(from, to, rows);
    }
    return scalars.isEmpty()
        ? vectors().atMost(bound, from, to, rows)
        : scalars.get(0).atMost(bound, from, to, rows);
  }

  private static int listAll(int from, int to, int[] rows) {
    Selection.fillWithAll(rows, to - from);
    for (int i = 0; from > 0 && i < to - from; i++) {
      rows[i] += from;
    }
    return to - from;
  }

  /** A key that has words. */
  private final class Key {
    private final SortKey key;
    private final DataType type;
    private final boolean takesValues;
    private final boolean single;
    private final long flip;
    private final long nullWord;

    /** Null until the batch's column is read as a vector. */
    private KeyColumn ofVector;

    /** The last dictionary, and the rows that it has had since {@link #passing} was filled. */
    private Values dictionary;

    private long rowsSeen;

    /** 1 for each of its values whose first word is at most {@link #passingBound}; or null. */
    private byte[] passing;

    private long passingBound;
    private boolean anyPasses;

    Key(SortKey key, DataType type) {
      TypeOperators operators = TypeOperators.of(type);
      this.key = key;
      this.type = type;
      this.takesValues =
          switch (operators.representation()) {
            case SIGNED, UNSIGNED -> true;
            case FLOAT -> type.bare() != PlainType.BFLOAT16;
            default -> type.bare() == PlainType.STRING;
          };
      this.single = type.bare() == PlainType.FLOAT32;
      this.flip = KeyColumn.flip(operators, key);
      this.nullWord = KeyColumn.nullWord(key);
    }

    /** The key as a vector; null if its values are read. */
    private KeyColumn ofVector() {
      BatchColumn column = batch.get(key.column());
      if (ofVector == null && (!takesValues || column.isVector())) {
        ofVector = new KeyColumn(column.vector(), TypeOperators.of(type), key);
      }
      return ofVector;
    }

    void words(int level, int[] rows, int count, long[] words) {
      BatchColumn column = batch.get(key.column());
      if (ofVector() != null) {
        ofVector.words(level, rows, 0, count, words);
      } else if (column.coded() == null) {
        words(column.values(type), level, rows, count, words);
      } else {
        RowCodes codes = column.pick(Selection.of(rows, count), memory).coded().codes();
        words(column.coded().dictionary(), level, memory.lendingTo(codes::ints), count, words);
      }
    }

    private void words(Values values, int level, int[] rows, int count, long[] words) {
      if (values instanceof Values.Strings strings) {
        for (int i = 0; i < count; i++) {
          words[i] = KeyColumn.stringWord(strings, level, rows[i]) ^ flip;
        }
      } else if (level > 0) {
        Arrays.fill(words, 0, count, 0);
      } else if (values instanceof Values.Longs longs) {
        memory.lendingTo(() -> NumberPicks.of(longs.buffer(), rows, count)).read(0, words, count);
        for (int i = 0; i < count; i++) {
          words[i] ^= flip;
        }
      } else if (values instanceof Values.Doubles doubles) {
        double[] numbers =
            memory.lendingTo(() -> doubles.withNulls(null).pick(rows, count)).values();
        for (int i = 0; i < count; i++) {
          long number = TypeOperators.sortKey(single ? (float) numbers[i] : numbers[i]);
          words[i] = KeyColumn.numberWord(number, flip, nullWord);
        }
      }
      for (int i = 0; values.nulls() != null && i < count; i++) {
        words[i] = values.isNull(rows[i]) ? nullWord : words[i];
      }
    }

    int atMost(long bound, int from, int to, int[] rows) {
      if (ofVector() != null) {
        return ofVector.atMost(bound, from, to, rows);
      }
      BatchColumn column = batch.get(key.column());
      int count = listAll(from, to, rows);
      CodedValues coded = column.coded();
      if (coded == null) {
        return atMost(column.values(type), bound, rows, count);
      }
      lookAt(coded.dictionary(), bound, count);
      if (passing != null) {
        count = anyPasses ? coded.codes().select(passing, rows, count) : 0;
      }
      if (count == 0 || (passing != null && passingBound == bound)) {
        return count;
      }
      long[] words = scratch(count);
      words(0, rows, count, words);
      return keep(words, bound, rows, count);
    }

    /** Tests the values of a dictionary, once it has had as many rows as it has values. */
    private void lookAt(Values next, long bound, int rows) {
      if (!next.equals(dictionary)) {
        dictionary = next;
        passing = null;
        rowsSeen = 0;
      }
      rowsSeen += rows;
      if (rowsSeen >= next.size() && (passing == null || bound != passingBound)) {
        int[] codes = Offsets.first(next.size());
        int count = atMost(next, bound, codes, codes.length);
        passing = Heap.bytes(next.size());
        for (int i = 0; i < count; i++) {
          passing[codes[i]] = 1;
        }
        anyPasses = count > 0;
        passingBound = bound;
        rowsSeen = 0;
      }
    }

    /** Numbers are tested at their own width, and known bounds may decide for all rows. */
    private int atMost(Values values, long bound, int[] rows, int count) {
      boolean descending = key.descending();
      if (values instanceof Values.Longs longs && (values.nulls() == null || bound < nullWord)) {
        long first = Long.MIN_VALUE ^ flip;
        long last = bound ^ flip;
        int left =
            NumberTests.between(
                longs.buffer(),
                descending ? last : first,
                descending ? first : last,
                false,
                rows,
                count);
        return NumberTests.withoutNulls(values, rows, left);
      }
      double last = TypeOperators.ofSortKey(bound ^ flip);
      if (values instanceof Values.Doubles doubles
          && !key.nullsFirst()
          && !Double.isNaN(last)
          && (!single || doubles.buffer().widthBytes() == Float.BYTES)) {
        int left =
            NumberTests.between(
                doubles.buffer(),
                descending ? last : Double.NEGATIVE_INFINITY,
                descending ? Double.POSITIVE_INFINITY : last,
                false,
                rows,
                count);
        return NumberTests.withoutNulls(values, rows, left);
      }
      long[] words = scratch(count);
      words(values, 0, rows, count, words);
      return keep(words, bound, rows, count);
    }

    private long[] scratch(int count) {
      return memory.lendingTo(() -> NumberBuffer.forResults(NumberBuffer.INT64, count)).longs;
    }
  }

  /** Keeps {@code rows[i]} where {@code words[i]} is at most a bound; returns how many. */
  static int keep(long[] words, long bound, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      if (words[i] <= bound) {
        rows[kept++] = rows[i];
      }
    }
    return kept;
  }
}
