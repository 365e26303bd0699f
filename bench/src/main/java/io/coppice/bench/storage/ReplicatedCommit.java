package io.coppice.bench.storage;

import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import java.io.IOException;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Writes a small insert on one replica, and commits it with its block id in a keeper on loopback.
 */
public class ReplicatedCommit extends TableBenchmark {
  /** Merges are stopped, so the table is emptied before its parts would delay an insert. */
  private static final int MAX_COMMITS = 100;

  /** Each insert has so many of the first rows. */
  @Param("1000")
  public int insertRows;

  private long commits;

  @Override
  EngineConfig configure(EngineConfig config) {
    Keeper keeper =
        owned(
            Keeper.start(
                KeeperSettings.at(directory.resolve("keeper"))
                    .with("listen_host", "127.0.0.1")
                    .with("tcp_port", "0")));
    return config.withReplication(ReplicationConfig.of(owned(keeper.connect())));
  }

  @Override
  void prepare() throws IOException {
    run("DROP TABLE t SYNC");
    run(table.replicated());
    run("SYSTEM STOP MERGES t");
    commits = 0;
  }

  @Benchmark
  public void commit() throws IOException {
    run(
        "INSERT INTO t SETTINGS insert_deduplication_token = '%s' SELECT * FROM source LIMIT %s"
            .formatted(commits++, insertRows));
  }

  @TearDown(Level.Invocation)
  public void check() throws IOException {
    expect(commits * Math.min(insertRows, rowCount), count("t"), "rows");
    if (commits == MAX_COMMITS) {
      prepare();
    }
  }
}
