package io.coppice.expression.keys;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;
import java.util.function.UnaryOperator;

/**
 * What a table of groups remembers when it keeps its keys from one run to the next: which groups
 * the present run has, and their numbers in the states that take each run. Confined to one thread
 * at a time.
 */
public final class KeptGroups {
  /** 1 for each group with a row in the present run. */
  private byte[] used = new byte[0];

  /** All groups before this one have a row in the present run. */
  private int firstUnused;

  /** For each group, one more than its number in {@link #target}; 0 if that is not known. */
  private int[] numbers = new int[0];

  private Object target;

  /** Notes the groups of some rows. */
  public void use(int[] groups, int rows, int groupCount) {
    if (firstUnused == groupCount) {
      return;
    }
    if (used.length < groupCount) {
      used = Heap.copyOf(used, groupCount + groupCount / 2);
      numbers = Heap.copyOf(numbers, used.length);
    }
    byte[] marks = used;
    for (int row = 0; row < rows; row++) {
      marks[groups[row]] = 1;
    }
    while (firstUnused < groupCount && marks[firstUnused] == 1) {
      firstUnused++;
    }
  }

  /** How many groups the present run has. */
  public int usedCount() {
    int count = 0;
    for (byte one : used) {
      count += one;
    }
    return count;
  }

  /**
   * The number of each group in some states; -1 for a group without a row in the present run.
   *
   * @param lookup finds or adds some ascending groups there, and gives their numbers
   */
  public int[] numbersIn(Object states, int groupCount, UnaryOperator<int[]> lookup) {
    if (!states.equals(target)) {
      target = states;
      Arrays.fill(numbers, 0);
    }
    int[] mapping = Heap.ints(groupCount);
    int unknownCount = 0;
    for (int group = 0; group < groupCount; group++) {
      if (numbers[group] == 0 && used[group] == 1) {
        mapping[unknownCount++] = group;
      }
    }
    if (unknownCount > 0) {
      int[] found = lookup.apply(Heap.copyOf(mapping, unknownCount));
      for (int i = 0; i < unknownCount; i++) {
        numbers[mapping[i]] = found[i] + 1;
      }
    }
    for (int group = 0; group < groupCount; group++) {
      mapping[group] = numbers[group] * used[group] - 1;
    }
    return mapping;
  }

  /** Begins another run. */
  public void clear() {
    Arrays.fill(used, (byte) 0);
    firstUnused = 0;
  }

  public long heapBytes() {
    return used.length * (1L + Integer.BYTES);
  }
}
