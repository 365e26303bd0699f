package io.coppice.expression.vector;

import io.coppice.base.bytes.Memory;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.Objects;
import org.apache.arrow.vector.BaseVariableWidthVector;

/**
 * Copies the strings of some rows, to the heap or into an Arrow vector. Short strings are copied as
 * whole words, which needs room behind the source and the target. Stateless.
 */
public final class StringPicks {
  /** A longer string is worth a call of the copy routine. */
  private static final int MAX_WORD_BYTES = 128;

  private StringPicks() {}

  /** The strings of the rows {@code rows[0], rows[1], …}, without their NULLs. */
  public static Values.Strings of(Values.Strings strings, int[] rows, int count) {
    int[] source = strings.offsets;
    int mask = strings.mask();
    int[] offsets = new int[count + 1];
    long total = 0;
    int lengthBits = 0;
    for (int i = 0; i < count; i++) {
      int length = source[(rows[i] & mask) + 1] - source[rows[i] & mask];
      lengthBits |= length;
      total += length;
      offsets[i + 1] = (int) total;
    }
    byte[] out = RawBytes.scratch(total + Slices.SHORT_BYTES);
    if (fitTwoWords(strings, lengthBits)) {
      copyShort(strings, rows, count, offsets, out);
    } else {
      copyLong(strings, rows, count, offsets, out);
    }
    return new Values.Strings(out, offsets, false, null);
  }

  /** A method of its own, since the JIT inlines no call in a branch that it has seldom seen. */
  private static void copyShort(
      Values.Strings strings, int[] rows, int count, int[] offsets, byte[] out) {
    byte[] bytes = Objects.requireNonNull(strings.bytes); // tells the JIT that it reads the heap
    Objects.requireNonNull(out);
    int[] source = strings.offsets;
    for (int i = 0, mask = strings.mask(); i < count; i++) {
      int from = source[rows[i] & mask];
      int at = offsets[i];
      Memory.putLong(out, at, Memory.getLong(bytes, from));
      Memory.putLong(out, at + 8, Memory.getLong(bytes, from + 8));
    }
  }

  private static void copyLong(
      Values.Strings strings, int[] rows, int count, int[] offsets, byte[] out) {
    byte[] bytes = strings.bytes;
    int[] source = strings.offsets;
    for (int i = 0, mask = strings.mask(); i < count; i++) {
      Slices.copy(bytes, source[rows[i] & mask], out, offsets[i], offsets[i + 1] - offsets[i]);
    }
  }

  /** No length is above the bitwise OR of all. */
  private static boolean fitTwoWords(Values.Strings strings, int lengthBits) {
    return lengthBits >= 0 && lengthBits <= 16 && strings.end() <= strings.bytes.length - 16;
  }

  /** Puts some rows of strings that are no constant at row {@code at} of a vector being filled. */
  static void append(
      Values.Strings strings, int[] rows, int count, BaseVariableWidthVector to, int at) {
    if (to.getValueCapacity() == 0) {
      to.allocateNew(1, at + count); // the bytes are known below
    }
    Vectors.reserve(to, at + count);
    int[] source = strings.offsets;
    long end = Vectors.endBefore(to, at);
    long offsets = ArrowValues.address(to.getOffsetBuffer(), 4L * (at + count + 1)) + 4L * at;
    int lengthBits = 0;
    for (int i = 0; i < count; i++) {
      int length = source[rows[i] + 1] - source[rows[i]];
      lengthBits |= length;
      end += length;
      Memory.putInt(offsets + 4L * i + 4, (int) end);
    }
    Vectors.reserveBytes(to, end + Slices.SHORT_BYTES, to.getName());
    long data = ArrowValues.address(to.getDataBuffer(), end + Slices.SHORT_BYTES);
    long starts = Vectors.offsets(to) + 4L * at;
    if (fitTwoWords(strings, lengthBits)) {
      copyShort(strings.bytes, source, rows, count, starts, data);
    } else {
      copyLong(strings.bytes, source, rows, count, starts, data);
    }
    if (to.getField().isNullable()) {
      boolean[] nulls = new boolean[count];
      for (int i = 0; strings.nulls() != null && i < count; i++) {
        nulls[i] = strings.nulls()[rows[i]];
      }
      ResultVectors.appendValidity(nulls, to, at, count);
    }
  }

  private static void copyShort(
      byte[] bytes, int[] source, int[] rows, int count, long starts, long data) {
    Objects.requireNonNull(bytes); // tells the JIT that it reads the heap
    for (int i = 0; i < count; i++) {
      int from = source[rows[i]];
      long target = data + Memory.getInt(starts + 4L * i);
      Memory.putLong(target, Memory.getLong(bytes, from));
      Memory.putLong(target + 8, Memory.getLong(bytes, from + 8));
    }
  }

  private static void copyLong(
      byte[] bytes, int[] source, int[] rows, int count, long starts, long data) {
    for (int i = 0; i < count; i++) {
      int from = source[rows[i]];
      int end = source[rows[i] + 1];
      long target = data + Memory.getInt(starts + 4L * i) - from;
      if (end - from > MAX_WORD_BYTES || end > bytes.length - Slices.SHORT_BYTES) {
        Objects.checkFromToIndex(from, end, bytes.length);
        Memory.copy(bytes, from, target + from, end - from);
        continue;
      }
      for (int next = from; next < end; next += Slices.SHORT_BYTES) {
        Memory.putLong(target + next, Memory.getLong(bytes, next));
        Memory.putLong(target + next + 8, Memory.getLong(bytes, next + 8));
        Memory.putLong(target + next + 16, Memory.getLong(bytes, next + 16));
        Memory.putLong(target + next + 24, Memory.getLong(bytes, next + 24));
      }
    }
  }
}
