package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * Runs of neighbouring rows of several vectors of one type, to be copied one behind the other:
 * noted once, copied for each column that has them. Most runs of a merge are short, so that what a
 * copy does for each is little. Confined to one thread.
 */
public final class RowRuns {
  /** Up to this a copy by values is faster than a call. */
  private static final int SHORT_BYTES = 64;

  /** Runs that are shorter than this on average are copied row by row. */
  private static final int SHORT_RUN_ROWS = 8;

  private int[] sources = new int[64];
  private int[] starts = new int[64];
  private int[] counts = new int[64];
  private int size;
  private int rows;

  /** For each of the first {@link #placed} rows: its source, and below that its row there. */
  private long[] places = new long[0];

  private int placed;

  /** Kept from one copy of arrays to the next; null before the first. */
  private RowRuns elements;

  /** Rows of all runs. */
  public int rows() {
    return rows;
  }

  /** How many runs there are. */
  public int size() {
    return size;
  }

  public int source(int run) {
    return sources[run];
  }

  /** The first row of a run in its source. */
  public int start(int run) {
    return starts[run];
  }

  public int count(int run) {
    return counts[run];
  }

  /** Adds {@code count} rows of a source from {@code start} on. */
  public void add(int source, int start, int count) {
    rows += count;
    int last = size - 1;
    if (last >= 0 && sources[last] == source && starts[last] + counts[last] == start) {
      counts[last] += count;
      return;
    }
    if (size == sources.length) {
      sources = Arrays.copyOf(sources, size * 2);
      starts = Arrays.copyOf(starts, size * 2);
      counts = Arrays.copyOf(counts, size * 2);
    }
    sources[size] = source;
    starts[size] = start;
    counts[size++] = count;
  }

  /** Forgets all runs. */
  public void clear() {
    size = 0;
    placed = 0;
    rows = 0;
  }

  /**
   * Puts the rows at rows [at, at + rows) of {@code to}, which is being filled.
   *
   * @param from vectors by the numbers of sources
   */
  public void copy(FieldVector[] from, FieldVector to, int at) {
    if (size == 0) {
      return;
    }
    boolean fixed = to instanceof BaseFixedWidthVector && !(to instanceof BitVector);
    boolean variable = to instanceof BaseVariableWidthVector;
    boolean nested = to instanceof ListVector || to instanceof StructVector;
    if (!fixed && !variable && !nested) {
      int end = at;
      for (int run = 0; run < size; run++) {
        Gather.appendRange(from[sources[run]], starts[run], counts[run], to, end);
        end += counts[run];
      }
      return;
    }
    Vectors.reserve(to, at + rows);
    if (to.getField().isNullable()) {
      copyValidity(from, to, at);
    }
    if (fixed) {
      copyFixed(from, to, at, ((BaseFixedWidthVector) to).getTypeWidth());
    } else if (variable) {
      copyVariable(from, (BaseVariableWidthVector) to, at);
    } else if (to instanceof ListVector list) {
      copyLists(from, list, at);
    } else {
      List<FieldVector> members = to.getChildrenFromFields();
      for (int member = 0; member < members.size(); member++) {
        copy(children(from, member), members.get(member), at);
      }
    }
  }

  /** Only of the sources that have a run: another may be closed, and have no children. */
  private FieldVector[] children(FieldVector[] from, int child) {
    FieldVector[] children = new FieldVector[from.length];
    for (int run = 0; run < size; run++) {
      int source = sources[run];
      if (children[source] == null) {
        children[source] = from[source].getChildrenFromFields().get(child);
      }
    }
    return children;
  }

