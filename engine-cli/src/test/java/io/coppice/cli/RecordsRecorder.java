package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Subtrees;
import io.coppice.engine.EngineConfig;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Writes the directory that becomes a release's {@code records.tar.gz}. It runs on the classes of
 * that release. Each method leaves the servers for one test of {@link ReleasedRecordsTest}, and no
 * two share a server or a table.
 */
final class RecordsRecorder {
  /** The ids and claims must not expire, whenever the tests run. */
  private static final String PLAIN_WINDOW = " SETTINGS non_replicated_deduplication_window = 100";

  private static final String REPLICATED_WINDOW =
      " SETTINGS replicated_deduplication_window_seconds = 3000000000";

  private final Path root;
  private final Keeper keeper;

  private RecordsRecorder(Path root, Keeper keeper) {
    this.root = root;
    this.keeper = keeper;
  }

  /** The argument is an empty directory. */
  public static void main(String[] arguments) throws Exception {
    Path root = Path.of(arguments[0]);
    try (Keeper keeper = Keeper.start(root.resolve("keeper"))) {
      RecordsRecorder recorder = new RecordsRecorder(root, keeper);
      recorder.journal();
      recorder.views();
      recorder.unique();
      recorder.claims();
      recorder.restores();
      recorder.half();
      recorder.unsent();
      recorder.full();
      recorder.lost();
      recorder.detached();
    }
  }

  private RecordedServer open(String name) throws IOException {
    return new RecordedServer(root, name, keeper, UnaryOperator.identity());
  }

  private RecordedServer open(String name, FaultyDisk disk) throws IOException {
    return new RecordedServer(root, name, keeper, any -> EngineConfig.on(disk));
  }

  private FaultyDisk disk(String name) {
    return new FaultyDisk(new LocalDisk(root.resolve(name)));
  }

  /** Lets the disk die just before the nth further operation that matches a pattern. */
  private static void dieBefore(FaultyDisk disk, int nth, String pattern) {
    disk.runAt(
        disk.operationCount(),
        new Runnable() {
          private int left = nth;

          @Override
          public void run() {
            List<String> operations = disk.operations();
            if (operations.get(operations.size() - 1).matches(pattern) && --left == 0) {
              disk.failFrom(0);
            } else {
              disk.runAt(operations.size(), this);
            }
          }
        });
  }

  /** Runs a statement during which the disk dies, and closes the server. */
  private static void crashIn(RecordedServer server, String statement) {
    assertThatThrownBy(() -> server.run(statement)).hasStackTraceContaining("injected failure");
    abandon(server);
  }

  private static void abandon(RecordedServer server) {
    try {
      server.close();
    } catch (IOException | RuntimeException e) {
      System.out.println("with its disk dead, a server has closed with " + e);
    }
  }

  private static String plain(String table) {
    return "CREATE TABLE %s (k UInt32) PARTITION BY intDiv(k, 1000) ORDER BY k".formatted(table)
        + PLAIN_WINDOW;
  }

  private static String replicated(String scene, String table) {
    return "CREATE TABLE %2$s (k UInt32) ENGINE = ReplicatedMergeTree('/%1$s/%2$s', '{replica}') PARTITION BY intDiv(k, 1000) ORDER BY k"
            .formatted(scene, table)
        + REPLICATED_WINDOW;
  }

  private static String view(String from, String to) {
    return "CREATE MATERIALIZED VIEW feed_%2$s TO %2$s AS SELECT k FROM %1$s".formatted(from, to);
  }

  /** An insert of the same rows into each of the tables t and u. */
  static String[] intoBoth(String rows) {
    return new String[] {"INSERT INTO t VALUES " + rows, "INSERT INTO u VALUES " + rows};
  }

  /** An insert of 100 rows with a token, in blocks of some size. */
  static String load(String table, int blockRows) {
    return "INSERT INTO %s SETTINGS insert_deduplication_token = 'load', max_block_size = %s, min_insert_block_size_rows = %<s SELECT number FROM numbers(100)"
        .formatted(table, blockRows);
  }

  /** The same rows in an order that the query gives. */
  static String sortedLoad(String table, String order) {
    return load(table, 40) + " ORDER BY " + order;
  }

  private void wipe(String path) {
    try (Ensemble zookeeper = keeper.connect()) {
      zookeeper.session().multi(Subtrees.deletion(zookeeper.session(), List.of(path)));
    }
  }

