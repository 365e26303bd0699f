package io.coppice.query.standard;

import io.coppice.engine.RequiredValues;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Binds the columns and the CHECK constraints of a definition. */
final class ColumnBinder {
  private static final String LENGTH_CHECK = RequiredValues.LENGTH_CHECK;
  private static final Pattern LENGTH_TEXT =
      Pattern.compile("ifNull\\((?:arrayMax\\(.*)?lengthUTF8\\(.+\\) <= (\\d{1,9}), 1\\)");

  private final Binding binding;
  private final Scope scope;

  /** A check gets its columns in UTC, and shows their instants in the session's zone. */
  private final Scope ofChecks;

  private final TtlBinder ttls;

  /**
   * @param types of all columns of the table
   */
  ColumnBinder(Binding binding, TableName table, Map<String, DataType> types) {
    this.binding = binding;
    this.scope = Scope.ofTable(table.in(binding.context().database()), types);
    this.ofChecks = Scope.ofTable(table.in(binding.context().database()), types);
    ofChecks.fields.replaceAll(
        field ->
            field.value().type().isDateTime64() && field.value().type().zone().isEmpty()
                ? field.with(new Zones(binding.calls).unnamed(field.value()))
                : field);
    this.ttls = new TtlBinder(binding.calls, types);
  }

  static boolean mayBeNull(Column column) {
    return column.settings().containsKey(StandardNodes.MAY_BE_NULL);
  }

  /** The type of a column, which is Nullable unless it says otherwise. */
  static Optional<DataType> type(Column column, boolean ofKey) {
    return column
        .type()
        .map(
            type ->
                Types.nullable(
                    type,
                    mayBeNull(column)
                        && !ofKey
                        && type.kind() != TypeKind.ALIAS
                        && !type.isJson()));
  }

  /** A column with its type, and its default converted to that. */
  Column column(Column column, Optional<DataType> type) {
    Map<String, Literal> settings = new LinkedHashMap<>(column.settings());
    settings.keySet().removeIf(StandardNodes::isOne);
    return new Column(
        column.name(),
        column.type().flatMap(any -> type),
        column
            .defaults()
            .map(
                given ->
                    new Column.Default(
                        given.kind(),
                        given.expression().map(value -> value(value, column.name(), type)))),
        column.comment(),
        column.codecs(),
        column.statistics(),
        column.ttl(),
        settings);
  }

  /**
   * The clock is read in the zone of each insert. A value of other columns keeps this session's
   * zone, because reads and merges compute it too.
   */
  private Expression value(Expression written, String column, Optional<DataType> type) {
    boolean readsColumns =
        ExpressionRewriter.freeNames(written).stream()
            .anyMatch(name -> Names.find(scope.fields, Field::name, name.name()).isPresent());
    return readsColumns
        ? translated(written, column, type)
        : binding.calls.inAnyZone(() -> translated(written, column, type));
  }

  private Expression translated(Expression written, String column, Optional<DataType> type) {
    Value value = new ExpressionBinder(binding, scope).bind(written);
    return type.map(known -> binding.conversions.stored(value, column, known))
        .orElseGet(() -> binding.conversions.exact(value))
        .sql();
  }

  /** The constraint of VARCHAR(n). */
  static Optional<CreateTable.Constraint> length(Column column) {
    return Optional.ofNullable(column.settings().get(StandardNodes.LENGTH))
        .filter(
            any ->
                column.kind() == DefaultKind.DEFAULT || column.kind() == DefaultKind.MATERIALIZED)
        .map(
            most ->
                new CreateTable.Constraint(
                    LENGTH_CHECK + column.name(),
                    false,
                    orTrue(FunctionCall.operator("lessOrEquals", longest(column), most))));
  }

  private static Expression longest(Column column) {
    Identifier name = Identifier.of(column.name());
    if (column.type().filter(DataType::isArray).isEmpty()) {
      return FunctionCall.of("lengthUTF8", name);
    }
    Identifier element = Identifier.of("element'");
    Expression length =
        FunctionCall.of("lengthUTF8", FunctionCall.of("ifNull", element, Value.of("").sql()));
    return FunctionCall.of(
        "arrayMax",
        new Expression.Lambda(List.of(element.name()), length),
        FunctionCall.of("arrayFlatten", name));
  }

  /**
   * The constraint of a type like {@code TEXT[]}, which holds no NULL. An {@code Array(T)} has
   * none, and is empty where an INSERT leaves it out.
   */
  static Optional<CreateTable.Constraint> ofArray(Column column) {
    return column.settings().containsKey(StandardNodes.NOT_NULL)
            && column.kind() == DefaultKind.DEFAULT
        ? Optional.of(notNull(column.name()))
        : Optional.empty();
  }

  /** The constraint of SET NOT NULL, which leaves the type and the stored rows as they are. */
  static CreateTable.Constraint notNull(String column) {
    return new CreateTable.Constraint(
        StandardValues.NOT_NULL_CHECK + column,
        false,
        FunctionCall.of("isNotNull", Identifier.of(column)));
  }

  static boolean isNotNull(CreateTable.Constraint constraint) {
    return constraint.name().startsWith(StandardValues.NOT_NULL_CHECK)
        && constraint.expression() instanceof FunctionCall call
        && call.name().equals("isNotNull")
        && call.arguments().get(0) instanceof Identifier;
  }

  static boolean isLength(CreateTable.Constraint constraint) {
    return maxLength(constraint).isPresent();
  }

  /** The n of a constraint that stands for VARCHAR(n). */
  static Optional<Long> maxLength(CreateTable.Constraint constraint) {
    Matcher parts = LENGTH_TEXT.matcher(constraint.expression().text());
    return constraint.name().startsWith(LENGTH_CHECK) && parts.matches()
        ? Optional.of(Long.parseLong(parts.group(1)))
        : Optional.empty();
  }

  /** A standard CHECK accepts NULL. */
  CreateTable.Constraint constraint(CreateTable.Constraint constraint) {
    if (constraint.assume()) {
      return new CreateTable.Constraint(constraint.name(), true, untyped(constraint.expression()));
    }
    Expression written =
        constraint.expression() instanceof FunctionCall call
                && call.name().equals("ifNull")
                && call.arguments().size() == 2
                && call.arguments().get(1).equals(Literal.IntegerLiteral.of(1))
            ? call.arguments().get(0)
            : constraint.expression();
    Value holds =
        binding.calls.inAnyZone(
            () -> binding.comparisons.truth(new ExpressionBinder(binding, ofChecks).bind(written)));
    return new CreateTable.Constraint(constraint.name(), false, orTrue(holds.sql()));
  }

  private static Expression orTrue(Expression condition) {
    return FunctionCall.of("ifNull", condition, Literal.IntegerLiteral.of(1));
  }

  private Expression untyped(Expression written) {
    return FromBinder.untyped(binding, scope, written);
  }

  /**
   * Translates the standard syntax that is left in ClickHouse's own clauses, such as keys, indexes
   * and TTL. What is translated already has none.
   */
  Statement rest(Statement statement) {
    return new StatementRewriter() {
      @Override
      protected Expression expression(Expression written) {
        return ExpressionRewriter.any(written, Expression.Subquery.class::isInstance)
            ? written
            : untyped(written);
      }

      @Override
      protected Expression expiry(Expression written) {
        return ttls.instant(expression(written));
      }
    }.statement(statement);
  }
}
