package io.coppice.query.source;

import io.coppice.expression.compile.InsertingUser;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.settings.InsertSetting;
import io.coppice.rowformat.read.ColumnarInput;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/** The rows of an input, each batch with all columns of its table in their order and types. */
public final class ReaderRows implements Rows {
  private final Context context;
  private final List<OutputColumn> columns;
  private final TableDefinition table;
  private final Map<String, DataType> types = new HashMap<>();
  private final BatchReader reader;
  private final InputStream in;
  private VectorSchemaRoot read;
  private final List<FieldVector> made = new ArrayList<>();
  private VectorSchemaRoot batch;

  /** The settings and the name of the input. */
  private FormatSettings formats = FormatSettings.DEFAULT;

  private String name = "";
  private long rowsBefore;

  /** A reader of a table's columns and the stream it reads, both taken over. */
  public ReaderRows(
      Context context,
      List<OutputColumn> columns,
      TableDefinition table,
      BatchReader reader,
      InputStream in) {
    this.context = context;
    this.columns = columns;
    this.table = table;
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    this.reader = reader;
    this.in = in;
  }

  /**
   * The rows of a stream, which is closed with them.
   *
   * @param inferred whether the table's columns were inferred, from this input or from another
   * @param listed the columns that the input has; none stands for all
   */
  public static Rows open(
      Context context,
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      boolean inferred,
      List<String> listed,
      Workers parsers) {
    return open(
        context,
        format,
        in,
        name,
        table,
        inferred ? context.formats().withInferredColumns() : context.formats(),
        listed,
        parsers);
  }

  /** The same under other settings than the statement's. */
  public static Rows open(
      Context context,
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      FormatSettings formats,
      List<String> listed,
      Workers parsers) {
    BatchReader.Options options =
        options(context, formats, listed)
            .within(
                context.blockRows(),
                InsertSetting.segment(
                    context.settings(), InsertSetting.fileBlocks(context.settings())));
    BatchReader reader = BatchReader.open(format, in, name, table, options, context.allocator());
    List<OutputColumn> columns =
        table.storedColumns().stream()
            .map(column -> new OutputColumn(column.name(), column.type()))
            .toList();
    ReaderRows rows =
        new ReaderRows(
            context, columns, table, reader.on(parsers.executor(), parsers.threads()), in);
    rows.formats = formats;
    rows.name = name;
    return rows;
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    release();
    Optional<VectorSchemaRoot> given = reader.next();
    if (given.isEmpty()) {
      return false;
    }
    read = given.get();
    Map<String, Typed> vectors = new HashMap<>();
    for (Field field : read.getSchema().getFields()) {
      vectors.put(field.getName(), new Typed(read.getVector(field), ArrowMapping.typeOf(field)));
    }
    List<FieldVector> all = columns.stream().map(column -> vector(column, vectors)).toList();
    batch = Batches.of(Batches.schema(columns), all, read.getRowCount());
    rowsBefore += read.getRowCount();
    return true;
  }

  /**
   * A column of the input in the type that is wanted, or what stands for one that is lacking.
   *
   * @param known the columns of the input, and those made so far. Each is made once, so that a
   *     default sees the others' values
   */
  private FieldVector vector(OutputColumn column, Map<String, Typed> known) {
    Typed given = known.get(column.name());
    if (given != null && given.type().equals(column.type())) {
      return given.vector();
    }
    FieldVector vector =
        given == null || formats.unread().contains(column.name())
            ? missing(column, known)
            : converted(column, given.type());
    known.put(column.name(), new Typed(vector, column.type()));
    return vector;
  }

  private record Typed(FieldVector vector, DataType type) {}

  private FieldVector converted(OutputColumn column, DataType given) {
    if (formats.inferred()) {
      try {
        FieldVector vector =
            ExactConversion.convert(
                read.getVector(column.name()),
                given,
                column.name(),
                column.type(),
                false,
                context.surroundings(),
                context.allocator());
        made.add(vector);
        return vector;
      } catch (RefusedValue e) {
        throw ColumnarInput.withWayOut(e.in(column.name(), rowsBefore).within(name));
      }
    }
    return evaluated(
        context
            .compiler(Map.of(column.name(), given))
            .compile(ExpressionCompiler.stored(Identifier.of(column.name()), column.type())),
        read,
        column);
  }

  private FieldVector missing(OutputColumn column, Map<String, Typed> known) {
    Optional<Expression> value = table.column(column.name()).flatMap(ColumnDefinition::expression);
    if (value.isEmpty()) {
      FieldVector vector =
          ArrowMapping.field(column.name(), column.type()).createVector(context.allocator());
      made.add(vector);
      Vectors.reserve(vector, read.getRowCount());
      if (table.column(column.name()).filter(one -> !one.stored()).isPresent()) {
        Defaults.of(column.type()).appendAbsent(vector, 0, read.getRowCount());
      } else {
        Defaults.of(column.type()).appendMissing(vector, 0, read.getRowCount());
      }
      Vectors.finish(vector, read.getRowCount());
      return vector;
    }

    TypedExpression compiled =
        context.compiler(types).compile(ExpressionCompiler.stored(value.get(), column.type()));
    List<OutputColumn> needed =
        compiled.columns().stream().map(name -> new OutputColumn(name, types.get(name))).toList();
    List<FieldVector> inputs = needed.stream().map(one -> vector(one, known)).toList();
    return evaluated(
        compiled, Batches.of(Batches.schema(needed), inputs, read.getRowCount()), column);
  }

  private FieldVector evaluated(TypedExpression value, VectorSchemaRoot input, OutputColumn as) {
    FieldVector vector =
        value.evaluate(input, ArrowMapping.field(as.name(), as.type()), context.allocator());
    made.add(vector);
    return vector;
  }

  private void release() {
    Vectors.close(made);
    made.clear();
    if (read != null) {
      read.close();
      read = null;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public void close() throws IOException {
    release();
    try {
      reader.close();
    } finally {
      in.close();
    }
  }

  /** A table with the columns of a structure, such as {@code a Int8, b String}. */
  public static TableDefinition table(String structure) {
    return TableDefinition.parse(
        "ATTACH TABLE input (" + structure + ") ENGINE = MergeTree ORDER BY tuple()",
        Profile.MODERN);
  }

  /** The threads that parse a statement's input. */
  public static Workers parsers(Context context) {
    return InsertKeys.INPUT_FORMAT_PARALLEL_PARSING.in(context.settings())
        ? context.workers()
        : Workers.NONE;
  }

  /** The options with which a statement reads an input. */
  public static BatchReader.Options options(Context context, List<String> columns) {
    return options(context, context.formats(), columns);
  }

  public static BatchReader.Options options(
      Context context, FormatSettings formats, List<String> columns) {
    return new BatchReader.Options(
        context.surroundings().zone(),
        BatchReader.Options.DEFAULT.batchRows(),
        context.formats().is(FormatSetting.SKIP_UNKNOWN_FIELDS),
        InsertingUser.in(context.surroundings(), context.insertingUser()),
        formats,
        columns);
  }
}
