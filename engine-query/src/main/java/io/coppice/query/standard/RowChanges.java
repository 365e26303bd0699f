package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.engine.view.TableVersion;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.context.StatementSnapshot;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Binds INSERT, UPDATE and DELETE. Each value is converted to the type of its column. */
final class RowChanges {
  private final Binding binding;

  /** Whether rows may change between the subqueries of a WHERE and its UPDATE or DELETE. */
  private final boolean rowsMayChange;

  RowChanges(Binding binding) {
    this(binding, false);
  }

  RowChanges(Binding binding, boolean rowsMayChange) {
    this.binding = binding;
    this.rowsMayChange = rowsMayChange;
  }

  Insert insert(Insert insert) {
    Optional<Query> query =
        insert.source() instanceof Insert.Source.Rows rows
            ? Optional.of(rows.query())
            : Optional.empty();
    List<Insert.InsertColumn> listed = insert.columns();
    Optional<BoundQuery> rows;
    if (insert.table().isPresent()) {
      TargetTable table = TargetTable.of(binding.context(), insert.table().get());
      TtlBinder.warnOfEarlyExpiry(binding.context(), table);
      List<ColumnDefinition> columns = table.inserted(listed);
      listed = named(columns);
      rows = query.map(given -> stored(given.body(), columns));
    } else {
      rows = query.map(given -> new QueryBinder(binding).bind(given.body(), new Scope()));
    }
    return new Insert(
        insert.table(),
        insert.function().map(call -> FromBinder.arguments(binding, call)),
        listed,
        insert.infile(),
        insert.compression(),
        insert.settings(),
        rows.<Insert.Source>map(
                bound ->
                    new Insert.Source.Rows(
                        new Query(
                            bound.result(binding),
                            query.get().outfile(),
                            query.get().settings(),
                            query.get().format())))
            .orElse(insert.source()),
        insert.partitionBy().map(key -> FromBinder.untyped(binding, new Scope(), key)));
  }

  static List<Insert.InsertColumn> named(List<ColumnDefinition> columns) {
    return columns.stream()
        .<Insert.InsertColumn>map(column -> new Insert.InsertColumn.Named(column.name()))
        .toList();
  }

  /** A query with its values as some columns store them. */
  BoundQuery stored(Query.Body body, List<ColumnDefinition> columns) {
    Optional<FunctionCall> values = ValuesBinder.rowsOf(body);
    if (values.isPresent()) {
      return new ValuesBinder(binding, new Scope()).bind(values.get(), columns);
    }
    BoundQuery query = new QueryBinder(binding).bind(body, new Scope());
    Refusals.requireCount("the query of INSERT", query.fields().size(), columns.size());
    // A row that LIMIT or HAVING leaves out must not fail.
    return (query.plain() ? query : query.wrapped(binding))
        .converted(
            binding,
            (i, value) ->
                binding.conversions.stored(value, columns.get(i).name(), columns.get(i).type()));
  }

  /** The query of a materialized view, with its values as its target stores them. */
  BoundQuery feeding(BoundQuery query, TableName target) {
    if (binding.context().find(target).isEmpty()) {
      throw Refusals.unsupported(
          "a materialized view whose target " + target.text() + " does not exist");
    }
    TargetTable table = TargetTable.of(binding.context(), target);
    return feeding(
        query,
        table.inserted(
            named(query.fields().stream().map(field -> table.column(field.name())).toList())));
  }

  /** As {@link #feeding(BoundQuery, TableName)}, for the columns of a view's own table. */
  BoundQuery filling(BoundQuery query, List<ColumnDefinition> columns) {
    columns.stream()
        .filter(column -> column.stored() && column.needsValue())
        .forEach(column -> requireField(query, column.name()));
    return feeding(query, columns);
  }

  void requireField(BoundQuery query, String notNull) {
    if (query.fields().stream().noneMatch(field -> field.name().equalsIgnoreCase(notNull))) {
      Refusals.unlessForced(binding.context(), Refusals.notNull(notNull));
    }
  }

  /** As {@link #feeding(BoundQuery, TableName)}, for those of some columns that the query has. */
  BoundQuery feeding(BoundQuery query, List<ColumnDefinition> columns) {
    List<Optional<ColumnDefinition>> targets =
        query.fields().stream()
            .map(field -> Names.find(columns, ColumnDefinition::name, field.name()))
            .toList();
    BiFunction<Integer, Value, Value> store =
        (i, value) ->
            targets
                .get(i)
                .filter(column -> !column.type().bare().equals(value.type()))
                .map(column -> binding.conversions.stored(value, column.name(), column.type()))
                .orElse(value);
    BoundQuery direct = query.converted(binding, store);
    return query.plain() || direct.equals(query)
        ? direct
        : query.wrapped(binding).converted(binding, store);
  }

