package io.coppice.parts.write;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.PartitionColumns;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The minmax files of rows that come block by block: the least and the greatest value of each
 * column or subcolumn that the partition key names. Confined to one thread.
 */
public final class RowRanges {
  private final Map<String, TypedExpression> columns;
  private final BufferAllocator allocator;
  private final Map<String, byte[]> files = new TreeMap<>();

  /** The ranges of no rows. */
  public RowRanges(TableDefinition table, BufferAllocator allocator) {
    this.columns = PartitionColumns.of(table);
    this.allocator = allocator;
  }

  /** The files of some rows of a block, whose vectors have the names of their columns. */
  static Map<String, byte[]> files(
      Map<String, TypedExpression> columns,
      List<FieldVector> block,
      int[] selection,
      BufferAllocator allocator) {
    Map<String, byte[]> files = new TreeMap<>();
    columns.forEach(
        (name, column) ->
            files.put(MinMaxFile.name(name), file(column, block, selection, allocator)));
    return files;
  }

  private static byte[] file(
      TypedExpression column, List<FieldVector> block, int[] selection, BufferAllocator allocator) {
    String owner = column.columns().iterator().next();
    FieldVector whole =
        block.stream().filter(one -> one.getName().equals(owner)).findFirst().orElseThrow();
    if (column instanceof TypedExpression.ColumnReference) {
      return MinMaxFile.write(column.type(), whole, selection);
    }
    int rows = selection.length;
    try (FieldVector chosen = Gather.take(whole, selection, rows, allocator);
        FieldVector values =
            column.evaluate(
                new VectorSchemaRoot(List.of(whole.getField()), List.of(chosen), rows),
                allocator)) {
      return MinMaxFile.write(column.type(), values, IntStream.range(0, rows).toArray());
    }
  }

  /** Adds rows. The vectors are borrowed, and have the names of their columns. */
  public void add(List<FieldVector> block, int rows) {
    if (rows > 0 && !columns.isEmpty()) {
      int[] all = IntStream.range(0, rows).toArray();
      columns.forEach((name, column) -> add(name, file(column, block, all, allocator)));
    }
  }

  /** Adds the rows of a part by its files. */
  public void add(LoadedPart part) throws IOException {
    for (String name : columns.keySet()) {
      add(
          name,
          part.readAll(MinMaxFile.nameAmong(part.files().keySet(), name), MinMaxFile.LIMIT_BYTES));
    }
  }

  /** Whether a part lacks a file. Earlier releases wrote that of a subcolumn's whole column. */
  public boolean lacksFiles(LoadedPart part) {
    return part.rowCount() > 0
        && columns.entrySet().stream()
            .anyMatch(
                one ->
                    !(one.getValue() instanceof TypedExpression.ColumnReference)
                        && !part.files()
                            .containsKey(
                                MinMaxFile.nameAmong(part.files().keySet(), one.getKey())));
  }

  private void add(String name, byte[] range) {
    files.merge(
        MinMaxFile.name(name),
        range,
        (a, b) -> united(MinMaxFile.name(name), columns.get(name).type(), a, b));
  }

  private byte[] united(String name, DataType type, byte[] a, byte[] b) {
    if (Arrays.equals(a, b)) {
      return a;
    }
    try (FieldVector all = ArrowMapping.field(name, type).createVector(allocator)) {
      int rows = 0;
      for (byte[] range : List.of(a, b)) {
        try (FieldVector two = ArrowMapping.field(name, type).createVector(allocator)) {
          MinMaxFile.read(range, name, type, two);
          Gather.appendRange(two, 0, 2, all, rows);
          rows += 2;
        }
      }
      Vectors.finish(all, rows);
      return MinMaxFile.write(type, all, IntStream.range(0, rows).toArray());
    }
  }

  /** By name; none without rows. */
  public Map<String, byte[]> files() {
    return files;
  }
}
