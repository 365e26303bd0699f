package io.coppice.query.file;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.source.ColumnSupply;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.rowformat.columnar.ColumnarFile;
import io.coppice.rowformat.columnar.ColumnarFile.RowRange;
import io.coppice.rowformat.read.ColumnarInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Some of the wanted columns, for the row groups of one file. A column is read, has the file's one
 * value, or is computed from its default because the file lacks it. Immutable.
 */
final class GroupColumns {
  private final Context context;
  private final TableDefinition table;
  private final ColumnarInput input;
  private final Map<String, Values> constants;
  private final List<OutputColumn> columns;
  private final Schema schema;
  private final List<String> read;
  private final Schema readSchema;
  private final Map<String, TypedExpression> missing = new HashMap<>();
  private final List<RandomDefault> random = new ArrayList<>();

  /** A column that is added to those read. The schema is that of the batch which has it. */
  private record RandomDefault(TypedExpression value, Schema schema) {}

  /**
   * @param constants the values of the file's path
   */
  GroupColumns(
      Context context,
      TableDefinition table,
      ColumnarInput input,
      Map<String, Values> constants,
      List<OutputColumn> columns) {
    this.context = context;
    this.table = table;
    this.input = input;
    this.constants = constants;
    this.columns = columns;
    this.schema = Batches.schema(columns);
    Map<String, DataType> given = input.types();
    Set<String> names = new LinkedHashSet<>();
    ColumnSupply supply =
        new ColumnSupply(
            new DeclaredColumns(TableName.of("file"), Optional.empty(), table.columns()),
            given,
            Map.of());
    Map<OutputColumn, TypedExpression> drawn = new LinkedHashMap<>();
    for (OutputColumn column :
        supply.randomColumns(
            columns.stream()
                .map(OutputColumn::name)
                .filter(name -> !constants.containsKey(name) && !RowNumbers.isNamed(name, table))
                .toList())) {
      drawn.put(column, supply.compile(context, column.name()));
      names.addAll(drawn.get(column).columns());
      supply = supply.with(column);
    }
    for (OutputColumn column : columns) {
      if (constants.containsKey(column.name()) || RowNumbers.isNamed(column.name(), table)) {
        continue;
      }
      if (given.containsKey(column.name())) {
        names.add(column.name());
        continue;
      }
      TypedExpression value = supply.compile(context, column.name());
      missing.put(column.name(), value);
      names.addAll(value.columns());
    }
    this.read = names.stream().filter(given::containsKey).toList();
    List<OutputColumn> present = new ArrayList<>();
    read.forEach(name -> present.add(new OutputColumn(name, given.get(name))));
    this.readSchema = Batches.schema(present);
    drawn.forEach(
        (column, value) -> {
          present.add(column);
          random.add(new RandomDefault(value, Batches.schema(present)));
        });
  }

  /** Whether a column depends on a random default. */
  boolean isRandom() {
    return !random.isEmpty() || input.hasRandomDefault(read);
  }

  /** The columns of the file that they need. */
  List<String> read() {
    return read;
  }

  /**
   * Reads some ranges of a row group. The caller closes the result.
   *
   * @param rowsBefore how many rows the earlier row groups have
   */
  Reader open(int group, long rowsBefore, List<RowRange> ranges) throws IOException {
    boolean byOffsets = FileKeys.INPUT_FORMAT_PARQUET_USE_OFFSET_INDEX.in(context.settings());
    return new Reader(
        input.read(group, read, rowsBefore, byOffsets ? ranges : List.of()), rowsBefore);
  }

  /** Confined to one thread. */
  final class Reader implements AutoCloseable {
    private final ColumnarFile.GroupReader reader;
    private final DictionaryResults results = new DictionaryResults();
    private final long rowsBefore;
    private long position;

    private Reader(ColumnarFile.GroupReader reader, long rowsBefore) {
      this.rowsBefore = rowsBefore;
      this.reader = reader;
    }

    /** The rows from one on, and one at least. Its range must have so many left. */
    ColumnBatch next(long from, int maxRows, BatchMemory memory) throws IOException {
      if (from > position) {
        try (BatchMemory skipped = new BatchMemory(context.allocator())) {
          reader.skip(from - position, skipped);
        }
      }
      int rows = reader.next(maxRows, memory);
      position = from + rows;
      ColumnBatch stored = new ColumnBatch(readSchema, reader.columns(), rows, results);
      for (RandomDefault column : random) {
        List<BatchColumn> more = new ArrayList<>(stored.columns());
        more.add(column.value().column(new TypedExpression.Batch(stored, memory)));
        stored = stored.with(column.schema(), more, rows);
      }
      List<BatchColumn> all = new ArrayList<>(columns.size());
      for (OutputColumn column : columns) {
        Values constant = constants.get(column.name());
        if (constant == null && RowNumbers.isNamed(column.name(), table)) {
          all.add(RowNumbers.of(rowsBefore + from, rows, memory));
          continue;
        }
        TypedExpression value = missing.get(column.name());
        all.add(
            constant != null
                ? BatchColumn.repeating(constant, column.type(), rows, memory)
                : value != null
                    ? value.column(new TypedExpression.Batch(stored, memory))
                    : stored.column(column.name()));
      }
      return stored.with(schema, all, rows);
    }

    @Override
    public void close() {
      reader.close();
    }
  }
}
