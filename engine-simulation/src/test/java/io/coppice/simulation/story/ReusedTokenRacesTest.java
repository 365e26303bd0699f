package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A token is stored whole or not at all, whatever comes between the requests of its insert. */
@Tag("extended")
class ReusedTokenRacesTest extends TwoReplicas {
  private static final String TOKEN = "INSERT INTO t SETTINGS insert_deduplication_token = 'x'";
  private static final String ASYNC =
      ", async_insert = 1, async_insert_deduplicate = 1, async_insert_busy_timeout_ms = 500,"
          + " async_insert_use_adaptive_busy_timeout = 0";
  private static final String ROWS = " VALUES (1, 11, 0), (2, 12, 0)";
  private static final String IN_THREE_BLOCKS =
      TOKEN + Way.IN_BLOCKS.settings + ROWS + ", (1, 13, 0)";

  /** How the insert is sent. */
  enum Way {
    SYNCHRONOUS(""),
    ASYNCHRONOUS(ASYNC),
    WITH_QUORUM(", insert_quorum = 2"),
    IN_BLOCKS(", max_insert_block_size = 1, min_insert_block_size_rows = 1"),
    WITH_VIEW(""),
    WITH_VIEW_OF_WHOLE_BLOCKS(""),
    IN_TRANSACTION(""),
    WITH_SEQUENTIAL_QUORUM(", insert_quorum = 2, insert_quorum_parallel = 0"),
    IN_WHOLE_BLOCKS(IN_BLOCKS.settings);

    final String settings;

    Way(String settings) {
      this.settings = settings;
    }

    /** Such an insert can be stored in part, if it then fails with an error that says so. */
    boolean needsSeveralCommits() {
      return this == WITH_SEQUENTIAL_QUORUM || this == IN_WHOLE_BLOCKS;
    }
  }

  /** What the other replica does before the insert, and in its midst. */
  enum Rival {
    ONE_PARTITION("", " VALUES (2, 2, 0)"),
    FURTHER_PARTITION("", " VALUES (2, 2, 0), (3, 3, 0)"),
    FURTHER_PARTITION_FIRST("", " VALUES (0, 1, 0), (1, 2, 0)"),
    DETACH(" VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)", "DETACH PARTITION 1"),
    DROP(" VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)", "DROP PARTITION 2"),
    DETACH_OF_EQUAL_PARTITIONS(" VALUES (1, 1, 0), (2, 2, 0), (2, 3, 0)", "DETACH PARTITION 1"),
    DROP_OF_EQUAL_PARTITIONS(" VALUES (1, 1, 0), (2, 2, 0), (2, 3, 0)", "DROP PARTITION 2");

    final String before;
    final String midst;

    Rival(String before, String midst) {
      this.before = before;
      this.midst = midst;
    }
  }

  static Stream<Arguments> races() {
    return Arrays.stream(Way.values())
        .flatMap(way -> Arrays.stream(Rival.values()).map(rival -> Arguments.of(way, rival)));
  }

  @ParameterizedTest
  @MethodSource("races")
  void anotherStatementComesBeforeAnyRequest(Way way, Rival rival) {
    for (int request = 1; race(way, rival, request); request++) {
      end();
      begin();
    }
  }

