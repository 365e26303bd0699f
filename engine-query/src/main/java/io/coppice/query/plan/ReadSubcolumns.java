package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Join.Kind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.scan.ScanSubcolumn;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Lets a SELECT read the paths of a JSON, and the types of a Variant or Dynamic, instead of taking
 * them out of whole values. They pass filters, joins and the like as columns of their own. A scan
 * does the same for its condition.
 */
final class ReadSubcolumns implements Rule {
  private final Function<Map<String, DataType>, ExpressionCompiler> compilers;

  ReadSubcolumns(Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    this.compilers = compilers;
  }

  /** An input that gives more columns, and how expressions over it use them. */
  private record Input(PlanNode node, Map<String, DataType> before, Map<String, DataType> after) {
    Expression rewritten(Expression expression) {
      return ScanSubcolumn.asColumns(expression, before, one -> after.containsKey(one.name()));
    }

    List<Expression> rewritten(List<Expression> expressions) {
      return expressions.stream().map(this::rewritten).toList();
    }

    /** Some columns, and those of the wanted subcolumns that have been added. */
    List<OutputColumn> with(List<OutputColumn> columns, List<ScanSubcolumn> wanted) {
      Stream<OutputColumn> added =
          wanted.stream()
              .filter(one -> after.containsKey(one.name()))
              .map(one -> new OutputColumn(one.name(), one.type()));
      return Stream.concat(columns.stream(), added).toList();
    }
  }

  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Project project && hasSemiStructured(project.input())) {
      return projection(project);
    }
    if (node instanceof PlanNode.Aggregate groups
        && groups.method() == PlanNode.Aggregate.Method.ROWS
        && hasSemiStructured(groups.input())) {
      Input input = input(groups.input(), groups.expressions(), List.of());
      List<Expression> keys = input.rewritten(groups.keys());
      List<FunctionCall> calls =
          groups.calls().stream().map(call -> (FunctionCall) input.rewritten(call)).toList();
      // Two spellings of one subcolumn would become one column.
      return Set.copyOf(keys).size() == keys.size() && Set.copyOf(calls).size() == calls.size()
          ? new PlanNode.Aggregate(input.node(), keys, calls, groups.columns(), groups.method())
          : node;
    }
    return node;
  }

  private static boolean hasSemiStructured(PlanNode node) {
    if (node instanceof PlanNode.Read read) {
      return read.source().types().values().stream().anyMatch(SubcolumnCalls::applyTo);
    }
    return node.columns().stream().anyMatch(column -> SubcolumnCalls.applyTo(column.type()));
  }

  private PlanNode projection(PlanNode.Project project) {
    Input input = input(project.input(), project.expressions(), List.of());
    ExpressionCompiler compiler = compilers.apply(input.after());
    List<PlanNode.Project.Item> items = new ArrayList<>();
    for (PlanNode.Project.Item item : project.items()) {
      Expression other = input.rewritten(item.expression());
      items.add(
          other.equals(item.expression()) || !Effects.isRepeatable(other)
              ? item
              : new PlanNode.Project.Item(item.column(), other, compiler.compile(other)));
    }
    return new PlanNode.Project(input.node(), items);
  }

  /** A node that gives, as far as it can, the subcolumns of some expressions and some more. */
  private static Input input(PlanNode node, List<Expression> used, List<ScanSubcolumn> more) {
    Map<String, DataType> types = node.types();
    Map<String, ScanSubcolumn> wanted = new LinkedHashMap<>();
    for (Expression expression : used) {
      ScanSubcolumn.asColumns(expression, types, one -> wanted.put(one.name(), one) != null);
    }
    for (ScanSubcolumn one : more) {
      ScanSubcolumn.named(one.name(), types)
          .filter(one::equals)
          .ifPresent(s -> wanted.put(s.name(), s));
    }
    PlanNode giving = giving(node, List.copyOf(wanted.values()));
    return new Input(giving, types, giving.types());
  }

  private static PlanNode giving(PlanNode node, List<ScanSubcolumn> wanted) {
    if (node instanceof PlanNode.Read read) {
      return read(read, wanted);
    }
    if (node instanceof PlanNode.Filter filter) {
      Input input = input(filter.input(), List.of(filter.condition()), wanted);
      return new PlanNode.Filter(
          input.node(), input.rewritten(filter.condition()), filter.clause());
    }
    if (node instanceof PlanNode.Compute compute) {
      return compute(compute, wanted);
    }
    if (node instanceof PlanNode.Join join) {
      return join(join, wanted);
    }
    if (node instanceof PlanNode.Extension extension) {
      return extension(extension, wanted);
    }
    return node instanceof PlanNode.Limit limit && limit.ties().isEmpty()
        ? node.withInputs(input -> giving(input, wanted))
        : node;
  }

  private static PlanNode read(PlanNode.Read read, List<ScanSubcolumn> wanted) {
    if (wanted.isEmpty() || read.source().storedTable().isEmpty()) {
      return read;
    }
    Map<String, DataType> added = new LinkedHashMap<>();
    wanted.forEach(one -> added.put(one.name(), one.type()));
    Optional<ReadOrder> order =
        read.order()
            .map(
                by ->
                    by.rewritten(
                        one ->
                            ScanSubcolumn.asColumns(
                                one, read.source().types(), s -> added.containsKey(s.name()))));
    return new PlanNode.Read(
        read.source().withSubcolumns(added),
        read.name(),
        Stream.concat(read.names().stream(), added.keySet().stream()).toList(),
        read.prewhere(),
        read.where(),
        order);
  }

  /** A subcolumn of a column that only has another name is a subcolumn of the input's column. */
  private static PlanNode compute(PlanNode.Compute compute, List<ScanSubcolumn> wanted) {
    List<OutputColumn> columns = new ArrayList<>(compute.columns());
    List<Expression> expressions = new ArrayList<>(compute.expressions());
    Map<String, DataType> types = compute.input().types();
    List<String> names = columns.stream().map(OutputColumn::name).toList();
    for (ScanSubcolumn one : wanted) {
      if (expressions.get(names.indexOf(one.column())) instanceof Identifier source
          && one.columnType().equals(types.get(source.name()))) {
        columns.add(new OutputColumn(one.name(), one.type()));
        expressions.add(Expressions.renamed(one.call(), Map.of(one.column(), source)));
      }
    }
    Input input = input(compute.input(), expressions, List.of());
    return new PlanNode.Compute(input.node(), columns, input.rewritten(expressions));
  }

  private static PlanNode join(PlanNode.Join join, List<ScanSubcolumn> wanted) {
    List<ScanSubcolumn> passing =
        wanted.stream()
            .filter(one -> !join.filled().containsKey(one.column()))
            .filter(one -> join.kind() == Kind.INNER || keepsDefault(one))
            .toList();
    Input left = input(join.left(), join.conditions(), passing);
    Input right = input(join.right(), join.conditions(), passing);
    List<OutputColumn> columns = right.with(left.with(join.columns(), passing), passing);
    if (left.after().keySet().stream().anyMatch(right.after()::containsKey)) {
      return join;
    }
    return new PlanNode.Join(
        left.node(),
        right.node(),
        join.kind(),
        join.strictness(),
        right.rewritten(left.rewritten(join.conditions())),
        join.filled(),
        columns);
  }

  /** Whether the default that an outer join fills in is that subcolumn of the column's default. */
  private static boolean keepsDefault(ScanSubcolumn subcolumn) {
    return !subcolumn.type().contains(type -> type.isEnum() || type == PlainType.DATE32)
        && !(subcolumn.type() == PlainType.UINT8
            && subcolumn.name().replace("`", "").endsWith(".null"));
  }

  private static PlanNode extension(PlanNode.Extension node, List<ScanSubcolumn> wanted) {
    List<ScanSubcolumn> passing =
        wanted.stream()
            .filter(one -> node.made().stream().noneMatch(made -> made.name().equals(one.column())))
            .toList();
    Input input = input(node.input(), node.expressions(), passing);
    List<OutputColumn> kept = input.with(node.kept(), passing);
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return new PlanNode.ArrayJoin(
          input.node(), kept, node.made(), input.rewritten(node.expressions()), arrays.left());
    }
    if (node instanceof PlanNode.SemiJoin join) {
      return new PlanNode.SemiJoin(input.node(), kept, join.mark(), input.rewritten(join.test()));
    }
    if (node instanceof PlanNode.GroupingSets sets) {
      return new PlanNode.GroupingSets(
          input.node(),
          kept,
          node.made(),
          input.rewritten(node.expressions()),
          sets.sets(),
          sets.kind());
    }
    List<Expression.Over> calls =
        ((PlanNode.Window) node)
            .calls().stream().map(call -> (Expression.Over) input.rewritten(call)).toList();
    return new PlanNode.Window(input.node(), kept, node.made(), calls);
  }
}
