package io.coppice.parts.write;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.DateDayVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.TimeStampVector;
import org.apache.arrow.vector.UInt4Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** When rows expire by one TTL rule, and which rows it is for. Immutable; any thread may use it. */
public final class TtlExpression {
  private static final long SECONDS_PER_DAY = 86_400;

  /** The last DateTime, in 2106. */
  private static final long LAST_SAFE_SECONDS = 0xFFFFFFFFL;

  private final TypedExpression time;
  private final Optional<TypedExpression> wide;
  private final Optional<TypedExpression> where;

  private TtlExpression(
      TypedExpression time, Optional<TypedExpression> wide, Optional<TypedExpression> where) {
    this.time = time;
    this.wide = wide;
    this.where = where;
  }

  /**
   * Compiles a rule.
   *
   * @param compiler over the stored columns
   * @throws EngineException BAD_TTL_EXPRESSION when it gives no time
   */
  public static TtlExpression of(TableDefinition table, TtlRule rule, ExpressionCompiler compiler) {
    TypedExpression time = compiler.compile(rule.expression());
    DataType type = time.type();
    if (!type.isDateOrInstant()) {
      throw EngineException.of(
          ErrorCode.BAD_TTL_EXPRESSION,
          "table %s: TTL %s has type %s, expected a date or a time%s",
          table.name(),
          rule.expression().text(),
          type.text(),
          type.bare().isDateOrInstant()
              ? ". Declare the column NOT NULL, or replace NULL with a time by ifNull"
              : "");
    }
    return new TtlExpression(
        time, WideTimes.of(rule.expression(), compiler), rule.where().map(compiler::compile));
  }

  /** The columns that it looks at. */
  public Set<String> columns() {
    Set<String> columns = new TreeSet<>(time.columns());
    where.ifPresent(w -> columns.addAll(w.columns()));
    return columns;
  }

  /**
   * Seconds since 1970 at which each row expires; 0 is never. A time beyond the range of Date or
   * DateTime does not wrap round into the past. The batch is borrowed.
   */
  public long[] seconds(VectorSchemaRoot batch, BufferAllocator allocator) {
    long[] seconds;
    try {
      seconds = seconds(time, batch, allocator);
    } catch (EngineException e) {
      if (e.code() != ErrorCode.DECIMAL_OVERFLOW || wide.isEmpty()) {
        throw e;
      }
      return seconds(wide.get(), batch, allocator); // beyond the range of a fine DateTime64
    }
    if (wide.isPresent()) {
      long[] unwrapped = seconds(wide.get(), batch, allocator);
      for (int row = 0; row < seconds.length; row++) {
        if (unwrapped[row] > LAST_SAFE_SECONDS) {
          seconds[row] = Math.max(seconds[row], unwrapped[row]);
        }
      }
    }
    return seconds;
  }

  private static long[] seconds(
      TypedExpression time, VectorSchemaRoot batch, BufferAllocator allocator) {
    FieldVector vector = time.evaluate(batch, allocator);
    try {
      long[] seconds = Heap.longs(batch.getRowCount());
      for (int row = 0; row < seconds.length; row++) {
        seconds[row] = seconds(vector, time.type(), row);
      }
      return seconds;
    } finally {
      Vectors.close(List.of(vector));
    }
  }

  /** The rows that the rule is for; empty for all. The batch is borrowed. */
  public Optional<BitSet> concerned(VectorSchemaRoot batch) {
    return where.map(w -> w.filter(batch));
  }

  private static long seconds(FieldVector vector, DataType type, int row) {
    if (vector instanceof DateDayVector days) {
      return days.get(row) * SECONDS_PER_DAY;
    }
    if (vector instanceof UInt4Vector seconds) {
      return seconds.get(row) & 0xFFFFFFFFL;
    }
    long ticks =
        vector instanceof BigIntVector big ? big.get(row) : ((TimeStampVector) vector).get(row);
    long perSecond = 1;
    for (int i = 0; i < ((DateTime64Type) type).scale(); i++) {
      perSecond *= 10;
    }
    return Math.floorDiv(ticks, perSecond);
  }
}
