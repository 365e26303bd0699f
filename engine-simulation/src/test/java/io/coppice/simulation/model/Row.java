package io.coppice.simulation.model;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A row of the model. Every table has the key {@code k}, the row's serial number {@code v}, and
 * {@code s}, which is its sign or summand.
 *
 * @param cells the stored values. A column without one has its default, which a merge or mutation
 *     may store at any time
 * @param place {@link #ACTIVE}, or the name of the DETACH, FREEZE or RESTORE that holds the row
 * @param snapshots a bit for each open transaction that reads this version of the row
 */
record Row(SortedMap<String, Long> cells, String place, int snapshots) {
  /** An order that makes equal sets of rows equal lists, unless their hashes collide. */
  static final Comparator<Row> ORDER =
      Comparator.comparingLong(Row::serial).thenComparingInt(Row::hashCode);

  static final String ACTIVE = "";
  static final long NULL = Long.MIN_VALUE;
  static final int PARTITIONS = 2;

  /** The result of a change that removes the row. */
  static final Row GONE = new Row(Collections.emptySortedMap(), "gone", 0);

  static Row of(Map<String, Long> cells) {
    return new Row(new TreeMap<>(cells), ACTIVE, 0);
  }

  static int partitionOf(long key) {
    return (int) (key % PARTITIONS);
  }

  long key() {
    return cells.get("k");
  }

  long serial() {
    return cells.get("v");
  }

  long summand() {
    return cells.get("s");
  }

  int partition() {
    return partitionOf(key());
  }

  boolean active() {
    return place.equals(ACTIVE);
  }

  /** Whether a statement sees the row. The scope is its transaction's bit, or 0. */
  boolean isIn(int scope) {
    return active() && (snapshots & scope) == scope;
  }

  Row with(String column, long value) {
    SortedMap<String, Long> changed = new TreeMap<>(cells);
    changed.put(column, value);
    return new Row(changed, place, snapshots);
  }

  Row without(String column) {
    SortedMap<String, Long> changed = new TreeMap<>(cells);
    changed.remove(column);
    return new Row(changed, place, snapshots);
  }

  Row at(String other) {
    return new Row(cells, other, 0);
  }

  Row withSnapshots(int bits) {
    return new Row(cells, place, bits);
  }

  @Override
  public String toString() {
    return cells.toString().replace(Long.toString(NULL), "NULL")
        + (active() ? "" : " in " + place)
        + (snapshots == 0 ? "" : "/" + snapshots);
  }
}
