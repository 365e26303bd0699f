package io.coppice.parts.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.PartitionColumns;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.table.TableDefinition;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The keys of a table as filters meet them, compiled once for each definition. Immutable.
 *
 * @param stored the types of the stored columns
 * @param compiler of expressions over those columns
 * @param minMax the columns of the partition key, whose bounds each part has
 */
record TableKeySpaces(
    Map<String, DataType> stored,
    ExpressionCompiler compiler,
    KeySpace partition,
    KeySpace minMax,
    KeySpace primary) {
  /** By identity. A value does not refer to its definition, so both go together. */
  private static final Cache<TableDefinition, TableKeySpaces> OF_TABLES =
      Caffeine.newBuilder().weakKeys().executor(Runnable::run).build();

  static TableKeySpaces of(TableDefinition table) {
    try {
      return OF_TABLES.get(table, TableKeySpaces::compile);
    } catch (EngineException e) {
      throw e.within("the keys of table " + table.name());
    }
  }

  private static TableKeySpaces compile(TableDefinition table) {
    Map<String, DataType> stored = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> stored.put(column.name(), column.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(stored);
    List<Expression> bounded =
        PartitionColumns.of(table).keySet().stream().<Expression>map(Identifier::of).toList();
    KeySpace partition = space(table.partitionKey(), KeySpace.Ends.VALUE, table, stored, compiler);
    KeySpace primary = space(table.primaryKey(), KeySpace.Ends.NEIGHBOURS, table, stored, compiler);
    return new TableKeySpaces(
        Collections.unmodifiableMap(stored),
        compiler,
        FormerIntervals.hidden(partition, stored),
        space(bounded, KeySpace.Ends.EXTREMES, table, stored, compiler),
        FormerIntervals.hiddenFromFirst(primary, stored)
            .descending(table.descending().subList(0, table.primaryKeySize())));
  }

  /** The space of a skip index of the table. */
  KeySpace ofIndex(List<Expression> expressions, KeySpace.Ends ends, TableDefinition table) {
    return space(expressions, ends, table, stored, compiler);
  }

  private static KeySpace space(
      List<Expression> expressions,
      KeySpace.Ends ends,
      TableDefinition table,
      Map<String, DataType> stored,
      ExpressionCompiler compiler) {
    return KeySpace.of(
        expressions.stream()
            .map(key -> named(SubcolumnCalls.resolved(key, stored), table))
            .toList(),
        expressions.stream().map(compiler::typeOf).toList(),
        ends);
  }

  /** An expression with names in place of the calls that give subcolumns. */
  static Expression named(Expression expression, TableDefinition table) {
    return SubcolumnCalls.asNames(expression, name -> table.column(name).isPresent());
  }
}