  /** The elements of a run of arrays are a run too. */
  private void copyLists(FieldVector[] from, ListVector to, int at) {
    if (elements == null) {
      elements = new RowRuns();
    }
    elements.clear();
    long[] offsets = offsets(from);
    long target = Vectors.offsets(to) + at * 4L;
    int first = at == 0 ? 0 : Memory.getInt(target);
    Memory.putInt(target, first);
    long end = first;
    for (int run = 0; run < size; run++) {
      long place = offsets[sources[run]] + starts[run] * 4L;
      int count = counts[run];
      int begin = Memory.getInt(place);
      int length = Memory.getInt(place + count * 4L) - begin;
      if (end + length > Vectors.MOST_BYTES) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_STRING_SIZE,
            "column %s: more than %d elements in one block; use smaller blocks, as with a lower max_block_size",
            to.getName(),
            Vectors.MOST_BYTES);
      }
      long move = end - begin;
      for (int i = 1; i <= count; i++) {
        target += 4;
        Memory.putInt(target, (int) (Memory.getInt(place + i * 4L) + move));
      }
      if (length > 0) {
        elements.add(sources[run], begin, length);
      }
      end += length;
    }
    elements.copy(children(from, 0), to.getDataVector(), first);
  }

  private static long[] offsets(FieldVector[] from) {
    long[] offsets = new long[from.length];
    for (int i = 0; i < from.length; i++) {
      offsets[i] = from[i] == null ? 0 : Vectors.offsets(from[i]);
    }
    return offsets;
  }

  private void copyValidity(FieldVector[] from, FieldVector to, int at) {
    boolean[] nulls = new boolean[from.length];
    boolean any = false;
    for (int i = 0; i < from.length; i++) {
      nulls[i] = from[i] != null && from[i].getNullCount() > 0;
      any |= nulls[i];
    }
    if (!any) {
      Vectors.setValid(to, at, at + rows);
      return;
    }
    long target = to.getValidityBuffer().memoryAddress();
    int end = at;
    for (int run = 0; run < size; run++) {
      int source = sources[run];
      if (nulls[source]) {
        long bits = from[source].getValidityBuffer().memoryAddress();
        Gather.copyBits(bits, starts[run], counts[run], target, end);
      } else {
        Vectors.setValid(to, end, end + counts[run]);
      }
      end += counts[run];
    }
  }

  private long[] data(FieldVector[] from) {
    long[] data = new long[from.length];
    for (int i = 0; i < from.length; i++) {
      data[i] = from[i] == null ? 0 : Vectors.data(from[i]);
    }
    return data;
  }

  private void copyFixed(FieldVector[] from, FieldVector to, int at, int width) {
    long[] data = data(from);
    long target = Vectors.data(to) + (long) at * width;
    if (rows < SHORT_RUN_ROWS * (long) size && width <= 8 && Integer.bitCount(width) == 1) {
      copyByRows(data, target, width);
      return;
    }
    for (int run = 0; run < size; run++) {
      long source = data[sources[run]] + (long) starts[run] * width;
      long bytes = (long) counts[run] * width;
      long end = target + bytes;
      if (bytes > SHORT_BYTES) {
        Memory.copy(source, target, bytes);
      } else if (width == 4) {
        for (; target < end; target += 4, source += 4) {
          Memory.putInt(target, Memory.getInt(source));
        }
      } else if ((width & 7) == 0) {
        for (; target < end; target += 8, source += 8) {
          Memory.putLong(target, Memory.getLong(source));
        }
      } else {
        for (; target < end; target++, source++) {
          Memory.putByte(target, Memory.getByte(source));
        }
      }
      target = end;
    }
  }

  /** Where sources take turns, a branch on the length of each run costs more than its values. */
  private void copyByRows(long[] data, long target, int width) {
    long[] from = places();
    switch (width) {
      case 1 -> {
        for (int i = 0; i < rows; i++) {
          Memory.putByte(target + i, Memory.getByte(address(data, from[i], 1)));
        }
      }
      case 2 -> {
        for (int i = 0; i < rows; i++) {
          Memory.putShort(target + i * 2L, Memory.getShort(address(data, from[i], 2)));
        }
      }
      case 4 -> {
        for (int i = 0; i < rows; i++) {
          Memory.putInt(target + i * 4L, Memory.getInt(address(data, from[i], 4)));
        }
      }
      default -> {
        for (int i = 0; i < rows; i++) {
          Memory.putLong(target + i * 8L, Memory.getLong(address(data, from[i], 8)));
        }
      }
    }
  }

  private static long address(long[] data, long place, long width) {
    return data[(int) (place >>> Integer.SIZE)] + (int) place * width;
  }

  private long[] places() {
    if (placed != rows) {
      if (places.length < rows + 2) {
        places = new long[rows + 2];
      }
      for (int run = 0, row = 0; run < size; row += counts[run++]) {
        long first = (long) sources[run] << Integer.SIZE | starts[run];
        places[row] = first; // two without asking: the next run overwrites what is too much
        places[row + 1] = first + 1;
        for (int i = 2; i < counts[run]; i++) {
          places[row + i] = first + i;
        }
      }
      placed = rows;
    }
    return places;
  }

  private void copyVariable(FieldVector[] from, BaseVariableWidthVector to, int at) {
    long[] offsets = offsets(from);
    long target = Vectors.offsets(to) + at * 4L;
    long end = at == 0 ? 0 : Memory.getInt(target);
    long total = end;
    for (int run = 0; run < size; run++) {
      long place = offsets[sources[run]] + starts[run] * 4L;
      total += Memory.getInt(place + counts[run] * 4L) - (long) Memory.getInt(place);
    }
    Vectors.reserveBytes(to, total, to.getName());
    Memory.putInt(target, (int) end);
    target += 4;
    long[] data = data(from);
    long bytes = Vectors.data(to);
    // Up to here eight bytes may be written at once, those behind the end among them.
    long most = bytes + to.getDataBuffer().capacity() - 7;
    for (int run = 0; run < size; run++) {
      long place = offsets[sources[run]] + starts[run] * 4L;
      int begin = Memory.getInt(place);
      int count = counts[run];
      long move = end - begin;
      for (int i = 1; i <= count; i++, target += 4) {
        Memory.putInt(target, (int) (Memory.getInt(place + i * 4L) + move));
      }
      long length = Memory.getInt(place + count * 4L) - (long) begin;
      copyShort(from[sources[run]], data[sources[run]], begin, bytes + end, length, most);
      end += length;
    }
  }

  private static void copyShort(
      FieldVector vector, long data, int begin, long target, long length, long most) {
    boolean words =
        length <= SHORT_BYTES
            && target + length < most
            && begin + length < vector.getDataBuffer().capacity() - 7;
    if (words) {
      for (int done = 0; done < length; done += 8) {
        Memory.putLong(target + done, Memory.getLong(data + begin + done));
      }
    } else {
      Memory.copy(data + begin, target, length);
    }
  }
}
