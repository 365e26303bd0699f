package io.coppice.architecture.ci;

import java.util.ArrayList;
import java.util.List;

/**
 * The long test classes of one round.
 *
 * @param due the classes whose turn it is
 * @param changed changed classes that run although it is not their turn
 * @param deferred changed classes that wait for their turn, because the time for them is used up
 */
record Round(List<String> due, List<String> changed, List<String> deferred) {
  /** The time for changed classes. Without a limit, rounds would grow until the next full run. */
  static final double CHANGED_SECONDS = 200;

  /** Chooses among {@code all}. {@code changedFiles} names classes, the latest change first. */
  static Round of(int number, List<String> all, List<String> changedFiles, Durations durations) {
    List<String> due = all.stream().filter(name -> durations.runsIn(number, name)).toList();
    List<String> changed = new ArrayList<>();
    List<String> deferred = new ArrayList<>();
    double secondsLeft = CHANGED_SECONDS;
    for (String name : changedFiles) {
      if (all.contains(name) && !due.contains(name)) {
        double seconds = durations.seconds(name).orElseThrow();
        if (seconds <= secondsLeft) {
          changed.add(name);
          secondsLeft -= seconds;
        } else {
          deferred.add(name);
        }
      }
    }
    return new Round(due, changed, deferred);
  }

  boolean runs(String name) {
    return due.contains(name) || changed.contains(name);
  }
}
