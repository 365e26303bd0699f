package io.coppice.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.statement.TableName;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Statements that take several locks do not wait for each other in a cycle. */
class LockOrderTest {
  @TempDir Path directory;

  /**
   * DETACH held the catalog and waited for the deduplication log. An insert held that log and
   * waited for an ALTER, which waited for the catalog.
   */
  @Test
  void detachDoesNotWaitForADeduplicatedInsertThatWaitsForAnAlter() throws Exception {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Table table =
          engine.createTable(
              "CREATE TABLE t (a Int64) ENGINE = MergeTree ORDER BY a"
                  + " SETTINGS non_replicated_deduplication_window = 10");
      ReentrantReadWriteLock commits = table.storage().state().commits();
      FutureTask<Boolean> insert =
          new FutureTask<>(
              () -> {
                EngineTest.insert(table, engine.allocator(), 1);
                return true;
              });
      FutureTask<Boolean> detach =
          new FutureTask<>(() -> engine.detachTable(TableName.of("t"), false, false), true);
      commits.writeLock().lock(); // as an ALTER does before it asks for the catalog
      try {
        Thread inserter = new Thread(insert);
        inserter.start();
        while (!commits.hasQueuedThread(inserter) && !insert.isDone()) {
          Thread.onSpinWait();
        }
        new Thread(detach).start();
        assertThat(detach.get(1, TimeUnit.MINUTES)).isTrue();
      } finally {
        commits.writeLock().unlock();
      }
      assertThat(insert.get()).isTrue();
      assertThat(engine.attachTable(TableName.of("t"), false).parts()).hasSize(1);
    }
  }
}
