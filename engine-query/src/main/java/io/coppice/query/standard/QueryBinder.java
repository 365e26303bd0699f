package io.coppice.query.standard;

import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Binds queries: their WITH and their set operations. */
final class QueryBinder {
  private final Binding binding;

  QueryBinder(Binding binding) {
    this.binding = binding;
  }

  BoundQuery bind(Query.Body body, Scope outer) {
    if (body instanceof Query.Union union) {
      return union(
          union.operands().stream().map(operand -> bind(operand, outer)).toList(),
          union.operators());
    }
    Select select = (Select) body;
    Scope scope = outer.inner();
    List<Select.With> with = new ArrayList<>();
    for (Select.With element : select.with()) {
      if (element instanceof Select.With.Value value) {
        scope.values.add(new Aliased(value.expression(), value.name()));
      } else {
        with.add(named((Select.With.Table) element, scope));
      }
    }
    return new SelectBinder(binding, select, scope).bind(with);
  }

  /** It gets a new name, because ClickHouse would let an earlier query read it. */
  private Select.With named(Select.With.Table query, Scope scope) {
    String name = binding.fresh(query.name());
    Optional<Select.With> recursive =
        query.recursive() && query.body() instanceof Query.Union union
            ? recursive(query, union, name, scope)
            : Optional.empty();
    if (recursive.isPresent()) {
      return recursive.get();
    }
    BoundQuery bound = bind(query.body(), scope).renamed(query.columns());
    scope.queries.add(new Scope.NamedQuery(query.name(), name, bound.fields()));
    Query.Body body = bound.body(binding);
    return new Select.With.Table(name, body, List.of(), false, runsOnce(query, body));
  }

  /** In the standard, all uses of a query see the same rows. */
  private boolean runsOnce(Select.With.Table written, Query.Body translated) {
    return written.materialized() || VaryingQueries.mayVary(binding, translated);
  }

  /** The columns have the types of the first operand. Empty if the query does not read itself. */
  private Optional<Select.With> recursive(
      Select.With.Table query, Query.Union union, String name, Scope scope) {
    Conversions conversions = binding.conversions;
    BoundQuery first =
        bind(union.operands().get(0), scope)
            .renamed(query.columns())
            .converted(
                binding,
                (i, value) ->
                    conversions.nullable(
                        value.isNull()
                            ? conversions.to(value, PlainType.INT32)
                            : combined(value, union.operators())));
    Scope.NamedQuery named = new Scope.NamedQuery(query.name(), name, first.fields());
    Scope inside = scope.inner();
    inside.queries.add(named);
    List<BoundQuery> steps =
        union.operands().stream().skip(1).map(operand -> bind(operand, inside)).toList();
    if (!inside.read.contains(name)) {
      return Optional.empty();
    }
    List<Query.Body> operands = new ArrayList<>(List.of(first.body(binding)));
    for (BoundQuery step : steps) {
      Refusals.requireCount(
          "a step of " + query.name(), step.fields().size(), first.fields().size());
      operands.add(
          step.converted(
                  binding,
                  (i, value) -> combined(ofStep(value, first.values().get(i)), union.operators()))
              .body(binding));
    }
    scope.queries.add(named);
    return Optional.of(
        new Select.With.Table(
            name,
            new Query.Union(
                operands, union.operators().stream().map(QueryBinder::explicit).toList()),
            List.of(),
            true,
            runsOnce(query, new Query.Union(operands, union.operators()))));
  }

  private Value ofStep(Value value, Value first) {
    DataType type = first.type();
    if (Types.isExact(type) && (value.type().isFloat() || value.type().scale() > type.scale())) {
      throw Refusals.types(
          "a recursive query whose first SELECT would round the values of later steps",
          first,
          value);
    }
    if (type.isNumber() && Types.isText(value.type())) {
      throw Refusals.types(
          "a recursive query whose first SELECT has a number where later steps have a text",
          first,
          value);
    }
    return binding.conversions.nullable(binding.conversions.cast(value, type));
  }

