package io.coppice.parts.parallel;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A sink that takes columns only, as those of a {@link RunSource} do. */
public abstract class RunSink implements BatchSink {
  @Override
  public final void add(VectorSchemaRoot batch) {
    throw new IllegalStateException("a run gives columns");
  }

  @Override
  public final boolean takesColumns() {
    return true;
  }

  @Override
  public abstract void addColumns(ColumnBatch piece) throws IOException;

  @Override
  public void close() {}

  /** Hands rows on to another sink, which stays with its owner. */
  public static class Forwarding extends RunSink {
    protected final BatchSink to;

    public Forwarding(BatchSink to) {
      this.to = to;
    }

    @Override
    public void addColumns(ColumnBatch piece) throws IOException {
      to.addColumns(piece);
    }

    @Override
    public void endBatch() {
      to.endBatch();
    }

    @Override
    public boolean full() {
      return to.full();
    }
  }
}
