package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A replicated table refuses commands about columns that overlap in time, or ends with the rows of
 * a plain table. That table finishes each command before the next, or gets them with the same
 * timing: a MATERIALIZED column is computed by the definition of the moment.
 */
@Tag("sweep")
@Tag("extended")
class ColumnOrderTest {
  private static final List<String> COMMANDS =
      List.of(
          "ADD COLUMN u Int32 DEFAULT 8",
          "ADD COLUMN v Int32 DEFAULT ascii(toString(u))",
          "DROP COLUMN u",
          "DROP COLUMN m",
          "CLEAR COLUMN u",
          "CLEAR COLUMN v",
          "CLEAR COLUMN w",
          "RENAME COLUMN u TO v",
          "RENAME COLUMN w TO u",
          "RENAME COLUMN w TO v",
          "MODIFY COLUMN u String",
          "MODIFY COLUMN u Date",
          "MODIFY COLUMN w Int64",
          "MODIFY COLUMN u DEFAULT 6",
          "MODIFY COLUMN w DEFAULT 7",
          "MODIFY COLUMN m MATERIALIZED w + 2",
          "MATERIALIZE COLUMN u",
          "MATERIALIZE COLUMN v",
          "MATERIALIZE COLUMN m",
          "UPDATE u = 3 WHERE x = 1",
          "UPDATE v = 4 WHERE x = 1",
          "UPDATE w = length(toString(u)) WHERE x = 2");

  private enum Timing {
    ONE_STATEMENT,
    MERGES_STOPPED,
    REPLICA_STOPPED,
    /** The late replica has nobody to fetch from. */
    OTHER_DROPPED
  }

  private record Outcome(List<String> accepted, List<String> rows) {}

  private final Random random = new Random(Seeds.seed());
  private final Map<List<String>, Optional<List<String>>> expected = new HashMap<>();
  private final List<String> faults = new ArrayList<>();

  @Test
  void pairs() {
    List<List<String>> pairs = new ArrayList<>();
    COMMANDS.forEach(first -> COMMANDS.forEach(second -> pairs.add(List.of(first, second))));
    Collections.shuffle(pairs, random);
    check(pairs.stream().filter(this::isValid).limit(Sweep.size(3, pairs.size())));
  }

  @Test
  void triples() {
    check(
        Stream.generate(() -> random.ints(3, 0, COMMANDS.size()).mapToObj(COMMANDS::get).toList())
            .filter(this::isValid)
            .limit(Sweep.size(3, 60)));
  }

  private void check(Stream<List<String>> cases) {
    cases.forEach(
        commands -> {
          for (Timing timing : Timing.values()) {
            try {
              compare(commands, timing);
            } catch (EngineException | AssertionError e) {
              faults.add(timing + " " + commands + ": " + e);
            }
          }
        });
    assertThat(faults).isEmpty();
  }

  private boolean isValid(List<String> commands) {
    return inTurn(commands.subList(0, 1)).isPresent() && inTurn(commands).isPresent();
  }

  /** The rows of the plain table; empty if it refuses a command. */
  private Optional<List<String>> inTurn(List<String> commands) {
    return expected.computeIfAbsent(
        commands,
        key -> {
          try (SimWorld world = new SimWorld(Seeds.seed())) {
            SimReplica a = world.add("a");
            fill(world, a, false);
            return commands.stream().allMatch(command -> accepts(a, command, 1))
                ? Optional.of(rows(a))
                : Optional.empty();
          }
        });
  }

  private void compare(List<String> commands, Timing timing) {
    Outcome replicated = run(commands, timing, true);
    List<String> inTurn = inTurn(replicated.accepted()).orElseThrow();
    if (timing == Timing.REPLICA_STOPPED || timing == Timing.OTHER_DROPPED) {
      assertThat(replicated).isEqualTo(new Outcome(commands, inTurn));
    } else if (!replicated.rows().equals(inTurn)) {
      assertThat(replicated)
          .as("in turn: %s", inTurn)
          .isEqualTo(run(replicated.accepted(), timing, false));
    }
  }

  private static Outcome run(List<String> commands, Timing timing, boolean replicated) {
    List<String> accepted = new ArrayList<>();
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      SimReplica late =
          timing == Timing.REPLICA_STOPPED || timing == Timing.OTHER_DROPPED ? world.add("b") : a;
      fill(world, a, replicated);
      switch (timing) {
        case ONE_STATEMENT -> {
          if (accepts(a, "(" + String.join("), (", commands) + ")", 1)) {
            accepted.addAll(commands);
          }
        }
        case MERGES_STOPPED -> {
          a.sql("SYSTEM STOP MERGES t");
          commands.stream().takeWhile(command -> accepts(a, command, 0)).forEach(accepted::add);
          a.sql("SYSTEM START MERGES t");
        }
        case REPLICA_STOPPED, OTHER_DROPPED -> {
          world.settle();
          late.stop();
          commands.stream().takeWhile(command -> accepts(a, command, 1)).forEach(accepted::add);
          if (timing == Timing.OTHER_DROPPED) {
            a.stop();
            TwoReplicas.wipe(world, "/t/replicas/a");
          }
          late.start();
        }
      }
      if (replicated) {
        world.settle();
      } else {
        a.sql("ALTER TABLE t APPLY DELETED MASK SETTINGS mutations_sync = 1");
      }
      world.running().forEach(one -> assertThat(rows(one)).isEqualTo(rows(late)));
      return new Outcome(accepted, rows(late));
    }
  }

  private static void fill(SimWorld world, SimReplica into, boolean replicated) {
    world.everywhere(
        "CREATE TABLE t (x Int32, u Int32 DEFAULT 5, w Int32, m Int64 MATERIALIZED w + 1) ENGINE = "
            + (replicated ? "ReplicatedMergeTree('/t', '{replica}')" : "MergeTree")
            + " ORDER BY x SETTINGS min_rows_for_wide_part = 3, min_bytes_for_wide_part = 0,"
            + " max_bytes_to_merge_at_max_space_in_pool = 1");
    into.sql("INSERT INTO t VALUES (1, 10, 100), (2, 20, 200)");
    into.sql("INSERT INTO t VALUES (1, 30, 300), (2, 40, 400), (3, 50, 500)");
  }

  private static boolean accepts(SimReplica on, String command, int sync) {
    try {
      on.sql(
          "ALTER TABLE t %s SETTINGS mutations_sync = %s, alter_sync = %s"
              .formatted(command, sync, sync));
      return true;
    } catch (EngineException e) {
      assertThat(e.code())
          .as(e.getMessage())
          .isNotIn(ErrorCode.UNFINISHED, ErrorCode.SYNTAX_ERROR, ErrorCode.LOGICAL_ERROR);
      return false;
    }
  }

  private static List<String> rows(SimReplica of) {
    return of.sql(
        "SELECT * FROM t ORDER BY _part, x SETTINGS asterisk_include_materialized_columns = 1");
  }
}