  private Value combined(Value value, List<Query.Operator> operators) {
    return operators.stream().allMatch(Query.Operator.UNION_ALL::equals)
        ? value
        : binding.conversions.grouped(value);
  }

  private static Query.Operator explicit(Query.Operator operator) {
    return switch (operator) {
      case UNION -> Query.Operator.UNION_DISTINCT;
      case INTERSECT -> Query.Operator.INTERSECT_DISTINCT;
      case EXCEPT -> Query.Operator.EXCEPT_DISTINCT;
      default -> operator;
    };
  }

  /** Whether the type of a column could make different numbers of two exact operands equal. */
  private static boolean rounds(List<Value> column, DataType common) {
    int digits = common == PlainType.FLOAT64 ? 15 : 6;
    List<DataType> exact = column.stream().map(Value::type).filter(Types::isExact).toList();
    return common.isFloat()
        && exact.size() > 1
        && exact.stream().anyMatch(one -> Types.wholeDigits(one) + one.scale() > digits);
  }

  /** The operator that applies last, of two sides that have their own types. */
  private BoundQuery inPairs(List<BoundQuery> operands, List<Query.Operator> operators) {
    int count = operators.size();
    int last =
        IntStream.range(0, count)
            .filter(i -> !operators.get(i).name().startsWith("INTERSECT"))
            .max()
            .orElse(count - 1);
    return union(
        List.of(
            union(operands.subList(0, last + 1), operators.subList(0, last)),
            union(operands.subList(last + 1, count + 1), operators.subList(last + 1, count))),
        List.of(operators.get(last)));
  }

  /** All operands get the same types. ClickHouse and the standard agree on the precedence. */
  private BoundQuery union(List<BoundQuery> operands, List<Query.Operator> operators) {
    if (operators.isEmpty()) {
      return operands.get(0);
    }
    List<Field> first = operands.get(0).fields();
    operands.forEach(
        one ->
            Refusals.requireCount(
                "an operand of a set operation", one.fields().size(), first.size()));
    List<Field> fields = new ArrayList<>();
    for (Field field : first) {
      int place = fields.size();
      List<Value> given = operands.stream().map(one -> one.fields().get(place).value()).toList();
      DataType others = binding.conversions.common(given, Types.WORKING_DIGITS);
      List<Value> column =
          given.stream().map(one -> binding.comparisons.typed(one, others)).toList();
      DataType common = binding.conversions.common(column, Types.WORKING_DIGITS);
      // Two texts may differ and still be the same number.
      boolean parses =
          common.isNumber() && given.stream().filter(one -> one.text().isPresent()).count() > 1;
      if ((parses || rounds(column, common))
          && !operators.stream().allMatch(Query.Operator.UNION_ALL::equals)) {
        return inPairs(operands, operators);
      }
      if (!operators.stream().allMatch(Query.Operator.UNION_ALL::equals)) {
        common = Intervals.grouped(common);
      }
      DataType type =
          Types.nullable(
              common == PlainType.NOTHING ? PlainType.INT32 : common,
              column.stream().anyMatch(Value::nullable));
      fields.add(field.with(Value.of(field.value().sql(), type)));
    }
    List<Query.Body> bodies =
        operands.stream()
            .<Query.Body>map(
                one ->
                    one.converted(
                            binding,
                            (i, value) ->
                                combined(
                                    binding.conversions.to(value, fields.get(i).value().type()),
                                    operators))
                        .body(binding))
            .toList();
    return BoundQuery.of(
            binding,
            new Query.Union(bodies, operators.stream().map(QueryBinder::explicit).toList()),
            fields)
        .converted(
            binding,
            (i, value) ->
                operands.stream().allMatch(one -> one.fields().get(i).value().isNull())
                    ? Value.NULL
                    : value);
  }
}
