package io.coppice.simulation.model;

import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Runs seeds and scripts, tells known faults from new ones, and shrinks the scripts of those. */
final class Search {
  private final PlantedFault fault;
  final Report report = new Report();

  /**
   * A script that has run.
   *
   * @param met the known faults whose causes it has met
   */
  record Result(Script script, Optional<Finding> finding, Set<KnownFault> met) {
    /** Which route a read takes depends on the reads before it, unless it takes all. */
    boolean needsEveryRoute() {
      return finding
          .filter(
              one -> one.kind == Finding.Kind.ROUTES_DIFFER || one.kind == Finding.Kind.FAILED_READ)
          .isPresent();
    }

    @Override
    public String toString() {
      return finding.map(Finding::getMessage).orElse("no finding") + "\n\n" + script + "\n";
    }
  }

  Search(PlantedFault fault) {
    this.fault = fault;
  }

  /** Runs a script that a failure has printed, with all routes of reading. */
  static void requirePasses(String script) {
    Result result = new Search(PlantedFault.NONE).replay(Script.parse(script), true, Set.of());
    if (result.finding().isPresent()) {
      throw new AssertionError(result.toString(), result.finding().get());
    }
  }

  /** Draws and runs the script of a seed. Returns it if it fails for no known cause. */
  Optional<Result> explore(long seed) {
    Result result = draw(seed);
    report.scripts++;
    if (result.finding().isEmpty()) {
      return Optional.empty();
    }
    // A known fault is the cause only if the script passes without the lines that meet it.
    for (KnownFault known : result.met()) {
      if (replay(result.script(), result.needsEveryRoute(), Set.of(known)).finding().isEmpty()) {
        report.known(known.name(), seed);
        return Optional.empty();
      }
    }
    if (result.met().isEmpty()) {
      return Optional.of(result);
    }
    Result without = replay(result.script(), result.needsEveryRoute(), KnownFault.ALL);
    if (without.finding().isEmpty()) {
      report.known("several", seed);
      return Optional.empty();
    }
    return Optional.of(without);
  }

  Result draw(long seed) {
    Generator generator = new Generator(seed);
    // A known fault ends its script, and could hide a new one. So most scripts avoid the causes.
    Set<KnownFault> avoided = seed % 3 == 0 ? Set.of() : KnownFault.ALL;
    return run(generator.world, false, avoided, report, generator::play);
  }

  Result replay(Script script, boolean everyRoute, Set<KnownFault> avoided) {
    return run(
        script.world(), everyRoute, avoided, new Report(), run -> script.lines().forEach(run::run));
  }

  private Result run(
      Script.World world,
      boolean everyRoute,
      Set<KnownFault> avoided,
      Report counts,
      Consumer<ModelRun> lines) {
    ModelRun run = new ModelRun(new Machines(world, fault), everyRoute, avoided, counts);
    Optional<Finding> finding = Optional.empty();
    try (run) {
      lines.accept(run);
      run.finish();
    } catch (Abandoned e) {
      counts.abandoned.merge(e.getMessage(), 1, Integer::sum);
    } catch (Finding e) {
      finding = Optional.of(e);
    } catch (AssertionError | RuntimeException e) {
      finding = Optional.of(new Finding(Finding.Kind.BROKEN_INVARIANT, e.toString(), e));
    }
    return new Result(new Script(world, run.lines), finding, run.met);
  }

  /** Removes lines, rows and clauses while the script fails in the same way. */
  Result shrink(Result failure, Set<KnownFault> avoided) {
    return new Shrinker(failure, script -> replay(script, failure.needsEveryRoute(), avoided))
        .shrink();
  }
}
