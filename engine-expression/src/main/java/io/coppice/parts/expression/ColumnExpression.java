package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.expression.compile.InsertingUser;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnReferences;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.ValuePrinter;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * The expression that a column's values come from, as DEFAULT, MATERIALIZED or ALIAS say, converted
 * to the column's type. What goes wrong is told with the column, the expression, and the row whose
 * values it was for.
 *
 * <p>Immutable; any thread may evaluate it.
 */
public final class ColumnExpression {
  private static final int SHOWN_VALUE_CHARS = 100;

  private final String label;
  private final TypedExpression expression;
  private final boolean showsValues;

  private ColumnExpression(String label, TypedExpression expression) {
    this(label, expression, true);
  }

  private ColumnExpression(String label, TypedExpression expression, boolean showsValues) {
    this.showsValues = showsValues;
    this.label = label;
    this.expression = expression;
  }

  /**
   * The expression, converted.
   *
   * @param kind what it is to the column, as {@code DEFAULT}
   * @param compiler over the columns that it may use
   * @throws EngineException for an expression that does not compile, naming column and expression
   */
  public static ColumnExpression of(
      String column,
      String kind,
      DataType type,
      Expression expression,
      ExpressionCompiler compiler) {
    return of(
        "column " + column + " " + kind + " " + expression.text(),
        Expression.FunctionCall.of(
            TypeKeys.CAST_KEEP_NULLABLE.in(compiler.surroundings().settings())
                    || type.contains(DataType::isWithoutZone)
                ? ExpressionCompiler.STORING_CAST
                : "CAST",
            kind.matches("DEFAULT|MATERIALIZED|EPHEMERAL")
                ? withColumnsInUtc(InsertingUser.bound(expression, compiler), compiler)
                : expression,
            new Literal.StringLiteral(type.text())),
        compiler);
  }

  /** As in ClickHouse, the zone of an insert reads its texts, and is not that of the columns. */
  @Internal
  public static Expression withColumnsInUtc(Expression expression, ExpressionCompiler compiler) {
    if (QueryKeys.SESSION_TIMEZONE.in(compiler.surroundings().settings()).isEmpty()
        || PinnedSettings.isUtc(compiler.surroundings().zone())) {
      return expression;
    }
    return ColumnReferences.replace(
        expression,
        column -> {
          DataType type = compiler.typeOf(column);
          return LeafTypes.any(type, ColumnExpression::lacksZone)
              ? ExpressionCompiler.stored(
                  column,
                  LeafTypes.map(type, leaf -> lacksZone(leaf) ? Types.inZone(leaf, "UTC") : leaf))
              : column;
        });
  }

  private static boolean lacksZone(DataType type) {
    return type.isInstant() && type.zone().isEmpty();
  }

  /**
   * The conversion of a column that is given as another type.
   *
   * @throws EngineException naming column and types when there is none
   */
  public static ColumnExpression conversion(String column, DataType from, DataType to) {
    return conversion(column, from, to, Surroundings.system());
  }

  /** A conversion in the zone and under the settings of a statement. */
  public static ColumnExpression conversion(
      String column, DataType from, DataType to, Surroundings surroundings) {
    return of(
        "column " + column + ", given as " + from.text() + ", converted to " + to.text(),
        ExpressionCompiler.stored(Expression.Identifier.of(column), to),
        ExpressionCompiler.of(Map.of(column, from)).in(surroundings));
  }

  /** An expression that is compiled already, under a label for messages. */
  public static ColumnExpression labelled(String label, TypedExpression compiled) {
    return new ColumnExpression(label, compiled);
  }

  private static ColumnExpression of(String label, Expression cast, ExpressionCompiler compiler) {
    try {
      return new ColumnExpression(label, compiler.compile(cast));
    } catch (EngineException e) {
      throw e.within(label);
    }
  }

  /** The columns that it uses, in the order of first use. */
  public Set<String> columns() {
    return expression.columns();
  }

  /** For stored rows, which the user may have no right to read: an error lists no values. */
  @Internal
  public ColumnExpression withoutValues() {
    return new ColumnExpression(label, expression, false);
  }

  /** As {@link TypedExpression#boundedCost}. */
  @Internal
  public boolean boundedCost() {
    return expression.boundedCost();
  }

  /**
   * The values for the rows of {@code batch}, which is borrowed; the caller closes the vector.
   *
   * @throws EngineException naming column, expression and row of a value that there is not
   */
  public FieldVector evaluate(VectorSchemaRoot batch, Field field, BufferAllocator allocator) {
    try {
      return expression.evaluate(batch, field, allocator);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e); // no row is at fault
      throw e.within(label + place(batch, field, allocator));
    }
  }

  /** As {@link #evaluate}, for columns. The result is valid until the memory is released. */
  @Internal
  public BatchColumn column(ColumnBatch batch, BatchMemory memory) {
    try {
      return expression.column(new TypedExpression.Batch(batch, memory));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e); // no row is at fault
      throw e.within(label + place(batch, memory.allocator()));
    }
  }

  private String place(ColumnBatch batch, BufferAllocator allocator) {
    for (int row = 0; row < batch.rows(); row++) {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        ColumnBatch one = batch.pick(Selection.ascending(new int[] {row}, 1), memory);
        try {
          expression.column(new TypedExpression.Batch(one, memory));
        } catch (EngineException e) {
          return ", row " + (row + 1) + " of the batch" + values(one.toArrow());
        }
      }
    }
    return "";
  }

  /** The first row by which the expression fails, with the values that it has there. */
  private String place(VectorSchemaRoot batch, Field field, BufferAllocator allocator) {
    if (batch.getRowCount() == 1) {
      return ", row 1 of the batch" + values(batch);
    }
    for (int row = 0; row < batch.getRowCount(); row++) {
      try (VectorSchemaRoot one = batch.slice(row, 1)) {
        try {
          expression.evaluate(one, field, allocator).close();
        } catch (EngineException e) {
          return ", row " + (row + 1) + " of the batch" + values(one);
        }
      }
    }
    return "";
  }

  /** A row of a column, for a message. */
  public static String shown(FieldVector vector, int row) {
    DataType type = ArrowMapping.typeOf(vector.getField());
    if (!SubcolumnCalls.applyTo(type)) {
      return String.valueOf(vector.getObject(row));
    }
    TextBytes text = new TextBytes();
    ValuePrinter.plain(type, ZoneOffset.UTC).append(vector, row, text);
    return ByteText.of(text.toByteArray());
  }

  private String values(VectorSchemaRoot one) {
    if (!showsValues) {
      return "";
    }
    Map<String, String> shown = new TreeMap<>();
    for (String column : List.copyOf(columns())) {
      FieldVector vector = one.getVector(column);
      String text = vector == null ? "?" : shown(vector, 0);
      shown.put(
          column,
          text.length() <= SHOWN_VALUE_CHARS ? text : text.substring(0, SHOWN_VALUE_CHARS) + "…");
    }
    return shown.isEmpty() ? "" : " " + shown;
  }
}
