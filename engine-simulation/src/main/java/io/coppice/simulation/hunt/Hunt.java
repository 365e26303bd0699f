package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimWorld;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Tells the stories of many seeds: {@code engine-simulation/hunt FIRST [COUNT] [--trace]
 * [--variant=NAME]}. Each failure is printed with the command that tells it again.
 */
public final class Hunt {
  /** From here on stories are longer and have more going on at once. */
  static final long FIRST_HARSH_SEED = 1_000_000;

  /** From here on, for a million seeds, they are about SYSTEM RESTORE REPLICA. */
  static final long FIRST_RESTORE_SEED = 2_000_000;

  /** From here on, for a million seeds, one replica is a model of a ClickHouse server. */
  static final long FIRST_SERVER_SEED = 3_000_000;

  /** From here on, for a million seeds, the tables have projections. */
  static final long FIRST_PROJECTION_SEED = 5_000_000;

  /** From here on, for a million seeds, the replicas share their parts. */
  static final long FIRST_SHARED_SEED = 6_000_000;

  private static final long SEEDS_OF_A_KIND = 1_000_000;
  private static final int SEEDS_PER_LINE = 1000;

  private final Variant variant;
  private final Map<Probe, Long> seedsByProbe = new EnumMap<>(Probe.class);
  private long steps;

  Hunt(Variant variant) {
    this.variant = variant;
  }

  /** Ends with status 1 if a story failed, 2 if the arguments are wrong. */
  public static void main(String[] arguments) {
    List<Long> numbers = new ArrayList<>();
    Optional<Consumer<String>> trace = Optional.empty();
    Variant variant = Variant.SOUND;
    try {
      for (String argument : arguments) {
        if (argument.equals("--trace")) {
          trace = Optional.of(System.out::println);
        } else if (argument.startsWith("--variant=")) {
          variant = Variant.valueOf(argument.substring(argument.indexOf('=') + 1));
        } else {
          numbers.add(Long.parseLong(argument));
        }
      }
      Check.argument(numbers.size() == 1 || numbers.size() == 2, "expected one or two numbers");
    } catch (IllegalArgumentException e) {
      System.err.println(
          e.getMessage()
              + "\nusage: hunt FIRST [COUNT] [--trace] [--variant=NAME], of "
              + List.of(Variant.values()));
      System.exit(2);
    }
    System.exit(
        new Hunt(variant)
                .run(numbers.get(0), numbers.size() > 1 ? numbers.get(1) : 1, trace)
                .isEmpty()
            ? 0
            : 1);
  }

  /** Prints what it finds and a summary; gives the seeds that failed. */
  List<Long> run(long first, long count, Optional<Consumer<String>> trace) {
    long startNanos = TimeSource.system().monotonicNanos();
    List<Long> failed = new ArrayList<>();
    for (long seed = first; seed < first + count; seed++) {
      Optional<Throwable> failure = tell(seed, trace);
      if (failure.isPresent()) {
        failed.add(seed);
        System.out.println(
            "engine-simulation/hunt "
                + seed
                + " --trace"
                + (variant == Variant.SOUND ? "" : " --variant=" + variant)
                + "  # "
                + failure.get().getMessage());
        trace.ifPresent(wanted -> failure.get().printStackTrace(System.out));
      }
      if ((seed - first + 1) % SEEDS_PER_LINE == 0) {
        System.out.println("through with seed " + seed);
      }
    }
    System.out.printf(
        "%s seeds from %s, %s failed, %s events, %s ms%nseeds by probe: %s%n",
        count,
        first,
        failed.size(),
        steps,
        (TimeSource.system().monotonicNanos() - startNanos) / 1_000_000,
        seedsByProbe);
    return failed;
  }

  /** What went wrong in the story of a seed. */
  Optional<Throwable> tell(long seed, Optional<Consumer<String>> trace) {
    try (SimWorld world = new SimWorld(seed)) {
      trace.ifPresent(world::traceTo);
      Plot plot = plot(seed, world.random());
      if (among(seed, FIRST_RESTORE_SEED)) {
        new RestoreStory(world, plot, variant).tell();
      } else {
        new Story(world, plot, variant).tell();
      }
      steps += world.steps();
      for (Probe probe : Probe.values()) {
        seedsByProbe.merge(probe, Math.min(1, world.hits(probe)), Long::sum);
      }
      return Optional.empty();
    } catch (RuntimeException | AssertionError e) {
      return Optional.of(e);
    }
  }

  /** What the story of a seed is about, by the first use of its chance. */
  static Plot plot(long seed, SplittableRandom random) {
    if (among(seed, FIRST_SHARED_SEED)) {
      return Plot.draw(random.split(), seed % 4 == 0).shared();
    }
    if (among(seed, FIRST_PROJECTION_SEED)) {
      return Plot.draw(random.split(), false).withProjections();
    }
    return among(seed, FIRST_SERVER_SEED)
        ? Plot.draw(random.split(), false).besideServer()
        : Plot.draw(random.split(), seed >= FIRST_HARSH_SEED);
  }

  private static boolean among(long seed, long first) {
    return first <= seed && seed < first + SEEDS_OF_A_KIND;
  }

  /** The rare paths that no story has taken so far. */
  List<Probe> neverHit() {
    return Stream.of(Probe.values())
        .filter(probe -> !probe.name().startsWith("SHARED_")) // they have their own scenario
        .filter(probe -> probe != Probe.BACKLOG_SHORTENED && probe != Probe.PRODUCER_OVERTAKEN)
        .filter(probe -> seedsByProbe.getOrDefault(probe, 0L) == 0)
        .toList();
  }
}
