package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.query.analyze.KnownColumns;
import io.coppice.query.analyze.TableFilters;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The FROM of one SELECT. Each table gets an alias of its own, and each join an ON, so that no name
 * depends on ClickHouse's rules.
 */
final class FromBinder {
  private final Binding binding;

  /** What a query in FROM sees: the queries of WITH and the outer queries. */
  private final Scope around;

  private final Scope scope;
  private final ExpressionBinder expressions;

  /** The number of fields before the last comma, which binds less tightly than JOIN. */
  private int beforeComma;

  private int sourcesBeforeComma;

  FromBinder(Binding binding, Scope around, Scope scope, ExpressionBinder expressions) {
    this.binding = binding;
    this.around = around;
    this.scope = scope;
    this.expressions = expressions;
  }

  /** Adds a table to the scope. */
  Select.Source source(Select.Source written) {
    if (written instanceof Select.Source.Subquery subquery) {
      if (subquery.body() instanceof Select joins
          && joins.items().equals(List.of(FunctionCall.of(StandardNodes.JOINS)))) {
        return group(joins);
      }
      return derived(
          new QueryBinder(binding)
              .bind(subquery.body(), written.lateral() ? scope : around)
              .renamed(subquery.columns()),
          written);
    }
    if (written instanceof Select.Source.Function function) {
      FunctionCall call = function.call();
      if (ValuesBinder.isRows(call)) {
        return derived(new ValuesBinder(binding, around).bind(call), written);
      }
      if (Series.isOne(call)) {
        int before = binding.usedScopes.size();
        List<Value> bound = expressions.bindAll(call.arguments());
        List<Scope> uses =
            List.copyOf(binding.usedScopes.subList(before, binding.usedScopes.size()));
        if (!Series.areUnsigned(binding, bound) || scope.outwards().anyMatch(uses::contains)) {
          Optional<String> alias = written.alias().or(() -> Optional.of(call.name()));
          return source(
              new Select.Source.Subquery(
                  Series.query(call, bound), alias, List.of(), uses.contains(scope)));
        }
      }
      if (call.name().equalsIgnoreCase("input")) {
        throw Refusals.unsupported("input()");
      }
      return stored(
          new Select.Source.Function(arguments(binding, call), Optional.empty()),
          call.name(),
          List.of(List.of(written.alias().orElse(call.name()))),
          written.alias());
    }
    TableName name = ((Select.Source.Table) written).name();
    Optional<Scope.NamedQuery> query =
        name.database().isEmpty() ? around.query(name.table()) : Optional.empty();
    if (query.isPresent()) {
      String shown = written.alias().orElse(name.table());
      String alias = binding.fresh(shown);
      add(List.of(List.of(shown)), BoundQuery.references(alias, query.get().fields()));
      return new Select.Source.Table(TableName.of(query.get().translated()), Optional.of(alias));
    }
    TableName table = binding.table(name);
    if (table.database().isEmpty()
        && binding.ask(context -> context.inputs().containsKey(table.table()))
        && binding.context().inputs().get(table.table()).objects().isEmpty()) {
      throw Refusals.unsupported("a Java input table that is read as a stream");
    }
    return stored(
        new Select.Source.Table(table, Optional.empty()),
        table.table(),
        written
            .alias()
            .map(alias -> List.of(List.of(alias)))
            .orElse(Scope.qualifiers(table.in(binding.ask(Context::database)))),
        written.alias());
  }

  /** The call of a table function. Its names are no columns, and stay as they are. */
  static FunctionCall arguments(Binding binding, FunctionCall call) {
    return (FunctionCall)
        ExpressionRewriter.withChildren(call, argument -> untyped(binding, new Scope(), argument));
  }

  /** An expression in ClickHouse's meaning, in which only standard syntax is translated. */
  static Expression untyped(Binding binding, Scope scope, Expression written) {
    if (written instanceof Expression.Subquery subquery) {
      return new Expression.Subquery(
          new QueryBinder(binding).bind((Query.Body) subquery.body(), new Scope()).result(binding),
          subquery.exists());
    } else if (written instanceof FunctionCall call && StandardNodes.isOne(call.name())) {
      return new ExpressionBinder(binding, scope).plain(written);
    } else if (written instanceof Identifier name) {
      return Names.find(scope.fields, Field::name, name.name())
          .map(field -> field.name().equals(name.name()) ? name : field.value().sql())
          .or(() -> StandardNames.number(name))
          .orElse(name);
    }
    return written instanceof Expression.Lambda lambda
        ? new Expression.Lambda(lambda.parameters(), untyped(binding, new Scope(), lambda.body()))
        : ExpressionRewriter.withChildren(written, child -> untyped(binding, scope, child));
  }

