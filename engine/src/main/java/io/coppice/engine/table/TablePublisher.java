package io.coppice.engine.table;

import io.coppice.engine.version.VersionStore;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.set.Removals;
import io.coppice.replicated.transaction.Readers;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Publishes the {@link TableContents} of a MergeTree table after each change, and holds them for
 * readers. A new definition is published together with the catalog. Thread-safe.
 */
public final class TablePublisher {
  private final TableState table;
  private final VersionStore store;
  private final VersionStore.Slot<TableContents> slot;

  // Guarded by the monitor of the store.
  private TableState.Present schema;
  private PartSet.Version active = new PartSet.Version(List.of(), 0, 0, new Removals());
  private final Set<PartName> hidden = new HashSet<>();
  private Set<PartName> concealed = Set.of();
  private boolean paused;
  private Optional<Predicate<PartName>> withheld = Optional.empty();
  private boolean behind;
  private long mark;
  private volatile WithheldParts withholding = WithheldParts.none(active);

  TablePublisher(TableState table, TableState.Present schema) {
    this.table = table;
    this.store = table.resources().versions();
    this.schema = schema;
    this.slot = store.slot(TableContents.class, contents(schema));
    table
        .partSet()
        .pin(
            part ->
                withholding.shown().has(part)
                    || pinned().stream().anyMatch(one -> one.active.has(part)));
    table
        .partSet()
        .observe(
            parts ->
                store.atomically(
                    () -> {
                      active = parts;
                      publishParts();
                    }));
  }

  private TableContents contents(TableState.Present with) {
    return new TableContents(
        with,
        withholding.shown(),
        hidden,
        table.hooks().restoring(),
        behind,
        table.lastBlock(),
        table.entryVersion(),
        mark);
  }

  /** The table as the transactions of replicas need it. */
  public Readers readers() {
    return new Readers() {
      @Override
      public Optional<PartName> holder(PartName part) {
        return WithheldParts.covering(active.parts(), part);
      }

      @Override
      public boolean sees(PartName part) {
        return WithheldParts.overlapping(withholding.shown().parts(), part).isPresent();
      }

      @Override
      public void withhold(Optional<Predicate<PartName>> which, boolean refused) {
        withheld = which;
        behind = refused;
        publishParts();
      }

      @Override
      public List<PartName> hidden() {
        return withholding.hidden().stream().map(Part::name).toList();
      }

      @Override
      public boolean hides(PartName part) {
        return WithheldParts.covering(withholding.hidden(), part).isPresent();
      }

      @Override
      public List<PartName> replaced() {
        return withholding.replaced().stream().map(Part::name).toList();
      }
    };
  }

  /** A definition goes ahead of the catalog only if the parts may need it. */
  private void publishParts() {
    PartSet.Version counted =
        concealed.isEmpty()
            ? active
            : new PartSet.Version(
                active.parts().stream().filter(part -> !concealed.contains(part.name())).toList(),
                active.rewrites(),
                active.change(),
                active.removals());
    withholding =
        withheld
            .map(which -> withholding.next(counted, which))
            .orElseGet(() -> WithheldParts.none(counted));
    if (!paused) {
      slot.update(
          last ->
              contents(last.schema.dataVersion() == schema.dataVersion() ? last.schema : schema));
    }
  }

  /** Takes a new definition. A table of the catalog shows it at the next {@link #list}. */
  void adopt(TableState.Present next) {
    store.atomically(
        () -> {
          schema = next;
          if (!slot.isListed()) {
            slot.update(last -> contents(schema));
          }
        });
  }

  /** See {@code ManagedStorage.list}. */
  @SuppressWarnings("ReferenceEquality") // each change makes a new object
  public void list(boolean listed) {
    store.atomically(
        () -> {
          if (!slot.isListed() || slot.latest().schema != schema) {
            slot.update(last -> contents(schema));
          }
          slot.list(listed);
        });
  }

  /** Lists a table that was opened late. Earlier snapshots see it as it is now. */
  public void listInAllVersions() {
    store.atomically(
        () -> {
          slot.update(last -> contents(schema));
          slot.listInAllVersions();
        });
  }

  /** Treats just these active parts as absent, until a replica has recovered. */
  public void conceal(Set<PartName> parts) {
    store.atomically(
        () -> {
          if (!parts.equals(concealed)) {
            concealed = Set.copyOf(parts);
            publishParts();
          }
        });
  }

  /** Hides parts that are about to become active. */
  public void hide(Collection<PartName> parts) {
    store.atomically(() -> hidden.addAll(parts));
  }

