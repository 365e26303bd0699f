package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.CommonType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.search.Searches;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ArrayExpansions;
import io.coppice.query.clause.JoinedRelation;
import io.coppice.query.clause.RandomColumns;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.SearchedIndex;
import io.coppice.query.shard.Trees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Resolves the joins of one SELECT and makes their plan, from left to right. Used once. */
final class JoinAnalyzer {
  private final Context context;
  private final JoinedRelation scope;
  private final NameResolver names;
  private final Tables tables;
  private final ShardJoins forShards;
  private PlanNode plan;
  private final RandomColumns random = new RandomColumns();

  /** Opens the right sides. */
  interface Tables {
    Relation relation(Select.Source source) throws IOException;

    /** A subquery that may use the tables before it. */
    Correlations.Lateral lateral(Select.Source source) throws IOException;

    /** The rows of a relation, after the FINAL and SAMPLE of its join. */
    PlanNode rows(Relation relation, Join.Table join);

    /** A source that can be read anywhere: what it uses of WITH stands before it. */
    Select.Source selfContained(Select.Source source);
  }

  /**
   * @param scope which has the first table
   * @param names over {@code scope}
   * @param first the rows of the first table
   */
  JoinAnalyzer(
      Context context, JoinedRelation scope, NameResolver names, Tables tables, PlanNode first) {
    this.context = context;
    this.scope = scope;
    this.names = names;
    this.tables = tables;
    this.plan = PlanNode.Compute.of(first);
    this.forShards = new ShardJoins(scope.types().keySet(), tables::selfContained);
  }

  /** The rows of all the joins. */
  PlanNode analyze(Select select) throws IOException {
    Set<String> aliases = new HashSet<>();
    for (Select.Source source : select.sources()) {
      if (source.alias().isPresent() && !aliases.add(source.alias().get())) {
        throw EngineException.of(
            ErrorCode.MULTIPLE_EXPRESSIONS_FOR_ALIAS,
            "two tables have the alias %s; give one of them another alias",
            source.alias().get());
      }
    }
    boolean behindComma = false;
    for (Join join : select.joins()) {
      if (join instanceof Join.Table table) {
        behindComma |= table.kind() == Join.Kind.COMMA;
        if (behindComma && table.natural()) {
          // The standard leaves out the tables before the comma, and USING does not.
          throw new EngineException(
              ErrorCode.NOT_IMPLEMENTED,
              "NATURAL JOIN after a comma needs standard_sql; write JOIN … USING instead");
        }
        table(table);
      } else {
        arrays((Join.Arrays) join);
      }
    }
    return plan;
  }

  /** The random values that ARRAY JOIN has drawn. */
  RandomColumns random() {
    return random;
  }

  /** The joins as shards run them, where the first table is on shards. */
  ShardJoins forShards() {
    return forShards;
  }

