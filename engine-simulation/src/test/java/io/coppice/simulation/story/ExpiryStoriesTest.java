package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A TTL beside the mutations that give rows a later time. */
class ExpiryStoriesTest extends TwoReplicas {
  private static final String EXTEND = "ALTER TABLE t UPDATE d = d + INTERVAL 1 YEAR WHERE ";
  private static final String PENDING = " SETTINGS mutations_sync = 0";

  /** The rows 1 and 2, whose time comes in 100 seconds. */
  private void fill(String... settings) {
    create(settings);
    a.sql("ALTER TABLE t ADD COLUMN d DateTime('UTC')");
    a.sql("INSERT INTO t VALUES (0, 1, 1, now() + 100), (0, 2, 2, now() + 100)");
    world.settle();
  }

  private void keepsBothRows() {
    endsWith(1, 2);
    assertThat(b.sql("SELECT v FROM t ORDER BY x")).containsExactly("1", "2");
  }

  /** Regression: a queued merge, or the first update, followed the TTL before the last update. */
  @ParameterizedTest
  @CsvSource({
    "OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0, MODIFY TTL d",
    "OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0, 'ADD COLUMN m DateTime DEFAULT d, MODIFY TTL m'",
    EXTEND + "x = 1" + PENDING + ", MODIFY TTL d",
    EXTEND + "x = 1" + PENDING + ", MODIFY COLUMN v Int32 TTL d"
  })
  void aNewTtlWaitsForEarlierUpdates(String queued, String command) {
    fill();
    seconds(200);
    world.everywhere("SYSTEM STOP REPLICATION QUEUES t");
    a.sql(queued);
    seconds(2);
    a.sql(EXTEND + "1" + PENDING);
    SimWorld.Task<?> alter = world.begin(() -> a.sql("ALTER TABLE t " + command));
    seconds(2);
    a.sql("SYSTEM START REPLICATION QUEUES t");
    alter.join();
    b.sql("SYSTEM START REPLICATION QUEUES t");
    keepsBothRows();
  }

  /** Regression: the TTL was applied first. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        EXTEND + "1, MODIFY TTL d",
        EXTEND + "1, MODIFY TTL d, MATERIALIZE TTL" + PENDING + ", alter_sync = 0",
        EXTEND + "1, MODIFY COLUMN v Int32 TTL d",
        EXTEND + "1, ADD COLUMN m DateTime MATERIALIZED d, MODIFY TTL m",
        "ALTER TABLE t ADD COLUMN m DateTime DEFAULT d + INTERVAL 1 YEAR, MATERIALIZE COLUMN m,"
            + " MODIFY TTL m"
      })
  void aNewTtlOvertakesNoUpdateOfItsStatement(String statement) {
    fill();
    seconds(200);
    a.sql(statement);
    keepsBothRows();
    assertThat(b.sql("SHOW CREATE TABLE t").toString()).contains("TTL");
  }

  /** The replaced TTL would find the new values expired. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MODIFY TTL d", "MODIFY COLUMN v Int32 TTL d"})
  void onlyTheNewTtlJudgesAnUpdateOfItsStatement(String command) {
    fill();
    a.sql("ALTER TABLE t " + command);
    a.sql("ALTER TABLE t UPDATE d = d - 1000 WHERE 1, " + command + " + INTERVAL 1 YEAR");
    keepsBothRows();
  }

  @Test
  void aStatementWithAWrongTtlChangesNoRow() {
    fill();
    refused(
        ErrorCode.BAD_TTL_EXPRESSION,
        () -> a.sql("ALTER TABLE t UPDATE v = 9 WHERE 1, MODIFY TTL v"));
    keepsBothRows();
  }

  /** Regression: the error came after the earlier TTL was removed. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "UPDATE d = d + 1, v = 9 IN PARTITION (1, 2) WHERE 1, MODIFY TTL d" + PENDING,
        "UPDATE d = d + 1, v = 9 WHERE 1, MODIFY TTL d, MATERIALIZE TTL IN PARTITION (1, 2)",
        "UPDATE d = d + 1, v = 9 WHERE 1, MODIFY TTL d SETTINGS mutations_sync = 7",
        "UPDATE d = d + 1, v = 9 WHERE 1, MODIFY TTL d SETTINGS number_of_mutations_to_throw = 1"
      })
  void aStatementThatIsRefusedKeepsTheEarlierTtl(String commands) {
    refusedBehind("ALTER TABLE t DELETE WHERE x = 3", commands);
  }

  /** Regression: the rows were changed, and the table was left without a TTL. */
  @Test
  void aStatementWhoseTtlCannotWaitChangesNothing() {
    refusedBehind(
        EXTEND + "x = 1",
        "UPDATE d = d + 1, v = 9 WHERE 1, MODIFY TTL d" + PENDING + ", alter_sync = 0");
  }

