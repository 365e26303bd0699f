package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.UniqueKey;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.Upsert;
import io.coppice.language.statement.Upsert.Form;
import io.coppice.language.statement.Upsert.Match;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.plan.Expressions;
import io.coppice.query.system.SystemTables;
import io.coppice.query.upsert.BatchedUpserts;
import io.coppice.query.upsert.ParameterRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Binds the join of an upsert's table with its source. The table is the left side, so the source is
 * held in memory, and its keys choose the granules that are read. Used for one statement.
 */
final class UpsertJoin {
  private static final String EXCLUDED = "excluded";

  /** A column that is NULL just where the source has no row. */
  private static final String PRESENT = "? present";

  final ExpressionBinder expressions;

  /** Has all clauses but the items. */
  final Select select;

  private final Binding binding;
  private final Upsert upsert;
  private final TargetTable table;
  private final Optional<ParameterRows> batch;
  private final Scope around = new Scope();
  private final Scope scope = around.inner();
  private final FromBinder tables;
  private final List<Scope.Source> sides;
  private final List<Field> unqualified;

  /** The conditions that all matched rows fulfil. */
  private final List<Expression> conditions = new ArrayList<>();

  /** The source's columns as its own query computes them, if it was bound here. */
  private List<Field> computed = List.of();

  /** How many of the source's first columns an INSERT has listed. */
  private int listedCount = Integer.MAX_VALUE;

  UpsertJoin(Binding binding, Upsert upsert, TargetTable table) {
    this.binding = binding;
    this.upsert = upsert;
    this.table = table;
    this.batch = ParameterRows.of(binding.context());
    this.expressions = new ExpressionBinder(binding, scope);
    this.tables = new FromBinder(binding, around, scope, expressions);
    Select.Source target = tables.source(new Select.Source.Table(table.name(), upsert.alias()));
    List<Join> joins = joins();
    Optional<Expression> where = Optional.empty();
    if (upsert.form() == Form.UPDATE || upsert.form() == Form.DELETE) {
      where = upsert.on().map(written -> expressions.condition(written).sql());
    }
    where
        .or(((Join.Table) joins.get(0))::on)
        .ifPresent(all -> conditions.addAll(Expressions.operands("and", all)));
    this.select = BoundQuery.joined(Select.of(List.of(), target), joins, where, Optional.empty());
    this.sides = List.copyOf(scope.sources);
    this.unqualified = List.copyOf(scope.fields);
  }

  private boolean has(Match match) {
    return upsert.cases().stream()
        .anyMatch(one -> one.match() == match && one.action() != Upsert.Action.DO_NOTHING);
  }

  private List<Join> joins() {
    if (upsert.form() == Form.INSERT) {
      return List.of(withProposedRows());
    }
    Select from = (Select) upsert.source();
    if (upsert.form() == Form.MERGE) {
      return List.of(batch.isPresent() ? withRowsOfBatch(from) : withMergeSource(from));
    }
    // A comma binds less tightly than JOIN, which matters if the join keeps its right side.
    boolean grouped =
        from.joins().stream()
            .anyMatch(
                one ->
                    one instanceof Join.Table join
                        && (join.kind() == Join.Kind.RIGHT || join.kind() == Join.Kind.FULL));
    List<Join> joins = new ArrayList<>();
    joins.add(side(Join.Kind.COMMA, grouped ? group(from) : from, Optional.empty(), List.of()));
    (grouped ? List.<Join>of() : from.joins()).forEach(join -> joins.add(tables.join(join)));
    return joins;
  }

  private Join.Table withMergeSource(Select written) {
    Select from = written;
    if (has(Match.NOT_MATCHED_BY_SOURCE)) {
      Select present =
          Select.of(
              List.of(new Expression.Aliased(Literal.IntegerLiteral.of(1), PRESENT)),
              new Select.Source.Table(
                  TableName.of(SystemTables.DATABASE, "one"), Optional.empty()));
      List<Join> joins = new ArrayList<>(from.joins());
      joins.add(
          new Join.Table(
              Join.Kind.CROSS,
              Optional.empty(),
              false,
              new Select.Source.Subquery(present, Optional.empty()),
              false,
              Optional.empty(),
              Optional.empty(),
              List.of()));
      from = BoundQuery.joined(from, joins, Optional.empty(), Optional.empty());
    }
    return side(kind(), from.joins().isEmpty() ? from : group(from), upsert.on(), upsert.keys());
  }

