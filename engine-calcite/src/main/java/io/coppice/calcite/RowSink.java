package io.coppice.calcite;

import io.coppice.engine.InsertSettings;
import io.coppice.engine.TableInsert;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.function.BiFunction;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.calcite.DataContext;
import org.apache.calcite.linq4j.Enumerable;
import org.apache.calcite.linq4j.Enumerator;
import org.apache.calcite.linq4j.Linq4j;
import org.apache.calcite.rel.type.RelDataTypeFactory;

/** Writes the rows of an INSERT. They become visible together, and not at all if one is refused. */
record RowSink(CoppiceTable table, List<ColumnDefinition> columns, RelDataTypeFactory types)
    implements BiFunction<DataContext, Enumerable<Object>, Enumerable<Object>> {
  private static final int BATCH_ROWS = 65_536;
  private static final long BATCH_BYTES = 16L << 20;

  /**
   * @param rows arrays, or bare values if there is one column
   * @return the one row with their count
   */
  @Override
  public Enumerable<Object> apply(DataContext context, Enumerable<Object> rows) {
    try {
      return Linq4j.singletonEnumerable(
          table
              .database()
              .write(
                  table.name(),
                  (target, allocator) -> {
                    try (TableInsert insert = target.insert(settings(context))) {
                      insert.ofColumns(columns.stream().map(ColumnDefinition::name).toList());
                      long count = copy(rows, insert, allocator);
                      insert.finish();
                      return count;
                    }
                  }));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The default of a time without a zone is computed in the zone of the connection. */
  private InsertSettings settings(DataContext context) {
    TimeZone zone = DataContext.Variable.TIME_ZONE.get(context);
    return zone != null
            && table.columns().stream()
                .anyMatch(one -> one.type().contains(DataType::isWithoutZone))
        ? InsertSettings.DEFAULT.withConversions(
            Map.of("session_timezone", new Literal.StringLiteral(zone.toZoneId().getId())))
        : InsertSettings.DEFAULT;
  }

  private long copy(Enumerable<Object> rows, TableInsert insert, BufferAllocator allocator)
      throws IOException {
    List<TypeMapping> mappings =
        columns.stream().map(column -> table.mapping(column, types)).toList();
    Schema schema =
        new Schema(
            columns.stream()
                .map(column -> ArrowMapping.field(column.name(), column.type()))
                .toList());
    RowBuffer buffer = new RowBuffer(schema, ZoneOffset.UTC);
    long count = 0;
    try (Enumerator<Object> each = rows.enumerator()) {
      for (; each.moveNext(); count++) {
        Object row = each.current();
        for (int i = 0; i < mappings.size(); i++) {
          buffer.add(mappings.get(i).write(row instanceof Object[] values ? values[i] : row));
        }
        buffer.endRow();
        if (buffer.rowCount() == BATCH_ROWS || buffer.sizeBytes() >= BATCH_BYTES) {
          flush(buffer, insert, allocator);
        }
      }
    }
    flush(buffer, insert, allocator);
    return count;
  }

  private static void flush(RowBuffer buffer, TableInsert insert, BufferAllocator allocator)
      throws IOException {
    if (buffer.rowCount() > 0) {
      try (VectorSchemaRoot batch = buffer.toBatch(allocator)) {
        insert.add(batch);
      }
      buffer.clear();
    }
  }
}