  private Select.Source derived(BoundQuery query, Select.Source written) {
    String alias = binding.fresh(written.alias().orElse("_q"));
    add(
        written.alias().stream().map(List::of).toList(),
        BoundQuery.references(alias, query.fields()));
    return new Select.Source.Subquery(
        query.body(binding), Optional.of(alias), List.of(), written.lateral());
  }

  /** Joins in brackets become a subquery, but their tables keep their names. */
  private Select.Source group(Select joins) {
    SelectBinder binder =
        new SelectBinder(
            binding, joins.withItems(List.of(), List.of(Literal.IntegerLiteral.of(1))), around);
    Select select = binder.bind(List.of()).select();
    Scope inner = binder.scope;
    List<Field> columns =
        Stream.concat(
                inner.fields.stream(), inner.sources.stream().flatMap(one -> one.fields().stream()))
            .filter(field -> !field.hidden())
            .distinct()
            .toList();
    String alias = binding.fresh("_joins");
    List<Field> references = BoundQuery.references(alias, columns);
    UnaryOperator<List<Field>> outside =
        fields ->
            fields.stream()
                .filter(field -> !field.hidden())
                .map(field -> references.get(columns.indexOf(field)))
                .toList();
    for (Scope.Source table : inner.sources) {
      Scope.Source seen =
          new Scope.Source(table.qualifiers(), new ArrayList<>(outside.apply(table.fields())));
      scope.sources.add(seen);
      if (joins.joins().stream().anyMatch(FromBinder::isOuter)) {
        expressions.mayLackRow(seen, List.of());
      }
    }
    scope.fields.addAll(outside.apply(inner.fields));
    return new Select.Source.Subquery(
        new BoundQuery(select, columns, true).body(binding), Optional.of(alias));
  }

  private static boolean isOuter(Join join) {
    return join instanceof Join.Table table
        && Set.of(Join.Kind.LEFT, Join.Kind.RIGHT, Join.Kind.FULL).contains(table.kind());
  }

  private Select.Source stored(
      Select.Source source, String name, List<List<String>> qualifiers, Optional<String> written) {
    String alias = binding.fresh(written.orElse(name));
    if (written.isPresent()
        && !binding.ask(
            context ->
                TableFilters.of(context, source.as(written.get()))
                    .equals(TableFilters.of(context, source)))) {
      throw Refusals.unsupported("a filter of additional_table_filters for an alias");
    }
    KnownColumns.Typed columns = binding.columns(source);
    Map<String, DataType> hidden = new LinkedHashMap<>(columns.types());
    List<Field> fields = new ArrayList<>();
    for (OutputColumn column : columns.visible()) {
      hidden.remove(column.name());
      fields.add(
          new Field(
              column.name(),
              Value.of(new Identifier(List.of(alias, column.name())), column.type())));
    }
    hidden.forEach(
        (column, type) ->
            fields.add(
                new Field(column, Value.of(new Identifier(List.of(alias, column)), type), true)));
    add(qualifiers, fields);
    return source.as(alias);
  }

  private void add(List<List<String>> qualifiers, List<Field> fields) {
    scope.sources.add(new Scope.Source(qualifiers, new ArrayList<>(fields)));
    scope.fields.addAll(fields);
  }

  Join join(Join written) {
    if (written instanceof Join.Arrays arrays) {
      return new Join.Arrays(arrays.left(), arrays.arrays().stream().map(this::element).toList());
    }
    Join.Table join = (Join.Table) written;
    int leftCount = scope.fields.size();
    int leftSources = scope.sources.size();
    if (join.kind() == Join.Kind.INNER
        && join.strictness()
            .filter(one -> one == Join.Strictness.SEMI || one == Join.Strictness.ANTI)
            .isPresent()) {
      return filter(join);
    }
    boolean keepsRight = join.kind() == Join.Kind.RIGHT || join.kind() == Join.Kind.FULL;
    if (join.kind() == Join.Kind.COMMA) {
      beforeComma = leftCount;
      sourcesBeforeComma = scope.sources.size();
    }
    Select.Source source = source(join.source());
    List<int[]> pairs = pairs(join, leftCount);
    Optional<Expression> on = join.on().map(condition -> expressions.condition(condition).sql());
    if (join.natural() || !join.using().isEmpty()) {
      on = Optional.of(using(join, pairs));
    }
    List<Expression> keys =
        join.kind() == Join.Kind.FULL ? List.of() : on.stream().flatMap(FromBinder::keys).toList();
    if (keepsRight) {
      makeNullable(
          beforeComma, leftCount, scope.sources.subList(sourcesBeforeComma, leftSources), keys);
    }
    if (join.kind() == Join.Kind.LEFT || join.kind() == Join.Kind.FULL) {
      makeNullable(
          leftCount,
          scope.fields.size(),
          scope.sources.subList(leftSources, scope.sources.size()),
          keys);
    }
    merge(join.kind(), pairs);
    return new Join.Table(
        join.kind(),
        join.strictness(),
        join.global(),
        source,
        join.finalRead(),
        join.sample(),
        on,
        List.of());
  }

