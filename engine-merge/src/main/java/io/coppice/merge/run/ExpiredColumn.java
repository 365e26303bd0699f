package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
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
import org.apache.arrow.vector.types.pojo.Field;

/**
 * TTL of a column: values that have expired become what the column has by default. Where its
 * DEFAULT fails for a row, that is the default of its type, because the part could never be merged
 * otherwise.
 */
final class ExpiredColumn implements ExpiryRule {
  private final int index;
  private final ColumnDefinition column;
  private final boolean nested;
  private final UnstoredInputs unstored;
  private final Optional<ColumnExpression> otherwise;
  private final TtlExpression expression;
  private final Due due;
  private final PartExpiry.Times times;
  private final BufferAllocator allocator;

  /** Whether the column has a value that a read of a part without it would not compute. */
  private boolean left;

  /**
   * @param index of the column in blocks
   * @param nested whether it shares its sizes with other arrays: expired arrays keep their lengths
   *     then
   * @param unstored what its DEFAULT reads besides the columns of blocks
   * @param times of the values that remain
   */
  ExpiredColumn(
      int index,
      ColumnDefinition column,
      boolean nested,
      UnstoredInputs unstored,
      TtlExpression expression,
      Due due,
      PartExpiry.Times times,
      BufferAllocator allocator) {
    this.index = index;
    this.column = column;
    this.nested = nested;
    this.unstored = unstored;
    this.otherwise = unstored.compiled(column);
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
      defaults = defaults(rows, from);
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

  /**
   * The column, if a part can do without it: all of its values are the default, and no TTL will
   * change what a read computes them from.
   */
  Optional<String> emptied() {
    return left || unstored.readExpiring() ? Optional.empty() : Optional.of(column.name());
  }

  /**
   * A value for each row.
   *
   * @param from negative for the rows that have expired; the values of the others do not matter
   */
  private FieldVector defaults(VectorSchemaRoot rows, int[] from) {
    if (otherwise.isEmpty()) {
      return ofType(rows);
    }
    return computed(rows).orElseGet(() -> rowByRow(rows, from));
  }

  /** The values of the DEFAULT; empty if it has none for some row. */
  private Optional<FieldVector> computed(VectorSchemaRoot rows) {
    Field field = ArrowMapping.field(column.name(), column.type());
    try {
      return Optional.of(
          unstored.read(rows, all -> otherwise.orElseThrow().evaluate(all, field, allocator)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (unstored.lookUp() || !mayComeFromValues(e.code())) {
        throw e; // another attempt may get the right values
      }
      return Optional.empty();
    }
  }

  private static boolean mayComeFromValues(ErrorCode code) {
    return switch (code.kind()) {
      case USAGE -> code != ErrorCode.UDF_EXECUTION_FAILED;
      case CORRUPTION -> code != ErrorCode.LOGICAL_ERROR;
      case WEATHER, COORDINATION -> false;
    };
  }

  private FieldVector rowByRow(VectorSchemaRoot rows, int[] from) {
    if (!unstored.dependOnRows()) {
      left = true;
      return ofType(rows); // it fails for all rows alike
    }
    FieldVector all = ArrowMapping.field(column.name(), column.type()).createVector(allocator);
    boolean done = false;
    try (FieldVector plain = ofType(rows)) {
      for (int row = 0; row < from.length; row++) {
        Optional<FieldVector> value = from[row] < 0 ? computed(rows, row) : Optional.empty();
        if (value.isPresent()) {
          try (FieldVector one = value.get()) {
            Gather.appendRange(one, 0, 1, all, row);
          }
        } else {
          left = true;
          Gather.appendRange(plain, row, 1, all, row);
        }
      }
      Vectors.finish(all, from.length);
      done = true;
      return all;
    } finally {
      if (!done) {
        all.close();
      }
    }
  }

  private Optional<FieldVector> computed(VectorSchemaRoot rows, int row) {
    List<FieldVector> one = Gather.takeOfEach(rows.getFieldVectors(), new int[] {row}, allocator);
    try {
      return computed(UnstoredInputs.view(one, 1));
    } finally {
      Vectors.close(one);
    }
  }

  private FieldVector ofType(VectorSchemaRoot rows) {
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