  /** Returns whether the insert has made that many requests. */
  private boolean race(Way way, Rival rival, int request) {
    create();
    if (way == Way.WITH_VIEW
        || way == Way.WITH_VIEW_OF_WHOLE_BLOCKS
        || way == Way.IN_WHOLE_BLOCKS) {
      world.everywhere(table("u"));
      world.everywhere(
          "CREATE MATERIALIZED VIEW m TO u AS SELECT * FROM t"
              + (way == Way.WITH_VIEW ? "" : " LIMIT 9"));
    }
    if (!rival.before.isEmpty()) {
      b.sql(TOKEN + way.settings + rival.before);
    }
    world.settle();
    AtomicInteger requests = new AtomicInteger();
    a.ensemble()
        .beforeNext(
            ops -> requests.incrementAndGet() == request,
            () ->
                attempt(
                    b,
                    rival.before.isEmpty()
                        ? List.of(TOKEN + way.settings + rival.midst)
                        : List.of("ALTER TABLE t " + rival.midst + " SETTINGS alter_sync = 0")));
    String insert = TOKEN + way.settings + ROWS;
    Optional<String> failure =
        attempt(
            a, way == Way.IN_TRANSACTION ? List.of("BEGIN", insert, "COMMIT") : List.of(insert));
    boolean reached = requests.getAndSet(request) >= request;
    world.check();

    List<Integer> own = rows(b).stream().filter(x -> x > 10).toList();
    if (way.needsSeveralCommits() && own.size() == 1) {
      assertThat(failure.orElse("acknowledged"))
          .as("the outcome of half an insert, with the rival before request %s", request)
          .contains("only some partitions");
    } else {
      assertThat(own)
          .as("the insert's rows, with the rival before request %s: %s", request, failure)
          .isIn(List.of(), failure.isEmpty() ? List.of(11, 12) : List.of());
    }
    if (!reached && rival.before.isEmpty()) {
      assertThat(own).as("the rows of an undisturbed insert").containsExactly(11, 12);
    }
    return reached;
  }

  /** Returns the error's message if the statements have lost the race. */
  private static Optional<String> attempt(SimReplica on, List<String> statements) {
    try (SimClient client = on.connect()) {
      statements.forEach(client::sql);
      return Optional.empty();
    } catch (EngineException e) {
      assertThat(e.code())
          .as(e.getMessage())
          .isIn(ErrorCode.DUPLICATE_DATA_PART, ErrorCode.SERIALIZATION_ERROR);
      return Optional.of(e.getMessage());
    }
  }

  @Test
  void aRefusedTokenFailsNoOtherInsertOfItsBatch() {
    create();
    a.sql("SYSTEM STOP MERGES t");
    assertThat(together(queued("x", "(2, 2, 0)"), queued("y", "(2, 3, 0)"))).containsOnly(true);
    assertThat(a.parts("t")).as("the parts of one batch").hasSize(1);
    a.sql("SYSTEM START MERGES t");

    assertThat(together(queued("x", "(1, 11, 0), (2, 12, 0)"), queued("z", "(1, 5, 0)")))
        .containsExactly(false, true);
    endsWith(2, 3, 5);
  }

  /** Only inserts with the same text before VALUES share a batch. */
  private static List<String> queued(String token, String rows) {
    return List.of(
        "SET insert_deduplication_token = '" + token + "'" + ASYNC, "INSERT INTO t VALUES " + rows);
  }

  /** Runs two clients on a at the same time, and returns whether each has succeeded. */
  private List<Boolean> together(List<String> first, List<String> second) {
    List<SimWorld.Task<Boolean>> tasks =
        Stream.of(first, second).map(one -> world.begin(() -> attempt(a, one).isEmpty())).toList();
    world.runUntil(Duration.ofMinutes(1), () -> tasks.stream().allMatch(SimWorld.Task::done));
    return tasks.stream().map(SimWorld.Task::join).toList();
  }

  @Test
  void aRetryBringsBackADroppedPart() {
    create();
    a.sql("SYSTEM STOP MERGES t");
    b.sql("SYSTEM STOP MERGES t");
    a.sql(IN_THREE_BLOCKS);
    a.sql("ALTER TABLE t DROP PART '1_0_0_0'");

    assertThat(b.insert(IN_THREE_BLOCKS).rows()).isEqualTo(1);
    assertThat(rows(b)).contains(11);
  }

  @Test
  void aRetryBringsBackALostPart() {
    create();
    b.sql("SYSTEM STOP FETCHES t");
    a.sql(TOKEN + ROWS);
    ruin(a, "1_0_0_0");
    b.sql("SYSTEM START FETCHES t");
    seconds(600);
    assertThat(rows(a)).containsExactly(12);

    assertThat(a.insert(TOKEN + ROWS).rows()).isEqualTo(1);
    assertThat(rows(a)).containsExactly(11, 12);
  }

