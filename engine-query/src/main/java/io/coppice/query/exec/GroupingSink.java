package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.parallel.RunSink;
import io.coppice.query.cost.GroupTrial;
import java.io.IOException;

/**
 * Aggregates the rows of one run until its groups are many or large, and orders its further rows by
 * partitions. So a run of any size fits in memory, and no row is read twice. Confined to one thread
 * at a time.
 */
final class GroupingSink extends RunSink {
  /** The aggregation that the sink works for. Any thread may call it. */
  interface Owner {
    /** Whether the states of a run, which have just grown by so much, must take no more rows. */
    boolean isTooLarge(GroupStates states, long grownBytes);

    /** The most rows that may be added before the size is checked. */
    int pieceRows();

    /** How much the states may grow before that; {@link Long#MAX_VALUE} if memory is ample. */
    long pieceBytes();

    /** A sink for the rows that come after some states. */
    ScatteredRows scattering(GroupStates before);
  }

  /** Where memory is short, so many rows show how fast the states grow. */
  private static final int SAMPLE_ROWS = 256;

  private final long initialBytes;
  private final Owner owner;
  private final GroupTrial trial;
  private GroupStates states;
  private long reportedBytes;

  /** Null until the states take no more rows. */
  private ScatteredRows rest;

  /** The states are taken over. */
  GroupingSink(GroupStates states, GroupTrial trial, Owner owner) {
    this.states = states;
    this.initialBytes = states.sizeBytes();
    this.trial = trial;
    this.owner = owner;
  }

  @Override
  public void addColumns(ColumnBatch batch) throws IOException {
    if (rest != null || batch.rows() <= pieceRows()) {
      addPiece(batch);
      return;
    }
    try (BatchMemory memory = new BatchMemory(states.allocator())) {
      for (int from = 0, to; from < batch.rows(); from = to) {
        to = rest != null ? batch.rows() : from + Math.min(batch.rows() - from, pieceRows());
        addPiece(batch.pick(Selection.range(from, to), memory));
        memory.release();
      }
    }
  }

  /** States cannot be spilled, and one row may add a state of any size. */
  private int pieceRows() {
    if (owner.pieceBytes() == Long.MAX_VALUE) {
      return owner.pieceRows();
    }
    double rowsOfByte = (double) states.rowCount() / Math.max(1, reportedBytes - initialBytes);
    return (int)
        Math.min(owner.pieceRows(), Math.max(SAMPLE_ROWS, owner.pieceBytes() * rowsOfByte));
  }

  private void addPiece(ColumnBatch piece) throws IOException {
    if (rest != null) {
      rest.addColumns(piece);
      return;
    }
    states.addColumns(piece);
    if (states.grouping().keyed() && states.count() > 0) {
      long grownBytes = states.sizeBytes() - reportedBytes;
      reportedBytes += grownBytes;
      // Counting the used groups takes a pass over them, so their upper bound is judged first.
      if (owner.isTooLarge(states, grownBytes)
          || (trial.failsAfterPiece(states.count(), states.rowCount())
              && trial.failsAfterPiece(states.usedCount(), states.rowCount()))) {
        rest = owner.scattering(states);
      }
    }
  }

  @Override
  public void endBatch() {
    if (rest != null) {
      rest.endBatch();
    } else if (trial.failsAfterBatch(states.usedCount(), states.rowCount())) {
      rest = owner.scattering(states);
    }
  }

  /** The sum of the growth that the owner has been told. */
  long reportedBytes() {
    return reportedBytes;
  }

  /** Hands the states over, once they take no more rows. A second call gives null. */
  GroupStates takeStates() {
    GroupStates taken = states;
    states = null;
    return taken;
  }

  /** The rows after those in the states; null if the states have taken all. */
  ScatteredRows rest() {
    return rest;
  }

  @Override
  public void close() {
    try (GroupStates untaken = takeStates()) {
      if (rest != null) {
        rest.close();
      }
    }
  }
}
