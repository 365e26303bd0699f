package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * One of the values of a group: {@code any}, {@code anyLast}, {@code min} and {@code max} of any
 * type, and {@code argMin} and {@code argMax}, where another column decides.
 *
 * <p>A batch is searched for the winning row of each group first. Only those rows are copied.
 */
final class ChosenValues extends Aggregator {

  /** Which row of a group counts. */
  enum Choice {
    FIRST,
    LAST,
    LEAST,
    GREATEST
  }

  private final Choice choice;
  private final KeptValues result;

  /** The values that decide: the result itself, or a column beside it. */
  private final KeptValues deciding;

  private final DataType decidingType;

  /** Null unless numbers decide. */
  private final OrderedValues numbers;

  private final boolean byStrings;

  /**
   * Each group's best number, or the start of its best string, as a key of which the least wins.
   */
  private long[] least = new long[0];

  private int groupCount;

  /** The row of the present batch that wins in each group so far, or -1. */
  private int[] winners = new int[0];

  /** The groups that have such a row. */
  private int[] changed = new int[0];

  private int changedCount;

  /** The groups of the values that were loaded and are not yet taken. */
  private int[] loaded = new int[0];

  private int loadedCount;

  private ChosenValues(
      DataType type, DataType decidingType, Choice choice, KeptValues result, KeptValues deciding) {
    super(type);
    this.decidingType = decidingType;
    boolean compares = choice == Choice.LEAST || choice == Choice.GREATEST;
    this.numbers =
        compares && OrderedValues.takes(decidingType) ? new OrderedValues(decidingType) : null;
    this.byStrings = compares && decidingType == PlainType.STRING;
    this.choice = choice;
    this.result = result;
    this.deciding = deciding;
  }

  static ChosenValues of(DataType type, Choice choice, BufferAllocator allocator) {
    KeptValues values = new KeptValues(type, allocator);
    return new ChosenValues(type, type, choice, values, values);
  }

  /** The value of the row where another column is least or greatest, the first of equal ones. */
  static ChosenValues by(
      DataType type, DataType deciding, Choice choice, BufferAllocator allocator) {
    return new ChosenValues(
        type,
        deciding,
        choice,
        new KeptValues(type, allocator),
        new KeptValues(deciding, allocator));
  }

  @Override
  void grow(int groups) {
    result.grow(groups);
    deciding.grow(groups);
    groupCount = Math.max(groupCount, groups);
    int before = winners.length;
    if (groups > before) {
      int size = capacity(before, groups);
      winners = Heap.copyOf(winners, size);
      Arrays.fill(winners, before, size, -1);
      if (numbers != null || byStrings) {
        least = Heap.copyOf(least, size);
        Arrays.fill(least, before, size, Long.MAX_VALUE);
      }
    }
  }

  @Override
  boolean ignoresRepeats() {
    return choice != Choice.LAST;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    BatchColumn decisive = columns.get(columns.size() - 1);
    if (changed.length < rows) {
      changed = Heap.ints(rows);
    }
    if (choice == Choice.FIRST) {
      findFirst(groups, rows);
    } else if (choice == Choice.LAST) {
      findLast(groups, rows);
    } else if (numbers != null) {
      findByNumbers(decisive, groups, rows);
    } else if (byStrings) {
      findByStrings(decisive.indexedValues(decidingType), groups, rows);
    } else if (!decidingType.nullable()
        && decisive.values(decidingType) instanceof Values.Bigs bigs
        && bigs.narrow() != null
        && !bigs.constant()) {
      findByNarrow(bigs, groups, rows);
    } else {
      findByValues(decisive.values(decidingType), groups, rows);
    }
    int count = changedCount;
    changedCount = 0;
    if (count == 0) {
      return;
    }
    int[] won = Heap.ints(count);
    for (int i = 0; i < count; i++) {
      won[i] = winners[changed[i]];
      winners[changed[i]] = -1;
    }
    Selection chosen = Selection.of(won, count);

    result.put(changed, columns.get(0).pick(chosen));
    if (deciding != result) {
      deciding.put(changed, decisive.pick(chosen));
    }
  }

  private void win(int group, int row) {
    if (winners[group] < 0) {
      changed[changedCount++] = group;
    }
    winners[group] = row;
  }

  private boolean isEmpty(int group) {
    return winners[group] < 0 && !deciding.has(group);
  }

  private void findFirst(int[] groups, int rows) {
    for (int row = 0; row < rows && result.count() + changedCount < groupCount; row++) {
      if (groups[row] >= 0 && isEmpty(groups[row])) {
        win(groups[row], row);
      }
    }
  }

  private void findLast(int[] groups, int rows) {
    for (int row = rows - 1; row >= 0 && changedCount < groupCount; row--) {
      if (groups[row] >= 0 && winners[groups[row]] < 0) {
        win(groups[row], row);
      }
    }
  }

  private void findByNumbers(BatchColumn decisive, int[] groups, int rows) {
    for (int first = 0; first < rows; first += NumberVectors.BLOCK) {
      int size = Math.min(NumberVectors.BLOCK, rows - first);
      findLeast(
          numbers.ranks(decisive, first, size, choice == Choice.GREATEST), groups, first, size);
    }
  }

