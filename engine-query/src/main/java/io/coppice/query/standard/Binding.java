package io.coppice.query.standard;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.query.context.Context;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** What the binders of one statement share. */
final class Binding {
  private static final long MAX_NODES = 2_000_000;

  /** A translation is up to three times as deep as what was written. */
  private static final int MAX_DEPTH = Expression.MAX_DEPTH / 3;

  final Calls calls;
  final Conversions conversions;
  final Comparisons comparisons;
  final ScalarFunctions functions;
  final NullContainers containers;

  /** Absent for the values of a prepared INSERT, which are computed before it runs. */
  private final Optional<Context> context;

  private final Map<Expression, Long> sizes = new IdentityHashMap<>();

  /** How often a subquery has used a column of an outer query. */
  int correlations;

  private int nameCount;
  private int depth;

  Binding(Context context) {
    this(context.surroundings(), Optional.of(context));
  }

  Binding(Surroundings surroundings, Optional<Context> context) {
    this.context = context;
    this.calls = new Calls(surroundings);
    this.conversions = new Conversions(calls);
    this.comparisons = new Comparisons(calls);
    this.functions = new ScalarFunctions(calls);
    this.containers = new NullContainers(calls);
  }

  Context context() {
    return context.orElseThrow(
        () ->
            Refusals.unsupported(
                "a query or a function of the session beside the parameters of VALUES"));
  }

  /** A name that nothing else has. ClickHouse would read {@code t.a} from a column named t. */
  String fresh(String wanted) {
    return wanted.replace('.', '_') + "#" + ++nameCount;
  }

  TableName table(TableName written) {
    List<String> ofSession = new ArrayList<>(context().scope().temporary().names());
    context().inputs().keySet().stream()
        .filter(name -> !ofSession.contains(name))
        .forEach(ofSession::add);
    return Names.table(context().engine(), context().database(), ofSession, written);
  }

  /** Translates one level of an expression, within the limits on depth and size. */
  Value bounded(Supplier<Value> step) {
    if (++depth > MAX_DEPTH) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "with standard_sql, an expression may be nested %d levels deep",
          MAX_DEPTH);
    }
    Value value = step.get();
    depth--;
    if (size(value.sql()) > MAX_NODES) {
      throw new EngineException(
          ErrorCode.TOO_BIG_AST,
          "the translation of an expression is too big, because its checks repeat their operands; compute a part of it in a subquery");
    }
    if (depth == 0) {
      context.ifPresent(statement -> statement.read().cancellation().check());
    }
    return value;
  }

  /** The nodes of an expression and of its subqueries, with each repetition. */
  private long size(Expression expression) {
    if (expression instanceof Literal || expression instanceof Identifier) {
      return 1;
    }
    Long known = sizes.get(expression);
    if (known != null) {
      return known;
    }
    long[] size = {1};
    if (expression instanceof Expression.Subquery subquery) {
      new QueryRewriter() {
        @Override
        public Expression expression(Expression part, NameScope scope) {
          size[0] += size(part);
          return part;
        }
      }.query((Query.Body) subquery.body(), NameScope.of(source -> Optional.empty()));
    }
    expression.children().forEach(child -> size[0] += size(child));
    Heap.taking(256);
    sizes.put(expression, size[0]);
    return size[0];
  }
}