  /** One transaction is committed, one is open, and one has renamed only some of its parts. */
  private void journal() throws IOException {
    FaultyDisk disk = disk("journal");
    RecordedServer server = open("journal", disk);
    server.run(plain("t"), plain("u"), plain("copy"), view("t", "copy"), plain("changed"));
    server.run("INSERT INTO changed VALUES (1), (2), (1000)");
    server.commit(intoBoth("(1)"));
    Session open = new Session(server.engine);
    for (String sql : List.of("BEGIN", "INSERT INTO u VALUES (500)", "SELECT sum(k) FROM u")) {
      open.execute(sql).close();
    }
    server.run("BEGIN");
    server.run(intoBoth("(10)"));
    server.run("DELETE FROM changed WHERE k = 2", "ALTER TABLE changed DROP PARTITION 1");
    dieBefore(disk, 2, "rename .* to .*/\\d+_\\d+_\\d+_\\d+(_\\d+)?");
    try {
      server.run("COMMIT");
    } catch (IOException | RuntimeException e) {
      System.out.println("the commit has ended with " + e);
    }
    abandon(server);
  }

  /** An insert has renamed the part of its table, and not that of its view. */
  private void views() throws IOException {
    FaultyDisk disk = disk("views");
    RecordedServer server = open("views", disk);
    server.run("CREATE TABLE t (k UInt32) ORDER BY k", "CREATE TABLE copy AS t", view("t", "copy"));
    dieBefore(disk, 2, "rename .* to .*/all_\\d+_\\d+_0");
    crashIn(server, "INSERT INTO t VALUES (1)");
  }

  private void unique() throws IOException {
    try (RecordedServer server = open("unique")) {
      server.run(
          "SET standard_sql = 1",
          "CREATE TABLE t (k INTEGER, s VARCHAR(9), v INTEGER, PRIMARY KEY (k, s))",
          "INSERT INTO t VALUES (1, 'a', 0), (2, 'a', 0)");
      server.commit("DELETE FROM t WHERE k = 2", "INSERT INTO t VALUES (4, 'a', 0)");
    }
  }

  /** Claims in deduplication logs, in znodes, in spool files, and on behalf of other programs. */
  private void claims() throws IOException {
    try (RecordedServer server =
        new RecordedServer(root, "claims", keeper, RecordedServer.withShards(1))) {
      server.run(plain("plain"), replicated("claims", "replicated"));
      server.run(load("plain", 40), load("replicated", 40));
      server.run(plain("plain_staged"), replicated("claims", "replicated_staged"));
      server.commit(load("plain_staged", 40));
      server.commit(load("replicated_staged", 40));

      server.run("CREATE DATABASE s1", "CREATE DATABASE s2");
      String sending = "CREATE TABLE %s (k UInt32) ENGINE = Distributed(%s, '', %1$s, %s)";
      for (String table : List.of("by_key", "at_random", "sorted", "spooled")) {
        server.run(
            plain("s1." + table),
            replicated("claims", "s2." + table),
            sending.formatted(table, "own", table.equals("at_random") ? "rand()" : "k"));
      }
      server.run(
          sending.formatted("foreign", "foreign", "k"),
          "SET distributed_foreground_insert = 1",
          load("by_key", 40),
          load("at_random", 40),
          sortedLoad("sorted", "number"),
          load("foreign", 40),
          "SET distributed_foreground_insert = 0, prefer_localhost_replica = 0",
          "SYSTEM STOP DISTRIBUTED SENDS spooled",
          load("spooled", 40));
    }
  }

  /** One RESTORE dies while it creates its tables, and one among the parts of the second table. */
  private void restores() throws IOException {
    String restore = "RESTORE DATABASE d FROM Disk('backups', 'backup')";
    FaultyDisk disk = disk("filling");
    RecordedServer server = open("filling", disk);
    server.run("CREATE DATABASE d", plain("d.a"), replicated("filling", "d.b"), plain("d.c"));
    for (String table : List.of("a", "b", "c")) {
      server.run("INSERT INTO d." + table + " VALUES (1), (1000)");
    }
    server.run("BACKUP DATABASE d TO Disk('backups', 'backup')", "DROP DATABASE d SYNC");
    dieBefore(disk, 2, "rename .* to store/[^/]+/[^/]+/1_\\d+_\\d+_\\d+");
    crashIn(server, restore);

    disk = disk("creating");
    server = open("creating", disk);
    server.run("CREATE DATABASE d");
    dieBefore(disk, 1, "create .*c\\.sql.*");
    crashIn(server, "RESTORE TABLE d.a, TABLE d.c FROM Disk('backups', 'backup')");
  }

