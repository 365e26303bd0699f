package io.coppice.simulation.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.health.SharedCleanup;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.SharedState;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random runs of shared replicas, and planted faults that their checks must catch. */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class SharedStorageSimulationTest {
  private static final long FIRST = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(3, 40));
  private static final int SEEDS_TO_CATCH = 200;
  private static final String LOST = "needed objects that were deleted|recovered parts with";

  private final Set<Probe> unseen =
      EnumSet.of(
          Probe.SHARED_MERGE_AWAITED,
          Probe.SHARED_RESULT_REFUSED,
          Probe.SHARED_OBJECT_INHERITED,
          Probe.SHARED_PART_DELETED,
          Probe.SHARED_ORPHAN_DELETED,
          Probe.SHARED_LIST_CLONED,
          Probe.IN_DOUBT_COMMITTED,
          Probe.IN_DOUBT_NOT_COMMITTED);

  private void run(LongStream seeds, UnaryOperator<Coordinator> fault) {
    run(seeds, fault, UnaryOperator.identity());
  }

  private void run(
      LongStream seeds, UnaryOperator<Coordinator> fault, UnaryOperator<Disk> localFiles) {
    for (var next = seeds.iterator(); next.hasNext(); ) {
      long seed = next.nextLong();
      try (SharedWorld shared = new SharedWorld(seed, fault)) {
        shared.store.decorateLocalFiles(localFiles);
        new SharedRun(shared).run();
        unseen.removeIf(probe -> shared.world.hits(probe) > 0);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }

  @Test
  void noNeededObjectIsDeletedAndAllGarbageGoes() {
    run(Seeds.until(SEEDS, () -> SEEDS < 20 || unseen.isEmpty()), UnaryOperator.identity());
    assertThat(unseen).doesNotContain(Probe.SHARED_PART_DELETED);
    assertThat(SEEDS < 20 || unseen.isEmpty()).as("no run has reached %s", unseen).isTrue();
  }

  /** In this seed an upload arrives ten seconds after its machine has lost power. */
  @Test
  @Tag("kept")
  void anUploadThatOutlivesItsMachineIsSwept() {
    run(LongStream.of(220_036), UnaryOperator.identity());
    assertThat(unseen).doesNotContain(Probe.SHARED_ORPHAN_DELETED);
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    List<List<String>> traces = List.of(new ArrayList<>(), new ArrayList<>());
    for (List<String> trace : traces) {
      try (SharedWorld shared = new SharedWorld(FIRST)) {
        shared.world.traceTo(trace::add);
        new SharedRun(shared).run();
      }
    }
    assertThat(traces.get(0)).hasSizeGreaterThan(100).isEqualTo(traces.get(1));
  }

  @Test
  void aCollectorThatIgnoresHoldsIsCaught() {
    requireCaught(emptying(path -> path.endsWith("/coppice_holds")), LOST);
  }

  @Test
  void ignoredLeasesAreCaught() {
    requireCaught(emptying(path -> path.endsWith("/coppice_readers")), "a leased reader");
  }

  @Test
  void aSweepThatIgnoresOpenWritersIsCaught() {
    requireCaught(emptying(path -> path.endsWith("/writers")), LOST);
  }

  @Test
  void holdsThatAreNeverReleasedAreCaught() {
    requireCaught(
        skipping(op -> op.kind() == Op.Kind.DELETE && op.path().matches(".*/coppice_holds/\\d.*")),
        "garbage that stays");
  }

  @Test
  void aCopyOfTheListThatLagsBehindTheCollectorIsCaught() {
    requireCaught(
        session ->
            new ForwardingCoordinator(session) {
              private final Map<Read, List<Optional<Znode>>> first = new HashMap<>();

              @Override
              public List<Optional<Znode>> read(List<Read> reads) {
                List<Optional<Znode>> now = super.read(reads);
                boolean copying =
                    reads.equals(List.of(Read.children("/t/coppice_shared/parts")))
                        && callers().contains(SharedState.class.getName());
                return copying && !now.get(0).map(Znode::children).orElse(List.of()).isEmpty()
                    ? first.computeIfAbsent(reads.get(0), any -> now)
                    : now;
              }
            },
        "the newest copy of the part list");
  }

  @Test
  void aPackedPartThatIsNotSyncedIsCaught() {
    UnaryOperator<Disk> forgetful =
        disk ->
            new FaultyDisk(disk).skipSyncs(path -> path.matches(".*/tmp-fetch.*/checksums.txt"));
    assertThatThrownBy(
            () ->
                run(
                    LongStream.range(Seeds.FIXED, SEEDS_TO_CATCH),
                    UnaryOperator.identity(),
                    forgetful))
        .hasMessageContaining("parts that a power cut has torn");
  }

  /** In some seeds another check notices the fault first. The search then goes on. */
  private void requireCaught(UnaryOperator<Coordinator> fault, String finding) {
    Predicate<String> expected = Pattern.compile(finding).asPredicate();
    Optional<Throwable> caught =
        LongStream.range(Seeds.FIXED, SEEDS_TO_CATCH)
            .mapToObj(seed -> catchThrowable(() -> run(LongStream.of(seed), fault)))
            .filter(failure -> failure != null && expected.test(failure.getMessage()))
            .findFirst();
    assertThat(caught).as("a seed that fails with: %s", finding).isPresent();
  }

  /** The cleanup finds no children below these znodes. */
  private static UnaryOperator<Coordinator> emptying(Predicate<String> paths) {
    return session ->
        new ForwardingCoordinator(session) {
          @Override
          public List<Optional<Znode>> read(List<Read> reads) {
            return super.read(
                reads.stream()
                    .map(
                        read ->
                            paths.test(read.path()) && collecting() ? Read.data(read.path()) : read)
                    .toList());
          }
        };
  }

  private static List<String> callers() {
    return StackWalker.getInstance()
        .walk(frames -> frames.map(StackWalker.StackFrame::getClassName).toList());
  }

  private static boolean collecting() {
    List<String> callers = callers();
    return callers.contains(SharedCleanup.class.getName())
        && !callers.contains(SharedHolds.class.getName());
  }

  /** These operations of replicas only check that their znodes exist. */
  private static UnaryOperator<Coordinator> skipping(Predicate<Op> which) {
    return session ->
        new ForwardingCoordinator(session) {
          @Override
          public List<MultiResult> pipeline(List<List<Op>> transactions) {
            return super.pipeline(transactions.stream().map(this::changed).toList());
          }

          private List<Op> changed(List<Op> ops) {
            boolean fenced = ops.get(0).kind() == Op.Kind.CHECK;
            return ops.stream()
                .map(op -> fenced && which.test(op) ? Op.check(op.path(), Op.ANY) : op)
                .toList();
          }
        };
  }
}
