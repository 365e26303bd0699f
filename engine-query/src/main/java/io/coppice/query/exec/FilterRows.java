package io.coppice.query.exec;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.query.cost.RowCosts;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/** The rows for which a condition holds. */
public final class FilterRows extends PickRows {
  private final TypedExpression condition;
  private final List<Selector> selectors;

  public FilterRows(Rows from, TypedExpression condition, BufferAllocator allocator) {
    super(from, from.columns().size(), allocator);
    this.condition = condition;
    this.selectors = Selector.withRanges(Selector.of(condition));
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  int pick(ColumnBatch batch, int[] rows) {
    Selection.fillWithAll(rows, batch.rows());
    return condition.repeatable() ? selectInTurn(batch, rows) : selectAtOnce(batch, rows);
  }

  /** Each condition is asked of the rows that the earlier ones have left. */
  private int selectInTurn(ColumnBatch input, int[] selected) {
    int count = input.rows();
    for (Selector next : selectors) {
      count = next.select(input, selected, count, memory.allocator());
    }
    return count;
  }

  /** A function such as {@code rand} has one value for each row, in all conditions. */
  private int selectAtOnce(ColumnBatch input, int[] selected) {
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
      return selectInTurn(input, selected);
    }
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return condition.repeatable()
        ? RunStages.of(
            from,
            request.costing(RowCosts.of(List.of(condition))),
            input -> new FilterRows(input, condition, memory.allocator()),
            memory.allocator())
        : Optional.empty();
  }
}
