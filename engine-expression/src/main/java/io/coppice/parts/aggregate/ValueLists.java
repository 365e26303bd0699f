package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** Functions that keep some values of a group, and have no stored states. */
final class ValueLists extends Aggregator {
  /** A shorter list is not worth cutting. */
  private static final int MIN_CUT = 32;

  private final Keep keep;
  private final long most;
  private final ValueLongs values;
  private final LongArena lists = new LongArena();

  /** For each group the number of values in its list, of different values up to 2, or of votes. */
  private long[] counts = new long[0];

  /** Which values are kept, and what the result is. */
  enum Keep {
    /** The last ones, as an array. */
    LAST,
    /** The value if there is just one; else NULL. */
    SINGLE,
    /** One that more than half of the rows have, if there is one, by Boyer and Moore's vote. */
    MAJORITY
  }

  /** The result of {@link Keep#LAST} has at most so many values. */
  ValueLists(Keep keep, DataType argument, long most) {
    super(type(keep, argument));
    this.keep = keep;
    this.most = most;
    this.values = ValueLongs.of(argument);
  }

  static DataType type(Keep keep, DataType argument) {
    return switch (keep) {
      case LAST -> new DataType.ArrayType(argument);
      case SINGLE -> TypePredicates.nullable(argument);
      case MAJORITY -> argument;
    };
  }

  @Override
  void grow(int groups) {
    lists.grow(groups);
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, capacity(counts.length, groups));
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    values.read(columns, rows);
    switch (keep) {
      case LAST -> appendAll(groups, rows);
      case SINGLE -> compareAll(groups, rows);
      case MAJORITY -> voteAll(groups, rows);
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private void appendAll(int[] groups, int rows) {
    long[] words = values.words();
    for (int row = groups == ALL_OF_ONE ? (int) Math.max(0, rows - most) : 0; row < rows; row++) {
      if (groups[row] >= 0) {
        append(groups[row], words, values.start(row));
      }
    }
  }

  private void compareAll(int[] groups, int rows) {
    long[] words = values.words();
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && counts[groups[row]] < 2) {
        compare(groups[row], words, values.start(row));
      }
    }
  }

  private void voteAll(int[] groups, int rows) {
    long[] words = values.words();
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        vote(groups[row], words, values.start(row), 1);
      }
    }
  }

  private void append(int group, long[] value, int at) {
    values.copy(value, at, lists, group);
    if (++counts[group] / 2 >= most && lists.size(group) >= MIN_CUT) {
      int first = firstOfLast(group);
      int size = lists.end(group) - first;
      System.arraycopy(lists.array(group), first, lists.array(group), lists.start(group), size);
      lists.truncate(group, size);
      counts[group] = most;
    }
  }

  /** Where the last values of a group begin. */
  private int firstOfLast(int group) {
    long[] array = lists.array(group);
    int at = lists.start(group);
    for (long older = counts[group] - most; older > 0; older--) {
      at += values.length(array, at);
    }
    return at;
  }

  private void compare(int group, long[] value, int at) {
    if (counts[group] == 0) {
      values.copy(value, at, lists, group);
      counts[group] = 1;
    } else if (!values.equalAsNumbers(lists.array(group), lists.start(group), value, at)) {
      counts[group] = 2;
    }
  }

  private void vote(int group, long[] value, int at, long votes) {
    long[] array = lists.array(group);
    int start = lists.start(group);
    int size = lists.size(group);
    long before = counts[group];
    if (size == 1 && values.length(value, at) == 1) { // numbers, without a branch on their values
      long same = Bits.equal(array[start], value[at]);
      array[start] = Bits.select(Bits.less(before, votes), value[at], array[start]);
      counts[group] = Bits.select(same, before + votes, Bits.abs(before - votes));
    } else if (size > 0 && values.equal(array, start, value, at)) {
      counts[group] = before + votes;
    } else {
      counts[group] = Math.abs(before - votes);
      if (size == 0 || votes > before) {
        lists.truncate(group, 0);
        values.copy(value, at, lists, group);
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ValueLists theirs = (ValueLists) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0 || theirs.lists.size(i) == 0) {
        continue;
      }
      Cancellation.spend(theirs.lists.size(i));
      long[] array = theirs.lists.array(i);
      switch (keep) {
        case LAST -> {
          for (int at = theirs.firstOfLast(i);
              at < theirs.lists.end(i);
              at += values.length(array, at)) {
            append(group, array, at);
          }
        }
        case SINGLE -> {
          compare(group, array, theirs.lists.start(i));
          counts[group] = Math.max(counts[group], theirs.counts[i]);
        }
        case MAJORITY -> vote(group, array, theirs.lists.start(i), theirs.counts[i]);
      }
    }
  }

  @Override
  Values results(int groups) {
    LongArena results = LongArena.ofOne();
    if (keep == Keep.LAST) {
      for (int group = 0; group < groups; group++) {
        int first = firstOfLast(group);
        results.addAll(0, lists.array(group), first, lists.end(group) - first);
      }
      return Results.arrays(
          Results.offsets(groups, g -> (int) Math.min(most, counts[g])), values.decodeAll(results));
    }
    long[] missing = null;
    for (int group = 0; group < groups; group++) {
      if (hasResult(group)) {
        results.addAll(0, lists, group);
      } else {
        missing = missing == null ? values.encodeDefault() : missing;
        values.copy(missing, 0, results, 0);
      }
    }
    Values all = values.decodeAll(results);
    return type().nullable() ? Results.withNulls(all, group -> !hasResult(group)) : all;
  }

  private boolean hasResult(int group) {
    return keep == Keep.SINGLE ? counts[group] == 1 : lists.size(group) > 0;
  }

  @Override
  public boolean clear() {
    Arrays.fill(counts, 0);
    return lists.clear();
  }

  @Override
  public long heapBytes() {
    return lists.heapBytes() + 8L * counts.length + values.heapBytes();
  }
}
