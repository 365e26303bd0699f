package io.coppice.parts.column;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.parts.stream.Source;
import java.io.IOException;

/** Reads the sizes of strings or arrays, a UInt64 for each row, as offsets. Stateless. */
final class SizeStreams {
  static final int SIZES_AT_ONCE = 1024;

  private SizeStreams() {}

  /** Throws the error for a size that does not fit behind an offset. */
  interface Check {
    void accept(long size, long offset);
  }

  /** An array for the offsets of so many rows, or for as many as may be trusted. */
  static int[] firstOffsets(int rows) {
    return Heap.ints(Math.min(rows, Decoding.TRUSTED_BYTES / Integer.BYTES) + 1);
  }

  /** The offsets with room behind those of {@code done} rows, and none beyond {@code rows}. */
  static int[] withRoom(int[] offsets, int done, int rows) {
    return done + 1 < offsets.length
        ? offsets
        : Heap.copyOf(offsets, (int) Math.min(rows, 2L * done) + 1);
  }

  /** The offset of each row from 0, and the end of the last. */
  static int[] read(Source source, int rows, Check check) throws IOException {
    int[] offsets = firstOffsets(rows);
    byte[] sizes = new byte[Math.min(rows, SIZES_AT_ONCE) * Long.BYTES];
    for (int done = 0; done < rows; ) {
      offsets = withRoom(offsets, done, rows);
      int count = Math.min(offsets.length - 1 - done, SIZES_AT_ONCE);
      source.read(sizes, 0, count * Long.BYTES);
      if (!add(sizes, count, offsets, done)) {
        for (int i = 0; i < count; i++) { // finds the first that does not fit
          check.accept(Memory.getLong(sizes, i * Long.BYTES), offsets[done + i]);
        }
      }
      done += count;
    }
    return offsets;
  }

  /** False if the sizes do not fit. The offsets behind the first of those mean nothing. */
  private static boolean add(byte[] sizes, int count, int[] offsets, int at) {
    long end = offsets[at];
    long bits = 0;
    for (int i = 0; i < count; i++) {
      long size = Memory.getLong(sizes, i * Long.BYTES);
      bits |= size;
      end += size;
      offsets[at + 1 + i] = (int) end;
    }
    return bits >>> 31 == 0 && end <= Vectors.MOST_BYTES;
  }
}
