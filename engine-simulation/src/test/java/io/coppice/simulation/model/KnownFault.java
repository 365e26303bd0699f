package io.coppice.simulation.model;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The expected failures. Each has a cause, which says whether a line can meet the fault. A failure
 * is put down to a fault only if its script passes without those lines. Each also has a script in
 * {@code known-faults/}, which must still fail.
 */
enum KnownFault {
  /** A target has other ids for a view that needs whole blocks, so it misses the retry. */
  RETRY_AFTER_MODIFY_QUERY(
      at ->
          at.earlier("MODIFY QUERY").findAny().isPresent()
              && !at.line.get("rows").isEmpty()
              && at.earlier(".*")
                  .anyMatch(
                      past ->
                          past.line().get("rows").equals(at.line.get("rows"))
                              || at.sharesRowsWith(past.line())));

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

    boolean sharesRowsWith(Line other) {
      List<Map<String, Long>> own = Inserts.sent(line.calls().get(0));
      List<Map<String, Long>> others = Inserts.sent(other.calls().get(0));
      return !line.get("rows").isEmpty()
          && !own.equals(others)
          && !Collections.disjoint(own, others);
    }
  }
}
