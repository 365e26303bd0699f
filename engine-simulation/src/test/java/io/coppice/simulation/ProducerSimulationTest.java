package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.fixtures.Sweep;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Producers, their zombies and grouped inserts, among lost replies, power cuts and replicas of
 * other versions. Each table must end with every row once.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class ProducerSimulationTest {
  /** About one seed in a hundred has the race for a mark. This one does, so the search is short. */
  private static final long FIRST_SEED = 106;

  @Test
  void everyTableHasEveryRowOnce() {
    AtomicInteger failures = new AtomicInteger();
    Seeds.until(Seeds.count(Sweep.size(2, 25), 60), () -> failures.get() > 0)
        .forEach(seed -> failures.addAndGet(ProducerRun.run(seed, session -> session)));
    assertThat(failures.get()).as("statements that failed and were sent again").isPositive();
  }

  @Tag("slow")
  @Test
  void aMarkThatIsWrittenWithoutItsVersionIsCaught() {
    isCaught(
        ops ->
            ops.stream()
                .map(
                    op ->
                        op.kind() == Op.Kind.SET && op.path().contains("/marks/")
                            ? new Op(op.kind(), op.path(), op.data(), Op.ANY)
                            : op)
                .toList(),
        "rows of|zombie|lacks the rows");
  }

  @Tag("slow")
  @Test
  void aGroupThatRecordsOnlyItsFirstIdIsCaught() {
    isCaught(
        ops ->
            ops.stream()
                .map(
                    op ->
                        op.kind() == Op.Kind.CREATE
                                && op.path().startsWith("/tokens/deduplication_hashes/")
                                && ops.indexOf(op) > 1
                            ? Op.check("/", Op.ANY)
                            : op)
                .toList(),
        "rows with tokens");
  }

  private static void isCaught(UnaryOperator<List<Op>> fault, String finding) {
    UnaryOperator<Coordinator> sessions =
        sound ->
            new ForwardingCoordinator(sound) {
              @Override
              public List<MultiResult> pipeline(List<List<Op>> transactions) {
                return session.pipeline(transactions.stream().map(fault).toList());
              }
            };
    assertThatThrownBy(
            () ->
                LongStream.range(FIRST_SEED, FIRST_SEED + 500)
                    .forEach(seed -> ProducerRun.run(seed, sessions)))
        .hasMessageFindingMatch(finding);
  }
}
