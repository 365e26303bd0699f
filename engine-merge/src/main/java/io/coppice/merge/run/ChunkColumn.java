package io.coppice.merge.run;

import io.coppice.base.bytes.Memory;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.StateMerger;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.expression.Values;
import io.coppice.parts.write.KeyLongs;
import java.util.Arrays;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.Float8Vector;
import org.apache.arrow.vector.VarCharVector;

/**
 * A column of a {@link Chunk}, as the rules of the engines read it. A merge that writes a part has
 * Arrow vectors, and a query has heap columns. Only columns of one form and type are compared.
 */
abstract sealed class ChunkColumn {
  final DataType type;
  final TypeOperators operators;
  final int rows;

  /** Null until they are asked for. */
  private KeyLongs longs;

  private ChunkColumn(DataType type, int rows) {
    this.type = type;
    this.operators = TypeOperators.of(type);
    this.rows = rows;
  }

  /** A long for each row, whose order does not contradict the values'. The array may be longer. */
  final KeyLongs longs() {
    if (longs == null) {
      longs = makeLongs();
    }
    return longs;
  }

  abstract KeyLongs makeLongs();

  /** The value of a row, in a column of integers of up to 32 bits. */
  final long integer(int row) {
    return longs().values()[row];
  }

  /** Compares two values in the order of a sorting key: NaN after all numbers, and NULL last. */
  final int compare(int row, ChunkColumn other, int otherRow) {
    KeyLongs own = longs();
    int order = Long.compare(own.values()[row], other.longs().values()[otherRow]);
    return order != 0 || own.exact() ? order : compareValues(row, other, otherRow);
  }

  /** As {@link #compare}, without a look at the longs. */
  abstract int compareValues(int row, ChunkColumn other, int otherRow);

  /** The first row before {@code to} that may differ from row {@code from}, or {@code to}. */
  int endOfRun(int from, int to) {
    int end = from + 1;
    while (end < to && compare(from, this, end) == 0) {
      end++;
    }
    return end;
  }

  abstract boolean isNull(int row);

  /** Whether a row has no bytes, in a column of values of any length. */
  abstract boolean isEmpty(int row);

  /** A copy of a row, in a column of strings. */
  abstract byte[] bytes(int row);

  /** The value of a row, in a column of Float64. */
  abstract double float64(int row);

  /** Gives neighbouring rows of a column of states to a merger. */
  abstract void giveStates(int from, int count, StateMerger to);

  /** All rows, valid for as long as the chunk is held. */
  abstract BatchColumn all();

  /** An Arrow vector, which is borrowed. */
  static final class OfVector extends ChunkColumn {
    final FieldVector vector;

    OfVector(FieldVector vector, DataType type, int rows) {
      super(type, rows);
      this.vector = vector;
    }

    @Override
    KeyLongs makeLongs() {
      return KeyLongs.of(vector, type, rows, false);
    }

    @Override
    int compareValues(int row, ChunkColumn other, int otherRow) {
      return operators.compare(vector, row, ((OfVector) other).vector, otherRow);
    }

    @Override
    boolean isNull(int row) {
      return vector.isNull(row);
    }

    @Override
    boolean isEmpty(int row) {
      return ((BaseVariableWidthVector) vector).getValueLength(row) == 0;
    }

    @Override
    byte[] bytes(int row) {
      return ((VarCharVector) vector).get(row);
    }

    @Override
    double float64(int row) {
      return ((Float8Vector) vector).get(row);
    }

    @Override
    void giveStates(int from, int count, StateMerger to) {
      to.take(vector, from, count);
    }

    @Override
    BatchColumn all() {
      return BatchColumn.of(vector, rows, BatchMemory.ofVectors());
    }
  }

  /** A heap column, narrow and with its codes. */
  static final class OfHeap extends ChunkColumn {
    final CompactColumn held;
    private final BatchMemory memory;

    /** The value of each row, or of each code. */
    private final Values values;

    /** Null unless it has codes. */
    private final NumberBuffer codes;

    private BatchColumn opened;

    /**
     * Copies a column, unless its arrays may be shared.
     *
     * @param memory of the chunk
     */
    OfHeap(BatchColumn column, DataType type, BatchMemory memory) {
      super(type, column.rows());
      this.held = CompactColumn.copyOf(column, type, 0, rows);
      this.memory = memory;
      this.values = held.values();
      this.codes = held.codes();
    }

