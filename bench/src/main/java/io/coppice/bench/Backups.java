package io.coppice.bench;

import io.coppice.backup.BackupState;
import io.coppice.base.check.Check;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * BACKUP and RESTORE of lineitem beside chDB and {@code cp}, and the time of a tiny cluster's
 * backup. With {@code --files}, backups of that many files and of a tenth of them instead.
 *
 * <pre>
 * bench/run Backups [--scale 1] [--rounds 7]
 * JAVA_TOOL_OPTIONS=-Xmx512m bench/run Backups --files 1000000
 * </pre>
 *
 * <p>chDB syncs nothing, so the ratios are of Coppice without syncs.
 */
public final class Backups {
  private static final String FAST = " SETTINGS coppice_fsync = 0";
  private static final int WARM_UP = 30;
  private static final int COLUMNS = 245;
  private static final int FILES_PER_PART = 500;
  private static final int PARTS_PER_INSERT = 10;

  private final Path directory = BenchData.directory().resolve("backups").toAbsolutePath();

  private interface Step {
    void run() throws IOException;
  }

  private Backups() {}

  public static void main(String[] arguments) throws IOException {
    Map<String, String> options =
        BenchOptions.of(arguments, Map.of("--scale", "1", "--rounds", "7", "--files", "0"));
    Backups bench = new Backups();
    BenchData.deleteRecursively(bench.directory);
    Files.createDirectories(bench.directory);
    int files = Integer.parseInt(options.get("--files"));
    if (files > 0) {
      for (int count : List.of(files / 100, files / 10, files)) {
        bench.manyFiles(count);
      }
    } else {
      bench.lineitem(
          Double.parseDouble(options.get("--scale")), Integer.parseInt(options.get("--rounds")));
      bench.tinyCluster();
    }
    BenchData.deleteRecursively(bench.directory);
  }

  private static double millis(Step step) throws IOException {
    long start = System.nanoTime();
    step.run();
    return (System.nanoTime() - start) / 1e6;
  }

  private static void command(String... words) throws IOException {
    int status = new ProcessBuilder(words).inheritIO().start().onExit().join().exitValue();
    Check.invariant(status == 0, "%s ended with status %d", words[0], status);
  }

  private Engine open(String name) {
    return Engine.open(
        EngineConfig.at(directory.resolve(name))
            .withDurability(Durability.FAST)
            .withBackgroundThreads(0));
  }

