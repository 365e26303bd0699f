package io.coppice.parts.projection;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Makes a {@link Projection} of a declaration, or says why it cannot be built. Used once. */
final class ProjectionCompiler {
  private static final String PARENT_OFFSET = "_parent_part_offset";

  private final CreateTable.Projection declared;
  private final TableDefinition parent;
  private final TableDependencies dependencies;
  private final ExpressionCompiler compiler;
  private final List<ColumnDefinition> columns = new ArrayList<>();
  private final List<Projection.Value> values = new ArrayList<>();
  private final List<Projection.State> states = new ArrayList<>();
  private final Set<String> inputs = new LinkedHashSet<>();

  ProjectionCompiler(CreateTable.Projection declared, TableDefinition parent) {
    this.declared = declared;
    this.parent = parent;
    this.dependencies = TableDependencies.of(parent);
    Map<String, DataType> types = new LinkedHashMap<>();
    parent.columns().forEach(column -> types.put(column.name(), column.type()));
    types.putIfAbsent(Projection.OFFSET, PlainType.UINT64);
    this.compiler = ExpressionCompiler.of(types).forKeys();
  }

  Projection compile() {
    String name = declared.name();
    if (name.isEmpty() || name.matches("(?s).*[/\\\\\\x00].*") || name.length() > 200) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_PROJECTION,
          "the projection's name is not valid as the name of a directory; choose one of 1 to 200 characters without slashes");
    }
    ProjectionQuery query = ProjectionQuery.of(declared, parent).with(this::withoutAliases);
    boolean aggregating = !query.groupBy().isEmpty() || !query.calls().isEmpty();
    List<Expression> key = aggregating ? aggregating(query) : sorted(query);
    for (String input : inputs) {
      if (parent.column(input).filter(column -> !column.stored()).isPresent()) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_IDENTIFIER,
            "the projection uses column %s, which is not stored; use stored columns only",
            input);
      }
    }
    for (ColumnDefinition column : columns) {
      if (!ArrowMapping.readable(column.type())) {
        throw ArrowMapping.unwritable(column.name(), column.type());
      }
    }
    TableDefinition table =
        new TableDefinition(
            parent.name(),
            columns,
            aggregating ? MergingKind.AGGREGATING : MergingKind.PLAIN,
            List.of(),
            key,
            Collections.nCopies(key.size(), false),
            key.size(),
            List.of(),
            List.of(),
            List.of(),
            false,
            List.of(),
            List.of(),
            settings(),
            Optional.empty());
    return new Projection(declared, table, aggregating, values, states, List.copyOf(inputs));
  }

  private Expression withoutAliases(Expression expression) {
    return ProjectionQuery.normal(
        ProjectionQuery.withoutAliases(expression, parent, compiler), FunctionCatalog::storedName);
  }

  private List<Expression> sorted(ProjectionQuery query) {
    List<Expression> key = query.orderBy().orElse(List.of());
    if (key.isEmpty()) {
      throw EngineException.of(
          query.orderBy().isPresent() ? ErrorCode.ILLEGAL_COLUMN : ErrorCode.BAD_ARGUMENTS,
          "the projection neither aggregates nor has a column in ORDER BY; add GROUP BY, or ORDER BY with a column");
    }
    if (Set.copyOf(key).size() < key.size()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "ORDER BY has an element twice; remove one of the two");
    }
    query.items().forEach(compiler::compile);
    key.forEach(this::key);
    Set<String> named = new LinkedHashSet<>();
    query.items().forEach(item -> item.collectNames(named));
    key.forEach(element -> element.collectNames(named));
    for (String name : named) {
      if (!named.containsAll(dependencies.named(Identifier.of(name)))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED, "%s is a subcolumn; select its whole column too", name);
      }
    }
    for (ColumnDefinition column : parent.columns()) {
      if (named.remove(column.name())) {
        add(column.name(), Identifier.of(column.name()));
      }
    }
    if (named.contains(Projection.OFFSET)) {
      if (dependencies.named(key).contains(Projection.OFFSET)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "ORDER BY %s is not supported in a projection; sort by columns of the table",
            Projection.OFFSET);
      }
      add(PARENT_OFFSET, Identifier.of(Projection.OFFSET));
    }
    return key.stream().map(Projection::normal).toList();
  }

  private List<Expression> aggregating(ProjectionQuery query) {
    if (query.orderBy().isPresent()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_PROJECTION,
          "the projection aggregates, so it is already sorted by its GROUP BY keys; remove ORDER BY");
    }
    List<Expression> key = new ArrayList<>();
    for (Expression element : query.groupBy().stream().distinct().toList()) {
      if (compiler.compile(element).columns().isEmpty()) {
        continue; // a constant divides no rows
      }
      key(element);
      if (element instanceof Identifier name && parent.column(name.name()).isEmpty()) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "GROUP BY %s names a subcolumn; use a whole column",
            name.text());
      }
      add(ProjectionNames.of(element), element);
      key.add(Identifier.of(ProjectionNames.of(element)));
    }
    query.items().forEach(item -> requireGrouped(item, query.groupBy()));
    query.calls().forEach(this::addState);
    if (inputs.contains(Projection.OFFSET) && parent.column(Projection.OFFSET).isEmpty()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_PROJECTION,
          "the projection aggregates, so it cannot use %s; remove that column",
          Projection.OFFSET);
    }
    return key;
  }

  private static void requireGrouped(Expression item, List<Expression> keys) {
    if (keys.contains(item)
        || item instanceof Expression.Lambda
        || item instanceof FunctionCall call && AggregateFunctions.known(call.name())) {
      return;
    }
    if (item instanceof Identifier column) {
      throw EngineException.of(
          ErrorCode.NOT_AN_AGGREGATE,
          "column %s is neither in GROUP BY nor in an aggregate function",
          column.text());
    }
    item.children().forEach(child -> requireGrouped(child, keys));
  }

  private void key(Expression element) {
    TypedExpression compiled = compiler.compile(element);
    if (compiled.columns().isEmpty()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "the projection's key has the constant %s; remove it from GROUP BY or ORDER BY",
          element.text());
    }
    if (!compiled.type().comparable() || compiled.type().contains(DataType::isSemiStructured)) {
      throw EngineException.of(
          ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_KEY,
          "the projection's key has %s of type %s, which has no order; convert it, or remove it from GROUP BY or ORDER BY",
          element.text(),
          compiled.type().text());
    }
  }

  private void add(String name, Expression expression) {
    TypedExpression compiled = compiler.compile(Projection.normal(expression));
    inputs.addAll(compiled.columns());
    values.add(new Projection.Value(name, Projection.normal(expression), compiled));
    DataType type =
        parent
            .column(name)
            .filter(any -> expression instanceof Identifier)
            .map(ColumnDefinition::type)
            .orElse(compiled.declaredType());
    columns.add(ColumnDefinition.of(name, type));
  }

  private void addState(FunctionCall written) {
    FunctionCall call = (FunctionCall) Projection.normal(written);
    List<TypedExpression> arguments = call.arguments().stream().map(compiler::compile).toList();
    arguments.forEach(argument -> inputs.addAll(argument.columns()));
    AggregateFunctions.Resolved function =
        AggregateCalls.resolve(Projection.giving(call), compiler).allowingWrappedAverages();
    if (call.name().endsWith("State")
        || call.name().endsWith("Merge")
        || !(function.type() instanceof AggregateType type)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: the combinators State and Merge are not supported here; a projection stores states by itself, so call the function without them",
          call.text());
    }
    if (AggregateFunctions.lossy(type)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "a projection cannot store %s, because its intermediate results would %s",
          call.text(),
          AggregateFunctions.mergesLossily(type)
              ? "miss counter resets where their time ranges overlap; compute it in the query instead"
              : "drop fractions; convert the weight argument with toFloat64");
    }
    String name = ProjectionNames.of(written);
    states.add(new Projection.State(name, call, function, arguments));
    // Unlike that of a query's state, this type names LowCardinality.
    List<DataType> declaredTypes = arguments.stream().map(TypedExpression::declaredType).toList();
    columns.add(
        ColumnDefinition.of(
            name, AggregateType.created(type.function(), type.parameters(), declaredTypes)));
  }

  /** The table's, but for the granularity. Keys of projections may always be NULL. */
  private TableSettings settings() {
    Map<String, Literal> own = declared.settings().map(Parser::settings).orElse(Map.of());
    for (String name : own.keySet()) {
      if (!name.equals(PartKeys.INDEX_GRANULARITY.name())
          && !name.equals(PartKeys.INDEX_GRANULARITY_BYTES.name())) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "setting %s is not supported; only index_granularity and index_granularity_bytes are",
            name);
      }
    }
    TableSettings table = parent.settings();
    TableSettings given = own.isEmpty() ? table : TableSettings.of(own, table.profile());
    if (!own.isEmpty() && !(table.adaptive() && given.adaptive())) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "a projection with its own granularity needs index_granularity_bytes > 0, both for the table and for itself; set that, or remove the projection's settings");
    }
    return table.forProjection(
        (own.containsKey(PartKeys.INDEX_GRANULARITY.name()) ? given : table).indexGranularity(),
        (own.containsKey(PartKeys.INDEX_GRANULARITY_BYTES.name()) ? given : table)
            .indexGranularityBytes());
  }
}
