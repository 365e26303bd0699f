package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.SimEnsemble;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parts that leave a replicated table and come back lose nothing and bring nothing back. */
class DetachedPartsTest extends TwoReplicas {
  private static final String NEW_ALIAS = "ALTER TABLE t MODIFY COLUMN y Int32 ALIAS -v";
  private static final String DETACH = "ALTER TABLE t DETACH PARTITION 0";
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION 0";

  @Test
  void aDetachedPartFollowsTheAltersOfAnotherReplica() {
    create();
    insert(a, 7);
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t MODIFY COLUMN w String SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t ADD COLUMN v Int32 DEFAULT -1 SETTINGS alter_sync = 2");

    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(7);
    assertThat(b.sql("SELECT w, v FROM t")).containsExactly("7\t-1");
  }

  @Test
  void aDetachedPartIsComputedAgainAfterAnAliasHasChanged() {
    create();
    a.sql(
        "ALTER TABLE t ADD COLUMN y Int32 ALIAS v, ADD COLUMN m Int32 MATERIALIZED y SETTINGS alter_sync = 2");
    insert(a, 7);
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t MODIFY COLUMN y Int32 ALIAS -v SETTINGS alter_sync = 2");

    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(7);
    assertThat(b.sql("SELECT m FROM t")).containsExactly("-7");
  }

