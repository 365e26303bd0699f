package io.coppice.parts.set;

import io.coppice.base.check.Internal;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A part of a {@link PartSet} and where it is in its life. Any thread may look; only its set moves
 * it.
 */
public final class Part {
  private final PartName name;

  /** The part of the set; another one only for a view by {@link #readAs}. */
  private final Part origin;

  // Both are written under the set's lock only; volatile so that anybody can look without it.
  private volatile PartState state;
  private volatile Optional<LoadedPart> loaded = Optional.empty();

  // Guarded by the set's lock.
  int leases;
  int formerLeases;
  long relocation;
  long rewrite;
  long outdatedNanos;
  boolean waitsForLifetime = true;
  boolean shortLived;

  /** Whether a part that covers this one has matched its checksums. */
  volatile boolean replacementChecked;

  /** Whether a failed commit may have left it under its name. */
  volatile boolean stranded;

  private volatile boolean spanned;
  private volatile boolean ofDrop;
  private volatile boolean frozen;

  /** See {@link #change}; negative until the part is active, unless it inherits one. */
  volatile long change = -1;

  /** See {@link #rewritten} and {@link #renumbered}. */
  volatile long rewritten;

  volatile long renumbered;

  /** The cells that it changes, until it is active; null if those are not known. */
  ChangedCells cells;

  private volatile boolean idsChecked;

  /** Milliseconds since 1970; negative while nobody has asked about a part that was loaded. */
  private volatile long writtenMillis = -1;

  Part(PartName name, PartState state) {
    this.name = name;
    this.state = state;
    this.origin = this;
  }

  private Part(Part origin, LoadedPart seen) {
    this.name = origin.name;
    this.origin = origin;
    this.loaded = Optional.of(seen);
    this.ofDrop = origin.ofDrop;
    this.writtenMillis = origin.writtenMillis;
  }

  /** A part that belongs to no set, such as one that a transaction has not committed. */
  @Internal
  public static Part outsideSet(PartName name, LoadedPart loaded) {
    Part part = new Part(name, PartState.TEMPORARY);
    part.loaded(loaded);
    return part;
  }

  /**
   * The number of the last {@linkplain PartSet.Version#change change} of its set that gave it rows
   * or changed them.
   */
  @Internal
  public long change() {
    return origin.change;
  }

  /** The last {@link #change} that has changed rows of it without saying which; 0 for none. */
  @Internal
  public long rewritten() {
    return origin.rewritten;
  }

  /** The last change of its set that has given its rows other ids; 0 for none. */
  @Internal
  public long renumbered() {
    return origin.renumbered;
  }

  /** Notes, before it is active, the cells that its commit changes. They include its own. */
  @Internal
  public void noteChanges(ChangedCells changed) {
    cells = changed;
  }

  /** Whether each of its rows is known to have an id of its own, within its blocks. */
  @Internal
  public boolean hasOwnIds() {
    Set<String> columns = loaded.orElseThrow().columns().keySet();
    return origin.idsChecked
        || !(columns.contains(VirtualColumns.BLOCK_NUMBER)
            || columns.contains(VirtualColumns.BLOCK_OFFSET));
  }

  @Internal
  public void noteOwnIds() {
    origin.idsChecked = true;
  }

  /** Takes over what is known of the rows of the parts that it replaces, by a change of its set. */
  void follow(List<Part> sources, long number) {
    if (sources.isEmpty() || name.patch()) {
      return;
    }
    LoadedPart files = loaded.orElseThrow();
    Part first = sources.get(0);
    boolean keepsIds =
        files.rowCount() == 0
            || (files.holds(VirtualColumns.BLOCK_NUMBER)
                && files.holds(VirtualColumns.BLOCK_OFFSET))
            || (first.name.level() == name.level()
                && first.loaded.orElseThrow().rowCount() == files.rowCount());
    rewritten = change < 0 && cells == null ? number : 0;
    renumbered = keepsIds ? 0 : number;
    idsChecked = true;
    for (Part source : sources) {
      rewritten = Math.max(rewritten, source.rewritten);
      renumbered = Math.max(renumbered, source.renumbered);
      idsChecked &= source.hasOwnIds();
    }
  }

  /** Notes that a wider part will replace this one, and may have been made without its rows. */
  @Internal
  public void noteSpanned() {
    origin.spanned = true;
  }

  /** Whether another replica may have dropped it unnoticed; see {@link #noteSpanned}. */
  @Internal
  public boolean isSpanned() {
    return origin.spanned;
  }

  /** This part, equal to it, with {@link #loaded} giving its rows as its table reads them. */
  @Internal
  public Part readAs(LoadedPart seen) {
    return new Part(origin, seen);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a part of a set has identity
  public boolean equals(Object other) {
    return other instanceof Part part && part.origin == origin;
  }

  @Override
  public int hashCode() {
    return System.identityHashCode(origin);
  }

  public PartName name() {
    return name;
  }

  /** How many readers hold the part. It is read without the lock, so it is only for display. */
  @Internal
  public int leaseCount() {
    return origin.leases;
  }

  /**
   * When the part was outdated, by the monotonic clock. Like the leases, it is only for display.
   */
  @Internal
  public long outdatedNanos() {
    return origin.outdatedNanos;
  }

  /** Notes that a FREEZE has linked the part. As in ClickHouse, a restart forgets that. */
  @Internal
  public void noteFrozen() {
    origin.frozen = true;
  }

  @Internal
  public boolean isFrozen() {
    return origin.frozen;
  }

  public PartState state() {
    return origin.state;
  }

  /**
   * What its small files say. Empty while the part is being added, and for parts that were found
   * covered by another when the set was loaded, which nobody needs to read.
   */
  public Optional<LoadedPart> loaded() {
    return loaded;
  }

  long writtenMillis() {
    return writtenMillis;
  }

  void writtenMillis(long millis) {
    writtenMillis = millis;
  }

  void move(PartState to) {
    state = state.to(to);
    if (to == PartState.OUTDATED) {
      leaveCache();
    }
  }

  /** Takes its columns out of the cache of columns, because no new query will read them. */
  @Internal
  public void leaveCache() {
    loaded.ifPresent(part -> part.cached().retire());
  }

  /** The one way back: what covered it has turned out not to count. */
  void revive() {
    state = PartState.ACTIVE;
  }

  void loaded(LoadedPart part) {
    loaded = Optional.of(part);
  }

  @Override
  public String toString() {
    return name.text() + " " + state();
  }

  /** Notes that this part, which has no rows, only keeps parts away that a user has dropped. */
  public void noteDrop() {
    ofDrop = true;
  }

  /** Whether it only keeps dropped parts away, as far as that is known: not after a restart. */
  public boolean ofDrop() {
    return ofDrop;
  }
}
