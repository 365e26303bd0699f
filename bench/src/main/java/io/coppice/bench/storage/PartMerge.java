package io.coppice.bench.storage;

import io.coppice.engine.EngineConfig;
import java.io.IOException;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/** Merges the parts of several inserts into one for each partition. */
public class PartMerge extends TableBenchmark {
  /** The rows are cut into so many inserts. */
  @Param("8")
  public int inserts;

  private long mergedRowCount;

  @Override
  EngineConfig configure(EngineConfig config) {
    return config.withBackgroundThreads(0);
  }

  @Setup(Level.Invocation)
  public void writeParts() throws IOException {
    renew(session);
    long each = (rowCount + inserts - 1) / inserts;
    for (long from = 0; from < rowCount; from += each) {
      run(
          "INSERT INTO t SETTINGS insert_deduplicate = 0 SELECT * FROM source LIMIT %s, %s"
              .formatted(from, each));
    }
    expect(rowCount, count("t"), "rows");
    mergedRowCount = finalRowCount();
    run("SYSTEM START MERGES t");
  }

  @Benchmark
  public void merge() throws IOException {
    run("OPTIMIZE TABLE t FINAL");
  }

  @TearDown(Level.Invocation)
  public void check() throws IOException {
    expect(mergedRowCount, finalRowCount(), "rows");
    expect(0, count("system.parts WHERE table = 't' AND active AND level = 0"), "unmerged parts");
  }

  private long finalRowCount() throws IOException {
    return count(
        table.folds() ? "t FINAL SETTINGS do_not_merge_across_partitions_select_final = 1" : "t");
  }
}