  /** The last two cases change no value, so m keeps what its earlier expression gave. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -7 | -7 | RENAME COLUMN w TO z, MODIFY COLUMN y Int32 ALIAS -v
          -7 | -7 | RENAME COLUMN v TO z, MODIFY COLUMN y Int32 ALIAS -z
           1 |  1 | RENAME COLUMN v TO z, RENAME COLUMN w TO v, MODIFY COLUMN y Int32 ALIAS v
           7 | 16 | RENAME COLUMN w TO z, MODIFY COLUMN d DateTime('Asia/Tokyo')
           7 | 70 | RENAME COLUMN v TO z
           7 | 70 | RENAME COLUMN v TO z, MODIFY COLUMN y Int32 ALIAS z
          """)
  void aRenameHidesNoChangeOfValues(int alias, int materialized, String commands) {
    world.everywhere(
        """
        CREATE TABLE t (p UInt8, x Int32, v Int32, w Int32, d DateTime('UTC'), y Int32 ALIAS v,
          zero Int32 ALIAS v * 0 + 0, m Int32 MATERIALIZED y * 10, INDEX i y TYPE minmax)
        ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY p ORDER BY x""");
    a.sql("INSERT INTO t VALUES (0, 1, 7, 1, 0), (1, 2, 7, 1, 0)");
    a.sql(
        "ALTER TABLE t MODIFY COLUMN m Int32 MATERIALIZED y + zero + toHour(d) SETTINGS alter_sync = 2");
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t " + commands + " SETTINGS alter_sync = 2");

    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(1, 2);
    assertThat(b.sql("SELECT m FROM t WHERE y = " + alias))
        .containsExactly("" + materialized, "" + materialized);
  }

  private static String withAlias(String name, String alias) {
    return table(name)
        .replace("v Int32", "v Int32, y Int32 ALIAS " + alias + ", m Int32 MATERIALIZED y");
  }

  private void createWithAlias() {
    world.everywhere(withAlias("t", "v"));
    insert(a, 7);
    world.settle();
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -7 | MODIFY COLUMN y Int32 ALIAS -v; DETACH PARTITION 0
          -7 | DETACH PARTITION 0; MODIFY COLUMN y Int32 ALIAS -v
           8 | UPDATE v = v + 1 WHERE 1; DETACH PARTITION 0
           8 | UPDATE v = v + 1 WHERE 1; DETACH PART '0_0_0_0_1'
           7 | DETACH PARTITION 0; UPDATE v = v + 1 WHERE 1
           0 | CLEAR COLUMN v; DETACH PARTITION 0
          -8 | UPDATE v = v + 1 WHERE 1; DETACH PARTITION 0; MODIFY COLUMN y Int32 ALIAS -v; RENAME COLUMN v TO w
          """)
  void aReplicaThatWasAwayDetachesTheSameRows(int value, String commands) {
    createWithAlias();
    b.stop();
    for (String command : commands.split(";")) {
      a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 1");
    }
    b.start();
    world.settle();

    b.sql(ATTACH);

    endsWith(7);
    assertThat(a.sql("SELECT y, m FROM t")).containsExactly(value + "\t" + value);
  }

  @Test
  void aReplicaThatWasAwayDetachesNoDeletedRows() {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 1), (0, 2, 2)");
    world.settle();
    b.stop();
    a.sql("DELETE FROM t WHERE x = 2 SETTINGS lightweight_deletes_sync = 1");
    a.sql(DETACH);
    b.start();
    world.settle();

    b.sql(ATTACH);

    endsWith(1);
    assertThat(detached(a)).isEmpty();
  }

  @Test
  void aPartStaysUntilItsColumnsAreComputedAgain() {
    createWithAlias();
    world.everywhere(withAlias("u", "-v"));
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql(NEW_ALIAS + " SETTINGS alter_sync = 0");
    String fetch = "ALTER TABLE u FETCH PARTITION 0 FROM '/t'";

    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(DETACH));
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE u ATTACH PARTITION 0 FROM t"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(fetch));
    b.sql(fetch + " SETTINGS coppice_allow_row_loss = 1");
    world.everywhere("SYSTEM START MERGES t");
    world.settle();
    a.sql(fetch);
    a.sql("ALTER TABLE u ATTACH PARTITION 0");

    assertThat(a.sql("SELECT m FROM u")).containsExactly("-7");
  }

  @Test
  void anAttachThatANewAliasOvertakesCanBeRepeated() {
    createWithAlias();
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    b.ensemble().beforeNext(SimEnsemble.touching("/block_numbers/"), () -> a.sql(NEW_ALIAS));

    refused(ErrorCode.UNFINISHED, () -> b.sql(ATTACH));
    world.settle();
    b.sql(ATTACH);

    endsWith(7);
    assertThat(a.sql("SELECT m FROM t")).containsExactly("-7");
  }

  @Test
  void aColumnIsNotComputedForADroppedOneOfItsName() {
    createWithAlias();
    a.sql("ALTER TABLE t ADD COLUMN k Int32 MATERIALIZED v");
    a.sql("ALTER TABLE t MATERIALIZE COLUMN k SETTINGS mutations_sync = 2");
    a.sql("ALTER TABLE t MODIFY COLUMN k Int32 MATERIALIZED 0");
    a.sql(DETACH);
    a.sql(NEW_ALIAS);
    a.sql("ALTER TABLE t DROP COLUMN m");
    a.sql("ALTER TABLE t RENAME COLUMN k TO m");

    a.sql(ATTACH);

    assertThat(a.sql("SELECT m FROM t")).containsExactly("7");
  }

  @Test
  void aColumnIsNotComputedFromValuesThatAreNotStored() {
    createWithAlias();
    a.sql(DETACH);
    a.sql(NEW_ALIAS);
    a.sql("ALTER TABLE t ADD COLUMN e Int32 EPHEMERAL, MODIFY COLUMN m Int32 MATERIALIZED e");

    refused(ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN, () -> a.sql(ATTACH));
    a.sql(ATTACH + " SETTINGS coppice_allow_value_loss = 1");

    assertThat(a.sql("SELECT m FROM t")).containsExactly("7");
  }

  @Test
  void aPartitionStaysUntilItsMutationsAreDone() {
    create();
    world.everywhere(table("u"));
    a.sql("INSERT INTO t VALUES (0, 1, 1), (0, 2, 2)");
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t DELETE WHERE x = 2 SETTINGS mutations_sync = 0");

    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t DETACH PARTITION 0"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t MOVE PARTITION 0 TO TABLE u"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE u REPLACE PARTITION 0 FROM t"));
    world.everywhere("SYSTEM START MERGES t");
    a.sql("ALTER TABLE t DETACH PARTITION 0");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          primary key       | ) %s ORDER BY x | ) %s ORDER BY v
          sorting key       | ) %s ORDER BY x | ) %s PRIMARY KEY x ORDER BY (x, v)
          partition key     | ) %s PARTITION BY x ORDER BY x | ) %s PARTITION BY v ORDER BY x
          sorting key       | ) %s ORDER BY x | , z Int32 DEFAULT -v) %s PRIMARY KEY x ORDER BY (x, z)
          time zone         | , d DateTime('UTC') MATERIALIZED 0) %s ORDER BY toHour(d) | , d DateTime('Asia/Tokyo') MATERIALIZED 0) %s ORDER BY toHour(d)
          index granularity | ) %s ORDER BY x SETTINGS index_granularity_bytes = 0, index_granularity = 30 | ) %s ORDER BY x
          index i           | , INDEX i x TYPE minmax) %s ORDER BY x | , INDEX i v TYPE minmax) %s ORDER BY x
          projection p      | , PROJECTION p (SELECT * ORDER BY x)) %s ORDER BY x | , PROJECTION p (SELECT * ORDER BY v)) %s ORDER BY x
          """)
  void partsThatWouldBeMisreadAreNotFetched(String different, String source, String target) {
    String engine = "ENGINE = ReplicatedMergeTree('/%s', '{replica}')";
    a.sql("CREATE TABLE u (x Int32, v Int32" + source.formatted(engine.formatted("u")));
    a.sql("CREATE TABLE t (x Int32, v Int32" + target.formatted(engine.formatted("t")));
    a.sql("INSERT INTO u VALUES (1, 2)");

    assertThat(
            refused(
                ErrorCode.BAD_ARGUMENTS,
                () -> a.sql("ALTER TABLE t FETCH PARTITION ALL FROM '/u'")))
        .contains("a different " + different);
    a.sql("ALTER TABLE t FETCH PARTITION ALL FROM '/u' SETTINGS coppice_allow_row_loss = 1");
    assertThat(a.sql("SELECT count() FROM system.detached_parts")).containsExactly("1");
  }

  /** FINAL took a merged part for collapsed, and showed the rows that cancel each other. */
  @Test
  void aCollapsingTableFetchesOnlyCollapsedParts() {
    String table = "CREATE TABLE %1$s (x Int32, s Int8) ENGINE = %2$s('/%1$s', 'a'%3$s) ORDER BY x";
    a.sql(table.formatted("u", "ReplicatedMergeTree", ""));
    for (String name : List.of("t", "same")) {
      a.sql(table.formatted(name, "ReplicatedCollapsingMergeTree", ", s"));
    }
    a.sql("INSERT INTO u VALUES (1, 1), (1, -1)");
    a.sql("INSERT INTO same VALUES (2, 1)");

    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t FETCH PARTITION ALL FROM '/u'"));
    a.sql("ALTER TABLE t FETCH PARTITION ALL FROM '/same'");
    a.sql("ALTER TABLE t ATTACH PARTITION ALL");

    assertThat(a.sql("SELECT x FROM t FINAL")).containsExactly("2");
  }

