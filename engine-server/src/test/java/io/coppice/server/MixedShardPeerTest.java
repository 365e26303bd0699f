package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.server.Shard.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One table on a ClickHouse 18.16.1 and two Coppice replicas, against a model of its rows. {@code
 * -Dcoppice.minutes} and {@code -Dcoppice.megabytes} make it long and large.
 */
@Tag("peer")
class MixedShardPeerTest {
  private static final long SEED = Seeds.seed();
  private static final long MEGABYTES = Long.getLong("coppice.megabytes", 20);
  private static final String CREATE =
      "CREATE TABLE t (p UInt8, x Int32, v Int32, s String, a Array(Nullable(Int16))) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY p ORDER BY x SETTINGS index_granularity = 16";
  private static final String PARTS =
      "SELECT name, rows FROM system.parts WHERE table = 't' AND active ORDER BY name";

  /**
   * What ClickHouse logs as errors when a replica is killed, be it itself between naming a part and
   * committing it, or a part is dropped under a fetch or a merge.
   */
  private static final Pattern EXPLAINED =
      Pattern.compile(
          "Connection refused|Connection reset|No message received|No active replica has part|Cannot read all data|has no part|there is no endpoint|No part \\S+ in table|Broken pipe|Attempt to read after eof|Cancelled (merging|mutating) parts|Renaming unexpected part|Adding unexpected local part");

  @TempDir Path directory;
  private final Random random = new Random(SEED);

  /** The value v of each x, whose partition is x % 3. */
  private final Map<Integer, Integer> model = new TreeMap<>();

  private final List<Node> nodes = new ArrayList<>();
  private int next;

  /** A merge that meets ADD COLUMN has the column on some replicas only, as among servers alone. */
  private boolean columnsMayDiffer;

  private Shard shard;

  @BeforeEach
  void start() {
    shard = new Shard(directory);
  }

  @AfterEach
  void stop() {
    shard.close();
  }

  private Node any() {
    return nodes.get(random.nextInt(nodes.size()));
  }

  /** Sent twice, to any replicas. */
  private void insert() {
    List<String> rows = new ArrayList<>();
    for (int i = random.nextInt(100); i >= 0; i--) {
      int x = next++;
      model.put(x, x % 50);
      rows.add("(%s, %s, %s, 'row %2$s', [%3$s, NULL])".formatted(x % 3, x, x % 50));
    }
    for (Node node : List.of(any(), any())) {
      Shard.eventually(
          () -> node.sql("INSERT INTO t (p, x, v, s, a) VALUES " + String.join(", ", rows)));
    }
  }

  /** ClickHouse passes such a statement on to the leader's native port, which only it has. */
  private void onLeader(String statement) {
    List<Node> leaders = new ArrayList<>();
    Shard.eventually(
        () -> {
          leaders.clear();
          nodes.stream()
              .filter(
                  node -> node.sql("SELECT is_leader FROM system.replicas").equals(List.of("1")))
              .forEach(leaders::add);
          assertThat(leaders).hasSize(1);
        });
    on(leaders.get(0), statement);
  }

  private static void on(Node node, String statement) {
    System.out.println(node + "> " + statement);
    node.sql(statement);
  }

  private void agree() {
    List<String> expected =
        model.entrySet().stream().map(row -> row.getKey() + "\t" + row.getValue()).toList();
    Shard.eventually(
        () -> {
          List<String> parts = nodes.get(0).sql(PARTS);
          for (Node node : nodes) {
            assertThat(
                    node.sql(
                        "SELECT type, new_part_name, last_exception, postpone_reason FROM system.replication_queue"))
                .as("queue of %s", node)
                .isEmpty();
            // After a restart 18.16 may count a part to do that it has not: the names of its parts
            // tell.
            if (!node.equals(shard.server)) {
              assertThat(node.sql("SELECT mutation_id FROM system.mutations WHERE parts_to_do > 0"))
                  .as("mutations of %s", node)
                  .isEmpty();
            }
            assertThat(node.sql(PARTS)).as("parts of %s", node).isEqualTo(parts);
            assertThat(node.sql("SELECT x, v FROM t ORDER BY x"))
                .as("rows of %s", node)
                .isEqualTo(expected);
            for (String part : parts) {
              String name = part.split("\t")[0];
              PartHeader own = shard.header(node, name);
              PartHeader first = shard.header(nodes.get(0), name);
              assertThat(own.sameColumns(first) ? own.sameData(first) : columnsMayDiffer)
                  .as("%s on %s is %s, expected %s", name, node, own, first)
                  .isTrue();
            }
          }
        });
  }

