package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.TableScan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * A database in a data directory or a backup. Calcite never closes a schema, so nothing stays open:
 * an INSERT opens the engine, writes, runs the merges that are due, and closes it.
 *
 * @param unleased the same tables, for estimates
 * @param writable the data directory, if INSERT is allowed
 */
record FileDatabase(ScanCatalog catalog, ScanCatalog unleased, String name, Optional<Path> writable)
    implements Database {
  /** A directory has one writer, so the INSERTs of this JVM take turns. */
  private static final Map<Path, Object> TURNS = new ConcurrentHashMap<>();

  @Override
  public TableScan estimate(String table) {
    return unleased.newScan(name, table);
  }

  @Override
  public BufferAllocator newAllocator(boolean mayLinger) {
    return new RootAllocator();
  }

  @Override
  public long write(String table, Writing writing) throws IOException {
    if (writable.isEmpty()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't insert into %s: the schema is read-only; create the schema from an Engine,"
              + " or from a directory with the operand writable set to true",
          table);
    }
    synchronized (TURNS.computeIfAbsent(writable.get().toRealPath(), path -> new Object())) {
      try (Engine engine = Engine.open(EngineConfig.at(writable.get()).withBackgroundThreads(0))) {
        long rows = new EngineDatabase(engine, name).write(table, writing);
        engine.runBackgroundWork();
        return rows;
      }
    }
  }
}
