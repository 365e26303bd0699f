package io.coppice.parts.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.AbstractList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.RandomAccess;

/** The columns of a table in their order, which are also found by name. Immutable. */
final class ColumnList extends AbstractList<ColumnDefinition> implements RandomAccess {
  private final List<ColumnDefinition> columns;
  private final Map<String, Integer> byName = new HashMap<>();

  private ColumnList(String table, List<ColumnDefinition> given) {
    columns = List.copyOf(given);
    for (ColumnDefinition column : columns) {
      if (byName.put(column.name(), byName.size()) != null) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN, "table %s: column %s appears twice", table, column.name());
      }
    }
  }

  static ColumnList of(String table, List<ColumnDefinition> columns) {
    return columns instanceof ColumnList same ? same : new ColumnList(table, columns);
  }

  Optional<ColumnDefinition> named(String name) {
    return Optional.ofNullable(byName.get(name)).map(columns::get);
  }

  @Override
  public boolean contains(Object other) {
    return indexOf(other) >= 0;
  }

  @Override
  public int indexOf(Object other) {
    Integer index = other instanceof ColumnDefinition column ? byName.get(column.name()) : null;
    return index != null && columns.get(index).equals(other) ? index : -1;
  }

  @Override
  public Iterator<ColumnDefinition> iterator() {
    return columns.iterator();
  }

  @Override
  public ColumnDefinition get(int index) {
    return columns.get(index);
  }

  @Override
  public int size() {
    return columns.size();
  }
}
