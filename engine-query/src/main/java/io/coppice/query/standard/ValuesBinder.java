package io.coppice.query.standard;

import io.coppice.base.bytes.Heap;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.system.SystemTables;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The rows of VALUES. The parser gives them as tuples in a call of the table function. */
final class ValuesBinder {
  private final Binding binding;
  private final Scope scope;

  ValuesBinder(Binding binding, Scope around) {
    this.binding = binding;
    this.scope = around.inner();
  }

  static boolean isRows(FunctionCall call) {
    return call.name().equals("values")
        && !call.arguments().isEmpty()
        && call.arguments().stream()
            .allMatch(
                row ->
                    row instanceof FunctionCall tuple
                        && tuple.name().equals("tuple")
                        && !tuple.arguments().isEmpty());
  }

  /** The call, if a query is nothing but VALUES. */
  static Optional<FunctionCall> rowsOf(Query.Body body) {
    return body instanceof Select select
            && select.from().orElse(null) instanceof Select.Source.Function source
            && isRows(source.call())
            && select.equals(Select.of(List.of(new Expression.Asterisk()), source))
        ? Optional.of(source.call())
        : Optional.empty();
  }

  /** Each column has the common type of its values. */
  BoundQuery bind(FunctionCall call) {
    ExpressionBinder expressions = new ExpressionBinder(binding, scope);
    int width = call.arguments().get(0).children().size();
    List<List<Value>> rows = rows(call, width, (i, cell) -> expressions.bind(cell));
    List<DataType> types = new ArrayList<>();
    Set<Integer> untyped = new HashSet<>();
    for (int i = 0; i < width; i++) {
      int place = i;
      List<Value> column = rows.stream().map(row -> row.get(place)).toList();
      DataType common = binding.conversions.common(column);
      if (common == PlainType.NOTHING) {
        untyped.add(place);
      }
      DataType type = common == PlainType.NOTHING ? PlainType.INT32 : common;
      rows.forEach(row -> row.set(place, binding.conversions.to(row.get(place), type)));
      types.add(Types.nullable(type, column.stream().anyMatch(Value::nullable)));
    }
    return query(rows, types)
        .converted(binding, (i, value) -> untyped.contains(i) ? Value.NULL : value);
  }

  /** The rows with each value as a column of a table stores it. */
  BoundQuery bind(FunctionCall call, List<ColumnDefinition> columns) {
    return query(stored(call, columns), columns.stream().map(ColumnDefinition::type).toList());
  }

  /**
   * The same, but a column that is NOT NULL takes NULL too. It becomes Nullable only if one of its
   * values may be NULL, which spares later steps their checks.
   *
   * @param lenient the columns with the types that they have then
   */
  BoundQuery bind(
      FunctionCall call, List<ColumnDefinition> columns, List<ColumnDefinition> lenient) {
    List<List<Value>> rows = stored(call, lenient);
    List<DataType> types = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      int place = i;
      boolean nullable = rows.stream().anyMatch(row -> row.get(place).nullable());
      types.add((nullable ? lenient : columns).get(i).type());
    }
    return query(rows, types);
  }

  private List<List<Value>> stored(FunctionCall call, List<ColumnDefinition> columns) {
    ExpressionBinder expressions = new ExpressionBinder(binding, scope);
    return rows(
        call,
        columns.size(),
        (i, cell) -> RowChanges.assigned(binding, expressions, cell, columns.get(i)));
  }

  private static List<List<Value>> rows(
      FunctionCall call, int width, BiFunction<Integer, Expression, Value> bind) {
    List<List<Value>> rows = new ArrayList<>();
    for (Expression written : call.arguments()) {
      Refusals.requireCount("a row of VALUES", written.children().size(), width);
      Heap.taking(256L * width);
      List<Value> row = new ArrayList<>();
      written.children().forEach(cell -> row.add(bind.apply(row.size(), cell)));
      rows.add(row);
    }
    return rows;
  }

  /** The table function takes only constants. Other rows become a UNION ALL. */
  private BoundQuery query(List<List<Value>> rows, List<DataType> types) {
    List<Field> fields =
        IntStream.range(0, types.size())
            .mapToObj(
                i ->
                    new Field(
                        "c" + (i + 1), Value.of(Identifier.of(BoundQuery.inner(i)), types.get(i))))
            .toList();
    rows.forEach(
        row ->
            row.replaceAll(
                value ->
                    value.sql() instanceof Literal ? value : binding.conversions.exact(value)));
    if (rows.stream().flatMap(List::stream).allMatch(Value::constant)) {
      List<Expression> arguments = new ArrayList<>();
      arguments.add(
          new Literal.StringLiteral(
              IntStream.range(0, types.size())
                  .mapToObj(i -> BoundQuery.inner(i) + " " + types.get(i).text())
                  .collect(Collectors.joining(", "))));
      for (List<Value> row : rows) {
        List<Expression> cells = row.stream().map(Value::sql).toList();
        arguments.add(
            cells.size() == 1 ? cells.get(0) : new FunctionCall("tuple", List.of(), cells, false));
      }
      return BoundQuery.of(
          binding,
          new Select.Source.Function(
              new FunctionCall("values", List.of(), arguments, false), Optional.empty()),
          fields);
    }
    List<Query.Body> selects = new ArrayList<>();
    for (List<Value> row : rows) {
      selects.add(
          Select.of(
              IntStream.range(0, types.size())
                  .<Expression>mapToObj(
                      i ->
                          new Aliased(
                              Value.cast(row.get(i).sql(), types.get(i)), BoundQuery.inner(i)))
                  .toList(),
              new Select.Source.Table(
                  TableName.of(SystemTables.DATABASE, "one"), Optional.empty())));
    }
    return BoundQuery.of(
        binding,
        selects.size() == 1
            ? selects.get(0)
            : new Query.Union(
                selects, Collections.nCopies(selects.size() - 1, Query.Operator.UNION_ALL)),
        fields);
  }
}
