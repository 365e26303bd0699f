package io.coppice.engine.producer;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ProducerSequence;
import io.coppice.parts.table.TableDefinition;
import java.util.Arrays;
import org.apache.arrow.vector.BaseIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt8Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Gives the rows of a producer's insert their numbers, batch by batch. Confined to one thread. */
final class SequenceNumbers {
  private final ProducerSequence sequence;
  private long next;

  /** The rising numbers of a batch's rows. */
  static final class OfBatch {
    private final long first;

    /** Empty if they are consecutive. */
    private final long[] listed;

    private final int rowCount;

    private OfBatch(long first, long[] listed, int rowCount) {
      this.first = first;
      this.listed = listed;
      this.rowCount = rowCount;
    }

    long first() {
      return first;
    }

    /** How many rows have a lower number. */
    int rowsBelow(long number) {
      if (listed.length == 0) {
        return (int) Math.max(0, Math.min(rowCount, number - first));
      }
      int found = Arrays.binarySearch(listed, number);
      return found < 0 ? -found - 1 : found;
    }
  }

  SequenceNumbers(ProducerSequence sequence, TableDefinition table) {
    this.sequence = sequence;
    this.next = sequence.first();
    for (String name : sequence.column().stream().toList()) {
      if (table.column(name).filter(column -> column.type().bare().isNativeInteger()).isEmpty()) {
        throw wrong(
            "the table has no integer column "
                + name
                + " of up to 64 bits to hold the sequence numbers");
      }
    }
  }

  /** The number after the last row. */
  long next() {
    return next;
  }

  /** Numbers a batch that has rows. */
  OfBatch of(VectorSchemaRoot batch) {
    int rows = batch.getRowCount();
    if (sequence.column().isEmpty()) {
      if (next > Long.MAX_VALUE - rows) {
        throw wrong(
            "the sequence numbers would exceed 2^63 - 2; continue under another producer name");
      }
      next += rows;
      return new OfBatch(next - rows, new long[0], rows);
    }
    String column = sequence.column().get();
    FieldVector vector = batch.getVector(column);
    if (!(vector instanceof BaseIntVector integers)) {
      throw wrong("the insert must give each row an integer in the column " + column);
    }
    long[] listed = Heap.longs(rows);
    for (int row = 0; row < rows; row++) {
      listed[row] = vector.isNull(row) ? -1 : integers.getValueAsLong(row);
      if (listed[row] < next || listed[row] == Long.MAX_VALUE) {
        throw wrong(
            "column %s has %s, expected a rising number from %s to 2^63 - 2"
                .formatted(column, text(vector, row, listed[row]), next));
      }
      next = listed[row] + 1;
    }
    return new OfBatch(listed[0], listed, rows);
  }

  private static String text(FieldVector vector, int row, long value) {
    if (vector.isNull(row)) {
      return "NULL";
    }
    return vector instanceof UInt8Vector ? Long.toUnsignedString(value) : Long.toString(value);
  }

  private EngineException wrong(String what) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS, "producer '%s': %s", sequence.producer(), what);
  }
}
