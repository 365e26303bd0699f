package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** Numbers one after the other: the table function {@code numbers}. */
public final class NumbersRows extends ColumnRows {
  public static final List<OutputColumn> COLUMNS =
      List.of(new OutputColumn("number", PlainType.UINT64));

  private final Schema schema = Batches.schema(COLUMNS);
  private final DictionaryResults results = new DictionaryResults();
  private final int batchRows;
  private final long step;
  private long next;
  private long left;
  private boolean endless;

  /** All numbers from 0 on, which are one more than a count can say. */
  public static NumbersRows all(int batchRows, BufferAllocator allocator) {
    NumbersRows all = new NumbersRows(0, -1, batchRows, allocator);
    all.endless = true;
    return all;
  }

  /** {@code count} numbers from {@code first} on, both unsigned; so many a batch. */
  public NumbersRows(long first, long count, int batchRows, BufferAllocator allocator) {
    this(first, count, 1, batchRows, allocator);
  }

  /** The same with {@code step} from each to the next. */
  public NumbersRows(long first, long count, long step, int batchRows, BufferAllocator allocator) {
    super(allocator);
    this.step = step;
    this.batchRows = batchRows;
    this.next = first;
    this.left = count;
  }

  @Override
  public List<OutputColumn> columns() {
    return COLUMNS;
  }

  /** Leaves out the numbers outside two bounds, if it counts up from 0. Before the first batch. */
  public void narrow(BigInteger min, BigInteger max) {
    if (next == 0 && step == 1) {
      BigInteger first = min.max(BigInteger.ZERO);
      BigInteger count = new BigInteger(Long.toUnsignedString(left));
      BigInteger end = max.add(BigInteger.ONE).min(endless ? count.add(BigInteger.ONE) : count);
      next = first.longValue();
      left = end.subtract(first).max(BigInteger.ZERO).min(count).longValue();
    }
  }

  /** How many numbers are still to come; negative if they have no end to speak of. */
  long left() {
    return left;
  }

  @Override
  protected ColumnBatch nextBatch() {
    if (left == 0) {
      return null;
    }
    int rows = Long.compareUnsigned(left, batchRows) < 0 ? (int) left : batchRows;
    NumberBuffer numbers =
        memory.lendingTo(() -> NumberBuffer.forResults(NumberBuffer.INT64, rows));
    long first = next;
    long last = first - step;
    for (int row = 0; row < rows; row++) {
      last += step;
      numbers.longs[row] = last;
    }
    if (step >= 0 && step <= Integer.MAX_VALUE && first <= last) {
      numbers.within(new Bounds(first, last));
    }
    next = last + step;
    left -= rows;
    BatchColumn column =
        BatchColumn.of(new Values.Longs(numbers, null), PlainType.UINT64, rows, memory);
    return new ColumnBatch(schema, List.of(column), rows, results);
  }

  @Override
  public void close() {
    memory.close();
  }
}
