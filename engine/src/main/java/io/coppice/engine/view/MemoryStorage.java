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
import io.coppice.engine.insert.FormerOrigin;
import io.coppice.engine.insert.LocalInserts;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.engine.version.JointPublications;
import io.coppice.engine.version.VersionStore;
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
import java.util.OptionalLong;
import java.util.Set;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A table with {@code ENGINE = Memory}. Thread-safe. */
public final class MemoryStorage extends PartlessStorage implements MemoryTable {
  private static final int BATCH_ROWS = 1 << 16;

  private final VersionStore.Slot<MemoryRows> contents;
  private final KeptRowCount kept;

  @GuardedBy("this")
  private boolean freed;

  /** The inserts of materialized views that a retry must not repeat, the oldest first. */
  @GuardedBy("this")
  private final Set<String> known = new LinkedHashSet<>();

  public MemoryStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
    kept = KeptRowCount.of(create());
    contents = context.resources().versions().slot(MemoryRows.class, MemoryRows.EMPTY);
  }

  @Override
  public synchronized Snapshot snapshot() {
    return hold(context.resources().versions().current(), false).orElseThrow();
  }

  /** Whether the rows have not changed since a version. */
  public boolean isCurrent(VersionStore.Version version) {
    return version.get(contents).equals(contents.latest());
  }

  /** Holds the rows of a version; empty if a later TRUNCATE or a full table has freed them. */
  public Optional<Snapshot> hold(VersionStore.Version version, boolean withHidden) {
    requireOpen();
    return version.get(contents).hold(withHidden);
  }

  @Override
  public void list(boolean listed) {
    contents.list(listed);
  }

  @Override
  public synchronized long rowCount() {
    return freed ? 0 : contents.latest().sum(VectorSchemaRoot::getRowCount);
  }

  @Override
  public synchronized long sizeBytes() {
    return freed ? 0 : contents.latest().sum(BatchCopy::sizeBytes);
  }

  @Override
  public FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    requireWritable();
    return new MemoryInsert(version.definition(), settings);
  }

  private synchronized void append(
      List<VectorSchemaRoot> rows, TableDefinition begun, List<String> ids) {
    requireOpen();
    if (!layout(begun).equals(layout(definition()))) {
      throw EngineException.of(
          ErrorCode.ABORTED, "table %s was altered during the insert; insert again", name().text());
    }
    List<String> earlier = new ArrayList<>(ids);
    earlier.retainAll(known);
    Object insert = ids.isEmpty() ? new Object() : (earlier.isEmpty() ? ids : earlier).get(0);
    try (JointPublications.Publication joint = context.publications().begin()) {
      joint.add(
          uuid(), () -> contents.update(before -> before.revealing(insert).keeping(kept, insert)));
      if (!earlier.isEmpty()) {
        return;
      }
      known.addAll(ids);
      while (known.size() > LocalInserts.VIEW_WINDOW) {
        known.remove(known.iterator().next());
      }
      contents.update(before -> before.with(insert, rows));
      rows.clear();
    }
  }

  private static List<ColumnDefinition> layout(TableDefinition table) {
    return table.storedColumns().stream()
        .map(c -> ColumnDefinition.of(c.name(), c.type()))
        .toList();
  }

  @Override
  synchronized void adopt(CreateTable altered, ColumnRenames renames) throws IOException {
    if (rowCount() > 0 && !layout(columnsOf(altered)).equals(layout(definition()))) {
      throw unsupported("changing its columns while it has rows");
    }
    super.adopt(altered, renames);
  }

  @Override
  public synchronized void truncate(Map<String, Literal> settings) {
    if (!freed) {
      MemoryRows before = contents.latest();
      contents.update(any -> MemoryRows.EMPTY);
      before.release();
    }
    known.clear();
  }

  @Override
  public void retire(String why, Runnable whenUnused) {
    super.retire(why, whenUnused);
    free();
  }

  /**
   * The contents stay published, because a reader must not take a dropped table for an empty one.
   */
  private synchronized void free() {
    if (!freed) {
      freed = true;
      contents.latest().release();
      known.clear();
    }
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
      List<String> ids = new ArrayList<>();
      if (identified()) {
        ids.add(id(sourceKeys(), holders(0)));
        formerOrigin()
            .filter(FormerOrigin::written)
            .ifPresent(origin -> ids.add(id(origin.keys(), origin.holders())));
      }
      append(taken, begun, ids);
      return result();
    }

    private String id(List<String> keys, Map<String, String> holders) {
      return keys.isEmpty() ? token().orElseThrow() + holders : keys.toString();
    }

    @Override
    public void closeOwn() throws IOException {
      taken.forEach(VectorSchemaRoot::close);
      taken.clear();
      super.closeOwn();
    }
  }

  @Override
  public OptionalLong removalMark() {
    return OptionalLong.empty();
  }
}