  @Test
  void aRetryBringsBackALostPartOfAViewsTarget() {
    create();
    world.everywhere(table("u").replace("BY p", "BY x"));
    world.everywhere("CREATE MATERIALIZED VIEW m TO u AS SELECT * FROM t");
    b.sql("SYSTEM STOP FETCHES u");
    a.sql(TOKEN + ROWS);
    a.damage("u", "11_0_0_0");
    a.sql("CHECK TABLE u");
    b.sql("SYSTEM START FETCHES u");
    seconds(600);
    assertThat(a.sql("SELECT x FROM u")).containsExactly("12");

    a.sql(TOKEN + ROWS);
    assertThat(a.sql("SELECT x FROM u ORDER BY x")).containsExactly("11", "12");
  }

  /** Release 1.0.0 compares the note of a whole block, which has only the block's partitions. */
  @Test
  void aWholeBlockIsKnownAcrossAnUpgrade() {
    create();
    world.everywhere(table("u"));
    world.everywhere("CREATE MATERIALIZED VIEW m TO u AS SELECT * FROM t LIMIT 9");
    b.stop();
    String earlier = new ReplicaMark(999_999, false, true, true, true, true, true).text();
    world.keeper().apply(Op.set("/t/replicas/b/coppice", earlier));
    seconds(1); // a watch tells a of that release
    a.sql(TOKEN + ROWS);
    b.start();
    world.settle();

    assertThat(b.insert(TOKEN + ROWS).rows()).isZero();
    assertThat(b.insert(TOKEN + ROWS + ", (2, 13, 0)").rows()).as("rows are not counted").isZero();
    endsWith(11, 12);
    assertThat(b.sql("SELECT x FROM u ORDER BY x")).containsExactly("11", "12");

    String later = TOKEN.replace("'x'", "'y'") + ROWS;
    a.sql(later);
    refused(ErrorCode.DUPLICATE_DATA_PART, () -> b.sql(later + ", (2, 13, 0)"));
  }

  /** Release 1.0.0 takes the parts of one commit for a group, and keeps the id of a dropped one. */
  @Test
  void anIdThatHasOutlivedItsPartProvesNoFinishedAttempt() {
    create();
    a.sql(IN_THREE_BLOCKS);
    for (String id : world.keeper().children("/t/deduplication_hashes")) {
      String path = "/t/deduplication_hashes/" + id;
      if (id.matches("1_[0-9_]+")) {
        String text =
            a.sql(
                    "SELECT value FROM system.zookeeper WHERE path = '/t/deduplication_hashes' AND name = '"
                        + id
                        + "'")
                .get(0);
        world.keeper().apply(Op.set(path, text, 0));
        world.keeper().apply(Op.set(path, text, 1));
      }
    }

    assertThat(refused(ErrorCode.DUPLICATE_DATA_PART, () -> b.sql(IN_THREE_BLOCKS)))
        .contains("lost or dropped");
  }

  @Test
  void partsThatExceedOneRequestAreCommittedSeparately() {
    create();
    a.ensemble().setRequestLimitBytes(20_000);
    String insert = TOKEN + manyPartitions();

    assertThat(a.insert(insert).rows()).isEqualTo(60);
    assertThat(a.insert(insert).rows()).isZero();
    endsWith(IntStream.range(0, 60).boxed().toArray(Integer[]::new));
  }

  @Test
  void anInsertThatExceedsOneRequestReportsALostRace() {
    create();
    a.ensemble().setRequestLimitBytes(20_000);
    a.ensemble().beforeNext(COMMIT, () -> b.sql(TOKEN + " VALUES (59, 100, 0)"));

    assertThat(refused(ErrorCode.DUPLICATE_DATA_PART, () -> a.sql(TOKEN + manyPartitions())))
        .contains("only some partitions");
  }

  private static String manyPartitions() {
    return IntStream.range(0, 60)
        .mapToObj(p -> "(%s, %s, 0)".formatted(p, p))
        .collect(Collectors.joining(", ", " VALUES ", ""));
  }
}
