package io.coppice.bench;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.check.Check;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.fixtures.peer.S3FaultProxy;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Scans of lineitem on an S3 disk beside chDB, on one MinIO behind a proxy that delays each
 * request; and Coppice's scans through a cache disk beside those of a local disk.
 *
 * <pre>
 * bench/run ObjectScans [--scale 1] [--rounds 9] [--latency 20]
 * </pre>
 *
 * <p>Both engines read the same parts. Before a cold scan they drop their marks and indexes. The
 * cache of columns is off.
 */
public final class ObjectScans {
  private static final String NO_CONDITION_CACHE = "SET use_query_condition_cache = 0";
  private static final int JIT_WARM_UP = 15;
  private static final int COLD_WARM_UP = 1;
  private static final int CACHED_WARM_UP = 15;

  private final Path directory = BenchData.directory().resolve("object-scans").toAbsolutePath();
  private final Map<String, String> queries = new LinkedHashMap<>();
  private final int rounds;

  private ObjectScans(int rounds) {
    this.rounds = rounds;
    queries.put("one column", "SELECT sum(l_partkey) FROM %s");
    queries.put(
        "filter, four columns",
        "SELECT round(sum(l_extendedprice * l_discount), -2) FROM %s WHERE l_shipdate >= '1994-01-01' AND l_shipdate < '1995-01-01' AND l_discount BETWEEN 0.05 AND 0.07 AND l_quantity < 24");
    queries.put(
        "ten columns",
        "SELECT max(l_orderkey), max(l_partkey), max(l_suppkey), max(l_quantity), max(l_extendedprice), max(l_tax), max(l_commitdate), max(l_receiptdate), max(l_shipmode), max(l_comment) FROM %s");
    queries.put("one order", "SELECT * FROM %s WHERE l_orderkey = 100003 ORDER BY l_linenumber");
  }

  public static void main(String[] arguments) throws IOException {
    Map<String, String> options =
        BenchOptions.of(arguments, Map.of("--scale", "1", "--rounds", "9", "--latency", "20"));
    ObjectScans bench = new ObjectScans(Integer.parseInt(options.get("--rounds")));
    BenchData.deleteRecursively(bench.directory);
    Files.createDirectories(bench.directory);
    try (MinioPeer minio = MinioPeer.start(bench.directory);
        S3FaultProxy proxy = minio.proxy();
        Engine engine = bench.open(proxy);
        ChdbPeer peer = bench.startPeer(proxy)) {
      engine.columnCache().setLimitBytes(0);
      Session session = new Session(engine);
      bench.load(engine, session, peer, Double.parseDouble(options.get("--scale")));
      bench.warmUp(engine, session);
      proxy.latency(Duration.ofMillis(Long.parseLong(options.get("--latency"))));
      bench.cold(engine, session, peer, proxy);
      bench.cached(session, proxy);
    } finally {
      BenchData.deleteRecursively(bench.directory);
    }
  }

  private Engine open(S3FaultProxy proxy) {
    S3Endpoint endpoint =
        new S3Endpoint(proxy.url("coppice/"), MinioPeer.KEY, MinioPeer.SECRET, "");
    return Engine.open(
        EngineConfig.at(directory.resolve("data"))
            .withBackgroundThreads(0)
            .withStorage(
                StorageConfig.NONE
                    .withDisk(DiskConfig.s3("far", endpoint))
                    .withDisk(
                        DiskConfig.cache("cached", "far", directory.resolve("cache"), 1L << 40))
                    .withPolicy(policy("far"))
                    .withPolicy(policy("cached"))));
  }

  private static StoragePolicy policy(String disk) {
    return StoragePolicy.of(disk, Volume.of("default", "default"), Volume.of("cold", disk));
  }

  private ChdbPeer startPeer(S3FaultProxy proxy) throws IOException {
    String config =
        """
        <clickhouse>
          <backups><allowed_path>%s</allowed_path></backups>
          <storage_configuration><disks><far>
            <type>s3</type><endpoint>%s</endpoint><region>us-east-1</region>
            <access_key_id>%s</access_key_id><secret_access_key>%s</secret_access_key>
            <use_environment_credentials>false</use_environment_credentials>
          </far></disks><policies><far><volumes>
            <default><disk>default</disk></default><cold><disk>far</disk></cold>
          </volumes></far></policies></storage_configuration>
        </clickhouse>
        """
            .formatted(directory, proxy.url("chdb/"), MinioPeer.KEY, MinioPeer.SECRET);
    return ChdbPeer.start(
        directory.resolve("peer"), Files.writeString(directory.resolve("config.xml"), config));
  }

