package io.coppice.base.sort;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import java.util.function.IntBinaryOperator;

/** A stable sort of row numbers by a comparison. Confined to one thread. */
public final class MergeSort {
  private static final int MAX_INSERTED = 8;
  private static final int MIN_COUNTED = 1 << 10;

  private final IntBinaryOperator comparison;
  private int[] spare = new int[0];

  /** The comparison of two rows is negative if the first comes first. */
  public MergeSort(IntBinaryOperator comparison) {
    this.comparison = comparison;
  }

  /** Sorts the row numbers in {@code order[from, to)}. */
  public void sort(int[] order, int from, int to) {
    if (to - from <= MAX_INSERTED) {
      insert(order, from, to);
      return;
    }
    if (spare.length < (to - from) / 2) {
      spare = Heap.ints((to - from) / 2);
    }
    if (to - from >= MIN_COUNTED) {
      Cancellation.spend(to - from);
    }
    int middle = (from + to) >>> 1;
    sort(order, from, middle);
    sort(order, middle, to);
    if (comparison.applyAsInt(order[middle - 1], order[middle]) > 0) {
      merge(order, from, middle, to);
    }
  }

  private void insert(int[] order, int from, int to) {
    for (int i = from + 1; i < to; i++) {
      int row = order[i];
      int at = i;
      for (; at > from && comparison.applyAsInt(order[at - 1], row) > 0; at--) {
        order[at] = order[at - 1];
      }
      order[at] = row;
    }
  }

  private void merge(int[] order, int from, int middle, int to) {
    int count = middle - from;
    System.arraycopy(order, from, spare, 0, count);
    int left = 0;
    int right = middle;
    for (int at = from; left < count; at++) {
      boolean later = right < to && comparison.applyAsInt(spare[left], order[right]) > 0;
      order[at] = later ? order[right++] : spare[left++];
    }
  }
}
