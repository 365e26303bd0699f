package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** {@code quantileTDigest} and {@code quantilesTDigest}: a {@link Digest} for each group. */
final class Digests extends Aggregator {
  private final QuantileLevels levels;
  private final OrderedValues incoming;
  private Digest[] digests = new Digest[0];
  private long digestBytes;

  Digests(QuantileLevels levels) {
    super(levels.type());
    this.levels = levels;
    this.incoming = new OrderedValues(levels.argument());
  }

  /** The type of one quantile. */
  static DataType result(DataType argument) {
    boolean number = Kinds.integer(argument) || Kinds.floating(argument);
    return number ? PlainType.FLOAT32 : argument;
  }

  @Override
  void grow(int groups) {
    if (groups > digests.length) {
      digests = Heap.copyOf(digests, capacity(digests.length, groups));
    }
  }

  private Digest digest(int group) {
    if (digests[group] == null) {
      digests[group] = new Digest();
    }
    return digests[group];
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    incoming.read(arguments.get(0), rows);
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && !incoming.isNaN(row)) {
        digest(groups[row]).add((float) incoming.number(incoming.get(row)), 1);
      }
    }
    count();
  }

  private void count() {
    digestBytes = 0;
    for (Digest digest : digests) {
      digestBytes += digest == null ? 0 : digest.heapBytes();
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Digests theirs = (Digests) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.digests[i] != null) {
        digest(groups[i]).merge(theirs.digests[i]);
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    digest(group).save(to);
  }

  @Override
  void load(int group, ByteReader from) {
    Digest read = Digest.read(from);
    digest(group).merge(read);
    digestBytes += read.heapBytes();
  }

  @Override
  void restore(int group, ByteReader from) {
    digests[group] = Digest.read(from);
    digestBytes += digests[group].heapBytes();
  }

  @Override
  public long heapBytes() {
    return 8L * digests.length + digestBytes;
  }

  @Override
  void write(FieldVector to, int groups) {
    int count = levels.levels().size();
    double[] results = Heap.doubles(groups * count);
    long[] whole = Heap.longs(groups * count);
    for (int group = 0; group < groups; group++) {
      for (int i = 0; i < count; i++) {
        float value = digest(group).quantile(levels.levels().get(i));
        results[group * count + i] = value;
        whole[group * count + i] = (long) value;
      }
    }
    levels.write(to, groups, whole, results);
  }
}
