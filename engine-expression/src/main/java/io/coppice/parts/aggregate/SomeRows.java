package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;

/**
 * Gives a function some rows only: those without NULL in an argument, or with the combinator If
 * those whose last argument is not 0. Where the result has NULL, it is that of a group without any
 * such row.
 */
final class SomeRows extends Wrapping {
  private final boolean condition;
  private final Said said;

  private boolean[] seen = new boolean[0];
  private int groupCount;

  /** All groups before this one have had a row. */
  private int firstUnseen;

  private int[] chosen = new int[0];
  private long[] holds = new long[0];

  /** What the first byte of a state says. */
  enum Said {
    /** There is no such byte. */
    NOTHING,
    /** Whether there was any row. */
    SEEN,
    /** 1, also where there was none. */
    ONE
  }

  private SomeRows(Aggregator of, DataType type, boolean condition, Said said) {
    super(of, type);
    this.condition = condition;
    this.said = said;
  }

  /** Rows without NULL; the type has NULL where the function gives no default of its own. */
  static SomeRows withoutNull(Aggregator of, DataType type, Said said) {
    return new SomeRows(of, type, false, said);
  }

  /** The same without a byte in front of its states. */
  SomeRows silent() {
    return new SomeRows(of, type(), condition, Said.NOTHING);
  }

  /** Rows whose last argument, a UInt8 or Bool, holds. */
  static SomeRows where(Aggregator of, Said said) {
    return new SomeRows(of, of.type(), true, said);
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
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    if (chosen.length < rows) {
      chosen = Heap.ints(rows);
    }
    System.arraycopy(groups, 0, chosen, 0, rows);
    if (condition) {
      int last = arguments.size() - 1;
      FieldVector conditions = arguments.get(last);
      if (!(conditions instanceof NullVector)) {
        if (holds.length < rows) {
          holds = Heap.longs(rows);
        }
        Numbers.longs(conditions, PlainType.UINT8, rows, holds);
        for (int row = 0; row < rows; row++) {
          chosen[row] |= (int) holds[row] - 1 >> 31;
        }
      }
      leaveOutNulls(conditions, rows);
      of.take(arguments.subList(0, last), chosen, rows);
      return;
    }
    for (FieldVector argument : arguments) {
      leaveOutNulls(argument, rows);
    }
    see(rows);
    of.take(arguments, chosen, rows);
  }

  private void see(int rows) {
    while (firstUnseen < groupCount && seen[firstUnseen]) {
      firstUnseen++;
    }
    for (int row = 0; row < rows && firstUnseen < groupCount; row++) {
      int taken = ~chosen[row] >> 31;
      seen[chosen[row] & taken] |= taken != 0;
    }
  }

  private void leaveOutNulls(FieldVector argument, int rows) {
    if (argument instanceof NullVector) {
      Arrays.fill(chosen, 0, rows, -1);
    } else if (argument.getField().isNullable() && argument.getNullCount() > 0) {
      long valid = KeyColumns.validity(argument);
      int[] to = chosen;
      for (int row = 0; row < rows; row++) {
        to[row] |= KeyColumns.bit(valid, row) - 1;
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    SomeRows theirs = (SomeRows) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.seen[i]) {
        seen[groups[i]] = true;
      }
    }
    of.absorb(theirs.of, groups);
  }

  @Override
  void save(int group, ByteWriter to) {
    if (said != Said.NOTHING) {
      boolean any = said == Said.ONE || seen[group];
      to.u8(any ? 1 : 0);
      if (!any) {
        return;
      }
    }
    of.save(group, to);
  }

  @Override
  void load(int group, ByteReader from) {
    if (said == Said.NOTHING || from.u8() != 0) {
      seen[group] = true;
      of.load(group, from);
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    if (said == Said.NOTHING || from.u8() != 0) {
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
  void write(FieldVector to, int groups) {
    of.write(to, groups);
    if (!condition && type().nullable() && !(to instanceof NullVector)) {
      for (int group = 0; group < groups; group++) {
        if (!seen[group]) {
          BitVectorHelper.unsetBit(to.getValidityBuffer(), group);
        }
      }
    }
  }
}
