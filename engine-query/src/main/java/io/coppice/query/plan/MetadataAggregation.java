package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.Map;
import java.util.function.Function;

/** Answers counts, minimums and maximums from the metadata of parts. */
record MetadataAggregation(Function<Map<String, DataType>, ExpressionCompiler> compilers)
    implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Aggregate groups && groups.input() instanceof PlanNode.Read read)
        || node.expressions().stream().anyMatch(Effects::hasSideEffect)) {
      return node;
    }
    if (read.condition().isEmpty()
        && groups.onlyCounts(compilers.apply(read.source().types()))
        && read.source().rowCount().isPresent()) {
      return groups.by(PlanNode.Aggregate.Method.ROW_COUNT);
    }
    return read.source().summarizes(read.condition(), groups.keys(), groups.calls())
        ? groups.by(PlanNode.Aggregate.Method.SUMMARIES)
        : node;
  }
}
