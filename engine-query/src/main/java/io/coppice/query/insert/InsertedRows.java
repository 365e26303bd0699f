package io.coppice.query.insert;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.ColumnRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.rowformat.read.NullDefaults;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** The rows of an INSERT's query, with defaults for the NULLs that their columns cannot hold. */
final class InsertedRows extends ColumnRows {
  private final Rows from;
  private final List<OutputColumn> columns;
  private final Schema given;
  private final Schema schema;
  private final NullDefaults defaults;
  private Optional<SentValues> sent = Optional.empty();

  private InsertedRows(
      Context context,
      Rows from,
      List<OutputColumn> given,
      List<OutputColumn> columns,
      TableDefinition table) {
    super(context.allocator());
    this.from = from;
    this.columns = columns;
    this.given = Batches.schema(given);
    this.schema = Batches.schema(columns);
    this.defaults = NullDefaults.ofQuery(table, context.surroundings(), context.allocator());
  }

  /** Converts rows to the types of some columns of a table, by position. They are taken over. */
  static Rows of(
      Context context,
      QueryPlanner planner,
      Rows rows,
      List<OutputColumn> columns,
      TableDefinition table) {
    List<OutputColumn> given = new ArrayList<>(columns);
    for (int i = 0; i < columns.size(); i++) {
      DataType own = rows.columns().get(i).type();
      if (NullDefaults.concerns(own, columns.get(i).type())
          && InsertKeys.INSERT_NULL_AS_DEFAULT.in(context.settings())) {
        given.set(i, new OutputColumn(columns.get(i).name(), own));
      }
    }
    Rows converted = planner.converted(rows, given);
    return given.equals(columns)
        ? converted
        : new InsertedRows(context, converted, given, columns, table);
  }

  /** The values of the present batch that were not NULL; empty if none has got a default. */
  static Optional<SentValues> sentOf(Rows rows) {
    return rows instanceof InsertedRows own ? own.sent : Optional.empty();
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public void markAsOutput() {
    from.markAsOutput();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    while (from.next()) {
      ColumnBatch batch = from.columnBatch(memory);
      if (batch.rows() > 0) {
        VectorSchemaRoot filled =
            defaults.filledBatch(given.getFields(), batch.columns(), batch.rows(), memory);
        sent = SentBatch.sentOf(filled);
        return batch.with(
            schema, BatchColumn.of(filled.getFieldVectors(), batch.rows(), memory), batch.rows());
      }
    }
    return null;
  }

  @Override
  public void close() throws IOException {
    try (from) {
      memory.close();
    }
  }
}