  /**
   * While it starts, 18.16 may run an entry of its queue before it has read the mutations. That
   * thread copies the part unchanged, finds that the others have something else, and fetches
   * theirs.
   */
  private static List<String> unexplained(List<String> log) {
    List<String> errors = new ArrayList<>();
    Set<String> hasty = new HashSet<>();
    boolean starting = false;
    for (String line : log) {
      if (line.contains("Starting ClickHouse")) {
        starting = true;
        hasty.clear();
      } else if (line.contains("Ready for connections")) {
        starting = false;
      } else if (line.contains("<Error>") && !EXPLAINED.matcher(line).find()) {
        String thread = line.replaceFirst("[^\\[]*\\[ (\\d+) ].*", "$1");
        if (starting && line.contains("There are no mutations for partition")) {
          hasty.add(thread);
        } else if (!(line.contains("Data after mutation") && hasty.remove(thread))) {
          errors.add(line);
        }
      }
    }
    return errors;
  }

  private void mutate(int round) {
    int rest = random.nextInt(7);
    if (round % 2 == 0) {
      on(any(), "ALTER TABLE t UPDATE v = v + 1 WHERE x % 7 = " + rest);
      model.replaceAll((x, v) -> x % 7 == rest ? v + 1 : v);
    } else {
      on(any(), "ALTER TABLE t DELETE WHERE x % 7 = " + rest);
      model.keySet().removeIf(x -> x % 7 == rest);
    }
  }

  private void changePartition(int round) {
    int partition = random.nextInt(3);
    // Here, as 18.16 mutates the last part of a quorum only when it has been attached anew.
    for (Node node : nodes) {
      next += 3;
      int x = next - 1 - Math.floorMod(next - 1 - partition, 3);
      model.put(x, 0);
      Shard.eventually(
          () ->
              node.sql(
                  "INSERT INTO t (p, x) VALUES (%s, %s)".formatted(partition, x),
                  "insert_quorum=" + (2 + x % 2)));
    }
    agree();
    if (round % 2 == 0) {
      onLeader("ALTER TABLE t DROP PARTITION " + partition);
      model.keySet().removeIf(x -> x % 3 == partition);
    } else {
      onLeader("ALTER TABLE t DETACH PARTITION " + partition);
      Node node = any();
      Shard.eventually(
          () -> assertThat(node.sql("SELECT x FROM t WHERE p = " + partition)).isEmpty());
      on(node, "ALTER TABLE t ATTACH PARTITION " + partition);
      agree();
      shard.clearDetached();
    }
  }

  @Test
  void rowsNamesAndChecksumsAgreeWhoeverLeadsWritesAndDies() throws IOException {

    nodes.addAll(List.of(shard.server, shard.add("a"), shard.add("b")));
    // Killed between a change of its parts and that of their znodes, 18.16 may refuse to start.
    shard.server.sql(CREATE + ", replicated_max_ratio_of_wrong_parts = 1");
    nodes.subList(1, 3).forEach(node -> node.sql(CREATE));
    long end = System.nanoTime() + Shard.LONG_RUN.toNanos();
    int round = 0;
    for (; round == 0 || round % 3 != 0 || System.nanoTime() < end; round++) {
      IntStream.range(0, 6).forEach(i -> insert());
      mutate(round);
      Node killed = nodes.remove(0); // the leader
      killed.kill();
      IntStream.range(0, 3).forEach(i -> insert());
      killed.start();
      nodes.add(killed);
      agree();
      on(
          any(),
          List.of(
                  "ALTER TABLE t ADD COLUMN n UInt8",
                  "ALTER TABLE t MODIFY COLUMN n UInt32",
                  "ALTER TABLE t DROP COLUMN n")
              .get(round % 3));
      columnsMayDiffer = round % 3 != 2;
      Shard.eventually(
          () ->
              assertThat(
                      nodes.stream()
                          .map(
                              node ->
                                  node.sql(
                                      "SELECT name, type FROM system.columns WHERE table = 't'"))
                          .distinct())
                  .hasSize(1));
      agree();
      onLeader("OPTIMIZE TABLE t FINAL");
      agree();
      changePartition(round);
      agree();
    }
    assertThat(shard.ourLog()).doesNotContain("came out other", "SEVERE");
    List<String> log = shard.log();
    assertThat(unexplained(log)).isEmpty();
    System.out.printf(
        "18.16.1: %s rounds, %s rows; it merged %s times and fetched %s parts%n",
        round,
        model.size(),
        log.stream().filter(line -> line.contains("Merging ")).count(),
        log.stream().filter(line -> line.contains("Fetched part")).count());
  }

