package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;

/**
 * Numbers for each element of many arrays, whose offsets begin with 0. The loops run over all
 * elements at once, because the processor mispredicts the end of each short array. Stateless.
 */
final class Offsets {
  private Offsets() {}

  /** The numbers from 0 on. */
  static int[] first(int count) {
    int[] numbers = Heap.ints(count);
    for (int i = 0; i < count; i++) {
      numbers[i] = i;
    }
    return numbers;
  }

  /** The row that each element is in. One more entry lies behind them. */
  static int[] owners(int[] offsets) {
    int rows = offsets.length - 1;
    int[] owners = Heap.ints(offsets[rows] + 1);
    for (int i = 0; i <= rows; i++) {
      owners[offsets[i]] = i; // of the arrays that begin at one place, only the last has elements
    }
    int owner = 0;
    for (int j = 0; j < owners.length; j++) {
      int marked = owners[j];
      owner += (marked - owner) & -marked >> 31;
      owners[j] = owner;
    }
    return owners;
  }

  /** For each array, the numbers from its start on. One more entry lies behind them. */
  static int[] ranges(int[] starts, int[] offsets) {
    int[] places = owners(offsets);
    for (int j = 0; j < places.length - 1; j++) {
      places[j] = starts[places[j]] + j - offsets[places[j]];
    }
    return places;
  }

  /** The offsets of arrays of one size. */
  static int[] even(int rows, int size) {
    ValueSizes.elementCount((long) rows * size);
    int[] offsets = new int[rows + 1];
    for (int i = 0; i <= rows; i++) {
      offsets[i] = i * size;
    }
    return offsets;
  }
}