  private Join.Kind kind() {
    if (has(Match.NOT_MATCHED)) {
      return has(Match.NOT_MATCHED_BY_SOURCE) ? Join.Kind.FULL : Join.Kind.RIGHT;
    }
    return has(Match.NOT_MATCHED_BY_SOURCE) ? Join.Kind.LEFT : Join.Kind.INNER;
  }

  /** A SELECT whose only table is some joins in brackets. */
  private static Select group(Select from) {
    Select joins = from.withItems(List.of(), List.of(FunctionCall.of(StandardNodes.JOINS)));
    return Select.of(List.of(), new Select.Source.Subquery(joins, Optional.empty()));
  }

  /** Joins the first table of a SELECT. */
  private Join.Table side(
      Join.Kind kind, Select from, Optional<Expression> on, List<String> using) {
    return (Join.Table)
        tables.join(
            new Join.Table(
                kind,
                Optional.empty(),
                false,
                from.from().orElseThrow(),
                from.finalRead(),
                from.sample(),
                on,
                using));
  }

  /** Joins a query that is bound already. It passes for one of WITH meanwhile. */
  private Join.Table side(
      BoundQuery rows, String alias, Optional<Expression> on, List<String> using) {
    computed = rows.fields();
    String name = binding.fresh("source");
    around.queries.add(new Scope.NamedQuery(name, name, rows.fields()));
    Select from =
        Select.of(List.of(), new Select.Source.Table(TableName.of(name), Optional.of(alias)));
    Join.Table join = side(kind(), from, on, using);
    return join.withSource(new Select.Source.Subquery(rows.body(binding), join.source().alias()));
  }

  // The source of an INSERT

