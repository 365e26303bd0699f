package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The states of groups over rows that are sorted by some of the keys. The rows are cut into slices
 * where those keys change, and each slice is aggregated alone. Only a slice's groups are in memory.
 */
final class SortedStates implements GroupRows.States {
  private final Rows rows;
  private final List<SortKey> order;
  private final Grouping grouping;
  private final GroupResources resources;

  private final BatchMemory inputMemory;

  /** The rows of the present batch that begin the next slice; null if there are none. */
  private Selection rest;

  private ColumnBatch input;
  private boolean ended;
  private ChainStates slice;

  /** The rows are taken over. */
  SortedStates(Rows rows, List<SortKey> order, Grouping grouping, GroupResources resources) {
    this.rows = rows;
    this.order = List.copyOf(order);
    this.grouping = grouping;
    this.resources = resources;
    this.inputMemory = new BatchMemory(resources.allocator());
  }

  @Override
  public GroupStates take() throws IOException {
    slice = new ChainStates(new Slice(), grouping, resources);
    return slice.take();
  }

  @Override
  public Optional<GroupStates> more(GroupStates used) throws IOException {
    Optional<GroupStates> further = slice.more(used);
    if (further.isPresent() || ended) {
      return further;
    }
    ChainStates done = slice;
    slice = null;
    done.close();
    return Optional.of(take());
  }

  /** The first row of the present batch that is equal to its last in the order. */
  private int lastRun() {
    RowKeys keys = new RowKeys(rows.columns(), order, input.columns());
    int last = Math.max(0, input.rows() - 1);
    return keys.firstAtLeast(0, 0, last, keys, last);
  }

  /** Rows up to the last change of the order's keys in the next batch that has one. */
  private final class Slice extends ColumnRows {
    private boolean complete;

    Slice() {
      super(resources.allocator());
    }

    @Override
    public List<OutputColumn> columns() {
      return rows.columns();
    }

    @Override
    protected ColumnBatch nextBatch() throws IOException {
      if (complete) {
        return null;
      }
      if (rest != null) {
        Selection given = rest;
        rest = null;
        return input.pick(given, memory);
      }
      inputMemory.release();
      ended = !rows.next();
      complete = ended;
      if (ended) {
        return null;
      }
      input = rows.columnBatch(inputMemory);
      int cut = lastRun();
      if (cut == 0) {
        return input;
      }
      complete = true;
      rest = Selection.range(cut, input.rows());
      return input.pick(Selection.range(0, cut), memory);
    }

    @Override
    public void close() {
      memory.close();
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(slice == null ? List.of(inputMemory, rows) : List.of(slice, inputMemory, rows));
  }
}
