package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Query;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.NearNames;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.InputTable;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.NumbersRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.file.FileCall;
import io.coppice.query.shard.ShardFunctions;
import io.coppice.query.source.ParsedStructures;
import io.coppice.query.source.RandomTable;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.BaseIntVector;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;

/** The table functions that generate or read rows, such as {@code numbers} and {@code file}. */
public final class TableFunctions {
  public static final String INPUT = "input";

  /** The name among a statement's inputs of the rows of {@code input()}. No table has it. */
  public static final String INSERTED_ROWS = "\0input";

  public static final List<String> NAMES =
      Stream.concat(
              Stream.of(
                  "numbers",
                  "numbers_mt",
                  "zeros",
                  "zeros_mt",
                  "generate_series",
                  "generateSeries",
                  "values",
                  "format",
                  "file",
                  "s3",
                  "url",
                  INPUT,
                  "null",
                  "generateRandom",
                  "merge",
                  BrokenRowsFunction.NAME,
                  SharedTableFunction.NAME,
                  SharedTableFunction.OF_LOCATION,
                  "view"),
              ShardFunctions.NAMES.stream())
          .toList();

  private final Context context;

  public TableFunctions(Context context) {
    this.context = context;
  }

  /**
   * The rows that a function gives.
   *
   * @throws EngineException UNKNOWN_FUNCTION, and what is wrong with the arguments
   */
  Rows open(FunctionCall call) throws IOException {
    return switch (call.name().toLowerCase(java.util.Locale.ROOT)) {
      case "numbers", "numbers_mt" -> numbers(call);
      case "zeros", "zeros_mt" -> zeros(call);
      case "generate_series", "generateseries" -> series(call);
      case "format" -> format(call);
      case "values" -> values(call);
      case "generaterandom" -> random(call);
      case INPUT -> input();
      case "null" -> FixedRows.empty(columns(text(call, 0, "structure")), context.allocator());
      default ->
          throw EngineException.of(
              ErrorCode.UNKNOWN_FUNCTION,
              "table function %s is not supported%s",
              call.name(),
              NearNames.hint(call.name(), NAMES) + "; there are " + String.join(", ", NAMES));
    };
  }

  private Rows input() throws IOException {
    InputTable rows = context.inputs().get(INSERTED_ROWS);
    if (rows == null) {
      throw new EngineException(
          ErrorCode.INVALID_USAGE_OF_INPUT,
          "input() has rows only in a statement of the form INSERT … SELECT … FROM input('structure') FORMAT name");
    }
    return rows.open(context);
  }

  /** The arguments of {@code file}, {@code s3} or {@code url}. */
  public FileCall files(FunctionCall call) {
    return new FileCall(call, this::texts);
  }

