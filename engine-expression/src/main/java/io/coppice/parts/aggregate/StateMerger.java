package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import org.apache.arrow.memory.BufferAllocator;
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

  private boolean savesWrapped;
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
    reserve(length);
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

  /** As {@link #take(FieldVector, int, int)}, for states on the heap. */
  @Internal
  public void take(Values.Strings given, int from, int count) {
    int length = given.offsets[from + count] - given.offsets[from];
    reserve(length);
    System.arraycopy(given.bytes, given.offsets[from], bytes, size, length);
    size += length;
  }

  private void reserve(int length) {
    if (bytes.length - size < length) {
      long wanted = Math.min(Vectors.MOST_BYTES, Math.max(size + (long) length, 2L * bytes.length));
      bytes = Heap.copyOf(bytes, Math.toIntExact(wanted));
    }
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
          "%s states of %s are damaged: they have %s bytes too many; compute the states again from the original rows",
          count,
          type.text(),
          reader.remaining());
    }
    size = 0;
  }

  /** Lets it write states of {@code avg} whose sums have wrapped. */
  @Internal
  public void allowWrappedAverages() {
    savesWrapped = true;
  }

  /** Appends the states of groups to a vector that has {@code at} rows. */
  public void write(int[] groups, int count, FieldVector to, int at) {
    BatchColumn.of(saved(groups, count), type, count, BatchMemory.ofVectors()).appendTo(to, at);
  }

  /** The states of groups; valid until others are asked for. */
  @Internal
  public Values.Strings saved(int[] groups, int count) {
    if (savesWrapped) {
      states.allowWrappedAverages();
    }
    states.arrange(groupCount);
    written.clear();
    int[] offsets = Heap.ints(count + 1);
    for (int i = 0; i < count; i++) {
      states.save(groups[i], written);
      offsets[i + 1] = written.size();
    }
    return new Values.Strings(written.array(), offsets, false, null);
  }

  /** Forgets the first groups; the one after them, if any, is the first now. */
  @SuppressWarnings("ReferenceEquality")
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
