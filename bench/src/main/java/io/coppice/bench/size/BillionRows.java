package io.coppice.bench.size;

import io.coppice.base.check.Check;
import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.Figures;
import io.coppice.bench.ServerProcess;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Loads, merges, mutates, queries, backs up and restores a billion narrow rows in a server with a
 * heap of 2 GB, and lets a second replica fetch them. chDB does the same with a plain table. The
 * rows are checked after each step. It needs about 25 GB of disk.
 *
 * <pre>
 * bench/run BillionRows [--rows 1000000000] [--heap 2g] [--chdb true]
 * </pre>
 */
public final class BillionRows {
  private static final int SENSORS = 1000;
  private static final int INSERTS = 10;
  private static final String REPLICATED = "ReplicatedMergeTree('/readings', '{replica}')";
  private static final String CREATE =
      "CREATE TABLE t (sensor UInt16, tick UInt32, value UInt32) ENGINE = %s ORDER BY (sensor, tick)";

  private final Map<String, String> options;
  private final long rows;
  private final Path root = BenchData.directory().resolve("billion").toAbsolutePath();
  private final Figures figures = new Figures("26.7");

  /** The sum of all values, and of those of sensor 7. */
  private long sum;

  private long sumOfOne;

  public BillionRows(String... arguments) {
    options =
        BenchOptions.of(
            arguments, Map.of("--rows", "1000000000", "--heap", "2g", "--chdb", "true"));
    rows = Long.parseLong(options.get("--rows"));
    Check.argument(rows % SENSORS == 0, "--rows must be a multiple of %d", SENSORS);
    for (long row = 0; row < rows; row++) {
      sum += row * 7919 % 65_521;
      sumOfOne += row % SENSORS == 7 ? row * 7919 % 65_521 : 0;
    }
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws Exception {
    new BillionRows(arguments).run(System.out);
  }

  public void run(PrintStream out) throws IOException, InterruptedException {
    BenchData.deleteRecursively(root);
    Files.createDirectories(root);
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(root.resolve("zookeeper"));
        ServerProcess first = server("first", zookeeper)) {
      Steps steps = new Steps("ours", first::text);
      steps.changeAndQuery(REPLICATED);
      try (ServerProcess second = server("second", zookeeper)) {
        Steps replica = new Steps("ours", second::text);
        replica.time(
            "fetch by a new replica", CREATE.formatted(REPLICATED), "SYSTEM SYNC REPLICA t");
        replica.checkChanged();
        second.text("DROP TABLE t SYNC");
      }
      steps.backUpAndRestore(" SETTINGS coppice_fsync = 0");
      figures.note("ours", "peak memory, MB", ResidentMemory.peakMegabytes(first.handle()));
    }
    BenchData.deleteRecursively(root);
    if (Boolean.parseBoolean(options.get("--chdb"))) {
      Path config =
          Files.writeString(
              Files.createDirectories(root).resolve("config.xml"),
              "<clickhouse><backups><allowed_path>%s</allowed_path></backups></clickhouse>"
                  .formatted(root));
      try (ChdbPeer peer =
          ChdbPeer.start(root.resolve("chdb"), config).withTimeout(Duration.ofHours(1))) {
        Steps steps = new Steps("theirs", peer::text);
        steps.changeAndQuery("MergeTree");
        steps.backUpAndRestore("");
        figures.note("theirs", "peak memory, MB", ResidentMemory.peakMegabytes(peer.handle()));
      }
      BenchData.deleteRecursively(root);
    }
    figures.print(out);
  }

  /** Nothing is synced, as in chDB. */
  private ServerProcess server(String name, EmbeddedZooKeeper zookeeper)
      throws IOException, InterruptedException {
    String yaml =
        """
        zookeeper: {hosts: '127.0.0.1:%s'}
        macros: {replica: %s}
        interserver_http_host: 127.0.0.1
        interserver_http_port: %s
        durability: fast
        backups: {allowed_path: '%s'}
        """
            .formatted(zookeeper.port(), name, FreePorts.next(), root);
    Path config = Files.writeString(root.resolve(name + ".yaml"), yaml);
    return new ServerProcess(
        root.resolve(name), Optional.of(config), "-Xmx" + options.get("--heap"));
  }

  /** The steps in one engine. */
  private final class Steps {
    private final String side;
    private final Sql engine;

    Steps(String side, Sql engine) {
      this.side = side;
      this.engine = engine;
    }

    void changeAndQuery(String tableEngine) throws IOException {
      engine.text(CREATE.formatted(tableEngine) + " SETTINGS old_parts_lifetime = 10");
      String insert =
          "INSERT INTO t SELECT number %% %1$s, intDiv(number, %1$s), number * 7919 %% 65521 FROM numbers(%2$s, %3$s)";
      time(
          "load",
          LongStream.range(0, INSERTS)
              .mapToObj(i -> insert.formatted(SENSORS, rows / INSERTS * i, rows / INSERTS))
              .toArray(String[]::new));
      require(engine.text("SELECT count(), sum(value) FROM t"), rows, sum);
      time("merge into one part", "OPTIMIZE TABLE t FINAL");
      require(
          engine.text("SELECT count(), sum(rows) FROM system.parts WHERE active AND table = 't'"),
          1,
          rows);
      require(time("a sum", "SELECT count(), sum(value) FROM t"), rows, sum);
      require(
          time("one sensor", "SELECT count(), sum(value) FROM t WHERE sensor = 7"),
          rows / SENSORS,
          sumOfOne);
      require(
          time(
              "a group for each tick",
              "SELECT count(), sum(s) FROM (SELECT sum(value) AS s FROM t GROUP BY tick)"),
          rows / SENSORS,
          sum);
      time(
          "UPDATE of all rows",
          "ALTER TABLE t UPDATE value = value + 1 WHERE 1 SETTINGS mutations_sync = 1");
      time("DELETE of one sensor", "DELETE FROM t WHERE sensor = 7");
      checkChanged();
    }

    void backUpAndRestore(String settings) throws IOException {
      String file = "File('" + root.resolve("backup") + "')" + settings;
      time("BACKUP", "BACKUP TABLE t TO " + file);
      engine.text("DROP TABLE t SYNC");
      time("RESTORE", "RESTORE TABLE t FROM " + file);
      checkChanged();
    }

    void checkChanged() throws IOException {
      long left = rows - rows / SENSORS;
      require(engine.text("SELECT count(), sum(value) FROM t"), left, sum - sumOfOne + left);
    }

    /** Returns the answer of the last statement. */
    String time(String name, String... statements) throws IOException {
      long start = System.nanoTime();
      String answer = "";
      for (String statement : statements) {
        answer = engine.text(statement);
      }
      figures.note(side, name + ", ms", (System.nanoTime() - start) / 1e6);
      return answer;
    }

    private void require(String answer, long first, long second) {
      Check.invariant(
          answer.strip().equals(first + "\t" + second),
          "%s: %s instead of %d and %d",
          side,
          answer,
          first,
          second);
    }
  }
}
