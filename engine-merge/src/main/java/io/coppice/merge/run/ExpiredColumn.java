package io.coppice.merge.run;

import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.write.NestedSizes;
import io.coppice.parts.write.TtlExpression;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;

/** TTL of a column: values that have expired become what the column has by default. */
final class ExpiredColumn implements ExpiryRule {
  private final int index;
  private final ColumnDefinition column;
  private final boolean nested;
  private final Optional<ColumnExpression> otherwise;
  private final TtlExpression expression;
  private final Due due;
  private final PartExpiry.Times times;
  private final BufferAllocator allocator;
  private boolean left;

  /**
   * @param index of the column in blocks
   * @param nested whether it shares its sizes with other arrays: expired arrays keep their lengths
   *     then
   * @param otherwise its DEFAULT
   * @param times of the values that remain
   */
  ExpiredColumn(
      int index,
      ColumnDefinition column,
      boolean nested,
      Optional<ColumnExpression> otherwise,
      TtlExpression expression,
      Due due,
      PartExpiry.Times times,
      BufferAllocator allocator) {
    this.index = index;
    this.column = column;
    this.nested = nested;
    this.otherwise = otherwise;
    this.expression = expression;
    this.due = due;
    this.times = times;
    this.allocator = allocator;
  }

  @Override
  public MergedBlock apply(MergedBlock block) {
    if (!due.first() || block.rows() == 0) {
      left = true;
      return block;
    }
    boolean done = false;
    FieldVector defaults = null;
    try {
      VectorSchemaRoot rows = ExpiryRule.view(block);
      long[] seconds = expression.seconds(rows, allocator);
      int[] from = new int[seconds.length];
      boolean any = false;
      for (int row = 0; row < seconds.length; row++) {
        boolean expired = due.expired(seconds[row]);
        any |= expired;
        from[row] = expired ? ~row : row;
        if (!expired) {
          times.await(seconds[row]);
          left = true;
        }
      }
      if (!any) {
        done = true;
        return block;
      }
      defaults = defaults(rows);
      FieldVector changed =
          MergedBlock.either(block.columns().get(index), defaults, from, from.length, allocator);
      if (nested) {
        requireSameLengths(block, changed);
      }
      done = true;
      return block.with(index, changed);
    } finally {
      if (defaults != null) {
        defaults.close();
      }
      if (!done) {
        block.close();
      }
    }
  }

  private void requireSameLengths(MergedBlock block, FieldVector changed) {
    try {
      NestedSizes.check(
          List.of(column, column), List.of(block.columns().get(index), changed), block.rows());
    } catch (EngineException e) {
      changed.close();
      throw e.within("the DEFAULT of expired values");
    }
  }

  /** The column, if none of the values that it was given remains. */
  Optional<String> emptied() {
    return left ? Optional.empty() : Optional.of(column.name());
  }

  private FieldVector defaults(VectorSchemaRoot rows) {
    if (otherwise.isPresent()) {
      return otherwise
          .get()
          .evaluate(rows, ArrowMapping.field(column.name(), column.type()), allocator);
    }
    FieldVector values = ArrowMapping.field(column.name(), column.type()).createVector(allocator);
    boolean done = false;
    try {
      if (nested) {
        Vectors.fillArrays(
            values,
            ((ArrayType) column.type()).element(),
            (ListVector) rows.getVector(index),
            rows.getRowCount());
      } else {
        Defaults.of(column.type()).appendMissing(values, 0, rows.getRowCount());
        Vectors.finish(values, rows.getRowCount());
      }
      done = true;
      return values;
    } finally {
      if (!done) {
        values.close();
      }
    }
  }

  @Override
  public void close() {}
}
