package io.coppice.rowformat.read;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Adds the Date32 columns that an input lacks to its batches. ClickHouse gives those 1970-01-01,
 * but 1900-01-01 to one that an INSERT does not list. No other type has two defaults. Confined to
 * one thread.
 */
public final class OmittedDates implements BatchReader {
  private final BatchReader reader;
  private final List<ColumnDefinition> dates;
  private final BufferAllocator allocator;

  private OmittedDates(
      BatchReader reader, List<ColumnDefinition> dates, BufferAllocator allocator) {
    this.reader = reader;
    this.dates = dates;
    this.allocator = allocator;
  }

  /** The reader is taken over. */
  public static BatchReader around(
      BatchReader reader, TableDefinition table, Options options, BufferAllocator allocator) {
    List<ColumnDefinition> dates =
        table.columns().stream()
            .filter(column -> InputColumn.isExpected(column, options))
            .filter(column -> column.expression().isEmpty() && hasDate32(column.type()))
            .toList();
    return dates.isEmpty() ? reader : new OmittedDates(reader, dates, allocator);
  }

  private static boolean hasDate32(DataType type) {
    return type.withoutLowCardinality() == PlainType.DATE32
        || (type.isTuple() && type.children().stream().anyMatch(OmittedDates::hasDate32));
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    return reader.next().map(this::completed);
  }

  private VectorSchemaRoot completed(VectorSchemaRoot batch) {
    List<FieldVector> vectors = new ArrayList<>(batch.getFieldVectors());
    List<String> names = vectors.stream().map(FieldVector::getName).toList();
    int rows = batch.getRowCount();
    try {
      for (ColumnDefinition column : dates) {
        if (!names.contains(column.name())) {
          FieldVector vector =
              ArrowMapping.field(column.name(), column.type()).createVector(allocator);
          vectors.add(vector);
          Defaults.of(column.type()).appendMissing(vector, 0, rows);
          Vectors.finish(vector, rows);
        }
      }
    } catch (RuntimeException | Error e) {
      Vectors.close(vectors);
      throw e;
    }
    return vectors.size() == names.size()
        ? batch
        : new SentBatch(
            vectors, SentBatch.sentOf(batch).orElseGet(() -> SentValues.of(rows, names, Map.of())));
  }

  @Override
  public boolean blockEnds() {
    return reader.blockEnds();
  }

  @Override
  public BatchReader on(Executor executor, int threads) {
    return new OmittedDates(reader.on(executor, threads), dates, allocator);
  }

  @Override
  public void close() throws IOException {
    reader.close();
  }
}
