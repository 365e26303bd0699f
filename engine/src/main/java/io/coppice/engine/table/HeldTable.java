package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.store.Patches;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * A MergeTree table as it was at one moment. Its files stay until this and all its scans are
 * closed. It gives no access to the table's later state. Thread-safe.
 */
public final class HeldTable implements AutoCloseable {
  private final TableState table;
  private final TableState.Present schema;
  private final List<Part> parts;
  private final Runnable releasing;
  private final boolean restoring;
  private final boolean behind;
  private final Optional<PartName> unloaded;
  private final AtomicInteger users;
  private final AtomicBoolean closed;

  /**
   * @param releasing gives the parts back
   */
  HeldTable(
      TableState table,
      TableState.Present schema,
      List<Part> parts,
      Runnable releasing,
      boolean restoring,
      boolean behind) {
    this.behind = behind || table.inDoubt();
    this.table = table;
    this.schema = schema;
    this.parts = parts;
    this.releasing = releasing;
    this.restoring = restoring;
    this.unloaded = table.hooks().unloadedPart();
    this.users = new AtomicInteger(1);
    this.closed = new AtomicBoolean();
  }

  /**
   * The same table with the parts that a transaction sees. It holds this one's parts too, and runs
   * a step when it is released.
   */
  public HeldTable with(List<Part> others, Runnable released) {
    return with(others, released, false);
  }

  /** The same, for parts that may lack rows which the transaction has inserted. */
  public HeldTable with(List<Part> others, Runnable released, boolean lacking) {
    Runnable own = use();
    return new HeldTable(
        table,
        schema,
        others,
        () -> {
          released.run();
          own.run();
        },
        restoring,
        behind || lacking);
  }

  /** The same rows, also if they may lack a part of a transaction. It is not to be closed. */
  public HeldTable allowingPartialTransactions() {
    return behind ? new HeldTable(this) : this;
  }

  private HeldTable(HeldTable same) {
    this.table = same.table;
    this.schema = same.schema;
    this.parts = same.parts;
    this.releasing = same.releasing;
    this.restoring = same.restoring;
    this.behind = false;
    this.unloaded = same.unloaded;
    this.users = same.users;
    this.closed = same.closed;
  }

  static EngineException behind(TableState table) {
    return EngineException.of(
        ErrorCode.ALL_REPLICAS_ARE_STALE,
        "can't read table %s: this replica is catching up, and may have only a part of a"
            + " transaction. Wait with SYSTEM SYNC REPLICA, or ask another replica; an open"
            + " transaction must then begin again. After SYSTEM RESTORE REPLICA, also restore"
            + " the tables that were written together with this one. With %s = 1 the query"
            + " runs, but can see an incomplete transaction",
        table.name().text(),
        ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
  }

  public TableState.Present schema() {
    return schema;
  }

  public TableDefinition definition() {
    return schema.definition();
  }

  /** A number that grows with each ALTER that changes how the parts read. */
  public long dataVersion() {
    return schema.dataVersion();
  }

  /** The parts and patch parts as they are stored. */
  public List<Part> storedParts() {
    return parts;
  }

  /** The parts as they read, with pending ALTERs and patches applied, and the patch parts. */
  public List<Part> parts() {
    List<Part> allPatches = Patches.among(parts);
    return parts.stream().map(part -> asRead(part, allPatches)).toList();
  }

  private Part asRead(Part part, List<Part> allPatches) {
    List<Part> patches = Patches.of(part.name(), allPatches, Long.MAX_VALUE);
    return part.name().patch() || (patches.isEmpty() && schema.changes(part).isEmpty())
        ? part
        : part.readAs(schema.seen(part, patches));
  }

  /** The rows of all parts, with those that a lightweight DELETE has marked. */
  public long storedRows() {
    long rows = 0;
    for (Part part : parts) {
      rows += part.name().patch() ? 0 : part.loaded().orElseThrow().rowCount();
    }
    return rows;
  }

  /** The rows that a scan would give; empty if only a scan can tell. */
  public OptionalLong rowCount() {
    return !isComplete()
            || parts.stream()
                .anyMatch(part -> part.loaded().orElseThrow().holds(VirtualColumns.ROW_EXISTS))
        ? OptionalLong.empty()
        : OptionalLong.of(storedRows());
  }

  /** Whether {@link #requireComplete} returns. */
  boolean isComplete() {
    return !restoring && !behind && unloaded.isEmpty();
  }

  /**
   * Refuses a read of all rows while SYSTEM RESTORE REPLICA has taken some out, a part is not
   * loaded, or the table may lack a part of a transaction.
   */
  void requireComplete() {
    if (restoring) {
      throw table.restoreUnfinished();
    }
    if (behind) {
      Cancellation.current().check(); // it may have kept a transaction from finding out
      throw table.inDoubt() ? table.doubted() : behind(table);
    }
    if (unloaded.isPresent()) {
      throw table.unloaded(unloaded.get());
    }
  }

  /** A scan of some of the parts, which must be opened before this is closed. */
  public Scan scan(Predicate<PartName> wanted) {
    return SnapshotReader.scan(table, definition(), () -> take(wanted));
  }

  /** The parts for one scan, which holds them. */
  Scan.Source.Held take(Predicate<PartName> wanted) {
    requireComplete();
    List<LoadedPart> loaded = new ArrayList<>();
    List<Part> allPatches = Patches.among(parts);
    for (Part part : parts) {
      if (!part.name().patch()
          && part.loaded().orElseThrow().rowCount() > 0
          && wanted.test(part.name())) {
        loaded.add(toScan(part, allPatches));
      }
    }
    return new Scan.Source.Held(loaded, use()::run);
  }

  /** A part as it reads. Damage that is found in it is reported to the table. */
  LoadedPart toScan(Part part, List<Part> allPatches) {
    TableState owner = table; // a part keeps its callback, which must not keep the other parts
    LoadedPart read = schema.seen(part, Patches.of(part.name(), allPatches, Long.MAX_VALUE));
    read.onDamage(() -> owner.hooks().damaged(part.name()));
    return read;
  }

  /** Keeps the files until the result is run; empty if it does not have that very part. */
  Optional<Runnable> keep(PartName name, CachedPart wanted) {
    int low = 0;
    for (int high = parts.size(); low < high; ) {
      int middle = (low + high) >>> 1;
      if (parts.get(middle).name().compareTo(name) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < parts.size() && wanted.isOf(parts.get(low).loaded().orElseThrow().cached())
        ? Optional.of(use())
        : Optional.empty();
  }

  /** Counts a user, until the result is run. */
  private Runnable use() {
    if (users.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
      throw new IllegalStateException("the snapshot is closed");
    }
    AtomicBoolean released = new AtomicBoolean();
    return () -> release(released);
  }

  private void release(AtomicBoolean done) {
    if (!done.getAndSet(true) && users.decrementAndGet() == 0) {
      releasing.run();
    }
  }

  @Override
  public void close() {
    release(closed);
  }
}
