package io.coppice.parts.projection;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.ColumnReferences;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The query of a projection, with {@code *} and its own aliases written out. Immutable.
 *
 * @param items of SELECT
 * @param groupBy keys
 * @param orderBy elements; absent if there is no such clause
 */
record ProjectionQuery(
    List<Expression> items, List<Expression> groupBy, Optional<List<Expression>> orderBy) {
  /** Reads a declaration. An index is the projection of row numbers in the order of its key. */
  static ProjectionQuery of(CreateTable.Projection declared, TableDefinition table) {
    if (declared.indexType().filter(type -> !type.equals("basic")).isPresent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "TYPE %s is not supported; use TYPE basic",
          declared.indexType().get());
    }
    Select select =
        select(
            declared.indexType().isPresent()
                ? "SELECT _part_offset ORDER BY " + declared.select()
                : declared.select());
    Map<String, Expression> aliases = new HashMap<>();
    for (Select.With with : select.with()) {
      if (with instanceof Select.With.Value value) {
        aliases.put(value.name(), value.expression());
      }
    }
    List<Expression> order = select.orderBy().stream().map(by -> by.expression()).toList();
    select.items().forEach(item -> collectAliases(item, aliases));
    select.groupBy().forEach(key -> collectAliases(key, aliases));
    order.forEach(key -> collectAliases(key, aliases));

    List<Expression> items = new ArrayList<>();
    for (Expression item : select.items()) {
      if (item instanceof Expression.Asterisk) {
        table.columns().stream()
            .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
            .forEach(column -> items.add(Identifier.of(column.name())));
      } else {
        items.add(resolved(item, aliases));
      }
    }
    return new ProjectionQuery(
        items,
        select.groupBy().stream().map(key -> resolved(key, aliases)).toList(),
        order.isEmpty()
            ? Optional.empty()
            : Optional.of(
                (order.size() == 1 ? order.get(0).keyElements() : order)
                    .stream().map(key -> resolved(key, aliases)).toList()));
  }

  private static Select select(String text) {
    if (!(Parser.statement(text) instanceof Query query && query.body() instanceof Select select)) {
      throw EngineException.of(
          ErrorCode.SYNTAX_ERROR, "the query of a projection must be one SELECT, without UNION");
    }
    Optional<Expression> none = Optional.empty();
    Select allowed =
        new Select(
            select.with(),
            false,
            select.items(),
            Optional.empty(),
            false,
            Optional.empty(),
            none,
            none,
            select.groupBy(),
            false,
            false,
            none,
            select.orderBy().stream()
                .map(
                    by ->
                        new Select.OrderElement(
                            by.expression(), false, Optional.empty(), Optional.empty()))
                .toList(),
            false,
            Optional.empty(),
            none,
            none,
            false,
            Map.of());
    if (!Query.of(allowed).text().equals(query.text())) {
      throw EngineException.of(
          select.where().isPresent() ? ErrorCode.NOT_IMPLEMENTED : ErrorCode.SYNTAX_ERROR,
          "only WITH, SELECT, GROUP BY and an ascending ORDER BY are supported");
    }
    return select;
  }

  private static void collectAliases(Expression expression, Map<String, Expression> to) {
    if (expression instanceof Expression.Aliased aliased) {
      to.putIfAbsent(aliased.alias(), aliased.inner());
    }
    expression.children().forEach(child -> collectAliases(child, to));
  }

  private static Expression resolved(Expression expression, Map<String, Expression> aliases) {
    Map<String, Expression> visible = new HashMap<>(aliases);
    if (expression instanceof Expression.Aliased aliased) {
      visible.remove(aliased.alias());
    }
    return normal(
        ColumnReferences.replace(
            expression,
            name ->
                visible.containsKey(name.name())
                    ? resolved(
                        new Expression.Aliased(visible.get(name.name()), name.name()), visible)
                    : name),
        FunctionCatalog::storedName);
  }

  /** An expression without brackets, aliases and operators, with its functions renamed. */
  static Expression normal(Expression written, UnaryOperator<String> spelling) {
    Expression expression = written.bare();
    if (expression instanceof Expression.Lambda lambda) {
      return ExpressionRewriter.withChildren(lambda, body -> normal(body, spelling));
    }
    if (!(expression instanceof FunctionCall call)) {
      return expression;
    }
    String name =
        call.name().equalsIgnoreCase("countDistinct") ? "uniqExact" : spelling.apply(call.name());
    List<Expression> arguments = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      boolean everyRow =
          argument instanceof Expression.Asterisk && AggregateFunctions.known(name)
              || name.equals("count")
                  && argument.bare() instanceof Literal
                  && !(argument.bare() instanceof Literal.NullLiteral);
      if (!everyRow) {
        arguments.add(normal(argument, spelling));
      }
    }
    return new FunctionCall(name, call.parameters(), arguments, false);
  }

  /** An expression with its ALIAS columns written out, and converted where their type differs. */
  static Expression withoutAliases(
      Expression expression, TableDefinition table, ExpressionCompiler compiler) {
    return ColumnReferences.replace(
        expression,
        name -> {
          ColumnDefinition alias =
              table
                  .column(name.name())
                  .filter(one -> one.defaultKind() == DefaultKind.ALIAS)
                  .orElse(null);
          if (alias == null) {
            return name;
          }
          Expression value = withoutAliases(alias.expression().orElseThrow(), table, compiler);
          return compiler.compile(value).declaredType().equals(alias.type())
              ? value
              : FunctionCall.of("_CAST", value, new Literal.StringLiteral(alias.type().text()));
        });
  }

  /** The same with other expressions. */
  ProjectionQuery with(UnaryOperator<Expression> change) {
    return new ProjectionQuery(
        items.stream().map(change).toList(),
        groupBy.stream().map(change).toList(),
        orderBy.map(keys -> keys.stream().map(change).toList()));
  }

  /** The distinct calls of aggregate functions, in the order in which they are written. */
  List<FunctionCall> calls() {
    List<FunctionCall> calls = new ArrayList<>();
    items.forEach(item -> collectCalls(item, calls));
    orderBy.ifPresent(keys -> keys.forEach(key -> collectCalls(key, calls)));
    return calls.stream().distinct().toList();
  }

  private static void collectCalls(Expression expression, List<FunctionCall> to) {
    if (expression instanceof FunctionCall call && AggregateFunctions.known(call.name())) {
      to.add(call);
    } else {
      expression.children().forEach(child -> collectCalls(child, to));
    }
  }
}
