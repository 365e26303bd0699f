package io.coppice.simulation.model;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The scripts with which the model test has found faults that are fixed. */
@Tag("simulation")
class FixedFaultsTest {
  @TestFactory
  Stream<DynamicTest> storedScriptsPass() throws IOException, URISyntaxException {
    try (Stream<Path> files =
        Files.list(Path.of(FixedFaultsTest.class.getResource("fixed-faults").toURI()))) {
      return files.sorted().toList().stream()
          .map(
              file ->
                  DynamicTest.dynamicTest(
                      file.getFileName().toString(),
                      () -> Search.requirePasses(Files.readString(file))));
    }
  }

  /** The mutation failed for ever, because it did not know the ALIAS. */
  @Test
  void theDefaultOfAnExpiredValueReadsAnAlias() {
    Search.requirePasses(
        """
        replicated tables on 2 machines, seed 737
        a> CREATE TABLE t (k Int32, v Int32, s Int32, d Int32, e Int64 ALIAS v + 2, c Int64 MATERIALIZED e + 1) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k % 2 ORDER BY k
        a> INSERT INTO t (k, v, s, d) VALUES (11, 2, 1, 9000)
        b> ALTER TABLE t MODIFY COLUMN c TTL toDateTime(d + 1800000000)
        """);
  }

  /** TRUNCATE succeeded, and the rows came back with the table. */
  @Test
  void aDetachedTableIsNotTruncatedInSilence() {
    Search.requirePasses(
        """
        plain tables on 1 machine, seed 401
        a> CREATE TABLE u (k Int32, v Int32, s Int32) ENGINE = MergeTree() PARTITION BY k % 2 ORDER BY k
        a> INSERT INTO u (k, v, s) VALUES (3, 4, 3)
        a> DETACH TABLE u
        a> TRUNCATE TABLE u
        """);
  }

  @Test
  void aNullBecomesTheDefaultWhenItsColumnIsNoLongerNullable() {
    Search.requirePasses(
        """
        plain tables on 1 machine, seed 8100227
        a> CREATE TABLE t (k Int32, v Int32, s Int32, m Nullable(Int32)) ENGINE = MergeTree() PARTITION BY k % 2 ORDER BY k
        a> INSERT INTO t (k, v, s) VALUES (22, 2, 4)
        a> ALTER TABLE t MODIFY COLUMN m DEFAULT 1
        a> ALTER TABLE t MODIFY COLUMN m Int64
        """);
  }

  /** The ALTER was refused, because it left no TTL. */
  @Test
  void aTtlIsMaterializedBeforeALaterCommandRemovesIt() {
    Search.requirePasses(
        """
        replicated tables on 3 machines, seed 8201510
        a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32, b Int64 TTL toDateTime(d + 1800000000), d Int32) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k % 2 ORDER BY k SETTINGS index_granularity = 1
        a> @finish all work
        c> ALTER TABLE t (MATERIALIZE TTL), (MODIFY COLUMN b REMOVE TTL)
        """);
  }

  @Test
  void aFetchedPartKeepsAColumnThatTheTableGetsBeforeItIsAttached() {
    Search.requirePasses(
        """
        replicated tables on 2 machines, seed 8201159
        a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32, b Int64, e Int64 ALIAS a + 2) ENGINE = ReplicatedReplacingMergeTree('/t', '{replica}', v) PARTITION BY k % 2 ORDER BY k SETTINGS index_granularity = 100
        a> CREATE TABLE u (k Int32, v Int32, s Int32, a Int32, b Int64, e Int64 ALIAS a + 2) ENGINE = ReplicatedReplacingMergeTree('/u', '{replica}', v) PARTITION BY k % 2 ORDER BY k SETTINGS index_granularity = 100
        a> ALTER TABLE u ADD COLUMN n Int32 MATERIALIZED a + 1
        a> INSERT INTO u (k, v, s, a, b) VALUES (11, 9, 1, 7, 5)
        a> @finish all work
        a> ALTER TABLE t FETCH PARTITION 1 FROM '/u'
        b> ALTER TABLE t ADD COLUMN n Int64 DEFAULT e + 4
        a> ALTER TABLE t ATTACH PARTITION ALL
        """);
  }

