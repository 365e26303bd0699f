package io.coppice.query.insert;

import io.coppice.base.error.EngineException;
import io.coppice.engine.ViewQueries.Receiver;
import io.coppice.expression.function.lookup.KeyConversion;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.source.ColumnSupply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Schema;

/** Hands the result of a view's query to its target. Stateless. */
public final class TargetRows {
  private TargetRows() {}

  /** Selects the columns that the table has, in its types. Nothing is allocated before a batch. */
  public static Rows converted(
      Context context, Rows rows, List<ColumnDefinition> target, int keyCount) {
    Map<String, DataType> given = rows.types();
    List<OutputColumn> columns = new ArrayList<>();
    List<TypedExpression> values = new ArrayList<>();
    for (ColumnDefinition column : target) {
      if (given.containsKey(column.name())) {
        columns.add(new OutputColumn(column.name(), column.type()));
        try {
          ExpressionCompiler compiler = context.compiler(given);
          values.add(
              compiler.compile(
                  columns.size() <= keyCount
                      ? KeyConversion.loaded(compiler, column.name(), column.type())
                      : ColumnSupply.converted(column, given)));
        } catch (EngineException e) {
          throw e.within("column " + column.name());
        }
      }
    }
    return new ProjectRows(rows, columns, values, context.allocator());
  }

  /**
   * Converts the rows to the columns of a table, and gives their batches to a receiver. The caller
   * closes the rows.
   *
   * @param keyCount how many of the first columns are the keys of a dictionary
   */
  public static void pass(
      Context context, Rows rows, List<ColumnDefinition> target, int keyCount, Receiver to)
      throws IOException {
    try (Rows converted = converted(context, new UnownedRows(rows), target, keyCount);
        BatchMemory memory = new BatchMemory(context.allocator())) {
      converted.markAsOutput();
      Schema schema = Batches.schema(converted.columns());
      while (converted.next()) {
        ColumnBatch batch = converted.columnBatch(memory);
        int count = batch.rows();
        // A vector of a result is named after its expression, and an insert goes by its field.
        List<FieldVector> named = Batches.vectors(converted.columns(), context.allocator());
        try {
          for (int i = 0; i < named.size(); i++) {
            batch.columns().get(i).appendTo(named.get(i), 0);
            Vectors.finish(named.get(i), count);
          }
          if (count > 0) {
            to.add(Batches.of(schema, named, count));
          }
        } finally {
          Vectors.close(named);
          memory.release();
        }
      }
    }
  }

  /** Rows that their owner closes. */
  private static final class UnownedRows extends ForwardedRows {
    UnownedRows(Rows from) {
      super(from);
    }

    @Override
    public void close() {}
  }
}
