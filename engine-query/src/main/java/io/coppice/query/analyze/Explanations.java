package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Query;
import io.coppice.query.context.BoundedRows;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.explain.ExplainOptions;
import io.coppice.query.physical.OperatorSteps;
import io.coppice.query.physical.ProfileRows;
import io.coppice.query.physical.SelectExplanation;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.system.Secrets;
import java.io.IOException;
import java.util.List;

/**
 * Runs EXPLAIN of a query, with ClickHouse's texts. It lists the steps from the last to the first,
 * and with {@code indexes = 1} the granules that each index leaves. EXPLAIN ESTIMATE gives the
 * amount to read. EXPLAIN ANALYZE runs the query and measures its operators.
 */
public final class Explanations {
  /** The table function that EXPLAIN in FROM stands for. */
  static final String FUNCTION = "viewExplain";

  private static final List<String> ESTIMATE =
      List.of("database", "table", "parts", "rows", "marks");

  private final Context context;

  public Explanations(Context context) {
    this.context = context;
  }

  /** The rows of {@code viewExplain('EXPLAIN kind', 'options', (query))}. */
  Rows explain(Expression.FunctionCall call, QueryPlanner planner) throws IOException {
    List<Expression> arguments = call.arguments();
    if (arguments.size() != 3
        || !(arguments.get(0) instanceof Literal.StringLiteral kind)
        || !(arguments.get(1) instanceof Literal.StringLiteral options)
        || !(arguments.get(2) instanceof Expression.Subquery query)
        || !(Parser.statement(kind.value() + " " + options.value() + " SELECT 1")
            instanceof Explain explain)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s takes the kind of EXPLAIN, its options and a subquery, as in ('EXPLAIN',"
              + " '', (SELECT 1))",
          FUNCTION);
    }
    return explain(
        new Explain(explain.kind(), explain.settings(), Query.of((Query.Body) query.body())),
        planner.with(List.of()),
        (measured, body) -> planner.in(measured).with(List.of()).plan(body));
  }

  public Rows explain(Explain explain) throws IOException {
    return explain(
        explain,
        QueryPlanner.of(context),
        (measured, body) -> BoundedRows.of(QueryPlanner.of(measured).planResult(body), measured));
  }

  /** Opens a query as if it stood in the place of the EXPLAIN. */
  private interface Runner {
    Rows open(Context measured, Query.Body body) throws IOException;
  }

  private Rows explain(Explain explain, QueryPlanner planner, Runner runner) throws IOException {
    if (!(explain.statement() instanceof Query query)) {
      throw refused("EXPLAIN of a statement other than a query");
    }
    ExplainOptions options = ExplainOptions.of(explain);
    return switch (explain.kind()) {
      case SYNTAX -> lines(query.text().lines().toList());
      case PLAN -> {
        try (Analysis analysis = new Analysis(true)) {
          yield lines(explanation(query, planner, analysis).lines(options));
        }
      }
      case ESTIMATE -> {
        try (Analysis analysis = new Analysis(true)) {
          List<List<String>> tables = explanation(query, planner, analysis).estimate();
          yield FixedRows.counts(ESTIMATE, 2, tables, context.allocator());
        }
      }
      case ANALYZE ->
          ProfileRows.open(
              context,
              measured -> runner.open(measured, query.body()),
              options.indexes(),
              this::lines);
      case AST -> throw refused("EXPLAIN AST (use EXPLAIN SYNTAX)");
      case PIPELINE, QUERY_TREE -> {
        try (Analysis analysis = new Analysis(true)) {
          PlanNode plan = planner.optimized(query.body(), analysis);
          yield lines(new OperatorSteps(context, analysis::setName).lines(plan, options));
        }
      }
    };
  }

  private static EngineException refused(String what) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s: this is not supported; docs/reference/statements.md has the supported forms",
        what);
  }

  private Rows lines(List<String> lines) {
    return FixedRows.texts(
        List.of("explain"),
        Secrets.maskDefinition(String.join("\n", lines)).lines().map(List::of).toList(),
        context.allocator());
  }

  private SelectExplanation explanation(Query query, QueryPlanner planner, Analysis analysis)
      throws IOException {
    PlanNode plan = planner.optimized(query.body(), analysis);
    return new SelectExplanation(context, plan, analysis::setName);
  }
}
