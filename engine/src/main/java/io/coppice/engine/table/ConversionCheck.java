package io.coppice.engine.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.convert.ValueLoss;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Refuses a new type for a column of a part if one of its values would change. Immutable. */
final class ConversionCheck {
  private static final String MASK = "_row_exists";

  private final ValueLoss loss = new ValueLoss(FunctionRegistry.instance().call("CAST", "UTC"));
  private final LoadedPart part;
  private final BufferAllocator allocator;

  ConversionCheck(LoadedPart part, BufferAllocator allocator) {
    this.part = part;
    this.allocator = allocator;
  }

  /** Checks a column that the part stores, without the rows that DELETE has hidden. */
  void stored(String column, DataType to) throws IOException {
    DataType from = part.columns().get(column);
    if (from.bare().equals(to.bare())) {
      return;
    }
    try (StoredColumns stored = new StoredColumns(part, allocator)) {
      for (int i = 0; i < part.granuleCount(); i++) {
        try (FieldVector vector = stored.read(column, i, i + 1);
            FieldVector mask = part.holds(MASK) ? stored.read(MASK, i, i + 1) : null) {
          Values values = Values.of(vector, from);
          if (mask != null) {
            Values.Longs exists = (Values.Longs) Values.of(mask, PlainType.UINT8);
            int[] rows =
                IntStream.range(0, values.size()).filter(row -> exists.get(row) != 0).toArray();
            values = values.pick(rows, rows.length);
          }
          check(column, values, from, to);
        }
      }
    }
  }

  /**
   * Checks a column that the part stores with an earlier type than the table's. It is converted in
   * one step, which must give what a conversion from the table's type would.
   */
  void skipping(String column, DataType skipped, DataType to) throws IOException {
    DataType from = part.columns().get(column);
    boolean nullsReturn = !skipped.holdsNull() && to.holdsNull();
    if (!(nullsReturn && from.holdsNull())
        && Stream.of(from, skipped, to).map(DataType::bare).distinct().count() < 3) {
      return;
    }
    ColumnExpression differs =
        ColumnExpression.labelled(
            "column " + column,
            ExpressionCompiler.of(Map.of(column, from))
                .compile(
                    FunctionCall.of(
                        "ifNull",
                        FunctionCall.of(
                            "notEquals", textAs(column, to), textAs(column, skipped, to)),
                        Literal.IntegerLiteral.of(nullsReturn ? 1 : 0))));
    try (BatchStream rows = Scan.of(part).columns(List.of(column)).open(allocator)) {
      while (rows.next()) {
        Cancellation.current().check();
        try (FieldVector vector =
            differs.evaluate(
                rows.batch(), ArrowMapping.field(column, PlainType.UINT8), allocator)) {
          Values.Longs flags = (Values.Longs) Values.of(vector, PlainType.UINT8);
          if (IntStream.range(0, flags.size()).anyMatch(row -> flags.get(row) != 0)) {
            throw EngineException.of(
                ErrorCode.BAD_ARGUMENTS,
                "part %s still stores column %s as %s, which gives other values as %s than %s does. Run OPTIMIZE TABLE … FINAL between the two conversions, or set %s = 1",
                part.name(),
                column,
                from.text(),
                to.text(),
                skipped.text(),
                ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
          }
        }
      }
    }
  }

  /** The text of a column after conversions that keep its NULLs. */
  private Expression textAs(String column, DataType... types) {
    Expression value = Expression.Identifier.of(column);
    for (DataType type : types) {
      boolean nullable = part.columns().get(column).nullable() && type.bare().canBecomeNullable();
      value =
          ExpressionCompiler.stored(
              value, nullable ? new DataType.NullableType(type.bare()) : type);
    }
    return FunctionCall.of("toString", value);
  }

  /** Checks a column that reads of the part compute from its default. */
  void computed(TableDefinition table, ColumnDefinition column, DataType to) throws IOException {
    try (BatchStream rows =
        Scan.of(part).table(table).columns(List.of(column.name())).open(allocator)) {
      while (rows.next()) {
        check(
            column.name(), Values.of(rows.batch().getVector(0), column.type()), column.type(), to);
      }
    }
  }

  private void check(String column, Values values, DataType from, DataType to) {
    Cancellation.current().check();
    try {
      loss.refuse(values, from, to);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      throw new EngineException(
          e.code(),
          "column %s of part %s would lose a value as %s: %s. Change the value first, or set %s = 1"
              .formatted(
                  column,
                  part.name(),
                  to.text(),
                  e.getMessage(),
                  ChangeKeys.COPPICE_ALLOW_VALUE_LOSS),
          e);
    }
  }
}
