package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.Query;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ResultTypes;
import io.coppice.query.clause.SkippedRows;
import io.coppice.query.clause.VariantNulls;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.Trees;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides where the {@link CorrectedCalls} and {@link VariantNulls} apply, by {@code
 * coppice_function_rules}. A view that does not name the setting has the former rules, so a new
 * view names it if that matters. Stateless.
 */
final class FunctionRules {
  private static final SettingKey<String> KEY = TypeKeys.COPPICE_FUNCTION_RULES;

  private FunctionRules() {}

  /** A resolved call under the rules of its query. */
  static Expression apply(FunctionCall call, Relation source, Subqueries subqueries) {
    String rules = KEY.in(subqueries.settings());
    if (rules.equals(CorrectedCalls.FORMER)) {
      return call;
    }
    CorrectedCalls calls =
        new CorrectedCalls(
            source.types(),
            (part, types) ->
                ResultTypes.declared(Trees.withEmptySets(part), subqueries.compiler(types)));
    FunctionCall corrected = calls.one(call);
    return allowed(
        call,
        AggregatePlan.aggregates(corrected) ? SkippedRows.unchecked(corrected, calls) : corrected,
        rules);
  }

  /** The same for the call of an aggregate function, also in a lambda or over a window. */
  static FunctionCall ofAggregate(FunctionCall call, Relation source, Subqueries subqueries) {
    String rules = KEY.in(subqueries.settings());
    return rules.equals(CorrectedCalls.FORMER)
        ? call
        : allowed(
            call,
            VariantNulls.skipped(
                call,
                part ->
                    ResultTypes.of(Trees.withEmptySets(part), subqueries.compiler(source.types()))),
            rules);
  }

  private static boolean mayChange(FunctionCall call) {
    return CorrectedCalls.mayChange(call)
        || (!call.arguments().isEmpty() && AggregatePlan.aggregates(call));
  }

  private static FunctionCall allowed(FunctionCall call, FunctionCall corrected, String rules) {
    if (rules.equals(CorrectedCalls.THROW) && !corrected.equals(call)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the result of %s depends on the setting %s, which is 'throw'; set it to"
              + " 'current', or to 'former' for the results of earlier releases",
          call.name(),
          KEY);
    }
    return corrected;
  }

  /** The setting that the query of a new view has to store, if any. */
  static Map<String, Literal> ofNewView(Context author, Query.Body query) {
    if (!has(query, FunctionRules::mayChange)) {
      return Map.of();
    }
    boolean matters =
        !plans(author, query, CorrectedCalls.THROW)
            && (has(query, CorrectedCalls::concernsTime)
                || QueryTables.isParameterized(query)
                || plans(author, query, CorrectedCalls.CURRENT));
    return matters ? setting(CorrectedCalls.CURRENT) : Map.of();
  }

  /** The setting of a stored query that names none, if it may matter. */
  static Map<String, Literal> ofStoredView(Query.Body query) {
    return has(query, FunctionRules::mayChange) ? setting(CorrectedCalls.FORMER) : Map.of();
  }

  /** Whether resolved expressions have the same values in two contexts, as far as settings go. */
  static boolean agreeOtherwise(Context one, Context other) {
    return without(one).equals(without(other));
  }

  private static Map<String, Literal> without(Context context) {
    Map<String, Literal> rest = new HashMap<>(context.settings());
    rest.remove(KEY.name());
    rest.remove(FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.name());
    rest.remove(FormatKeys.COPPICE_INFER_STANDARD_TIMES.name());
    return rest;
  }

  private static Map<String, Literal> setting(String rules) {
    return Map.of(KEY.name(), new Literal.StringLiteral(rules));
  }

  /** The context for a stored expression, whose calls were corrected when it was made, or never. */
  static Context ofStored(Context context) {
    return under(context, CorrectedCalls.FORMER);
  }

  private static Context under(Context context, String rules) {
    Map<String, Literal> settings = new LinkedHashMap<>(context.settings());
    settings.putAll(setting(rules));
    return context.under(settings);
  }

  private static boolean plans(Context author, Query.Body query, String rules) {

    try {
      StoredQueries.plan(under(author, rules).checkingView(), query);
      return true;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false; // also for parameters, and for tables that only other servers have
    }
  }

  private static boolean has(Query.Body query, Predicate<FunctionCall> wanted) {
    boolean[] found = {false};
    new QueryRewriter() {
      @Override
      public Expression expression(Expression expression, NameScope scope) {
        found[0] |= expression instanceof FunctionCall call && wanted.test(call);
        return found[0] ? expression : super.expression(expression, scope);
      }
    }.query(query, NameScope.of(source -> Optional.empty()));
    return found[0];
  }
}
