package io.coppice.parts.aggregate.quantile;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;

/** A summary of one group's numbers that tells their quantiles approximately. */
public interface Sketch {
  /** Adds a number, which is not NaN, so many times. */
  void add(double value, long weight);

  /** Adds another sketch of the same class. */
  void merge(Sketch other);

  /** The value below which a part of all lies; NaN if there are none. */
  double quantile(double level);

  /** Appends ClickHouse's bytes. */
  void save(ByteWriter to);

  /** Reads ClickHouse's bytes into a sketch that is empty. */
  void read(ByteReader from);

  /** Takes a number so many times. */
  interface WeightedSink {
    void add(double value, long weight);
  }

  /**
   * Gives values whose addition to a sketch does just what {@link #merge} does. Returns false, and
   * gives none, if there are no such values.
   */
  default boolean giveValues(WeightedSink sink) {
    return false;
  }

  /** How many values may wait in a list, which then takes about the memory of their sketch. */
  default int maxPending() {
    return 256;
  }

  long heapBytes();
}
