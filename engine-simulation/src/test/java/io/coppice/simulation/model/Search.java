package io.coppice.simulation.model;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Runs seeds and scripts, and shrinks those that fail. */
final class Search {
  private static final Set<Threshold> DRAWN =
      EnumSet.of(
          Threshold.FINAL_LONE_ROWS,
          Threshold.FINAL_LARGE_PART_TIMES,
          Threshold.KEY_SEARCHED_ROWS,
          Threshold.SCAN_BOUNDED_GRANULES,
          Threshold.SCAN_UNANALYSED_ROWS,
          Threshold.MUTATION_SET_BYTES,
          Threshold.BUFFERED_PART_BYTES,
          Threshold.BUFFERED_DIRECTORY_BYTES,
          Threshold.BUSY_COMMITS,
          Threshold.PATCH_SHARE,
          Threshold.PATCH_ROWS,
          Threshold.PATCH_APPLIED_ROWS,
          Threshold.REDO_LOG_BYTES);

  private final PlantedFault fault;
  final Report report = new Report();

  /** A script that has run. */
  record Result(Script script, Optional<Finding> finding) {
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
    Result result = new Search(PlantedFault.NONE).replay(Script.parse(script), true);
    if (result.finding().isPresent()) {
      throw new AssertionError(result.toString(), result.finding().get());
    }
  }

  /** Draws and runs the script of a seed. Returns it if it fails. */
  Optional<Result> explore(long seed) {
    Generator generator = new Generator(seed);
    Result result = run(generator.world, false, report, generator::play);
    report.scripts++;
    return result.finding().map(any -> result);
  }

  Result replay(Script script, boolean everyRoute) {
    return run(script.world(), everyRoute, new Report(), run -> script.lines().forEach(run::run));
  }

  private Result run(
      Script.World world, boolean everyRoute, Report counts, Consumer<ModelRun> lines) {
    ModelRun run = new ModelRun(new Machines(world, fault), everyRoute, counts);
    Optional<Finding> finding = Optional.empty();
    try (SmallThresholds small = SmallThresholds.draw(world.seed(), DRAWN::contains);
        run) {
      lines.accept(run);
      run.finish();
    } catch (Abandoned e) {
      counts.abandoned.merge(e.getMessage(), 1, Integer::sum);
    } catch (Finding e) {
      finding = Optional.of(e);
    } catch (AssertionError | RuntimeException e) {
      finding = Optional.of(new Finding(Finding.Kind.BROKEN_INVARIANT, e.toString(), e));
    }
    return new Result(new Script(world, run.lines), finding);
  }

  /** Removes lines, rows and clauses while the script fails in the same way. */
  Result shrink(Result failure) {
    return new Shrinker(failure, script -> replay(script, failure.needsEveryRoute())).shrink();
  }
}
