package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.calcite.DataContext;
import org.apache.calcite.linq4j.Enumerator;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.runtime.FlatLists;

/**
 * The rows of one scan: arrays, or bare values if there is one column. It is planned for the first
 * row, and released after the last one or a failure. Confined to one thread.
 */
final class ScanEnumerator implements Enumerator<Object> {
  private final ScanRequest request;
  private final StatementScans.Scan place;
  private final StatementScans.Execution execution;
  private final DataContext context;
  private final TypeMapping[] mappings;
  private final AtomicBoolean cancelled;

  /** Stands for it in the execution, which must not keep the context reachable. */
  private final Object owner = new Object();

  private RowCursor cursor;
  private Object current;
  private boolean ended;

  ScanEnumerator(
      ScanRequest request,
      StatementScans.Scan place,
      RelDataTypeFactory types,
      DataContext context) {
    this.request = request;
    this.place = place;
    this.execution = place.in(context);
    this.context = context;
    this.mappings =
        request.columns().stream()
            .map(column -> request.mapping(column, types))
            .toArray(TypeMapping[]::new);
    this.cancelled =
        Objects.requireNonNullElseGet(
            DataContext.Variable.CANCEL_FLAG.get(context), AtomicBoolean::new);
  }

  @Override
  public boolean moveNext() {
    if (ended) {
      return false;
    }
    boolean more = false;
    try {
      if (request.counting()) {
        current = count();
        return true;
      }
      more = nextRow();
      return more;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      if (!more) {
        close();
      }
    }
  }

  private <T extends AutoCloseable> T own(T resource) {
    return execution.own(owner, resource);
  }

  private ScanPlan plan() throws IOException {
    return own(
        execution.plan(place, request.toScan(context), request.table().database().catalog()));
  }

  private BatchStream open(ScanPlan plan) {
    boolean mayLinger = !StatementScans.willBeReleased(context);
    return own(plan.open(own(request.table().database().newAllocator(mayLinger))));
  }

  private long count() throws IOException {
    ScanPlan plan = plan();
    if (plan.exactRows().isPresent()) {
      return plan.exactRows().getAsLong();
    }
    long count = 0;
    for (BatchStream batches = open(plan); batches.next(); checkCancelled()) {
      count += batches.batch().getRowCount();
    }
    return count;
  }

  private boolean nextRow() throws IOException {
    checkCancelled();
    if (cursor == null) {
      cursor = RowCursor.of(open(plan()));
    }
    if (!cursor.next()) {
      return false;
    }
    if (mappings.length <= 1) {
      current =
          mappings.length == 0 ? FlatLists.COMPARABLE_EMPTY_LIST : mappings[0].read(cursor.get(0));
      return true;
    }
    Object[] row = new Object[mappings.length];
    for (int i = 0; i < row.length; i++) {
      row[i] = mappings[i].read(cursor.get(i));
    }
    current = row;
    return true;
  }

  private void checkCancelled() {
    if (cancelled.get()) {
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the scan of table " + request.table().name() + " was cancelled");
    }
  }

  @Override
  public Object current() {
    return current;
  }

  @Override
  public void reset() {
    close();
    ended = false;
  }

  @Override
  public void close() {
    ended = true;
    cursor = null;
    try {
      execution.disown(owner);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
