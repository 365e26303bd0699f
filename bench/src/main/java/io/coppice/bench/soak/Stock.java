package io.coppice.bench.soak;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * One writer's rows of a table that changes a few keys at a time, and the statements that change
 * them. A non-replicated table has a unique key, and gets upserts and patches. A replicated one is
 * a ReplacingMergeTree. Each statement can be repeated. Confined to one thread.
 */
final class Stock {
  private static final int ITEMS = 20_000;
  private static final int MAX_UPSERTED_ROWS = 20;
  private static final String STANDARD = "SET standard_sql = 1";

  private final int writer;
  private final boolean replicated;
  private final Random random;

  /** The version of each item that the table must have. */
  private final NavigableMap<Integer, Long> versions = new TreeMap<>();

  private long version;

  Stock(int writer, boolean replicated, Random random) {
    this.writer = writer;
    this.replicated = replicated;
    this.random = random;
  }

  List<String> creation() {
    return replicated
        ? List.of(
            "CREATE TABLE IF NOT EXISTS stock (writer Int32, item Int32, version UInt64, deleted UInt8)"
                + " ENGINE = ReplicatedReplacingMergeTree('/soak/stock', '{replica}', version, deleted)"
                + " ORDER BY (writer, item) SETTINGS replicated_deduplication_window = 1000, old_parts_lifetime = 30")
        : List.of(
            STANDARD,
            "CREATE TABLE IF NOT EXISTS stock (writer INTEGER, item INTEGER, version BIGINT, PRIMARY KEY (writer, item))");
  }

  /** The statements that insert all items. They count as done. */
  List<String> filling() {
    for (int item = 0; item < ITEMS; item++) {
      versions.put(item, 0L);
    }
    String rows = "SELECT %s, toInt32(number), 0".formatted(writer);
    String from = " FROM numbers(" + ITEMS + ")";
    return replicated
        ? List.of("INSERT INTO stock " + rows + ", 0" + from)
        : List.of(STANDARD, "INSERT OR IGNORE INTO stock " + rows + from);
  }

  /** The statements of a random change. They count as done. */
  List<String> change() {
    version++;
    return replicated ? List.of(newVersions()) : List.of(STANDARD, changeInPlace());
  }

  private String newVersions() {
    if (random.nextInt(4) > 0) {
      return "INSERT INTO stock (writer, item, version) VALUES " + upsertedRows();
    }
    int item = random.nextInt(ITEMS);
    versions.remove(item);
    return "INSERT INTO stock VALUES (%s, %s, %s, 1)".formatted(writer, item, version);
  }

  private String changeInPlace() {
    int item = random.nextInt(ITEMS);
    String where = " WHERE writer = %s AND item = %s".formatted(writer, item);
    return switch (random.nextInt(5)) {
      case 0 -> {
        versions.replace(item, version);
        yield "UPDATE stock SET version = " + version + where;
      }
      case 1 -> {
        versions.remove(item);
        yield "DELETE FROM stock" + where;
      }
      case 2 -> "INSERT OR REPLACE INTO stock VALUES " + upsertedRows();
      case 3 ->
          "INSERT INTO stock VALUES %s ON CONFLICT (writer, item) DO UPDATE SET version = excluded.version"
              .formatted(upsertedRows());
      default ->
          ("MERGE INTO stock USING (VALUES %s) AS s (writer, item, version)"
                  + " ON stock.writer = s.writer AND stock.item = s.item"
                  + " WHEN MATCHED THEN UPDATE SET version = s.version"
                  + " WHEN NOT MATCHED THEN INSERT VALUES (s.writer, s.item, s.version)")
              .formatted(upsertedRows());
    };
  }

  private String upsertedRows() {
    StringJoiner rows = new StringJoiner(", ");
    int count = 1 + random.nextInt(MAX_UPSERTED_ROWS);
    for (int item : random.ints(count, 0, ITEMS).distinct().toArray()) {
      versions.put(item, version);
      rows.add("(%s, %s, %s)".formatted(writer, item, version));
    }
    return rows.toString();
  }

  String query() {
    return "SELECT item, version FROM stock%s WHERE writer = %s ORDER BY item"
        .formatted(replicated ? " FINAL" : "", writer);
  }

  /** Compares the answer to {@link #query}. */
  void check(String where, String rows) {
    List<String> found = rows.lines().toList();
    int line = 0;
    for (Map.Entry<Integer, Long> item : versions.entrySet()) {
      String expected = item.getKey() + "\t" + item.getValue();
      String row = line < found.size() ? found.get(line++) : "no further row";
      if (!row.equals(expected)) {
        throw new Ledger.Mismatch("%s has %s, expected %s".formatted(where, row, expected));
      }
    }
    if (line < found.size()) {
      throw new Ledger.Mismatch(where + " has a row that should be gone: " + found.get(line));
    }
  }
}
