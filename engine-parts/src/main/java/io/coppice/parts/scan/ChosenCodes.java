package io.coppice.parts.scan;

import io.coppice.parts.column.Codes;
import io.coppice.parts.column.Gather;
import org.apache.arrow.vector.FieldVector;

/** Decodes only the chosen rows of a LowCardinality column. Confined to one thread. */
final class ChosenCodes implements Codes {
  private final int[] chosen;
  private final int count;
  private final FieldVector to;
  private FieldVector keys;
  private int rowsSeen;
  private int done;

  /** Fills {@code to} with the rows {@code chosen[0, count)}, which ascend. */
  ChosenCodes(int[] chosen, int count, FieldVector to) {
    this.chosen = chosen;
    this.count = count;
    this.to = to;
  }

  @Override
  public void dictionary(FieldVector keys) {
    this.keys = keys;
  }

  @Override
  public void add(int[] positions, int rows) {
    int kept = 0;
    while (done + kept < count && chosen[done + kept] < rowsSeen + rows) {
      positions[kept] = positions[chosen[done + kept] - rowsSeen];
      kept++;
    }
    if (kept > 0) {
      Gather.append(keys, positions, 0, kept, to, done);
    }
    done += kept;
    rowsSeen += rows;
  }
}
