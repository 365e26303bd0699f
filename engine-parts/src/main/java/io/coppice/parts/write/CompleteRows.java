package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.table.TableDefinition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;

/**
 * The first steps of an insert, for a table that writes no parts: columns are matched by name and
 * converted, absent ones are filled from their defaults, and constraints are checked.
 *
 * <p>Confined to one thread.
 */
@Internal
public final class CompleteRows {
  private final TableDefinition table;
  private final InputColumns input;
  private final RowChecks checks;
  private long rowsBefore;

  /** For the batches of one insert into {@code table}. */
  public CompleteRows(TableDefinition table, Surroundings surroundings, BufferAllocator allocator) {
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> schema.put(column.name(), column.type()));
    this.table = table;
    this.input = new InputColumns(table, surroundings, allocator);
    this.checks = new RowChecks(table, ExpressionCompiler.of(schema).in(surroundings));
  }

  /** Lends {@code to} all stored columns for the rows of a batch, which is borrowed. */
  public void pass(VectorSchemaRoot batch, Consumer<VectorSchemaRoot> to) {
    int count = batch.getRowCount();
    try (InputColumns.Rows rows =
        input.of(batch, new DictionaryProvider.MapDictionaryProvider(), rowsBefore)) {
      List<FieldVector> stored = rows.stored();
      NestedSizes.check(table.storedColumns(), stored, count);
      checks.check(stored, count, rowsBefore);
      rowsBefore += count;
      to.accept(new SentBatch(stored, rows.sent()));
    }
  }
}