  private void findLeast(long[] keys, int[] groups, int first, int size) {
    long[] best = least;
    for (int i = 0; i < size; i++) {
      int group = groups[first + i];
      long key = keys[i];
      if (group >= 0 && (key < best[group] || key == Long.MAX_VALUE && isEmpty(group))) {
        best[group] = key;
        win(group, first + i);
      }
    }
  }

  /** Finds each group's best row of those that beat its value. Mostly the first word decides. */
  private void findByStrings(IndexedValues decisive, int[] groups, int rows) {
    Values.Strings strings = (Values.Strings) decisive.values();
    byte[] bytes = strings.bytes;
    int flip = choice == Choice.GREATEST ? -1 : 0;
    for (int row = 0; row < rows; row++) {
      int group = groups[row];
      int at = decisive.place(row);
      long key = Long.reverseBytes(RawBytes.word(strings, at, 0)) ^ Long.MIN_VALUE ^ flip;
      if (group < 0 || key > least[group]) {
        continue;
      }
      if (key == least[group] && !isEmpty(group)) {
        int from = strings.from(at);
        int to = strings.to(at);
        int rival = winners[group] < 0 ? -1 : decisive.place(winners[group]);
        int order =
            rival < 0
                ? deciding.compare(bytes, from, to, group)
                : Arrays.compareUnsigned(
                    bytes, from, to, bytes, strings.from(rival), strings.to(rival));
        if (order == 0 || (order ^ flip) >= 0) {
          continue;
        }
      }
      least[group] = key;
      win(group, row);
    }
  }

  /** Finds each group's best row in the batch first, and compares only that with its value. */
  private void findByNarrow(Values.Bigs decisive, int[] groups, int rows) {
    boolean greatest = choice == Choice.GREATEST;
    long flip = greatest ? -1 : 0;
    long[] keys = decisive.narrow().buffer().asLongs();
    for (int row = 0; row < rows; row++) {
      int group = groups[row];
      if (group >= 0
          && (winners[group] < 0 || (keys[row] ^ flip) < (keys[winners[group]] ^ flip))) {
        win(group, row);
      }
    }
    int count = changedCount;
    changedCount = 0;
    for (int i = 0; i < count; i++) {
      int group = changed[i];
      int row = winners[group];
      winners[group] = -1;
      if (isEmpty(group) || deciding.beats(decisive, row, -1, group, greatest)) {
        win(group, row);
      }
    }
  }

  private void findByValues(Values decisive, int[] groups, int rows) {
    boolean greatest = choice == Choice.GREATEST;
    for (int row = 0; row < rows; row++) {
      int group = groups[row];
      if (group >= 0
          && (isEmpty(group) || deciding.beats(decisive, row, winners[group], group, greatest))) {
        win(group, row);
      }
    }
  }

  @Override
  boolean mergesExactly() {
    return true;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ChosenValues theirs = (ChosenValues) other;
    int[] from =
        IntStream.range(0, groups.length)
            .filter(i -> groups[i] >= 0 && theirs.result.has(i))
            .toArray();
    if (from.length == 0) {
      return;
    }
    int[] mapped = Arrays.stream(from).map(i -> groups[i]).toArray();
    Values values = theirs.result.take(from);
    takeKept(
        deciding == result ? List.of(values) : List.of(values, theirs.deciding.take(from)),
        List.of(type(), decidingType),
        mapped,
        from.length);
  }

  @Override
  void arrange(int groups) {
    result.arrange();
    if (deciding != result) {
      deciding.arrange();
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    result.save(group, to);
    if (deciding != result) {
      deciding.save(group, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    boolean any = result.read(from, loadedCount);
    if (deciding != result) {
      any &= deciding.read(from, loadedCount);
    }
    if (any) {
      if (loadedCount == loaded.length) {
        loaded = Heap.copyOf(loaded, capacity(loadedCount, loadedCount + 1));
      }
      loaded[loadedCount++] = group;
    }
    if (Threshold.STATE_LOADED_VALUES.isReachedBy(loadedCount)) {
      endLoading();
    }
  }

  @Override
  void endLoading() {
    int count = loadedCount;
    loadedCount = 0;
    if (count > 0) {
      FieldVector values = result.incoming(count);
      takeVectors(
          deciding == result ? List.of(values) : List.of(values, deciding.incoming(count)),
          loaded,
          count);
    }
  }

  @Override
  public boolean clear() {
    result.clear();
    deciding.clear();
    Arrays.fill(least, Long.MAX_VALUE);
    groupCount = 0;
    return true;
  }

  /** Which of two equal rows wins shows only if another column decides. */
  @Override
  public boolean commutative() {
    return deciding == result && (choice == Choice.LEAST || choice == Choice.GREATEST);
  }

  @Override
  public long heapBytes() {
    return 4L * winners.length
        + 8L * least.length
        + result.heapBytes()
        + (deciding == result ? 0 : deciding.heapBytes());
  }

  @Override
  Values results(int groups) {
    return result.all(groups);
  }

  @Override
  public void close() {
    result.close();
    deciding.close();
  }
}