  private Join.Table withProposedRows() {
    List<String> key = keyColumns();
    List<String> written = upsert.keys().stream().map(name -> table.column(name).name()).toList();
    if (!written.isEmpty() && !Set.copyOf(written).equals(Set.copyOf(key))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "ON CONFLICT names %s, but the unique key of table %s is %s; name that key, or"
              + " use MERGE INTO",
          written,
          table.name().text(),
          key);
    }
    List<ColumnDefinition> listed = table.listed(upsert.cases().get(1).columns());
    listedCount = listed.size();
    BoundQuery rows = withDefaults(proposed(listed, key), key);
    boolean single =
        batch.isPresent()
            || ValuesBinder.rowsOf(upsert.source())
                .filter(call -> call.arguments().size() == 1)
                .isPresent();
    if (!single) {
      BoundQuery all = rows.wrapped(binding); // a default that varies is computed once
      rows = all.firstRowOfEach(key.stream().map(name -> field(all.fields(), name)).toList());
    }
    String own = upsert.alias().orElse(table.name().table());
    Expression on =
        key.stream()
            .<Expression>map(
                name ->
                    FunctionCall.operator(
                        "equals",
                        new Identifier(List.of(own, name)),
                        new Identifier(List.of(EXCLUDED, name))))
            .reduce((a, b) -> FunctionCall.operator("and", a, b))
            .orElseThrow();
    return side(rows, EXCLUDED, Optional.of(on), List.of());
  }

  /** The rows in the types of their columns. NOT NULL holds only for those that are stored. */
  private BoundQuery proposed(List<ColumnDefinition> listed, List<String> key) {
    List<ColumnDefinition> lenient =
        listed.stream()
            .map(
                one ->
                    new ColumnDefinition(
                        one.name(),
                        Types.nullable(one.type(), !key.contains(one.name())),
                        one.codec(),
                        one.defaultKind(),
                        one.expression()))
            .toList();
    List<String> names = listed.stream().map(ColumnDefinition::name).toList();
    if (batch.isEmpty()) {
      return ValuesBinder.rowsOf(upsert.source())
          .map(call -> new ValuesBinder(binding, new Scope()).bind(call, listed, lenient))
          .orElseGet(() -> new RowChanges(binding).stored(upsert.source(), lenient))
          .renamed(names);
    }
    List<Expression> cells = cells(upsert.source());
    Refusals.requireCount("a row of VALUES", cells.size(), listed.size());
    return rowsOfBatch(cells)
        .converted(
            binding,
            (i, value) ->
                i < lenient.size()
                    ? binding.conversions.stored(value, names.get(i), lenient.get(i).type())
                    : value)
        .renamed(names);
  }

  /** Adds the columns that the INSERT does not list, if the key or an expression needs them. */
  private BoundQuery withDefaults(BoundQuery rows, List<String> key) {
    List<ColumnDefinition> omitted =
        table.columns().stream()
            .filter(
                column -> rows.fields().stream().noneMatch(one -> one.name().equals(column.name())))
            .filter(column -> key.contains(column.name()) || mayBeRead(column.name()))
            .filter(column -> !(column.type().isArray() && column.needsValue()))
            .toList();
    if (omitted.isEmpty()) {
      return rows;
    }
    BoundQuery given = rows.wrapped(binding);
    List<Field> fields = new ArrayList<>(given.fields());
    for (ColumnDefinition column : omitted) {
      if (key.contains(column.name()) && column.needsValue()) {
        throw Refusals.notNull(column.name());
      }
      fields.add(new Field(column.name(), valueOf(column, given.fields())));
    }
    return new BoundQuery(given.select(), fields, true);
  }

  private boolean mayBeRead(String column) {
    Upsert.When conflict = upsert.cases().get(0);
    return Stream.concat(conflict.condition().stream(), conflict.values().stream())
        .anyMatch(
            written ->
                ExpressionRewriter.any(
                    written,
                    part ->
                        part instanceof Expression.Subquery
                            || (part instanceof Identifier name
                                && name.parts().get(0).equalsIgnoreCase(EXCLUDED)
                                && name.parts().stream().anyMatch(column::equalsIgnoreCase))));
  }

  /** What an insert would store in a column, given the values of the listed ones. */
  private Value valueOf(ColumnDefinition column, List<Field> given) {
    Optional<Field> listed =
        given.stream().filter(one -> one.name().equals(column.name())).findFirst();
    if (listed.isPresent()) {
      return listed.get().value();
    }
    DataType type = Types.nullable(column.type(), !keyColumns().contains(column.name()));
    Expression value =
        column
            .expression()
            .map(
                stored ->
                    ExpressionRewriter.replaceNames(
                        stored,
                        name ->
                            table.types().containsKey(name.name())
                                ? valueOf(table.column(name.name()), given).sql()
                                : name))
            .orElse(
                FunctionCall.of("defaultValueOfTypeName", new Literal.StringLiteral(type.text())));
    return Value.of(Value.cast(value, type), type);
  }

  // The source of a batch

  private Join.Table withRowsOfBatch(Select from) {
    if (!(from.from().orElseThrow() instanceof Select.Source.Subquery row)
        || !from.joins().isEmpty()
        || has(Match.NOT_MATCHED_BY_SOURCE)) {
      throw Refusals.unsupported("a batch of this MERGE");
    }
    List<Expression> cells = cells(row.body());
    if (row.columns().size() > cells.size()) {
      Refusals.requireCount("a query", cells.size(), row.columns().size());
    }
    return side(
        rowsOfBatch(cells).renamed(row.columns()),
        row.alias().orElse("? source"),
        upsert.on(),
        upsert.keys());
  }

  /** The values of a query that is one row and reads no table. */
  private static List<Expression> cells(Query.Body query) {
    return BatchedUpserts.cells(query)
        .orElseThrow(() -> Refusals.unsupported("a batch whose source is a query"));
  }

  /** A row for each set of parameters. The parameters follow its values as hidden columns. */
  private BoundQuery rowsOfBatch(List<Expression> cells) {
    List<Expression> items = new ArrayList<>(cells);
    batch.orElseThrow().columns().forEach(column -> items.add(Identifier.of(column.name())));
    Select.Source sets =
        new Select.Source.Table(TableName.of(ParameterRows.TABLE), Optional.empty());
    BoundQuery rows = new QueryBinder(binding).bind(Select.of(items, sets), new Scope());
    if (!rows.plain()) {
      throw Refusals.unsupported("a batch whose source combines rows");
    }
    List<Field> fields = new ArrayList<>();
    for (Field field : rows.fields()) {
      fields.add(new Field(field.name(), field.value(), fields.size() >= cells.size()));
    }
    return new BoundQuery(rows.select(), fields, true);
  }

  /** Whether an expression over the source has the same value in each statement. */
  boolean isFixed(Expression ofSource) {
    List<Field> references = sides.get(1).fields();
    List<Identifier> used = ExpressionRewriter.freeNames(ofSource);
    return Effects.isDeterministic(ofSource)
        && IntStream.range(0, computed.size())
            .filter(i -> used.contains(references.get(i).value().sql()))
            .allMatch(i -> Effects.isDeterministic(computed.get(i).value().sql()));
  }

  /** Some expressions for each row of a source that is one table. */
  Select ofSource(List<Expression> items) {
    return Select.of(items, ((Join.Table) select.joins().get(0)).source());
  }

  // The columns

  /** The first elements of the primary key that are columns with exact values. */
  List<String> keyColumns() {
    return binding.context().table(table.name()).definition().primaryKey().stream()
        .map(element -> element.bare() instanceof Identifier name ? name.name() : "")
        .takeWhile(
            name ->
                Optional.ofNullable(table.types().get(name)).filter(UniqueKey::takes).isPresent())
        .toList();
  }

  private static Value field(List<Field> fields, String name) {
    return fields.stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow().value();
  }

  /** A column of the table, also a virtual one, for a row that is there. */
  Value ofTable(String column) {
    return binding.containers.filled(field(sides.get(0).fields(), column));
  }

  /** A column of the source, also a hidden one, for a row that is there. */
  Value ofSource(String column) {
    return binding.containers.filled(field(sourceFields().toList(), column));
  }

  /** The columns that the source has given. */
  List<Field> sourceRow() {
    return filled(
        sourceFields()
            .filter(field -> !field.hidden() && !field.name().equals(PRESENT))
            .limit(listedCount)
            .toList());
  }

  private Stream<Field> sourceFields() {
    return sides.stream().skip(1).flatMap(side -> side.fields().stream());
  }

  /** The expression over the source alone that the join makes equal to a column of the table. */
  Optional<Expression> partnerOf(String column) {
    Identifier own = (Identifier) ofTable(column).sql();
    return conditions.stream()
        .filter(one -> one instanceof FunctionCall call && call.name().equals("equals"))
        .map(Expression::children)
        .filter(operands -> operands.contains(own))
        .map(operands -> operands.get(1 - operands.indexOf(own)))
        .filter(
            other ->
                Effects.isRepeatable(other)
                    && !ExpressionRewriter.any(other, Expression.Subquery.class::isInstance)
                    && ExpressionRewriter.freeNames(other).stream()
                        .noneMatch(name -> name.parts().get(0).equals(own.parts().get(0))))
        .findFirst();
  }

  /** The tests that tell the rows of one kind from the others that the join gives. */
  List<Value> tests(Match match) {
    List<Value> tests = new ArrayList<>();
    if (has(Match.NOT_MATCHED)) {
      String marker = keyColumns().stream().findFirst().orElse(UpsertBinder.OFFSET);
      tests.add(isNull(ofTable(marker), match == Match.NOT_MATCHED));
    } else if (match == Match.NOT_MATCHED) {
      tests.add(Value.of(0));
    }
    if (has(Match.NOT_MATCHED_BY_SOURCE)) {
      tests.add(isNull(ofSource(PRESENT), match == Match.NOT_MATCHED_BY_SOURCE));
    } else if (match == Match.NOT_MATCHED_BY_SOURCE) {
      tests.add(Value.of(0));
    }
    return tests;
  }

  private Value isNull(Value value, boolean expected) {
    return binding.calls.test(expected ? "isNull" : "isNotNull", value);
  }

  /** Lets the next expressions see only the sides that one kind of rows has. */
  void show(Match match) {
    List<Scope.Source> shown =
        switch (match) {
          case MATCHED -> sides;
          case NOT_MATCHED -> sides.subList(1, sides.size());
          case NOT_MATCHED_BY_SOURCE -> sides.subList(0, 1);
        };
    List<Field> plain;
    if (match != Match.MATCHED) {
      plain = shown.stream().flatMap(side -> side.fields().stream()).toList();
    } else if (upsert.form() == Form.INSERT) { // a proposed value needs the word excluded
      plain =
          Stream.concat(sides.get(0).fields().stream(), sourceFields().filter(Field::hidden))
              .toList();
    } else {
      plain = unqualified;
    }
    scope.sources.clear();
    shown.forEach(
        side -> scope.sources.add(new Scope.Source(side.qualifiers(), filled(side.fields()))));
    scope.fields.clear();
    scope.fields.addAll(filled(plain));
  }

  private List<Field> filled(List<Field> fields) {
    return fields.stream().map(one -> one.with(binding.containers.filled(one.value()))).toList();
  }
}
