package io.coppice.engine.scan;

import io.coppice.base.error.Closing;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.FinalRead;
import io.coppice.merge.run.MergeOptions;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of a split that merges its parts: those within its key bounds that pass the late
 * conditions, with ALIAS columns computed from the merged rows. Confined to one thread.
 */
final class MergedBatches implements BatchStream {
  private final BufferAllocator allocator;
  private final Schema schema;
  private final List<TypedExpression> outputs;
  private final Optional<TypedExpression> late;
  private final List<FieldVector> owned = new ArrayList<>();
  private BatchStream merged;
  private VectorSchemaRoot batch;
  private long rowsLeft;

  private MergedBatches(ScanSpec spec, long limit, BufferAllocator allocator) {
    TableDefinition table = spec.definition();
    Map<String, DataType> types = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> types.put(column.name(), column.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(types).in(spec.surroundings());
    this.allocator = allocator;
    this.schema = spec.storedSchema();
    this.outputs =
        spec.columns().stream()
            .map(name -> compiler.compile(Aliases.expand(table, Expression.Identifier.of(name))))
            .toList();
    this.late =
        Optional.of(spec.late())
            .filter(all -> !all.isEmpty())
            .map(all -> compiler.compile(Condition.join(true, all)));
    this.rowsLeft = limit;
  }

  static BatchStream open(
      Scan scan, ScanSpec spec, Slice slice, long limit, BufferAllocator allocator)
      throws IOException {
    MergedBatches stream = new MergedBatches(spec, limit, allocator);
    TableDefinition table = spec.merged();
    List<String> columns = spec.mergedColumns();
    MergeOptions options =
        MergeOptions.of(spec.table().create().settings()).withRollups(spec.rollups());
    PartStreams parts = scan.openParts(false, Integer.MAX_VALUE, allocator).orElseThrow();
    FinalRead read =
        spec.sorted()
            ? FinalRead.inKeyOrder(parts, table, columns, options, spec.surroundings(), allocator)
            : FinalRead.of(parts, table, columns, true, options, spec.surroundings(), allocator);
    stream.merged = read.within(slice.bounds());
    return stream;
  }

  @Override
  public Schema schema() {
    return schema;
  }

  @Override
  public boolean next() throws IOException {
    release();
    while (rowsLeft > 0 && merged.next()) {
      VectorSchemaRoot rows = merged.batch();
      if (late.isPresent() && rows.getRowCount() > 0) {
        rows = take(rows, late.get().filter(rows).stream().toArray());
      }
      if (rows.getRowCount() > rowsLeft) {
        rows = take(rows, IntStream.range(0, (int) rowsLeft).toArray());
      }
      if (rows.getRowCount() > 0) {
        List<FieldVector> vectors = new ArrayList<>();
        for (int i = 0; i < outputs.size(); i++) {
          Field field = schema.getFields().get(i);
          FieldVector stored = rows.getVector(field.getName());
          vectors.add(
              stored != null ? stored : own(outputs.get(i).evaluate(rows, field, allocator)));
        }
        batch = new VectorSchemaRoot(schema, vectors, rows.getRowCount());
        rowsLeft -= rows.getRowCount();
        return true;
      }
      release();
    }
    return false;
  }

  private VectorSchemaRoot take(VectorSchemaRoot rows, int[] wanted) {
    if (wanted.length == rows.getRowCount()) {
      return rows;
    }
    List<FieldVector> taken = new ArrayList<>();
    for (FieldVector vector : rows.getFieldVectors()) {
      taken.add(own(Gather.take(vector, wanted, wanted.length, allocator)));
    }
    return new VectorSchemaRoot(rows.getSchema(), taken, wanted.length);
  }

  private FieldVector own(FieldVector vector) {
    owned.add(vector);
    return vector;
  }

  private void release() {
    Vectors.close(owned);
    owned.clear();
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public ScanReport report() {
    return merged.report();
  }

  @Override
  public void close() throws IOException {
    Closing.all(this::release, merged);
  }
}
