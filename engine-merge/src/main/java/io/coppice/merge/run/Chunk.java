package io.coppice.merge.run;

import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.write.KeyLongs;
import java.util.List;

/**
 * Rows of one granule or batch of a source: columns, and the sorting key's elements with a long for
 * each row. Whoever keeps it holds it; its memory goes with the last hold. Confined to one thread.
 */
final class Chunk {
  private static final List<KeyLongs> NO_LONGS = List.of(new KeyLongs(new long[0], false));

  private final List<ChunkColumn> columns;
  private final List<ChunkColumn> key;
  private final long[][] longs;
  private final boolean[] exact;
  private final long[] first;
  private final long[] second;
  private final boolean toldByTwo;
  private final int rows;
  private final List<SharedDictionaries> shared;
  private final Runnable closing;
  private int holds = 1;
  private int start;
  private int end;
  private int place;

  /**
   * The caller has the first hold.
   *
   * @param longs of the key's elements, in the key's directions
   * @param leading the same, or with narrow neighbours joined into one
   * @param shared dictionaries of each column
   * @param closing frees its memory
   */
  Chunk(
      List<ChunkColumn> columns,
      List<ChunkColumn> key,
      KeyLongs[] longs,
      List<KeyLongs> leading,
      int rows,
      List<SharedDictionaries> shared,
      Runnable closing) {
    this.closing = closing;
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
    this.end = rows;
    this.shared = shared;
  }

  /** A chunk without longs, whose keys are compared only by their values. */
  Chunk(List<ChunkColumn> columns, List<ChunkColumn> key, int rows, Runnable closing) {
    this(columns, key, new KeyLongs[0], NO_LONGS, rows, List.of(), closing);
  }

  private Chunk(Chunk other) {
    this.closing = other.closing;
    this.columns = other.columns;
    this.key = other.key;
    this.longs = other.longs;
    this.exact = other.exact;
    this.first = other.first;
    this.second = other.second;
    this.toldByTwo = other.toldByTwo;
    this.rows = other.rows;
    this.start = other.start;
    this.end = other.end;
    this.shared = other.shared;
  }

  /**
   * The same rows for another thread, which does not release its first hold. This chunk must
   * outlive them.
   */
  Chunk borrowed() {
    return new Chunk(this);
  }

  List<ChunkColumn> columns() {
    return columns;
  }

  ChunkColumn column(int index) {
    return columns.get(index);
  }

  ChunkColumn key(int element) {
    return key.get(element);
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

  /** The first row that is merged. */
  int start() {
    return start;
  }

  /** The row before which those end that are merged. */
  int end() {
    return end;
  }

  /** Leaves all rows but [from, to) out of the merge. */
  void trim(int from, int to) {
    start = from;
    end = to;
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
      closing.run();
    }
  }
}