  /** The value that an expression or the word DEFAULT gives a column. */
  static Value assigned(
      Binding binding, ExpressionBinder expressions, Expression written, ColumnDefinition column) {
    if (!isDefault(written)) {
      return binding.conversions.stored(expressions.bind(written), column.name(), column.type());
    }
    if (column.needsValue()) {
      throw Refusals.notNull(column.name());
    }
    Expression value =
        column
            .expression()
            .orElse(
                FunctionCall.of(
                    "defaultValueOfTypeName", new Literal.StringLiteral(column.type().text())));
    if (!ExpressionRewriter.freeNames(value).isEmpty()) {
      throw Refusals.unsupported("DEFAULT for a column whose default uses other columns");
    }
    return Value.of(Value.cast(value, column.type()), column.type());
  }

  private Scope scope(TargetTable table) {
    Map<String, DataType> types = table.types();
    binding
        .context()
        .find(table.name())
        .flatMap(TableVersion::present)
        .ifPresent(
            present -> Scan.virtualColumns(present.definition()).forEach(types::putIfAbsent));
    return Scope.ofTable(table.name(), types);
  }

  /** A mutation also computes the rows that DELETE has marked. These must not make it fail. */
  Expression condition(TargetTable table, Expression where) {
    Expression condition = uncorrelated(table, where);
    return binding.context().snapshot().transaction().isPresent()
        ? FunctionCall.operator("and", Identifier.of(VirtualColumns.ROW_EXISTS), condition)
        : condition;
  }

  /** A mutation runs no correlated subquery, so a query finds the keys of the rows for it. */
  private Expression uncorrelated(TargetTable table, Expression where) {
    Scope scope = scope(table);
    Value condition = new ExpressionBinder(binding, scope).condition(where);
    if (!scope.isUsedBySubquery()) {
      return condition.sql();
    }
    if (!UniqueKey.holds(table.create())) {
      throw Refusals.unsupported(
          "a subquery that uses the changed row of a table without a unique key");
    }
    if (rowsMayChange) {
      Refusals.unlessForced(
          binding.context(),
          Refusals.unsupported(
              "a subquery that uses the changed row, ON CLUSTER, in an ALTER outside a transaction, or after another UPDATE of the same ALTER,"));
    }
    List<Expression> key = table.create().primaryKey().orElseThrow().keyElements();
    Select all = Select.of(key, new Select.Source.Table(table.name(), Optional.empty()));
    Expression keys = new Expression.Subquery(BoundQuery.filtered(all, key, where), false);
    Expression row = key.size() == 1 ? key.get(0) : new FunctionCall("tuple", List.of(), key, true);
    return new ExpressionBinder(binding, scope(table))
        .condition(FunctionCall.operator("in", row, keys))
        .sql();
  }

