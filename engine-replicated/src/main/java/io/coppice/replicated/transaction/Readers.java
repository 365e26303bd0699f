package io.coppice.replicated.transaction;

import io.coppice.parts.name.PartName;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What the readers of one table see. The methods run while the engine publishes a version, so all
 * tables stand still, unless a method says otherwise.
 */
public interface Readers {
  /** The active part that has the rows of a name, hidden or not. */
  Optional<PartName> holder(PartName part);

  /** Whether a visible part has a block of a name, whatever their levels. */
  boolean sees(PartName part);

  /**
   * Decides anew which parts are visible.
   *
   * @param withheld matches the parts to hide, also later ones; empty to hide none
   * @param refused whether reads fail
   */
  void withhold(Optional<Predicate<PartName>> withheld, boolean refused);

  /** The active parts that are hidden. Any thread may ask at any time. */
  List<PartName> hidden();

  /** Whether an active part is hidden. Any thread may ask at any time. */
  boolean hides(PartName part);

  /** The visible parts that hidden ones cover. Any thread may ask at any time. */
  List<PartName> replaced();
}
