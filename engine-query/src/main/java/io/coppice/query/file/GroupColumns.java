package io.coppice.query.file;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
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
 * value, or is computed from its default because the file lacks it. Immutable.
 */
final class GroupColumns {
  private final Context context;
  private final ColumnarInput input;
  private final Map<String, Values> constants;
  private final List<OutputColumn> columns;
  private final Schema schema;
  private final List<String> read;
  private final Schema readSchema;
  private final Map<String, TypedExpression> missing = new HashMap<>();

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
    this.input = input;
    this.constants = constants;
    this.columns = columns;
    this.schema = Batches.schema(columns);
    Map<String, DataType> given = input.types();
    Set<String> names = new LinkedHashSet<>();
    for (OutputColumn column : columns) {
      if (constants.containsKey(column.name())) {
        continue;
      }
      if (given.containsKey(column.name())) {
        names.add(column.name());
        continue;
      }
      DeclaredColumns declared =
          new DeclaredColumns(TableName.of("file"), Optional.empty(), table.columns());
      TypedExpression value =
          context
              .compiler(given)
              .compile(new ColumnSupply(declared, given, Map.of()).value(column.name()));
      missing.put(column.name(), value);
      names.addAll(value.columns());
    }
    this.read = List.copyOf(names);
    this.readSchema =
        Batches.schema(read.stream().map(name -> new OutputColumn(name, given.get(name))).toList());
  }

  /** The columns of the file that they need. */
  List<String> read() {
    return read;
  }

  /**
   * Reads a row group from one of its rows on. The caller closes the result.
   *
   * @param rowsBefore how many rows the earlier row groups have
   */
  Reader open(int group, long rowsBefore, long from) throws IOException {
    ColumnarFile.GroupReader reader = input.read(group, read, rowsBefore);
    try (BatchMemory memory = new BatchMemory(context.allocator())) {
      if (from > 0) {
        reader.skip(from, memory);
      }
      return new Reader(reader);
    } catch (IOException | RuntimeException | Error e) {
      reader.close();
      throw e;
    }
  }

  /** Confined to one thread. */
  final class Reader implements AutoCloseable {
    private final ColumnarFile.GroupReader reader;
    private final DictionaryResults results = new DictionaryResults();

    private Reader(ColumnarFile.GroupReader reader) {
      this.reader = reader;
    }

    /** The next rows, one at least. The row group must have so many left. */
    ColumnBatch next(int maxRows, BatchMemory memory) throws IOException {
      int rows = reader.next(maxRows, memory);
      ColumnBatch stored = new ColumnBatch(readSchema, reader.columns(), rows, results);
      List<BatchColumn> all = new ArrayList<>(columns.size());
      for (OutputColumn column : columns) {
        Values constant = constants.get(column.name());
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
