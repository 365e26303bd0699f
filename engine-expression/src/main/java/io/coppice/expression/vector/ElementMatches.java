package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.Bits;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;

/**
 * The elements of packed arrays that pass a test. One pass counts them, and each answer for an
 * array is then a look-up. Confined to one thread.
 */
public final class ElementMatches {
  private final Values.Lists lists;
  private final boolean[] flags;

  /** How many pass before each array, and in all. */
  private final int[] before;

  /** Finds the matches, given a flag for each element. */
  public ElementMatches(Values.Lists lists, boolean[] flags) {
    this.lists = lists;
    this.flags = flags;
    Heap.taking(8L * flags.length);
    int[] running = ScratchArrays.ints(flags.length + 1);
    running[0] = 0;
    int count = 0;
    for (int j = 0; j < flags.length; j++) {
      count += flags[j] ? 1 : 0;
      running[j + 1] = count;
    }
    before = new int[lists.offsets.length];
    for (int i = 0; i < before.length; i++) {
      before[i] = running[lists.offsets[i]];
    }
  }

  /** The elements for which a condition is neither 0 nor NULL. */
  public static ElementMatches of(Values.Lists lists, Values condition) {
    return new ElementMatches(lists, Choices.truths(condition, lists.elements.size()));
  }

  public Values.Longs counts(DataType type) {
    return Loops.rows(lists.size(), false, type, i -> before[i + 1] - before[i]);
  }

  public Values.Longs any() {
    return Loops.rows(lists.size(), false, PlainType.BOOL, i -> before[i + 1] - before[i]);
  }

  public Values.Longs all() {
    int[] offsets = lists.offsets;
    return Loops.rows(
        lists.size(),
        false,
        PlainType.BOOL,
        i -> Bits.equal(before[i + 1] - before[i], offsets[i + 1] - offsets[i]));
  }

  /** The places of all that pass, and one more entry. */
  private int[] places() {
    int[] places = ScratchArrays.ints(before[lists.size()] + 1);
    int count = 0;
    for (int j = 0; j < flags.length; j++) {
      places[count] = j;
      count += flags[j] ? 1 : 0;
    }
    return places;
  }

  /** The arrays of the elements that pass. */
  public Values.Lists kept() {
    return new Values.Lists(
        before, lists.elements.pick(places(), before[lists.size()]), false, null);
  }

  /** The arrays in pieces, of which one begins at each match. Each first element must match. */
  public Values.Lists split() {
    int pieces = before[lists.size()];
    int[] offsets = Heap.copyOf(places(), pieces + 1);
    offsets[pieces] = flags.length;
    return new Values.Lists(
        before, new Values.Lists(offsets, lists.elements, false, null), false, null);
  }

  /** Where among all elements the first or last match of each array is, or -1. */
  public int[] found(boolean first) {
    int[] places = places();
    int[] found = new int[lists.size()];
    int last = first ? 0 : -1;
    for (int i = 0; i < found.length; i++) {
      int more = before[i + 1] - before[i] - 1;
      found[i] = places[before[i] + (more & last & ~(more >> 31))] | more >> 31;
    }
    return found;
  }

  /** Where in its array the first or last match is, from 1, or 0. */
  public Values.Longs positions(boolean first, DataType type) {
    int[] found = found(first);
    int[] offsets = lists.offsets;
    return Loops.rows(
        found.length, false, type, i -> (found[i] - offsets[i] + 1) & ~(found[i] >> 31));
  }
}
