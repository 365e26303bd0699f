package io.coppice.merge.run;

import io.coppice.parts.column.Gather;
import io.coppice.parts.write.TtlExpression;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * TTL of rows: those that have expired go, of a rule with a condition those that fulfil it. Each
 * row is judged by its own values: the times in ttl.txt may be of an earlier rule, or have wrapped
 * round.
 */
final class ExpiredRows implements ExpiryRule {
  private final TtlExpression expression;
  private final Due due;
  private final PartExpiry.Times times;

  private final BufferAllocator allocator;

  /**
   * @param times of the rows that remain
   */
  ExpiredRows(
      TtlExpression expression, Due due, PartExpiry.Times times, BufferAllocator allocator) {

    this.expression = expression;
    this.due = due;
    this.times = times;

    this.allocator = allocator;
  }

  @Override
  public MergedBlock apply(MergedBlock block) {

    if (!due.first()) {
      return block;
    }
    boolean passes = false;
    try {
      VectorSchemaRoot rows = ExpiryRule.view(block);
      long[] seconds = expression.seconds(rows, allocator);
      Optional<BitSet> concerned = expression.concerned(rows);
      int[] kept = new int[seconds.length];
      int count = 0;
      for (int row = 0; row < seconds.length; row++) {
        boolean its = concerned.isEmpty() || concerned.get().get(row);
        if (its && due.expired(seconds[row])) {
          continue;
        }
        kept[count++] = row;
        if (its) {
          times.see(seconds[row]);
          times.finish(false);
        }
      }
      if (count == kept.length) {
        passes = true;
        return block;
      }
      List<FieldVector> left =
          count == 0
              ? List.of()
              : Gather.takeOfEach(block.columns(), Arrays.copyOf(kept, count), allocator);
      return new MergedBlock(left, count);
    } finally {
      if (!passes) {
        block.close();
      }
    }
  }

  @Override
  public void close() {}
}