    private int at(int row) {
      return codes == null ? row : (int) codes.get(row);
    }

    @Override
    KeyLongs makeLongs() {
      long[] ofValues = longsOfValues();
      for (int i = 0; values.nulls() != null && i < values.size(); i++) {
        ofValues[i] = values.isNull(i) ? Long.MAX_VALUE : ofValues[i];
      }
      long[] ofRows = ofValues;
      if (codes != null) {
        ofRows = lentLongs(rows);
        codes.read(0, ofRows, rows);
        for (int row = 0; row < rows; row++) {
          ofRows[row] = ofValues[(int) ofRows[row]];
        }
      }
      // NULL has the long of NaN, and of the greatest integer of 64 bits.
      boolean exact =
          switch (operators.representation()) {
            case SIGNED, UNSIGNED, BIT -> !operators.nullable() || operators.widthBytes() < 8;
            case FLOAT -> !operators.nullable();
            case BYTES, WIDE_SIGNED, WIDE_UNSIGNED, LIST, TUPLE, NONE, SEMI_STRUCTURED -> false;
          };
      return new KeyLongs(ofRows, exact);
    }

    private long[] lentLongs(int count) {
      return memory.lendingTo(() -> NumberBuffer.forResults(NumberBuffer.INT64, count).longs);
    }

    private long[] longsOfValues() {
      int count = values.size();
      long[] longs = lentLongs(count);
      Representation representation = operators.representation();
      if (values instanceof Values.Longs numbers) {
        numbers.buffer().read(0, longs, count);
        if (representation == Representation.UNSIGNED && operators.widthBytes() == 8) {
          for (int i = 0; i < count; i++) {
            longs[i] ^= Long.MIN_VALUE;
          }
        }
      } else if (values instanceof Values.Doubles floats) {
        for (int i = 0; i < count; i++) {
          longs[i] = TypeOperators.sortKey(floats.buffer().getDouble(i));
        }
      } else if (values instanceof Values.Strings strings
          && representation == Representation.BYTES) {
        for (int i = 0; i < count; i++) {
          longs[i] = prefix(strings, i) ^ Long.MIN_VALUE;
        }
      } else if (values instanceof Values.Strings uuids && type.bare() == PlainType.UUID) {
        for (int i = 0; i < count; i++) {
          longs[i] =
              uuids.isNull(i) ? 0 : Memory.getLong(uuids.bytes, uuids.from(i) + 8) ^ Long.MIN_VALUE;
        }
      } else {
        Arrays.fill(longs, 0, count, 0);
      }
      return longs;
    }

    /** The first eight bytes, the first one highest. */
    private static long prefix(Values.Strings strings, int row) {
      int from = strings.from(row);
      int length = strings.length(row);
      if (length >= Long.BYTES) {
        return Long.reverseBytes(Memory.getLong(strings.bytes, from));
      }
      long word = 0;
      for (int i = 0; i < length; i++) {
        word |= (strings.bytes[from + i] & 0xFFL) << (56 - 8 * i);
      }
      return word;
    }

    @Override
    int compareValues(int row, ChunkColumn other, int otherRow) {
      OfHeap right = (OfHeap) other;
      return Comparisons.compare(values, at(row), right.values, right.at(otherRow), type);
    }

    @Override
    int endOfRun(int from, int to) {
      if (codes == null) {
        return super.endOfRun(from, to);
      }
      long code = codes.get(from);
      int end = from + 1;
      while (end < to && codes.get(end) == code) {
        end++;
      }
      return end;
    }

    @Override
    boolean isNull(int row) {
      return values.isNull(at(row));
    }

    @Override
    boolean isEmpty(int row) {
      return ((Values.Strings) values).length(at(row)) == 0;
    }

    @Override
    byte[] bytes(int row) {
      return ((Values.Strings) values).get(at(row));
    }

    @Override
    double float64(int row) {
      return ((Values.Doubles) values).buffer().getDouble(row);
    }

    @Override
    void giveStates(int from, int count, StateMerger to) {
      if (codes == null) {
        to.take((Values.Strings) values, from, count);
        return;
      }
      for (int row = from; row < from + count; row++) {
        to.take((Values.Strings) values, at(row), 1);
      }
    }

    @Override
    BatchColumn all() {
      if (opened == null) {
        opened = held.open(type, memory);
      }
      return opened;
    }
  }
}