  private void refusedBehind(String mutation, String commands) {
    fill();
    a.sql("ALTER TABLE t MODIFY TTL d + 9000");
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(mutation + PENDING);
    assertThatThrownBy(() -> a.sql("ALTER TABLE t " + commands))
        .isInstanceOf(EngineException.class)
        .hasMessageNotContaining("have taken effect");
    world.everywhere("SYSTEM START MERGES t");
    keepsBothRows();
    assertThat(b.sql("SHOW CREATE TABLE t").toString()).contains("TTL d + 9000");
  }

  /** Regression: the command that sets the TTL was repeated after the later ones. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "MODIFY COLUMN v Int64, `v` Int64 TTL d",
    "MODIFY COLUMN v REMOVE TTL, '`v` Int32,'",
    "DROP COLUMN v, TABLE"
  })
  void aLaterCommandAboutTheColumnOfANewTtlCounts(String command, String expected) {
    fill();
    a.sql(EXTEND + "1, MODIFY COLUMN v Int32 TTL d, " + command);
    endsWith(1, 2);
    assertThat(b.sql("SHOW CREATE TABLE t").toString()).contains(expected);
  }

  /** The queued merge runs under the new definition. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "MODIFY TTL d",
        "MODIFY COLUMN v Int32 TTL d",
        "ADD COLUMN m DateTime MATERIALIZED d, MODIFY TTL m"
      })
  void aNewTtlFollowsAnUpdateWhileMergesAreStopped(String command) {
    fill();
    seconds(200);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0");
    a.sql("ALTER TABLE t DELETE WHERE x = 3" + PENDING);
    a.sql(EXTEND + "1" + PENDING);
    a.sql("ALTER TABLE t " + command + " SETTINGS alter_sync = 0");
    seconds(2);
    world.everywhere("SYSTEM START MERGES t");
    keepsBothRows();
  }

  /** Regression: the merge expired the rows by the definition that was kept for the update. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"ADD COLUMN z Int8", "REMOVE TTL"})
  void aNewTtlFollowsAnUpdateOnAReplicaThatMissesAnotherAlter(String command) {
    fill("old_parts_lifetime = 1");
    seconds(200);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0");
    a.sql(EXTEND + "1, MODIFY TTL d" + PENDING + ", alter_sync = 0");
    a.sql("SYSTEM START MERGES t");
    seconds(900);
    a.sql("ALTER TABLE t " + command + " SETTINGS alter_sync = 0");
    a.stop();
    b.sql("SYSTEM START MERGES t");
    seconds(30);
    assertThat(rows(b)).containsExactly(1, 2);
    a.start();
    keepsBothRows();
  }

  /** Regression: by its own time the update seemed later than the TTL, so the merge expired. */
  @Test
  void aNewTtlFollowsTheUpdateOfAReplicaWhoseClockIsAhead() {
    SimReplica c = world.add("c", config -> config.withTime(ahead(config.time())), own -> own);
    fill();
    seconds(200);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0");
    c.sql(EXTEND + "1, MODIFY TTL d" + PENDING + ", alter_sync = 0");
    world.everywhere("SYSTEM START MERGES t");
    keepsBothRows();
  }

  private static TimeSource ahead(TimeSource time) {
    return new TimeSource() {
      @Override
      public long wallMillis() {
        return time.wallMillis() + 2000;
      }

      @Override
      public long monotonicNanos() {
        return time.monotonicNanos();
      }

      @Override
      public void pause(Duration length) {
        time.pause(length);
      }

      @Override
      public void await(Lock lock, Condition signal, long untilNanos) throws InterruptedException {
        time.await(lock, signal, untilNanos);
      }
    };
  }

