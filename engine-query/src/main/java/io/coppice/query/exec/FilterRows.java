package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.expression.TypedExpression;
import java.util.List;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** The rows for which a condition holds. They go on as a selection, so nothing is copied here. */
public final class FilterRows extends ColumnRows {
  private final TypedExpression condition;
  private final List<Selector> selectors;
  private final Schema schema;
  private int[] selected = new int[0];
  private long rowsTaken;

  public FilterRows(Rows from, TypedExpression condition, BufferAllocator allocator) {
    super(from, allocator);
    this.condition = condition;
    this.selectors = Selector.withRanges(Selector.of(condition));
    this.schema = Batches.schema(from.columns());
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  ColumnBatch apply(ColumnBatch input) {
    int rows = input.rows();
    rowsTaken += rows;
    selected = Selection.fillWithAll(selected.length < rows ? Heap.ints(rows) : selected, rows);
    int count = condition.repeatable() ? selectInTurn(input) : selectAtOnce(input);
    if (count == 0) {
      return null;
    }
    ColumnBatch kept =
        count == rows ? input : input.pick(Selection.ascending(selected, count), memory);
    return kept.with(schema, kept.columns(), count);
  }

  /** Each condition is asked of the rows that the earlier ones have left. */
  private int selectInTurn(ColumnBatch input) {
    int count = input.rows();
    for (Selector next : selectors) {
      count = next.select(input, selected, count, memory.allocator());
    }
    return count;
  }

  /** A function such as {@code rand} has one value for each row, in all conditions. */
  private int selectAtOnce(ColumnBatch input) {
    try {
      boolean[] holds = condition.truths(input, memory.allocator());
      return NumberTests.flagged(holds, true, selected, input.rows());
    } catch (EngineException e) {
      Cancellation.spend(0); // throws again if the statement has ended
      // An AND computes its next operand also where the earlier ones are NULL. A filter has dropped
      // such a row, so no later condition may fail on it.
      if (selectors.size() == 1) {
        throw e;
      }
      return selectInTurn(input);
    }
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsTaken);
  }
}
