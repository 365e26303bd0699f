package io.coppice.query.unnest;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.context.Context;
import io.coppice.query.plan.PlanNode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A correlated subquery that has been analysed. Its plan has {@link Placeholders} for the outer
 * values.
 */
public final class CorrelatedQuery {
  /** What the outer query asks of it. */
  public enum Kind {
    /** Its one value, or the tuple of its one row. */
    VALUE,
    EXISTS,
    /** Whether a row equals the last of the outer values. */
    IN,
    /** Its rows, which are the right side of the join that has the call among its conditions. */
    LATERAL
  }

  /** Analyses the subquery once more, because a plan can be run only once. */
  public interface Analyzer {
    /** The plan for outer values of some types. */
    PlanNode analyze(List<DataType> types) throws IOException;
  }

  private final Kind kind;
  private final List<DataType> types;
  private final Analyzer analyzer;

  /** Empty once it has been taken. */
  private Optional<PlanNode> unused;

  /**
   * @param types of the outer values in the plan
   */
  public CorrelatedQuery(Kind kind, PlanNode plan, List<DataType> types, Analyzer analyzer) {
    this.kind = kind;
    this.unused = Optional.of(plan);
    this.types = List.copyOf(types);
    this.analyzer = analyzer;
  }

  Kind kind() {
    return kind;
  }

  /** The type of its result. It is asked before the plan is taken. */
  public DataType type(Context context) {
    return kind == Kind.VALUE
        ? ScalarValue.of(new Nodes(context), unused.orElseThrow()).type()
        : PlainType.UINT8;
  }

  /** A plan that nothing else uses. Subtotals may have made the outer values Nullable by now. */
  PlanNode take(List<DataType> given) throws IOException {
    Optional<PlanNode> plan = unused.filter(any -> given.equals(types));
    unused = Optional.empty();
    return plan.isPresent() ? plan.get() : analyzer.analyze(given);
  }
}