  /** The rows were not in the order of their versions, so they never cancelled each other. */
  @Test
  void aVersionedTableFetchesOnlyPartsThatAreSortedByItsVersion() {
    String table =
        "CREATE TABLE %1$s (x Int32, s Int8, v UInt8, w UInt8) ENGINE = Replicated%2$sMergeTree('/%1$s', 'a'%3$s) ORDER BY x";
    a.sql(table.formatted("plain", "", ""));
    a.sql(table.formatted("other", "VersionedCollapsing", ", s, w"));
    a.sql(table.formatted("same", "VersionedCollapsing", ", s, v"));
    a.sql(table.formatted("t", "VersionedCollapsing", ", s, v"));
    a.sql(
        table
            .formatted("longer", "VersionedCollapsing", ", s, v")
            .replace("ORDER BY x", "PRIMARY KEY x ORDER BY (x, w)"));
    a.sql("INSERT INTO same VALUES (1, 1, 1, 1)");

    for (String source : List.of("plain", "other", "longer")) {
      assertThat(
              refused(
                  ErrorCode.BAD_ARGUMENTS,
                  () -> a.sql("ALTER TABLE t FETCH PARTITION ALL FROM '/%s'".formatted(source))))
          .contains("a different");
    }
    a.sql("ALTER TABLE t FETCH PARTITION ALL FROM '/same'");
    assertThat(detached(a)).hasSize(1);
  }

