package io.coppice.bench;

import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.keeper.Keeper;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/**
 * The time until a new replica of a Replicated database has its empty tables and can write to each.
 * Both engines and a keeper run in this process, and all of them sync.
 *
 * <pre>bench/run DatabaseReplicas [TABLES]</pre>
 */
public final class DatabaseReplicas {
  private static final String CREATE = "CREATE DATABASE r ENGINE = Replicated('/db/r', '1', '%s')";

  private DatabaseReplicas() {}

  public static void main(String[] arguments) throws IOException {
    int tables = arguments.length == 0 ? 1000 : Integer.parseInt(arguments[0]);
    Path directory = BenchData.directory().resolve("database-replicas");
    BenchData.deleteRecursively(directory);
    try (Keeper keeper = Keeper.start(directory.resolve("keeper"));
        Ensemble one = keeper.connect();
        Ensemble other = keeper.connect();
        Engine first = open(directory, "first", 9000, one);
        Engine second = open(directory, "second", 9001, other)) {
      Session session = new Session(first);
      session.update(CREATE.formatted("first"));
      long start = System.nanoTime();
      for (int i = 0; i < tables; i++) {
        session.update(
            "CREATE TABLE r.t"
                + i
                + " (k UInt64, day Date, s String) ENGINE = ReplicatedMergeTree PARTITION BY day ORDER BY k");
      }
      System.out.printf(
          Locale.ROOT,
          "CREATE TABLE on one replica: %.1f ms%n",
          (System.nanoTime() - start) / 1e6 / tables);

      Duration before = cpu();
      start = System.nanoTime();
      new Session(second).update(CREATE.formatted("second"));
      double seconds = (System.nanoTime() - start) / 1e9;
      long writable =
          second.tables().stream()
              .filter(table -> !table.replica().orElseThrow().readOnly())
              .count();
      if (writable != tables) {
        throw new IOException(writable + " of " + tables + " tables are writable");
      }
      System.out.printf(
          Locale.ROOT,
          "a new replica of %d tables is ready after %.1f s, with %.1f s of CPU for the whole process%n",
          tables,
          seconds,
          cpu().minus(before).toMillis() / 1e3);
    }
    BenchData.deleteRecursively(directory);
  }

  private static Duration cpu() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  private static Engine open(Path directory, String name, int port, Ensemble zookeeper) {
    Engine engine =
        Engine.open(
            EngineConfig.at(directory.resolve(name))
                .withReplication(ReplicationConfig.of(zookeeper)));
    ClusterDdl.start(engine, DdlConfig.of("127.0.0.1", port));
    return engine;
  }
}
