package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code groupConcat} of strings. It has no stored states. */
final class GroupConcat extends Aggregator {
  private final byte[] delimiter;
  private final long most;
  private final ValueLongs values = ValueLongs.of(PlainType.STRING);
  private final LongArena pieces = new LongArena();
  private int[] counts = new int[0];

  GroupConcat(byte[] delimiter, long most) {
    super(PlainType.STRING);
    this.delimiter = delimiter;
    this.most = most;
  }

  @Override
  void grow(int groups) {
    pieces.grow(groups);
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, capacity(counts.length, groups));
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    values.read(columns, rows);
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        append(groups[row], values.words(), values.start(row));
      }
    }
  }

  private void append(int group, long[] piece, int at) {
    if (counts[group] < most) {
      counts[group]++;
      values.copy(piece, at, pieces, group);
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongArena theirs = ((GroupConcat) other).pieces;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        Cancellation.spend(theirs.size(i));
        long[] array = theirs.array(i);
        for (int at = theirs.start(i); at < theirs.end(i); at += values.length(array, at)) {
          append(groups[i], array, at);
        }
      }
    }
  }

  @Override
  Values results(int groups) {
    Values.StringsBuilder texts = new Values.StringsBuilder(groups);
    ByteWriter text = new ByteWriter();
    for (int group = 0; group < groups; group++) {
      text.clear();
      long[] array = pieces.array(group);
      for (int at = pieces.start(group); at < pieces.end(group); at += values.length(array, at)) {
        values.decode(array, at, at == pieces.start(group) ? text : text.bytes(delimiter));
      }
      Cancellation.spend(text.size() / Long.BYTES);
      texts.add(text.array(), 0, text.size());
    }
    return texts.build(null);
  }

  @Override
  public boolean clear() {
    Arrays.fill(counts, 0);
    return pieces.clear();
  }

  @Override
  public long resultBytes() {
    return heapBytes();
  }

  @Override
  public long heapBytes() {
    return pieces.heapBytes() + 4L * counts.length + values.heapBytes();
  }
}
