package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The cost of every statement and background task of plain tables grows no faster than its job.
 * Each runs at N and at 10 N tables, partitions, parts of one partition, and columns. The cost is
 * counted in steps of the code, file operations and allocated bytes, never in time.
 *
 * <p>The writing statements are those of {@link StatementFaultsTest}, which fails for a kind that
 * it lacks. A statement whose job grows needs a pattern in {@link Dimension}. {@code
 * -Dcoppice.case=REGEX} selects cases, and {@code -Dcoppice.share=1} runs all.
 */
@Tag("sweep")
@Tag("extended")
class GrowthTest {
  /** How a job grows with a dimension: by a factor, and by a cost for each further item. */
  private enum Job {
    /** It has nothing to do with the other items. */
    SAME(1.2, 0, 0),
    /** It may walk through a list in memory, or copy one. */
    LISTS_ALL(1.2, 150, 0),
    /** It asks each item whether it is meant, as a query asks for the partition of each part. */
    ASKS_ALL(1.2, 3000, 4),
    /** It works on each item. The factor has room for sorting. */
    TENFOLD(13, 0, 0);

    private final double factor;
    private final int stepsPerItem;
    private final int operationsPerItem;

    Job(double factor, int stepsPerItem, int operationsPerItem) {
      this.factor = factor;
      this.stepsPerItem = stepsPerItem;
      this.operationsPerItem = operationsPerItem;
    }

    /**
     * Bytes have a wide margin, because the JIT removes allocations and the JDK makes some once.
     */
    boolean allows(StepCounter.Cost small, StepCounter.Cost large, long moreItems) {
      return large.steps() <= factor * small.steps() + moreItems * stepsPerItem
          && large.fileOperations()
              <= factor * small.fileOperations() + moreItems * operationsPerItem + 2
          && large.allocatedBytes()
              <= 2 * factor * small.allocatedBytes() + 100 * moreItems * stepsPerItem + (1 << 20);
    }
  }

  private static final String ON_ALL_PARTS =
      "^(restart|work|clean|CHECK|OPTIMIZE|UPDATE|BACKUP TABLE|RESTORE|ATTACH TABLE|DROP TABLE)"
          + "|FROM (t|patched)$|WHERE (k|1$)|CLONE|TRUNCATE|PARTITION ALL|FREEZE|MATERIALIZE |APPLY"
          + "|(RENAME|DROP|CLEAR) COLUMN|MODIFY (TTL|COLUMN v)";
  private static final String ASKING_PARTS = "WHERE p = 2|IN PARTITION 2|REMOVE DEFAULT|count\\(";
  private static final String BESIDE_PARTS =
      "^(idle|merge the new parts|INSERT)|COMMENT|ADD COLUMN[^,]*$";

  /** What grows tenfold, with N and the patterns of the steps for each job. The others list all. */
  enum Dimension {
    TABLES(
        12,
        "^(?!restart|idle|clean|work|SHOW TABLES|KILL|RENAME|EXCHANGE|SYSTEM DROP PRODUCER|(DROP|BACKUP) DATABASE)",
        "^(idle|RENAME|EXCHANGE|SYSTEM DROP PRODUCER)",
        "^restart"),
    PARTITIONS(16, BESIDE_PARTS, ASKING_PARTS, ON_ALL_PARTS),
    PARTS(12, BESIDE_PARTS, ASKING_PARTS, ON_ALL_PARTS + "|PARTITION 1"),
    COLUMNS(50, "^idle", "^$", "");

    private final int size;
    private final String same;
    private final String asking;
    private final String tenfold;

    Dimension(int size, String same, String asking, String tenfold) {
      this.size = size;
      this.same = same;
      this.asking = asking;
      this.tenfold = tenfold;
    }

    private Job job(String script) {
      String step = script.replaceFirst("(?s).*; ", "");
      Predicate<String> has = pattern -> Pattern.compile(pattern).matcher(step).find();
      return has.test(same)
          ? Job.SAME
          : has.test(asking) ? Job.ASKS_ALL : has.test(tenfold) ? Job.TENFOLD : Job.LISTS_ALL;
    }
  }

  private static final String AT_REST = "work; an hour passes; work; an hour passes; work; clean; ";

