package io.coppice.engine.snapshot;

import io.coppice.engine.Storage;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.engine.view.TableVersion;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One rule for a statement of a transaction: if its access depends on anything that came after
 * BEGIN, the tables that it reads by that access must be unchanged. The facts may come in any
 * order, and the one that breaks the rule throws. Thread-safe.
 */
public final class LaterAccess {
  private final Predicate<TableVersion> hasLaterRows;
  private final Consumer<TableVersion> requireUnchanged;
  private final BooleanSupplier restricted;
  private final BooleanSupplier accessChanged;
  private final Map<Storage, TableVersion> read = new LinkedHashMap<>();
  private final Set<Storage> filters = new HashSet<>();
  private boolean later;

  public LaterAccess(
      Predicate<TableVersion> hasLaterRows,
      Consumer<TableVersion> requireUnchanged,
      BooleanSupplier restricted,
      BooleanSupplier accessChanged) {
    this.restricted = restricted;
    this.accessChanged = accessChanged;
    this.hasLaterRows = hasLaterRows;
    this.requireUnchanged = requireUnchanged;
  }

  /** Notes a table that is read, or a dictionary whose rows the statement has got. */
  public synchronized void noteRead(TableVersion table) {
    read.put(table.storage(), table);
    if (later || (filters.contains(table.storage()) && hasLaterRows.test(table))) {
      noteLater();
    }
  }

  /** Notes a read that needs no right of the user. Any change may have opened the way to it. */
  synchronized void noteReadWithoutRights(TableVersion table) {
    if (restricted.getAsBoolean()) {
      if (table.storage() instanceof DictionaryStorage) {
        filters.add(table.storage());
      }
      later |= accessChanged.getAsBoolean();
      noteRead(table);
    }
  }

  /** Notes a dictionary that may decide what the user sees. It counts only if it is read. */
  public synchronized void noteFilter(TableVersion dictionary) {
    filters.add(dictionary.storage());
    if (read.containsKey(dictionary.storage())) {
      noteRead(dictionary);
    }
  }

  /** Notes that the access depends on something that came after BEGIN. */
  public synchronized void noteLater() {
    later = true;
    read.values().forEach(requireUnchanged);
  }
}
