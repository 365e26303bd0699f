package io.coppice.bench.soak;

import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** The rows that one writer's acknowledged statements must have left. Confined to one thread. */
final class Ledger {
  /** The row with this number expires in each batch, and the others never do. */
  static final int EXPIRING_ROW = 0;

  private final NavigableMap<Integer, Batch> batches = new TreeMap<>();
  private long insertedRows;
  private long checkedRows;

  /** The rows from 0 up to {@code rows}. Each has the number of the batch's updates. */
  record Batch(int id, int rows, int version, long expirySeconds) {
    String note(int row) {
      return Long.toHexString((1000L * id + row) * 0x9E3779B97F4A7C15L);
    }

    String line(int row) {
      return id + "\t" + row + "\t" + version + "\t" + note(row);
    }
  }

  /** A lost, doubled or wrong row. */
  static final class Mismatch extends RuntimeException {
    private static final long serialVersionUID = 1;

    Mismatch(String message) {
      super(message);
    }
  }

  void insert(Batch batch) {
    batches.put(batch.id, batch);
    insertedRows += batch.rows;
  }

  void replace(Batch batch) {
    batches.put(batch.id, batch);
  }

  void dropBefore(int id) {
    batches.headMap(id).clear();
  }

  List<Batch> batches() {
    return List.copyOf(batches.values());
  }

  /** Rows count here even after they were deleted, as they do in a view. */
  long insertedRows() {
    return insertedRows;
  }

  long checkedRows() {
    return checkedRows;
  }

  /**
   * Compares all rows of the writer.
   *
   * @param goneSeconds a row that has expired before this time must be gone
   * @param nowSeconds one that expires after this time must be there
   */
  void check(String where, String rows, long goneSeconds, long nowSeconds) {
    Set<String> found = new HashSet<>();
    for (String line : rows.lines().toList()) {
      if (!found.add(line)) {
        throw new Mismatch(where + " has a doubled row: " + line);
      }
    }
    checkedRows += found.size();
    for (Batch batch : batches.values()) {
      for (int row = 0; row < batch.rows; row++) {
        long expiry = row == EXPIRING_ROW ? batch.expirySeconds : Long.MAX_VALUE;
        if (expiry >= goneSeconds && !found.remove(batch.line(row)) && expiry > nowSeconds) {
          throw new Mismatch(where + " lacks a row: " + batch.line(row));
        }
      }
    }
    if (!found.isEmpty()) {
      throw new Mismatch(where + " has a row that should be gone: " + found.iterator().next());
    }
  }
}
