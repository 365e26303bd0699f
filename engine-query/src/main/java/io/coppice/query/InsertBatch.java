package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Storage;
import io.coppice.engine.access.UserAccess;
import io.coppice.expression.compile.InsertingUser;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Template;
import io.coppice.language.statement.Insert;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.exec.Batches;
import io.coppice.query.insert.Inserts;
import io.coppice.query.standard.StandardValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of a {@link Prepared} INSERT … VALUES. They are gathered by column on the heap, and
 * inserted by one statement.
 *
 * <p>Confined to the thread of its session. It needs no closing.
 */
public final class InsertBatch {
  private final Session session;
  private final Prepared prepared;
  private final Insert insert;
  private final List<ColumnDefinition> columns;
  private final RowBuffer buffer;

  /** For each row of VALUES, what gives each column its value from those of the parameters. */
  private final List<List<Function<Object[], Object>>> rows = new ArrayList<>();

  InsertBatch(Session session, Prepared prepared, Insert head, List<List<Template.Cell>> cells) {
    this.session = session;
    this.prepared = prepared;
    if (head.table().isEmpty() || head.infile().isPresent()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "VALUES with parameters can only be inserted into a table, not with INTO FUNCTION or FROM INFILE; write the values into the statement instead");
    }
    boolean standard = prepared.isStandard();
    Storage table =
        standard
            ? session.storageOfAnyCase(head.table().get())
            : session.storage(head.table().get());
    List<ColumnDefinition> all =
        standard
            ? StandardValues.columns(session.engine(), table, head.columns())
            : Inserts.columns(session.engine().route(table), head.columns());
    for (List<Template.Cell> row : cells) {
      if (row.size() != all.size()) {
        throw EngineException.of(
            ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
            "INSERT INTO %s: a row has %d values, expected %d",
            table.name().text(),
            row.size(),
            all.size());
      }
    }
    List<Integer> given =
        IntStream.range(0, all.size()).filter(i -> !isDefault(cells, i)).boxed().toList();
    for (List<Template.Cell> row : cells) {
      rows.add(
          given.stream()
              .map(
                  i ->
                      standard
                          ? standardSource(row.get(i), all.get(i))
                          : source(row.get(i), all.get(i).type()))
              .toList());
    }
    columns = given.stream().map(all::get).toList();
    buffer =
        new RowBuffer(
            new Schema(columns.stream().map(c -> ArrowMapping.field(c.name(), c.type())).toList()),
            session.zone());
    insert =
        new Insert(
            Optional.of(table.name()),
            Optional.empty(),
            columns.stream()
                .<Insert.InsertColumn>map(c -> new Insert.InsertColumn.Named(c.name()))
                .toList(),
            Optional.empty(),
            Optional.empty(),
            head.settings(),
            head.source());
  }

  private static boolean isDefault(List<List<Template.Cell>> cells, int column) {
    long count =
        cells.stream().filter(row -> row.get(column).text().equalsIgnoreCase("DEFAULT")).count();
    if (0 < count && count < cells.size()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "in VALUES with parameters, a column must be DEFAULT in all rows or in none; use"
              + " a separate INSERT for the other rows");
    }
    return count > 0;
  }

  private Function<Object[], Object> source(Template.Cell cell, DataType column) {
    int index = cell.parameter();
    if (index >= 0) {
      Optional<DataType> declared = prepared.parameters().get(index).type();
      if (declared.isEmpty() || declared.get().equals(column)) {
        return values -> values[index];
      }
      ColumnValues typed = ColumnValues.of(declared.get(), session.zone());
      return values -> {
        typed.set(0, values[index]);
        return typed.get(0);
      };
    }
    if (!cell.text().contains("?") && !cell.text().contains("{")) {
      Expression written = cell.bind().apply(none -> new Literal.NullLiteral());
      if (written instanceof Literal literal) {
        Object constant = constant(literal, cell.text(), column);
        return values -> constant;
      }
    }
    return values -> evaluated(cell.bind().apply(i -> prepared.expression(values, i)), column);
  }

  private Function<Object[], Object> standardSource(Template.Cell cell, ColumnDefinition column) {
    if (cell.parameter() >= 0) {
      Function<Object[], Object> given = source(cell, column.type());
      return values -> StandardValues.stored(given.apply(values), column, session.zone());
    }
    Optional<Object> plain = plainConstant(cell, column.type().bare());
    if (plain.isPresent()) {
      return values -> plain.get();
    }
    return values ->
        evaluated(
            StandardValues.stored(
                cell.bind().apply(i -> prepared.expression(values, i)),
                column,
                session.surroundings()),
            column.type());
  }

  /** The value of a literal that its column stores as it is. */
  private static Optional<Object> plainConstant(Template.Cell cell, DataType column) {
    if (cell.text().contains("?") || cell.text().contains("{")) {
      return Optional.empty();
    }
    Expression written = cell.bind().apply(none -> new Literal.NullLiteral());
    return (written instanceof Literal.IntegerLiteral && column.isNativeInteger())
            || (written instanceof Literal.StringLiteral && column == PlainType.STRING)
        ? Optional.of(constant((Literal) written, cell.text(), column))
        : Optional.empty();
  }

  private static Object constant(Literal literal, String text, DataType column) {
    if (literal instanceof Literal.FloatLiteral number) {
      boolean exact = !column.bare().isFloat();
      return exact ? text : (Object) number.value(); // the text has all its digits
    } else if (literal instanceof Literal.IntegerLiteral number) {
      return number.value().bitLength() < Long.SIZE
          ? (Object) number.value().longValue()
          : number.value();
    } else if (literal instanceof Literal.BoolLiteral flag) {
      return flag.value();
    }
    return literal instanceof Literal.StringLiteral string ? string.value() : null;
  }

  /** The value of an expression, converted as that of a plain INSERT … VALUES is. */
  private Object evaluated(Expression expression, DataType column) {
    String user = session.permissions().user().map(UserAccess::name).orElse("default");
    ExpressionCompiler compiler =
        ExpressionCompiler.of(Map.of())
            .in(InsertingUser.in(session.surroundings(), Optional.of(user)));
    TypedExpression compiled =
        compiler.compile(
            ExpressionCompiler.stored(
                CorrectedCalls.ofValue(
                    InsertingUser.bound(expression, compiler), session.surroundings().settings()),
                column));
    ColumnValues value = ColumnValues.of(column, session.zone());
    try (VectorSchemaRoot one = Batches.bare(1);
        FieldVector vector =
            compiled.evaluate(
                one, ArrowMapping.field("value", column), session.engine().allocator())) {
      value.load(vector, 0, 1);
    }
    return value.get(0);
  }

  /**
   * Adds the statement's rows with a value for each parameter. If one is refused, none is added.
   */
  public void add(Object... values) {
    prepared.requireCount(values);
    int before = buffer.rowCount();
    try {
      for (List<Function<Object[], Object>> row : rows) {
        for (int column = 0; column < row.size(); column++) {
          buffer.add(row.get(column).apply(values));
        }
        buffer.endRow();
      }
    } catch (RuntimeException | Error e) {
      buffer.truncate(before);
      throw e;
    }
  }

  /** Standard SQL has rounded the values to the types that the batch began with. */
  private void requireSameType(ColumnDefinition now) {
    for (ColumnDefinition column : columns) {
      if (column.name().equals(now.name())
          && !StandardValues.haveSameValues(column.type(), now.type())) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "the type of column %s was altered after this insert batch began; add the rows"
                + " again to a new batch",
            now.name());
      }
    }
  }

  /** The number of rows that wait. */
  public int rowCount() {
    return buffer.rowCount();
  }

  /** Inserts the rows as one INSERT. The batch is empty afterwards, also after a failure. */
  public QueryResult execute() throws IOException {
    try {
      return session.execute(
          insert,
          new InsertBlocks() {
            @Override
            public void begin(Schema expected, List<ColumnDefinition> table) {
              if (prepared.isStandard()) {
                table.forEach(InsertBatch.this::requireSameType);
              }
            }

            @Override
            public Optional<VectorSchemaRoot> next() {
              if (buffer.rowCount() == 0) {
                return Optional.empty();
              }
              VectorSchemaRoot batch = buffer.toBatch(session.engine().allocator());
              buffer.clear();
              return Optional.of(batch);
            }
          });
    } finally {
      buffer.clear();
    }
  }
}
