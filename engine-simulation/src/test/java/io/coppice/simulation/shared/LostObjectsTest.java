package io.coppice.simulation.shared;

import static io.coppice.simulation.shared.SharedWorld.insert;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.table.SharedSnapshot;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a bucket keeps for a table, and what an operator sees and can do when it loses an object.
 */
@Tag("simulation")
@Tag("extended")
class LostObjectsTest {
  private static final String CREATE = SharedWorld.create("t", ", old_parts_lifetime = 5");
  private static final String IDS = "SELECT id FROM t WHERE right(a, 1) != '' ORDER BY id";
  private static final String DROP = " SETTINGS allow_drop_detached = 1";
  private static final String PARTS = " FROM system.coppice_shared_parts ";

  private final SharedWorld shared = new SharedWorld(Seeds.seed());
  private final SimWorld world = shared.world;
  private final SimReplica a = shared.add("a");

  /** Partition 1 has a part that is one object, and partition 2 one with large columns. */
  @BeforeEach
  void create() {
    a.sql(CREATE);
    a.sql("INSERT INTO t VALUES (1, 1, 'a', 'b')");
    a.sql(insert("t", 2, 2));
  }

  @AfterEach
  void close() {
    shared.close();
  }

  private SimReplica join(String name) {
    SimReplica replica = shared.add(name);
    replica.sql(CREATE);
    world.run(Duration.ofSeconds(10));
    return replica;
  }

  private String manifest(String part) {
    return a.sql("SELECT manifest" + PARTS + "WHERE name = '" + part + "'").get(0);
  }

  private String column(String part, String file) throws IOException {
    return Manifest.read(shared.bucket, manifest(part)).files().get(file).keys().get(0);
  }

  private byte[] lose(String key) {
    byte[] bytes = shared.bucket.content(key);
    shared.lose(key);
    return bytes;
  }

  private static List<String> errors(SimReplica replica, String kind) {
    return replica.sql(
        "SELECT fields['problem'] FROM system.coppice_status WHERE fields['severity'] = 'error' AND fields['kind'] = '%s'"
            .formatted(kind));
  }

  private static void requireLoss(SimReplica replica, String... words) {
    assertThat(errors(replica, "lost_objects")).singleElement().asString().contains(words);
  }

  private void requireRecovered(String... ids) {
    shared.check();
    world.run(Duration.ofMinutes(1));
    for (SimReplica replica : world.running()) {
      assertThat(replica.sql(IDS)).as(replica.name()).containsExactly(ids);
      assertThat(errors(replica, "lost_objects")).as(replica.name()).isEmpty();
    }
  }

