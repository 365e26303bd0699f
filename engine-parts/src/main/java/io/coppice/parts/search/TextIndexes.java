package io.coppice.parts.search;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.compile.Hints;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The text indexes of a table, and the meaning that they give to the searches in its filters. */
public final class TextIndexes {
  private static final Set<String> SEARCHES =
      Set.of("hasToken", "hasAnyTokens", "hasAllTokens", "hasPhrase");

  private final TableDefinition table;
  private final ExpressionCompiler compiler;
  private final List<TextIndex> indexes = new ArrayList<>();

  /**
   * Why an index cannot be used, by its subject. It may need a function that only ClickHouse has.
   */
  private final Map<Expression, EngineException> refused = new LinkedHashMap<>();

  /** Those indexes that a condition may concern. */
  TextIndexes(TableDefinition table, Expression condition, Surroundings surroundings) {
    this.table = table;
    Map<String, DataType> types = new LinkedHashMap<>();
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    ExpressionCompiler stored = ExpressionCompiler.of(types);
    this.compiler = stored.in(surroundings);
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> named = dependencies.inputs(condition);
    for (CreateTable.Index declared : table.indexes()) {
      try {
        if (TextIndex.is(declared)
            && named.containsAll(dependencies.named(declared.expression()))) {
          indexes.add(TextIndex.of(declared, stored));
        }
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        refused.put(plain(declared.expression()), e);
      }
    }
  }

  /** Whether a table has a text index. */
  public static boolean any(TableDefinition table) {
    return table.indexes().stream().anyMatch(TextIndex::is);
  }

  /**
   * The index on an expression over a table's columns.
   *
   * @throws EngineException if there is one that cannot be used
   */
  public static Optional<TextIndex> on(TableDefinition table, Expression subject) {
    if (!any(table)) {
      return Optional.empty();
    }
    TextIndexes indexes = new TextIndexes(table, subject, Surroundings.system());
    Expression plain = indexes.plain(subject);
    if (indexes.refused.containsKey(plain)) {
      throw indexes.refused.get(plain);
    }
    return indexes.all().stream().filter(index -> index.subject().equals(plain)).findFirst();
  }

  /** A filter on a table with its {@link Searches} bound. */
  public static Expression bind(TableDefinition table, Expression condition) {
    return bind(table, condition, Surroundings.system());
  }

  /** Binds a filter whose constants are computed in the zone and settings of a statement. */
  public static Expression bind(
      TableDefinition table, Expression condition, Surroundings surroundings) {
    return new Searches(
            subject -> on(table, subject), ExpressionCompiler.of(Map.of()).in(surroundings))
        .bound(condition);
  }

  /** Whether a condition has a search to which {@link #bind} may give another meaning. */
  public static boolean searches(Expression condition) {
    return condition.bare() instanceof FunctionCall call
        && (logical(call)
            ? call.arguments().stream().anyMatch(TextIndexes::searches)
            : isSearch(call));
  }

  List<TextIndex> all() {
    return indexes;
  }

  ExpressionCompiler compiler() {
    return compiler;
  }

  /** An expression in the form that {@link TextIndex#subject} has. */
  Expression plain(Expression written) {
    return Forms.plain(
        SubcolumnCalls.asNames(
            Aliases.expand(table, written), name -> table.column(name).isPresent()));
  }

  Optional<JsonPath> path(Expression plain) {
    return JsonPath.of(plain, table);
  }

  /** An expression that names no column, compiled. */
  Optional<TypedExpression> constant(Expression expression) {
    return Forms.constant(expression, compiler);
  }

  /** Whether a call is AND, OR or NOT. */
  static boolean logical(FunctionCall call) {
    // A hint may be the early copy of a condition, and must mean the same.
    return call.name().equals("not") || Hints.isHint(call)
        ? call.arguments().size() == 1
        : (call.name().equals("and") || call.name().equals("or")) && call.arguments().size() > 1;
  }

  static boolean isSearch(FunctionCall call) {
    return SEARCHES.contains(ExpressionCompiler.canonicalName(call.name()))
        && call.arguments().size() == 2;
  }
}
