package io.coppice.engine.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.convert.ValueLoss;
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
import io.coppice.parts.write.PartChange;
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
   * Checks a further conversion of a column that the part has yet to convert. Its steps lack the
   * types that needed no mutation, and they keep NULLs. They must give what a conversion from the
   * table's type would.
   */
  void skipping(PartChange.Column pending, DataType skipped, DataType to) throws IOException {
    String column = pending.oldName();
    DataType from = pending.stored();
    PartChange.Column next = pending.then(to);
    boolean nullsReturn = !skipped.holdsNull() && to.holdsNull();
    if (!(nullsReturn && from.holdsNull())
        && (next.between().isEmpty()
            ? Stream.of(from, skipped, to).map(DataType::bare).distinct().count() < 3
            : next.between().get(next.between().size() - 1).equals(skipped))) {
      return;
    }
    List<DataType> all = Stream.concat(pending.steps().stream(), Stream.of(skipped, to)).toList();
    ColumnExpression differs =
        ColumnExpression.labelled(
            "column " + column,
            ExpressionCompiler.of(Map.of(column, from))
                .compile(
                    FunctionCall.of(
                        "ifNull",
                        FunctionCall.of(
                            "notEquals",
                            FunctionCall.of("toString", pending.through(next.steps())),
                            FunctionCall.of("toString", pending.through(all))),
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
                "part %s still stores column %s as %s, and converting that straight to %s gives"
                    + " other values than converting it through %s. Run OPTIMIZE TABLE … FINAL between"
                    + " the two conversions, or set %s = 1 to accept the other values",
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
          ("column %s of part %s would lose a value as %s: %s. Change the value first, or"
                  + " set %s = 1 to accept the loss")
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
