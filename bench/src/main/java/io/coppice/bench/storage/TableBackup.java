package io.coppice.bench.storage;

import io.coppice.bench.BenchData;
import io.coppice.engine.EngineConfig;
import java.io.IOException;
import java.nio.file.Path;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Makes a full backup in a directory. It is restored outside the measured time, to count its rows.
 */
public class TableBackup extends TableBenchmark {
  private Path target;

  @Override
  void prepare() throws IOException {
    target = directory.resolve("backup");
    renew(session);
    fill();
  }

  @Override
  EngineConfig configure(EngineConfig config) {
    return config.withBackgroundThreads(0);
  }

  @Benchmark
  public void backup() throws IOException {
    run("BACKUP TABLE t TO File(" + quoted(target) + ")");
  }

  @TearDown(Level.Invocation)
  public void check() throws IOException {
    run("RESTORE TABLE t AS restored FROM File(" + quoted(target) + ")");
    expect(rowCount, count("restored"), "rows");
    run("DROP TABLE restored SYNC");
    BenchData.deleteRecursively(target);
  }
}
