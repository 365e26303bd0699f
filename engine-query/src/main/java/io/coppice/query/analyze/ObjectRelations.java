package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.SmallEngines;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.ViewStorage;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.convert.ValueLoss;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.Template;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.NumbersRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Relation;
import io.coppice.query.source.ColumnSupply;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.source.DeclaredSource;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The relations for a dictionary, a table of engine Join and a parameterized view. Stateless. */
final class ObjectRelations {
  private static final int MAX_DECIMAL_DIGITS = 76;

  private ObjectRelations() {}

  /** The relation of a dictionary, or of a Join table with one row for each key. */
  static Optional<Relation> ofTable(Context context, TableVersion table, Optional<String> alias) {
    // The query that loads a Join table reads its parts.
    if (table.create().dictionary().isEmpty()
        && (!SmallEngines.isAnyJoin(table.create())
            || context.scope().within().contains(table.name()))) {
      return Optional.empty();
    }

    return Optional.of(
        new DeclaredSource(context, new DeclaredColumns(table.name(), alias, table.columns())) {
          @Override
          public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
            LookupRows rows = context.snapshot().rows(table);
            List<OutputColumn> stored =
                table.columns().stream()
                    .filter(ColumnDefinition::stored)
                    .map(column -> new OutputColumn(column.name(), column.type()))
                    .toList();
            Rows all =
                new ProjectRows(
                    new CountedRows(
                        new NumbersRows(0, rows.count(), context.blockRows(), context.allocator()),
                        context.read()),
                    stored,
                    stored.stream().map(column -> rows.byNumber(column.name())).toList(),
                    context.allocator());
            return new ColumnSupply(columns, all.types(), Map.of())
                .rows(context, all, columns.needed(wanted, filter), filter);
          }
        });
  }

  /** The relation of {@code dictionary(name)} or of a call of a parameterized view. */
  static Optional<Relation> ofCall(
      Context context, FunctionCall call, Optional<String> alias, Analysis analysis)
      throws IOException {
    if (call.name().equals("dictionary")) {
      String name =
          call.arguments().size() == 1
                  && call.arguments().get(0) instanceof Expression.Identifier word
              ? word.text()
              : new TableFunctions(context).text(call, 0, "name");
      TableName full = EngineObjects.name(name, context.database());
      ReadGuard.requireSome(context, full);
      TableVersion dictionary = ObjectCalls.find(context, full, false);
      return ofTable(context, dictionary, alias)
          .map(whole -> ReadGuard.around(context, full, dictionary.columns(), whole, analysis));
    }
    Optional<TableVersion> found =
        context
            .snapshot()
            .get()
            .catalog()
            .find(EngineObjects.name(call.name(), context.database()));
    Optional<Query.Body> written =
        found
            .flatMap(TableVersion::view)
            .map(ViewStorage.Links::query)
            .filter(QueryTables::isParameterized);
    if (written.isEmpty()) {
      return Optional.empty();
    }
    TableVersion view = found.orElseThrow();
    List<String> path = context.accessPath(view.name());
    context.access().require(Privilege.SELECT, path);
    ReadGuard.requireRestrictionsApply(context, view.name());
    context.access().unfiltered("a view with parameters can't apply that policy").rowFilter(path);
    if (context.access().isUnfiltered()) {
      throw context.access().deniedAll("a view with parameters in a stored or forwarded query");
    }
    Map<String, Expression> values = new HashMap<>();
    for (Expression argument : call.arguments()) {
      if (!(argument.bare() instanceof FunctionCall pair
          && pair.name().equals("equals")
          && pair.arguments().get(0) instanceof Expression.Identifier name)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "view %s: expected parameter = value, found %s",
            call.name(),
            argument.text());
      }
      values.put(name.name(), Subqueries.inSession(context, pair.arguments().get(1)));
    }
    Template template = new Template(written.get().text(0));
    Query query =
        (Query)
            template
                .bind(index -> value(context, template.parameters().get(index), values))
                .statement();
    Optional<String> name = alias.or(() -> Optional.of(view.name().table()));
    ViewQuery bound = ViewQuery.read(context, view, query.body());
    Relation rows =
        bound.planner().relation(new Select.Source.Subquery(bound.body(), name), analysis);
    if (!ViewQuery.hasOwnRights(view) && FunctionRules.agreeOtherwise(bound.context(), context)) {
      return Optional.of(rows); // it is one plan with the reader's
    }
    List<ColumnDefinition> columns =
        rows.visible().stream().map(one -> ColumnDefinition.of(one.name(), one.type())).toList();
    return Optional.of(
        new ViewSource(
            context, new DeclaredColumns(view.name(), name, columns), view, query.body()));
  }

  private static Expression value(
      Context context, Template.Parameter parameter, Map<String, Expression> values) {
    String name = parameter.name().orElseThrow();
    if (!values.containsKey(name)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_QUERY_PARAMETER,
          "parameter %s of the view has no value; pass it as view(parameter = value)",
          name);
    }
    DataType type = parameter.type().orElseThrow();
    Expression given =
        type.contains(DataType::isDecimal) ? withDigits(values.get(name)) : values.get(name);
    Expression value = FunctionCall.of("CAST", given, new Literal.StringLiteral(type.text()));
    // The value is computed here, with the reader's rights, database and settings.
    TypedExpression compiled = context.compiler(Map.of()).compile(value);
    requireExact(context, name, given, compiled.type());
    try (VectorSchemaRoot one = Batches.bare(1);
        FieldVector vector = compiled.evaluate(one, context.allocator())) {
      return ConstantExpressions.typed(
          Values.of(vector, compiled.type()), 0, compiled.declaredType());
    }
  }

  /** A number is converted to a decimal by its digits. The Float64 of 19.99 is a little less. */
  private static Expression withDigits(Expression value) {
    return Expressions.replace(
        value,
        part -> {
          if (part instanceof Literal.FloatLiteral number && Double.isFinite(number.value())) {
            BigDecimal digits = new BigDecimal(number.text());
            int scale = Math.max(0, digits.stripTrailingZeros().scale());
            return Optional.<Expression>of(
                    FunctionCall.of(
                        "toDecimal256",
                        new Literal.StringLiteral(digits.toPlainString()),
                        Literal.IntegerLiteral.of(scale)))
                .filter(any -> digits.toPlainString().length() <= MAX_DECIMAL_DIGITS);
          }
          // The operands of other functions keep their types.
          return Optional.of(part)
              .filter(
                  one ->
                      one instanceof FunctionCall call
                          && !call.name().matches("array|tuple|negate"));
        });
  }

  /** A value that is wrapped or cut would find other rows. */
  private static void requireExact(Context context, String name, Expression value, DataType type) {
    TypedExpression given = context.compiler(Map.of()).compile(value);
    Surroundings around = context.surroundings();
    try {
      new ValueLoss(
              FunctionRegistry.instance().call("CAST", List.of(), around.zone().getId(), around))
          .refuse(given.values(new TypedExpression.Batch(Map.of(), 1)), given.type(), type);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      throw new EngineException(
          ErrorCode.BAD_QUERY_PARAMETER,
          "parameter %s of the view: %s. Convert the value with CAST"
              .formatted(name, e.getMessage()),
          e);
    }
  }
}
