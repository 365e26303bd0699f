package io.coppice.engine.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.PartInfo;
import io.coppice.engine.PartTotals;
import io.coppice.engine.resources.EngineResources;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.ActiveParts;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reads a MergeTree table: scans and lists of parts, each from one snapshot. Thread-safe. */
public final class SnapshotReader {
  private final TableState table;
  private final PartSet parts;

  public SnapshotReader(TableState table) {
    this.table = table;
    this.parts = table.partSet();
  }

  /** A scan of some of the parts that readers see when it is opened. */
  public Scan scan(Predicate<PartName> wanted) {
    return scan(wanted, false);
  }

  /**
   * As {@link #scan}, for a writer. It also has the rows of inserts that still commit to other
   * tables.
   */
  Scan scanCommitted(Predicate<PartName> wanted) {
    return scan(wanted, true);
  }

  private Scan scan(Predicate<PartName> wanted, boolean withHidden) {
    TableState.Present schema = table.publisher().schema();
    return scan(table, schema.definition(), () -> take(schema.dataVersion(), wanted, withHidden));
  }

  static Scan scan(TableState table, TableDefinition definition, Scan.Source parts) {
    EngineResources resources = table.resources();
    return Scan.of(parts, resources.marks())
        .disks(part -> table.disks().of(part).disk().name())
        .table(definition)
        .frameCache(resources.frames())
        .columnCache(resources.columns())
        .partHolder((name, part) -> holdIfActive(table, name, part))
        .conditionCache(resources.conditions())
        .on(resources.workers().forStatement(), resources.config().threads());
  }

  private static Optional<Runnable> holdIfActive(TableState table, String name, CachedPart part) {
    try (HeldTable held = table.publisher().hold(true)) {
      return ActiveParts.name(name, Optional.empty()).flatMap(parsed -> held.keep(parsed, part));
    }
  }

  /**
   * The rows that a query would count, without those that DELETE has masked. If the masks cannot be
   * read, those rows count too.
   */
  public long visibleRowCount() {
    if (activeParts().stream().noneMatch(part -> part.loaded().orElseThrow().masked())) {
      return rowCount();
    }
    long dataVersion = table.publisher().schema().dataVersion();
    long count = 0;
    try (BatchStream rows =
        scanCommitted(any -> true).columns().open(table.resources().allocator())) {
      while (rows.next()) {
        count += rows.batch().getRowCount();
      }
      return count;
    } catch (IOException | EngineException e) {
      Cancellation.current().check();
      if (e instanceof EngineException known) {
        Heap.rethrowIfFull(known);
      }
      boolean altered = dataVersion != table.publisher().schema().dataVersion();
      return altered ? visibleRowCount() : rowCount(); // an ALTER aborts the scan
    }
  }

  /** The partitions whose active parts have a row that no DELETE has masked. */
  public Set<String> partitionsWithRows() throws IOException {
    Set<String> filled = new HashSet<>();
    try (PartSnapshot stored = parts.snapshot();
        HeldTable held =
            new HeldTable(table, table.present(), stored.parts(), () -> {}, false, false)) {
      for (Part part : held.parts()) {
        if (!part.name().patch()
            && !filled.contains(part.name().partition())
            && hasRows(part.loaded().orElseThrow())) {
          filled.add(part.name().partition());
        }
      }
    }
    return filled;
  }

  /** If the mask cannot be read, its rows count. */
  private boolean hasRows(LoadedPart part) {
    if (!part.masked()) {
      return part.rowCount() > 0;
    }
    try (BatchStream rows = Scan.of(part).columns().open(table.allocator())) {
      while (rows.next()) {
        if (rows.batch().getRowCount() > 0) {
          return true;
        }
      }
      return false;
    } catch (IOException | EngineException e) {
      Cancellation.current().check();
      if (e instanceof EngineException known) {
        Heap.rethrowIfFull(known);
      }
      return true;
    }
  }

  /** The active parts, which must still match the definition that a scan was made with. */
  private Scan.Source.Held take(long dataVersion, Predicate<PartName> wanted, boolean withHidden) {
    if (!withHidden) {
      table.publisher().awaitAnnounced();
    }
    try (HeldTable held = table.publisher().hold(withHidden)) {
      if (dataVersion != held.schema().dataVersion()) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s was altered since this scan was created; create a new scan",
            table.name().text());
      }
      return held.take(wanted);
    }
  }

  private PartSnapshot snapshot(Supplier<PartSnapshot> taking) {
    table.beginReading();
    try {
      return taking.get();
    } finally {
      table.endReading();
    }
  }

  public List<PartInfo> parts() {
    try (PartSnapshot snapshot = snapshot(parts::snapshot)) {
      return snapshot.parts().stream().map(SnapshotReader::info).toList();
    }
  }

  static PartInfo info(Part part) {
    LoadedPart loaded = part.loaded().orElseThrow();
    return new PartInfo(
        part.name(),
        loaded.rowCount(),
        loaded.granuleCount(),
        loaded.compact(),
        loaded.sizeBytes());
  }

  public List<Part> activeParts() {
    try (HeldTable held = table.publisher().hold(true)) {
      return held.parts();
    }
  }

  public PartTotals totals() {
    return PartTotals.of(parts.totals());
  }

  public List<Part> allParts() {
    table.beginReading();
    try {
      return parts.parts();
    } finally {
      table.endReading();
    }
  }

  /** The stored rows of the parts that readers see. A replica may hide others. */
  public long shownRowCount() {
    if (table.present().history().isEmpty()) {
      return rowCount();
    }
    try (HeldTable held = table.publisher().hold(true)) {
      held.requireComplete();
      return held.storedRows();
    }
  }

  /** As {@link #shownRowCount}; empty while the table refuses reads. */
  public OptionalLong knownRowCount() {
    try (HeldTable held = table.publisher().hold(true)) {
      return held.isComplete() ? OptionalLong.of(held.storedRows()) : OptionalLong.empty();
    }
  }

  public long rowCount() {
    try (PartSnapshot snapshot = snapshot(table::completeSnapshot)) {
      return snapshot.parts().stream()
          .filter(part -> !part.name().patch())
          .mapToLong(part -> part.loaded().orElseThrow().rowCount())
          .sum();
    }
  }
}
