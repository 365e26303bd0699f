package io.coppice.parts.set;

import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import java.util.Optional;

/**
 * A part of a {@link PartSet} and where it is in its life. Any thread may look; only its set moves
 * it.
 */
public final class Part {
  private final PartName name;
  // Both are written under the set's lock only; volatile so that anybody can look without it.
  private volatile PartState state;
  private volatile Optional<LoadedPart> loaded = Optional.empty();

  // Guarded by the set's lock.
  int leases;
  long outdatedNanos;
  boolean waitsForLifetime = true;

  private volatile boolean ofDrop;

  /** Milliseconds since 1970; negative while nobody has asked about a part that was loaded. */
  private volatile long writtenMillis = -1;

  Part(PartName name, PartState state) {
    this.name = name;
    this.state = state;
  }

  public PartName name() {
    return name;
  }

  public PartState state() {
    return state;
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
    return name.text() + " " + state;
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