  /** Regression: ATTACH and DROP DETACHED of any partition failed on a replica that lacked it. */
  @ParameterizedTest
  @ValueSource(strings = {"absent", "damaged"})
  void aLostManifestAffectsOnlyItsPart(String how) throws IOException {
    String key = manifest("1_0_0_0");
    lose(key);
    if (how.equals("damaged")) {
      shared.bucket.write(key, new byte[100]);
    }
    assertThat(a.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 0"))
        .containsExactly(
            "1_0_0_0\t0\tthe manifest %s of part 1_0_0_0 is lost or damaged".formatted(key),
            "2_0_0_0\t1\t");
    requireLoss(a, "default.t", key, "1_0_0_0");
    SimReplica b = join("b");
    requireLoss(b, key);

    b.sql("ALTER TABLE t DETACH PARTITION ALL SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t ATTACH PARTITION 2");
    assertThat(b.sql("SELECT name FROM system.detached_parts")).containsExactly("1_0_0_0");
    assertThatThrownBy(() -> b.sql("ALTER TABLE t ATTACH PARTITION 1"))
        .hasMessageContainingAll("lost its manifest", "DROP DETACHED PART");
    requireLoss(b, key);
    b.sql("ALTER TABLE t DROP DETACHED PARTITION 1" + DROP);
    assertThat(errors(b, "lost_objects")).isEmpty();
    requireRecovered("2");
    assertThat(a.sql("SELECT name FROM system.detached_parts")).isEmpty();
  }

  /** Regression: a mutation of such a part failed for ever. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE t UPDATE b = 'c' WHERE 1",
        "OPTIMIZE TABLE t FINAL",
        "ALTER TABLE t DETACH PARTITION ALL; ALTER TABLE t ATTACH PARTITION ALL"
      })
  void aReplicaThatHasTheFilesOfAPartGivesItANewManifest(String statements) {
    lose(manifest("1_0_0_0"));
    lose(manifest("2_0_0_0"));
    SimReplica b = join("b");
    for (String query : List.of(IDS, "SELECT count() FROM t", "SELECT max(p) FROM t")) {
      assertThatThrownBy(() -> b.sql(query)).hasMessageContaining("could not load part");
    }
    List.of(statements.split("; ", -1)).forEach(a::sql);
    requireRecovered("1", "2");
  }

  @Test
  void aDetachedPartComesBackWithItsManifest() throws IOException {
    String key = manifest("1_0_0_0");
    a.sql("ALTER TABLE t DETACH PARTITION 1");
    byte[] bytes = lose(key);
    SimReplica b = join("b");
    requireLoss(b, key);
    shared.bucket.write(key, bytes);
    assertThat(errors(b, "lost_objects")).isEmpty();
    b.sql("ALTER TABLE t ATTACH PARTITION 1");
    requireRecovered("1", "2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"query", "check", "sweep", "listing"})
  void aLostColumnIsReportedUntilItsPartIsDropped(String finder) throws IOException {
    String key = column("2_0_0_0", "a.bin");
    lose(key);
    switch (finder) {
      case "query" -> assertThatThrownBy(() -> a.sql(IDS)).hasMessageContaining(key);
      case "check" ->
          assertThat(a.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 0"))
              .satisfiesExactly(
                  one -> assertThat(one).isEqualTo("1_0_0_0\t1\t"),
                  two -> assertThat(two).startsWith("2_0_0_0\t0\t").contains(key));
      case "sweep" -> world.run(Duration.ofMinutes(15));
      default -> assertThat(a.sql("SELECT arrayJoin(lost_objects)" + PARTS)).containsExactly(key);
    }
    requireLoss(a, key, "2_0_0_0");
    a.sql("ALTER TABLE t DROP PART '2_0_0_0'");
    assertThat(errors(a, "lost_objects")).isEmpty();
    requireRecovered("1");
  }

  @Test
  void aLostManifestIsReportedByTheSweep() {
    String key = manifest("1_0_0_0");
    lose(key);
    world.run(Duration.ofMinutes(15));
    requireLoss(a, key);
  }

  /** Regression: the whole table waited for its store, so that the part could not be dropped. */
  @Test
  void aTableOpensWithoutAnObjectThatLoadingNeeds() throws IOException {
    a.sql(
        "CREATE TABLE wide (p UInt8, e Enum8('%s' = 1)) ENGINE = ReplicatedMergeTree('/wide', '{replica}') PARTITION BY p ORDER BY p SETTINGS disk = 's3', shared_storage = 1"
            .formatted("x".repeat(9000)));
    a.sql("INSERT INTO wide VALUES (7, 1), (8, 1)");
    String key = column("7_0_0_0", "columns.txt");
    lose(key);
    a.start();
    assertThatThrownBy(() -> a.sql("SELECT p FROM wide")).hasMessageContaining("7_0_0_0");
    a.sql("ALTER TABLE wide MODIFY SETTING shared_storage_allow_missing_parts = 1");
    world.run(Duration.ofSeconds(10));
    assertThat(a.sql("SELECT p FROM wide")).containsExactly("8");
    requireLoss(a, "default.wide", key);
    a.sql("ALTER TABLE wide DROP PARTITION 7");
    requireRecovered("1", "2");
  }

  @Test
  void aLostMarkerIsWrittenAgainIfTheBucketHasTheTablesParts() throws IOException {
    String marker = world.keeper().get("/t/coppice_shared/writers").orElseThrow().text();
    lose(marker);
    world.run(Duration.ofMinutes(15));
    assertThat(shared.bucket.contains(marker)).as("after a sweep").isTrue();
    lose(marker);
    a.start();
    a.sql(insert("t", 3, 3));
    requireRecovered("1", "2", "3");

    a.sql("TRUNCATE TABLE t");
    shared.check();
    lose(marker);
    a.start();
    assertThatThrownBy(() -> a.sql(insert("t", 4, 3))).hasMessageContaining("upload any file");
    requireLoss(a, marker);
    shared.bucket.write(marker, new byte[0]);
    a.sql(insert("t", 4, 3));
    requireRecovered("4");
  }

  @Test
  void aTableThatIsNotSharedReportsALostObjectAlsoAfterAMutation() {
    a.sql(
        "CREATE TABLE plain (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY tuple() SETTINGS disk = 's3', min_bytes_for_wide_part = 0");
    a.sql("INSERT INTO plain VALUES (1, 1)");
    String key =
        a.sql("SELECT remote_path FROM system.remote_data_paths WHERE local_path LIKE '%/k.bin'")
            .get(0);
    lose(key);
    assertThatThrownBy(() -> a.sql("SELECT sum(k) FROM plain")).hasMessageContaining(key);
    a.sql("ALTER TABLE plain UPDATE v = 2 WHERE 1 SETTINGS mutations_sync = 1");
    requireLoss(a, "default.plain", key, "all_1_1_0_2");
    a.sql("ALTER TABLE plain DETACH PARTITION ALL");
    assertThat(errors(a, "lost_objects")).isEmpty();
  }

  /** Regression: the status had no finding while every insert failed. */
  @Test
  void aStoreThatDoesNotAnswerIsReportedWithoutAnyStatement() {
    shared.client(a).outage(true);
    assertThat(errors(a, "failing_stores")).singleElement().asString().contains("disk s3", "away");
    assertThat(a.sql("SELECT name" + PARTS + "WHERE state = 'active'")).hasSize(2);
    shared.client(a).outage(false);
    assertThat(errors(a, "failing_stores")).isEmpty();
  }

  private void requireAllCounted() {
    assertThat(a.sql("SELECT sum(objects), sum(bytes)" + PARTS))
        .containsExactly(shared.bucket.keys().size() + "\t" + shared.bucket.storedBytes());
  }

  @Test
  void theSystemTableSaysWhatKeepsEachObject() throws IOException {
    String retired =
        "SELECT name, holds, length(leases), objects" + PARTS + "WHERE state = 'retired'";
    SimReplica b = join("b");
    b.stop();
    a.sql("ALTER TABLE t UPDATE b = repeat('y', 9000) IN PARTITION 2 WHERE 1");
    world.run(Duration.ofMinutes(3));
    assertThat(a.sql(retired))
        .as("its column a counts for the new part")
        .containsExactly("2_0_0_0\t[\"b\"]\t0\t2");
    assertThat(a.sql("SELECT reason" + PARTS + "WHERE state = 'retired'"))
        .containsExactly("it is kept by replica b");
    requireAllCounted();
    b.start();
    shared.check();

    try (SimEnsemble ensemble = world.keeper().connect();
        SharedSnapshot snapshot = SharedSnapshot.take(ensemble.session(), new TablePaths("/t"))) {
      a.sql("ALTER TABLE t DROP PARTITION 1");
      a.sql("ALTER TABLE t DETACH PARTITION 2");
      shared.bucket.write(a.sql("SELECT any(location)" + PARTS).get(0) + "1/orphan", new byte[5]);
      world.run(Duration.ofMinutes(3));
      assertThat(a.sql(retired)).containsExactly("1_0_0_0\t[]\t1\t1");
      assertThat(a.sql("SELECT state, objects" + PARTS + "WHERE state != 'retired'"))
          .containsExactly("detached\t3", "metadata\t2", "unlisted\t1");
      requireAllCounted();

      world.everywhere("DROP TABLE t");
      a.sql(CREATE);
      world.run(Duration.ofMinutes(1));
      assertThat(a.sql("SELECT reason" + PARTS + "WHERE state = 'dropped'"))
          .singleElement()
          .asString()
          .contains("kept by lease-");
      requireAllCounted();
    }
    a.sql("DROP TABLE t");
    world.run(Duration.ofMinutes(2));
    assertThat(shared.bucket.keys()).isEmpty();
  }

  /** Regression: all tables were asked, so a hidden one failed the query, which then named it. */
  @ParameterizedTest
  @ValueSource(strings = {"coppice_shared_parts", "coppice_producers"})
  void aUsersQueryOfASystemTableDoesNotAskHiddenTables(String table) {
    a.sql("CREATE USER tenant");
    a.sql("GRANT SELECT ON system.%s TO tenant".formatted(table));
    a.ensemble().setReachable(false);
    world.run(Duration.ofMinutes(1));

    boolean hasRows =
        a.call(
            Duration.ofMinutes(5),
            engine -> {
              try (QueryResult result =
                  Session.of(engine, "tenant", "").execute("SELECT * FROM system." + table)) {
                return result.next();
              }
            });

    assertThat(hasRows).isFalse();
    a.ensemble().setReachable(true);
  }
}