  /** The first update may get a pass of its own, which would carry out the TTL. */
  @Test
  void aNewTtlIsRefusedBehindTwoUpdatesWhileMergesAreStopped() {
    fill();
    seconds(200);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(EXTEND + "x = 1" + PENDING);
    a.sql(EXTEND + "x = 2" + PENDING);
    refused(
        ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t MODIFY TTL d SETTINGS alter_sync = 0"));
    world.everywhere("SYSTEM START MERGES t");
    keepsBothRows();
  }

  /** Regression: the second TTL made the first update clear v before the second update. */
  @Test
  void aNewTtlIsRefusedIfItLetsAnotherOvertakeAnUpdate() {
    fill();
    a.sql("ALTER TABLE t ADD COLUMN e DateTime('UTC'), UPDATE e = d WHERE 1");
    seconds(200);
    world.everywhere("SYSTEM STOP REPLICATION QUEUES t");
    a.sql(EXTEND + "1" + PENDING);
    seconds(20);
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t UPDATE e = e + INTERVAL 1 YEAR WHERE 1" + PENDING);
    a.sql("ALTER TABLE t MODIFY COLUMN v TTL e SETTINGS alter_sync = 0");
    String second = "ALTER TABLE t MODIFY TTL d SETTINGS alter_sync = 0";
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(second));
    world.everywhere("SYSTEM START MERGES t");
    world.everywhere("SYSTEM START REPLICATION QUEUES t");
    a.sql(second);
    keepsBothRows();
  }

  /** Regression: a read after the ALTER found the rows, and then the older result replaced them. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "MODIFY TTL d, OPTIMIZE TABLE t FINAL, a, REMOVE TTL",
    "MODIFY TTL d, OPTIMIZE TABLE t FINAL, b, MODIFY TTL d + INTERVAL 1 YEAR",
    "MODIFY TTL d, ALTER TABLE t MATERIALIZE TTL, b, REMOVE TTL",
    "MODIFY COLUMN v Int32 TTL d, OPTIMIZE TABLE t FINAL, a, MODIFY COLUMN v REMOVE TTL"
  })
  void workThatFollowedAnEarlierTtlBeginsAgain(
      String rule, String work, String altering, String command) {
    fill();
    a.sql("ALTER TABLE t " + rule);
    world.settle();
    world.everywhere("SYSTEM STOP MERGES t");
    seconds(200);
    a.sql(work + " SETTINGS alter_sync = 0");
    List<String> seen = new ArrayList<>();
    a.ensemble()
        .beforeNext(
            SimEnsemble.touching("/replicas/a/parts/"),
            () -> {
              SimReplica on = altering.equals("a") ? a : b;
              on.sql("ALTER TABLE t " + command + " SETTINGS alter_sync = 0");
              seen.addAll(on.sql("SELECT v FROM t ORDER BY x"));
            });
    a.sql("SYSTEM START MERGES t");
    seconds(10);
    assertThat(seen).containsExactly("1", "2");
    b.sql("SYSTEM START MERGES t");
    keepsBothRows();
  }

  @Test
  void aQueuedMergeFollowsThePresentTtl() {
    fill();
    a.sql("ALTER TABLE t MODIFY TTL d");
    world.settle();
    world.everywhere("SYSTEM STOP REPLICATION QUEUES t");
    seconds(200);
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0");
    a.sql("ALTER TABLE t REMOVE TTL SETTINGS alter_sync = 0");
    b.sql("SYSTEM START REPLICATION QUEUES t");
    seconds(10);
    a.sql("SYSTEM START REPLICATION QUEUES t");
    keepsBothRows();
  }

  /** Regression: the first mutation had a pass of its own, which went by the time of its plan. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "MODIFY TTL d",
        "MODIFY COLUMN v TTL d",
        "MODIFY TTL d GROUP BY x SET v = sum(v) + 5",
        "MODIFY SETTING ttl_only_drop_parts = 1; MODIFY TTL d",
        "MODIFY TTL d; UPDATE d = d + 1 WHERE 1; CLEAR COLUMN z"
      })
  void anEarlierMutationLeavesWhatAPendingUpdateRenews(String commands) {
    fill();
    a.sql("ALTER TABLE t ADD COLUMN z Int8");
    world.everywhere("SYSTEM STOP MERGES t");
    for (String command : commands.split("; ", -1)) {
      a.sql(
          "ALTER TABLE t "
              + command
              + PENDING
              + ", alter_sync = 0, allow_suspicious_ttl_expressions = 1");
    }
    a.sql(EXTEND + "1" + PENDING);
    seconds(200);
    world.everywhere("SYSTEM START MERGES t");
    keepsBothRows();
  }

  @Test
  void aRowThatAPendingUpdateMissesExpiresLater() {
    fill();
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t MODIFY TTL d SETTINGS alter_sync = 0");
    a.sql(EXTEND + "x = 3" + PENDING);
    seconds(200);
    world.everywhere("SYSTEM START MERGES t");
    seconds(900);
    endsWith();
  }

  /** Regression: the pass that left the rows stored no times for the new rule, so no merge came. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"UPDATE v = 0 WHERE x = 3", "UPDATE v = v WHERE 1", "DELETE WHERE x = 3"})
  void rowsThatANewRollUpHasLeftAreRolledUpLater(String command) {
    fill();
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(
        "ALTER TABLE t MODIFY TTL d GROUP BY x SET v = sum(v) + 5 SETTINGS alter_sync = 0, allow_suspicious_ttl_expressions = 1");
    a.sql("ALTER TABLE t " + command + PENDING);
    seconds(200);
    world.everywhere("SYSTEM START MERGES t");
    seconds(900);
    endsWith(1, 2);
    assertThat(b.sql("SELECT v FROM t ORDER BY x")).containsExactly("6", "7");
  }

  /** Regression: the part stored no times for the new rule, so no merge came. */
  @ParameterizedTest
  @ValueSource(strings = {"d GROUP BY x", "d + 100 GROUP BY x"})
  void rowsThatAreNotYetDueAreRolledUpByANewRule(String rule) {
    fill();
    a.sql(
        "ALTER TABLE t MODIFY TTL "
            + rule
            + " SET v = sum(v) + 5 SETTINGS allow_suspicious_ttl_expressions = 1");
    world.settle();
    assertThat(b.sql("SELECT v FROM t ORDER BY x")).containsExactly("1", "2");
    seconds(900);
    endsWith(1, 2);
    assertThat(b.sql("SELECT v FROM t ORDER BY x")).containsExactly("6", "7");
  }

