package io.coppice.simulation.size;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.size.ReplicaWalk.Job;
import io.coppice.simulation.size.ReplicaWalk.Many;
import io.coppice.simulation.size.ReplicaWalk.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** At ten times the size, no work of a replicated table grows faster than its job. */
@Tag("sweep")
@Tag("extended")
class ReplicaGrowthTest {
  @ParameterizedTest
  @EnumSource(Many.class)
  void costsFollowTheJob(Many many) {
    assertThat(
            excesses(
                many,
                Sweep.size(6, 30),
                session -> session,
                walk -> walk.mergesAndMutations().theRest()))
        .isEmpty();
  }

  /** Each plan once listed the block numbers of every partition. */
  @Test
  void aPlanThatReadsEveryPartitionIsFound() {
    assertThat(
            excesses(Many.PARTITIONS, 6, ReadingAllNumbers::new, ReplicaWalk::mergesAndMutations))
        .anyMatch(line -> line.startsWith("requests of inserts and their merges"))
        .anyMatch(line -> line.startsWith("requests of DELETE of one row"))
        .anyMatch(line -> line.contains(" of UPDATE of all rows"));
  }

  private static List<String> excesses(
      Many many, int size, UnaryOperator<Coordinator> fault, UnaryOperator<ReplicaWalk> route) {
    List<Map<String, Step>> walks = new ArrayList<>();
    // The first walk loads the classes.
    for (int each : List.of(2, size, 10 * size)) {
      try (ReplicaWalk walk = new ReplicaWalk(many, each, fault)) {
        walks.add(route.apply(walk).steps());
      }
    }
    List<String> found = new ArrayList<>();
    walks
        .get(1)
        .forEach(
            (name, step) -> {
              Meter.Cost few = step.cost();
              Meter.Cost more = walks.get(2).get(name).cost();
              System.out.printf(
                  "%s and %s %s, %s: %s, %s%n", size, 10 * size, many, name, few, more);
              long listing = step.job() == Job.SAME ? 1 : 10;
              long requests =
                  step.job() == Job.NONE
                      ? 0
                      : (step.job() == Job.EACH ? 10 : 1) * few.requests() * 5 / 4 + 5;
              excess("requests of " + name, more.requests(), requests).ifPresent(found::add);
              excess("names of " + name, more.names(), listing * (2 * few.names() + 5))
                  .ifPresent(found::add);
              excess("bytes of " + name, more.bytes(), listing * 2 * few.bytes() + 500_000)
                  .ifPresent(found::add);
            });
    return found;
  }

  private static Optional<String> excess(String what, long count, long limit) {
    return count > limit
        ? Optional.of(what + ": " + count + ", at most " + limit)
        : Optional.empty();
  }

  private static final class ReadingAllNumbers extends ForwardingCoordinator {
    private static final String COUNTERS = "/t/block_numbers";

    ReadingAllNumbers(Coordinator session) {
      super(session);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      if (reads.stream().anyMatch(read -> read.path().startsWith(COUNTERS + "/"))) {
        session.read(
            session.children(COUNTERS).stream()
                .map(id -> Read.children(COUNTERS + "/" + id))
                .toList());
      }
      return session.read(reads);
    }
  }
}