  /** The value depended on whether the TTL had run before the UPDATE. */
  @Test
  void anExpiredValueFollowsTheInputsOfItsDefault() {
    Search.requirePasses(
        """
        replicated tables on 2 machines, seed 8201783
        a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32, b Int64 TTL toDateTime(d + 1800000000), d Int32, e Int64 DEFAULT a + 2) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k % 2 ORDER BY k TTL toDateTime(d + 1800020000) SETTINGS index_granularity = 100
        b> ALTER TABLE t MODIFY COLUMN b DEFAULT e + 2
        a> INSERT INTO t (k, v, s, a, d) VALUES (2, 16, 4, 7, -177), (0, 19, 2, 3, 353)
        b> ALTER TABLE t UPDATE e = 0 WHERE k = 2 AND v != -7
        a> @finish all work
        a> OPTIMIZE TABLE t FINAL
        """);
  }

  @Test
  void theIdsOfADetachedPartOutlastATruncate() {
    Search.requirePasses(
        """
        plain tables on 1 machine, seed 8300791
        a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32, b Int64) ENGINE = MergeTree() PARTITION BY k % 2 ORDER BY k SETTINGS index_granularity = 2, non_replicated_deduplication_window = 100
        a> INSERT INTO t (k, v, s, a, b) SETTINGS max_insert_block_size = 2, min_insert_block_size_rows = 2 VALUES (4, 4, 4, 5, 1)
        a> INSERT INTO t (k, v, s, a, b) SETTINGS max_insert_block_size = 2, min_insert_block_size_rows = 2 VALUES (28, 3, 4, 1, 70000), (4, 4, 4, 5, 1)
        a> INSERT INTO t (k, v, s, a, b) SETTINGS max_insert_block_size = 2, min_insert_block_size_rows = 2 VALUES (8, 8, 2, 1, 1)
        a> ALTER TABLE t DETACH PART 'with row 8'
        a> TRUNCATE TABLES FROM default LIKE 't'
        a> ALTER TABLE t (ATTACH PARTITION 0)
        a> INSERT INTO t (k, v, s, a, b) SETTINGS max_insert_block_size = 2, min_insert_block_size_rows = 2 VALUES (8, 8, 2, 1, 1)
        """);
  }

  /** The mutation reached all partitions, whose ids then no longer dropped equal rows. */
  @Test
  void aClearInOnePartitionLeavesTheIdsOfOthers() {
    Search.requirePasses(
        """
        replicated tables on 2 machines, seed 8302146
        a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32, b Int64, m Nullable(Int32), e Int64 DEFAULT a + 2) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k % 2 ORDER BY k SETTINGS index_granularity = 1
        b> INSERT INTO t (k, v, s, a) VALUES (27, 5, 2, 2)
        b> ALTER TABLE t ADD COLUMN n Nullable(Int16)
        b> ALTER TABLE t CLEAR COLUMN n IN PARTITION 0
        b> INSERT INTO t (k, v, s, a) VALUES (27, 5, 2, 2), (8, 6, 3, 3)
        """);
  }

  /** The retry could not give its staged parts the name that an older directory had. */
  @Test
  void aRestoreResumesBesideADirectoryThatAPowerCutBroughtBack() {
    Search.requirePasses(
        """
        plain tables on 1 machine, seed 410281
        a> SET allow_suspicious_ttl_expressions = 1
        a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32, b Int64, d Int32, e Int64 DEFAULT a + 2) ENGINE = MergeTree() PARTITION BY k % 2 ORDER BY (k, s) TTL toDateTime(d + 1800000000) GROUP BY k SET s = sum(s) SETTINGS index_granularity = 2
        a> CREATE TABLE u (k Int32, v Int32, s Int32, a Int32, b Int64, d Int32, e Int64 DEFAULT a + 2) ENGINE = MergeTree() PARTITION BY k % 2 ORDER BY (k, s) TTL toDateTime(d + 1800000000) GROUP BY k SET s = sum(s) SETTINGS index_granularity = 2
        a> INSERT INTO t (k, v, s, a, b, d) VALUES (2, 1, 2, 0, 1, 9000)
        a> BACKUP TABLE t, TABLE u TO Disk('b', 'b1')
        a> TRUNCATE TABLE t
        a> RESTORE TABLE t, TABLE u FROM Disk('b', 'b1') SETTINGS allow_non_empty_tables = 1
        a> @wait 40 s
        a> @cut the power at disk operation 37
        a> RESTORE TABLE t AS t FROM Disk('b', 'b1') SETTINGS allow_non_empty_tables = 1
        a> @finish all work
        a> RESTORE TABLE t AS t FROM Disk('b', 'b1') SETTINGS allow_non_empty_tables = 1
        """);
  }
}
