package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Op;
import io.coppice.fixtures.Sweep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster goes through retried inserts, backups, prunes, interrupted restores and damaged files.
 * After each step its tables and views have each acknowledged row once, and the newest complete
 * backup restores. {@code -Dcoppice.minutes=N} goes on for that long, and {@code
 * -Dcoppice.jobs=REGEX} chooses among the steps.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class BackupLedgerTest {
  private static final List<BackupRun.Step> PLANTED =
      List.of(
          BackupRun.Step.PRUNE_BY_COUNT,
          BackupRun.Step.DEDUPLICATE_BY_BYTES,
          BackupRun.Step.DROP_WITHOUT_ASKING);
  private static final List<BackupRun.Step> ALL =
      Stream.of(BackupRun.Step.values())
          .filter(step -> !PLANTED.contains(step))
          .filter(step -> step.name().matches(System.getProperty("coppice.jobs", ".*")))
          .toList();

  @Test
  void eachRowStaysOnceAndCanBeRestored() {
    TimeSource time = TimeSource.system();
    long end =
        time.monotonicNanos() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    List<AssertionError> failures = new ArrayList<>();
    int runs = 0;
    for (; runs < Seeds.count(Sweep.size(1, 8)) || time.monotonicNanos() - end < 0; runs++) {
      try {
        BackupRun.run(Seeds.seed() + runs, ALL, session -> session);
      } catch (AssertionError e) {
        System.out.println(e.getMessage()); // a long run goes on to find more
        failures.add(e);
      }
    }
    System.out.printf("seeds from %s: %s runs, %s failed%n", Seeds.seed(), runs, failures.size());
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
  }

  @Tag("slow")
  @Test
  void aPruneThatOnlyCountsIsCaught() {
    isCaught(
        List.of(BackupRun.Step.BACK_UP_PARTLY, BackupRun.Step.PRUNE_BY_COUNT),
        op -> op,
        "a complete backup is left");
  }

  @Tag("slow")
  @Test
  void aRestoreThatReplicasDoNotRecordIsCaught() {
    isCaught(
        List.of(BackupRun.Step.INTERRUPT_A_RESTORE),
        op -> op.path().endsWith("/coppice_unfinished_restores") ? Op.check("/", Op.ANY) : op,
        "the RESTORE resumes|a finding about|rows of k");
  }

  @Tag("slow")
  @Test
  void aDropOfTheLastCopyIsCaught() {
    isCaught(List.of(BackupRun.Step.DROP_WITHOUT_ASKING), op -> op, "the last copy");
  }

  @Tag("slow")
  @Test
  void idsOfBytesAreCaught() {
    isCaught(List.of(BackupRun.Step.DEDUPLICATE_BY_BYTES), op -> op, "rows with equal bytes");
  }

  @Tag("slow")
  @Test
  void aRetryThatFindsNoIdIsCaught() {
    isCaught(
        List.of(BackupRun.Step.RETRY_WITH_A_DEFAULT_OF_THE_CLOCK),
        op -> op.path().contains("/deduplication_hashes/") ? Op.check("/", Op.ANY) : op,
        "surplus rows of k");
  }

  private static void isCaught(
      List<BackupRun.Step> steps, UnaryOperator<Op> fault, String finding) {
    assertThatThrownBy(
            () ->
                LongStream.range(0, 10)
                    .forEach(
                        seed ->
                            BackupRun.run(
                                seed,
                                steps,
                                session -> RunbookSimulationTest.changing(session, fault))))
        .hasMessageFindingMatch(finding);
  }
}
