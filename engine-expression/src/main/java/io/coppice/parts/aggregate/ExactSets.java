package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.NumberSet;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.state.StateLayout;
import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * States of {@code uniqExact}: a set of values for each group, or of their hashes where they are no
 * plain numbers.
 */
final class ExactSets extends Aggregator {
  private final List<DataType> arguments;
  private final boolean hashed;
  private final int width;
  private final RowHashes hashes;
  private final Hash128Slot hash = new Hash128Slot();
  private NumberSet[] sets = new NumberSet[0];
  private long[] longs = new long[0];
  private final RowsByGroup order = new RowsByGroup();
  private long setBytes;

  ExactSets(List<DataType> arguments) {
    super(PlainType.UINT64);
    this.arguments = arguments;
    this.hashes = new RowHashes(arguments);
    this.hashed = arguments.size() > 1 || !StateLayout.keptInSets(arguments.get(0));
    this.width = hashed ? 16 : arguments.get(0).widthBytes();
  }

  @Override
  void grow(int groups) {
    if (groups > sets.length) {
      sets = Heap.copyOf(sets, capacity(sets.length, groups));
    }
  }

  private NumberSet empty() {
    return new NumberSet(
        hashed ? NumberSet.Hashing.OWN : NumberSet.Hashing.CHECKSUM, width, hashed ? 3 : 4, false);
  }

  private NumberSet set(int group) {
    if (sets[group] == null) {
      sets[group] = empty();
    }
    return sets[group];
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    List<FieldVector> vectors = BatchColumn.vectors(columns);
    FieldVector first = vectors.get(0);
    if (!hashed && width <= 8) {
      if (longs.length < rows) {
        longs = Heap.longs(rows);
      }
      NumberVectors.bits(first, arguments.get(0), rows, longs);
      for (int i = 0, taken = order.sort(groups, rows, sets.length); i < taken; i++) {
        int row = order.row(i);
        set(groups[row]).add(longs[row]);
      }
    } else {
      for (int row = 0; row < rows; row++) {
        if (groups[row] >= 0) {
          add(set(groups[row]), vectors, row);
        }
      }
    }
    if (isRecountDue(rows, sets.length)) {
      count();
    }
  }

  private void add(NumberSet set, List<FieldVector> vectors, int row) {
    FieldVector first = vectors.get(0);
    long[] key = set.key();
    if (!hashed) {
      long at = Vectors.data(first) + (long) row * width;
      for (int word = 0; word < key.length; word++) {
        key[word] = Memory.getLong(at + word * 8L);
      }
    } else {
      Hash128Slot found = hash;
      if (vectors.size() == 1 && first instanceof BaseVariableWidthVector) {
        int begin = Memory.getInt(Vectors.offsets(first) + row * 4L);
        int size = Memory.getInt(Vectors.offsets(first) + row * 4L + 4) - begin;
        io.coppice.base.hash.SipHash.hash128(Vectors.data(first) + begin, size, hash);
      } else {
        found = hashes.exact(vectors, row);
      }
      key[0] = found.low();
      key[1] = found.high();
    }
    set.add();
  }

  private void count() {
    setBytes = 0;
    for (NumberSet set : sets) {
      setBytes += set == null ? 0 : set.heapBytes();
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ExactSets theirs = (ExactSets) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.sets[i] != null) {
        set(groups[i]).merge(theirs.sets[i]);
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    set(group).save(to);
  }

  @Override
  void load(int group, ByteReader from) {
    NumberSet read = empty();
    read.read(from);
    setBytes += read.heapBytes();
    set(group).merge(read);
  }

  @Override
  public long heapBytes() {
    return 8L * sets.length + setBytes;
  }

  @Override
  void write(FieldVector to, int groups) {
    long[] counts = Heap.longs(groups);
    for (int i = 0; i < groups; i++) {
      counts[i] = sets[i] == null ? 0 : sets[i].size();
    }
    NumberVectors.write(counts, groups, to);
  }
}
