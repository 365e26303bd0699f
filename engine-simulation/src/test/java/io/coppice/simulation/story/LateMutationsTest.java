package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.TableInsert;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica misses mutations and later ALTERs, and has nobody to fetch the results from. */
@Tag("extended")
class LateMutationsTest extends TwoReplicas {
  private static final String SCHEMAS = "/t/temp/coppice_v1_former_schemas";
  private static final String ROWS = "SELECT * FROM t ORDER BY x";
  private static final String ZONE =
      "UPDATE w = toHour(d) WHERE 1; MODIFY COLUMN d DateTime('Asia/Tokyo')";
  private static final String HASH = "UPDATE w = sipHash64(v) WHERE 1; MODIFY COLUMN v Int64";

  /** Returns the rows of the replica that ran the commands. */
  private List<String> miss(String commands) {
    create();
    a.sql("ALTER TABLE t ADD COLUMN w UInt64, ADD COLUMN d DateTime('UTC')");
    a.sql("SYSTEM STOP MERGES t");
    b.sql("SYSTEM STOP MERGES t");
    a.sql("INSERT INTO t VALUES (0, 1, 10, 7, 3600)");
    a.sql("INSERT INTO t VALUES (0, 2, 20, 8, 7200)");
    world.settle();
    b.stop();
    a.sql("SYSTEM START MERGES t");
    for (String command : commands.split("; ", -1)) {
      a.sql(command.equals("merge") ? "OPTIMIZE TABLE t FINAL" : "ALTER TABLE t " + command);
    }
    seconds(900); // a forgets the parts in between
    List<String> rows = a.sql(ROWS);
    a.stop();
    return rows;
  }

  static List<String> missed() {
    return List.of(
        HASH,
        ZONE,
        "merge; " + HASH,
        ZONE + "; merge; UPDATE v = toHour(d) WHERE 1; DROP COLUMN d",
        "MODIFY COLUMN v Date; MODIFY COLUMN v String",
        "MODIFY COLUMN d Date SETTINGS coppice_allow_value_loss = 1; MODIFY COLUMN d DateTime('UTC')",
        "ADD COLUMN e Int32 DEFAULT x; DELETE WHERE e = 1; MODIFY COLUMN e DEFAULT 1",
        "ADD COLUMN e Int32 ALIAS x; UPDATE w = e WHERE 1; MODIFY COLUMN e ALIAS v",
        "UPDATE w = v WHERE 1; RENAME COLUMN v TO u, RENAME COLUMN w TO v; UPDATE u = v + 1 WHERE 1",
        "CLEAR COLUMN v; DROP COLUMN v; RENAME COLUMN w TO v",
        "MODIFY TTL d DELETE WHERE x = 1; REMOVE TTL");
  }

  /** Regression: the file was written after the last mutation had ended, so it stayed. */
  @Test
  void aMutationMayEndWhileItsDefinitionIsDownloaded() {
    SimReplica c = addWatched("c");
    create();
    insert(a, 1);
    world.settle();
    c.sql("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t UPDATE v = 5 WHERE 1");
    seconds(5);
    List<String> unfinished = new ArrayList<>();
    afterNextRead(
        "/temp/coppice_v1_former_schemas/0-0000000000",
        () -> {
          c.sql("SYSTEM START MERGES t");
          seconds(5);
          unfinished.addAll(c.sql("SELECT count() FROM system.mutations WHERE NOT is_done"));
        });
    a.sql("ALTER TABLE t ADD COLUMN w UInt64 SETTINGS alter_sync = 0");
    seconds(20);
    assertThat(unfinished).containsExactly("0");
    endsWith(1);
  }

