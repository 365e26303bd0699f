package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.scan.SizeColumns;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Lets an aggregation or a projection read the sizes of strings and arrays instead of computing
 * their length.
 */
final class ReadSizes implements Rule {
  private static final Map<String, String> WITH_ZERO =
      Map.of("empty", "equals", "notEmpty", "notEquals");

  private final Function<Map<String, DataType>, ExpressionCompiler> compilers;

  ReadSizes(Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    this.compilers = compilers;
  }

  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Project project
        && project.input() instanceof PlanNode.Read read
        && read.order().isEmpty()
        && read.source().storedTable().isPresent()) {
      return projection(project, read);
    }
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
    return new PlanNode.Aggregate(
        sized(read, sizes), keys, calls, groups.columns(), groups.method());
  }

  private PlanNode projection(PlanNode.Project project, PlanNode.Read read) {
    Set<String> sizes = new LinkedHashSet<>();
    List<Expression> rewritten =
        project.expressions().stream().map(one -> rewrite(one, read.source(), sizes)).toList();
    if (sizes.isEmpty() || !rewritten.stream().allMatch(Expressions::deterministic)) {
      return project;
    }
    PlanNode.Read sized = sized(read, sizes);
    ExpressionCompiler compiler = compilers.apply(sized.source().types());
    List<PlanNode.Project.Item> items = new ArrayList<>();
    for (Expression expression : rewritten) {
      items.add(
          new PlanNode.Project.Item(
              project.columns().get(items.size()), expression, compiler.compile(expression)));
    }
    return new PlanNode.Project(sized, items);
  }

  private static PlanNode.Read sized(PlanNode.Read read, Set<String> sizes) {
    return new PlanNode.Read(
        read.source().withSizes(sizes),
        read.name(),
        read.names(),
        read.prewhere(),
        read.where(),
        read.order());
  }

  /** Lambdas are left alone, since their parameters may hide columns. */
  private static Expression rewrite(Expression expression, Source source, Set<String> sizes) {
    if (!(expression.bare() instanceof FunctionCall call)) {
      return expression;
    }
    String name = ExpressionCompiler.canonicalName(call.name());
    Optional<String> size =
        (name.equals("length") || WITH_ZERO.containsKey(name))
                && call.arguments().size() == 1
                && call.arguments().get(0).bare() instanceof Identifier column
            ? SizeColumns.name(column.name(), source.types())
            : Optional.empty();
    size.ifPresent(sizes::add);
    if (size.isEmpty()) {
      return withRewrittenArguments(call, source, sizes);
    }
    Expression length = Identifier.of(size.get());
    return name.equals("length")
        ? length
        : FunctionCall.of(WITH_ZERO.get(name), length, Literal.IntegerLiteral.of(0));
  }

  private static FunctionCall withRewrittenArguments(
      FunctionCall call, Source source, Set<String> sizes) {
    List<Expression> arguments =
        call.arguments().stream().map(argument -> rewrite(argument, source, sizes)).toList();
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }
}
