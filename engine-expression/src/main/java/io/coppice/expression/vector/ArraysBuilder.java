package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/** Makes arrays, one after the other, of places in a column of elements. Confined to one thread. */
public final class ArraysBuilder {
  private final int[] offsets;
  private int[] places;
  private int size;

  /** Chooses the elements of one array. */
  public interface Chooser {
    void choose(int row, ArraysBuilder out);
  }

  private ArraysBuilder(int rows, int expected) {
    offsets = new int[rows + 1];
    Heap.taking(4L * expected);
    places = ScratchArrays.ints(expected);
  }

  /** Builds an array for each row, of the elements that a function chooses. */
  public static Values.Lists of(Values elements, int rows, Chooser chooser) {
    ArraysBuilder out = new ArraysBuilder(rows, Math.max(rows, elements.size()));
    Loops.each(
        rows,
        row -> {
          chooser.choose(row, out);
          out.offsets[row + 1] = out.size;
        });
    return new Values.Lists(out.offsets, elements.pick(out.places, out.size), false, null);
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
    reserve((long) to - from);
    for (int place = from; place < to; place++) {
      places[size++] = place;
    }
  }

  /** Adds one place so many times, which is not negative. */
  public void repeat(int place, long times) {
    reserve(times);
    Arrays.fill(places, size, size + (int) times, place);
    size += (int) times;
  }
}