  /** Regression: both kinds of restore cleared the column first. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE WHERE v = 0; CLEAR COLUMN v",
        "UPDATE w = v WHERE 1; CLEAR COLUMN v; UPDATE v = w + v WHERE 1; CLEAR COLUMN w"
      })
  void aRestoreClearsAColumnInItsTurn(String commands, @TempDir Path directory) {
    List<String> expected = miss(commands);
    world.keeper().setAvailable(false);
    b.start();
    b.sql("SYSTEM STOP MERGES t");
    world.keeper().setAvailable(true);
    seconds(60);
    String place = "File('%s')".formatted(directory.toString().replace('\\', '/'));
    b.sql("BACKUP TABLE t TO " + place);
    b.crash();
    world.loseZnodes();
    b.start();
    b.sql("SYSTEM RESTORE REPLICA t");
    assertThat(b.sql(ROWS)).isEqualTo(expected);
    b.sql("TRUNCATE TABLE t");
    b.sql("RESTORE TABLE t FROM " + place);
    assertThat(b.sql(ROWS)).isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("missed")
  void aRestoreAndABackupKeepToThatDefinitionToo(String commands, @TempDir Path directory) {
    List<String> expected = miss(commands);
    world.keeper().setAvailable(false);
    b.start();
    b.sql("SYSTEM STOP MERGES t");
    world.keeper().setAvailable(true);
    seconds(60);
    String place = place(directory);
    refused(ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP, () -> b.sql("BACKUP TABLE t TO " + place));
    b.crash();
    world.loseZnodes();
    b.start();
    b.sql("SYSTEM RESTORE REPLICA t");
    assertThat(b.sql(ROWS)).isEqualTo(expected);
  }

  private void fillAndStopMerges(String first) {
    create();
    a.sql("ALTER TABLE t ADD COLUMN w UInt64, ADD COLUMN d DateTime('UTC')");
    alter(first);
    a.sql("INSERT INTO t VALUES (0, 1, 10, 7, now()), (0, 2, 20, 8, now())");
    world.settle();
    b.sql("SYSTEM STOP MERGES t");
  }

  private void alter(String commands) {
    for (String command : commands.split("; ", -1)) {
      a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 1");
    }
    seconds(200);
  }

  /** Regression: a TTL that was removed in time ran at the time of the last mutation. */
  @Test
  void aRestoreRunsEachMutationAtItsOwnTime() {
    fillAndStopMerges("MODIFY TTL d + INTERVAL 1 DAY");
    alter("MODIFY TTL d + INTERVAL 100 SECOND; REMOVE TTL");
    alter("UPDATE w = 1 WHERE 1");
    a.stop();
    world.loseZnodes();
    seconds(60);
    b.sql("SYSTEM RESTORE REPLICA t");
    assertThat(b.sql("SELECT w FROM t")).containsExactly("1", "1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE v = 1 WHERE 1; MODIFY COLUMN w MATERIALIZED v * 2",
        "UPDATE d = 1 WHERE 1; MODIFY COLUMN w REMOVE TTL",
        "UPDATE v = 1 WHERE 1; ADD COLUMN e Int32 DEFAULT v; DELETE WHERE x = 1",
        "UPDATE v = 1 WHERE 1, DELETE WHERE x = 1; ADD COLUMN e Int32 DEFAULT v",
        "DROP COLUMN v; ADD COLUMN v Int32 DEFAULT x; DELETE WHERE x = 1; MODIFY COLUMN v DEFAULT 5",
        "MODIFY COLUMN v Date; RENAME COLUMN v TO y; ADD COLUMN v Date; MODIFY COLUMN y String",
        "ADD COLUMN e Int32 DEFAULT x; APPLY DELETED MASK; MODIFY COLUMN e DEFAULT 5",
        "ADD COLUMN e Int32 DEFAULT x; DELETE WHERE v = 10; MODIFY COLUMN e DEFAULT 5"
      })
  void aBackupTakesNoMutationThatWouldWriteOtherValues(String commands, @TempDir Path directory) {
    fillAndStopMerges("MODIFY COLUMN w UInt64 TTL d + INTERVAL 1 DAY");
    alter(commands);
    refused(
        ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
        () -> b.sql("BACKUP TABLE t TO " + place(directory)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP COLUMN v; DROP COLUMN w",
        "RENAME COLUMN v TO y; RENAME COLUMN w TO z",
        "MODIFY COLUMN v Int64; MODIFY COLUMN w String",
        "CLEAR COLUMN v; DROP COLUMN w",
        "DELETE WHERE v = 10; MODIFY COLUMN v CODEC(ZSTD); REMOVE TTL",
        "UPDATE d = 1 WHERE x = 1; ADD COLUMN m Date MATERIALIZED d"
      })
  void anUnrelatedAlterHoldsUpNoBackup(String commands, @TempDir Path directory) {
    fillAndStopMerges("MODIFY TTL d + INTERVAL 1 DAY");
    alter(commands);
    List<String> expected = a.sql(ROWS);
    b.sql("BACKUP TABLE t TO " + place(directory));
    b.sql("SYSTEM START MERGES t");
    b.sql("TRUNCATE TABLE t");
    b.sql("RESTORE TABLE t FROM " + place(directory));
    world.settle();
    assertThat(b.sql(ROWS)).isEqualTo(expected);
  }

  /** Regression: the TTL saw the rows between two CLEARs of one statement, and took them all. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CLEAR COLUMN v, CLEAR COLUMN w",
        "CLEAR COLUMN v, DELETE WHERE x = 9, CLEAR COLUMN w",
        "DELETE WHERE w = 0; CLEAR COLUMN v, CLEAR COLUMN w"
      })
  void aRestoreClearsColumnsTogether(String commands, @TempDir Path directory) {
    fillAndStopMerges("ADD COLUMN m Int64 MATERIALIZED v - w; MODIFY TTL d DELETE WHERE m < 0");
    alter(commands);
    List<String> expected = a.sql(ROWS);
    b.sql("BACKUP TABLE t TO " + place(directory));
    b.sql("TRUNCATE TABLE t");
    b.sql("RESTORE TABLE t FROM " + place(directory));
    assertThat(b.sql(ROWS)).hasSize(2).isEqualTo(expected);
  }

  /** Regression: the restore cleared another column, or none. */
  @ParameterizedTest
  @CsvSource({"RENAME COLUMN v TO y, 1 0 7", "DROP COLUMN v; RENAME COLUMN w TO v, 1 7"})
  void aPlainTablesBackupHasAnOvertakenClear(String later, String row, @TempDir Path directory) {
    a.sql("CREATE TABLE u (x Int32, v Int32, w Int32) ENGINE = MergeTree ORDER BY x");
    a.sql("INSERT INTO u VALUES (1, 10, 7)");
    a.sql("SYSTEM STOP MERGES u");
    for (String command : ("CLEAR COLUMN v; " + later).split("; ", -1)) {
      a.sql("ALTER TABLE u " + command + " SETTINGS alter_sync = 0, mutations_sync = 0");
    }
    a.sql("BACKUP TABLE u TO " + place(directory));
    a.sql("RESTORE TABLE u AS r FROM " + place(directory));
    assertThat(a.sql("SELECT * FROM r")).containsExactly(row.replace(' ', '\t'));
  }

  private static String place(Path directory) {
    return "File('%s')".formatted(directory.toString().replace('\\', '/'));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ZONE,
        "DELETE WHERE v = 10; DROP COLUMN v; ADD COLUMN v Int32",
        "DELETE WHERE v = 0; CLEAR COLUMN v"
      })
  void aBackupWaitsForSuchAMutation(String commands, @TempDir Path directory) {
    List<String> expected = miss(commands);
    world.keeper().setAvailable(false);
    b.start();
    b.sql("SYSTEM STOP REPLICATION QUEUES t");
    world.keeper().setAvailable(true);
    seconds(60);
    String place = place(directory);
    SimWorld.Task<?> backup = world.begin(() -> b.sql("BACKUP TABLE t TO " + place));
    seconds(2);
    b.ensemble().expireSession();
    seconds(2);
    b.sql("SYSTEM START REPLICATION QUEUES t");
    backup.join();
    b.sql("TRUNCATE TABLE t");
    b.sql("RESTORE TABLE t FROM " + place);
    assertThat(b.sql(ROWS)).isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("missed")
  void aMutationRunsUnderTheDefinitionOfItsTime(String commands) {
    List<String> expected = miss(commands);
    b.start();
    seconds(60);
    assertThat(b.sql(ROWS)).isEqualTo(expected);
    assertThat(b.sql("SELECT command FROM system.mutations WHERE NOT is_done")).isEmpty();
    a.start();
    world.check();
    a.sql("ALTER TABLE t ADD COLUMN z UInt8");
    assertThat(world.keeper().children(SCHEMAS)).isEmpty();
  }

  /** Regression: by the newest default, the conversion seemed to have overtaken the UPDATE. */
  @Test
  void aLaterDefaultHoldsUpNoMutation() {
    create();
    a.sql("ALTER TABLE t ADD COLUMN w UInt64");
    a.sql("INSERT INTO t VALUES (0, 1, 10, 7)");
    world.settle();
    b.stop();
    a.sql("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t UPDATE w = 1 WHERE 1 SETTINGS mutations_sync = 0");
    a.sql("ALTER TABLE t MODIFY COLUMN v Int64 SETTINGS alter_sync = 0");
    a.sql("SYSTEM START MERGES t");
    a.sql("ALTER TABLE t MODIFY COLUMN w DEFAULT v");
    a.stop();
    b.start();
    seconds(60);
    assertThat(b.sql("SELECT w FROM t")).containsExactly("1");
  }

  /** Regression: the restore ran the DELETE on the new column, and lost a row. */
  @ParameterizedTest
  @ValueSource(strings = {"DROP COLUMN v; ADD COLUMN v Int32 DEFAULT 10", "MODIFY COLUMN v Date"})
  void aBackupTakesNoOvertakenMutation(String later, @TempDir Path directory) {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 10), (0, 2, 20)");
    world.settle();
    b.sql("SYSTEM STOP MERGES t");
    for (String command : ("DELETE WHERE toString(v) = '10'; " + later).split("; ", -1)) {
      a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 1");
    }
    seconds(10);
    String place = place(directory);
    refused(ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP, () -> b.sql("BACKUP TABLE t TO " + place));
    b.sql("SYSTEM START MERGES t");
    world.settle();
    b.sql("BACKUP TABLE t TO " + place);
    b.sql("TRUNCATE TABLE t");
    b.sql("RESTORE TABLE t FROM " + place);
    endsWith(2);
  }

