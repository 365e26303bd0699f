package io.coppice.simulation.story;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Transactions on replicated tables, among lost replies, power cuts, merges, stalled queues and
 * replicas that are cloned. See {@link TransactionRun}, and {@link RestoreRun} for a ZooKeeper that
 * loses znodes.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class TransactionSimulationTest {
  @Test
  void everyReplicaShowsWholeTransactionsAndEachCountsOnce() {
    SeededRuns.pass(
        Sweep.size(1, 15), world -> new TransactionRun(world, session -> session).play());
  }

  /** A failed commit left a number inside a hidden part, and one inside that part's next merge. */
  @Test
  @Tag("slow")
  void aMergeDoesNotWaitForATransactionThatWasNeverCommitted() {
    try (SimWorld world = new SimWorld(280_010)) {
      new TransactionRun(world, session -> session).play();
    }
  }

  @Test
  void entriesThatDoNotListTheirTransactionAreCaught() {
    isCaught(
        TransactionRun.TORN,
        changing(
            op ->
                new Op(
                    op.kind(),
                    op.path(),
                    op.path().endsWith("/log/log-")
                        ? new String(op.data(), UTF_8)
                            .replace("coppice_v1_transaction", "other")
                            .getBytes(UTF_8)
                        : op.data(),
                    op.version())));
  }

  @Tag("slow")
  @Test
  void aCommitWithoutItsIdsIsCaught() {
    isCaught(TransactionRun.TWICE, PlantedFaults.ignoring("CREATE /\\w+/deduplication_hashes/.*"));
  }

  @Tag("slow")
  @Test
  void aCommitInOneMultiForEachTableIsCaught() {
    isCaught(
        TransactionRun.TORN + "|" + TransactionRun.TWICE + "|repeat earlier inserts",
        sound ->
            new ForwardingCoordinator(sound) {
              @Override
              public List<MultiResult> pipeline(List<List<Op>> transactions) {
                List<Op> all = transactions.size() == 1 ? transactions.get(0) : List.of();
                List<Op> early = all.stream().filter(op -> op.path().startsWith("/u/")).toList();
                if (early.isEmpty() || early.size() == all.size()) {
                  return super.pipeline(transactions);
                }
                List<Op> late = new ArrayList<>(all);
                if (super.pipeline(List.of(early)).get(0) instanceof MultiResult.Committed) {
                  late.replaceAll(op -> early.contains(op) ? Op.check("/", Op.ANY) : op);
                }
                return super.pipeline(List.of(late));
              }
            });
  }

  @Tag("slow")
  @Test
  void aStartThatForgetsThePendingTransactionsIsCaught() {
    SeededRuns.fail(
        TransactionRun.TORN,
        world -> new TransactionRun(world, session -> session).forgetting("pending").play());
  }

  @Tag("slow")
  @Test
  void aStartThatForgetsWhichTablesAreBehindIsCaught() {
    SeededRuns.fail(
        TransactionRun.TORN,
        world -> new TransactionRun(world, session -> session).forgetting("tables").play());
  }

  @Test
  void noRestoreShowsAPartOfATransaction() {
    SeededRuns.pass(Sweep.size(2, 40), world -> new RestoreRun(world, session -> session).play());
  }

  @Tag("slow")
  @Test
  void aRestoreThatReservesNoPartnersIsCaught() {
    UnaryOperator<Coordinator> fault =
        PlantedFaults.ignoring("(CREATE|CHECK_ABSENT) /\\w+\\.coppice_restore.*");
    SeededRuns.fail(TransactionRun.TORN, world -> new RestoreRun(world, fault).play());
  }

  private static void isCaught(String finding, UnaryOperator<Coordinator> fault) {
    SeededRuns.fail(finding, world -> new TransactionRun(world, fault).play());
  }

  private static UnaryOperator<Coordinator> changing(UnaryOperator<Op> change) {
    return sound ->
        new ForwardingCoordinator(sound) {
          @Override
          public List<MultiResult> pipeline(List<List<Op>> transactions) {
            return super.pipeline(
                transactions.stream().map(ops -> ops.stream().map(change).toList()).toList());
          }
        };
  }
}
