package io.coppice.rowformat.read;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.sent.MissingValues;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.FormatSetting;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A batch that is being filled row by row: a vector per column of the input, and per column the
 * rows that lack a value. At the end those get the column's default: of its type, or what its
 * DEFAULT expression gives for that row.
 *
 * <p>Confined to one thread. Until {@link #finish} it owns its vectors.
 */
final class RowBatch {
  private final TableDefinition table;
  private final List<ColumnDefinition> columns;
  private final BatchReader.Options options;
  private final BufferAllocator allocator;
  private final FieldVector[] vectors;
  private final Defaults[] defaults;
  private final BitSet[] missing;
  private int rows;
  private int reserved;
  private RowBatch scratch;

  RowBatch(
      TableDefinition table,
      List<ColumnDefinition> columns,
      BatchReader.Options options,
      int rowsAtFirst,
      BufferAllocator allocator) {
    this.table = table;
    this.columns = columns;
    this.options = options;
    this.allocator = allocator;
    this.vectors = new FieldVector[columns.size()];
    this.defaults = new Defaults[columns.size()];
    this.missing = new BitSet[columns.size()];
    boolean done = false;
    try {
      for (int i = 0; i < vectors.length; i++) {
        DataType type = columns.get(i).type();
        vectors[i] = ArrowMapping.field(columns.get(i).name(), type).createVector(allocator);
        defaults[i] = Defaults.of(type);
        missing[i] = new BitSet();
      }
      reserve(rowsAtFirst);
      done = true;
    } finally {
      if (!done) {
        close();
      }
    }
  }

  private void reserve(int count) {
    for (FieldVector vector : vectors) {
      Vectors.reserve(vector, count);
    }
    reserved = count;
  }

  /** Number of the row to fill next; there is room for it. */
  int row() {
    if (rows == reserved) {
      reserve(reserved * 2);
    }
    return rows;
  }

  /** Makes room for more rows than the next. */
  void room(int count) {
    if (rows + count > reserved) {
      reserve(Math.max(rows + count, reserved * 2));
    }
  }

  int rows() {
    return rows;
  }

  FieldVector vector(int column) {
    return vectors[column];
  }

  /** Notes that the row being filled has no value in a column. */
  void missing(int column) {
    missing[column].set(rows);
    defaults[column].appendMissing(vectors[column], rows, 1);
  }

  /** A batch of the same columns to try a row on, which this one owns. */
  RowBatch scratch() {
    if (scratch != null && scratch.rows >= 1024) {
      dropScratch();
    }
    if (scratch == null) {
      scratch = new RowBatch(table, columns, options, 16, allocator);
    }
    return scratch;
  }

  void dropScratch() {
    if (scratch != null) {
      scratch.close();
      scratch = null;
    }
  }

  /** Ends the row being filled. */
  void endRow() {
    rows++;
  }

  /** The batch, with missing values filled; the caller closes it. */
  VectorSchemaRoot finish() {
    dropScratch();
    for (FieldVector vector : vectors) {
      Vectors.finish(vector, rows);
    }
    Map<String, FieldVector> given = new LinkedHashMap<>();
    boolean expressions = options.settings().is(FormatSetting.DEFAULTS_FOR_OMITTED_FIELDS);
    for (int i = 0; i < vectors.length; i++) {
      boolean allMissing = expressions && missing[i].cardinality() == rows;
      if (allMissing) {
        vectors[i].close();
      } else {
        given.put(columns.get(i).name(), vectors[i]);
      }
      vectors[i] = null;
    }
    boolean done = false;
    try {
      InputColumn.requireValues(
          table,
          options,
          name ->
              rows > 0
                  && IntStream.range(0, missing.length)
                      .noneMatch(i -> missing[i].isEmpty() && columns.get(i).name().equals(name)));
      Map<String, BitSet> lacking = new LinkedHashMap<>();
      if (expressions) {
        for (int i = 0; i < missing.length; i++) {
          lacking.put(columns.get(i).name(), missing[i]);
        }
      }
      SentValues sent = SentValues.of(rows, given.keySet(), lacking);
      new MissingValues(
              table,
              options.surroundings(),
              lacking,
              column -> InputColumn.isExpected(column, options),
              rows,
              allocator)
          .fill(given);
      VectorSchemaRoot root = new SentBatch(new ArrayList<>(given.values()), sent);
      done = true;
      return root;
    } finally {
      if (!done) {
        Vectors.close(List.copyOf(given.values()));
      }
    }
  }

  /** Gives back the vectors of a batch that is not finished. */
  void close() {
    dropScratch();
    for (int i = 0; i < vectors.length; i++) {
      if (vectors[i] != null) {
        vectors[i].close();
        vectors[i] = null;
      }
    }
  }
}
