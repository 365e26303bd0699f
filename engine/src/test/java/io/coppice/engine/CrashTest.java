package io.coppice.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The power is cut at every operation of a story of statements. After it the directory opens, what
 * was acknowledged is there, and the statement that was cut is there whole or not at all.
 */
@Tag("sweep")
class CrashTest {
  private static final CrashStory.Cuts CUTS =
      new CrashStory.Cuts(Sweep.size(47, 1), Sweep.size(0, 2));

  /** Each cut is logged by what it cut; a thousand of them say nothing to a reader. */
  private static final Logger LOG = Logger.getLogger("io.coppice.engine");

  @BeforeAll
  static void beQuiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(null);
  }

  private static TableName named(String table) {
    return TableName.of("default", table);
  }

  private static String create(String table) {
    return "CREATE TABLE " + table + " (a Int64, b Int64 DEFAULT a) ENGINE = MergeTree ORDER BY a";
  }

  @Test
  void databasesAndTables() throws IOException {
    new CrashStory("databases and tables")
        .create(create("t"))
        .insert("t", 1)
        .create(create("u"))
        .insert("u", 2)
        .insert("t", 3)
        .then(engine -> engine.exchangeTables(named("t"), named("u")))
        .then(engine -> engine.renameTable(named("u"), named("w")))
        .database("CREATE DATABASE d")
        .then(engine -> engine.renameTable(named("w"), TableName.of("d", "w")))
        .then(engine -> engine.renameDatabase("d", "e"))
        .then(CrashTest::detachAndAttach)
        .insert("e.w", 4)
        .create("CREATE OR REPLACE TABLE t (a Int64, c Int64) ENGINE = MergeTree ORDER BY a")
        .insert("t", 9)
        .then(engine -> engine.truncateTable(named("t"), false))
        .insert("t", 10)
        .then(engine -> engine.dropTable(named("t"), false))
        .then(engine -> engine.dropDatabase("e", false))
        .cut(CUTS);
  }

  /** Between the two the next start brings the database back, as it does in ClickHouse. */
  private static void detachAndAttach(Engine engine) {
    engine.detachDatabase("e", false);
    engine.createDatabase((CreateDatabase) Parser.statement("ATTACH DATABASE e"));
  }

  @Test
  void tablesDetachedAndAttached() throws IOException {
    String attach = "ATTACH DATABASE e UUID '00000000-0000-0000-0000-00000000000e' ENGINE = Atomic";
    new CrashStory("detached and attached")
        .database(attach)
        .create(create("e.t"))
        .insert("e.t", 1)
        .then(engine -> engine.detachTable(TableName.of("e", "t"), false, true))
        .then(CrashTest::detachAndAttach)
        .then(engine -> engine.attachTable(TableName.of("e", "t"), false))
        .insert("e.t", 2)
        .create(
            create("e.u")
                .replace(
                    "CREATE TABLE e.u",
                    "ATTACH TABLE e.u UUID '" + "0".repeat(8) + "-0000-0000-0000-00000000000a'"))
        .insert("e.u", 3)
        .then(engine -> engine.dropDatabase("e", false))
        .cut(CUTS);
  }

  @Test
  @Tag("extended")
  void alter() throws IOException {
    for (String settings : new String[] {"", " SETTINGS min_bytes_for_wide_part = 0"}) {
      new CrashStory("alter" + settings)
          .create(create("t") + settings)
          .insert("t", 1, 2)
          .insert("t", 3)
          .alter("ALTER TABLE t ADD COLUMN c Int64 DEFAULT b + 1, COMMENT COLUMN a 'x'")
          .alter("ALTER TABLE t DROP COLUMN c")
          .alter("ALTER TABLE t RENAME COLUMN b TO c")
          .insert("t", 4)
          .alter("ALTER TABLE t ADD COLUMN b Int64 DEFAULT 7")
          .alter("ALTER TABLE t MODIFY COLUMN c Int32, CLEAR COLUMN b")
          .alter("ALTER TABLE t DROP COLUMN c, ADD COLUMN c Int64 DEFAULT 8")
          .cut(CUTS);
    }
  }

  @Test
  void partsDetachedAcrossAlters() throws IOException {
    new CrashStory("detached across alters")
        .create(create("t") + " SETTINGS min_bytes_for_wide_part = 0")
        .insert("t", 1, 2)
        .alter("ALTER TABLE t DETACH PARTITION ALL")
        .alter("ALTER TABLE t RENAME COLUMN b TO c")
        .alter("ALTER TABLE t MODIFY COLUMN c Int32, ADD COLUMN b Int64 DEFAULT 7")
        .alter("ALTER TABLE t ATTACH PARTITION ALL")
        .cut(CUTS);
  }

  @Test
  @Tag("extended")
  void lightweightUpdates() throws IOException {
    new CrashStory("lightweight updates")
        .create(
            create("t")
                + " SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1")
        .insert("t", 1, 2)
        .insert("t", 3)
        .update("UPDATE t SET b = b + 100 WHERE a > 1")
        .update("UPDATE t SET b = b + 1 WHERE b > 100")
        .then(engine -> engine.table("t").optimize(OptimizeOptions.FINAL))
        .update("UPDATE t SET b = 7 WHERE a = 1")
        .cut(CUTS);
  }

  @Test
  @Tag("extended")
  void mutations() throws IOException {
    for (String settings : new String[] {"", " SETTINGS min_bytes_for_wide_part = 0"}) {
      new CrashStory("mutations" + settings)
          .create(create("t") + settings)
          .insert("t", 1, 2)
          .insert("t", 3)
          .alter("ALTER TABLE t UPDATE b = b + 100 WHERE a > 1")
          .alter("ALTER TABLE t UPDATE _row_exists = 0 WHERE a = 2")
          .alter("ALTER TABLE t DELETE WHERE a = 3")
          .cut(CUTS);
    }
  }

  private static CrashStory withProjections() {
    return new CrashStory("projections")
        .create(
            "CREATE TABLE t (a Int64, b Int64 DEFAULT -a, PROJECTION sums (SELECT a % 2, sum(b) GROUP BY a % 2)) ENGINE = MergeTree ORDER BY a")
        .insert("t", 1, 2)
        .insert("t", 3)
        .alter("ALTER TABLE t ADD PROJECTION sorted (SELECT * ORDER BY b)")
        .alter("ALTER TABLE t MATERIALIZE PROJECTION sorted")
        .optimize("t", OptimizeOptions.FINAL)
        .alter("ALTER TABLE t MODIFY COLUMN b Int32")
        .alter("ALTER TABLE t DELETE WHERE a = 2")
        .alter("ALTER TABLE t DROP PROJECTION sums");
  }

  @Test
  @Tag("extended")
  void projections() throws IOException {
    withProjections().cut(new CrashStory.Cuts(Sweep.size(97, 1), 0));
  }

  @Test
  void projectionsThatAreNotSyncedAreNoticed() {
    CrashStory story =
        withProjections()
            .flawed(disk -> new FaultyDisk(disk).skipSyncs(path -> path.contains(".proj/")));
    assertThatThrownBy(() -> story.cut(new CrashStory.Cuts(47, 0)))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("cut at operation")
        .hasMessageContaining(".proj");
  }

  private static String parted(String table) {
    return "CREATE TABLE "
        + table
        + " (a Int64, p Int64) ENGINE = MergeTree PARTITION BY p ORDER BY a";
  }

  @Test
  @Tag("extended")
  void partitions() throws IOException {
    new CrashStory("partitions")
        .create(parted("t"))
        .create(parted("u"))
        .insertParted("t", 1, 10, 11)
        .insertParted("t", 1, 12)
        .insertParted("t", 2, 20)
        .insertParted("u", 1, 13)
        .alter("ALTER TABLE t DETACH PARTITION 1")
        .alter("ALTER TABLE t ATTACH PARTITION 1")
        .alter("ALTER TABLE t MOVE PARTITION 1 TO TABLE u")
        .alter("ALTER TABLE t REPLACE PARTITION 1 FROM u")
        .alter("ALTER TABLE u ATTACH PARTITION 2 FROM t")
        .alter("ALTER TABLE u REPLACE PARTITION 2 FROM t")
        .alter("ALTER TABLE t FREEZE WITH NAME 'b'")
        .alter("ALTER TABLE u FREEZE PARTITION 1")
        .alter("ALTER TABLE u DROP PARTITION 1")
        .alter("ALTER TABLE t DETACH PARTITION ALL")
        .alter("ALTER TABLE t ATTACH PARTITION ALL")
        .alter("ALTER TABLE t UNFREEZE PARTITION 1 WITH NAME 'b'")
        .alter("ALTER TABLE t UNFREEZE WITH NAME 'b'")
        .then(engine -> engine.truncateTable(named("t"), false))
        .cut(CUTS);
  }

  @Test
  @Tag("extended")
  void duplicates() throws IOException {
    new CrashStory("duplicates")
        .create(create("t") + " SETTINGS non_replicated_deduplication_window = 2")
        .insert("t", 1)
        .insert("t", 1)
        .insert("t", 2)
        .insert("t", 2)
        .insert("t", 3)
        .insert("t", 1)
        .then(engine -> engine.truncateTable(named("t"), false))
        .insert("t", 1)
        .insert("t", 1)
        .repeatingTheStepThatWasCut()
        .cut(CUTS);
  }

  @Test
  @Tag("extended")
  void merges() throws IOException {
    for (String settings : new String[] {"", " SETTINGS min_bytes_for_wide_part = 0"}) {
      CrashStory story = new CrashStory("merges" + settings).create(parted("t") + settings);
      for (int i = 0; i < 6; i++) {
        story.insertParted("t", 1, i);
      }
      story
          .insertParted("t", 2, 20, 21)
          .then(Engine::runBackgroundWork)
          .insertParted("t", 2, 22)
          .then(engine -> engine.table("t").optimize(OptimizeOptions.FINAL))
          .insertParted("t", 1, 11)
          .alter("ALTER TABLE t ADD COLUMN c Int64 DEFAULT a")
          .then(engine -> engine.table("t").optimize(OptimizeOptions.FINAL))
          .cut(CUTS);
    }
  }

  /** A row lives for as many days as its column a says. */
  @Test
  @Tag("extended")
  void ttl() throws IOException {
    String end = "toDateTime(" + CrashStory.START_SECONDS + " + a * 86400)";
    String wide = " SETTINGS min_bytes_for_wide_part = 0";
    new CrashStory("TTL of rows and parts")
        .create(create("t") + " TTL " + end)
        .insert("t", 1, 3, 9)
        .later(Duration.ofDays(2))
        .then(engine -> expect(engine, "a", 3L, 9L))
        .alter("ALTER TABLE t MODIFY TTL " + end + " - INTERVAL 2 DAY")
        .then(engine -> expect(engine, "a", 9L))
        .later(Duration.ofDays(8))
        .then(engine -> expect(engine, "a"))
        .insert("t", 20)
        .cut(CUTS);
    new CrashStory("TTL of a column")
        .create(create("t").replace("DEFAULT a", "TTL " + end) + wide)
        .insert("t", 1, 3)
        .alter("ALTER TABLE t UPDATE b = 7 WHERE 1")
        .later(Duration.ofDays(2))
        .then(engine -> expect(engine, "b", 0L, 7L))
        .cut(CUTS);
    new CrashStory("TTL with GROUP BY")
        .create(create("t") + " TTL " + end + " GROUP BY a SET b = sum(b)" + wide)
        .insert("t", 1, 1, 3, 3)
        .later(Duration.ofDays(2))
        .then(engine -> expect(engine, "b", 2L, 3L, 3L))
        .cut(CUTS);
  }

  /** Where rows are summed, a source that came back beside its result would show. */
  @Test
  void optimize() throws IOException {
    new CrashStory("OPTIMIZE that sums")
        .create(create("t").replace("MergeTree", "SummingMergeTree"))
        .insert("t", 1, 2)
        .insert("t", 2, 3)
        .optimize("t", OptimizeOptions.ONE)
        .insert("t", 3)
        .optimize("t", OptimizeOptions.FINAL)
        .then(engine -> expect(engine, "b", 1L, 4L, 6L))
        .cut(CUTS);
    new CrashStory("OPTIMIZE column by column, and DEDUPLICATE")
        .create(
            create("t")
                + " SETTINGS min_bytes_for_wide_part = 0,"
                + " vertical_merge_algorithm_min_rows_to_activate = 1,"
                + " vertical_merge_algorithm_min_columns_to_activate = 1")
        .insert("t", 1, 2)
        .insert("t", 2, 3)
        .optimize("t", OptimizeOptions.FINAL)
        .optimize("t", new OptimizeOptions(Optional.of("all"), true, false, List.of("a"), false))
        .then(engine -> expect(engine, "b", 1L, 2L, 3L))
        .cut(CUTS);
  }

  /** Makes sure that a story tells what it is meant to. */
  private static void expect(Engine engine, String column, Long... values) throws IOException {
    assertThat(EngineTest.read(engine.table("t"), engine.allocator(), column))
        .containsExactlyInAnyOrder(values);
  }

  @Test
  @Tag("extended")
  void restore() throws IOException {
    String create = create("t") + " PARTITION BY a % 2";
    SimDisk backup = new SimDisk(0);
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(0)))) {
      EngineTest.insert(engine.createTable(create), engine.allocator(), 1, 2, 3);
      engine.backupTable(named("t"), named("t"), backup);
    }
    new CrashStory("restore")
        .create(create)
        .then(engine -> engine.restoreTable(backup, named("t"), named("t"), false))
        .insert("t", 4)
        .then(engine -> engine.restoreTable(backup, named("t"), named("t"), true))
        .then(engine -> assertThat(engine.table("t").rowCount()).isEqualTo(7))
        .cut(CUTS);
  }
}
