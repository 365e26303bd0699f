package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.ZnodeText;
import io.coppice.simulation.SimReplica;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Coppice beside a model of a ClickHouse server, which follows ClickHouse's sources. */
@Tag("simulation")
class ServerStoriesTest extends TwoReplicas {
  private static final String TTL_TABLE =
      "CREATE TABLE t (p UInt8, x Int32, v Int32, d DateTime) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY p ORDER BY x TTL d + INTERVAL 4 HOUR";
  private static final String OPTIMIZE = "OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0";

  private SimReplica server;

  private void beside(String release, int zoneHours, String create) {
    server = world.addServer("server", release, ZoneOffset.ofHours(zoneHours));
    world.everywhere(create);
    world.settle();
    seconds(1); // a watch tells the others of the server
  }

  private void beside(String release, String... settings) {
    beside(release, 0, table("t", settings));
  }

  private static String forms(SimReplica on, String part) {
    return on.call(
        Duration.ofMinutes(1),
        engine -> {
          Disk files = on.table("t").directory().within(part);
          String json =
              files.exists("serialization.json")
                  ? new String(files.readAll("serialization.json", 1 << 20), StandardCharsets.UTF_8)
                  : "";
          return json.contains("propagate_")
              ? "26.3"
              : json.contains("\"version\":1")
                  ? "25.11"
                  : files.exists("data.cmrk4") ? "25.8" : "24.8";
        });
  }

  private String lastEntry() {
    List<String> log = world.keeper().children("/t/log");
    return world.keeper().get("/t/log/" + log.get(log.size() - 1)).orElseThrow().text();
  }

  private void append(String action) {
    world
        .keeper()
        .apply(
            Op.create(
                Op.Kind.CREATE_SEQUENTIAL,
                "/t/log/log-",
                "format version: 4\ncreate_time: "
                    + ZnodeText.time(now())
                    + "\nsource replica: server\nblock_id: \n"
                    + action));
  }

  private long now() {
    return world.time().wallMillis() / 1000;
  }

  private void insertNow(SimReplica into, int x, long ageSeconds) {
    into.sql("INSERT INTO t VALUES (0, %s, 0, %s)".formatted(x, now() - ageSeconds));
  }

