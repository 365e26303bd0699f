package io.coppice.parts.scan;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import java.util.List;
import java.util.Optional;

/**
 * How a scan comes by a column: from the part, or, where the part does not hold it or holds it with
 * another type, by computing it from columns of the part.
 *
 * @param name of the column
 * @param type that the scan gives it
 * @param virtual what gives it where it is no column of the table
 * @param sizesOf the column of strings or arrays whose sizes it is
 * @param subcolumn what it is of another column, if its own streams may give it
 */
record ColumnPlan(
    String name,
    DataType type,
    Optional<Computed> computed,
    Optional<VirtualColumns> virtual,
    Optional<String> sizesOf,
    Optional<ScanSubcolumn> subcolumn) {
  ColumnPlan(
      String name, DataType type, Optional<Computed> computed, Optional<VirtualColumns> virtual) {
    this(name, type, computed, virtual, Optional.empty(), Optional.empty());
  }

  /** A column of the part as it is. */
  static ColumnPlan stored(String name, DataType type) {
    return new ColumnPlan(name, type, Optional.empty(), Optional.empty());
  }

  /** Whether the column's values are those of a part's files. */
  boolean isStoredIn(LoadedPart part) {
    return isStoredBeforePatches(part) && !part.patched(name);
  }

  /** The same for the rows that no patch has changed. */
  boolean isStoredBeforePatches(LoadedPart part) {
    if (subcolumn.isPresent()) {
      return subcolumn.get().isStoredIn(part);
    }
    return part.holds(name) && !isAlias();
  }

  /** Whether it is computed, whatever a part or a patch holds under its name. */
  boolean isAlias() {
    return computed.filter(Computed::always).isPresent();
  }

  /** What a part does not hold but is known of it. */
  static ColumnPlan virtual(String name, VirtualColumns columns) {
    return new ColumnPlan(name, columns.types().get(name), Optional.empty(), Optional.of(columns));
  }

  /** An expression over other columns of the same rows. Thread-safe. */
  interface Computed {
    /** Columns it needs. */
    List<String> columns();

    /** Its values for all rows of a batch of those columns; valid until the memory is released. */
    BatchColumn evaluate(ColumnBatch batch, BatchMemory memory);

    /** Whether it is used although the part holds the column: an ALIAS. */
    boolean always();

    /** Whether it may be computed for rows that are not wanted, because no result is huge. */
    boolean boundedCost();
  }
}
