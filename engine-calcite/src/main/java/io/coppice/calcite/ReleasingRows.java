package io.coppice.calcite;

import java.util.function.Supplier;
import org.apache.calcite.DataContext;
import org.apache.calcite.linq4j.AbstractEnumerable;
import org.apache.calcite.linq4j.DelegatingEnumerator;
import org.apache.calcite.linq4j.Enumerable;
import org.apache.calcite.linq4j.Enumerator;

/**
 * The rows of an execution. Its scans and snapshots are closed after the last row, or after a
 * failure.
 */
final class ReleasingRows<T> extends AbstractEnumerable<T> {
  private final Enumerable<T> rows;
  private final DataContext context;
  private final boolean counts;

  /**
   * @param counts whether the only row is the count of an INSERT, which Calcite never closes
   */
  ReleasingRows(Supplier<Enumerable<T>> execution, DataContext context, boolean counts) {
    this.context = context;
    this.counts = counts;
    StatementScans.expectRelease(context);
    this.rows = releasingOnFailure(execution);
  }

  private <R> R releasingOnFailure(Supplier<R> step) {
    try {
      return step.get();
    } catch (RuntimeException | Error e) {
      StatementScans.release(context);
      throw e;
    }
  }

  @Override
  public Enumerator<T> enumerator() {
    return new DelegatingEnumerator<>(releasingOnFailure(rows::enumerator)) {
      @Override
      public boolean moveNext() {
        boolean more = releasingOnFailure(delegate::moveNext);
        if (!more || counts) {
          StatementScans.release(context);
        }
        return more;
      }

      @Override
      public void close() {
        try {
          super.close();
        } finally {
          StatementScans.release(context);
        }
      }
    };
  }
}
