package io.coppice.calcite;

import java.util.Optional;

/**
 * How a schema reads and writes its tables.
 *
 * @param requireValues empty if each table's definition decides
 */
record SchemaOptions(boolean finalRows, FineTimes fineTimes, Optional<Boolean> requireValues) {
  static final SchemaOptions DEFAULT = new SchemaOptions(false, FineTimes.EXACT, Optional.empty());
}
