package io.coppice.parts.projection;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A projection of a table, compiled. In each part it is a part of its own, in the directory {@code
 * <name>.proj}, without partition and TTL.
 *
 * <p>A sorted projection holds the columns that its query names, in the table's order. {@code
 * _part_offset} comes last, as {@code _parent_part_offset}. An aggregating projection holds its
 * keys and then the states of its aggregate functions. Its columns are named by their expressions,
 * and it is sorted by the keys. Golden files: {@code golden/26.7/i_*}. Immutable.
 *
 * @param table the definition of its own parts
 * @param values what its first columns hold, over the table's columns: all of them, or the keys
 * @param states what the other columns hold
 * @param inputs the columns that it is computed from, {@code _part_offset} among them
 */
public record Projection(
    CreateTable.Projection declared,
    TableDefinition table,
    boolean aggregating,
    List<Value> values,
    List<State> states,
    List<String> inputs) {
  /** The virtual column that numbers the rows of a part. */
  public static final String OFFSET = "_part_offset";

  /** A column with an expression's values. */
  public record Value(String column, Expression expression, TypedExpression compiled) {}

  /** A column with the states of a call; the function gives those states. */
  public record State(
      String column,
      FunctionCall call,
      AggregateFunctions.Resolved function,
      List<TypedExpression> arguments) {}

  public Projection {
    values = List.copyOf(values);
    states = List.copyOf(states);
    inputs = List.copyOf(inputs);
  }

  /**
   * Compiles a projection of a table.
   *
   * @throws EngineException naming the projection, if it cannot be built
   */
  public static Projection of(CreateTable.Projection declared, TableDefinition table) {
    try {
      return new ProjectionCompiler(declared, table).compile();
    } catch (EngineException e) {
      throw e.within("projection " + declared.name());
    }
  }

  /** All projections of a table; throws as {@link #of} does. */
  public static List<Projection> all(TableDefinition table) {
    return table.declaredProjections().all().stream().map(one -> of(one, table)).toList();
  }

  /** Those that can be built. A table that ClickHouse created may have others. */
  public static List<Projection> supported(TableDefinition table) {
    List<Projection> supported = new ArrayList<>();
    for (CreateTable.Projection declared : table.declaredProjections().all()) {
      try {
        supported.add(of(declared, table));
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        System.getLogger(Projection.class.getName())
            .log(System.Logger.Level.DEBUG, "table {0}: {1}", table.name(), e.getMessage());
      }
    }
    return supported;
  }

  /** An expression in the form in which those of projections are compared. */
  public static Expression normal(Expression expression) {
    return ProjectionQuery.normal(
        expression, name -> name.equals("_CAST") ? "CAST" : ExpressionCompiler.canonicalName(name));
  }

  /** As {@link #normal}, but each conversion keeps its check of the range. */
  public static Expression normalWithChecks(Expression expression) {
    return ProjectionQuery.normal(expression, ExpressionCompiler::canonicalName);
  }

  /** An expression with the ALIAS columns of a table written out, as those of projections are. */
  public static Expression withoutAliases(
      Expression expression, TableDefinition table, ExpressionCompiler compiler) {
    return ProjectionQuery.withoutAliases(expression, table, compiler);
  }

  /** The function that gives the states which a projection holds of a call. */
  public static FunctionCall giving(FunctionCall call) {
    String name = call.name().endsWith("State") ? call.name() : call.name() + "State";
    return new FunctionCall(name, call.parameters(), call.arguments(), false);
  }

  public String name() {
    return declared.name();
  }

  /** Its directory in a part. */
  public String directory() {
    return LoadedPart.projectionDirectory(name());
  }

  /** The elements of its sorting key, as ClickHouse names them. */
  public List<String> keyNames() {
    return table.sortingKey().stream().map(ProjectionNames::of).toList();
  }

  /** The columns whose values reach it in a part, which computes those that it does not store. */
  public Set<String> reachedBy(LoadedPart part, TableDefinition parent) {
    return TableDependencies.of(parent)
        .closure(Set.copyOf(inputs), column -> !part.holds(column.name()));
  }

  /**
   * Its data in a part, if that tells of the part's rows as they read now. It does not after a
   * patch or a pending ALTER of what it is computed from. It may lack columns that the table got
   * later.
   */
  public Optional<LoadedPart> in(
      LoadedPart part, TableDefinition parent, BufferAllocator allocator) {
    if (!part.patches().isEmpty()
        && (part.patched("_row_exists")
            || reachedBy(part, parent).stream().anyMatch(part::patched))) {
      return Optional.empty();
    }
    return part.projection(name(), table.settings().indexGranularity(), allocator)
        .filter(this::fits)
        // After DELETE FROM, 26.7 builds a sorted projection with the deleted rows in it.
        .filter(own -> aggregating || !part.masked() || own.rowCount() < part.rowCount());
  }

  private boolean fits(LoadedPart own) {
    Set<String> keys = TableDependencies.of(table).keyColumns();
    for (ColumnDefinition column : table.columns()) {
      DataType stored = own.columns().get(column.name());
      if (stored == null ? keys.contains(column.name()) : !stored.equals(column.type())) {
        return false;
      }
    }
    return true;
  }

  /** Whether its data in a part has all its columns, and no others. */
  public boolean whole(LoadedPart own) {
    return own.columns().size() == table.columns().size()
        && table.columns().stream().allMatch(column -> own.holds(column.name()));
  }
}
