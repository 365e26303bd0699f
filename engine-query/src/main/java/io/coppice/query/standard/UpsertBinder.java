package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.UpsertTargets;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Upsert;
import io.coppice.language.statement.Upsert.When;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.upsert.ParameterRows;
import io.coppice.query.upsert.UpsertPlan;
import io.coppice.query.upsert.UpsertPlan.Action;
import io.coppice.query.upsert.UpsertPlan.Kind;
import io.coppice.query.upsert.UpsertPlan.Stored;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes the {@link UpsertPlan} of a statement. Used once. */
public final class UpsertBinder {
  static final String OFFSET = "_part_offset";
  private static final String PART = "_part";

  private final Binding binding;
  private final Calls calls;
  private final RowChanges rows;
  private final Upsert upsert;
  private final TargetTable table;
  private final TableDefinition definition;
  private final UpsertJoin join;

  /** The columns of the query. */
  private final List<Field> items = new ArrayList<>();

  private final List<OutputColumn> columns = new ArrayList<>();

  /**
   * A case that does something.
   *
   * @param given the values as they were written, before their conversion
   */
  private record Case(Kind kind, List<String> named, Map<ColumnDefinition, Value> given) {}

  private UpsertBinder(Context context, Upsert upsert) {
    this.binding = new Binding(context);
    this.calls = binding.calls;
    this.rows = new RowChanges(binding);
    this.upsert = upsert;
    this.table = TargetTable.of(context, upsert.table());
    this.definition = context.table(table.name()).definition();
    this.join = new UpsertJoin(binding, upsert, table);
  }

  /** Binds a statement, in its transaction. */
  public static UpsertPlan bind(Context context, Upsert upsert) {
    return new UpsertBinder(context, upsert).bind();
  }

  static void requireTarget(Context context, Upsert upsert) {
    TargetTable table = TargetTable.of(context, upsert.table());
    if (context.isOfSession(upsert.table())) {
      throw Refusals.unsupported(upsert.form().words() + " for a temporary table");
    }
    UpsertTargets.require(
        table.name(), table.create(), upsert.form().words(), upsert.form() == Upsert.Form.INSERT);
  }

  private UpsertPlan bind() {
    if (QueryKeys.FINAL.in(binding.context().settings())
        && definition.kind() != MergingKind.PLAIN) {
      throw Refusals.unsupported(upsert.form().words() + " with the setting final");
    }
    List<Case> cases = new ArrayList<>();
    Value number = number(cases);
    add(number, PlainType.INT32);
    List<Expression> identity =
        cases.stream().allMatch(one -> one.kind() == Kind.INSERT) ? List.of() : identity();
    Stored updated = updated(cases, number);
    List<Action> actions = new ArrayList<>();
    for (Case one : cases) {
      boolean inserts = one.kind() == Kind.INSERT || one.kind() == Kind.MOVE;
      actions.add(
          new Action(
              one.kind(),
              one.named(),
              inserts ? inserted(one, is(number, actions.size() + 1)) : Stored.NONE));
    }
    Optional<UpsertPlan.Batch> batch =
        ParameterRows.of(binding.context()).flatMap(any -> batch(cases));
    Select query = new BoundQuery(join.select, items, true).body(binding);
    if (upsert.cases().stream()
        .anyMatch(one -> one.match() == Upsert.Match.NOT_MATCHED_BY_SOURCE)) {
      query = BoundQuery.filtered(query, query.items(), calls.test("not", is(number, 0)).sql());
    }
    return new UpsertPlan(
        table.name(),
        query,
        columns,
        identity,
        actions,
        updated,
        values -> setting(updated.columns(), values),
        upsert.form() == Upsert.Form.MERGE,
        batch);
  }

  private void add(Value value, DataType type) {
    items.add(new Field("", value));
    columns.add(new OutputColumn(BoundQuery.inner(columns.size()), type));
  }

  private Value is(Value number, int expected) {
    return calls.test("equals", number, Value.of(expected));
  }