  Alter.Update update(TargetTable table, Alter.Update update) {
    Scope scope = scope(table);
    ExpressionBinder expressions = new ExpressionBinder(binding, scope);
    Map<String, Value> values = new LinkedHashMap<>();
    for (CreateTable.Assignment set : update.assignments()) {
      ColumnDefinition column = table.column(set.column());
      requireOneDefault(table, set.expression());
      if (values.put(column.name(), updated(expressions, set.expression(), column)) != null) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "UPDATE sets column %s twice", column.name());
      }
    }
    if (scope.isUsedBySubquery()) {
      throw Refusals.unsupported("a subquery in SET that uses the changed row");
    }
    return new Alter.Update(
        assignments(table, values),
        update.partition().map(this::partition),
        condition(table, update.where()));
  }

  static void requireOneDefault(TargetTable table, Expression value) {
    if (isDefault(value) && table.types().containsKey(table.spelled("default"))) {
      throw Refusals.unsupported("DEFAULT as a value in a table that has a column of this name");
    }
  }

  /** The SET that stores some values, and checks the table's constraints. */
  List<CreateTable.Assignment> assignments(TargetTable table, Map<String, Value> values) {
    Map<String, Value> checked = new LinkedHashMap<>(values);
    for (CreateTable.Constraint constraint : table.create().constraints()) {
      if (!constraint.assume()) {
        Expression check = recomputed(table, constraint.expression(), values.keySet());
        firstUsed(check, values.keySet())
            .ifPresent(
                first ->
                    checked.put(first, checked(constraint, check, values, checked.get(first))));
      }
    }
    return Stream.concat(
            checked.entrySet().stream()
                .map(set -> new CreateTable.Assignment(set.getKey(), set.getValue().sql())),
            kept(table, values.keySet()))
        .toList();
  }

  /**
   * A DEFAULT that a part does not store would follow the changed columns, so it is written too.
   */
  private Stream<CreateTable.Assignment> kept(TargetTable table, Set<String> changed) {
    return table.columns().stream()
        .filter(
            one -> one.defaultKind() == Column.DefaultKind.DEFAULT && !changed.contains(one.name()))
        .filter(
            one ->
                one.expression()
                    .flatMap(value -> firstUsed(recomputed(table, value, changed), changed))
                    .isPresent())
        .map(ColumnDefinition::name)
        .filter(
            name ->
                binding
                    .context()
                    .find(table.name())
                    .filter(one -> isLacking(one, name))
                    .isPresent())
        .map(name -> new CreateTable.Assignment(name, Expression.Identifier.of(name)));
  }

  /** A transaction changes the parts that it sees, which may not be the table's present ones. */
  private boolean isLacking(TableVersion table, String column) {
    StatementSnapshot snapshot = binding.context().snapshot();
    return table.storage() instanceof AbstractMergeTreeStorage stored
        && (snapshot.transaction().isPresent()
            ? UnstoredColumns.isLacking(snapshot.get().parts(table), column)
            : UnstoredColumns.isLacking(stored.state(), column));
  }

  /** Replaces the MATERIALIZED and ALIAS columns that follow some changed ones by their values. */
  private static Expression recomputed(
      TargetTable table, Expression expression, Set<String> changed) {
    Map<String, DataType> types = table.types();
    return ExpressionRewriter.replaceNames(
        expression,
        name -> {
          String owner = TableDependencies.owner(name.name(), types::containsKey);
          Optional<Expression> value =
              table.columns().stream()
                  .filter(column -> column.name().equals(owner))
                  .filter(
                      column ->
                          column.defaultKind() == DefaultKind.MATERIALIZED
                              || column.defaultKind() == DefaultKind.ALIAS)
                  .flatMap(column -> column.expression().stream())
                  .map(computed -> recomputed(table, computed, changed))
                  .filter(computed -> firstUsed(computed, changed).isPresent())
                  .findFirst();
          if (!owner.equals(name.name()) && (value.isPresent() || changed.contains(owner))) {
            throw Refusals.unsupported("an UPDATE of a column with a CHECK of its subcolumn");
          }
          return value.<Expression>map(one -> Value.cast(one, types.get(owner))).orElse(name);
        });
  }

  private static Optional<String> firstUsed(Expression expression, Set<String> columns) {
    return ExpressionRewriter.freeNames(expression).stream()
        .map(Identifier::name)
        .filter(columns::contains)
        .findFirst();
  }

  /**
   * ClickHouse checks a constraint only for inserts, so a new value checks it as it is computed.
   */
  private Value checked(
      CreateTable.Constraint constraint, Expression check, Map<String, Value> values, Value value) {
    Expression holds =
        ExpressionRewriter.replaceNames(
            check, name -> values.containsKey(name.name()) ? values.get(name.name()).sql() : name);
    if (Effects.variesByEvaluation(holds)) {
      throw Refusals.unsupported("a random value for a column with a CHECK");
    }
    Value passed =
        Calls.check(
            late(Value.of(AddedChecks.violated(holds), PlainType.UINT8)),
            ErrorCode.VIOLATED_CONSTRAINT,
            AddedChecks.reason(constraint));

    return binding.calls.after(passed, value);
  }

  /** A constant must fail only if a row gets it. throwIf keeps it from being computed early. */
  Value late(Value value) {
    return binding.calls.after(binding.calls.call("throwIf", Value.of(0)), value);
  }

  private Value updated(ExpressionBinder expressions, Expression written, ColumnDefinition column) {
    return isDefault(written)
        ? binding.conversions.exact(assigned(binding, expressions, written, column))
        : updated(expressions.bind(written), column);
  }

  /** A value as a column stores it. A NULL fails only if a row gets it. */
  Value updated(Value given, ColumnDefinition column) {
    if (!column.type().canBecomeNullable()) {
      return binding.conversions.exact(
          binding.conversions.stored(given, column.name(), column.type()));
    }
    Value value = binding.conversions.exact(binding.conversions.cast(given, column.type().bare()));
    return binding.conversions.stored(
        value.nullable() ? late(value) : value, column.name(), column.type());
  }

  static boolean isDefault(Expression written) {
    return written instanceof Identifier word && word.name().equalsIgnoreCase("DEFAULT");
  }

  PartitionId partition(PartitionId partition) {
    return partition instanceof PartitionId.Value given
        ? new PartitionId.Value(FromBinder.untyped(binding, new Scope(), given.value()))
        : partition;
  }
}