  /** Makes a table of the backup's parts, on the disk of its own name. */
  private List<String> copy(String table, List<String> partitions) {
    List<String> statements = new ArrayList<>();
    statements.add("RESTORE TABLE local AS %s FROM File('%s/backup')".formatted(table, directory));
    statements.add("SYSTEM STOP MERGES " + table);
    statements.add("ALTER TABLE %s MODIFY SETTING storage_policy = '%s'".formatted(table, table));
    partitions.forEach(
        id ->
            statements.add(
                "ALTER TABLE %s MOVE PARTITION ID '%s' TO VOLUME 'cold'".formatted(table, id)));
    statements.add(NO_CONDITION_CACHE);
    return statements;
  }

  private void load(Engine engine, Session session, ChdbPeer peer, double scale)
      throws IOException {
    Path rows = BenchData.nativeFile(scale, engine.allocator());
    session.execute(BenchData.createSql("local")).close();
    session.execute("INSERT INTO local FROM INFILE '%s' FORMAT Native".formatted(rows)).close();
    session.execute("OPTIMIZE TABLE local FINAL").close();
    session.execute("BACKUP TABLE local TO File('%s/backup')".formatted(directory)).close();
    List<String> partitions =
        Answers.text("SELECT DISTINCT _partition_id FROM local", session, engine.allocator())
            .lines()
            .toList();
    for (String table : List.of("far", "cached")) {
      for (String sql : copy(table, partitions)) {
        session.execute(sql).close();
      }
    }
    copy("far", partitions).forEach(peer::run);
    String parts =
        "SELECT count(), sum(bytes_on_disk) FROM system.parts WHERE active AND table = 'far'";
    System.out.print("parts and bytes: " + peer.text(parts) + "\n");
  }

  /** The JIT compiles the S3 client only after thousands of requests. */
  private void warmUp(Engine engine, Session session) throws IOException {
    for (int round = 0; round < JIT_WARM_UP; round++) {
      for (Map.Entry<String, String> query : queries.entrySet()) {
        for (int i = query.getKey().equals("one order") ? 15 : 1; i > 0; i--) {
          engine.clearMarkCache();
          engine.clearUncompressedCache();
          Answers.millis(query.getValue().formatted("far"), session);
        }
      }
    }
  }

  private void cold(Engine engine, Session session, ChdbPeer peer, S3FaultProxy proxy)
      throws IOException {
    Figures figures = new Figures("26.7");
    for (String query : queries.values()) {
      String sql = query.formatted("far");
      Check.invariant(
          Answers.text(sql, session, engine.allocator()).strip().equals(peer.text(sql).strip()),
          "the answers differ: %s",
          sql);
    }
    for (int round = -COLD_WARM_UP; round < rounds; round++) {
      if (round == 0) {
        figures.clear();
      }
      for (Map.Entry<String, String> query : queries.entrySet()) {
        String sql = query.getValue().formatted("far");
        engine.clearMarkCache();
        engine.clearUncompressedCache();
        note(figures, "ours", query.getKey(), proxy, () -> Answers.millis(sql, session));
        peer.run("SYSTEM DROP MARK CACHE");
        peer.run("SYSTEM UNLOAD PRIMARY KEY");
        note(figures, "peer", query.getKey(), proxy, () -> Answers.millis(sql, peer));
      }
    }
    figures.print(System.out);
  }

  private static void note(
      Figures figures, String who, String name, S3FaultProxy proxy, QueryTimer.Timed query)
      throws IOException {
    long requests = proxy.requests();
    long bytes = proxy.replyBytes();
    figures.note(who, name + ", ms", query.millis());
    figures.note(who, name + ", requests", (double) (proxy.requests() - requests));
    figures.note(who, name + ", MB", (proxy.replyBytes() - bytes) / 1e6);
  }

  private void cached(Session session, S3FaultProxy proxy) throws IOException {
    Figures figures = new Figures("Coppice on a local disk");
    long requests = 0;
    for (int round = -CACHED_WARM_UP; round < 3 * rounds; round++) {
      if (round == 0) {
        figures.clear();
        requests = proxy.requests();
      }
      for (Map.Entry<String, String> query : queries.entrySet()) {
        for (String table : List.of("cached", "local")) {
          figures.note(
              table,
              query.getKey() + ", cached, ms",
              Answers.millis(query.getValue().formatted(table), session));
        }
      }
    }
    Check.invariant(proxy.requests() == requests, "cached scans have sent requests");
    figures.print(System.out);
  }
}