  private void lineitem(double scale, int rounds) throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("config.xml"),
            "<clickhouse><backups><allowed_path>%s</allowed_path></backups></clickhouse>"
                .formatted(directory));
    Path target = directory.resolve("target");
    String backup = "BACKUP TABLE t TO File('" + target + "')";
    String restore = "RESTORE TABLE t AS u FROM File('" + target + "')";
    Figures figures = new Figures("26.7");
    try (Engine engine = open("data");
        ChdbPeer peer = ChdbPeer.start(directory.resolve("peer"), config)) {
      Session session = new Session(engine);
      session.execute(BenchData.createSql("t")).close();
      session
          .execute(
              "INSERT INTO t FROM INFILE '%s' FORMAT Native"
                  .formatted(BenchData.nativeFile(scale, engine.allocator())))
          .close();
      session.execute("BACKUP TABLE t TO File('" + directory + "/base')").close();
      peer.run("SYSTEM STOP MERGES");
      peer.run("RESTORE TABLE t FROM File('" + directory + "/base')"); // both have the same parts
      peer.run("SYSTEM STOP MERGES t");
      command("sync");
      for (int round = -WARM_UP; round < rounds; round++) {
        if (round == 0) {
          figures.clear();
        }
        for (String settings : round < -1 ? List.of(FAST) : List.of(FAST, "")) {
          String synced = settings.isEmpty() ? " with syncs" : "";
          figures.note(
              "ours",
              "BACKUP" + synced + ", ms",
              millis(() -> session.execute(backup + settings).close()));
          figures.note(
              "ours",
              "RESTORE" + synced + ", ms",
              millis(() -> session.execute(restore + settings).close()));
          session.execute("DROP TABLE u").close();
          BenchData.deleteRecursively(target);
          command("sync");
        }
        if (round < -3) {
          continue; // only the JVM needs so many rounds
        }
        figures.note("theirs", "BACKUP, ms", millis(peer, backup));
        figures.note("theirs", "RESTORE, ms", millis(peer, restore));
        peer.run("DROP TABLE u SYNC");
        BenchData.deleteRecursively(target);
        command("sync");
        figures.note(
            "cp",
            "cp -r, ms",
            millis(() -> command("cp", "-r", directory + "/base", target.toString())));
        BenchData.deleteRecursively(target);
        String increment = backup + FAST + ", base_backup = File('" + directory + "/base')";
        figures.note(
            "ours",
            "an increment without changes, ms",
            millis(() -> session.execute(increment).close()));
        BenchData.deleteRecursively(target);
        command("sync");
      }
      BackupState.Totals totals = engine.backups().list().get(0).totals();
      System.out.printf(
          Locale.ROOT, "%d files, %d MB%n", totals.files(), totals.bytes() / 1_000_000);
    }
    figures.print(System.out);
  }

  private static double millis(ChdbPeer peer, String statement) {
    ChdbPeer.Answer answer = peer.ask(statement, "TSV");
    Check.invariant(answer.ok(), "%s: %s", statement, answer.error());
    return answer.millis();
  }

  /** The whole statement, which bounds the time in its barriers. */
  private void tinyCluster() throws IOException {
    List<String> hosts = List.of("a", "b", "c", "d");
    List<Cluster.Replica> replicas =
        hosts.stream().map(host -> Cluster.Replica.at(host, 9000)).toList();
    Cluster cluster =
        Cluster.of(
            "c",
            new Cluster.Shard(1, true, replicas.subList(0, 2)),
            new Cluster.Shard(1, true, replicas.subList(2, 4)));
    Figures figures = new Figures();
    List<Engine> engines = new ArrayList<>();
    List<Ensemble> ensembles = new ArrayList<>();
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      try {
        for (String host : hosts) {
          Ensemble ensemble = zookeeper.connect();
          ensembles.add(ensemble);
          ReplicationConfig replication =
              ReplicationConfig.of(ensemble)
                  .withMacro("replica", host)
                  .withMacro("shard", String.valueOf(engines.size() / 2));
          engines.add(
              Engine.open(
                  EngineConfig.at(directory.resolve(host))
                      .withClusters(cluster)
                      .withReplication(replication)));
          ClusterDdl.start(engines.get(engines.size() - 1), DdlConfig.of(host, 9000));
        }
        Session session = new Session(engines.get(0));
        session
            .execute(
                "CREATE TABLE t ON CLUSTER c (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k")
            .close();
        session.execute("INSERT INTO t VALUES (1)").close();
        for (int round = -20; round < 30; round++) {
          if (round == 0) {
            figures.clear();
          }
          String backup =
              "BACKUP TABLE t ON CLUSTER c TO File('%s/tiny%s')".formatted(directory, round);
          figures.note(
              "ours",
              "BACKUP ON CLUSTER of one row on 4 hosts, ms",
              millis(() -> session.execute(backup).close()));
        }
      } finally {
        engines.forEach(Engine::close);
        ensembles.forEach(Ensemble::close);
      }
    }
    figures.print(System.out);
  }

  /** Wide parts of one row each, in which every column file has its own content. */
  private void manyFiles(int files) throws IOException {
    Path target = directory.resolve("target");
    double backup;
    try (Engine engine = open("many")) {
      Session session = new Session(engine);
      session
          .execute(
              IntStream.range(0, COLUMNS)
                  .mapToObj(i -> ", c%s UInt64 DEFAULT k * 1000 + %<s + 1".formatted(i))
                  .collect(
                      Collectors.joining(
                          "",
                          "CREATE TABLE t (k UInt64",
                          ") ENGINE = MergeTree PARTITION BY k ORDER BY k SETTINGS min_bytes_for_wide_part = 0")))
          .close();
      for (int part = 0; part < files / FILES_PER_PART; part += PARTS_PER_INSERT) {
        session
            .execute(
                "INSERT INTO t (k) SELECT number FROM numbers(%s, %s)"
                    .formatted(part, PARTS_PER_INSERT))
            .close();
      }
      backup =
          millis(() -> session.execute("BACKUP TABLE t TO File('" + target + "')" + FAST).close());
    }
    BenchData.deleteRecursively(directory.resolve("many"));
    try (Engine engine = open("many")) {
      double restore =
          millis(
              () ->
                  new Session(engine)
                      .execute("RESTORE ALL FROM File('" + target + "')" + FAST)
                      .close());
      System.out.printf(
          Locale.ROOT,
          "%d files in a heap of %d MiB: BACKUP %.1f s, RESTORE %.1f s%n",
          engine.backups().list().get(0).totals().files(),
          Runtime.getRuntime().maxMemory() >> 20,
          backup / 1000,
          restore / 1000);
    }
    BenchData.deleteRecursively(directory.resolve("many"));
    BenchData.deleteRecursively(target);
  }
}
