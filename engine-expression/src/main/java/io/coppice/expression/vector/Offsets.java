package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;

/**
 * Numbers for each element of many arrays, whose offsets begin with 0. Each array is written eight
 * elements at a time, because the processor would mispredict the end of a short one. So a result is
 * longer than the number of elements. Stateless.
 */
public final class Offsets {
  private Offsets() {}

  /** The numbers from 0 on. */
  public static int[] first(int count) {
    int[] numbers = Heap.ints(count);
    for (int i = 0; i < count; i++) {
      numbers[i] = i;
    }
    return numbers;
  }

  /** The row that each element is in. */
  public static int[] owners(int[] offsets) {
    return sequences(null, 0, offsets);
  }

  /** For each array, the numbers from its start on by a step. Without starts, each is its row. */
  public static int[] sequences(int[] starts, int step, int[] offsets) {
    return sequences(starts, step, offsets, offsets.length - 1);
  }

  static int[] sequences(int[] starts, int step, int[] offsets, int rows) {
    Heap.taking(4L * offsets[rows]);
    int[] out = ScratchArrays.ints(offsets[rows] + 8);
    for (int i = 0; i < rows; i++) {
      int value = starts == null ? i : starts[i];
      eight(out, offsets[i], value, step);
      for (int j = offsets[i] + 8; j < offsets[i + 1]; j += 8) {
        eight(out, j, value + (j - offsets[i]) * step, step);
      }
    }
    return out;
  }

  static void eight(int[] out, int at, int value, int step) {
    out[at + 7] = value + 7 * step;
    out[at] = value;
    out[at + 1] = value + step;
    out[at + 2] = value + 2 * step;
    out[at + 3] = value + 3 * step;
    out[at + 4] = value + 4 * step;
    out[at + 5] = value + 5 * step;
    out[at + 6] = value + 6 * step;
  }

  /** The offsets of arrays of one size. */
  public static int[] even(int rows, int size) {
    ValueSizes.elementCount((long) rows * size);
    int[] offsets = new int[rows + 1];
    for (int i = 0; i <= rows; i++) {
      offsets[i] = i * size;
    }
    return offsets;
  }
}