  @Test
  void quorumsSpanBothKindsAndEachClonesTheOther() {

    nodes.add(shard.server);
    shard.server.sql(CREATE);
    IntStream.range(0, 10).forEach(i -> insert());
    Node ours = shard.add("a");
    ours.sql(CREATE);
    nodes.add(ours);
    agree();
    for (Node node : nodes) {
      int x = next++;
      model.put(x, 0);
      node.sql("INSERT INTO t (p, x) VALUES (%s, %s)".formatted(x % 3, x), "insert_quorum=2");
      nodes.forEach(
          each ->
              Shard.eventually(
                  () ->
                      assertThat(
                              each.sql(
                                  "SELECT x FROM t WHERE x = " + x,
                                  "select_sequential_consistency=1"))
                          .hasSize(1)));
    }
    nodes.remove(0).sql("DROP TABLE t");
    IntStream.range(0, 10).forEach(i -> insert());
    shard.server.sql(CREATE);
    nodes.add(shard.server);
    agree();
  }

  @Test
  void whatCoppiceHasMergedFirstTheServerMergesAlikeAndDoesNotFetch() throws IOException {
    Node ours = shard.add("a");
    nodes.addAll(List.of(shard.server, ours));
    shard.server.sql(CREATE + ", replicated_can_become_leader = 0");
    ours.sql(CREATE);
    IntStream.range(0, 2).forEach(i -> insert());
    agree();
    ours.sql("ALTER TABLE t ADD COLUMN n UInt8", "alter_sync=2");
    Shard.eventually(() -> shard.server.sql("SELECT n FROM t"));
    shard.server.sql("SYSTEM STOP MERGES");
    Shard.eventually(() -> ours.sql("OPTIMIZE TABLE t FINAL", "optimize_throw_if_noop=1"));
    List<String> merged = ours.sql("SELECT name FROM system.parts WHERE active AND level > 0");
    shard.server.sql("SYSTEM START MERGES");
    agree();
    String log = String.join("\n", shard.log());
    assertThat(merged)
        .hasSize(3)
        .allMatch(
            part ->
                log.contains("into tmp_merge_" + part) && !log.contains("Fetching part " + part));
  }

  @Test
  void aLargeTableIsClonedByCoppiceAndFromItAlone() {
    String create =
        "CREATE TABLE t (k UInt64, a UInt64, b UInt64, c UInt64) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY intDiv(k, 10000000) ORDER BY k";
    String sums = "SELECT count(), sum(bitXor(k, a)), sum(b), sum(c) FROM t";
    shard.server.sql(create);
    shard.server.sql(
        "INSERT INTO t SELECT number, intHash64(number) AS a, intHash64(a) AS b, intHash64(b) FROM numbers("
            + MEGABYTES * 40_000
            + ")");
    List<String> expected = shard.server.sql(sums);
    Node ours = shard.add("a");
    for (Node clone : List.of(ours, shard.server)) {
      clone.sql(create);
      Shard.eventually(
          () -> {
            List<String> parts = shard.server.sql(PARTS);
            assertThat(ours.sql(PARTS)).isEqualTo(parts);
            assertThat(clone.sql("SELECT type FROM system.replication_queue")).isEmpty();
            assertThat(parts)
                .map(part -> part.split("\t")[0])
                .allMatch(
                    part -> shard.header(ours, part).sameData(shard.header(shard.server, part)));
          });
      shard.server.sql(clone.equals(ours) ? "DROP TABLE t" : "SYSTEM SYNC REPLICA t");
      assertThat(clone.sql(sums)).isEqualTo(expected);
      System.out.println(
          clone
              + " has cloned bytes: "
              + clone.sql("SELECT sum(bytes_on_disk) FROM system.parts WHERE active"));
    }
  }

  /** 18.16 refuses a part of the old type, and fetches it again when it has been rewritten. */
  @Test
  void insertsAndMergesThatMeetAChangeOfTypeKeepTheirValues() throws Exception {
    Node ours = shard.add("a");
    nodes.addAll(List.of(ours, shard.server));
    ours.sql(CREATE + ", index_granularity_bytes = 0, replicated_format_version = 4");
    shard.server.sql(CREATE);
    for (int round = 0; round < 4; round++) {
      Node altering = nodes.get(round / 2 % 2);
      String alter = "ALTER TABLE t MODIFY COLUMN v " + (round % 2 == 0 ? "Float64" : "Int32");
      CompletableFuture<Void> altered = CompletableFuture.completedFuture(null);
      for (int i = 0; i < 8; i++) {
        if (i == 4) {
          altered = CompletableFuture.runAsync(() -> on(altering, alter));
        }
        String insert =
            "INSERT INTO t (p, x, v) SELECT x % 3, number + "
                + next
                + " AS x, x % 50 FROM numbers(30)";
        IntStream.range(next, next + 30).forEach(x -> model.put(x, x % 50));
        next += 30;
        Shard.eventually(() -> ours.sql(insert));
      }
      altered.get();
      agree();
    }
  }
}
