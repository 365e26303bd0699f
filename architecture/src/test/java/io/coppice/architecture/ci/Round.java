package io.coppice.architecture.ci;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The order in which one round runs the long test classes. The run defers the classes that its time
 * does not reach.
 *
 * @param groups every class once, the most urgent group first
 */
record Round(List<List<String>> groups) {
  /**
   * Orders {@code all}: the changed classes, the classes of every round, and then the others by the
   * time since their turn.
   *
   * @param changedFiles names of classes, the latest change first
   * @param changedSeconds the time for changed classes. Further ones follow the classes whose turn
   *     it is, or an old baseline would leave no time for those.
   */
  static Round of(
      int number,
      List<String> all,
      List<String> changedFiles,
      double changedSeconds,
      Durations durations) {
    List<String> first = new ArrayList<>();
    List<String> later = new ArrayList<>();
    double secondsLeft = changedSeconds;
    for (String name : changedFiles.stream().filter(all::contains).toList()) {
      (secondsLeft > 0 ? first : later).add(name);
      secondsLeft -= durations.seconds(name);
    }
    List<String> longestFirst =
        all.stream().sorted(Comparator.comparingDouble(durations::seconds).reversed()).toList();
    List<List<String>> wanted = new ArrayList<>();
    wanted.add(first);
    wanted.add(longestFirst.stream().filter(durations::runsAlways).toList());
    for (int ahead = 0; ahead < Durations.SHARES; ahead++) {
      int round = number + ahead;
      wanted.add(longestFirst.stream().filter(name -> durations.hasTurn(round, name)).toList());
      wanted.add(later);
    }
    List<String> waiting = new ArrayList<>(all);
    List<List<String>> groups = new ArrayList<>();
    for (List<String> group : wanted) {
      groups.add(group.stream().filter(waiting::contains).toList());
      waiting.removeAll(group);
    }
    groups.removeIf(List::isEmpty);
    return new Round(groups);
  }
}
