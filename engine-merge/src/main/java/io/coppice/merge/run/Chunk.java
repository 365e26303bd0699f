package io.coppice.merge.run;

import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.write.KeyLongs;
import io.coppice.parts.write.TableKeys;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * Rows of one granule of a source: columns, and the sorting key's elements with a long for each
 * row. Whoever keeps it holds it; the vectors go with the last hold. Confined to one thread.
 */
final class Chunk {
  private final List<FieldVector> columns;
  private final TableKeys.Evaluated key;
  private final long[][] longs;
  private final boolean[] exact;
  private final long[] first;
  private final long[] second;
  private final boolean toldByTwo;
  private final int rows;
  private final List<SharedDictionaries> shared;
  private final boolean lent;
  private int holds = 1;
  private int place;

  /**
   * Takes the vectors; the caller has the first hold.
   *
   * @param longs of the key's elements
   * @param leading the same, or with narrow neighbours joined into one
   * @param shared dictionaries of each column
   * @param lent whether the columns stay the caller's, who closes them behind the last hold
   */
  Chunk(
      List<FieldVector> columns,
      TableKeys.Evaluated key,
      KeyLongs[] longs,
      List<KeyLongs> leading,
      int rows,
      List<SharedDictionaries> shared,
      boolean lent) {
    this.lent = lent;
    this.columns = columns;
    this.key = key;
    this.longs = new long[longs.length][];
    this.exact = new boolean[longs.length];
    for (int i = 0; i < longs.length; i++) {
      this.longs[i] = longs[i].values();
      this.exact[i] = longs[i].exact();
    }
    this.first = leading.isEmpty() ? new long[rows] : leading.get(0).values();
    this.second = leading.size() > 1 && leading.get(0).exact() ? leading.get(1).values() : first;
    this.toldByTwo = leading.size() <= 2 && leading.stream().allMatch(KeyLongs::exact);
    this.rows = rows;
    this.shared = shared;
  }

  private Chunk(Chunk other) {
    this.lent = other.lent;
    this.columns = other.columns;
    this.key = other.key;
    this.longs = other.longs;
    this.exact = other.exact;
    this.first = other.first;
    this.second = other.second;
    this.toldByTwo = other.toldByTwo;
    this.rows = other.rows;
    this.shared = other.shared;
  }

  /**
   * The same rows for another thread, which does not release its first hold. This chunk must
   * outlive them.
   */
  Chunk borrowed() {
    return new Chunk(this);
  }

  List<FieldVector> columns() {
    return columns;
  }

  List<FieldVector> key() {
    return key.vectors();
  }

  /** A long a row for each element of the key. */
  long[][] longs() {
    return longs;
  }

  /** For each element whether values are equal where the longs are. */
  boolean[] exact() {
    return exact;
  }

  /** The long of the key's first elements; 0 without a key. */
  long first(int row) {
    return first[row];
  }

  /** A long that orders rows whose first longs are equal, or is equal too. */
  long second(int row) {
    return second[row];
  }

  /** Whether rows whose first and second longs are equal have equal keys. */
  boolean toldByTwo() {
    return toldByTwo;
  }

  int rows() {
    return rows;
  }

  List<SharedDictionaries> shared() {
    return shared;
  }

  /** Where who gathers its rows has put it; another who does may have another place. */
  int place() {
    return place;
  }

  void setPlace(int among) {
    place = among;
  }

  void hold() {
    holds++;
  }

  void release() {
    holds--;
    if (holds == 0) {
      key.close();
      if (!lent) {
        Vectors.close(columns);
      }
    }
  }
}
