package io.coppice.engine.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.MemoryTable;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.insert.LocalInserts;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A table with {@code ENGINE = Memory}. Thread-safe. */
public final class MemoryStorage extends PartlessStorage implements MemoryTable {
  private static final int BATCH_ROWS = 1 << 16;

  @GuardedBy("this")
  private final List<Shared> batches = new ArrayList<>();

  /** The inserts of materialized views that a retry must not repeat, the oldest first. */
  @GuardedBy("this")
  private final Set<String> known = new LinkedHashSet<>();

  /** A batch that is freed when the table and all snapshots have let it go. */
  private record Shared(VectorSchemaRoot rows, AtomicInteger users) {
    void release() {
      if (users.decrementAndGet() == 0) {
        rows.close();
      }
    }
  }

  public MemoryStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
  }

  @Override
  public synchronized Snapshot snapshot() {
    requireOpen();
    List<Shared> held = new ArrayList<>(batches);
    held.forEach(batch -> batch.users().incrementAndGet());
    return new Snapshot() {
      @Override
      public List<VectorSchemaRoot> batches() {
        return held.stream().map(Shared::rows).toList();
      }

      @Override
      public void close() {
        held.forEach(Shared::release);
        held.clear();
      }
    };
  }

  @Override
  public synchronized long rowCount() {
    return batches.stream().mapToLong(batch -> batch.rows().getRowCount()).sum();
  }

  @Override
  public synchronized long sizeBytes() {
    return batches.stream().mapToLong(batch -> BatchCopy.sizeBytes(batch.rows())).sum();
  }

  @Override
  public FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    requireWritable();
    return new MemoryInsert(version.definition(), settings);
  }

  private synchronized void append(
      List<VectorSchemaRoot> rows, TableDefinition begun, Optional<String> id) {
    requireOpen();
    if (!layout(begun).equals(layout(definition()))) {
      throw EngineException.of(
          ErrorCode.ABORTED, "table %s was altered during the insert; insert again", name().text());
    }
    if (id.isPresent() && !known.add(id.get())) {
      return;
    }
    if (known.size() > LocalInserts.VIEW_WINDOW) {
      known.remove(known.iterator().next());
    }
    rows.forEach(batch -> batches.add(new Shared(batch, new AtomicInteger(1))));
    rows.clear();
  }

  private static List<ColumnDefinition> layout(TableDefinition table) {
    return table.storedColumns().stream()
        .map(c -> ColumnDefinition.of(c.name(), c.type()))
        .toList();
  }

  @Override
  synchronized void adopt(CreateTable altered, ColumnRenames renames) throws IOException {
    if (!batches.isEmpty() && !layout(columnsOf(altered)).equals(layout(definition()))) {
      throw unsupported("changing its columns while it has rows");
    }
    super.adopt(altered, renames);
  }

  @Override
  public synchronized void truncate(Map<String, Literal> settings) {
    batches.forEach(Shared::release);
    batches.clear();
    known.clear();
  }

  @Override
  public void retire(String why, Runnable whenUnused) {
    super.retire(why, whenUnused);
    truncate(Map.of());
  }

  private final class MemoryInsert extends PartlessInsert {
    private final TableDefinition begun;
    private final List<VectorSchemaRoot> taken = new ArrayList<>();

    MemoryInsert(TableDefinition begun, InsertSettings settings) {
      super(
          begun,
          settings,
          Surroundings.on(context.resources().config().time()).atThisMoment(),
          context.resources().allocator());
      this.begun = begun;
    }

    @Override
    public Repeat repeat() {
      return identified() ? Repeat.DROPPED : Repeat.TAKEN;
    }

    @Override
    public boolean local() {
      return !identified();
    }

    @Override
    public void take(VectorSchemaRoot block) {
      for (int from = 0; from < block.getRowCount(); from += BATCH_ROWS) {
        int count = Math.min(BATCH_ROWS, block.getRowCount() - from);
        taken.add(BatchCopy.of(block, from, count, context.resources().allocator()));
      }
    }

    @Override
    public InsertResult commitOwn() {
      append(taken, begun, token().filter(any -> identified()).map(text -> text + holders(0)));
      return result();
    }

    @Override
    public void closeOwn() throws IOException {
      taken.forEach(VectorSchemaRoot::close);
      taken.clear();
      super.closeOwn();
    }
  }
}
