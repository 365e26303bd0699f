package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two real servers whose caches of columns are hot while their parts change. They are replicas of
 * some tables, and shards of another.
 */
@Tag("slow")
@Timeout(600)
class HotColumnsProcessTest {
  private static final long ROWS = 40_000;
  private static final String COLUMNS = "(k UInt32, v UInt64, s String)";
  private static final String MUTATING = "SELECT countIf(is_mutation) > 0 FROM system.merges";
  private static final String MUTATED = "SELECT countIf(NOT is_done) = 0 FROM system.mutations";

  @TempDir private static Path directory;
  private static EmbeddedZooKeeper zookeeper;
  private static ServerProcess a;
  private static ServerProcess b;

  @BeforeAll
  static void start() throws Exception {
    zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
    a = new ServerProcess(directory, "a");
    b = new ServerProcess(directory, "b");
    start(a);
    start(b);
  }

  private static void start(ServerProcess server) throws Exception {
    server.start(
        """
        zookeeper: {hosts: '%1$s', session_timeout_ms: 10000}
        interserver_http_port: 0
        backups: {allowed_path: '%2$s'}
        macros: {replica: %3$s}
        remote_servers:
          shards: {shard: [{replica: {host: 127.0.0.1, port: %4$s}}, {replica: {host: 127.0.0.1, port: %5$s}}]}
        """
            .formatted(
                zookeeper.settings().hosts(),
                directory.resolve("backups"),
                server.name,
                a.tcpPort,
                b.tcpPort));
  }

  @AfterAll
  static void stop() throws Exception {
    a.kill();
    b.kill();
    zookeeper.close();
  }

  private static void createReplicas(String table) throws IOException {
    for (ServerProcess server : List.of(a, b)) {
      server.sql(
          "CREATE TABLE %s %s ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY k"
              .formatted(table, COLUMNS, table));
    }
  }

  private static void insert(ServerProcess server, String table, int value) throws IOException {
    server.sql(
        "INSERT INTO %s SELECT number, %s * number, toString(%s) FROM numbers(%s)"
            .formatted(table, value, value, ROWS));
  }

  /** The sums of the rows with keys below {@code rows}, of inserts whose values add up to this. */
  private static String sums(long rows, long value) {
    return value * rows * (rows - 1) / 2 + "\t" + value * rows;
  }

  private static long hitCount(ServerProcess server) throws IOException {
    return Long.parseLong(
        server.sql("SELECT sum(value) FROM system.events WHERE event = 'ColumnsCacheHits'"));
  }

  /** Reads a table until the caches of some servers serve it. Each answer must be right. */
  private static void heat(ServerProcess asked, String table, String sums, ServerProcess... readers)
      throws IOException {
    String query = "SELECT sum(v), sum(toUInt64(s)) FROM " + table;
    assertThat(asked.sql(query)).as("the first read on " + asked.name).isEqualTo(sums);
    assertThat(asked.sql(query)).as("the second read on " + asked.name).isEqualTo(sums);
    for (ServerProcess reader : readers) {
      long before = hitCount(reader);
      assertThat(asked.sql(query)).as("a hot read on " + asked.name).isEqualTo(sums);
      assertThat(hitCount(reader)).as("the hits of " + reader.name).isGreaterThan(before);
    }
  }

  private static void heatReplicas(String table, String sums) throws IOException {
    for (ServerProcess server : List.of(a, b)) {
      server.sql("SYSTEM SYNC REPLICA " + table);
      heat(server, table, sums, server);
    }
  }

  private static String partNames(ServerProcess server, String table) throws IOException {
    return server.sql(
        "SELECT name FROM system.parts WHERE active AND table = '%s' ORDER BY name"
            .formatted(table));
  }

