package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.Fault;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What ATTACH does with a copy whose rows have come back, or that has missed an ALTER. */
@Tag("simulation")
class AttachOnceTest extends TwoReplicas {
  private static final String DETACH = "ALTER TABLE t DETACH PARTITION 0";
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION 0";
  private static final String FORCED = " SETTINGS coppice_allow_row_loss = 1";
  private static final String RESTORE = "SYSTEM RESTORE REPLICA t";
  private static final String CLASSIC =
      "index_granularity_bytes = 0, replicated_format_version = 4";

  /** Leaves 0_0_1_1 in detached/ of a, and its sources in that of b. */
  private void detachAfterOtherMerges(String... settings) {
    create(settings);
    b.sql("SYSTEM STOP MERGES t");
    insert(a, 1);
    insert(a, 2);
    seconds(5);
    a.sql("OPTIMIZE TABLE t");
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    b.sql("SYSTEM START MERGES t");
    assertThat(detached(b)).containsExactly("0_0_0_0", "0_1_1_0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copiesWithOtherBytesAreSetAside(boolean aFirst) {
    detachAfterOtherMerges();
    SimReplica second = aFirst ? b : a;
    (aFirst ? a : b).sql(ATTACH);
    seconds(300);

    second.sql(ATTACH);

    assertThat(detached(second)).isNotEmpty().allMatch(name -> name.startsWith("inactive_"));
    refused(
        ErrorCode.DUPLICATE_DATA_PART,
        () -> second.sql("ALTER TABLE t ATTACH PART '" + detached(second).get(0) + "'"));
    second.sql(DETACH);
    second.sql(ATTACH);
    endsWith(1, 2);
  }

  @Test
  void aCopyThatIsPartlyBackIsRefused() {
    detachAfterOtherMerges();
    b.sql("ALTER TABLE t ATTACH PART '0_0_0_0'");

    refused(ErrorCode.DUPLICATE_DATA_PART, () -> a.sql(ATTACH));
    a.sql(ATTACH + FORCED);
    b.sql(ATTACH);

    endsWith(1, 1, 2);
  }

  @Test
  void twoReplicasAttachAtOnce() {
    detachAfterOtherMerges();
    b.ensemble().beforeNext(COMMIT, () -> a.sql(ATTACH));
    b.sql(ATTACH);
    endsWith(1, 2);
  }

  @Test
  void twoReplicasAttachOtherPartsAtOnce() {
    create("max_replicated_merges_in_queue = 0");
    insert(a, 1);
    insert(a, 2);
    world.settle();
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    b.ensemble().beforeNext(COMMIT, () -> a.sql("ALTER TABLE t ATTACH PART '0_1_1_0'"));
    b.sql(ATTACH);
    endsWith(1, 2);
  }

  @Test
  void anAttachInDoubtCanBeRepeated() {
    detachAfterOtherMerges();
    a.ensemble().failNext(Fault.LOSE_REPLY, COMMIT);
    a.ensemble().afterNext(COMMIT, () -> a.ensemble().setReachable(false));
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(ATTACH));
    a.ensemble().setReachable(true);
    world.settle();
    a.sql(ATTACH);
    endsWith(1, 2);
  }