  /** A SEMI or ANTI JOIN without a side. As in DuckDB, an asterisk has only its left columns. */
  private Join filter(Join.Table join) {
    List<Field> left = List.copyOf(scope.fields);
    Join bound =
        join(
            new Join.Table(
                Join.Kind.LEFT,
                join.strictness(),
                join.global(),
                join.source(),
                join.finalRead(),
                join.sample(),
                join.on(),
                join.using()));
    List<Field> right =
        scope.fields.subList(left.size(), scope.fields.size()).stream()
            .map(field -> new Field(field.name(), field.value(), true))
            .toList();
    scope.fields.clear();
    scope.fields.addAll(left);
    scope.fields.addAll(right);
    return bound;
  }

  /** The index of the comma behind which a RIGHT or FULL JOIN follows; else -1. */
  static int commaBeforeOuterJoin(List<Join> joins) {
    Set<Integer> found = new HashSet<>();
    int comma = -1;
    for (int i = 0; i < joins.size(); i++) {
      Join.Kind kind = joins.get(i) instanceof Join.Table table ? table.kind() : Join.Kind.INNER;
      comma = kind == Join.Kind.COMMA ? i : comma;
      if (kind == Join.Kind.RIGHT || kind == Join.Kind.FULL) {
        found.add(comma);
      }
    }
    if (found.size() > 1) {
      throw Refusals.unsupported("a RIGHT or FULL JOIN on both sides of a comma");
    }
    return found.stream().findFirst().orElse(-1);
  }

  /** The places among the fields of the two columns that each name of USING means. */
  private List<int[]> pairs(Join.Table join, int leftCount) {
    List<Field> left = scope.fields.subList(beforeComma, leftCount);
    List<Field> right = scope.fields.subList(leftCount, scope.fields.size());
    List<String> names =
        !join.natural()
            ? join.using()
            : left.stream()
                .filter(one -> !one.hidden())
                .map(Field::name)
                .filter(
                    name ->
                        Names.matching(right, Field::name, name).stream()
                            .anyMatch(one -> !one.hidden()))
                .toList();
    return names.stream()
        .map(name -> new int[] {beforeComma + place(left, name), leftCount + place(right, name)})
        .toList();
  }