  @Test
  void anotherSpellingOfAnIndexDoesNotStopAFetch() {
    create();
    a.sql(table("u"));
    a.sql("ALTER TABLE u ADD INDEX i plus(v, 1) TYPE minmax");
    a.sql("ALTER TABLE t ADD INDEX i v + 1 TYPE minmax");
    a.sql("INSERT INTO u VALUES (0, 1, 2)");

    a.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'");

    assertThat(detached(a)).hasSize(1);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "escape_index_filenames = 1",
        "escape_index_filenames = 0",
        "max_file_name_length = 10",
        "max_file_name_length = 10, packed_skip_index_max_bytes = 100000",
        "packed_skip_index_max_bytes = 100000"
      })
  void aFetchedIndexDoesNotServeALaterOneOfItsName(String setting) {
    create();
    world.everywhere(table("u", setting));
    a.sql("ALTER TABLE u ADD INDEX `i-1.a` x TYPE minmax SETTINGS alter_sync = 2");
    a.sql("INSERT INTO u VALUES (0, 1, 2)");
    a.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    a.sql("ALTER TABLE t ADD INDEX `i-1.a` v TYPE minmax SETTINGS alter_sync = 2");

    assertThat(a.sql("SELECT x FROM t WHERE v = 2")).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"INDEX i %s TYPE minmax", "PROJECTION i (SELECT * ORDER BY %s)"})
  void anElementThatIsAddedBeforeAttachDoesNotUseFetchedFiles(String element) {
    create();
    a.sql(table("u"));
    a.sql("ALTER TABLE u ADD " + element.formatted("x"));
    a.sql("INSERT INTO u VALUES (0, 1, 2)");
    a.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'");

    b.sql("ALTER TABLE t ADD " + element.formatted("v") + " SETTINGS alter_sync = 2");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    assertThat(a.sql("SELECT x FROM t WHERE v = 2")).containsExactly("1");
    assertThat(a.sql("SELECT name FROM system.projection_parts WHERE table = 't'")).isEmpty();
  }

  @Test
  void anIndexThatIsAddedDuringAFetchIsComparedToo() {
    create();
    a.sql(table("u"));
    a.sql("ALTER TABLE u ADD INDEX i x TYPE minmax");
    a.sql("INSERT INTO u VALUES (0, 1, 2)");
    world
        .transport()
        .beforeNext(() -> b.sql("ALTER TABLE t ADD INDEX i v TYPE minmax SETTINGS alter_sync = 2"));

    String message =
        refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'"));

    assertThat(message).contains("index i");
    assertThat(detached(a)).isEmpty();
  }

  @Test
  void aMutationKeepsTheZoneOfItsSessionOnAllReplicas() {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 0), (0, 2, 72000)");

    a.sql(
        "ALTER TABLE t DELETE WHERE toDate(toDateTime(v)) = '1970-01-02' SETTINGS session_timezone = 'Asia/Tokyo', mutations_sync = 2");

    endsWith(1);
  }
}
