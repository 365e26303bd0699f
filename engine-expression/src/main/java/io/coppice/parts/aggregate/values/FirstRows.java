package io.coppice.parts.aggregate.values;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.Selection;

/** The first row of each pair of a group and a code, and the groups of those rows. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record FirstRows(Selection rows, int[] groups) {
  /** They are null if the column has no codes, or the pairs may be nearly as many as the rows. */
  public static FirstRows of(BatchColumn column, int[] groups, int rowCount) {
    CodedValues coded = column.coded();
    if (coded == null || coded.dictionary().size() > rowCount / 2) {
      return null;
    }
    int least = Integer.MAX_VALUE;
    int most = -1;
    for (int row = 0; row < rowCount; row++) {
      least = Math.min(least, groups[row]);
      most = Math.max(most, groups[row]);
    }
    int size = coded.dictionary().size();
    long pairs = (most - (long) least + 1) * size;
    if (pairs > rowCount / 2) {
      return null;
    }
    boolean[] seen = new boolean[(int) pairs];
    int[] rows = new int[seen.length];
    int[] ofRows = new int[seen.length];
    int[] codes = coded.codes().ints();
    int count = 0;
    for (int row = 0; row < rowCount; row++) {
      int pair = (groups[row] - least) * size + codes[row];
      if (!seen[pair]) {
        seen[pair] = true;
        rows[count] = row;
        ofRows[count++] = groups[row];
      }
    }
    return new FirstRows(Selection.ascending(rows, count), ofRows);
  }
}
