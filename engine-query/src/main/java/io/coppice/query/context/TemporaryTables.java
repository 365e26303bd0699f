package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Storage;
import io.coppice.engine.TemporaryTable;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/** The temporary tables of a session. Thread-safe. */
public final class TemporaryTables {
  private final Map<String, TemporaryTable> tables = new ConcurrentSkipListMap<>();

  public Optional<TemporaryTable> named(TableName name) {
    return Optional.ofNullable(name.database().isEmpty() ? tables.get(name.table()) : null);
  }

  /** The table of a name that has no database. */
  public Optional<Storage> find(TableName name) {
    return named(name).map(TemporaryTable::table);
  }

  public Storage require(TableName name) {
    return find(name)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_TABLE, "temporary table %s does not exist", name.text()));
  }

  public List<Storage> all() {
    return tables.values().stream().<Storage>map(TemporaryTable::table).toList();
  }

  public List<String> names() {
    return List.copyOf(tables.keySet());
  }

  /** Takes a table over, in place of one with its name. */
  public void put(TemporaryTable table) {
    Optional.ofNullable(tables.put(table.table().name().table(), table))
        .ifPresent(TemporaryTable::close);
  }

  public void truncate(TableName name) {
    named(name).ifPresent(TemporaryTable::truncate);
  }

  public void drop(String name) {
    Optional.ofNullable(tables.remove(name)).ifPresent(TemporaryTable::close);
  }

  public void dropAll() {
    names().forEach(this::drop);
  }
}
