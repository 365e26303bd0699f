package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.send.BrokenFile;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.text.BatchReader;
import io.coppice.query.context.Context;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Source;
import io.coppice.query.source.ReaderRows;
import io.coppice.query.source.RowsSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * {@code brokenRows(table)}: the rows of the files in the {@code broken/} directories of a
 * Distributed table.
 */
record BrokenRowsFunction(Context context, DistributedStorage table, List<List<String>> qualifiers)
    implements Source {
  static final String NAME = "brokenRows";

  private static final List<OutputColumn> VIRTUAL =
      List.of(
          new OutputColumn("_path", PlainType.STRING),
          new OutputColumn("_error", PlainType.STRING));

  static Source of(Context context, FunctionCall call, Optional<String> alias) throws IOException {
    TableFunctions.requireCount(call, 1, 1, "Distributed table");
    String name =
        call.arguments().get(0) instanceof Expression.Identifier word
            ? word.text()
            : new TableFunctions(context).text(call, 0, "table");
    if (!(context.engine().storage(EngineObjects.name(name, context.database()))
        instanceof DistributedStorage table)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s: %s is not a Distributed table; name one", NAME, name);
    }
    return new BrokenRowsFunction(
        context, table, alias.map(one -> List.of(List.of(one))).orElse(List.of()));
  }

  @Override
  public List<OutputColumn> visible() {
    return table.columns().stream()
        .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
        .map(column -> new OutputColumn(column.name(), column.type()))
        .toList();
  }

  @Override
  public Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    Stream.concat(visible().stream(), VIRTUAL.stream())
        .forEach(column -> types.putIfAbsent(column.name(), column.type()));
    return types;
  }

  @Override
  public Rows open(List<String> columns, Optional<Expression> filter) throws IOException {
    Set<String> named = new HashSet<>(columns);
    filter.ifPresent(condition -> condition.collectNames(named));
    List<OutputColumn> virtual =
        VIRTUAL.stream()
            .filter(
                column ->
                    named.contains(column.name())
                        && table.definition().column(column.name()).isEmpty())
            .toList();
    List<OutputColumn> all = Stream.concat(visible().stream(), virtual.stream()).toList();
    Rows rows =
        new ReaderRows(
            context,
            all,
            table.definition(),
            new Blocks(context, virtual, table.readBrokenFiles().iterator()),
            InputStream.nullInputStream());
    try (RowsSource source =
        new RowsSource(context, new CountedRows(rows, context.read()), Optional.empty())) {
      return source.open(columns, filter);
    }
  }

  /** The blocks of one file after another, with the virtual columns. */
  private static final class Blocks implements BatchReader {
    private final Context context;
    private final List<OutputColumn> virtual;
    private final Iterator<BrokenFile> files;
    private final Deque<VectorSchemaRoot> ready = new ArrayDeque<>();

    Blocks(Context context, List<OutputColumn> virtual, Iterator<BrokenFile> files) {
      this.virtual = virtual;
      this.context = context;
      this.files = files;
    }

    @Override
    public Optional<VectorSchemaRoot> next() throws IOException {
      while (ready.isEmpty() && files.hasNext()) {
        BrokenFile file = files.next();
        try (SpoolReader reader = new SpoolReader(context.allocator())) {
          reader.blocks(file.file(), block -> take(block, file));
        } catch (NoSuchFileException e) {
          // A retry has delivered it meanwhile.
        }
      }
      return Optional.ofNullable(ready.poll());
    }

    private void take(VectorSchemaRoot block, BrokenFile file) {
      List<FieldVector> vectors = new ArrayList<>();
      try {
        for (FieldVector vector : block.getFieldVectors()) {
          FieldVector own = vector.getField().createVector(context.allocator());
          vectors.add(own);
          vector.makeTransferPair(own).transfer();
        }
        for (OutputColumn column : virtual) {
          vectors.add(
              repeated(
                  column,
                  column.name().equals("_path") ? file.path() : file.reason(),
                  block.getRowCount()));
        }
      } catch (RuntimeException e) {
        Vectors.close(vectors);
        throw e;
      }
      ready.add(
          new VectorSchemaRoot(
              vectors.stream().map(FieldVector::getField).toList(), vectors, block.getRowCount()));
    }

    private FieldVector repeated(OutputColumn column, String text, int rows) {
      ColumnValues values = ColumnValues.of(column.type(), ZoneOffset.UTC);
      for (int row = 0; row < rows; row++) {
        values.set(row, text);
      }
      return values.toVector(column.name(), rows, context.allocator());
    }

    @Override
    public void close() {
      ready.forEach(VectorSchemaRoot::close);
      ready.clear();
    }
  }
}
