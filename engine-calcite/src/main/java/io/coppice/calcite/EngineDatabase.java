package io.coppice.calcite;

import io.coppice.engine.Engine;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import org.apache.arrow.memory.BufferAllocator;

/** A database of an engine that the application has open. */
record EngineDatabase(Engine engine, String name) implements Database {
  /** A statement that runs longer fails when it begins another scan. */
  private static final Duration SNAPSHOT_LIFETIME = Duration.ofDays(1);

  @Override
  public ScanCatalog catalog() {
    return engine.scanCatalog(SNAPSHOT_LIFETIME);
  }

  @Override
  public BufferAllocator newAllocator(boolean mayLinger) {
    return (mayLinger ? engine.lingeringAllocator() : engine.allocator())
        .newChildAllocator("calcite", 0, Long.MAX_VALUE);
  }

  @Override
  public long write(String table, Writing writing) throws IOException {
    return writing.into(engine.table(TableName.of(name, table)), engine.allocator());
  }
}
