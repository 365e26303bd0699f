package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.ValueHashes;
import io.coppice.parts.expression.Values;
import io.coppice.parts.state.StateLayout;
import java.util.List;

/**
 * {@code uniqUpTo(N)}: the number of distinct values, or N + 1 if there are more than N. A state is
 * that number in one byte and, unless it is N + 1, the values or their 64-bit hashes.
 */
final class UniqUpTo extends Aggregator {
  private final List<DataType> arguments;
  private final int most;
  private final int valueBytes;
  private final RowHashes hashes;
  private byte[] counts = new byte[0];
  private long[] values = new long[0];

  UniqUpTo(List<DataType> arguments, int most) {
    super(PlainType.UINT64);
    this.arguments = arguments;
    this.most = most;
    this.valueBytes = StateLayout.fewValueBytes(arguments);
    this.hashes = new RowHashes(arguments);
  }

  @Override
  void grow(int groups) {
    if (groups > counts.length) {
      int size = capacity(counts.length, groups);
      if ((long) size * most > Integer.MAX_VALUE - 16) {
        throw EngineException.of(
            ErrorCode.MEMORY_LIMIT_EXCEEDED,
            "uniqUpTo(%d) cannot keep %d groups; lower its parameter, or use fewer groups",
            most,
            groups);
      }
      counts = Heap.copyOf(counts, size);
      values = Heap.copyOf(values, size * most);
    }
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    DataType type = arguments.get(0);
    long[] longs = Heap.longs(rows);
    if (arguments.size() > 1 || !ValueHashes.takes(type)) {
      hashes.of(columns, rows, longs);
    } else if (!ValueHashes.string(type) && type.widthBytes() > 8) {
      ValueHashes.sipHashes(columns.get(0), type, rows, longs);
    } else {
      ValueHashes.of(columns.get(0), type, rows, longs);
    }
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        add(groups[row], longs[row]);
      }
    }
  }

  private void add(int group, long given) {
    long value = given & -1L >>> 64 - 8 * valueBytes;
    int count = counts[group];
    if (count > most) {
      return;
    }
    for (int i = 0; i < count; i++) {
      if (values[group * most + i] == value) {
        return;
      }
    }
    if (count < most) {
      values[group * most + count] = value;
    }
    counts[group]++;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    UniqUpTo theirs = (UniqUpTo) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.counts[i] > most) {
        counts[groups[i]] = theirs.counts[i];
      } else if (groups[i] >= 0) {
        for (int j = 0; j < theirs.counts[i]; j++) {
          add(groups[i], theirs.values[i * most + j]);
        }
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u8(counts[group]);
    for (int i = 0; counts[group] <= most && i < counts[group]; i++) {
      NumberVectors.write(values[group * most + i], valueBytes, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    int count = from.u8();
    if (count > most) {
      counts[group] = (byte) (most + 1);
      return;
    }
    for (int i = 0; i < count; i++) {
      add(group, NumberVectors.read(from, valueBytes, false));
    }
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return counts.length + 8L * values.length;
  }

  @Override
  Values results(int groups) {
    long[] results = Heap.longs(groups);
    java.util.Arrays.setAll(results, group -> counts[group]);
    return Results.of(results, groups, type());
  }
}
