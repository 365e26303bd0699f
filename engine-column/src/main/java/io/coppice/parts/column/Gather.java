package io.coppice.parts.column;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * Copies chosen rows of one vector to the end of another of the same type: for sorting, filtering
 * and dictionaries.
 *
 * <p>Stateless; the target belongs to the calling thread.
 */
public final class Gather {
  /** What {@link Memory#copyWithSlack} may touch behind a value. */
  private static final int SLACK_BYTES = 32;

  /** Up to this size it is faster than a call. */
  private static final int SLACK_COPY_BYTES = 128;

  private static final int WORDS_BYTES = 16;
  private static final int FEWEST_WORD_COPIES = 32;

  private Gather() {}

  /**
   * A new vector of the rows {@code indexes[0, count)} of {@code from}. The caller owns it.
   *
   * @param indexes row numbers of {@code from}, each in range
   */
  public static FieldVector take(
      FieldVector from, int[] indexes, int count, BufferAllocator allocator) {
    FieldVector to = Vectors.emptyLike(from, allocator);
    try {
      append(from, indexes, 0, count, to, 0);
      Vectors.finish(to, count);
      return to;
    } catch (Throwable e) {
      to.close();
      throw e;
    }
  }

  /**
   * Puts rows {@code indexes[start, start + count)} of {@code from} at rows [at, at + count) of
   * {@code to}, which is being filled.
   */
  public static void append(
      FieldVector from, int[] indexes, int start, int count, FieldVector to, int at) {
    Vectors.reserve(to, at + count);
    if (to instanceof NullVector) {
      return;
    }
    if (to.getField().isNullable()) {
      copyValidity(from, indexes, start, count, to, at);
    }
    if (to instanceof BitVector) {
      gatherBits(Vectors.data(from), indexes, start, count, Vectors.data(to), at);
    } else if (to instanceof BaseFixedWidthVector fixed) {
      copyFixed(
          Vectors.data(from), indexes, start, count, Vectors.data(to), at, fixed.getTypeWidth());
    } else if (to instanceof BaseVariableWidthVector variable) {
      copyVariable((BaseVariableWidthVector) from, indexes, start, count, variable, at);
    } else if (to instanceof ListVector list) {
      copyLists((ListVector) from, indexes, start, count, list, at);
    } else if (to instanceof StructVector struct) {
      List<FieldVector> targets = struct.getChildrenFromFields();
      List<FieldVector> sources = from.getChildrenFromFields();
      for (int c = 0; c < targets.size(); c++) {
        append(sources.get(c), indexes, start, count, targets.get(c), at);
      }
    } else {
      throw new AssertionError("a vector of " + to.getClass());
    }
  }

  /**
   * Puts rows [start, start + count) of {@code from} at rows [at, at + count) of {@code to}, which
   * is being filled: {@link #append} of neighbouring rows, by whole copies.
   */
  public static void appendRange(FieldVector from, int start, int count, FieldVector to, int at) {
    if (count == 0) {
      return;
    }
    Vectors.reserve(to, at + count);
    if (to instanceof NullVector) {
      return;
    }
    if (to.getField().isNullable()) {
      if (!Vectors.mayHaveNulls(from, start, start + count)) {
        Vectors.setValid(to, at, at + count);
      } else {
        copyBits(
            from.getValidityBuffer().memoryAddress(),
            start,
            count,
            to.getValidityBuffer().memoryAddress(),
            at);
      }
    }
    if (to instanceof BitVector) {
      copyBits(Vectors.data(from), start, count, Vectors.data(to), at);
    } else if (to instanceof BaseFixedWidthVector fixed) {
      long width = fixed.getTypeWidth();
      Memory.copy(Vectors.data(from) + start * width, Vectors.data(to) + at * width, count * width);
    } else if (to instanceof BaseVariableWidthVector variable) {
      int first = Memory.getInt(Vectors.offsets(from) + start * 4L);
      int end = copyOffsets(from, start, count, to, at);
      long bytes = Memory.getInt(Vectors.offsets(to) + (at + count) * 4L) - (long) end;
      Vectors.reserveBytes(variable, end + bytes, to.getName());
      Memory.copy(Vectors.data(from) + first, Vectors.data(to) + end, bytes);
    } else if (to instanceof ListVector list) {
      int first = Memory.getInt(Vectors.offsets(from) + start * 4L);
      int end = copyOffsets(from, start, count, to, at);
      int elements = Memory.getInt(Vectors.offsets(to) + (at + count) * 4L) - end;
      appendRange(((ListVector) from).getDataVector(), first, elements, list.getDataVector(), end);
    } else if (to instanceof StructVector struct) {
      List<FieldVector> targets = struct.getChildrenFromFields();
      List<FieldVector> sources = from.getChildrenFromFields();
      for (int c = 0; c < targets.size(); c++) {
        appendRange(sources.get(c), start, count, targets.get(c), at);
      }
    } else {
      throw new AssertionError("a vector of " + to.getClass());
    }
  }

