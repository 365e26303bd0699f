package io.coppice.simulation.move;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.fixtures.Sweep;
import io.coppice.protocol.TableStatus;
import io.coppice.query.shard.TableStatuses;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulation")
@Tag("sweep")
class ShardMoveSimulationTest {
  private static final int MAX_SEEDS_FOR_A_FAULT = 400;

  private static void run(
      long first,
      int seeds,
      UnaryOperator<Coordinator> sessions,
      BiPredicate<TableStatus, TableStatus> canTakeOver) {
    for (long seed = first; seed < first + seeds; seed++) {
      try (MoveWorld grid = new MoveWorld(seed, sessions)) {
        new MoveRun(grid, canTakeOver).play();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }

  @Test
  @Tag("extended")
  void noRowIsLostOrDoubledAndNoneMissesAMutation() {
    run(
        Seeds.seed(),
        Seeds.count(Sweep.size(2, 25)),
        UnaryOperator.identity(),
        TableStatuses::canTakeOver);
  }

  @Test
  void aFailoverThatComparesNoMovesIsCaught() {
    assertThatThrownBy(
            () -> run(0, MAX_SEEDS_FOR_A_FAULT, UnaryOperator.identity(), (failed, next) -> true))
        .hasMessageContaining("a query reads each row once");
  }

  /** Sessions that leave some operations out of the transaction that commits a move. */
  private static UnaryOperator<Coordinator> without(Predicate<Op> omitted) {
    return inner ->
        new ForwardingCoordinator(inner) {
          @Override
          public List<MultiResult> pipeline(List<List<Op>> transactions) {
            return session.pipeline(transactions.stream().map(this::flawed).toList());
          }

          private List<Op> flawed(List<Op> ops) {
            return commitsMove(ops)
                ? ops.stream().map(op -> omitted.test(op) ? Op.check("/", Op.ANY) : op).toList()
                : ops;
          }
        };
  }

  private static boolean commitsMove(List<Op> ops) {
    return ops.stream().anyMatch(op -> text(op).contains("\nCOMMITTED\n"));
  }

  private static String text(Op op) {
    return new String(op.data(), StandardCharsets.UTF_8);
  }

  private static void caught(String check, UnaryOperator<Coordinator> sessions) {
    assertThatThrownBy(() -> run(0, MAX_SEEDS_FOR_A_FAULT, sessions, TableStatuses::canTakeOver))
        .satisfies(e -> System.out.println(e.getMessage().lines().findFirst().orElseThrow()))
        .hasMessageFindingMatch(check);
  }

  @Test
  @Tag("extended")
  void aSourceThatKeepsItsRowsIsCaught() {
    // The mover may be the first to notice that the source does not get empty.
    caught("each row once|keeps getting rows", without(op -> text(op).contains("\ndrop\n")));
  }

  @Test
  @Tag("extended")
  void aMoveThatQueriesDoNotNoticeIsCaught() {
    caught("a query reads each row once", without(op -> op.path().endsWith("/count")));
  }

  @Test
  @Tag("extended")
  void aSourceThatForgetsItsDeduplicationIdsIsCaught() {
    caught(
        "each row once",
        inner ->
            new ForwardingCoordinator(inner) {
              @Override
              public List<MultiResult> pipeline(List<List<Op>> transactions) {
                List<MultiResult> results = session.pipeline(transactions);
                if (transactions.stream().anyMatch(ShardMoveSimulationTest::commitsMove)) {
                  for (String kind : List.of("/t/1/blocks", "/t/1/deduplication_hashes")) {
                    session.multi(
                        session.children(kind).stream()
                            .map(id -> Op.delete(kind + "/" + id))
                            .toList());
                  }
                }
                return results;
              }
            });
  }

  @Test
  @Tag("extended")
  void aMoveThatOverlooksStatementsForAllShardsIsCaught() {
    caught(
        "each mutation once",
        inner ->
            new ForwardingCoordinator(inner) {
              @Override
              public List<Optional<Znode>> read(List<Read> reads) {
                boolean asking =
                    StackWalker.getInstance()
                        .walk(
                            frames ->
                                frames.anyMatch(
                                    frame -> frame.getMethodName().equals("lastFinishedChange")));
                return session.read(
                    asking ? reads.stream().map(any -> Read.data("/absent")).toList() : reads);
              }
            });
  }
}
