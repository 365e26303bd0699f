package io.coppice.simulation.hunt;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimWorld;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulation")
@Tag("extended")
class HuntTest {
  /** Each kind of story has a million seeds; this is the offset into them. */
  private static final long FIRST = Math.floorMod(Seeds.seed(), 989_999);

  @Tag("sweep")
  @Test
  void storiesEndWellAndTakeEveryRarePath() {
    Hunt hunt = new Hunt(Variant.SOUND);
    int seeds = Seeds.count(Sweep.size(15, 500));
    assertThat(hunt.run(FIRST, seeds, Optional.empty())).as("seeds that failed").isEmpty();
    if (Sweep.isLong()) { // a few seeds cannot reach every rare path
      for (long next = FIRST + seeds;
          !hunt.neverHit().isEmpty() && next < FIRST + 10_000;
          next += 50) {
        assertThat(hunt.run(next, 50, Optional.empty())).as("seeds that failed").isEmpty();
      }
      assertThat(hunt.neverHit()).isEmpty();
    }
  }

  @Tag("sweep")
  @Test
  void restoresInBadWeatherEndWell() {
    assertThat(
            new Hunt(Variant.SOUND)
                .run(
                    Hunt.FIRST_RESTORE_SEED + FIRST,
                    Seeds.count(Sweep.size(5, 60), 100),
                    Optional.empty()))
        .as("seeds that failed")
        .isEmpty();
  }

  @Tag("sweep")
  @Test
  void storiesBesideAServerEndWell() {
    assertThat(
            new Hunt(Variant.SOUND)
                .run(
                    Hunt.FIRST_SERVER_SEED + FIRST,
                    Seeds.count(Sweep.size(5, 50)),
                    Optional.empty()))
        .as("seeds that failed")
        .isEmpty();
  }

  @Tag("sweep")
  @Tag("slow")
  @Test
  void storiesWithProjectionsEndWell() {
    assertThat(
            new Hunt(Variant.SOUND)
                .run(
                    Hunt.FIRST_PROJECTION_SEED + FIRST,
                    Seeds.count(Sweep.size(2, 40)),
                    Optional.empty()))
        .as("seeds that failed")
        .isEmpty();
  }

  @Tag("sweep")
  @Test
  void storiesOfSharedReplicasEndWell() {
    assertThat(
            new Hunt(Variant.SOUND)
                .run(
                    Hunt.FIRST_SHARED_SEED + FIRST,
                    Seeds.count(Sweep.size(3, 60)),
                    Optional.empty()))
        .as("seeds that failed")
        .isEmpty();
  }

  @Tag("sweep")
  @Test
  void aSeedTellsTheSameStoryEachTime() {
    int seeds = Sweep.size(2, 15);
    Set<List<String>> stories = new HashSet<>();
    for (long seed = FIRST; seed < FIRST + seeds; seed++) {
      List<String> once = trace(seed);
      assertThat(trace(seed)).as("seed %d", seed).hasSizeGreaterThan(50).isEqualTo(once);
      stories.add(once);
    }
    assertThat(stories).hasSize(seeds);
  }

  /** Spares the stories in which a flaw can hardly matter. */
  private static boolean touches(Variant variant, long seed) {
    Plot plot;
    try (SimWorld world = new SimWorld(seed)) {
      plot = Hunt.plot(seed, world.random());
    }
    return switch (variant) {
      case SOUND, RESTORES_UNCLAIMED, RESTORES_WITHOUT_IDS, OVERLOOKS_SERVERS -> true;
      case DECIDES_BY_CACHE -> plot.theme() == Plot.Theme.DROPS;
      case UNKNOWN_IS_FAILED, NO_FENCE -> plot.weather().faults() > 0.01;
      case UNLINKS_BEFORE_COMMIT -> plot.partitions() == 1 && plot.has(Plot.Feature.MUTATIONS);
      case RESERVES_UNCHECKED ->
          plot.partitions() == 1 && plot.replicas() > 1 && plot.pace().toMillis() >= 1000;
      case POINTER_WITHOUT_QUEUE -> plot.has(Plot.Feature.CRASHES) && plot.replicas() > 1;
      case COMMITS_BEFORE_SYNC, PROJECTIONS_NOT_SYNCED -> plot.has(Plot.Feature.CRASHES);
    };
  }

  private static List<String> trace(long seed) {
    List<String> lines = new ArrayList<>();
    assertThat(new Hunt(Variant.SOUND).tell(seed, Optional.of(lines::add))).isEmpty();
    return lines;
  }

  @Tag("slow")
  @Test
  void everyBrokenProtocolIsCaughtInAStoryThatTheSoundOnePasses() {
    for (Variant variant : EnumSet.complementOf(EnumSet.of(Variant.SOUND))) {
      Hunt hunt = new Hunt(variant);
      long first =
          switch (variant) {
            case RESTORES_UNCLAIMED, RESTORES_WITHOUT_IDS -> Hunt.FIRST_RESTORE_SEED;
            case OVERLOOKS_SERVERS -> Hunt.FIRST_SERVER_SEED;
            case PROJECTIONS_NOT_SYNCED -> Hunt.FIRST_PROJECTION_SEED;
            default -> 0;
          };
      long seed =
          LongStream.range(first, first + 100_000)
              .filter(each -> touches(variant, each))
              .limit(400)
              .filter(each -> hunt.tell(each, Optional.empty()).isPresent())
              .findFirst()
              .orElseThrow(() -> new AssertionError(variant + " is never caught"));
      Throwable finding = hunt.tell(seed, Optional.empty()).orElseThrow();
      System.out.println(variant + " is caught by seed " + seed + ": " + finding.getMessage());
      assertThat(finding)
          .hasMessageFindingMatch(
              "lost|stale read|no rest|differ|back from the dead|doubled|not updated|updated too often|overlaps|harmed");
      assertThat(new Hunt(Variant.SOUND).tell(seed, Optional.empty())).isEmpty();
    }
  }
}
