package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Plans ROLLUP, CUBE and GROUPING SETS as one aggregation. It sees each row once for each set, and
 * groups by all keys and the number of the set. Where it can, the aggregation merges the finest
 * groups instead.
 */
public final class SubtotalsAnalyzer {
  /** Of a CUBE over 12 keys. */
  private static final int MAX_SETS = 4096;

  private final List<Expression> keys;
  private final List<List<Integer>> sets;
  private final PlanNode.GroupingSets node;

  /**
   * @param written the resolved keys of GROUP BY, in their order
   */
  public SubtotalsAnalyzer(
      Context context, PlanNode input, List<Expression> written, Select.Subtotals subtotals) {
    keys = written.stream().distinct().toList();
    sets =
        sets(subtotals, written.size()).stream()
            .map(set -> set.stream().map(place -> keys.indexOf(written.get(place))).toList())
            .toList();
    Map<String, DataType> types = input.types();
    ExpressionCompiler compiler = context.compiler(types);
    boolean nulls = QueryKeys.GROUP_BY_USE_NULLS.in(context.settings());
    Set<String> taken = new HashSet<>(types.keySet());
    List<OutputColumn> made = new ArrayList<>();
    for (Expression key : keys) {
      AggregatePlan.refuseAggregates(key, "GROUP BY");
      DataType type = compiler.compile(key).declaredType();
      if (key instanceof Identifier column) {
        taken.add(column.name()); // an aggregate function must still find a subcolumn by its name
      }
      String name = Expressions.free(AggregatePlan.keyName(key), taken::contains);
      taken.add(name);
      made.add(new OutputColumn(name, nulls ? JoinCondition.nullable(type) : type));
    }
    made.add(
        new OutputColumn(Expressions.free("__grouping_set", taken::contains), PlainType.UINT32));
    node =
        new PlanNode.GroupingSets(
            input, PlanNode.Compute.of(input).columns(), made, keys, sets, subtotals.kind());
  }

  private static List<List<Integer>> sets(Select.Subtotals subtotals, int keyCount) {
    double count =
        switch (subtotals.kind()) {
          case ROLLUP -> keyCount + 1;
          case CUBE -> Math.pow(2, keyCount);
          case GROUPING_SETS -> subtotals.sets().size();
        };
    if (count > MAX_SETS) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_COLUMNS,
          "GROUP BY has more than %d grouping sets; use fewer keys in CUBE, or list only"
              + " the sets that you need",
          MAX_SETS);
    }
    return IntStream.range(0, (int) count)
        .mapToObj(
            set ->
                switch (subtotals.kind()) {
                  case ROLLUP -> IntStream.range(0, keyCount - set).boxed().toList();
                  case CUBE ->
                      IntStream.range(0, keyCount)
                          .filter(key -> (set >> (keyCount - 1 - key) & 1) == 0)
                          .boxed()
                          .toList();
                  case GROUPING_SETS -> subtotals.sets().get(set);
                })
        .toList();
  }

  public PlanNode plan() {
    return node;
  }

  /** The keys of the aggregation. The last is the number of the grouping set. */
  public List<Expression> keys() {
    return node.made().stream().<Expression>map(column -> Identifier.of(column.name())).toList();
  }

  /** Whether a group is of the first set, which for ROLLUP and CUBE has all keys. */
  public Expression inFirstSet() {
    return FunctionCall.of("equals", keys().get(keys.size()), Literal.IntegerLiteral.of(1));
  }

  /** An expression over the {@link #keys}. A constant is the same in all sets. */
  public Expression rewrite(Expression expression) {
    List<Expression> columns = keys();
    return Expressions.replace(
        expression,
        part -> {
          if (part instanceof FunctionCall call && AggregatePlan.aggregates(call)) {
            return Optional.of(part);
          }
          if (isGrouping(part)) {
            List<Expression> masks =
                sets.stream().map(set -> mask((FunctionCall) part, keys, set)).toList();
            return Optional.of(
                FunctionCall.of(
                    "toUInt64",
                    FunctionCall.of(
                        "arrayElement",
                        new FunctionCall("array", List.of(), masks, false),
                        columns.get(keys.size()))));
          }
          return keys.contains(part) && Expressions.any(part, Identifier.class::isInstance)
              ? Optional.of(columns.get(keys.indexOf(part)))
              : Optional.empty();
        });
  }

  /** An expression over a plain GROUP BY, where {@code grouping} is always 0. */
  public static Expression withoutSets(Expression expression, List<Expression> keys) {
    if (!Expressions.any(expression, SubtotalsAnalyzer::isGrouping)) {
      return expression;
    }
    List<Integer> all = IntStream.range(0, keys.size()).boxed().toList();
    return Expressions.replace(
        expression,
        part ->
            isGrouping(part)
                ? Optional.of(FunctionCall.of("toUInt64", mask((FunctionCall) part, keys, all)))
                : Optional.empty());
  }

  private static boolean isGrouping(Expression expression) {
    return expression instanceof FunctionCall call && call.name().equalsIgnoreCase("grouping");
  }

  /** A bit for each argument, the first highest, which is set if the set lacks that key. */
  private static Expression mask(FunctionCall call, List<Expression> keys, List<Integer> set) {
    if (call.arguments().isEmpty() || call.arguments().size() >= Long.SIZE) {
      throw new EngineException(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "grouping takes 1 to 63 keys");
    }
    long mask = 0;
    for (Expression argument : call.arguments()) {
      if (!keys.contains(argument)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "grouping: %s is not a key of GROUP BY; pass only such keys",
            argument.text());
      }
      mask = mask << 1 | (set.contains(keys.indexOf(argument)) ? 0 : 1);
    }
    return Literal.IntegerLiteral.of(mask);
  }
}
