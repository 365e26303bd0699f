package io.coppice.engine.view;

import io.coppice.engine.MemoryTable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The rows of a Memory table at one moment. An insert shares the batches before it. Immutable. */
final class MemoryRows {
  static final MemoryRows EMPTY = new MemoryRows(null, Set.of());

  /** Null if there are no rows. */
  private final Batch last;

  /** The inserts that still commit to other tables. */
  private final Set<Object> hidden;

  /** A batch is freed when the table and all snapshots have let it go. */
  private static final class Batch {
    final Batch previous;
    final VectorSchemaRoot rows;
    final Object insert;
    final AtomicInteger users;

    /** Whether the table still has its share. A drop may overtake an insert that ends. */
    final AtomicBoolean owned;

    Batch(
        Batch previous,
        VectorSchemaRoot rows,
        Object insert,
        AtomicInteger users,
        AtomicBoolean owned) {
      this.users = users;
      this.owned = owned;
      this.previous = previous;
      this.rows = rows;
      this.insert = insert;
    }

    boolean retain() {
      return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    void disown() {
      if (owned.getAndSet(false)) {
        release();
      }
    }

    void release() {
      if (users.decrementAndGet() == 0) {
        rows.close();
      }
    }
  }

  private MemoryRows(Batch last, Set<Object> hidden) {
    this.last = last;
    this.hidden = hidden;
  }

  /** These rows and those of an insert, which are taken over and hidden. */
  MemoryRows with(Object insert, List<VectorSchemaRoot> batches) {
    Batch newest = last;
    for (VectorSchemaRoot batch : batches) {
      newest = new Batch(newest, batch, insert, new AtomicInteger(1), new AtomicBoolean(true));
    }
    Set<Object> more = new HashSet<>(hidden);
    more.add(insert);
    return new MemoryRows(newest, more);
  }

  MemoryRows revealing(Object insert) {
    Set<Object> fewer = new HashSet<>(hidden);
    fewer.remove(insert);
    return new MemoryRows(last, fewer);
  }

  /**
   * These rows without the oldest ones, which an insert pushes out as it becomes visible. It gives
   * up the share in those.
   */
  MemoryRows keeping(KeptRowCount kept, Object insert) {
    long rowCount =
        kept.maxRows() == 0
            ? 0
            : newestFirst()
                .filter(batch -> !hidden.contains(batch.insert))
                .mapToLong(batch -> batch.rows.getRowCount())
                .sum();
    if (rowCount <= kept.maxRows()) {
      return this;
    }
    Deque<Batch> all = new ArrayDeque<>();
    newestFirst().forEach(all::addFirst);
    while (rowCount > kept.maxRows()
        && !all.getFirst().insert.equals(insert)
        && !hidden.contains(all.getFirst().insert)
        && rowCount - all.getFirst().rows.getRowCount() >= kept.minRows()) {
      rowCount -= all.getFirst().rows.getRowCount();
      all.removeFirst().disown();
    }
    Batch newest = null;
    for (Batch batch : all) {
      newest = new Batch(newest, batch.rows, batch.insert, batch.users, batch.owned);
    }
    return new MemoryRows(newest, hidden);
  }

  private Stream<Batch> newestFirst() {
    return Stream.iterate(last, Objects::nonNull, batch -> batch.previous);
  }

  long sum(ToLongFunction<VectorSchemaRoot> figure) {
    return newestFirst().map(batch -> batch.rows).mapToLong(figure).sum();
  }

  /** Gives up the table's share in the batches. */
  void release() {
    newestFirst().forEach(Batch::disown);
  }

  /** Holds the rows; empty if some have been freed. */
  Optional<MemoryTable.Snapshot> hold(boolean withHidden) {
    Deque<Batch> held = new ArrayDeque<>();
    for (Batch batch = last; batch != null; batch = batch.previous) {
      if (withHidden || !hidden.contains(batch.insert)) {
        if (!batch.retain()) {
          held.forEach(Batch::release);
          return Optional.empty();
        }
        held.addFirst(batch);
      }
    }
    return Optional.of(
        new MemoryTable.Snapshot() {
          @Override
          public List<VectorSchemaRoot> batches() {
            return held.stream().map(batch -> batch.rows).toList();
          }

          @Override
          public void close() {
            held.forEach(Batch::release);
            held.clear();
          }
        });
  }
}
