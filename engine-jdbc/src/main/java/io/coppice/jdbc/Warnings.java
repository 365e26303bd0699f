package io.coppice.jdbc;

import java.sql.SQLWarning;
import java.util.HashSet;
import java.util.Set;

/** The notes of a statement or a connection, as a chain of warnings. Thread-safe. */
final class Warnings {
  private static final int MAX_COUNT = 1000;
  private static final String SQL_STATE = "01000";

  private final Set<String> notes = new HashSet<>();
  private SQLWarning first;

  synchronized void add(String note) {
    String text = notes.size() < MAX_COUNT ? note : "further warnings are left out";
    if (!notes.add(text)) {
      return;
    }
    SQLWarning warning = new SQLWarning(text, SQL_STATE);
    if (first == null) {
      first = warning;
    } else {
      first.setNextWarning(warning);
    }
  }

  /** Null if there is none. */
  synchronized SQLWarning first() {
    return first;
  }

  synchronized void clear() {
    notes.clear();
    first = null;
  }
}
