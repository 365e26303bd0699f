package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.scan.SizeColumns;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Lets an aggregation read the sizes of strings and arrays instead of computing their length. */
final class ReadSizes implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Aggregate groups
        && groups.method() == PlanNode.Aggregate.Method.ROWS
        && groups.input() instanceof PlanNode.Read read
        && read.source().storedTable().isPresent())) {
      return node;
    }
    Source source = read.source();
    Set<String> sizes = new LinkedHashSet<>();
    List<Expression> keys = groups.keys().stream().map(key -> rewrite(key, source, sizes)).toList();
    List<FunctionCall> calls =
        groups.calls().stream().map(call -> withRewrittenArguments(call, source, sizes)).toList();
    // Two spellings of one length would become one column.
    boolean distinct =
        Set.copyOf(keys).size() == keys.size() && Set.copyOf(calls).size() == calls.size();
    if (sizes.isEmpty() || !distinct) {
      return node;
    }
    PlanNode.Read sized =
        new PlanNode.Read(
            source.withSizes(sizes),
            read.name(),
            read.names(),
            read.prewhere(),
            read.where(),
            read.order());
    return new PlanNode.Aggregate(sized, keys, calls, groups.columns(), groups.method());
  }

  /** Lambdas are left alone, since their parameters may hide columns. */
  private static Expression rewrite(Expression expression, Source source, Set<String> sizes) {
    if (!(expression.bare() instanceof FunctionCall call)) {
      return expression;
    }
    Optional<String> size =
        ExpressionCompiler.canonicalName(call.name()).equals("length")
                && call.arguments().size() == 1
                && call.arguments().get(0).bare() instanceof Identifier column
            ? SizeColumns.name(column.name(), source.types())
            : Optional.empty();
    size.ifPresent(sizes::add);
    return size.isPresent()
        ? Identifier.of(size.get())
        : withRewrittenArguments(call, source, sizes);
  }

  private static FunctionCall withRewrittenArguments(
      FunctionCall call, Source source, Set<String> sizes) {
    List<Expression> arguments =
        call.arguments().stream().map(argument -> rewrite(argument, source, sizes)).toList();
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }
}
