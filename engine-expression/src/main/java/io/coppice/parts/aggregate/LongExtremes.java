package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code min} and {@code max} of whole numbers of up to eight bytes, dates, times and decimals
 * among them.
 */
final class LongExtremes extends Aggregator {
  private final boolean greatest;
  private final int width;
  private final boolean signed;
  private final long flip;
  private long[] best = new long[0];
  private boolean[] seen = new boolean[0];
  private final long[] values = new long[KeyColumns.BLOCK];

  /** Whether there are several groups; the rows of a single one are compared in a register. */
  private boolean several;

  LongExtremes(DataType type, boolean greatest) {
    super(type);
    this.greatest = greatest;
    this.width = type.widthBytes();
    this.signed = Kinds.signed(type);
    this.flip = type == PlainType.UINT64 ? Long.MIN_VALUE : 0;
  }

  @Override
  void grow(int groups) {
    several |= groups > 1;
    if (groups > best.length) {
      int size = capacity(best.length, groups);
      best = Heap.copyOf(best, size);
      seen = Heap.copyOf(seen, size);
    }
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    int stride = ((BaseFixedWidthVector) arguments.get(0)).getTypeWidth();
    if (groups == ALL_OF_ONE && rows > 0 && stride == Integer.BYTES) {
      takeInts(Vectors.data(arguments.get(0)), rows);
      return;
    }
    for (int first = 0; first < rows; first += KeyColumns.BLOCK) {
      int size = Math.min(KeyColumns.BLOCK, rows - first);
      Numbers.longs(arguments.get(0), type(), first, size, values);
      int only = several ? onlyGroup(groups, first, size) : 0;
      if (only >= 0) {
        takeOfOne(only, groups, first, size);
        continue;
      }
      for (int i = 0; i < size; i++) {
        if (groups[first + i] >= 0) {
          take(groups[first + i], values[i]);
        }
      }
    }
  }

  /** All rows of a vector of 32 bits, as dates and times have, read where they lie. */
  private void takeInts(long data, int rows) {
    int order = (signed ? 0 : Integer.MIN_VALUE) ^ (greatest ? -1 : 0); // the best is the least
    int least = Integer.MAX_VALUE;
    int other = Memory.getInt(data + (rows - 1) * 4L) ^ order;
    for (int pair = 0; pair < rows / 2; pair++) {
      long two = Memory.getLong(data + pair * 8L);
      least = Math.min(least, (int) two ^ order);
      other = Math.min(other, (int) (two >>> 32) ^ order);
    }
    int value = Math.min(least, other) ^ order;
    take(0, signed ? value : Integer.toUnsignedLong(value));
  }

  private void takeOfOne(int group, int[] groups, int first, int size) {
    long[] block = values;
    long order = greatest ? ~flip : flip; // makes the best value the least
    long least = Long.MAX_VALUE;
    int none = -1;
    for (int i = 0; i < size; i++) {
      int leftOut = groups[first + i] >> 31;
      long value = (block[i] ^ order) & ~leftOut | Long.MAX_VALUE & leftOut;
      none &= leftOut;
      if (value < least) {
        least = value;
      }
    }
    if (none == 0) {
      take(group, least ^ order);
    }
  }

  private void take(int group, long value) {
    long now = best[group] ^ flip;
    long next = value ^ flip;
    if (!seen[group] || (greatest ? next > now : next < now)) {
      best[group] = value;
      seen[group] = true;
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongExtremes theirs = (LongExtremes) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.seen[i]) {
        take(groups[i], theirs.best[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u8(seen[group] ? 1 : 0);
    if (seen[group]) {
      Numbers.write(best[group], width, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    if (from.u8() != 0) {
      take(group, Numbers.read(from, width, signed));
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(best, 0);
    Arrays.fill(seen, false);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 9L * best.length;
  }

  @Override
  void write(FieldVector to, int groups) {
    Numbers.write(best, groups, to);
    Defaults defaults = Defaults.of(type());
    for (int group = 0; group < groups; group++) {
      if (!seen[group]) {
        defaults.appendMissing(to, group, 1);
      }
    }
  }
}
