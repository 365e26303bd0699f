package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimReplica;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What statements do to all replicas, also when another comes between. */
class StatementStoriesTest extends TwoReplicas {
  private void meanwhileOnB(String statement) {
    a.ensemble().beforeNext(COMMIT, () -> world.begin(() -> b.sql(statement)).join());
  }

  /** ClickHouse 18.16 creates a table in one transaction, and its replica in the next. */
  @Test
  void aTableThatWaitsForItsFirstReplicaIsJoinedAndNotMadeAnew() {
    a.sql(table("u"));
    for (String path : world.keeper().paths().stream().sorted().toList()) {
      if (path.startsWith("/u") && !path.matches("/u/(replicas|leader_election|log)/.*")) {
        String text =
            path.equals("/u/replicas") ? "" : world.keeper().get(path).orElseThrow().text();
        world.keeper().apply(Op.create("/t" + path.substring(2), text));
      }
    }
    world.keeper().apply(Op.create("/t/temp/witness", ""));
    create();
    assertThat(world.keeper().get("/t/temp/witness")).isPresent();
    world.everywhere("DROP TABLE IF EXISTS u SYNC");
    insert(a, 1);
    endsWith(1);
  }

  @Test
  void aReplicaThatIsDefinedOtherwiseOrIsThereIsRefused() {
    a.sql(table("t"));
    refused(ErrorCode.METADATA_MISMATCH, () -> b.sql(table("t").replace("BY x", "BY v")));
    refused(ErrorCode.INCOMPATIBLE_COLUMNS, () -> b.sql(table("t").replace("v Int32", "v Int64")));
    refused(ErrorCode.REPLICA_ALREADY_EXISTS, () -> b.sql(table("t").replace("{replica}", "a")));
    refused(ErrorCode.BAD_ARGUMENTS, () -> b.sql(table("t").replace("/t", "/t/../u")));
    refused(
        ErrorCode.TABLE_WAS_NOT_DROPPED, () -> b.sql("SYSTEM DROP REPLICA 'a' FROM ZKPATH '/t'"));
    assertThat(b.engine().tables()).isEmpty();
    assertThat(world.keeper().children("/t/replicas")).containsExactly("a");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      value = {
        "Replacing|v|1|-1",
        "Summing|v|1|-2",
        "Collapsing|v|1|-1",
        "VersionedCollapsing|v, p|2|-2",
        "Aggregating|''|1|-1",
        "Coalescing|''|1|-1"
      })
  void eachKindFoldsOnAllReplicas(String kind, String arguments, int rows, int sum) {
    world.everywhere(
        "CREATE TABLE t (p UInt8, x Int32, v %s) ENGINE = Replicated%sMergeTree('/t', '{replica}'%s) ORDER BY (x, p)"
            .formatted(
                kind.equals("Aggregating") ? "SimpleAggregateFunction(max, Int8)" : "Int8",
                kind,
                arguments.isEmpty() ? "" : ", " + arguments));
    world.everywhere("INSERT INTO t SETTINGS insert_deduplicate = 0 VALUES (0, 1, -1)");
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
    assertThat(b.sql("SELECT count(), sum(v) FROM t")).containsExactly(rows + "\t" + sum);
    world.check();
  }

  @Test
  void anInsertThatADropOvertakesComesAfterIt() {
    create();
    insert(a, 1);
    meanwhileOnB("ALTER TABLE t DROP PARTITION 0");
    assertThat(insert(a, 2).parts()).map(PartName::text).containsExactly("0_3_3_0");
    endsWith(2);
  }

  @Test
  void noMergeSpansAndNoMutationMissesABlockThatIsBeingCommitted() {
    create();
    insert(b, 1);
    a.ensemble()
        .beforeNext(
            COMMIT,
            () ->
                world
                    .begin(
                        () -> {
                          insert(b, 3);
                          assertThat(
                                  refused(
                                      ErrorCode.CANNOT_ASSIGN_OPTIMIZE,
                                      () ->
                                          b.sql(
                                              "OPTIMIZE TABLE t FINAL SETTINGS optimize_throw_if_noop = 1")))
                              .contains("block 1");
                          return refused(
                              ErrorCode.UNFINISHED,
                              () ->
                                  b.sql(
                                      "ALTER TABLE t DELETE WHERE x > 1 SETTINGS mutations_sync = 1"));
                        })
                    .join());
    insert(a, 2);
    endsWith(1);
  }

