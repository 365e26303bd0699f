package io.coppice.simulation.model;

import io.coppice.simulation.model.Model.Outcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** What the scripts of a search have done. */
final class Report {
  int scripts;

  /** Why the model has given scripts up, and how often. */
  final Map<String, Integer> abandoned = new TreeMap<>();

  /** How often each refusal has lasted, by its reason. */
  final Map<String, Integer> refusals = new TreeMap<>();

  private final Map<Action, Map<Outcome, Integer>> outcomes = new LinkedHashMap<>();

  /** For each action, those that have run while its work was pending. */
  private final Map<Action, Set<Action>> overlaps = new LinkedHashMap<>();

  void count(Action action, Outcome outcome, Collection<Action> pending) {
    outcomes
        .computeIfAbsent(action, any -> new EnumMap<>(Outcome.class))
        .merge(outcome, 1, Integer::sum);
    if (outcome != Outcome.REFUSED) {
      pending.forEach(
          earlier -> overlaps.computeIfAbsent(earlier, any -> new LinkedHashSet<>()).add(action));
    }
  }

  /** The pairs of features of which no action of one has run while one of the other was pending. */
  List<String> featuresApart() {
    List<String> apart = new ArrayList<>();
    for (Feature one : Feature.values()) {
      for (Feature other : Feature.values()) {
        if (one.compareTo(other) < 0 && !overlap(one, other) && !overlap(other, one)) {
          apart.add(one + " and " + other);
        }
      }
    }
    return apart;
  }

  private boolean overlap(Feature pending, Feature later) {
    return overlaps.entrySet().stream()
        .filter(pair -> pair.getKey().feature == pending)
        .anyMatch(pair -> pair.getValue().stream().anyMatch(action -> action.feature == later));
  }

  String summary() {
    return "%s scripts; %s of %s ordered pairs of actions overlapped; abandoned %s"
        .formatted(
            scripts,
            overlaps.values().stream().mapToInt(Set::size).sum(),
            Actions.ALL.size() * Actions.ALL.size(),
            abandoned);
  }

  /** The summary, the lasting refusals, and each action with its outcomes and overlaps. */
  String details() {
    StringBuilder text = new StringBuilder(summary() + "\n\nLasting refusals\n");
    refusals.forEach((reason, count) -> text.append(count + "\t" + reason + "\n"));
    text.append("\nAction, outcomes, and the actions that ran while its work was pending\n");
    for (Action action : Actions.ALL) {
      text.append(action + "\t" + outcomes.getOrDefault(action, Map.of()) + "\t");
      text.append(
          Actions.ALL.stream().filter(overlaps.getOrDefault(action, Set.of())::contains).toList()
              + "\n");
    }
    return text.toString();
  }
}
