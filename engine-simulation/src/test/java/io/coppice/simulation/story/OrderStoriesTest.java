package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements that parts have yet to follow count in the order in which they were sent. */
@Tag("extended")
class OrderStoriesTest extends TwoReplicas {
  private static final String ROWS = "SELECT * FROM t ORDER BY x";

  private void stopped(boolean replicated) {
    a.sql(
        replicated
            ? table("t")
            : table("t").replaceFirst("ReplicatedMergeTree\\(.*?\\)", "MergeTree"));
    a.sql("INSERT INTO t VALUES (0, 1, 10), (1, 2, 300)");
    a.sql("SYSTEM STOP MERGES t");
  }

  private void queue(String command) {
    a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 0, alter_sync = 0");
  }

  private List<String> atLast() {
    a.sql("SYSTEM START MERGES t");
    a.sql("ALTER TABLE t DELETE WHERE x = 9 SETTINGS mutations_sync = 1");
    return a.sql(ROWS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aColumnIsChangedAfterTheMutationsThatNeedIt(boolean replicated) {
    stopped(replicated);
    queue("ADD COLUMN z Int32 DEFAULT v");
    queue("DELETE WHERE z = 44");
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("MODIFY COLUMN z DEFAULT 44"));
    String wrapping =
        "ALTER TABLE t MODIFY COLUMN v Int8 SETTINGS alter_sync = 0, coppice_allow_value_loss = 1";
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(wrapping));
    a.sql("SYSTEM START MERGES t");
    a.sql(wrapping);
    queue("DROP COLUMN z");
    queue("UPDATE v = v + 1 WHERE 1");
    queue("MODIFY COLUMN v String");
    assertThat(atLast()).containsExactly("0\t1\t11", "1\t2\t45");
    queue("DELETE WHERE v = '', CLEAR COLUMN v");
    assertThat(atLast()).containsExactly("0\t1\t", "1\t2\t");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aColumnThatIsBeingClearedInOnePartitionIsReadInTheOthers(boolean replicated) {
    stopped(replicated);
    queue("CLEAR COLUMN v IN PARTITION 0");
    assertThat(a.sql(ROWS)).contains("1\t2\t300");
    assertThat(atLast()).containsExactly("0\t1\t0", "1\t2\t300");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partsAreDetachedAsTheyRead(boolean replicated) {
    stopped(replicated);
    queue("RENAME COLUMN v TO w");
    a.sql("ALTER TABLE t DETACH PARTITION ALL");
    a.sql("ALTER TABLE t ATTACH PARTITION ALL");
    assertThat(atLast()).containsExactly("0\t1\t10", "1\t2\t300");
    assertThat(detached(a)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMergeMakesDefaultsAndTimesOfAColumnThatNoPartHolds(boolean replicated) {
    stopped(replicated);
    queue("CLEAR COLUMN v");
    atLast();
    queue("ADD COLUMN z Int32 DEFAULT v + 1");
    a.sql("OPTIMIZE TABLE t FINAL");
    queue("ADD COLUMN y Int32 DEFAULT v + 2 TTL toDateTime(v + 1000)");
    a.sql("OPTIMIZE TABLE t FINAL");
    assertThat(a.sql(ROWS)).containsExactly("0\t1\t0\t1\t2", "1\t2\t0\t1\t2");
  }

  /** Regression: the replica cleared the column that had the name by then. */
  @Test
  void noRenameOvertakesAClear() {
    stopped(true);
    queue("ADD COLUMN w Int32 DEFAULT 9");
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("CLEAR COLUMN v, RENAME COLUMN v TO u"));
    queue("CLEAR COLUMN v");
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("RENAME COLUMN v TO u"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("DROP COLUMN v, RENAME COLUMN w TO v"));
    queue("RENAME COLUMN w TO z");
    atLast();
    queue("RENAME COLUMN v TO u");
    assertThat(atLast()).containsExactly("0\t1\t0\t9", "1\t2\t0\t9");
  }

  @Test
  void aRenameWaitsForAClear() {
    stopped(true);
    a.sql("SYSTEM START MERGES t");
    a.sql("SYSTEM STOP REPLICATION QUEUES t");
    queue("CLEAR COLUMN v");
    world.begin(() -> a.sql("ALTER TABLE t RENAME COLUMN v TO u"));
    seconds(2);
    a.sql("SYSTEM START REPLICATION QUEUES t");
    seconds(30);
    assertThat(a.sql("SELECT u FROM t")).containsExactly("0", "0");
  }

  /** Regression: the late replica changed the column that had the name by then. */
  @ParameterizedTest
  @ValueSource(strings = {"CLEAR COLUMN v", "UPDATE v = 0 WHERE 1", "DELETE WHERE v = 9"})
  void aLateReplicaRunsNoMutationUnderLaterNames(String mutation) {
    create();
    a.sql("ALTER TABLE t ADD COLUMN w Int32");
    a.sql("INSERT INTO t VALUES (0, 1, 10, 9)");
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t " + mutation + " SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t RENAME COLUMN v TO u, RENAME COLUMN w TO v");
    seconds(900); // a forgets the part between the two
    a.stop();
    b.start();
    seconds(30);
    assertThat(b.sql("SELECT v FROM t")).containsExactly("9");
    a.start();
    endsWith(1);
  }

  @Test
  void oneStatementCopiesAnEnumAndExtendsIt() {
    stopped(false);
    queue("ADD COLUMN e Enum8('a' = 1)");
    a.sql("INSERT INTO t VALUES (0, 3, 3, 'a')");
    queue(
        "ADD COLUMN z String DEFAULT e, MATERIALIZE COLUMN z, MODIFY COLUMN e Enum8('a' = 1, 'b' = 2)");
    assertThat(atLast()).hasSize(3).allMatch(row -> row.endsWith("\ta"));
  }

  /** Regression: the late replica deleted by the text of dates, and lost a row. */
  @ParameterizedTest
  @ValueSource(strings = {"Date", "Int64"})
  void aLateReplicaRunsNoMutationUnderAnotherKindOfType(String type) {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 7), (0, 2, 20)");
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t DELETE WHERE length(toString(v)) > 1 SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t MODIFY COLUMN v " + type);
    seconds(900);
    a.stop();
    b.start();
    seconds(30);
    assertThat(rows(b)).containsExactly(1);
    a.start();
    endsWith(1);
  }

  @Test
  void aLateReplicaRunsNoMutationWithoutTheSign() {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, -7)");
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t DELETE WHERE v > 100, UPDATE v = 0 WHERE 1 SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t MODIFY COLUMN v UInt64");
    seconds(900);
    a.stop();
    b.start();
    seconds(30);
    assertThat(rows(b)).containsExactly(1);
    a.start();
    endsWith(1);
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "false, 1000000", "true, 0", "true, 1000000"})
  void aSecondConversionFollowsTheFirst(boolean replicated, int wideBytes) {
    stopped(replicated);
    queue("MODIFY SETTING min_bytes_for_wide_part = " + wideBytes);
    queue("ADD COLUMN f Float64, ADD COLUMN n Nullable(Float64), ADD INDEX i f TYPE minmax");
    a.sql("INSERT INTO t VALUES (2, 3, 3, 1.5, 2.5), (2, 4, 4, 1.5, NULL)");
    String values = "SELECT f, n, v FROM t WHERE p = 2 AND f < 1.2 ORDER BY x";
    assertThat(a.sql(values)).isEmpty();
    a.sql(
        "ALTER TABLE t MODIFY COLUMN f Int32, MODIFY COLUMN n Nullable(Int32), MODIFY COLUMN v Date SETTINGS alter_sync = 0, coppice_allow_value_loss = 1");
    queue("MODIFY COLUMN f Float64, MODIFY COLUMN n String DEFAULT 'x', MODIFY COLUMN v String");
    List<String> expected = List.of("1.0\t2\t1970-01-04", "1.0\tx\t1970-01-05");
    assertThat(a.sql(values)).isEqualTo(expected);
    atLast();
    assertThat(a.sql(values)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDetachedPartSkipsATypeThatWouldCutItsValues(boolean replicated) {
    stopped(replicated);
    a.sql("SYSTEM START MERGES t");
    a.sql("ALTER TABLE t DETACH PARTITION 1");
    a.sql("ALTER TABLE t MODIFY COLUMN v Int8");
    a.sql("ALTER TABLE t RENAME COLUMN v TO w");
    a.sql("ALTER TABLE t MODIFY COLUMN w Int64");
    a.sql("ALTER TABLE t ATTACH PARTITION 1");
    assertThat(atLast()).containsExactly("0\t1\t10", "1\t2\t300");
  }

  @Test
  void aSecondConversionBringsNoNullBack() {
    stopped(false);
    queue("ADD COLUMN n Nullable(Int8)");
    a.sql("INSERT INTO t VALUES (0, 3, 3, NULL)");
    queue("MODIFY COLUMN n Int16 DEFAULT 0");
    assertThat(refused(ErrorCode.BAD_ARGUMENTS, () -> queue("MODIFY COLUMN n Nullable(Int64)")))
        .contains("still stores");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aColumnIsNullableAgainOnlyAfterItsNullsAreGone(boolean replicated) {
    stopped(replicated);
    queue("ADD COLUMN n Nullable(Int8)");
    a.sql("INSERT INTO t VALUES (0, 3, 3, NULL)");
    queue("MODIFY COLUMN n Int8 DEFAULT 0");
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("MODIFY COLUMN n Nullable(Int8)"));
    atLast();
    queue("MODIFY COLUMN n Nullable(Int8)");
    assertThat(atLast()).contains("0\t3\t3\t0");
  }

  /** Regression: the late replica failed for ever, and did not fetch the result. */
  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void aLateReplicaGetsPastTheUpdateOfADroppedColumn(int format) {
    create("index_granularity_bytes = 0", "replicated_format_version = " + format);
    insert(a, 1);
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t UPDATE v = 0 WHERE 1 SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t DROP COLUMN v");
    b.start();
    endsWith(1);
  }

  /** Regression: the MATERIALIZED column kept the value of before the CLEAR. */
  @Test
  void whatIsComputedFromAClearedColumnFollowsItsRename() {
    stopped(false);
    queue("ADD COLUMN m Int32 MATERIALIZED v + 1, MATERIALIZE COLUMN m");
    atLast();
    a.sql("ALTER TABLE t CLEAR COLUMN v, RENAME COLUMN v TO u");
    assertThat(a.sql("SELECT m FROM t")).containsExactly("1", "1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneStatementLosesNoValueByItsOrder(boolean replicated) {
    stopped(replicated);
    refused(
        ErrorCode.BAD_ARGUMENTS,
        () -> queue("ADD COLUMN z Int32 DEFAULT v, MATERIALIZE COLUMN z, CLEAR COLUMN v"));
    refused(
        ErrorCode.BAD_ARGUMENTS,
        () -> queue("DELETE WHERE v = 0, RENAME COLUMN v TO u, ADD COLUMN v Int32"));
    refused(
        ErrorCode.BAD_ARGUMENTS,
        () -> queue("ADD COLUMN z String DEFAULT v, MATERIALIZE COLUMN z, MODIFY COLUMN v Date"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("MODIFY COLUMN v Date, MODIFY COLUMN v String"));
    queue("ADD COLUMN z Int32 DEFAULT 5, UPDATE z = 3 WHERE x = 1, MATERIALIZE COLUMN z");
    assertThat(atLast()).containsExactly("0\t1\t10\t3", "1\t2\t300\t5");
  }

  /** Regression: the dates became the text of their former numbers. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aConversionSkipsNoTypeThatMatters(boolean replicated) {
    stopped(replicated);
    queue("MODIFY COLUMN v Int64");
    queue("MODIFY COLUMN v UInt16");
    atLast();
    queue("MODIFY COLUMN v Date"); // rewrites no part
    refused(ErrorCode.BAD_ARGUMENTS, () -> queue("MODIFY COLUMN v String"));
    a.sql("OPTIMIZE TABLE t FINAL");
    queue("MODIFY COLUMN v String");
    assertThat(atLast()).containsExactly("0\t1\t1970-01-11", "1\t2\t1970-10-28");
  }

  @Test
  void rowsThatComeAfterATruncateFollowNoEarlierAlter() {
    stopped(false);
    queue("CLEAR COLUMN v");
    a.sql("TRUNCATE TABLE t");
    insert(a, 7);
    assertThat(atLast()).containsExactly("0\t7\t7");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "COMMENT COLUMN v 'kept'",
        "RENAME COLUMN v TO w",
        "MODIFY COLUMN v Int64",
        "DROP COLUMN v"
      })
  void whatOneReplicaHasAttachedAnotherDoesNotAttachAgain(String meanwhile) {
    create();
    insert(a, 1);
    world.settle();
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    a.sql("ALTER TABLE t " + meanwhile + " SETTINGS alter_sync = 2");
    b.sql("SYSTEM STOP REPLICATION QUEUES t");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");
    refused(ErrorCode.TIMEOUT_EXCEEDED, () -> b.sql("ALTER TABLE t ATTACH PARTITION 0"));
    b.sql("SYSTEM START REPLICATION QUEUES t");
    b.sql("ALTER TABLE t ATTACH PARTITION 0");
    endsWith(1);
  }

  @Test
  void norIfTheAttachedPartsComeMerged() {
    create("max_replicated_merges_in_queue = 0");
    IntStream.rangeClosed(1, 8).forEach(x -> insert(a, x));
    world.settle();
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    a.sql("ALTER TABLE t ADD COLUMN w Int8 SETTINGS alter_sync = 2");
    b.stop();
    a.sql("ALTER TABLE t ATTACH PARTITION 0");
    a.sql("OPTIMIZE TABLE t FINAL");
    b.start();
    b.sql("SYSTEM SYNC REPLICA t");
    b.sql("ALTER TABLE t ATTACH PARTITION 0");
    endsWith(1, 2, 3, 4, 5, 6, 7, 8);
  }

  @ParameterizedTest
  @CsvSource({"REPLACE, DROP", "ATTACH, DETACH"})
  void copiedPartsComeMergedAcrossThoseThatWereDropped(String copy, String drop) {
    create("max_replicated_merges_in_queue = 0", "old_parts_lifetime = 1");
    a.sql(table("s", "max_replicated_merges_in_queue = 0"));
    b.stop();
    for (int first : List.of(1, 4)) {
      a.sql("TRUNCATE TABLE s");
      IntStream.range(first, first + 3).forEach(x -> a.sql("INSERT INTO s (x) SELECT " + x));
      a.sql("ALTER TABLE t %s PARTITION 0 FROM s".formatted(first == 1 ? copy : "ATTACH"));
    }
    for (String part : a.sql("SELECT _part FROM t WHERE x IN (2, 5) ORDER BY x")) {
      a.sql("ALTER TABLE t %s PART '%s'".formatted(drop, part));
    }
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(200);
    b.start();
    endsWith(1, 3, 4, 6);
  }

  @Test
  void aCopiedPartComesMergedAcrossADetachedPartOfItsLevel() {
    create(
        "max_replicated_merges_in_queue = 0",
        "old_parts_lifetime = 1",
        "max_bytes_to_merge_at_max_space_in_pool = 5000");
    a.sql(table("s", "max_replicated_merges_in_queue = 0"));
    String large = "INSERT INTO %s SELECT 0, number, intHash32(number) FROM numbers(3000)";
    a.sql(large.formatted("t"));
    insert(a, 1);
    insert(a, 2);
    a.sql("OPTIMIZE TABLE t");
    world.settle();
    b.stop();
    a.sql("INSERT INTO s VALUES (0, 3, 3)");
    a.sql(large.formatted("s"));
    a.sql("ALTER TABLE t ATTACH PARTITION 0 FROM s");
    a.sql("OPTIMIZE TABLE t");
    a.sql("ALTER TABLE t DETACH PART '%s'".formatted(a.parts("t").get(1)));
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(200);
    b.start();
    world.check();
    assertThat(rows(b)).hasSize(6000);
    assertThat(detached(b)).containsExactly("0_1_2_1");
  }
}