  /** Shows those of some parts that are hidden. */
  public void reveal(Collection<PartName> parts) {
    store.atomically(
        () -> {
          if (hidden.removeAll(Set.copyOf(parts))) {
            publishParts();
          }
        });
  }

  /** Those of some active parts that readers see now. */
  List<Part> visible(List<Part> parts) {
    return parts.stream().filter(store.current().get(slot)::shows).toList();
  }

  /** Publishes changes of the parts of some tables at once. The caller has them exclusively. */
  public static void together(Collection<TableState> tables, Runnable changes) {
    if (tables.size() < 2) {
      changes.run();
      return;
    }
    // The published parts must stay until their successors are published.
    List<PartSnapshot> published = tables.stream().map(one -> one.partSet().snapshot()).toList();
    pause(tables, true);
    try {
      changes.run();
    } finally {
      pause(tables, false);
      published.forEach(PartSnapshot::close);
    }
  }

  private static void pause(Collection<TableState> tables, boolean paused) {
    tables
        .iterator()
        .next()
        .resources()
        .versions()
        .atomically(
            () -> {
              for (TableState one : tables) {
                one.publisher().paused = paused;
                one.publisher().publishParts();
              }
            });
  }

  /** The contents that open transactions see. */
  List<TableContents> pinned() {
    return store.pinned().stream().map(this::contentsIn).distinct().toList();
  }

  /**
   * Sets all contents so far apart from later ones, even if no part changes.
   *
   * @param noting gets the number that only the later ones reach, before those are published
   */
  void mark(LongConsumer noting) {
    store.atomically(
        () -> {
          noting.accept(++mark);
          slot.update(last -> new TableContents(last, mark));
        });
  }

  public TableContents contentsIn(VersionStore.Version version) {
    return version.get(slot);
  }

  /** Whether a replica has at most merged or mutated its parts since a version. */
  public boolean hasSameBlocks(VersionStore.Version version) {
    TableContents then = contentsIn(version);
    // An empty part may stand for a dropped or lost one.
    Predicate<Part> known =
        part ->
            part.loaded().orElseThrow().rowCount() > 0
                ? then.hasBlocksOf(part)
                : then.active.has(part);
    return isCurrent(version)
        || (contentsIn(store.current()).visible().stream().allMatch(known)
            && !then.mayHaveLostParts());
  }

  /** Whether the table has not changed since a version. */
  public boolean isCurrent(VersionStore.Version version) {
    return version.get(slot).isSameAs(store.current().get(slot));
  }

  /**
   * Holds the contents of a version; empty if a later change has deleted some of them.
   *
   * @param withHidden whether the rows of inserts that still commit to other tables count
   * @throws EngineException UNKNOWN_TABLE if the table was dropped or detached
   */
  public Optional<HeldTable> hold(VersionStore.Version version, boolean withHidden) {
    TableContents contents = version.get(slot);
    boolean restoring = table.hooks().restoring();
    if (contents.restoring && !restoring && !isCurrent(version)) {
      return Optional.empty();
    }
    table.beginReading();
    Optional<HeldTable> held = Optional.empty();
    try {
      List<Part> parts = withHidden ? contents.active.parts() : contents.visible();
      held =
          table
              .partSet()
              .hold(contents.active)
              .map(
                  lease ->
                      new HeldTable(
                          table,
                          contents.schema,
                          parts,
                          () -> {
                            lease.close();
                            table.endReading();
                          },
                          restoring,
                          contents.behind));
      return held;
    } finally {
      if (held.isEmpty()) {
        table.endReading();
      }
    }
  }

  /**
   * Holds the parts that readers see in a pinned version.
   *
   * @throws EngineException if the table may lack a part of a transaction there
   */
  public Optional<PartSnapshot> holdParts(VersionStore.Version pinned) {
    TableContents contents = pinned.get(slot);
    if (contents.behind) {
      throw HeldTable.behind(table);
    }
    return table.partSet().hold(contents.active);
  }

  /** Waits for the parts that a client may know of already. */
  public void awaitAnnounced() {
    store.announced().await(table.uuid());
  }

  /** Holds the contents of this moment. */
  public HeldTable hold(boolean withHidden) {
    Optional<HeldTable> held = Optional.empty();
    while (held.isEmpty()) {
      held = hold(store.current(), withHidden);
    }
    return held.get();
  }

  /** The definition that readers see now. */
  TableState.Present schema() {
    return store.current().get(slot).schema;
  }
}
