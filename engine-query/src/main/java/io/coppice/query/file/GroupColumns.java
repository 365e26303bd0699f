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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Some of the wanted columns, for the row groups of one file. A column is read, has the file's one
 * value, or is computed from its default where the file lacks it or has NULL. Immutable.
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
  private final Map<String, TypedExpression> computed = new HashMap<>();
  private final List<Step> steps = new ArrayList<>();
  private final boolean random;

  /**
   * A column that is added to those read, or replaces one.
   *
   * @param schema of the batch that has it
   */
  private record Step(TypedExpression value, int place, Schema schema) {}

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
        ColumnSupply.ofFile(
            new DeclaredColumns(TableName.of("file"), Optional.empty(), table.columns()),
            given,
            input.defaulted());
    List<String> wanted =
        columns.stream()
            .map(OutputColumn::name)
            .filter(name -> !constants.containsKey(name) && !RowNumbers.isNamed(name, table))
            .toList();
    List<OutputColumn> first = supply.computedFirst(wanted);
    this.random = first.stream().map(OutputColumn::name).anyMatch(supply::isRandom);
    List<TypedExpression> values = new ArrayList<>();
    for (OutputColumn column : first) {
      TypedExpression value = supply.compile(context, column.name());
      values.add(value);
      names.addAll(value.columns());
      supply = supply.with(column);
    }
    for (String name : wanted) {
      if (supply.isComplete(name)) {
        names.add(name);
      } else {
        computed.put(name, supply.compile(context, name));
        names.addAll(computed.get(name).columns());
      }
    }
    this.read = names.stream().filter(given::containsKey).toList();
    List<OutputColumn> present = new ArrayList<>();
    read.forEach(name -> present.add(new OutputColumn(name, given.get(name))));
    this.readSchema = Batches.schema(present);
    for (int i = 0; i < first.size(); i++) {
      int place = read.indexOf(first.get(i).name());
      put(present, place, first.get(i));
      steps.add(new Step(values.get(i), place, Batches.schema(present)));
    }
  }

  /** Replaces an element, or adds one if the place is negative. */
  private static <T> void put(List<T> list, int place, T element) {
    if (place < 0) {
      list.add(element);
    } else {
      list.set(place, element);
    }
  }

  /** Whether a column depends on a random default. */
  boolean isRandom() {
    return random;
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
      for (Step step : steps) {
        List<BatchColumn> more = new ArrayList<>(stored.columns());
        put(more, step.place(), step.value().column(new TypedExpression.Batch(stored, memory)));
        stored = stored.with(step.schema(), more, rows);
      }
      List<BatchColumn> all = new ArrayList<>(columns.size());
      for (OutputColumn column : columns) {
        Values constant = constants.get(column.name());
        if (constant == null && RowNumbers.isNamed(column.name(), table)) {
          all.add(RowNumbers.of(rowsBefore + from, rows, memory));
          continue;
        }
        TypedExpression value = computed.get(column.name());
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