  /** Regression: the part kept its former last time, so each merge rolled the rows up again. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {0, 200})
  void rowsThatAnUpdateHasMadeDueAreRolledUpOnce(int delay) {
    create("merge_with_ttl_timeout = 100");
    a.sql("ALTER TABLE t ADD COLUMN d DateTime('UTC'), ADD COLUMN z Int8");
    a.sql(
        "ALTER TABLE t MODIFY TTL d GROUP BY x SET v = sum(v) + 5 SETTINGS allow_suspicious_ttl_expressions = 1");
    a.sql("INSERT INTO t VALUES (0, 1, 1, now() + 1000100, 0)");
    world.settle();
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t UPDATE d = d - 1000000 WHERE 1" + PENDING);
    a.sql("ALTER TABLE t DROP COLUMN z SETTINGS alter_sync = 0");
    a.sql(EXTEND + "x = 3" + PENDING);
    seconds(delay);
    world.everywhere("SYSTEM START MERGES t");
    seconds(900);
    assertThat(b.sql("SELECT v FROM t")).containsExactly("6");
  }

  /** Regression: the merge was planned without the update, and went by a time after it. */
  @Test
  void aMergeThatIsPlannedSlowlyLeavesWhatAnUpdateRenews() {
    SimReplica c = addWatched("c");
    fill();
    a.sql("ALTER TABLE t MODIFY TTL d");
    seconds(90);
    List.of(a, b).forEach(one -> one.sql("SYSTEM STOP MERGES t"));
    c.ensemble().afterNext(COMMIT, () -> c.sql("SYSTEM START PULLING REPLICATION LOG t"));
    afterNextRead(
        "/quorum/status",
        () -> {
          c.sql("SYSTEM STOP PULLING REPLICATION LOG t"); // as in a pause of the whole process
          b.sql(EXTEND + "1" + PENDING);
          seconds(15);
        });
    c.sql("OPTIMIZE TABLE t PARTITION 0 FINAL SETTINGS alter_sync = 0");
    world.everywhere("SYSTEM START MERGES t");
    keepsBothRows();
  }

  /** Regression: a merge for the TTL was planned while the update had no room in the queue. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPendingUpdateComesBeforeTheTtl(boolean killed) {
    String setting = "max_replicated_mutations_in_queue";
    fill();
    a.sql("ALTER TABLE t MODIFY TTL d");
    List.of(a, b).forEach(one -> one.sql("ALTER TABLE t MODIFY SETTING " + setting + " = 0"));
    a.sql(EXTEND + "1" + PENDING);
    seconds(900);
    assertThat(rows(a)).containsExactly(1, 2);
    if (killed) {
      a.sql("KILL MUTATION WHERE NOT is_done");
      seconds(900);
      assertThat(rows(a)).isEmpty();
    }
    List.of(a, b).forEach(one -> one.sql("ALTER TABLE t RESET SETTING " + setting));
    if (killed) {
      endsWith();
    } else {
      keepsBothRows();
    }
  }
}
