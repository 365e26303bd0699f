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
