package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.scan.ScanSubcolumn;
import io.coppice.parts.scan.SizeColumns;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Lets an aggregation or a projection read single streams of a stored column: the sizes of strings
 * and arrays, the keys or values of maps, and the elements of tuples.
 */
final class ReadSubstreams implements Rule {
  private static final Map<String, String> WITH_ZERO =
      Map.of("empty", "equals", "notEmpty", "notEquals");

  private final Function<Map<String, DataType>, ExpressionCompiler> compilers;

  ReadSubstreams(Function<Map<String, DataType>, ExpressionCompiler> compilers) {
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
    Streams streams = Streams.of(read, groups.expressions());
    List<Expression> keys = groups.keys().stream().map(streams::rewrite).toList();
    List<FunctionCall> calls = groups.calls().stream().map(streams::inArguments).toList();
    // Two spellings of one stream would become one column.
    boolean distinct =
        Set.copyOf(keys).size() == keys.size() && Set.copyOf(calls).size() == calls.size();
    if (streams.added.isEmpty() || !distinct) {
      return node;
    }
    return new PlanNode.Aggregate(streams.read(), keys, calls, groups.columns(), groups.method());
  }

  private PlanNode projection(PlanNode.Project project, PlanNode.Read read) {
    Streams streams = Streams.of(read, project.expressions());
    List<Expression> rewritten = project.expressions().stream().map(streams::rewrite).toList();
    if (streams.added.isEmpty() || !rewritten.stream().allMatch(Effects::isRepeatable)) {
      return project;
    }
    PlanNode.Read wider = streams.read();
    ExpressionCompiler compiler = compilers.apply(wider.source().types());
    List<PlanNode.Project.Item> items = new ArrayList<>();
    for (Expression expression : rewritten) {
      items.add(
          new PlanNode.Project.Item(
              project.columns().get(items.size()), expression, compiler.compile(expression)));
    }
    return new PlanNode.Project(wider, items);
  }

  /** Rewrites expressions over one read, and collects the columns that they then need. */
  private static final class Streams {
    private final PlanNode.Read read;
    private final Map<String, DataType> added = new LinkedHashMap<>();

    /** The columns that are read as a whole anyway, so that their elements are at hand. */
    private final Set<String> whole;

    private Streams(PlanNode.Read read, Set<String> whole) {
      this.read = read;
      this.whole = whole;
    }

    static Streams of(PlanNode.Read read, List<Expression> expressions) {
      Streams trial = new Streams(read, Set.of());
      Set<String> names = new HashSet<>(read.order().isPresent() ? read.names() : List.of());
      expressions.forEach(one -> trial.rewrite(one).collectNames(names));
      names.removeAll(trial.added.keySet());
      read.condition().ifPresent(condition -> condition.collectNames(names));
      expressions.forEach(one -> addParameters(one, names));
      Map<String, DataType> types = read.source().types();
      return new Streams(
          read,
          names.stream()
              .map(name -> TableDependencies.owner(name, types::containsKey))
              .collect(Collectors.toSet()));
    }

    /** A column {@code p.a} would hide the element of a lambda's parameter {@code p}. */
    private static void addParameters(Expression expression, Set<String> names) {
      if (expression.bare() instanceof Expression.Lambda lambda) {
        names.addAll(lambda.parameters());
      }
      expression.children().forEach(child -> addParameters(child, names));
    }

    PlanNode.Read read() {
      return new PlanNode.Read(
          read.source().withSubcolumns(added),
          read.name(),
          read.names(),
          read.prewhere(),
          read.where(),
          read.order());
    }

    /** Lambdas are left alone, since their parameters may hide columns. */
    Expression rewrite(Expression expression) {
      if (expression.bare() instanceof Identifier name) {
        return element(name.name()).map(this::column).orElse(expression);
      }
      // A stream keeps the LowCardinality that a function's result loses.
      if (!(expression.bare() instanceof FunctionCall call) || call.name().equals("toTypeName")) {
        return expression;
      }
      if (call.arguments().isEmpty()
          || !(call.arguments().get(0).bare() instanceof Identifier column)) {
        return inArguments(call);
      }
      Map<String, DataType> types = read.source().types();
      String name = ExpressionCompiler.canonicalName(call.name());
      Optional<String> size =
          (name.equals("length") || WITH_ZERO.containsKey(name)) && call.arguments().size() == 1
              ? SizeColumns.name(column.name(), types)
              : Optional.empty();
      if (size.isPresent()) {
        Expression length = column(size.get(), PlainType.UINT64);
        return name.equals("length")
            ? length
            : FunctionCall.of(WITH_ZERO.get(name), length, Literal.IntegerLiteral.of(0));
      }
      return elementName(name, call.arguments(), types.get(column.name()))
          .flatMap(element -> element(column.name() + "." + element))
          .filter(element -> element.column().equals(column.name()))
          .map(this::column)
          .orElseGet(() -> inArguments(call));
    }

    private Optional<ScanSubcolumn> element(String name) {
      return ScanSubcolumn.ofElement(name, read.source().types())
          .filter(element -> !whole.contains(element.column()));
    }

    private Expression column(ScanSubcolumn element) {
      return column(element.name(), element.type());
    }

    FunctionCall inArguments(FunctionCall call) {
      List<Expression> arguments = call.arguments().stream().map(this::rewrite).toList();
      return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
    }

    private Expression column(String name, DataType type) {
      added.put(name, type);
      return Identifier.of(name);
    }
  }

  /** The subcolumn that a function takes of its first argument, a map or a tuple. */
  private static Optional<String> elementName(
      String function, List<Expression> arguments, DataType type) {
    if (type instanceof MapType) {
      return Optional.ofNullable(Map.of("mapKeys", "keys", "mapValues", "values").get(function));
    }
    if (!function.equals("tupleElement")
        || arguments.size() != 2
        || !(type instanceof TupleType tuple)) {
      return Optional.empty();
    }
    Expression which = arguments.get(1).bare();
    return IntStream.range(0, tuple.elements().size())
        .filter(
            i ->
                which.equals(Literal.IntegerLiteral.of(i + 1L))
                    || which.equals(new Literal.StringLiteral(tuple.elementName(i))))
        .mapToObj(tuple::elementName)
        .findFirst();
  }
}
