package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.function.IntToLongFunction;

/**
 * Rows as places among values, so that neither a dictionary nor a selection has to be copied out.
 *
 * @param places for each row, the place of its value; null if that is the row itself
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record IndexedValues(Values values, int[] places) {
  /** The place of a row's value. */
  public int place(int row) {
    return values.at(places == null ? row : places[row]);
  }

  /** Whether so many rows repeat their values, so that it pays to look at each value once. */
  public boolean repeatIn(int rows) {
    return (places != null || values.constant()) && values.size() <= rows / 2;
  }

  /** Puts a number for each of so many rows into an array, computed from its value's place. */
  public void map(int rows, IntToLongFunction ofPlace, long[] to) {
    if (!repeatIn(rows)) {
      for (int row = 0; row < rows; row++) {
        to[row] = ofPlace.applyAsLong(place(row));
      }
      return;
    }
    long[] once = Heap.longs(values.size());
    Arrays.setAll(once, ofPlace);
    for (int row = 0; row < rows; row++) {
      to[row] = once[place(row)];
    }
  }
}
