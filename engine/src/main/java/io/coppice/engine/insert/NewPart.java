package io.coppice.engine.insert;

import io.coppice.parts.name.PartName;
import java.util.function.UnaryOperator;

/**
 * A complete part that lies in a temporary directory of its table.
 *
 * @param written its name until the commit
 * @param naming makes its name in the table of that, under the table's lock
 */
public record NewPart(
    String directory, PartName written, UnaryOperator<PartName> naming, Effect effect) {
  /** What a part does to its table. */
  public enum Effect {
    ADDS,
    /** It covers an active part, and has the changed rows of that. */
    REPLACES,
    /** It covers an active part, and has no rows. */
    DROPS,
    /** It has new values for rows of other parts. */
    PATCHES
  }

  /** The directory of an insert's part is this and the part's name. */
  String prefix() {
    return directory.substring(0, directory.length() - written.text().length());
  }
}
