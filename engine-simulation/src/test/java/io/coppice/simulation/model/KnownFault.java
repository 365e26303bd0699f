package io.coppice.simulation.model;

import java.util.EnumSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The expected failures. Each has a cause, which says whether a line can meet the fault. A failure
 * is put down to a fault only if its script passes without those lines. Each also has a script in
 * {@code known-faults/}, which must still fail.
 */
enum KnownFault {
  ;

  static final Set<KnownFault> ALL = EnumSet.allOf(KnownFault.class);

  @SuppressWarnings("ImmutableEnumChecker") // a cause has no state
  private final Predicate<Situation> cause;

  KnownFault(Predicate<Situation> cause) {
    this.cause = cause;
  }

  boolean isMetBy(ModelRun run, Line line) {
    return cause.test(new Situation(run, line));
  }

  /** A line that is about to run. */
  private record Situation(ModelRun run, Line line) {
    Stream<ModelRun.Past> earlier(String actions) {
      return run.history.stream().filter(past -> past.line().has(actions));
    }
  }
}
