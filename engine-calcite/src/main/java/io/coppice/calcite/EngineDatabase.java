package io.coppice.calcite;

import io.coppice.engine.Engine;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** A database of an engine that the application has open. */
record EngineDatabase(Engine engine, String name) implements Database {
  EngineDatabase {
    if (!engine.databases().contains(name)) {
      throw Catalog.unknownDatabase(name, engine.databases());
    }
  }

  @Override
  public List<String> tables() {
    return engine.tables().stream()
        .map(table -> table.name())
        .filter(table -> table.database().orElseThrow().equals(name))
        .map(TableName::table)
        .toList();
  }

  @Override
  public TableScan scan(String table) {
    return engine.table(TableName.of(name, table)).newScan();
  }

  @Override
  public BufferAllocator newAllocator() {
    return engine.allocator().newChildAllocator("calcite", 0, Long.MAX_VALUE);
  }

  @Override
  public long write(String table, Writing writing) throws IOException {
    return writing.into(engine.table(TableName.of(name, table)), engine.allocator());
  }
}
