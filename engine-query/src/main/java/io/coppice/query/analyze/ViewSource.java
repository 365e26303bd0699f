package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.source.RowsWithResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A plain view. One that has the reader's rights and settings becomes a part of the reader's plan.
 * Any other is planned under its own, with the reader's conditions and columns.
 */
final class ViewSource extends QuerySource {
  private final Query.Body written;
  private final ViewQuery query;

  /**
   * @param context that of the reader
   * @param written the view's query, with values for its parameters
   */
  ViewSource(Context context, DeclaredColumns columns, TableVersion view, Query.Body written) {
    super(context, columns, ViewQuery.hasOwnRights(view));
    this.written = written;
    this.query = ViewQuery.read(context, view, written);
    if (query.context().access().isUnfiltered()) {
      StoredQueries.plan(query.context(), query.body()); // which else is planned when it is read
    }
  }

  /** The context in which the view's query is planned. */
  Context inside() {
    return query.context();
  }

  /** The view's query, without the settings that {@link #inside} has. */
  Query.Body body() {
    return query.body();
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    try (Analysis analysis = new Analysis(true)) {
      return textIndex(query.planner().analyze(query.body(), analysis), subject);
    } catch (IOException e) {
      throw unplannable(e);
    }
  }

  @Override
  Optional<PlanNode> inlined(Analysis analysis) {
    if (hidesRows || !query.hasMeaningOf(context)) {
      return Optional.empty();
    }
    PlanNode plan;
    long inferredBefore = analysis.inferredSourceCount();
    try {
      plan = expandedInput(query.planner().analyze(query.body(), analysis), analysis);
    } catch (IOException e) {
      throw unplannable(e);
    }
    if (lacksNulls(plan)
        || (analysis.inferredSourceCount() > inferredBefore
            && (plan.columns().stream().anyMatch(this::isRetyped) || countsFormerTypes()))
        || !plan.types().keySet().containsAll(types().keySet())) {
      return Optional.empty();
    }
    List<String> names = List.copyOf(types().keySet());
    return Optional.of(new PlanNode.Subquery(declared(plan, names, query.context()), List.of()));
  }

  /**
   * New files can widen the query's types. A value that the view's type would change is refused.
   */
  private PlanNode withChecks(PlanNode plan, List<String> needed, Context inside) {
    return PlanNode.Project.of(
        new PlanNode.Subquery(plan, List.of()),
        plan.columns(),
        plan.columns().stream()
            .map(
                column ->
                    needed.contains(column.name())
                        ? checked(column)
                        : Expression.Identifier.of(column.name()))
            .toList(),
        inside.compiler(plan.types()));
  }

  /** Only under the view's settings does a count read a field whose type holds no NULL. */
  private boolean countsFormerTypes() {
    return FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.in(query.context().settings())
        && query.body().text(0).matches("(?is).*\\bcount\\([^*)].*");
  }

  private boolean isRetyped(OutputColumn column) {
    return !types().getOrDefault(column.name(), column.type()).equals(column.type());
  }

  private Expression checked(OutputColumn column) {
    Expression value = Expression.Identifier.of(column.name());
    if (!isRetyped(column)) {
      return value;
    }
    DataType declared = types().get(column.name());
    DataType shown = withFieldsOf(declared, column.type());
    Expression back = ExpressionCompiler.stored(ExpressionCompiler.stored(value, declared), shown);
    String message =
        "column %s is %s in the files, and the view's %s would change a value; create the view again, or convert the column in its query"
            .formatted(column.name(), column.type().text(), declared.text());
    // A date or a float has several spellings, so under the former types it only has to be parsed.
    boolean parsed =
        column.type().bare() == PlainType.STRING
            && (declared.bare().isDateOrInstant() || declared.bare().isFloat())
            && FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.in(query.context().settings());
    UnaryOperator<Expression> compared =
        one -> parsed ? Expression.FunctionCall.of("isNull", one) : printed(one);
    Expression check =
        Expression.FunctionCall.of(
            "throwIf",
            Expression.FunctionCall.of(
                "notEquals",
                compared.apply(ExpressionCompiler.stored(value, shown)),
                compared.apply(back)),
            new Literal.StringLiteral(message));
    return ExpressionCompiler.stored(
        Expression.FunctionCall.of(
            "if", check, ExpressionCompiler.stored(back, column.type()), value),
        column.type());
  }

  /** A type without the new fields of its tuples, which a view leaves out like new columns. */
  private static DataType withFieldsOf(DataType declared, DataType type) {
    if (declared instanceof DataType.ArrayType known && type instanceof DataType.ArrayType array) {
      return new DataType.ArrayType(withFieldsOf(known.element(), array.element()));
    }
    if (!(declared instanceof DataType.TupleType known
        && type instanceof DataType.TupleType tuple)) {
      return type;
    }
    List<DataType.Element> kept = new ArrayList<>();
    for (DataType.Element field : known.elements()) {
      tuple.elements().stream()
          .filter(own -> own.name().isPresent() && own.name().equals(field.name()))
          .forEach(
              own ->
                  kept.add(
                      new DataType.Element(own.name(), withFieldsOf(field.type(), own.type()))));
    }
    return kept.size() == known.elements().size() ? new DataType.TupleType(kept) : type;
  }

  /** As texts, NULL and NaN equal themselves. */
  private static Expression printed(Expression value) {
    return Expression.FunctionCall.of("toString", Expression.FunctionCall.of("tuple", value));
  }

  private static EngineException unplannable(IOException cause) {
    return new EngineException(
        ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
        "a table or file that the view's query uses can't be read: "
            + IoFailures.describe(cause)
            + ". Check the disk or the server that holds the data before you retry",
        cause);
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    if (hidesRows) {
      context.read().meter().conceal();
    }
    List<String> needed = columns.needed(wanted, filter);
    Analysis analysis = new Analysis(false);
    Context inside = query.context();
    try {
      PlanNode plan = query.planner().analyze(query.body(), analysis);
      if (!hidesRows && lacksNulls(plan)) {
        ViewQuery other = query.underSettingsOf(context, written);
        if (!other.context().settings().equals(inside.settings())) {
          inside = other.context();
          plan = other.planner().analyze(other.body(), analysis);
        }
      }
      for (String name : needed) {
        if (!plan.types().containsKey(name)) {
          throw EngineException.of(
              ErrorCode.UNKNOWN_IDENTIFIER,
              "the view's query no longer returns column %s; create the view again",
              name);
        }
      }
      if (analysis.inferredSourceCount() > 0 && plan.columns().stream().anyMatch(this::isRetyped)) {
        plan = withChecks(plan, needed, inside);
      }
      return new RowsWithResource(open(plan, inside, analysis, needed, filter), analysis);
    } catch (IOException | RuntimeException | Error e) {
      analysis.close();
      throw e;
    }
  }

  /** Whether the view was made under a setting such as {@code join_use_nulls} that it lacks. */
  private boolean lacksNulls(PlanNode plan) {
    return plan.columns().stream()
        .anyMatch(
            column ->
                !column.type().withoutLowCardinality().nullable()
                    && types().containsKey(column.name())
                    && types().get(column.name()).withoutLowCardinality().nullable());
  }
}