  @Test
  void aDefinitionThatIsNotKeptIsCaught() {
    List<String> expected = miss(ZONE);
    wipe(SCHEMAS);
    wipe("/t/replicas/a");
    b.start();
    world.settle();
    assertThat(b.sql(ROWS)).isNotEqualTo(expected);
  }

  private static final String WITH_ALIAS =
      table("t").replace("v Int32", "v Int32, y Int32 ALIAS v, m Int32 MATERIALIZED y");
  private static final String NEW_ALIAS = "ALTER TABLE t MODIFY COLUMN y Int32 ALIAS -v";

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInsertFollowsEachAliasThatOvertakesIt(boolean inTransaction) {
    world.everywhere(WITH_ALIAS);
    Predicate<List<Op>> numbering =
        SimEnsemble.touching("/block_numbers/")
            .and(ops -> ops.stream().noneMatch(op -> op.kind() == Op.Kind.DELETE));
    b.ensemble()
        .beforeNext(
            numbering,
            () -> {
              a.sql("ALTER TABLE t MODIFY COLUMN y Int32 ALIAS 2 * v");
              b.ensemble()
                  .afterNext(
                      COMMIT, () -> b.ensemble().beforeNext(numbering, () -> a.sql(NEW_ALIAS)));
            });

    try (SimClient client = b.connect()) {
      String insert = "INSERT INTO t VALUES (0, 1, 1), (1, 2, 2)";
      (inTransaction ? List.of("BEGIN", insert, "COMMIT") : List.of(insert)).forEach(client::sql);
    }

    endsWith(1, 2);
    assertThat(a.sql("SELECT m FROM t ORDER BY x")).containsExactly("-1", "-2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOpenInsertFollowsANewAliasAndARename(boolean replicated) {
    a.sql(
        replicated ? WITH_ALIAS : WITH_ALIAS.replaceAll("ReplicatedMergeTree.*?\\)", "MergeTree"));

    a.call(
        Duration.ofMinutes(5),
        engine -> {
          try (TableInsert insert = engine.table("t").insert();
              QueryResult row =
                  new Session(engine).execute("SELECT toUInt8(0) p, toInt32(7) x, toInt32(7) v")) {
            assertThat(row.next()).isTrue();
            insert.add(row.batch());
            engine.alterTable(NEW_ALIAS);
            engine.alterTable("ALTER TABLE t RENAME COLUMN v TO w");
            return insert.finish();
          }
        });

    assertThat(a.sql("SELECT w, m FROM t")).containsExactly("7\t-7");
  }

  /** As after an ALTER by ClickHouse or an earlier release. */
  @Test
  void withoutTheDefinitionAnOvertakenMutationIsFetched() {
    List<String> expected = miss(HASH);
    wipe(SCHEMAS);
    b.start();
    seconds(60);
    assertThat(b.sql("SELECT w FROM t ORDER BY x")).containsExactly("7", "8");
    a.start();
    world.check();
    assertThat(b.sql(ROWS)).isEqualTo(expected);
  }
}
