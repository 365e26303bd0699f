package io.coppice.query.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** How often each row was acknowledged, and how often its outcome is unknown. Thread-safe. */
final class Ledger {
  private final Map<Long, Entry> entries = new TreeMap<>();
  private long lastId;

  private static final class Entry {
    int attempts;
    int acknowledged;
    String how = "";
  }

  /** A row that no insert has had yet. */
  synchronized long newRow() {
    return ++lastId;
  }

  /** Notes that an insert may store a row once more. */
  synchronized void attempt(long id, String how) {
    Entry entry = entries.computeIfAbsent(id, any -> new Entry());
    entry.attempts++;
    entry.how = how;
  }

  /** Notes that an attempt has succeeded. Its repetitions do not count again. */
  synchronized void acknowledge(long id) {
    Entry entry = entries.get(id);
    entry.acknowledged = Math.min(entry.attempts, entry.acknowledged + 1);
  }

  /** How a row was last inserted. */
  synchronized String describe(long id) {
    return entries.containsKey(id) ? entries.get(id).how : "never inserted";
  }

  synchronized long acknowledged() {
    return entries.values().stream().mapToLong(entry -> entry.acknowledged).sum();
  }

  /** The rows that a place has too seldom or too often. */
  synchronized List<String> differences(List<Long> found) {
    Map<Long, Long> counts =
        found.stream().collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    List<String> differences = new ArrayList<>();
    entries.forEach(
        (id, entry) -> {
          long count = counts.getOrDefault(id, 0L);
          if (count < entry.acknowledged || count > entry.attempts) {
            differences.add(
                "row %s is there %s times, acknowledged %s of %s: %s"
                    .formatted(id, count, entry.acknowledged, entry.attempts, entry.how));
          }
        });
    counts.keySet().stream()
        .filter(id -> !entries.containsKey(id))
        .forEach(id -> differences.add("row " + id + " was never inserted"));
    return differences;
  }
}
