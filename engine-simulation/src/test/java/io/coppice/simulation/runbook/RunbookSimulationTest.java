package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.simulation.ddl.NoCatchUp;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An operator does the runbook's jobs in a cluster with producers, views, a Replicated database and
 * shared tables, among lost replies and power cuts. Each acknowledged row must end up once wherever
 * it belongs, or the status must name the table. {@code -Dcoppice.minutes=N} goes on for that long.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class RunbookSimulationTest {
  private static final List<Job> ALL = List.of(Job.values());

  @Test
  void eachAcknowledgedRowIsWhereItBelongsOnce() {
    TimeSource time = TimeSource.system();
    long end =
        time.monotonicNanos() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    int count = Seeds.count(Sweep.size(1, ALL.size()), 2 * ALL.size());
    List<RunbookRun.Outcome> outcomes = new ArrayList<>();
    List<AssertionError> failures = new ArrayList<>();
    for (long seed = Seeds.seed();
        seed < Seeds.seed() + count || time.monotonicNanos() - end < 0;
        seed++) {
      try {
        outcomes.add(RunbookRun.run(seed, ALL, (session, restoring) -> session));
      } catch (AssertionError e) {
        System.out.println(e.getMessage()); // a long run goes on to find more
        failures.add(e);
      }
    }
    System.out.printf(
        "seeds from %s: %s runs, %s jobs, %s acknowledged rows, %s losses that the status reported%n",
        Seeds.seed(),
        outcomes.size(),
        outcomes.stream().mapToInt(one -> one.jobs().size()).sum(),
        outcomes.stream().mapToLong(RunbookRun.Outcome::rowCount).sum(),
        outcomes.stream().mapToInt(RunbookRun.Outcome::reportedLosses).sum());
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
    assertThat(outcomes).allMatch(one -> one.rowCount() > 0);
  }

  @Tag("slow")
  @Test
  void aReplicaThatTakesInsertsBeforeItHasRunItsLogIsCaught() {
    isCaught(
        Job.RETURN_OF_A_REPLICA,
        (session, restoring) -> new NoCatchUp(session),
        "missing rows of r.(again|late)");
  }

  /** Replicas that seem to be of release ba281d02 know a target's marks by the views alone. */
  @Tag("slow")
  @Test
  void marksThatDoNotNameTheirSourceAreCaught() {
    isCaught(
        Job.RETURN_OF_A_REPLICA,
        (session, restoring) ->
            changing(
                session,
                op ->
                    ReplicaMark.parse(text(op))
                        .map(mark -> new ReplicaMark(mark.hostVersion(), false, true, false).text())
                        .map(text -> withText(op, text))
                        .orElse(op)),
        "missing rows of " + Operator.TOTAL);
  }

  @Tag("slow")
  @Test
  void aRestoreThatLeavesMarksAheadOfTheRowsIsCaught() {
    isCaught(
        Job.RESTORE_A_BACKUP,
        (session, restoring) ->
            changing(
                session,
                op ->
                    restoring.getAsBoolean()
                            && op.path().contains("/1/temp/coppice_producers/marks/")
                        ? Op.check("/", Op.ANY)
                        : op),
        "missing rows of r.(src|dst|pool)");
  }

  /** The other replicas then have marks that are behind their rows when ZooKeeper is lost. */
  @Tag("slow")
  @Test
  void logEntriesThatHideTheirMarksAreCaught() {
    isCaught(
        Job.RESTORE_ZOOKEEPER,
        (session, restoring) ->
            changing(
                session,
                op ->
                    op.path().endsWith("/log/log-")
                        ? withText(
                            op, text(op).replace("block_id: coppice_v1:", "block_id: other:"))
                        : op),
        "surplus rows of");
  }

  private static String text(Op op) {
    return new String(op.data(), StandardCharsets.UTF_8);
  }

  private static Op withText(Op op, String text) {
    return new Op(op.kind(), op.path(), text.getBytes(StandardCharsets.UTF_8), op.version());
  }

  static Coordinator changing(Coordinator sound, UnaryOperator<Op> change) {
    return new ForwardingCoordinator(sound) {
      @Override
      public List<MultiResult> pipeline(List<List<Op>> transactions) {
        return session.pipeline(
            transactions.stream().map(ops -> ops.stream().map(change).toList()).toList());
      }
    };
  }

  private static void isCaught(Job job, RunbookRun.Fault fault, String finding) {
    assertThatThrownBy(
            () ->
                LongStream.range(0, 10).forEach(seed -> RunbookRun.run(seed, List.of(job), fault)))
        .hasMessageFindingMatch(finding);
  }
}