  @Test
  void theCopyOfALostPartIsNotSkipped() {
    detachAfterOtherMerges();
    b.sql("SYSTEM STOP FETCHES t");
    a.sql(ATTACH);
    ruin(a, a.parts("t").get(0));
    b.sql("SYSTEM START FETCHES t");
    world.settle();

    assertThat(refused(ErrorCode.DUPLICATE_DATA_PART, () -> b.sql(ATTACH))).contains("lost");
    b.sql(ATTACH + FORCED);

    endsWith(1, 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theCopyOfAPartThatIsLostMeanwhileIsNotSkipped(boolean classic) {
    detachAfterOtherMerges(classic ? new String[] {CLASSIC} : new String[0]);
    b.sql("SYSTEM STOP FETCHES t");
    b.ensemble()
        .beforeNext(
            COMMIT,
            () -> {
              a.sql(ATTACH);
              world.begin(
                  () -> {
                    seconds(10);
                    ruin(a, a.parts("t").get(0));
                    return b.sql("SYSTEM START FETCHES t");
                  });
            });

    assertThat(refused(ErrorCode.DUPLICATE_DATA_PART, () -> b.sql(ATTACH))).contains("lost");
    b.sql(ATTACH + FORCED);

    endsWith(1, 2);
  }

  @Test
  void aCopyStaysUntilTheAttachedRowsHaveArrived() {
    detachAfterOtherMerges(CLASSIC);
    b.stop();
    a.sql(ATTACH);
    a.stop();
    b.start();

    refused(ErrorCode.TIMEOUT_EXCEEDED, () -> b.sql(ATTACH));
    a.start();
    b.sql(ATTACH);

    endsWith(1, 2);
  }

  @Test
  void theRecordOutlastsASlowAttach() {
    create();
    insert(a, 1);
    world.settle();
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    b.ensemble()
        .beforeNext(
            COMMIT,
            () -> {
              a.sql(ATTACH);
              seconds(400);
            });
    b.sql(ATTACH);
    endsWith(1);
  }

  @Test
  void intersectingPartsAreAttachedByName() {
    create("max_replicated_merges_in_queue = 0");
    List.of(1, 2, 3).forEach(x -> insert(a, x));
    a.sql("ALTER TABLE t DETACH PART '0_1_1_0'");
    copy(a, "detached/0_1_1_0", "detached/0_1_1_5");
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql(DETACH);
    copy(a, "detached/0_0_2_1", "detached/0_0_2_2");
    a.sql("ALTER TABLE t DROP DETACHED PART '0_1_1_0' SETTINGS allow_drop_detached = 1");
    a.sql("ALTER TABLE t DROP DETACHED PART '0_0_2_1' SETTINGS allow_drop_detached = 1");

    assertThat(refused(ErrorCode.BAD_DATA_PART_NAME, () -> a.sql(ATTACH)))
        .contains("0_0_2_2 and 0_1_1_5", "ATTACH PART");
    a.sql("ALTER TABLE t ATTACH PART '0_1_1_5'");
    a.sql(ATTACH);

    endsWith(1, 2, 3);
  }

  @Test
  void equalPartsAreToldApartIfTheLogNamesNone() {
    create(
        "max_replicated_merges_in_queue = 0",
        "replicated_deduplication_window = 0",
        "replicated_format_version = 6");
    insert(a, 1);
    insert(a, 1);
    world.settle();
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    a.sql("ALTER TABLE t ATTACH PART '0_1_1_0'");
    b.sql(ATTACH);
    endsWith(1, 1);
  }

  @Test
  void aSpareCopyIsRefused() {
    detachAfterOtherMerges();
    copy(a, "detached/0_0_1_1", "detached/0_0_1_1_try1");
    a.sql(ATTACH);
    refused(ErrorCode.DUPLICATE_DATA_PART, () -> a.sql("ALTER TABLE t ATTACH PART '0_0_1_1_try1'"));
    endsWith(1, 2);
  }

  @Test
  void filesThatAUserPutsBackAreAttached() {
    detachAfterOtherMerges();
    copy(a, "detached/0_0_1_1", "detached/backup");
    a.sql(ATTACH);
    a.sql("TRUNCATE TABLE t");
    copy(a, "detached/backup", "detached/0_0_1_1");
    a.sql(ATTACH);
    endsWith(1, 2);
  }

  private static void copy(SimReplica on, String from, String to) {
    try {
      SecondNames.ofDirectory(on.table("t").directory(), from, to);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aFetchedPartOfTheSameNameIsAttached() {
    detachAfterOtherMerges();
    world.everywhere(ATTACH);
    world.everywhere(table("u"));
    a.sql("INSERT INTO u VALUES (0, 9, 9)");
    b.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'");
    b.sql(ATTACH);
    endsWith(1, 2, 9);
  }

  @Test
  void aPartInTheGapOfAMergedOneIsAttached() {
    create("max_replicated_merges_in_queue = 0");
    List.of(1, 2, 3).forEach(x -> insert(a, x));
    a.sql("ALTER TABLE t DETACH PART '0_1_1_0'");
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql(DETACH);
    a.sql(ATTACH);
    a.sql(ATTACH);
    endsWith(1, 2, 3);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | true  | DROP COLUMN v; ADD COLUMN v Int32
          false | true  | DROP COLUMN v; ADD COLUMN v Int32
          true  | true  | RENAME COLUMN v TO w; ADD COLUMN v Int32
          true  | false | DROP COLUMN v
          true  | false | ADD COLUMN w Int8; DROP COLUMN w; ADD COLUMN w Int8
          """)
  void aRestoredReplicaKnowsTheAltersThatItHasMissed(
      boolean detachedEarly, boolean wrong, String commands) {
    create();
    insert(a, 7);
    world.settle();
    if (!detachedEarly) {
      b.stop();
    }
    a.sql(DETACH);
    if (detachedEarly) {
      world.settle();
      b.stop();
    }
    for (String command : commands.split(";")) {
      a.sql("ALTER TABLE t " + command);
    }
    a.sql("INSERT INTO t (x) VALUES (8)");
    world.loseZnodes();
    seconds(60);
    a.sql(RESTORE);
    b.start();
    b.sql(RESTORE);

    if (wrong) {
      refused(ErrorCode.INCOMPATIBLE_COLUMNS, () -> b.sql(ATTACH));
    }
    b.sql(ATTACH + " SETTINGS coppice_allow_value_loss = " + wrong);

    endsWith(7, 8);
  }

  @Test
  void aDetachedPartFollowsTheAltersSinceTheFirstRestore() {
    create();
    insert(a, 7);
    world.settle();
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    b.stop();
    insert(a, 8);
    world.loseZnodes();
    seconds(60);
    a.sql(RESTORE);
    a.sql("ALTER TABLE t DROP COLUMN v");
    a.sql("ALTER TABLE t ADD COLUMN v Int32");
    b.start();
    b.sql(RESTORE);
    b.sql(ATTACH);
    assertThat(b.sql("SELECT v FROM t WHERE x = 7")).containsExactly("0");
  }

  @Test
  void aDetachedPartFollowsNoAlterTwice() {
    create();
    a.sql("ALTER TABLE t DROP COLUMN v");
    a.sql("ALTER TABLE t ADD COLUMN v Int32");
    insert(a, 7);
    world.settle();
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    b.stop();
    wipe("/t/replicas/b");
    a.sql("ALTER TABLE t RENAME COLUMN v TO w");
    b.start();
    b.sql(RESTORE);
    b.sql(ATTACH);
    endsWith(7);
    assertThat(b.sql("SELECT w FROM t")).containsExactly("7");
  }
}
