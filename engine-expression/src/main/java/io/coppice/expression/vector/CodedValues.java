package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.expression.Values;

/**
 * A column as a dictionary and the place in it of each row. The dictionary is no constant. No row
 * need have a given one of its values, and two may be equal. Batches whose dictionary is the same
 * object have the same values in it, so what was computed of it holds for all of them.
 */
public record CodedValues(Values dictionary, RowCodes codes) {
  /** The value of each row. */
  public Values decode() {
    if (dictionary instanceof Values.Longs longs && longs.nulls() == null) {
      longs.buffer().bounds(); // the rows get them without being read
      if (codes.runEnds() != null || codes.isSparse()) {
        return new Values.Longs(NumberRuns.expand(longs.buffer(), codes), null);
      }
    }
    return dictionary.pick(codes.ints(), codes.size());
  }

  /** The same rows with a dictionary of just the values that they have. */
  public CodedValues withoutUnusedValues() {
    int[] all = codes.ints();
    int[] places = Heap.ints(dictionary.size());
    int[] used = Heap.ints(Math.min(dictionary.size(), codes.size()));
    int[] renumbered = ScratchArrays.ints(codes.size());
    int count = renumber(all, places, used, renumbered);
    return new CodedValues(dictionary.pick(used, count), RowCodes.of(renumbered, codes.size()));
  }

  /** Numbers the codes in the order of their first use, and returns how many are used. */
  private int renumber(int[] all, int[] places, int[] used, int[] renumbered) {
    int count = 0;
    for (int row = 0; row < codes.size(); row++) {
      if (places[all[row]] == 0) {
        used[count++] = all[row];
        places[all[row]] = count;
      }
      renumbered[row] = places[all[row]] - 1;
    }
    return count;
  }
}