  private void table(Join.Table written) throws IOException {
    Correlations.Lateral side =
        written.source().lateral()
            ? tables.lateral(written.source())
            : new Correlations.Lateral(tables.relation(written.source()), Optional.empty());
    Relation relation = side.rows();
    Join.Table join = written.natural() ? natural(written, relation) : written;
    boolean cross = join.kind() == Join.Kind.CROSS || join.kind() == Join.Kind.COMMA;
    Join.Kind kind = cross ? Join.Kind.INNER : join.kind();
    Join.Strictness strictness = cross ? Join.Strictness.ALL : strictness(join);
    if (strictness == Join.Strictness.ANY
        && kind != Join.Kind.LEFT
        && QueryKeys.ANY_JOIN_DISTINCT_RIGHT_TABLE_KEYS.in(context.settings())) {
      if (kind != Join.Kind.INNER) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "ANY %s JOIN is not supported with %s = 1; set it to 0",
            kind,
            QueryKeys.ANY_JOIN_DISTINCT_RIGHT_TABLE_KEYS);
      }
      kind = Join.Kind.LEFT;
      strictness = Join.Strictness.SEMI;
    }
    if (side.call().isPresent() && (kind == Join.Kind.RIGHT || kind == Join.Kind.FULL)) {
      throw EngineException.of(
          ErrorCode.INVALID_JOIN_ON_EXPRESSION,
          "the LATERAL subquery of a %s JOIN uses the left side, which this kind of join does not allow; write an INNER or LEFT JOIN",
          kind);
    }
    Map<String, String> leftKeys = new LinkedHashMap<>();
    for (String name : join.using()) {
      leftKeys.put(name, scope.leftmost(name).orElseThrow(() -> lacking(name, "left")));
    }
    Map<String, String> columns = scope.add(relation);
    forShards.table(columns);
    PlanNode right =
        new PlanNode.Compute(
            tables.rows(relation, join),
            columns.values().stream().map(this::column).toList(),
            columns.keySet().stream().<Expression>map(Identifier::of).toList());
    Searches searches = searches(plan, right);
    Optional<Expression> on = join.on().map(this::condition).map(searches::bound);
    forShards.join(join, on);
    List<Expression> conditions =
        new ArrayList<>(on.map(all -> Expressions.operands("and", all)).orElse(List.of()));
    side.call().ifPresent(conditions::add);
    Map<String, String> merged = new LinkedHashMap<>();
    Map<String, String> filled = new HashMap<>();
    for (Map.Entry<String, String> key : leftKeys.entrySet()) {
      String name = key.getKey();
      if (!columns.containsKey(name)) {
        throw lacking(name, "right");
      }
      DataType type = common(name, key.getValue(), columns.get(name));
      plan = converted(plan, key.getValue(), type);
      right = converted(right, columns.get(name), type);
      String leftKey = scope.leftmost(name).orElseThrow();
      boolean closest = strictness == Join.Strictness.ASOF && merged.size() == leftKeys.size() - 1;
      conditions.add(
          FunctionCall.of(
              closest ? "greaterOrEquals" : "equals",
              Identifier.of(leftKey),
              Identifier.of(columns.get(name))));
      merged.put(name, kind == Join.Kind.RIGHT ? columns.get(name) : leftKey);
      if (kind == Join.Kind.FULL) {
        merged.put(name, scope.newColumn(name, type));
        plan = extended(plan, merged.get(name), Identifier.of(leftKey));
        filled.put(merged.get(name), columns.get(name));
        forShards.merged(merged.get(name), name);
      }
    }
    scope.merge(merged, kind == Join.Kind.RIGHT);
    if (kind == Join.Kind.RIGHT || kind == Join.Kind.FULL) {
      plan = random.beforeOuterJoin(context, plan);
    }
    List<OutputColumn> given =
        new ArrayList<>(side(plan, kind == Join.Kind.RIGHT || kind == Join.Kind.FULL));
    given.addAll(side(right, kind == Join.Kind.LEFT || kind == Join.Kind.FULL));
    scope.retype(given);
    plan = new PlanNode.Join(plan, right, kind, strictness, conditions, filled, given);
  }

  /**
   * A NATURAL join with the names that {@code *} shows on both sides. Without any, all rows pair.
   */
  private Join.Table natural(Join.Table join, Relation right) {
    List<String> own = right.visible().stream().map(OutputColumn::name).toList();
    List<String> common =
        scope.expand(Optional.empty(), Set.of()).stream()
            .map(Map.Entry::getKey)
            .filter(own::contains)
            .toList();
    if (Set.copyOf(common).size() < common.size()) {
      throw EngineException.of(
          ErrorCode.AMBIGUOUS_IDENTIFIER,
          "NATURAL JOIN: the left side has one of the columns %s twice; write JOIN … ON instead",
          String.join(", ", new LinkedHashSet<>(common)));
    }
    return new Join.Table(
        join.kind(),
        Optional.of(Join.Strictness.ALL),
        join.global(),
        join.source(),
        join.finalRead(),
        join.sample(),
        common.isEmpty() ? Optional.of(Literal.IntegerLiteral.of(1)) : Optional.empty(),
        common);
  }

  /** Binds the searches of ON here, because shards may get a side as rows without an index. */
  private Searches searches(PlanNode left, PlanNode right) {
    return context.searches(subject -> SearchedIndex.of(left, right, subject));
  }

  private Join.Strictness strictness(Join.Table join) {
    String usual = QueryKeys.JOIN_DEFAULT_STRICTNESS.in(context.settings());
    if (join.strictness().isEmpty() && usual.isEmpty()) {
      throw new EngineException(
          ErrorCode.EXPECTED_ALL_OR_ANY,
          "JOIN needs ALL or ANY, because join_default_strictness is empty");
    }
    Join.Strictness strictness =
        join.strictness().orElse(usual.equals("ANY") ? Join.Strictness.ANY : Join.Strictness.ALL);
    if (join.kind() == Join.Kind.FULL && strictness != Join.Strictness.ALL
        || join.kind() == Join.Kind.RIGHT && strictness == Join.Strictness.ASOF) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s %s JOIN is not supported; docs/sql/joins.md lists the supported joins",
          strictness,
          join.kind());
    }
    return strictness;
  }

  private Expression condition(Expression written) {
    Expression resolved = names.resolve(written);
    AggregatePlan.refuseAggregates(resolved, "JOIN ON");
    if (ArrayExpansions.in(resolved)) {
      throw new EngineException(
          ErrorCode.INVALID_JOIN_ON_EXPRESSION,
          "arrayJoin cannot be used in JOIN ON; use it in a subquery, or use ARRAY JOIN");
    }
    Conditions.compile(context, typed(resolved), scope.types());
    return resolved;
  }

  /** The subqueries of a query across shards have not been run. */
  private static Expression typed(Expression resolved) {
    return Trees.withEmptySets(resolved);
  }

  private static EngineException lacking(String name, String side) {
    return EngineException.of(
        ErrorCode.UNKNOWN_IDENTIFIER, "USING: the %s side has no column %s", side, name);
  }

  private OutputColumn column(String name) {
    return new OutputColumn(name, scope.types().get(name));
  }

  private DataType common(String name, String left, String right) {
    DataType a = scope.types().get(left);
    DataType b = scope.types().get(right);
    boolean low = a.isLowCardinality() && b.isLowCardinality();
    // The type that if() gives a Date32 and a DateTime lacks the zone in which they are compared.
    boolean zoned =
        Stream.of(a, b).anyMatch(type -> type.contains(PlainType.DATE32::equals))
            && Stream.of(a, b).anyMatch(type -> type.contains(DataType::isDateTime))
            && !a.equals(b);
    return (zoned
            ? CommonType.find(a, b).map(CommonType::type)
            : JoinCondition.common(a, b, context::compiler))
        .map(type -> low && !zoned && !a.equals(b) ? new DataType.LowCardinalityType(type) : type)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NO_COMMON_TYPE,
                    "USING: column %s has the types %s and %s on the two sides, which have no common"
                        + " type; write ON with a CAST",
                    name,
                    a.text(),
                    b.text()));
  }

  /** A side on which the names of a column mean its values in another type. */
  private PlanNode converted(PlanNode side, String column, DataType type) {
    if (scope.types().get(column).equals(type)) {
      return side;
    }
    String other = scope.newColumn(column, type);
    scope.replace(column, other);
    forShards.same(other, column);
    return extended(
        side,
        other,
        type.contains(DataType::isInstant)
            ? ExpressionCompiler.stored(
                Identifier.of(column), type) // which refuses what CAST would wrap round
            : FunctionCall.of(
                "CAST", Identifier.of(column), new Literal.StringLiteral(type.text())));
  }

  private PlanNode extended(PlanNode input, String name, Expression expression) {
    PlanNode.Compute all = PlanNode.Compute.of(input);
    return new PlanNode.Compute(
        input,
        Stream.concat(all.columns().stream(), Stream.of(column(name))).toList(),
        Stream.concat(all.expressions().stream(), Stream.of(expression)).toList());
  }

  /** The columns of a side after the join. */
  private List<OutputColumn> side(PlanNode input, boolean mayBeAbsent) {
    return mayBeAbsent && QueryKeys.JOIN_USE_NULLS.in(context.settings())
        ? input.columns().stream()
            .map(one -> new OutputColumn(one.name(), JoinCondition.nullable(one.type())))
            .toList()
        : input.columns();
  }

  /**
   * An array of ARRAY JOIN.
   *
   * @param name of its elements; absent if they take the place of the array's column
   * @param naming gives the plan's column of its elements their other names
   */
  private record Array(Expression expression, Optional<String> name, Consumer<String> naming) {}

  private void arrays(Join.Arrays join) {
    ArrayExpansions nested = new ArrayExpansions(context, plan);
    List<Array> arrays = join.arrays().stream().flatMap(item -> arrays(item).stream()).toList();
    List<Expression> written = arrays.stream().map(Array::expression).toList();
    Set<Expression> calls = RandomColumns.calls(written);
    calls.removeIf(call -> !typed(call).equals(call));
    nested.then(input -> random.add(context, input, calls, written));
    List<Expression> expressions =
        arrays.stream().map(array -> nested.lift(random.known(array.expression()))).toList();
    plan = nested.plan();
    scope.retype(plan.columns());
    List<OutputColumn> made = new ArrayList<>();
    for (int i = 0; i < arrays.size(); i++) {
      Array array = arrays.get(i);
      AggregatePlan.refuseAggregates(array.expression(), "ARRAY JOIN");
      DataType type =
          ArrayExpansions.element(
              context.compiler(scope.types()).compile(typed(expressions.get(i))),
              ErrorCode.TYPE_MISMATCH);
      String name = array.name().orElseGet(() -> ColumnNames.of(array.expression()));
      String column =
          array.name().isPresent() ? scope.newAliased(name, type) : scope.newColumn(name, type);
      made.add(column(column));
      if (array.name().isPresent()) {
        scope.element(name, column);
      } else {
        scope.replace(name, column);
      }
      array.naming().accept(column);
    }
    forShards.arrays(join.left(), arrays.stream().map(Array::expression).toList(), made);
    plan = new PlanNode.ArrayJoin(plan, plan.columns(), made, expressions, join.left());
  }

  /** The arrays that an item stands for: several if it is a Nested column. */
  private List<Array> arrays(Expression item) {
    Optional<String> alias =
        item instanceof Expression.Aliased named ? Optional.of(named.alias()) : Optional.empty();
    Optional<Identifier> identifier =
        item.bare() instanceof Identifier name ? Optional.of(name) : Optional.empty();
    // An alias that hides a column hides a Nested column of that name too.
    Optional<JoinedRelation.Nested> nested =
        identifier
            .filter(name -> !names.isAlias(name.name()) || scope.resolve(name).isEmpty())
            .flatMap(scope::nested);
    if (nested.isPresent()) {
      return arrays(nested.get(), alias);
    }
    Expression resolved = names.resolveItem(item);
    boolean column =
        resolved instanceof Identifier name
            && name.parts().size() == 1
            && item.bare() instanceof Identifier written
            && scope
                .resolve(written)
                .map(name::equals)
                .orElse(scope.types().containsKey(name.name()));
    Optional<Identifier> subcolumn =
        identifier
            .filter(name -> alias.isEmpty() && !names.isAlias(name.parts().get(0)))
            .flatMap(scope::resolve)
            .filter(name -> name.parts().size() > 1);
    return List.of(
        new Array(
            resolved,
            column ? alias : Optional.of(ColumnNames.of(item)),
            made -> subcolumn.ifPresent(old -> scope.replace(old, made))));
  }

  private List<Array> arrays(JoinedRelation.Nested nested, Optional<String> alias) {
    Map<String, String> members = new LinkedHashMap<>();
    List<Array> arrays = new ArrayList<>();
    nested
        .arrays()
        .forEach(
            (name, column) ->
                arrays.add(
                    new Array(
                        Identifier.of(column),
                        alias.map(one -> one + "." + name),
                        made -> {
                          members.put(name, made);
                          scope.element(nested, alias, members);
                        })));
    return arrays;
  }
}
