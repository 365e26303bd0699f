package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.PartInfo;
import io.coppice.engine.PartTotals;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.store.Patches;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reads a MergeTree table: scans and lists of parts, each from one snapshot. Thread-safe. */
public final class SnapshotReader {
  private final TableState table;
  private final PartSet parts;

  /** The totals of a list of active parts. Every change of the parts makes a new list. */
  private record Summed(WeakReference<List<Part>> active, PartTotals totals) {}

  private volatile Summed summed;

  public SnapshotReader(TableState table) {
    this.table = table;
    this.parts = table.partSet();
  }

  /** A scan of the parts that are active and visible when it is opened. */
  public Scan scan(Predicate<PartName> visible) {
    EngineResources resources = table.resources();
    TableState.Present present = table.present();
    return Scan.of(() -> hold(present.dataVersion(), visible), resources.marks())
        .table(present.definition())
        .frameCache(resources.frames())
        .columnCache(resources.columns())
        .conditionCache(resources.conditions())
        .on(resources.workers().forStatement(), resources.config().threads());
  }

  /**
   * The rows that a query would count, without those that DELETE has masked. If the masks cannot be
   * read, those rows count too.
   */
  public long visibleRowCount() {
    if (activeParts().stream().noneMatch(part -> part.loaded().orElseThrow().masked())) {
      return rowCount();
    }
    long count = 0;
    try (BatchStream rows = scan(any -> true).columns().open(table.resources().allocator())) {
      while (rows.next()) {
        count += rows.batch().getRowCount();
      }
      return count;
    } catch (IOException | EngineException e) {
      Cancellation.current().check();
      return rowCount();
    }
  }

  /** Parts and the definition that they are read with. */
  private record Seen(TableState.Present present, PartSnapshot snapshot) {}

  /** The active parts, which must still match the definition that a scan was made with. */
  private Seen seen(long version) {
    TableState.Present present = table.present();
    if (version != present.dataVersion()) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s was altered since this scan was created; create a new scan",
          table.name().text());
    }
    return new Seen(present, table.completeSnapshot());
  }

  private Scan.Source.Held hold(long version, Predicate<PartName> visible) {
    table.beginReading();
    Seen seen;
    try {
      seen = table.locked(() -> seen(version));
    } catch (RuntimeException e) {
      table.endReading();
      throw e;
    }
    PartSnapshot snapshot = seen.snapshot();
    boolean held = false;
    try {
      List<LoadedPart> loaded = new ArrayList<>();
      List<Part> allPatches = Patches.among(snapshot.parts());
      for (Part part : snapshot.parts()) {
        if (!part.name().patch()
            && part.loaded().orElseThrow().rowCount() > 0
            && visible.test(part.name())) {
          List<Part> patches = Patches.of(part.name(), allPatches, Long.MAX_VALUE);
          LoadedPart read = seen.present().seen(part, patches);
          read.onDamage(() -> table.hooks().damaged(part.name()));
          loaded.add(read);
        }
      }
      held = true;
      AtomicBoolean open = new AtomicBoolean(true);
      return new Scan.Source.Held(
          loaded,
          () -> {
            if (open.getAndSet(false)) {
              release(snapshot);
            }
          });
    } finally {
      if (!held) {
        release(snapshot);
      }
    }
  }

  private void release(PartSnapshot snapshot) {
    snapshot.close();
    table.endReading();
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
    table.beginReading();
    try {
      List<Part> active = parts.active();
      List<Part> patches = Patches.among(active);
      return active.stream().map(part -> asRead(part, patches)).toList();
    } finally {
      table.endReading();
    }
  }

  @SuppressWarnings("ReferenceEquality")
  public // comparing the parts would cost as much as summing them
  PartTotals totals() {
    List<Part> active = parts.active();
    Summed known = summed;
    if (known == null || known.active().get() != active) {
      known = new Summed(new WeakReference<>(active), PartTotals.of(active));
      summed = known;
    }
    return known.totals();
  }

  public List<Part> allParts() {
    table.beginReading();
    try {
      return parts.parts();
    } finally {
      table.endReading();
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

  private Part asRead(Part part, List<Part> allPatches) {
    List<Part> patches = Patches.of(part.name(), allPatches, Long.MAX_VALUE);
    if (part.name().patch() || patches.isEmpty() && table.changes(part).isEmpty()) {
      return part;
    }
    return part.readAs(table.present().seen(part, patches));
  }
}
