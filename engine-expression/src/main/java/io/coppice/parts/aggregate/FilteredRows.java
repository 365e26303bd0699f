package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * Gives a function some rows only: those without NULL in an argument, or with the combinator If
 * those whose last argument is not 0. Where the result has NULL, it is that of a group without any
 * such row.
 */
final class FilteredRows extends Combinator {
  private final boolean condition;
  private final FirstByte firstByte;

  private boolean[] seen = new boolean[0];
  private int groupCount;

  /** All groups before this one have had a row. */
  private int firstUnseen;

  private int[] chosen = new int[0];
  private int[] kept = new int[0];

  /** The meaning of the first byte of a state. */
  enum FirstByte {
    /** There is no such byte. */
    NOTHING,
    /** Whether there was any row. */
    SEEN,
    /** 1, also where there was none. */
    ONE
  }

  private FilteredRows(Aggregator of, DataType type, boolean condition, FirstByte firstByte) {
    super(of, type);
    this.condition = condition;
    this.firstByte = firstByte;
  }

  /** Rows without NULL; the type has NULL where the function gives no default of its own. */
  static FilteredRows withoutNull(Aggregator of, DataType type, FirstByte firstByte) {
    return new FilteredRows(of, type, false, firstByte);
  }

  /** This function without a byte in front of its states. */
  FilteredRows silent() {
    return new FilteredRows(of, type(), condition, FirstByte.NOTHING);
  }

  /** Rows whose last argument, a UInt8 or Bool, holds. */
  static FilteredRows where(Aggregator of, FirstByte firstByte) {
    return new FilteredRows(of, of.type(), true, firstByte);
  }

  @Override
  void grow(int groups) {
    of.grow(groups);
    groupCount = Math.max(groupCount, groups);
    if (groups > seen.length) {
      seen = Heap.copyOf(seen, capacity(seen.length, groups));
    }
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    int last = arguments.size() - 1;
    boolean[] missing = null;
    for (int i = 0; !condition && i <= last; i++) {
      missing = NullFlags.either(missing, arguments.get(i).nulls());
    }
    if (!condition && missing == null) {
      pass(arguments, groups, rows);
      return;
    }
    if (condition) {
      boolean[] holds = Choices.truths(arguments.get(last).values(PlainType.UINT8), rows);
      give(arguments.subList(0, last), holds, true, groups, rows);
    } else {
      give(arguments, missing, false, groups, rows);
    }
  }

  /** Gives the function the rows with the wanted flag: most by a mask, and fewer as a selection. */
  private void give(
      List<BatchColumn> arguments, boolean[] flags, boolean wanted, int[] groups, int rows) {
    if (chosen.length < rows) {
      chosen = Heap.ints(rows);
      kept = Heap.ints(rows);
    }
    int count = wanted ? NullFlags.count(flags, rows) : rows - NullFlags.count(flags, rows);
    if (count == 0) {
      return;
    }
    if (of.masksRows() && !arguments.isEmpty() && count > rows - rows / 4) {
      keep(flags, wanted, groups, rows);
      pass(arguments, chosen, rows);
      return;
    }
    boolean oneGroup = BlockAggregator.endOfRun(groups, 0, rows) == rows;
    if (!oneGroup || !arguments.isEmpty()) {
      NumberTests.listFlagged(flags, wanted, kept, rows);
    }
    if (!oneGroup) {
      pickGroups(groups, count);
    }
    Selection selection = Selection.ascending(kept, count);
    pass(
        arguments.stream().map(argument -> argument.pick(selection)).toList(),
        oneGroup ? groups : chosen,
        count);
  }

  private void pickGroups(int[] groups, int count) {
    int[] rows = kept;
    int[] to = chosen;
    for (int i = 0; i < count; i++) {
      to[i] = groups[rows[i]];
    }
  }

  private void pass(List<BatchColumn> arguments, int[] groups, int rows) {
    if (!condition) {
      see(groups, rows);
    }
    of.takeDistinct(arguments, groups, rows);
  }

  /**
   * Puts the groups of the rows with the wanted flag into {@link #chosen}, and -1 for the others.
   */
  private void keep(boolean[] flags, boolean wanted, int[] groups, int rows) {
    int[] to = chosen;
    int flip = wanted ? 0 : 1;
    for (int row = 0; row < rows; row++) {
      to[row] = groups[row] | ((flags[row] ? 1 : 0) ^ flip) - 1;
    }
  }

  @Override
  boolean masksRows() {
    return true;
  }

  private void see(int[] groups, int rows) {
    while (firstUnseen < groupCount && seen[firstUnseen]) {
      firstUnseen++;
    }
    for (int row = 0; row < rows && firstUnseen < groupCount; row++) {
      int taken = ~groups[row] >> 31;
      seen[groups[row] & taken] |= taken != 0;
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof FilteredRows theirs && theirs.condition == condition) {
      seen = theirs.seen;
      return of.borrow(theirs.of);
    }
    return false;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    FilteredRows theirs = (FilteredRows) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.seen[i]) {
        seen[groups[i]] = true;
      }
    }
    of.absorb(theirs.of, groups);
  }

  @Override
  void save(int group, ByteWriter to) {
    if (firstByte != FirstByte.NOTHING) {
      boolean any = firstByte == FirstByte.ONE || seen[group];
      to.u8(any ? 1 : 0);
      if (!any) {
        return;
      }
    }
    of.save(group, to);
  }

  @Override
  void load(int group, ByteReader from) {
    if (firstByte == FirstByte.NOTHING || from.u8() != 0) {
      seen[group] = true;
      of.load(group, from);
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    if (firstByte == FirstByte.NOTHING || from.u8() != 0) {
      seen[group] = true;
      of.restore(group, from);
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(seen, false);
    groupCount = 0;
    firstUnseen = 0;
    return of.clear();
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + seen.length;
  }

  @Override
  Values results(int groups) {
    Values results = of.results(groups);
    return condition || !type().nullable()
        ? results
        : Results.withNulls(results, group -> !seen[group]);
  }

  /** Gives NULL, as any function does whose argument is always NULL. */
  static final class NoRows extends Aggregator {
    NoRows() {
      super(new NullableType(PlainType.NOTHING));
    }

    @Override
    void grow(int groups) {}

    @Override
    void take(List<BatchColumn> arguments, int[] groups, int rows) {}

    @Override
    void absorb(Aggregator other, int[] groups) {}

    @Override
    public long heapBytes() {
      return 0;
    }

    @Override
    Values results(int groups) {
      return Values.Nothings.of(groups, false);
    }
  }
}