  /** Binds the cases, and returns the number of the one that a row takes. */
  private Value number(List<Case> cases) {
    List<Value> choices = new ArrayList<>();
    for (When written : upsert.cases()) {
      join.show(written.match());
      List<Value> tests = new ArrayList<>(join.tests(written.match()));
      written.condition().map(join.expressions::condition).ifPresent(tests::add);
      if (tests.stream().anyMatch(test -> Effects.variesByEvaluation(test.sql()))) {
        throw Refusals.unsupported("a random value in the condition of WHEN or ON CONFLICT");
      }
      boolean acts = written.action() != Upsert.Action.DO_NOTHING;
      if (acts) {
        cases.add(bound(written));
      }
      choices.add(tests.isEmpty() ? Value.of(1) : binding.comparisons.chain("and", tests));
      choices.add(Value.of(acts ? cases.size() : 0));
    }
    if (join.expressions.hasAggregates() || join.expressions.hasWindows()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_AGGREGATION,
          "%s allows an aggregate or window function only inside a subquery; move it into one",
          upsert.form().words());
    }
    choices.add(Value.of(0));
    return calls.call("multiIf", choices);
  }

  private Case bound(When written) {
    if (written.action() == Upsert.Action.DELETE) {
      return new Case(Kind.DELETE, List.of(), Map.of());
    }
    Map<ColumnDefinition, Value> given = given(written);
    List<String> named = given.keySet().stream().map(ColumnDefinition::name).toList();
    return written.action() == Upsert.Action.INSERT
        ? insert(named, given)
        : update(written.match(), named, given);
  }

  private Map<ColumnDefinition, Value> given(When written) {
    Map<ColumnDefinition, Value> values = new LinkedHashMap<>();
    boolean inserts = written.action() == Upsert.Action.INSERT;
    if (written.filling() != Upsert.Filling.LISTED) {
      List<Field> row = join.sourceRow();
      List<ColumnDefinition> targets =
          table.listed(
              written.filling() == Upsert.Filling.BY_NAME
                  ? row.stream().map(Field::name).toList()
                  : written.columns());
      Refusals.requireCount("the source", row.size(), targets.size());
      targets.forEach(column -> values.put(column, row.get(values.size()).value()));
    } else if (!written.values().isEmpty()) {
      List<ColumnDefinition> targets = table.listed(written.columns());
      Refusals.requireCount("a row of VALUES", written.values().size(), targets.size());
      for (int i = 0; i < targets.size(); i++) {
        Expression value = written.values().get(i);
        RowChanges.requireOneDefault(table, value);
        if (!RowChanges.isDefault(value)) {
          values.put(targets.get(i), join.expressions.bind(value));
        } else if (!inserts) {
          values.put(
              targets.get(i),
              RowChanges.assigned(binding, join.expressions, value, targets.get(i)));
        }
      }
    }
    return values;
  }

  /** A column that needs a value gets NULL, so that only a row which is inserted fails. */
  private Case insert(List<String> named, Map<ColumnDefinition, Value> given) {
    TtlBinder.warnOfEarlyExpiry(binding.context(), table);
    for (ColumnDefinition column : given.keySet()) {
      if (column.defaultKind() == DefaultKind.MATERIALIZED
          || column.defaultKind() == DefaultKind.ALIAS) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN,
            "column %s is %s: it is computed and cannot be given; leave it out of the statement",
            column.name(),
            column.defaultKind());
      }
    }
    List<String> key = upsert.form() == Upsert.Form.INSERT ? join.keyColumns() : List.of();
    for (ColumnDefinition column : table.listed(List.of())) {
      if (key.contains(column.name())) {
        given.putIfAbsent(column, join.ofSource(column.name())); // the key that was looked up
      } else if (column.needsValue()) {
        given.putIfAbsent(column, Value.NULL);
      }
    }
    if (given.isEmpty()) { // an insert needs a column
      ColumnDefinition first = table.listed(List.of()).get(0);
      given.put(
          first, RowChanges.assigned(binding, join.expressions, Identifier.of("DEFAULT"), first));
    }
    return new Case(Kind.INSERT, named, given);
  }

  private Case update(Upsert.Match match, List<String> named, Map<ColumnDefinition, Value> given) {
    Set<String> fixed = TableDependencies.of(definition).fixedColumns();
    if (upsert.form() != Upsert.Form.UPDATE || ParameterRows.of(binding.context()).isEmpty()) {
      given
          .entrySet()
          .removeIf(
              set ->
                  fixed.contains(set.getKey().name())
                      && staysTheSame(match, set.getKey().name(), set.getValue()));
    }
    if (given.isEmpty()) {
      return new Case(Kind.KEEP, named, given);
    }
    Set<String> changed =
        given.keySet().stream().map(ColumnDefinition::name).collect(Collectors.toSet());
    boolean moves =
        Stream.concat(
                changed.stream(),
                TableDependencies.of(definition).materializedFrom(changed).stream()
                    .map(ColumnDefinition::name))
            .anyMatch(fixed::contains);
    if (moves && canMove(given.keySet())) {
      for (ColumnDefinition column : table.listed(List.of())) {
        given.putIfAbsent(column, join.ofTable(column.name()));
      }
      return new Case(Kind.MOVE, named, given);
    }
    Literal any = Literal.IntegerLiteral.of(1);
    RowRules.checkUpdate(
        definition,
        new Alter.Update(
            changed.stream().map(name -> new CreateTable.Assignment(name, any)).toList(),
            Optional.empty(),
            any));
    return new Case(Kind.UPDATE, named, given);
  }

  private boolean staysTheSame(Upsert.Match match, String column, Value value) {
    return value.sql().equals(join.ofTable(column).sql())
        || (match == Upsert.Match.MATCHED
            && join.partnerOf(column).equals(Optional.of(value.sql())));
  }

  /**
   * Whether an insert of a row's columns gives the row that an UPDATE would. A batch of UPDATEs
   * must fail as each of them does.
   */
  private boolean canMove(Set<ColumnDefinition> changed) {
    TableDependencies dependencies = TableDependencies.of(definition);
    return definition.kind() == MergingKind.PLAIN
        && (upsert.form() != Upsert.Form.UPDATE || ParameterRows.of(binding.context()).isEmpty())
        && changed.stream().allMatch(column -> column.defaultKind() == DefaultKind.DEFAULT)
        && table.columns().stream()
            .filter(column -> column.defaultKind() == DefaultKind.MATERIALIZED)
            .map(column -> Aliases.expand(definition, column.expression().orElseThrow()))
            .allMatch(
                value ->
                    Effects.isDeterministic(value)
                        && !Effects.looksUp(value)
                        && !TableDependencies.namesUser(value)
                        && dependencies.named(value).stream()
                            .allMatch(name -> table.column(name).stored()));
  }

  /**
   * Adds the columns that tell the table's rows apart, and returns them as a mutation computes
   * them. Without a unique key these are a row's place too. A rewrite changes only the end of a
   * part's name.
   */
  private List<Expression> identity() {
    List<Expression> identity = new ArrayList<>();
    List<String> names = new ArrayList<>(join.keyColumns());
    if (!UniqueKey.holds(table.create())) {
      if (table.types().containsKey(PART) || table.types().containsKey(OFFSET)) {
        throw Refusals.unsupported(
            upsert.form().words() + " for a table with a column _part or _part_offset");
      }
      names.addAll(List.of(PART, OFFSET));
    }
    for (String name : names) {
      Value column = join.ofTable(name);
      UnaryOperator<Value> part =
          value ->
              name.equals(PART)
                  ? calls.call("substringIndex", value, Value.of("_"), Value.of(3))
                  : value;
      add(
          part.apply(column.nullable() ? calls.call("assumeNotNull", column) : column),
          column.type());
      identity.add(part.apply(Value.of(Identifier.of(name), column.type())).sql());
    }
    return identity;
  }

  /** Adds the values of all cases that update. A column that one of them leaves keeps its value. */
  private Stored updated(List<Case> cases, Value number) {
    List<ColumnDefinition> all =
        cases.stream()
            .filter(one -> one.kind() == Kind.UPDATE)
            .flatMap(one -> one.given().keySet().stream())
            .distinct()
            .toList();
    Stored stored = new Stored(all, items.size());
    for (ColumnDefinition column : all) {
      Map<Value, Value> byTest = new LinkedHashMap<>();
      for (int i = 0; i < cases.size(); i++) {
        if (cases.get(i).kind() == Kind.UPDATE) {
          Value given = cases.get(i).given().get(column);
          byTest.put(is(number, i + 1), given == null ? join.ofTable(column.name()) : given);
        }
      }
      addChosen(column, byTest);
    }
    return stored;
  }

  private Stored inserted(Case one, Value test) {
    Stored stored = new Stored(List.copyOf(one.given().keySet()), items.size());
    one.given().forEach((column, value) -> addChosen(column, Map.of(test, value)));
    return stored;
  }

  /** Adds a column whose values are computed, and may fail, only for the rows that pass a test. */
  private void addChosen(ColumnDefinition column, Map<Value, Value> byTest) {
    DataType type = column.type().withoutLowCardinality();
    Value first = byTest.values().iterator().next();
    if (byTest.size() == 1
        && first.sql() instanceof Identifier
        && first.type().equals(type.bare())
        && (type.holdsNull() || !first.nullable())) {
      add(first, column.type());
      return;
    }
    Value filler = Calls.known(type, "defaultValueOfTypeName", Value.of(type.text()));
    List<Expression> choices = new ArrayList<>();
    byTest.forEach(
        (test, given) -> {
          choices.add(test.sql());
          choices.add(Value.cast(stored(given, column, filler).sql(), type));
        });
    choices.add(filler.sql());
    add(Value.of(new FunctionCall("multiIf", List.of(), choices, false), type), column.type());
  }

  private Value stored(Value given, ColumnDefinition column, Value filler) {
    if (column.type().holdsNull() || !given.nullable()) {
      return rows.updated(given, column);
    }
    Value isNull = calls.test("isNull", given);
    Value check =
        Calls.check(
            given.constant() ? rows.late(isNull) : isNull,
            ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
            Refusals.notNull(column.name()).getMessage());
    Value value =
        given.isNull() ? filler : rows.updated(calls.call("assumeNotNull", given), column);
    return Value.of(FunctionCall.of("if", check.sql(), value.sql(), value.sql()), value.actual());
  }

  private List<CreateTable.Assignment> setting(
      List<ColumnDefinition> updated, List<Expression> values) {
    Map<String, Value> all = new LinkedHashMap<>();
    for (ColumnDefinition column : updated) {
      all.put(
          column.name(), Value.of(values.get(all.size()), column.type().withoutLowCardinality()));
    }
    return rows.assignments(table, all);
  }

  /** Empty unless each set of parameters keeps to the rows that have one value of a key. */
  private Optional<UpsertPlan.Batch> batch(List<Case> cases) {
    List<Expression> keys = new ArrayList<>();
    for (String name : join.keyColumns()) {
      ColumnDefinition column = table.column(name);
      join.partnerOf(name)
          .filter(join::isFixed)
          .filter(key -> cases.stream().allMatch(one -> keepsKey(one, column, key)))
          .ifPresent(keys::add);
    }
    if (keys.isEmpty()) {
      return Optional.empty();
    }
    Value number = join.ofSource(ParameterRows.NUMBER);
    keys.add(0, number.sql());
    add(number, PlainType.INT32);
    return Optional.of(new UpsertPlan.Batch(items.size() - 1, join.ofSource(keys)));
  }

  private boolean keepsKey(Case one, ColumnDefinition column, Expression key) {
    Optional<Expression> value = Optional.ofNullable(one.given().get(column)).map(Value::sql);
    return switch (one.kind()) {
      case INSERT -> value.equals(Optional.of(key));
      case MOVE -> value.equals(Optional.of(join.ofTable(column.name()).sql()));
      case UPDATE, DELETE, KEEP -> true;
    };
  }
}