  /**
   * Of three transactions, replica b has the first, half of the second, and no word of the third.
   * Replica c is new, and has fetched nothing.
   */
  private void half() throws Exception {
    String[] create = {
      replicated("half", "t"),
      replicated("half", "u"),
      replicated("half", "copy"),
      view("t", "copy")
    };
    try (RecordedServer a = open("half_a")) {
      a.run(create);
      try (RecordedServer b = open("half_b")) {
        b.run(create);
        a.run("SYSTEM STOP MERGES");
        a.commit(intoBoth("(1)"));
        b.sync("t", "u", "copy");
        b.run("SYSTEM STOP MERGES", "SYSTEM STOP FETCHES u");
        a.commit(intoBoth("(10)"));
        b.awaitChildren("/half/t/replicas/half_b/parts", "0_", 2);
      }
      a.commit(intoBoth("(100)"));
      a.run("SYSTEM STOP REPLICATED SENDS");
      try (RecordedServer c = open("half_c")) {
        c.run(create);
      }
    }
  }

  /** A commit has named one of its parts, and has not reached ZooKeeper. */
  private void unsent() throws IOException {
    FaultyDisk disk = disk("unsent");
    RecordedServer server = open("unsent", disk);
    server.run(replicated("unsent", "t"), replicated("unsent", "u"));
    server.commit(intoBoth("(1)"));
    server.run("BEGIN");
    server.run(intoBoth("(10)"));
    dieBefore(disk, 2, "rename .* to .*/0_\\d+_\\d+_0");
    crashIn(server, "COMMIT");
  }

  /** The disk of replica b is full, and drops have ended the entries that list a transaction. */
  private void full() throws Exception {
    FaultyDisk disk = disk("full_b");
    RecordedServer b = open("full_b", disk);
    try (RecordedServer a = open("full_a")) {
      for (RecordedServer server : List.of(a, b)) {
        server.run(replicated("full", "t"), replicated("full", "u"));
      }
      disk.fullFrom(0);
      a.commit(intoBoth("(1), (1000)"));
      for (String table : List.of("t", "u")) {
        b.awaitChildren("/full/" + table + "/replicas/full_b/queue", "queue-", 2);
        a.run("ALTER TABLE " + table + " DROP PARTITION 0");
        b.awaitChildren("/full/" + table + "/replicas/full_b/flags", "coppice_transaction-", 1);
      }
      disk.failFrom(0);
      abandon(b);
    }
  }

  /**
   * ZooKeeper has lost two tables that were written together. Replica c has created them anew, and
   * replica a has restored only one.
   */
  private void lost() throws IOException {
    String[] create = {replicated("lost", "t"), replicated("lost", "u")};
    try (RecordedServer a = open("lost_a")) {
      a.run(create);
      try (RecordedServer b = open("lost_b")) {
        b.run(create);
        a.commit(intoBoth("(1)"));
        b.sync("t", "u");
      }
      a.commit(intoBoth("(10)"));
    }
    wipe("/lost");
    try (RecordedServer c = open("lost_c")) {
      c.run(create);
    }
    try (RecordedServer a = open("lost_a")) {
      a.run("SYSTEM RESTORE REPLICA t");
    }
  }

  /**
   * Both replicas have detached the partitions 0 and 1 of t. Replica a has attached 0, which only
   * it had merged, and then 1, of which b has no word. The detached part of {@code missed} on b is
   * older than an ALTER that b has missed.
   */
  private void detached() throws IOException {
    String[] create = {
      replicated("detached", "t"),
      replicated("detached", "missed").replace("k UInt32", "k UInt32, v UInt32")
    };
    try (RecordedServer a = open("detached_a")) {
      a.run(create);
      try (RecordedServer b = open("detached_b")) {
        b.run(create);
        b.run("SYSTEM STOP MERGES t");
        a.run(
            "INSERT INTO t VALUES (1), (1000)",
            "INSERT INTO t VALUES (2)",
            "INSERT INTO missed VALUES (1, 7)");
        b.sync("missed");
        b.run("SYSTEM SYNC REPLICA t LIGHTWEIGHT");
        a.run(
            "OPTIMIZE TABLE t PARTITION 0 FINAL",
            "SET alter_sync = 2",
            "ALTER TABLE t DETACH PARTITION 0",
            "ALTER TABLE t DETACH PARTITION 1",
            "ALTER TABLE missed DETACH PARTITION 0",
            "ALTER TABLE t ATTACH PARTITION 0",
            "SET alter_sync = 1");
        b.sync("t");
      }
      a.run("ALTER TABLE missed DROP COLUMN v", "ALTER TABLE missed ADD COLUMN v UInt32");
    }
    wipe("/detached/missed");
    try (RecordedServer a = open("detached_a")) {
      a.run("SYSTEM RESTORE REPLICA missed");
      try (RecordedServer b = open("detached_b")) {
        b.run("SYSTEM RESTORE REPLICA missed");
      }
      a.run("ALTER TABLE t ATTACH PARTITION 1");
    }
  }
}