  /** {@code generateRandom([structure,] [seed[, longest string[, longest array]]])}. */
  private Rows random(FunctionCall call) throws IOException {
    int first = RandomTable.hasStructure(call) ? 1 : 0;
    long[] numbers = {context.surroundings().random().nextLong(), 10, 10};
    if (call.arguments().size() > numbers.length + first) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "generateRandom takes a structure and at most 3 numbers");
    }
    for (int i = first; i < call.arguments().size(); i++) {
      if (!(call.arguments().get(i) instanceof Literal.NullLiteral)) {
        numbers[i - first] =
            QueryConstants.unsigned(context, "generateRandom", call.arguments().get(i));
      }
    }
    List<OutputColumn> columns =
        columns(first == 1 ? text(call, 0, "structure") : RandomTable.structure(numbers[0]));
    String select = new RandomTable(numbers[1], numbers[2]).query(columns, numbers[0]);
    return QueryPlanner.of(context).plan(((Query) Parser.statement(select)).body());
  }

  static void requireCount(FunctionCall call, int least, int most, String expected) {
    if (call.arguments().size() < least || call.arguments().size() > most) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "%s has %d arguments, expected (%s)",
          call.name(),
          call.arguments().size(),
          expected);
    }
  }

  private Rows zeros(FunctionCall call) {
    requireCount(call, 0, 1, "[count]");
    Rows rows = numbers(call);
    return new ProjectRows(
        rows,
        List.of(new OutputColumn("zero", PlainType.UINT8)),
        List.of(context.compiler(Map.of()).compile(Literal.IntegerLiteral.of(0))),
        context.allocator());
  }

  private Rows series(FunctionCall call) {
    requireCount(call, 2, 3, "first, last[, step]");
    long[] values = {0, 0, 1};
    for (int i = 0; i < call.arguments().size(); i++) {
      values[i] = QueryConstants.unsigned(context, call.name(), call.arguments().get(i));
    }
    if (values[2] == 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s: step 0, expected 1 or more", call.text());
    }
    long steps = Long.divideUnsigned(values[1] - values[0], values[2]);
    long count =
        Long.compareUnsigned(values[0], values[1]) > 0 ? 0 : steps == -1 ? steps : steps + 1;
    return new NamedRows(
        new NumbersRows(values[0], count, values[2], context.blockRows(), context.allocator()),
        List.of(new OutputColumn("generate_series", PlainType.UINT64)));
  }

  private Rows format(FunctionCall call) throws IOException {
    requireCount(call, 2, 3, "format[, structure], data");
    int last = call.arguments().size() - 1;
    byte[] data = ByteText.bytes(text(call, last, "data"));
    return new InputTable(
            "the data of format()",
            DataFormat.inputNamed(text(call, 0, "format")),
            last == 2
                ? Optional.of(text(call, 1, "structure")).filter(text -> !text.equals("auto"))
                : Optional.empty(),
            () -> new ByteArrayInputStream(data))
        .open(context);
  }

  private Rows numbers(FunctionCall call) {
    int arguments = call.arguments().size();
    if (arguments == 0) {
      return NumbersRows.all(context.blockRows(), context.allocator());
    }
    if (arguments > 3) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "%s has %d arguments, expected numbers(n), numbers(first, n) or numbers(first, n, step)",
          call.text(),
          arguments);
    }
    long[] values = new long[arguments];
    for (int i = 0; i < arguments; i++) {
      values[i] =
          QueryConstants.unsigned(
              context, call.name(), Subqueries.inSession(context, call.arguments().get(i)));
    }
    if (arguments == 3) {
      if (values[2] == 0) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "%s: step %d, expected 1 or more", call.text(), values[2]);
      }
      long count =
          Long.divideUnsigned(values[1], values[2])
              + (Long.remainderUnsigned(values[1], values[2]) == 0 ? 0 : 1);
      return new NumbersRows(values[0], count, values[2], context.blockRows(), context.allocator());
    }
    return arguments == 1
        ? new NumbersRows(0, values[0], context.blockRows(), context.allocator())
        : new NumbersRows(values[0], values[1], context.blockRows(), context.allocator());
  }

  /** The text that a constant argument is. */
  public String text(FunctionCall call, int index, String what) {
    if (index >= call.arguments().size()) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "%s: the %s is missing", call.text(), what);
    }
    Expression argument = call.arguments().get(index);
    return texts(argument)
        .filter(texts -> texts.size() == 1)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
                    "%s: the %s is %s, expected a constant string",
                    call.text(),
                    what,
                    argument.text()))
        .get(0);
  }

  /** The strings of a constant string or array of strings; empty if it is neither. */
  private Optional<List<String>> texts(Expression argument) {
    if (argument.bare() instanceof Expression.Identifier name && name.parts().size() == 1) {
      return Optional.of(name.parts()); // a format may be written without quotes
    }
    if (argument.bare() instanceof Literal.StringLiteral text) {
      return Optional.of(List.of(text.value()));
    }
    TypedExpression compiled =
        context.compiler(Map.of()).compile(Subqueries.inSession(context, argument));
    try (VectorSchemaRoot one = Batches.bare(1);
        FieldVector value =
            compiled.evaluate(
                one, ArrowMapping.field("argument", compiled.type()), context.allocator())) {
      if (!((value instanceof ListVector list ? list.getDataVector() : value)
              instanceof VarCharVector texts)
          || texts.getNullCount() > 0) {
        return Optional.empty();
      }
      return Optional.of(
          IntStream.range(0, texts.getValueCount())
              .mapToObj(i -> ByteText.of(texts.get(i)))
              .toList());
    }
  }

  public static List<OutputColumn> columns(String structure) {
    return ParsedStructures.columns(structure);
  }

  private Rows values(FunctionCall call) {
    List<Expression> arguments = call.arguments();
    Optional<List<OutputColumn>> declared =
        arguments.size() > 1 && arguments.get(0).bare() instanceof Literal.StringLiteral first
            ? structure(first.value())
            : Optional.empty();
    List<List<Expression>> rows = new ArrayList<>();
    for (Expression row : arguments.subList(declared.isPresent() ? 1 : 0, arguments.size())) {
      rows.add(elements(row));
    }
    if (rows.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s has no rows; expected values('a Int8, b String', (1, 'x'), (2, 'y'))",
          call.text());
    }
    List<OutputColumn> columns = declared.orElseGet(() -> guessed(rows));
    List<FieldVector> vectors = Batches.vectors(columns, context.allocator());
    boolean done = false;
    try {
      for (int row = 0; row < rows.size(); row++) {
        if (rows.get(row).size() != columns.size()) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "values: row %d has %d values, expected %d",
              row + 1,
              rows.get(row).size(),
              columns.size());
        }
        for (int i = 0; i < columns.size(); i++) {
          value(rows.get(row).get(i), columns.get(i), vectors.get(i), row);
        }
      }
      vectors.forEach(vector -> Vectors.finish(vector, rows.size()));
      Rows all = new FixedRows(columns, vectors, rows.size());
      done = true;
      return all;
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
    }
  }

  private static Optional<List<OutputColumn>> structure(String text) {
    try {
      return Optional.of(columns(text));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // a text among the rows
    }
  }

  private static List<Expression> elements(Expression row) {
    if (row instanceof FunctionCall tuple && tuple.name().equals("tuple")) {
      return tuple.arguments();
    }
    return List.of(row.bare());
  }

  private List<OutputColumn> guessed(List<List<Expression>> rows) {
    List<OutputColumn> columns = new ArrayList<>();
    for (int i = 0; i < rows.get(0).size(); i++) {
      int column = i;
      List<Expression> all =
          rows.stream().filter(row -> row.size() > column).map(row -> row.get(column)).toList();
      DataType array =
          context.compiler(Map.of()).typeOf(new FunctionCall("array", List.of(), all, false));
      columns.add(
          new OutputColumn("c" + (i + 1), ((DataType.ArrayType) array.storage()).element()));
    }
    return columns;
  }

  /** Stores a literal that needs no conversion, which is much quicker than compiling one. */
  private static boolean putAsItIs(Expression value, DataType type, FieldVector to, int row) {
    DataType plain = type instanceof DataType.NullableType nullable ? nullable.inner() : type;
    if (value instanceof Literal.StringLiteral text && plain == PlainType.STRING) {
      byte[] bytes = text.bytes();
      Vectors.reserve(to, row + 1);
      Vectors.putBytes(bytes, 0, bytes.length, to, row);
    } else if (value instanceof Literal.IntegerLiteral number
        && (plain == PlainType.INT32 || plain == PlainType.INT64)
        && number.value().bitLength() < Byte.SIZE * plain.widthBytes()) {
      Vectors.reserve(to, row + 1);
      ((BaseIntVector) to).setWithPossibleTruncate(row, number.value().longValue());
    } else {
      return false;
    }
    if (type.nullable()) {
      BitVectorHelper.setBit(to.getValidityBuffer(), row);
    }
    return true;
  }

  private void value(Expression value, OutputColumn column, FieldVector to, int row) {
    if (putAsItIs(value, column.type(), to, row)) {
      return;
    }
    TypedExpression compiled =
        context.compiler(Map.of()).compile(ExpressionCompiler.stored(value, column.type()));
    try (VectorSchemaRoot one = Batches.bare(1);
        FieldVector made = compiled.evaluate(one, to.getField(), context.allocator())) {
      Gather.append(made, new int[] {0}, 0, 1, to, row);
    } catch (EngineException e) {
      throw e.within("values, row " + (row + 1) + ", column " + column.name());
    }
  }
}
