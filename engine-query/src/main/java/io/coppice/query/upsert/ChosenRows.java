package io.coppice.query.upsert;

import io.coppice.base.check.Check;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.query.context.Context;
import io.coppice.query.context.SetOperand;
import io.coppice.query.context.SetSubject;
import io.coppice.query.exec.OutputColumn;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows of the table, held in memory by their identity. Confined to one thread. */
final class ChosenRows implements AutoCloseable {
  private final List<Expression> identity;
  private final Context context;
  private final Reserved memory;
  private final ValueSet set;
  private final SetOperand operand;
  private long sizeBytes;

  /**
   * @param columns have the types of the identity
   */
  ChosenRows(Context context, List<Expression> identity, List<OutputColumn> columns) {
    this.context = context;
    this.identity = identity;
    this.memory = new Reserved(context.allocator(), "the rows that an upsert changes");
    this.set =
        new ValueSet("_upsert", columns.stream().map(OutputColumn::type).toList(), this::hold);
    this.operand =
        new SetOperand(
            set, columns, Threshold.SET_SHORT_LIST_MEMBERS.size(), SetSubject.OF_SAME_TYPE);
  }

  private synchronized void hold(long moreBytes) {
    sizeBytes += moreBytes;
    memory.growTo(sizeBytes);
  }

  /** Adds the rows of a batch of identities. Returns the places of those that are new. */
  int[] add(VectorSchemaRoot rows) {
    try (BatchMemory scratch = new BatchMemory(context.allocator())) {
      return operand.add(
          BatchColumn.of(rows.getFieldVectors(), rows.getRowCount(), scratch), rows.getRowCount());
    }
  }

  boolean isEmpty() {
    return set.size() == 0;
  }

  /** Ends adding, and gives the condition that finds the rows through the primary index. */
  Expression condition() {
    Expression row =
        identity.size() == 1
            ? identity.get(0)
            : new FunctionCall("tuple", List.of(), identity, false);
    return FunctionCall.operator(
        "and",
        Expression.Identifier.of(VirtualColumns.ROW_EXISTS),
        FunctionCall.operator("in", row, operand.finish()));
  }

  /** Keeps a transaction from committing if its statement has changed other rows than these. */
  void requireFound(long count) {
    Check.invariant(count == set.size(), "an upsert finds %d of its %d rows", count, set.size());
  }

  @Override
  public void close() {
    memory.close();
  }
}
