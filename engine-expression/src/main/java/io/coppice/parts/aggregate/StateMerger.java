package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.column.Vectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * Makes one state of several, for groups of rows that come one after the other: those that are
 * whole are written and forgotten, and their memory is used again. Confined to one thread; the
 * owner closes it.
 */
public final class StateMerger implements AutoCloseable {
  /** Below this many bytes a loop is done before a copy has begun. */
  private static final int FEW_BYTES = 64;

  private final AggregateType type;
  private final BufferAllocator allocator;
  private final ByteWriter written = new ByteWriter();
  private Aggregator states;

  /** States to which others are moved when some are forgotten; null if there are none yet. */
  private Aggregator spare;

  private int groupCount;
  private byte[] bytes = new byte[0];
  private int size;

  /** States of no groups; their memory is in part of {@code allocator}. */
  public StateMerger(AggregateType type, BufferAllocator allocator) {
    this.type = type;
    this.allocator = allocator;
    this.states = AggregateFunctions.states(type, allocator);
  }

  /**
   * Takes states, which {@link #merge} then adds.
   *
   * @param from the first row of a vector that counts
   */
  public void take(FieldVector vector, int from, int count) {
    long offsets = Vectors.offsets(vector) + from * 4L;
    int begin = Memory.getInt(offsets);
    int length = Memory.getInt(offsets + count * 4L) - begin;
    if (bytes.length - size < length) {
      long wanted = Math.min(Vectors.MOST_BYTES, Math.max(size + (long) length, 2L * bytes.length));
      bytes = Heap.copyOf(bytes, Math.toIntExact(wanted));
    }
    long at = Vectors.data(vector) + begin;
    if (length > FEW_BYTES) {
      Memory.copy(at, bytes, size, length);
    } else {
      int i = 0;
      for (; length - i >= 8; i += 8) {
        Memory.putLong(bytes, size + i, Memory.getLong(at + i));
      }
      for (; i < length; i++) {
        bytes[size + i] = Memory.getByte(at + i);
      }
    }
    size += length;
  }

  /**
   * Adds the states that were taken to groups.
   *
   * @param groups of each of the first {@code count} states
   * @param groupsNow groups that there are by now
   */
  public void merge(int[] groups, int count, int groupsNow) {
    groupCount = groupsNow;
    states.grow(groupsNow);
    ByteReader reader = new ByteReader(bytes, 0, size, type.text(), 0);
    for (int i = 0; i < count; i++) {
      states.load(groups[i], reader);
    }
    states.endLoading();
    if (reader.remaining() > 0) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%d states of %s have %d bytes more than such states have",
          count,
          type.text(),
          reader.remaining());
    }
    size = 0;
  }

  /** Appends the states of groups to a vector that has {@code at} rows. */
  public void write(int[] groups, int count, FieldVector to, int at) {
    states.arrange(groupCount);
    written.clear();
    Vectors.reserve(to, at + count);
    long offsets = Vectors.offsets(to) + at * 4L;
    int begin = at == 0 ? 0 : Memory.getInt(offsets);
    Memory.putInt(offsets, begin);
    for (int i = 0; i < count; i++) {
      states.save(groups[i], written);
      Memory.putInt(offsets + (i + 1) * 4L, begin + written.size());
    }
    Vectors.reserveBytes((BaseVariableWidthVector) to, begin + (long) written.size(), to.getName());
    if (written.size() > 0) {
      Memory.copy(written.array(), 0, Vectors.data(to) + begin, written.size());
    }
  }

  /** Forgets the first groups; the one after them, if any, is the first now. */
  public void forget(int groups) {
    Aggregator fresh =
        spare != null && spare.clear() ? spare : AggregateFunctions.states(type, allocator);
    if (spare != null && fresh != spare) {
      spare.close();
    }
    spare = states;
    states = fresh;
    if (groups < groupCount) {
      int[] places = Heap.ints(groupCount);
      for (int group = 0; group < groupCount; group++) {
        places[group] = Math.max(-1, group - groups);
      }
      fresh.merge(spare, places, groupCount - groups);
    }
    groupCount -= groups;
  }

  @Override
  public void close() {
    states.close();
    if (spare != null) {
      spare.close();
      spare = null;
    }
  }
}
