package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.expression.Values;
import java.util.function.Function;
import java.util.function.IntConsumer;

/** Makes arrays, one after the other, of places in a column of elements. Confined to one thread. */
public final class ArraysBuilder {
  private final int[] offsets;
  private int[] places;
  private int size;

  private ArraysBuilder(int rows, int expected) {
    offsets = new int[rows + 1];
    Heap.taking(4L * expected);
    places = ScratchArrays.ints(expected);
  }

  /**
   * Builds an array for each row.
   *
   * @param chooser gives the action that adds the places of a row to the builder, and then {@link
   *     #end}s its array. The JIT inlines that action into a loop of its own.
   */
  public static Values.Lists of(
      Values elements, int rows, Function<ArraysBuilder, IntConsumer> chooser) {
    ArraysBuilder out = new ArraysBuilder(rows, Math.max(rows, elements.size()));
    Loops.each(rows, chooser.apply(out));
    return new Values.Lists(out.offsets, elements.pick(out.places, out.size), false, null);
  }

  /** Ends the array of a row. */
  public void end(int row) {
    offsets[row + 1] = size;
  }

  private void reserve(long more) {
    if (size + more > places.length) {
      grow(ValueSizes.elementCount(size + Math.min(more, Integer.MAX_VALUE)));
    }
  }

  private void grow(int needed) {
    int length = Math.max(needed, size + size / 2);
    Heap.taking(4L * length);
    int[] larger = ScratchArrays.ints(length);
    System.arraycopy(places, 0, larger, 0, size);
    places = larger;
  }

  public void add(int place) {
    reserve(1);
    places[size++] = place;
  }

  /** Adds the places from one to before another. */
  public void range(int from, int to) {
    sequence(from, 1, (long) to - from);
  }

  /** Adds one place so many times, which is not negative. */
  public void repeat(int place, long times) {
    sequence(place, 0, times);
  }

  /** Writes eight places at a time, as {@link Offsets} does. */
  private void sequence(int first, int step, long count) {
    reserve(count + 8);
    for (int done = 0; done < count; done += 8) {
      Offsets.eight(places, size + done, first + done * step, step);
    }
    size += (int) count;
  }
}
