package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The states of groups over rows that are sorted by some of the keys. The rows are cut into slices
 * where those keys change, and each slice is aggregated alone. Only a slice's groups are in memory.
 */
final class SortedStates implements GroupRows.States {
  private final Rows rows;
  private final List<SortKey> order;
  private final Grouping grouping;
  private final GroupResources resources;

  /** The rows of the present batch that begin the next slice; null if there are none. */
  private int[] rest;

  private boolean ended;
  private ChainStates slice;

  /** The rows are taken over. */
  SortedStates(Rows rows, List<SortKey> order, Grouping grouping, GroupResources resources) {
    this.rows = rows;
    this.order = List.copyOf(order);
    this.grouping = grouping;
    this.resources = resources;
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
    RowKeys keys = new RowKeys(rows.columns(), order, rows.batch().getFieldVectors());
    int last = rows.batch().getRowCount() - 1;
    int low = 0;
    int high = last;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (keys.compare(0, middle, keys, last) == 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Rows up to the last change of the order's keys in the next batch that has one. */
  private final class Slice implements Rows {
    private Block copy;
    private VectorSchemaRoot batch;
    private boolean complete;

    @Override
    public List<OutputColumn> columns() {
      return rows.columns();
    }

    @Override
    public boolean next() throws IOException {
      close();
      if (complete) {
        return false;
      }
      if (rest != null) {
        give(rest);
        rest = null;
        return true;
      }
      ended = !rows.next();
      complete = ended;
      if (ended) {
        return false;
      }
      batch = rows.batch();
      int cut = lastRun();
      if (cut > 0) {
        complete = true;
        rest = IntStream.range(cut, batch.getRowCount()).toArray();
        give(IntStream.range(0, cut).toArray());
      }
      return true;
    }

    private void give(int[] chosen) {
      VectorSchemaRoot whole = rows.batch();
      copy = Block.take(whole.getFieldVectors(), chosen, 0, chosen.length, resources.allocator());
      batch = Batches.of(whole.getSchema(), copy.vectors(), chosen.length);
    }

    @Override
    public VectorSchemaRoot batch() {
      return batch;
    }

    @Override
    public void close() {
      if (copy != null) {
        copy.close();
        copy = null;
      }
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(slice == null ? List.of(rows) : List.of(slice, rows));
  }
}
