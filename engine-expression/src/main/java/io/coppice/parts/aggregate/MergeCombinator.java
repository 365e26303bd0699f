package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;

/** Adds states to a function instead of rows: the combinator Merge. */
final class MergeCombinator extends Combinator {
  private final String name;
  private final boolean restoring;

  /** States of the function {@code name}. */
  MergeCombinator(Aggregator of, String name) {
    this(of, name, false);
  }

  /**
   * Merges states into those of a function.
   *
   * @param restoring whether there is one state for each group, which is to be that state itself
   */
  MergeCombinator(Aggregator of, String name, boolean restoring) {
    super(of, of.type());
    this.name = name;
    this.restoring = restoring;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    IndexedValues indexed = columns.get(0).indexedValues(PlainType.STRING);
    Values.Strings states = (Values.Strings) indexed.values();
    for (int row = 0; row < rows; row++) {
      if (groups[row] < 0) {
        continue;
      }
      int at = indexed.place(row);
      ByteReader reader = new ByteReader(states.bytes, states.from(at), states.length(at), name, 0);
      if (restoring) {
        of.restore(groups[row], reader);
      } else {
        of.load(groups[row], reader);
      }
      if (reader.remaining() != 0) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "a state of %s is damaged: it has %s bytes too many; compute the state again from the original rows",
            name,
            reader.remaining());
      }
    }
    of.endLoading();
  }

  @Override
  boolean borrow(Aggregator other) {
    return other instanceof MergeCombinator theirs && of.borrow(theirs.of);
  }
}
