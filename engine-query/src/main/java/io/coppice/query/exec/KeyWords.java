package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@linkplain KeyColumn words} of the keys of ORDER BY, for one batch of columns after another.
 * A column is read when its key is first needed. Keys are numbered as in {@link RowKeys}. Confined
 * to one thread.
 */
final class KeyWords {
  private final List<OutputColumn> columns;
  private final List<SortKey> order;
  private final boolean hasFirstWord;

  /** Null unless the first element of the order is a scalar. */
  private final FirstKey first;

  private List<BatchColumn> batch;
  private BatchMemory memory;

  /** The keys of so many elements of the order, for the present batch. */
  private final List<KeyColumn> keys = new ArrayList<>();

  private int elementsRead;

  KeyWords(List<OutputColumn> columns, List<SortKey> order) {
    this.columns = columns;
    this.order = order;
    this.hasFirstWord =
        order.stream()
            .map(this::type)
            .flatMap(KeyColumn::partsOf)
            .limit(1)
            .anyMatch(KeyColumn::hasWords);
    this.first =
        !order.isEmpty() && KeyColumn.hasWords(type(order.get(0)))
            ? new FirstKey(order.get(0))
            : null;
  }

  private DataType type(SortKey key) {
    return columns.get(key.column()).type();
  }

  /** Goes on to other columns, which are borrowed. Only those of the keys are read. */
  void moveTo(List<BatchColumn> next, BatchMemory lender) {
    batch = next;
    memory = lender;
    keys.clear();
    elementsRead = 0;
  }

  /** A key of the present batch. */
  KeyColumn get(int key) {
    while (keys.size() <= key) {
      SortKey element = order.get(elementsRead++);
      KeyColumn.of(batch.get(element.column()), type(element), element).addTo(keys);
    }
    return keys.get(key);
  }

  boolean hasFirstWord() {
    return hasFirstWord;
  }

  /** Puts the word of {@code rows[i]} into {@code words[i]}, for each i below {@code count}. */
  void words(int key, int level, int[] rows, int count, long[] words) {
    get(key).words(level, rows, 0, count, words);
  }

  /**
   * Lists the rows in [from, to) whose {@link RowKeys#firstWord} is at most a bound; returns how
   * many. The bound is the greatest word, or above no earlier bound.
   */
  int atMost(long bound, int from, int to, int[] rows) {
    int count = listAll(from, to, rows);
    if (bound == Long.MAX_VALUE || !hasFirstWord) {
      return count;
    }
    return first == null ? atMost(get(0), bound, rows, count) : first.atMost(bound, rows, count);
  }

  private int atMost(KeyColumn key, long bound, int[] rows, int count) {
    long[] words = memory.lendingTo(() -> NumberBuffer.forResults(NumberBuffer.INT64, count)).longs;
    key.words(0, rows, 0, count, words);
    return keep(words, bound, rows, count);
  }

  private static int listAll(int from, int to, int[] rows) {
    Selection.fillWithAll(rows, to - from);
    for (int i = 0; from > 0 && i < to - from; i++) {
      rows[i] += from;
    }
    return to - from;
  }

  /** Tests the first key in the form that it has, so that most rows need no word. */
  private final class FirstKey {
    private final SortKey key;
    private final DataType type;
    private final boolean single;
    private final long flip;
    private final long nullWord;

    /** The last dictionary, and the rows that it has had since {@link #passing} was filled. */
    private Values dictionary;

    private long rowsSeen;

    /** 1 for each of its values whose first word is at most {@link #passingBound}; or null. */
    private byte[] passing;

    private long passingBound;
    private boolean anyPasses;

    FirstKey(SortKey key) {
      this.key = key;
      this.type = type(key);
      this.single = type.bare() == PlainType.FLOAT32;
      this.flip = KeyColumn.flip(TypeOperators.of(type), key);
      this.nullWord = KeyColumn.nullWord(key);
    }

    int atMost(long bound, int[] rows, int listed) {
      BatchColumn column = batch.get(key.column());
      int count = listed;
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
      return KeyWords.this.atMost(get(0), bound, rows, count);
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
      return KeyWords.this.atMost(new KeyColumn(values, null, type, key), bound, rows, count);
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
