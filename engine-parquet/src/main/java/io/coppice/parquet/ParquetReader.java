package io.coppice.parquet;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.WholeFileFormat;
import io.coppice.rowformat.columnar.ByteRanges;
import io.coppice.rowformat.columnar.ColumnarFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Reads all rows of a Parquet file as Arrow batches. Confined to one thread; the owner closes it.
 */
final class ParquetReader implements WholeFileFormat.Opened {
  private RowGroups file;
  private final String name;
  private final Map<String, DataType> wanted = new LinkedHashMap<>();
  private final List<Field> fields = new ArrayList<>();
  private boolean nullAsDefault;
  private BufferAllocator allocator;
  private int batchRows;
  private int nextGroup;
  private long rowsLeft;

  /** Null before the first row group. */
  private ColumnarFile.GroupReader group;

  private ParquetReader(RowGroups file, String name) {
    this.file = file;
    this.name = name;
  }

  static ParquetReader open(Path path, String name) throws IOException {
    return new ParquetReader(RowGroups.open(ByteRanges.open(path), name), name);
  }

  @Override
  public Map<String, DataType> columns() {
    return file.columns();
  }

  @Override
  public boolean isJsonText(String column) {
    return file.isJsonText(column);
  }

  @Override
  public void useZonesOf(Map<String, DataType> declared, ZoneId zone) {
    file = file.inZonesOf(declared, zone);
  }

  @Override
  public void refuseNullLists(String column) {
    file = file.refusingNullLists(column);
  }

  @Override
  public void read(
      Map<String, DataType> types, boolean nullsAreDefaults, int rows, BufferAllocator memory) {
    nullAsDefault = nullsAreDefaults;
    allocator = memory;
    batchRows = rows;
    for (String column : file.columns().keySet()) {
      if (types.containsKey(column)) {
        wanted.put(column, types.get(column));
        fields.add(
            ArrowMapping.field(column, file.givenType(column, types.get(column), nullAsDefault)));
      }
    }
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    while (rowsLeft == 0) {
      if (wanted.isEmpty() || nextGroup == file.groupCount()) {
        return Optional.empty();
      }
      Optional.ofNullable(group).ifPresent(ColumnarFile.GroupReader::close);
      group = file.read(nextGroup, wanted, nullAsDefault);
      rowsLeft = file.rowCount(nextGroup++);
    }
    int rows = (int) Math.min(batchRows, rowsLeft);
    rowsLeft -= rows;
    List<FieldVector> vectors =
        fields.stream().map(field -> field.createVector(allocator)).toList();
    try {
      fill(vectors, rows);
      return Optional.of(new VectorSchemaRoot(fields, vectors, rows));
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      Vectors.close(vectors);
      throw DirectMemory.lacking(e, "reading " + name);
    } catch (IOException | RuntimeException | Error e) {
      Vectors.close(vectors);
      throw e;
    }
  }

  private void fill(List<FieldVector> vectors, int rows) throws IOException {
    vectors.forEach(vector -> Vectors.reserve(vector, rows));
    try (BatchMemory memory = new BatchMemory(allocator)) {
      for (int filled = 0; filled < rows; memory.release()) {
        int count = group.next(rows - filled, memory);
        for (int i = 0; i < vectors.size(); i++) {
          group.columns().get(i).appendTo(vectors.get(i), filled);
        }
        filled += count;
      }
    }
    vectors.forEach(vector -> Vectors.finish(vector, rows));
  }

  @Override
  public void close() throws IOException {
    Optional.ofNullable(group).ifPresent(ColumnarFile.GroupReader::close);
    file.close();
  }
}