  @Test
  void replicasAreToldApartByTheirMarksAndAddresses() {
    beside("24.8");
    b.stop();
    world.keeper().apply(Op.delete("/t/replicas/b/coppice")); // as an earlier release leaves it
    Coordinator session = world.keeper().connect().session();
    Supplier<List<String>> kinds =
        () ->
            Peer.all(session, new TablePaths("/t")).stream()
                .map(
                    peer ->
                        peer.server() ? "server" : peer.mark().isPresent() ? "marked" : "earlier")
                .toList();
    assertThat(kinds.get()).containsExactly("marked", "earlier", "server");
    b.start();
    world.settle();
    a.stop(); // ClickHouse takes its directory over
    world
        .keeper()
        .apply(
            Op.set(
                "/t/replicas/a/host",
                new ReplicaAddress("a", 9009, 9000, "default", "t", "http").text()));
    assertThat(kinds.get()).containsExactly("server", "marked", "server");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"24.8", "25.8", "25.11", "26.3"})
  void partsHaveTheOldestFormsUntilTheServerShowsNewerOnes(String release) {
    beside(release);
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 1);
    assertThat(forms(a, "0_0_0_0")).isEqualTo("24.8");
    insert(server, 2);
    world.settle();
    insert(a, 3);
    assertThat(forms(a, "0_2_2_0")).isEqualTo(release);
    a.sql("SYSTEM START MERGES");
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql("ALTER TABLE t UPDATE v = 0 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(forms(a, a.parts("t").get(0))).isEqualTo(release);
    world.everywhere("SYSTEM START MERGES");
    endsWith(1, 2, 3);
  }

  @Test
  void theFormsFollowTheServersThatJoinAndLeave() {
    create();
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 1);
    server = world.addServer("server", "26.3", ZoneOffset.UTC);
    server.sql(table("t", "replicated_can_become_leader = 0"));
    world.settle();
    insert(a, 2);
    server.sql("DROP TABLE t");
    seconds(1);
    insert(a, 3);
    assertThat(a.parts("t").stream().map(part -> forms(a, part)))
        .containsExactly("26.3", "24.8", "26.3");
  }

  @Test
  void compatibilityStatesTheFormsForATableOrAnEngine() {
    SimReplica c =
        world.add(
            "c",
            config ->
                config.withReplication(
                    config.replication().orElseThrow().withCompatibility("25.3.2")),
            session -> session);
    c.sql(table("t"));
    a.sql(table("t", "compatibility = '25.9'"));
    insert(a, 1);
    insert(c, 2);
    assertThat(forms(a, "0_0_0_0")).isEqualTo("25.8");
    assertThat(forms(c, "0_1_1_0")).isEqualTo("24.8");
    refused(ErrorCode.BAD_ARGUMENTS, () -> b.sql(table("t", "compatibility = 'latest'")));
    assertThat(world.keeper().children("/t/replicas")).containsExactly("a", "c");
  }

  @Test
  void aMergeOfAnEasternServerExpiresRowsByItsTrueTime() {
    beside("24.8", 9, TTL_TABLE);
    world.everywhere("SYSTEM STOP MERGES");
    insertNow(a, 1, 0);
    insertNow(a, 2, 4 * 3600 - 60);
    world.settle();
    seconds(120);
    server.sql(OPTIMIZE);
    assertThat(lastEntry()).contains(ZnodeText.time(now() + 9 * 3600).substring(0, 15));
    a.sql("SYSTEM START MERGES");
    seconds(1);
    b.start(); // it finds the entry in its queue
    seconds(60);
    assertThat(rows(a)).containsExactly(1);
    assertThat(rows(b)).containsExactly(1);
    assertThat(world.hits(Probe.RESULT_DIFFERED)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {-8, 9})
  void entriesAreWrittenInTheServersZoneAndNeverAheadOfIt(int zoneHours) {
    beside("24.8", zoneHours, TTL_TABLE);
    world.everywhere("SYSTEM STOP MERGES");
    insertNow(a, 1, 0);
    a.sql(OPTIMIZE);
    assertThat(LogEntry.parse(lastEntry()).createTimeSeconds())
        .isLessThanOrEqualTo(now() - 12 * 3600);
    insertNow(server, 2, 0);
    seconds(1);
    a.start();
    insertNow(a, 3, 0);
    assertThat(LogEntry.parse(lastEntry()).createTimeSeconds() - now())
        .isBetween(zoneHours * 3600L - 5, zoneHours * 3600L);
    world.everywhere("SYSTEM START MERGES");
    endsWith(1, 2, 3);
  }

  @Test
  void aMutationWaitsForAPatchThatIsStillToBeFetched() {
    beside("25.8");
    insert(a, 1);
    world.settle();
    server.sql("SYSTEM STOP REPLICATION QUEUES");
    world.everywhere("SYSTEM STOP FETCHES");
    append("get\npatch-" + "a".repeat(32) + "-0_0_0_0_1\n");
    a.sql("ALTER TABLE t UPDATE v = 7 WHERE 1 SETTINGS mutations_sync = 0");
    seconds(60);
    assertThat(lastEntry()).as("nothing is planned").contains("patch-");
    append("mutate\n0_0_0_0\nto\n0_0_0_0_1\n");
    seconds(60);
    assertThat(a.parts("t")).containsExactly("0_0_0_0");
  }

  @Test
  void aMutationWaitsForAnUpdateThatHoldsAnEarlierNumber() {
    beside("25.8");
    insert(a, 1);
    world.settle();
    server.sql("SYSTEM STOP REPLICATION QUEUES");
    world
        .keeper()
        .apply(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/t/block_numbers/0/block-", "operation: 2\n"));
    a.sql("ALTER TABLE t UPDATE v = 7 WHERE 1 SETTINGS mutations_sync = 0");
    seconds(60);
    assertThat(a.parts("t")).containsExactly("0_0_0_0");
    world.keeper().apply(Op.delete("/t/block_numbers/0/block-0000000001"));
    seconds(120);
    assertThat(a.parts("t")).containsExactly("0_0_0_0_2");
  }

  @Test
  void rowsWhoseQuorumAServerGaveUpCanBeSentAgain() {
    beside("24.8");
    world.everywhere("SYSTEM STOP FETCHES");
    refused(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        () -> insert(a, 1, "insert_quorum = 2", "insert_quorum_timeout = 100"));
    a.stop();
    world
        .keeper()
        .apply(
            Op.delete("/t/quorum/parallel/0_0_0_0"),
            Op.delete("/t/blocks/" + LogEntry.parse(lastEntry()).blockId()),
            Op.create("/t/quorum/failed_parts/0_0_0_0", ""));
    world.everywhere("SYSTEM START FETCHES");
    assertThat(insert(b, 1, "insert_quorum = 2").rows()).isEqualTo(1);
    a.start();
    endsWith(1);
  }

  /** Has the server attach a part whose checksums list one more file, or an absent projection. */
  private void attachWith(String file) {
    insert(server, 1);
    server.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    server.call(
        Duration.ofMinutes(1),
        engine -> {
          Disk part = server.table("t").directory().within("detached/0_0_0_0");
          SortedMap<String, ChecksumsFile.Entry> files =
              new TreeMap<>(
                  ChecksumsFile.read(part.readAll(ChecksumsFile.NAME, 1 << 20), "checksums")
                      .files());
          byte[] content = {1, 2, 3};
          files.put(file, ChecksumsFile.Entry.of(content.length, FileHash.of(content)));
          if (!file.endsWith(".proj")) {
            AtomicFile.write(part, file, content);
          }
          AtomicFile.write(part, ChecksumsFile.NAME, new ChecksumsFile(files).writeUncompressed());
          return file;
        });
    server.sql("ALTER TABLE t ATTACH PARTITION 0");
    world.settle();
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "statistics_v.stats, OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0",
    "p.proj, OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0",
    "p.proj, ALTER TABLE t DELETE WHERE x = 7 SETTINGS mutations_sync = 0"
  })
  void resultsWithProjectionsOrStatisticsAreFetched(String file, String statement) {
    beside("24.8");
    attachWith(file);
    List<String> before = a.parts("t");
    assertThat(before).hasSize(1);
    assertThat(a.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
        .containsExactly("1");
    server.sql("SYSTEM STOP MERGES");
    a.sql(statement);
    seconds(600);
    assertThat(a.parts("t")).isEqualTo(before);
    server.sql("SYSTEM START MERGES");
    endsWith(1);
    assertThat(a.parts("t")).isNotEqualTo(before);
  }

  @Test
  void mergesThatAddStatisticsAreLeftToTheServerWhileItIsActive() {
    beside("26.7", "compatibility = '26.7'");
    server.sql("SYSTEM STOP MERGES");
    insert(a, 1);
    a.sql(OPTIMIZE);
    seconds(600);
    assertThat(a.parts("t")).containsExactly("0_0_0_0");
    server.stop();
    seconds(120);
    assertThat(a.parts("t")).containsExactly("0_0_0_1");
  }

  @Test
  void aServerWhoseMergesAreUnknownGetsAHeadStart() {
    beside("24.8");
    server.sql("SYSTEM STOP MERGES");
    insert(a, 1);
    a.sql(OPTIMIZE);
    seconds(5);
    assertThat(a.parts("t")).containsExactly("0_0_0_0");
    seconds(20);
    assertThat(a.parts("t")).containsExactly("0_0_0_1");
  }

  @Test
  void theTypeOfAMergedPartIsWrittenAndObeyed() {
    a.sql(table("t"));
    b.sql(table("t", "min_bytes_for_wide_part = 0"));
    insert(a, 1);
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
    assertThat(lastEntry()).endsWith("part_type: Compact\n");
    assertThat(b.sql("SELECT part_type FROM system.parts WHERE active")).containsExactly("Compact");
    append("merge\n0_0_0_1\ninto\n0_0_0_2\ndeduplicate: 0\n");
    endsWith(1);
    assertThat(a.sql("SELECT part_type FROM system.parts WHERE active")).containsExactly("Wide");
    assertThat(world.hits(Probe.RESULT_DIFFERED)).isZero();
  }

  @Test
  void anEarlierReleaseThatWritesNoTypeLeavesItToTheSettings() {
    create();
    insert(a, 1);
    world.settle();
    b.stop();
    world.keeper().apply(Op.delete("/t/replicas/b/coppice"));
    a.start();
    world
        .keeper()
        .apply(
            Op.create(
                Op.Kind.CREATE_SEQUENTIAL,
                "/t/log/log-",
                LogEntry.of(
                        now(),
                        "b",
                        new Action.MergeParts(
                            List.of(PartName.parse("0_0_0_0")),
                            PartName.parse("0_0_0_1"),
                            false,
                            List.of(),
                            false,
                            1,
                            List.of()))
                    .text()));
    world.settle();
    assertThat(a.sql("SELECT name, part_type FROM system.parts WHERE active"))
        .containsExactly("0_0_0_1\tCompact");
    assertThat(forms(a, "0_0_0_1")).isEqualTo("26.3");
  }

  @Test
  void theServersWindowOfDeduplicationIsNotShortened() {
    beside(
        "24.8",
        "replicated_deduplication_window = 1",
        "replicated_deduplication_window_seconds = 2");
    server.sql("SYSTEM STOP CLEANUP");
    insert(server, 1);
    seconds(10);
    insert(a, 2);
    seconds(100);
    assertThat(insert(server, 1).rows()).isZero();
    endsWith(1, 2);
  }

  @Test
  void dropPartitionTakesAwayOnlyTheNumbersOfInserts() {
    create();
    insert(a, 1);
    for (int operation = 1; operation <= 3; operation++) {
      world
          .keeper()
          .apply(
              Op.create(
                  Op.Kind.CREATE_SEQUENTIAL,
                  "/t/block_numbers/0/block-",
                  "operation: " + operation + "\n"));
    }
    a.sql("ALTER TABLE t DROP PARTITION 0");
    assertThat(world.keeper().children("/t/block_numbers/0"))
        .containsExactly("block-0000000002", "block-0000000003");
  }

  @Test
  void partsAreRequestedWithTheNameOfTheZooKeeperIfTheTableSaysSo() {
    create("enable_the_endpoint_id_with_zookeeper_name_prefix = 1");
    insert(a, 1);
    endsWith(1);
    ReplicaAddress address =
        ReplicaAddress.parse(world.keeper().get("/t/replicas/a/host").orElseThrow().text());
    Optional<PartStream.File> first =
        b.call(
            Duration.ofMinutes(1),
            engine -> {
              try (PartStream stream =
                  world
                      .transport()
                      .fetch(
                          address,
                          "default:/t/replicas/a",
                          PartName.parse("0_0_0_0"),
                          Duration.ofSeconds(1))) {
                return stream.next();
              }
            });
    assertThat(first).isPresent();
  }

  @Test
  void aTableWhoseServersOrderTheRowsOfInsertsIsJoinedWithAWarning() {
    beside("24.8", "optimize_row_order = 1");
    insert(a, 1);
    a.sql("ALTER TABLE t ADD COLUMN w Int8");
    a.sql("OPTIMIZE TABLE t FINAL");
    endsWith(1);
    assertThat(a.sql("SELECT message FROM system.warnings"))
        .anyMatch(line -> line.contains("optimize_row_order"));
  }

  @ParameterizedTest
  @CsvSource({"24.8, 26.3", "26.3, 24.8"})
  void widePartsKeepTheirStringsWhenTheFormsChange(String before, String after) {
    a.sql(
        "CREATE TABLE t (x Int32, s String, l Array(String), u String) ENGINE = ReplicatedMergeTree('/t', 'a') ORDER BY x SETTINGS min_bytes_for_wide_part = 0, compatibility = '"
            + before
            + "'");
    a.sql("INSERT INTO t VALUES (1, 's', ['l'], 'u')");
    a.sql("ALTER TABLE t MODIFY SETTING compatibility = '" + after + "'");
    a.sql("ALTER TABLE t UPDATE s = 'new' WHERE 1 SETTINGS mutations_sync = 1");
    world.check();
    a.sql("INSERT INTO t VALUES (2, 't', ['m'], 'v')");
    a.sql("OPTIMIZE TABLE t FINAL");
    assertThat(a.sql("SELECT s, l[1], u FROM t ORDER BY x"))
        .containsExactly("new\tl\tu", "t\tm\tv");
    assertThat(forms(a, a.parts("t").get(0))).isEqualTo(after);
  }
}