  private static final List<String> OWN =
      List.of(
          "SELECT * FROM t WHERE p = 2",
          "SELECT * FROM t",
          "SELECT count() FROM t",
          "EXPLAIN SELECT * FROM t WHERE p = 2",
          "CHECK TABLE t",
          "DESCRIBE TABLE t",
          "EXISTS TABLE t",
          "SHOW CREATE TABLE t",
          "SHOW TABLES",
          "DELETE FROM t WHERE p = 2",
          "ALTER TABLE t UPDATE v = 1 IN PARTITION 2 WHERE 1",
          "UPDATE patched SET v = 1 WHERE 1; SELECT sum(v) FROM patched",
          "restart",
          AT_REST + "idle",
          "ALTER TABLE t MODIFY TTL toDate('2140-01-01') + k; " + AT_REST + "idle",
          AT_REST + "ALTER TABLE t DELETE WHERE v < 0; work; clean; idle",
          AT_REST
              + "INSERT INTO t (k, p) SELECT number, 2 FROM numbers(8) SETTINGS max_block_size = 1, min_insert_block_size_rows = 1; merge the new parts",
          "INSERT INTO t (k, p) SELECT k, p FROM t; ALTER TABLE t MODIFY SETTING min_age_to_force_merge_seconds = 9; work; an hour passes; work",
          "ALTER TABLE t DELETE WHERE v < 0 SETTINGS mutations_sync = 0; work",
          "ALTER TABLE t MODIFY TTL toDateTime(1700000100) + k; an hour passes; work",
          "ALTER TABLE t DELETE WHERE v < 0; an hour passes; clean");

  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final Set<String> WARMED = new HashSet<>();
  private static StepCounter.Trials trials;

  @BeforeAll
  static void loadCountingCopy() throws ReflectiveOperationException {
    LOG.setLevel(Level.SEVERE);
    trials =
        (StepCounter.Trials)
            new StepCounter()
                .loadClass(GrowthTrials.class.getName())
                .getConstructor()
                .newInstance();
  }

  @AfterAll
  static void releaseIt() {
    trials = null;
    WARMED.clear();
    LOG.setLevel(null);
  }

  @TestFactory
  Stream<DynamicTest> noCostGrowsFasterThanItsJob() {
    String wanted = System.getProperty("coppice.case", "");
    int share = Integer.getInteger("coppice.share", wanted.isEmpty() ? Sweep.size(40, 1) : 1);
    SplittableRandom random = new SplittableRandom(Seeds.seed());
    return Stream.concat(OWN.stream(), StatementFaultsTest.all().stream())
        .flatMap(
            script ->
                Stream.of(Dimension.values())
                    .map(
                        dimension ->
                            DynamicTest.dynamicTest(
                                dimension + ": " + script,
                                () -> assertThat(excess(script, dimension)).isEmpty())))
        .filter(
            test ->
                random.nextInt(share) == 0
                    && Pattern.compile(wanted).matcher(test.getDisplayName()).find());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
    TableDefinition.column | COLUMNS | SELECT * FROM t WHERE p = 2
    AlterPreflight.fitsEveryPart | PARTITIONS | ALTER TABLE t MODIFY COMMENT 'c'
    Mutations.kills | PARTITIONS | ALTER TABLE t DELETE WHERE v < 0 SETTINGS mutations_sync = 0; work
    TableMutations.mayLeaveOut | PARTITIONS | DELETE FROM t WHERE p = 2 SETTINGS lightweight_delete_mode = 'alter_update'
    """)
  void aPlantedFaultIsFound(String method, Dimension dimension, String script) throws IOException {
    assertThat(excess(script, dimension)).isEmpty();
    StepCounter.plant(method);
    try {
      assertThat(excess(script, dimension)).isPresent();
    } finally {
      StepCounter.plant();
    }
  }

  /** Says how a cost grows too fast, if it does. */
  private static Optional<String> excess(String script, Dimension dimension) throws IOException {
    if (WARMED.add(script)) {
      trials.run(script, dimension.name(), dimension.size); // initializes classes and fills caches
    }
    StepCounter.Cost small = trials.run(script, dimension.name(), dimension.size);
    // The larger size may take paths that run for the first time.
    return excess(script, dimension, small).isEmpty()
        ? Optional.empty()
        : excess(script, dimension, small);
  }

  private static Optional<String> excess(String script, Dimension dimension, StepCounter.Cost small)
      throws IOException {
    StepCounter.Cost large = trials.run(script, dimension.name(), 10 * dimension.size);
    Job job = dimension.job(script);
    if (job.allows(small, large, 9L * dimension.size)) {
      return Optional.empty();
    }
    return Optional.of(
        "too much for %s: %s to %s steps, %s to %s file operations, %s to %s bytes; look at %s"
            .formatted(
                job,
                small.steps(),
                large.steps(),
                small.fileOperations(),
                large.fileOperations(),
                small.allocatedBytes(),
                large.allocatedBytes(),
                fastestGrowing(small, large, job.factor)));
  }

  private static List<Map.Entry<String, Long>> fastestGrowing(
      StepCounter.Cost small, StepCounter.Cost large, double allowed) {
    return large.stepsByMethod().entrySet().stream()
        .filter(
            one -> one.getValue() > allowed * small.stepsByMethod().getOrDefault(one.getKey(), 0L))
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(6)
        .toList();
  }
}