  @Test
  void rowsThatAreWrittenAsTheTableWasReadAsItIsAlsoOnANewReplica() {
    create();
    a.ensemble()
        .beforeNext(
            SimEnsemble.touching("/block-"),
            () ->
                world
                    .begin(
                        () -> {
                          b.sql("ALTER TABLE t RENAME COLUMN v TO w");
                          return b.sql(
                              "ALTER TABLE t MODIFY COLUMN w String, ADD COLUMN v Int8 DEFAULT 9");
                        })
                    .join());
    insert(a, 1);
    world.add("c").sql(table("t").replace("v Int32", "w String, v Int8 DEFAULT 9"));
    b.sql("INSERT INTO t VALUES (0, 2, 'two', 2)");
    for (int round = 0; round < 2; round++) {
      world.check();
      world
          .running()
          .forEach(
              machine ->
                  assertThat(machine.sql("SELECT w, v FROM t ORDER BY x"))
                      .containsExactly("1\t9", "two\t2"));
      a.sql("OPTIMIZE TABLE t FINAL");
    }
  }

  @Test
  void twoAltersAtOnceAreBothCarriedOut() {
    create();
    insert(a, 1);
    meanwhileOnB("ALTER TABLE t ADD COLUMN y Int8 DEFAULT 4");
    a.sql("ALTER TABLE t DROP COLUMN v SETTINGS alter_sync = 2");
    assertThat(b.sql("SELECT * FROM t")).containsExactly("0\t1\t4");
    world.check();
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"index_granularity_bytes = 0", "replicated_format_version = 8"})
  void columnsAreConvertedClearedAndDroppedInBothWays(String form) {
    create(form);
    a.sql("INSERT INTO t VALUES (0, 1, 1), (1, 2, 2)");
    a.sql("ALTER TABLE t MODIFY COLUMN v String SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t CLEAR COLUMN v IN PARTITION 0 SETTINGS alter_sync = 2");
    assertThat(a.sql("SELECT v FROM t ORDER BY x")).containsExactly("", "2");
    b.sql("ALTER TABLE t DROP COLUMN v SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t ADD COLUMN v String DEFAULT 'new' SETTINGS alter_sync = 2");
    assertThat(a.sql("SELECT v FROM t")).containsExactly("new", "new");
    assertThat(a.parts("t").contains("0_0_0_0"))
        .as("18.16 keeps the names")
        .isEqualTo(form.endsWith("0"));
    world.check();
  }

  @Test
  void whatAnOldServerLacksMayStayAndGoButNotComeUntilAllReplicasAreRaised() {
    world.everywhere(
        "CREATE TABLE t (x Int32, b Bool, s String DEFAULT repeat('a', 2) CODEC(ZSTD), CONSTRAINT c CHECK x > 0) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY x SETTINGS index_granularity_bytes = 0");
    a.sql("ALTER TABLE t ADD COLUMN n UInt8");
    a.sql("ALTER TABLE t MODIFY COLUMN s REMOVE CODEC");
    a.sql("ALTER TABLE t DROP COLUMN b, DROP CONSTRAINT c");
    String add = "ALTER TABLE t ADD COLUMN b Bool";
    for (SimReplica next : List.of(a, b)) {
      refused(ErrorCode.SUPPORT_IS_DISABLED, () -> a.sql(add));
      next.sql("ALTER TABLE t MODIFY SETTING replicated_format_version = 8");
      world.settle();
    }
    a.sql(add);
    world.check();
  }

  @Test
  @Tag("extended")
  void aPartThatIsRewrittenUnderItsNameSurvivesAPowerCutAtEveryOperation() {
    b.stop();
    create("index_granularity_bytes = 0");
    insert(a, 1);
    long before = a.disk().operations();
    a.sql("ALTER TABLE t MODIFY COLUMN v Int64");
    long operations = a.disk().operations() - before;
    for (int cut = 0; cut < operations; cut++) {
      String alter = "ALTER TABLE t MODIFY COLUMN v " + (cut % 2 == 0 ? "Int16" : "Int64");
      a.disk().crashAt(a.disk().operations() + cut);
      world.begin(() -> a.sql(alter));
      seconds(1);
      a.crash();
      a.start();
      a.sql(alter);
      seconds(1);
      world.check();
      assertThat(a.sql("SELECT v FROM t")).as("cut at %d", cut).containsExactly("1");
    }
  }

  @Test
  void rowsExpireOnAllReplicasByTheTimeOfTheEntry() {
    create();
    long now = world.time().wallMillis() / 1000;
    a.sql("ALTER TABLE t MODIFY TTL toDateTime(v) SETTINGS alter_sync = 2");
    a.sql("INSERT INTO t VALUES (0, 1, %s), (0, 2, %s)".formatted(now + 100, now + 300));
    b.sql("SYSTEM STOP MERGES t");
    seconds(200);
    assertThat(rows(a)).containsExactly(2);
    seconds(200);
    b.sql("SYSTEM START MERGES t");
    world.check();
    assertThat(world.hits(Probe.RESULT_DIFFERED)).isZero();
  }

  @Test
  void anAlterIsFollowedIfZooKeeperSpellsThePrimaryKeyOtherwise() {
    world.everywhere(table("t").replace("ORDER BY x", "PRIMARY KEY ABS(x) ORDER BY (ABS(x), v)"));
    insert(a, 1);
    a.sql("ALTER TABLE t MODIFY COLUMN v DEFAULT 7 SETTINGS alter_sync = 2");
    insert(b, 2);
    endsWith(1, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"COMMENT COLUMN v ''", "MODIFY COLUMN v REMOVE COMMENT"})
  void theCommentOfAColumnIsSetAndRemovedOnAllReplicas(String removal) {
    create();
    String comments = "SELECT comment FROM system.columns WHERE table = 't' AND comment != ''";
    a.sql("ALTER TABLE t COMMENT COLUMN v 'price' SETTINGS alter_sync = 2");
    world.running().forEach(machine -> assertThat(machine.sql(comments)).containsExactly("price"));
    a.stop();
    b.sql("ALTER TABLE t " + removal);
    a.start();
    world.check();
    world.running().forEach(machine -> assertThat(machine.sql(comments)).isEmpty());
  }

  @Test
  void aCommentGivesAnEphemeralColumnNoDefault() {
    world.everywhere(
        table("t").replace("v Int32", "e Int8 EPHEMERAL, v UInt64 DEFAULT length(toString(e))"));
    a.sql("ALTER TABLE t COMMENT COLUMN e 'input'");
    a.sql("ALTER TABLE t MODIFY COLUMN e String");
    a.sql("INSERT INTO t (x) VALUES (1)");
    assertThat(a.sql("SELECT v FROM t")).containsExactly("0");
  }

  @Test
  void aPartitionIsAttachedFromEachReplicasOwnCopy() {
    create();
    insert(a, 1);
    world.settle();
    a.sql("ALTER TABLE t DETACH PARTITION 0");
    endsWith();
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");
    endsWith(1);
    assertThat(detached(b)).isEqualTo(detached(a)).isEmpty();
  }

  @Test
  void aDetachedCopyThatIsDamagedIsNotAttached() {
    create();
    insert(a, 1);
    world.settle();
    b.damage("t", "0_0_0_0");
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    refused(ErrorCode.CORRUPTED_DATA, () -> b.sql("ALTER TABLE t ATTACH PARTITION 0"));
    a.sql("ALTER TABLE t ATTACH PARTITION 0");
    endsWith(1);
  }

  @Test
  void partitionsAreMovedFetchedAndCopiedBetweenTables() {
    create();
    world.everywhere(table("u"));
    insert(a, 1);
    insert(b, 2);
    a.sql("ALTER TABLE t MOVE PARTITION 0 TO TABLE u SETTINGS alter_sync = 2");
    assertThat(b.sql("SELECT x FROM u ORDER BY x")).containsExactly("1", "2");
    endsWith();
    refused(
        ErrorCode.PARTITION_DOESNT_EXIST, () -> b.sql("ALTER TABLE t FETCH PARTITION 5 FROM '/u'"));
    b.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'");
    b.sql("ALTER TABLE t ATTACH PARTITION 0");
    endsWith(1, 2);
    world.everywhere("ALTER TABLE t ATTACH PARTITION 0 FROM u");
    endsWith(1, 1, 2, 2);
    b.sql("ALTER TABLE t REPLACE PARTITION 0 FROM u");
    endsWith(1, 2);
  }

  @Test
  void aReplicaThatAlwaysFetchesMergesNothing() {
    a.sql(table("t"));
    b.sql(table("t", "always_fetch_merged_part = 1"));
    insert(b, 1);
    insert(b, 2);
    b.sql("OPTIMIZE TABLE t FINAL");
    assertThat(b.parts("t")).containsExactly("0_0_1_1");
    assertThat(world.hits(Probe.FETCHED_INSTEAD_OF_MAKING)).isEqualTo(1);
  }

  @Test
  void anOldLargeMergeIsFetchedIfAnotherHasDoneIt() {
    create(
        "prefer_fetch_merged_part_time_threshold = 10",
        "prefer_fetch_merged_part_size_threshold = 1");
    insert(b, 1);
    insert(b, 2);
    b.sql("SYSTEM STOP MERGES t");
    a.sql("OPTIMIZE TABLE t FINAL");
    b.sql("SYSTEM SYNC REPLICA t LIGHTWEIGHT");
    assertThat(refused(ErrorCode.TIMEOUT_EXCEEDED, () -> b.sql("SYSTEM SYNC REPLICA t")))
        .contains("START MERGES");
    b.sql("SYSTEM START MERGES t");
    b.sql("SYSTEM SYNC REPLICA t STRICT");
    assertThat(world.hits(Probe.FETCHED_INSTEAD_OF_MAKING)).isEqualTo(1);
  }

  @Test
  void manyRowsThatTheCoordinatorDoesNotKnowKeepAReplicaReadOnly() {
    create();
    insert(a, 1);
    insert(a, 2);
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
    a.stop();
    world
        .keeper()
        .children("/t/replicas/a/parts")
        .forEach(part -> wipe("/t/replicas/a/parts/" + part));
    a.start();
    assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(a, 3)))
        .contains("2 of 2 rows", "force_restore_data");
    assertThat(rows(a)).containsExactly(1, 2);
    world.keeper().apply(Op.create("/t/replicas/a/flags/force_restore_data", ""));
    a.sql("SYSTEM RESTART REPLICA t");
    assertThat(detached(a)).containsExactly("ignored_0_0_1_1");
    endsWith(1, 2);
  }

  @Test
  void atRestThereIsOneNodeForEachPartOfEachReplicaAndOneForEachPartition() {
    create("replicated_deduplication_window_seconds = 60");
    int empty = world.keeper().paths().size();
    for (int i = 0; i < 3; i++) {
      a.sql("INSERT INTO t SELECT number, %s, 0 FROM numbers(20)".formatted(i));
    }
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(600);
    assertThat(world.keeper().paths()).hasSize(empty + 2 * 20 + 20 + 10);
  }

  @Test
  void aPartitionIsForgottenOnlyWhenNothingSpeaksOfItsNumbers() {
    create();
    String forget = "ALTER TABLE t FORGET PARTITION 0";
    insert(a, 1);
    a.sql("ALTER TABLE t DELETE WHERE x = 2 SETTINGS mutations_sync = 2");
    assertThat(refused(ErrorCode.CANNOT_FORGET_PARTITION, () -> a.sql(forget)))
        .contains("DROP PARTITION first");
    b.stop();
    a.sql("ALTER TABLE t DROP PARTITION 0");
    assertThat(refused(ErrorCode.CANNOT_FORGET_PARTITION, () -> a.sql(forget)))
        .contains("replica b");
    b.start();
    world.settle();
    b.sql(forget);
    assertThat(world.keeper().children("/t/block_numbers")).isEmpty();
    insert(a, 2); // the old mutation must not get it
    // 0 to 5 were taken by the insert, the mutation, the drop and three attempts to forget.
    assertThat(world.keeper().children("/t/replicas/a/parts")).containsExactly("0_6_6_0");
    endsWith(2);
  }

  @Test
  void whatOneReplicaRestoresAllGet() {
    create();
    insert(a, 1);
    insert(a, 2);
    SimDisk backup = new SimDisk(0);
    TableName table = TableName.of("t");
    a.engine().backupTable(table, table, backup);
    assertThat(
            refused(
                ErrorCode.CANNOT_RESTORE_TABLE,
                () -> b.engine().restoreTable(backup, table, table, false)))
        .contains("has 2 rows");
    b.sql("TRUNCATE TABLE t");
    b.engine().restoreTable(backup, table, table, false);
    endsWith(1, 2);
  }
}