  /** Copies offsets, moved to where the target ends; returns that. */
  private static int copyOffsets(FieldVector from, int start, int count, FieldVector to, int at) {
    long source = Vectors.offsets(from);
    long target = Vectors.offsets(to);
    int end = at == 0 ? 0 : Memory.getInt(target + at * 4L);
    long move = (long) end - Memory.getInt(source + start * 4L);
    Memory.putInt(target + at * 4L, end);
    if (Memory.getInt(source + (start + count) * 4L) + move > Vectors.MOST_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "column %s: more than %d bytes or elements in one block; use smaller blocks, as with a lower max_block_size",
          to.getName(),
          Vectors.MOST_BYTES);
    }
    for (int i = 1; i <= count; i++) {
      Memory.putInt(
          target + (at + i) * 4L, (int) (Memory.getInt(source + (start + i) * 4L) + move));
    }
    return end;
  }

  static void copyBits(long source, int start, int count, long target, int at) {
    if ((start & 7) == 0 && (at & 7) == 0) {
      Memory.copy(source + start / 8, target + at / 8, count / 8);
      for (int i = count & ~7; i < count; i++) {
        copyBit(source, start + i, target, at + i);
      }
      return;
    }
    for (int i = 0; i < count; ) {
      if (((at + i) & 7) == 0 && count - i >= Long.SIZE) {
        long word = Memory.getLong(source + ((start + i) >>> 3)) >>> ((start + i) & 7);
        Memory.putInt(target + ((at + i) >>> 3), (int) word);
        i += Integer.SIZE;
      } else {
        copyBit(source, start + i, target, at + i);
        i++;
      }
    }
  }

  private static void copyBit(long source, int from, long target, int to) {
    if (Vectors.bit(source, from)) {
      Vectors.setBit(target, to);
    } else {
      Vectors.clearBit(target, to);
    }
  }

  private static void copyValidity(
      FieldVector from, int[] indexes, int start, int count, FieldVector to, int at) {
    long target = to.getValidityBuffer().memoryAddress();
    if (from.getValueCount() > 0 && !Vectors.mayHaveNulls(from, 0, from.getValueCount())) {
      Vectors.setValid(to, at, at + count);
      return;
    }
    gatherBits(from.getValidityBuffer().memoryAddress(), indexes, start, count, target, at);
  }

  private static void gatherBits(
      long source, int[] indexes, int start, int count, long target, int at) {
    int i = 0;
    while (i < count) {
      if (((at + i) & 7) != 0 || count - i < 8) {
        copyBit(source, indexes[start + i], target, at + i);
        i++;
        continue;
      }
      int eight = 0;
      for (int bit = 0; bit < 8; bit++) {
        int row = indexes[start + i + bit];
        eight |= ((Memory.getByte(source + (row >>> 3)) >> (row & 7)) & 1) << bit;
      }
      Memory.putByte(target + ((at + i) >>> 3), (byte) eight);
      i += 8;
    }
  }

  private static void copyFixed(
      long source, int[] indexes, int start, int count, long target, int at, int width) {
    switch (width) {
      case 1 -> {
        for (int i = 0; i < count; i++) {
          Memory.putByte(target + at + i, Memory.getByte(source + indexes[start + i]));
        }
      }
      case 2 -> {
        long to = target + at * 2L;
        for (int i = 0; i < count; i++) {
          Memory.putShort(to + i * 2L, Memory.getShort(source + indexes[start + i] * 2L));
        }
      }
      case 4 -> {
        long to = target + at * 4L;
        for (int i = 0; i < count; i++) {
          Memory.putInt(to + i * 4L, Memory.getInt(source + indexes[start + i] * 4L));
        }
      }
      case 8 -> {
        long to = target + at * 8L;
        for (int i = 0; i < count; i++) {
          Memory.putLong(to + i * 8L, Memory.getLong(source + indexes[start + i] * 8L));
        }
      }
      case 16 -> {
        long to = target + at * 16L;
        for (int i = 0; i < count; i++) {
          long x = source + indexes[start + i] * 16L;
          Memory.putLong(to + i * 16L, Memory.getLong(x));
          Memory.putLong(to + i * 16L + 8, Memory.getLong(x + 8));
        }
      }
      default -> {
        long to = target + (long) at * width;
        for (int i = 0; i < count; i++) {
          Memory.copy(source + (long) indexes[start + i] * width, to + (long) i * width, width);
        }
      }
    }
  }

  private static void copyVariable(
      BaseVariableWidthVector from,
      int[] indexes,
      int start,
      int count,
      BaseVariableWidthVector to,
      int at) {
    int done = copyWords(from, indexes, start, count, to, at);
    if (done < count || count == 0) {
      copyInTwoPasses(from, indexes, start + done, count - done, to, at + done);
    }
  }

  /** Copies leading strings of up to two words in one pass, and returns how many those were. */
  private static int copyWords(
      BaseVariableWidthVector from,
      int[] indexes,
      int start,
      int count,
      BaseVariableWidthVector to,
      int at) {
    int rows = from.getValueCount();
    if (rows == 0 || count < FEWEST_WORD_COPIES) {
      return 0;
    }
    long sourceOffsets = Vectors.offsets(from);
    long mean =
        ((long) Memory.getInt(sourceOffsets + rows * 4L) - Memory.getInt(sourceOffsets)) / rows;
    int end = at == 0 ? 0 : Memory.getInt(Vectors.offsets(to) + at * 4L);
    long guess = end + (mean + 1) * count + SLACK_BYTES;
    if (mean > WORDS_BYTES / 2 || guess > Vectors.MOST_BYTES / 2) {
      return 0;
    }
    Vectors.reserveBytes(to, guess, to.getName());
    long ends = Vectors.offsets(to) + (at + 1) * 4L;
    Memory.putInt(ends - 4, end);
    long source = from.getDataBuffer().memoryAddress();
    long target = to.getDataBuffer().memoryAddress();
    int sourceEnd =
        (int) Math.min(from.getDataBuffer().capacity(), Integer.MAX_VALUE) - WORDS_BYTES;
    int targetEnd = (int) Math.min(to.getDataBuffer().capacity(), Integer.MAX_VALUE) - WORDS_BYTES;
    int i = 0;
    for (; i < count; i++) {
      long bounds = Memory.getLong(sourceOffsets + indexes[start + i] * 4L);
      int begin = (int) bounds;
      int size = (int) (bounds >>> 32) - begin;
      if (((WORDS_BYTES - size) | (sourceEnd - begin) | (targetEnd - end)) < 0) {
        break;
      }
      Memory.putLong(target + end, Memory.getLong(source + begin));
      Memory.putLong(target + end + 8, Memory.getLong(source + begin + 8));
      end += size;
      Memory.putInt(ends + i * 4L, end);
    }
    return i;
  }

  private static void copyInTwoPasses(
      BaseVariableWidthVector from,
      int[] indexes,
      int start,
      int count,
      BaseVariableWidthVector to,
      int at) {
    long sourceOffsets = Vectors.offsets(from);
    long targetOffsets = Vectors.offsets(to);
    long end = at == 0 ? 0 : Memory.getInt(targetOffsets + at * 4L);
    long total = end;
    Memory.putInt(targetOffsets + at * 4L, (int) end);
    // Rows lie far apart, so each costs cache misses. Its offsets are read once, here.
    int[] begins = Heap.ints(count);
    long ends = targetOffsets + (at + 1) * 4L;
    for (int i = 0; i < count; i++) {
      long place = sourceOffsets + indexes[start + i] * 4L;
      begins[i] = Memory.getInt(place);
      total += Memory.getInt(place + 4) - begins[i];
      Memory.putInt(ends + i * 4L, (int) total);
    }
    Vectors.reserveBytes(to, total, to.getName());
    ends = Vectors.offsets(to) + (at + 1) * 4L;
    long source = from.getDataBuffer().memoryAddress();
    long target = to.getDataBuffer().memoryAddress();
    // Up to here a copy may read and write beyond its value.
    long sourceEnd = from.getDataBuffer().capacity() - SLACK_BYTES;
    long targetEnd = to.getDataBuffer().capacity() - SLACK_BYTES;
    for (int i = 0; i < count; i++) {
      int begin = begins[i];
      int size = (int) (Memory.getInt(ends + i * 4L) - end);
      if (size <= SLACK_COPY_BYTES && begin + (long) size < sourceEnd && end + size < targetEnd) {
        Memory.copyWithSlack(source + begin, target + end, size);
      } else {
        copyShort(source + begin, target + end, size);
      }
      end += size;
    }
  }

  /** Most strings are short: a call into the copy routine costs more than the bytes. */
  private static void copyShort(long from, long to, int size) {
    if (size > 32) {
      Memory.copy(from, to, size);
      return;
    }
    int done = 0;
    for (; size - done >= 8; done += 8) {
      Memory.putLong(to + done, Memory.getLong(from + done));
    }
    for (; done < size; done++) {
      Memory.putByte(to + done, Memory.getByte(from + done));
    }
  }

  private static void copyLists(
      ListVector from, int[] indexes, int start, int count, ListVector to, int at) {
    long sourceOffsets = Vectors.offsets(from);
    long targetOffsets = Vectors.offsets(to);
    int first = at == 0 ? 0 : Memory.getInt(targetOffsets + at * 4L);
    long end = first;
    Memory.putInt(targetOffsets + at * 4L, first);
    int[] begins = Heap.ints(count);
    for (int i = 0; i < count; i++) {
      long place = sourceOffsets + indexes[start + i] * 4L;
      begins[i] = Memory.getInt(place);
      end += Memory.getInt(place + 4) - begins[i];
      if (end > Vectors.MOST_BYTES) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_ARRAY_SIZE,
            "column %s: more than %d elements in one block; use smaller blocks, as with a lower max_block_size",
            to.getName(),
            Vectors.MOST_BYTES);
      }
      Memory.putInt(targetOffsets + (at + i + 1) * 4L, (int) end);
    }
    int[] elements = Heap.ints((int) (end - first));
    int n = 0;
    for (int i = 0; i < count; i++) {
      int stop = Memory.getInt(targetOffsets + (at + i + 1) * 4L) - first;
      for (int e = begins[i]; n < stop; e++) {
        elements[n++] = e;
      }
    }
    append(from.getDataVector(), elements, 0, n, to.getDataVector(), first);
  }

  /** The same rows of several vectors. The caller closes the copies; a failure leaves none. */
  @Internal
  public static List<FieldVector> takeOfEach(
      List<FieldVector> from, int[] rows, BufferAllocator allocator) {
    List<FieldVector> copies = new ArrayList<>();
    try {
      from.forEach(vector -> copies.add(take(vector, rows, rows.length, allocator)));
      return copies;
    } catch (RuntimeException | Error e) {
      Vectors.close(copies);
      throw e;
    }
  }
}