  @Test
  void aReplicaSeesWhatTheOtherHasChanged() throws IOException {
    createReplicas("r");
    createReplicas("staging");
    insert(a, "r", 1);
    heatReplicas("r", sums(ROWS, 1));
    insert(a, "r", 2);
    heatReplicas("r", sums(ROWS, 3));

    insert(a, "staging", 5);
    heatReplicas("staging", sums(ROWS, 5));
    a.sql("ALTER TABLE r REPLACE PARTITION tuple() FROM staging");
    heatReplicas("r", sums(ROWS, 5));

    a.sql("ALTER TABLE r UPDATE v = 7 * k, s = '7' WHERE 1 SETTINGS mutations_sync = 2");
    heatReplicas("r", sums(ROWS, 7));
    heatReplicas("staging", sums(ROWS, 5));
    b.sql("DELETE FROM r WHERE k >= 30000");
    heatReplicas("r", sums(30_000, 7));
    a.sql("ALTER TABLE r DELETE WHERE k >= 20000 SETTINGS mutations_sync = 2");
    heatReplicas("r", sums(20_000, 7));

    a.sql("ALTER TABLE r DETACH PARTITION tuple() SETTINGS alter_sync = 2");
    assertThat(b.sql("SELECT sum(v), sum(toUInt64(s)) FROM r")).isEqualTo(sums(0, 0));
    a.sql("ALTER TABLE r ATTACH PARTITION tuple()");
    heatReplicas("r", sums(20_000, 7));
  }

  @Test
  void aTableThatIsMadeAgainOrRestoredHasItsOwnValuesUnderTheOldPartNames() throws IOException {
    createReplicas("again");
    insert(a, "again", 1);
    heatReplicas("again", sums(ROWS, 1));
    String names = partNames(b, "again");
    a.sql("BACKUP TABLE again TO File('again')");

    a.sql("DROP TABLE again SYNC");
    b.sql("DROP TABLE again SYNC");
    createReplicas("again");
    insert(a, "again", 2);
    heatReplicas("again", sums(ROWS, 2));
    assertThat(partNames(b, "again")).isEqualTo(names);

    a.sql("TRUNCATE TABLE again SETTINGS alter_sync = 2");
    a.sql("RESTORE TABLE again FROM File('again')");
    heatReplicas("again", sums(ROWS, 1));
  }

  @Test
  void shardsWithEqualPartNamesKeepTheirOwnValues() throws IOException {
    String create = "CREATE OR REPLACE TABLE own " + COLUMNS + " ENGINE = MergeTree ORDER BY k";
    a.sql(create);
    b.sql(create);
    a.sql("CREATE TABLE spread AS own ENGINE = Distributed(shards, default, own)");
    insert(a, "own", 1);
    insert(b, "own", 2);
    assertThat(partNames(a, "own")).isEqualTo(partNames(b, "own"));
    heat(a, "spread", sums(ROWS, 3), a, b);

    b.sql(create);
    insert(b, "own", 4);
    heat(a, "spread", sums(ROWS, 5), a, b);
    b.sql("ALTER TABLE own UPDATE v = 8 * k, s = '8' WHERE 1 SETTINGS mutations_sync = 1");
    heat(a, "spread", sums(ROWS, 9), a, b);
  }

  @Test
  void aServerThatIsKilledDuringAMutationAppliesItOnce() throws Exception {
    createReplicas("copied");
    b.sql("CREATE TABLE plain " + COLUMNS + " ENGINE = MergeTree ORDER BY k");
    for (String table : List.of("copied", "plain")) {
      insert(b, table, 1);
      heat(b, table, sums(ROWS, 1), b);
    }
    heatReplicas("copied", sums(ROWS, 1));
    String slowly =
        "ALTER TABLE %s UPDATE v = v + k, s = toString(toUInt8(s) + 1)"
            + " WHERE NOT sleepEachRow(0.00002)"
            + " SETTINGS mutations_sync = 0, allow_nondeterministic_mutations = 1";
    int value = 1;
    do {
      b.sql(slowly.formatted("plain"));
      b.sql(slowly.formatted("copied"));
      value++;
      await(b, "SELECT (%s) OR (%s)".formatted(MUTATING, MUTATED));
    } while (!b.sql(MUTATING).equals("1"));
    b.kill();

    start(b);
    for (ServerProcess server : List.of(a, b)) {
      await(server, MUTATED);
    }
    await(b, "SELECT countIf(is_readonly) = 0 FROM system.replicas");
    heat(b, "plain", sums(ROWS, value), b);
    heatReplicas("copied", sums(ROWS, value));
  }

  private static void await(ServerProcess server, String condition) throws IOException {
    while (!server.sql(condition).equals("1")) {
      TimeSource.system().pause(Duration.ofMillis(20));
    }
  }
}