  private static int place(List<Field> side, String name) {
    return side.indexOf(
        Names.find(side, Field::name, name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_IDENTIFIER,
                        "USING: a side of the join has no column %s",
                        name)));
  }

  private Expression using(Join.Table join, List<int[]> pairs) {
    List<Value> tests = new ArrayList<>();
    for (int[] pair : pairs) {
      boolean closest =
          join.strictness().equals(Optional.of(Join.Strictness.ASOF))
              && tests.size() == pairs.size() - 1;
      tests.add(
          binding.comparisons.compared(
              closest ? "greaterOrEquals" : "equals",
              scope.fields.get(pair[0]).value(),
              scope.fields.get(pair[1]).value()));
    }
    return tests.isEmpty()
        ? new Literal.BoolLiteral(true)
        : binding.comparisons.chain("and", tests).sql();
  }

  /** Expressions that are not NULL where a condition is true. */
  private static Stream<Expression> keys(Expression condition) {
    String name = condition instanceof FunctionCall call ? call.name() : "";
    if (name.equals("and")) {
      return condition.children().stream().flatMap(FromBinder::keys);
    }
    return name.equals("equals") ? condition.children().stream() : Stream.empty();
  }

  /** Whether a side of an outer join has no row. It is an error where its columns do not tell. */
  private Value unmatched(List<Field> side, List<Expression> keys, Value container) {
    List<Value> columns =
        side.stream()
            .filter(field -> !field.hidden())
            .map(Field::value)
            .filter(value -> value.orNull().nullable())
            .toList();
    UnaryOperator<Value> isNull = column -> binding.calls.test("isNull", column.orNull());
    // A key comes first, because the user may lack the right to read another column.
    Optional<Value> neverNull =
        Stream.concat(
                columns.stream()
                    .filter(one -> keys.contains(one.sql()) && !one.type().isSemiStructured()),
                columns.stream().filter(one -> !one.nullable()))
            .findFirst();
    if (neverNull.isPresent()) {
      return isNull.apply(neverNull.get());
    }
    // As texts, because elements that are NULL equal nothing.
    Value filler = Calls.known(container.type(), "defaultValueOfArgumentType", container);
    List<Value> signs = new ArrayList<>(columns.stream().map(isNull).toList());
    signs.add(
        binding.calls.test(
            "equals",
            Calls.known(PlainType.STRING, "toString", container),
            Calls.known(PlainType.STRING, "toString", filler)));
    return Calls.check(
            binding.comparisons.chain("and", signs),
            ErrorCode.ARGUMENT_OUT_OF_BOUND,
            "an array, a map or a tuple of an outer join may be NULL, because its row"
                + " cannot be told from a missing match; add a NOT NULL column of another type to"
                + " that side of the join")
        .as(PlainType.BOOL);
  }

  private void makeNullable(int from, int to, List<Scope.Source> sources, List<Expression> keys) {
    sources.forEach(source -> expressions.mayLackRow(source, keys));
    NullContainers containers = binding.containers;
    List<Field> side = sources.stream().flatMap(source -> source.fields().stream()).toList();
    UnaryOperator<Field> change =
        field -> {
          Value value = field.value().orNull();
          return field.with(
              NullContainers.lacksNull(value) && !containers.has(value)
                  ? containers.nullIf(unmatched(side, keys, value), value)
                  : value);
        };
    scope.fields.subList(from, to).replaceAll(change);
    sources.forEach(source -> source.fields().replaceAll(change));
  }

  /** The columns of USING come once, before the others. */
  private void merge(Join.Kind kind, List<int[]> pairs) {
    List<Field> merged = new ArrayList<>();
    TreeSet<Integer> places = new TreeSet<>();
    for (int[] pair : pairs) {
      Field left = scope.fields.get(pair[0]);
      Value right = scope.fields.get(pair[1]).value();
      merged.add(
          kind == Join.Kind.FULL
              ? left.with(binding.containers.coalesce(List.of(left.value(), right)))
              : kind == Join.Kind.RIGHT ? left.with(right) : left);
      places.addAll(List.of(pair[0], pair[1]));
    }
    places.descendingSet().forEach(place -> scope.fields.remove((int) place));
    scope.fields.addAll(beforeComma, merged);
  }

  /** An array of ARRAY JOIN. Without an alias, its element takes its name. */
  private Expression element(Expression written) {
    Value array = expressions.bind(written);
    if (!array.type().isArray()) {
      throw Refusals.unsupported("ARRAY JOIN of a value that is not an array");
    }
    String alias = binding.fresh("_element");
    Value element = Value.of(Identifier.of(alias), array.type().children().get(0));
    if (written instanceof Aliased named) {
      String prefix = named.alias() + ".";
      boolean hasParts = element.type().isContainer() || SubcolumnCalls.applyTo(element.type());
      if (hasParts
          && scope.fields.stream()
              .anyMatch(field -> field.name().regionMatches(true, 0, prefix, 0, prefix.length()))) {
        throw Refusals.unsupported("ARRAY JOIN with the name of a Nested column as its alias");
      }
      scope.fields.removeIf(field -> field.name().equalsIgnoreCase(named.alias()));
      scope.fields.add(new Field(named.alias(), element, true));
    } else {
      if (written instanceof Identifier
          && Stream.concat(
                  scope.fields.stream(),
                  scope.sources.stream().flatMap(source -> source.fields().stream()))
              .noneMatch(field -> field.value().equals(array))) {
        throw Refusals.unsupported("ARRAY JOIN of " + written.text() + " without an alias");
      }
      UnaryOperator<Field> change =
          field -> field.value().equals(array) ? field.with(element) : field;
      scope.fields.replaceAll(change);
      scope.sources.forEach(source -> source.fields().replaceAll(change));
    }
    return new Aliased(binding.containers.filled(array).sql(), alias);
  }
}
