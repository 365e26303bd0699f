package io.coppice.simulation.model;

import io.coppice.simulation.model.Action.Trait;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of a script, such as {@code b> TRUNCATE TABLE t}. {@code a1>} is the session 1 of the
 * machine {@code a}, which can have a transaction. {@code java} before a statement sends it through
 * a method of {@code Engine}. Several commands of an ALTER stand in brackets.
 *
 * @param session 1 or 2, which is also the bit of its transaction; 0 for a session of its own
 */
record Line(String machine, int session, boolean java, String text, List<Call> calls) {
  private static final Pattern LINE = Pattern.compile("([a-c])([12]?)> (java )?(.*)");
  private static final Pattern ALTER = Pattern.compile("ALTER TABLE (\\w+) (.*)");
  private static final Pattern WAITING = Pattern.compile(" SETTINGS \\w+_sync = .*");

  /** An action with the values of its placeholders. */
  record Call(Action action, Map<String, String> values) {
    String get(String placeholder) {
      return values.getOrDefault(placeholder, "");
    }

    /** The columns that it adds, changes or renames. */
    List<String> columns() {
      return values.keySet().stream()
          .filter(key -> key.matches("column|.*Column"))
          .map(values::get)
          .toList();
    }

    /** The number of the partition that it names; empty for all. */
    String partition() {
      return (get("partition") + get("anyPartition") + get("inPartition") + get("partitions"))
          .replaceAll("\\D", "");
    }
  }

  static Line parse(String line) {
    Matcher parts = LINE.matcher(line.strip());
    if (!parts.matches()) {
      throw new IllegalArgumentException("expected MACHINE> STATEMENT, found " + line);
    }
    String text = parts.group(4);
    String bare = WAITING.matcher(text).replaceFirst("");
    List<Call> calls = new ArrayList<>();
    Matcher alter = ALTER.matcher(bare);
    if (alter.matches()) {
      for (String command : alter.group(2).replaceFirst("^\\((.*)\\)$", "$1").split("\\), \\(")) {
        calls.add(call(command, true));
        calls.get(calls.size() - 1).values().put("table", alter.group(1));
      }
    } else {
      calls.add(call(bare, false));
    }
    int session = parts.group(2).isEmpty() ? 0 : Integer.parseInt(parts.group(2));
    return new Line(parts.group(1), session, parts.group(3) != null, text, calls);
  }

  private static Call call(String text, boolean command) {
    for (Action action : Actions.ALL) {
      Optional<Map<String, String>> values =
          action.is(Trait.COMMAND) == command ? action.match(text) : Optional.empty();
      if (values.isPresent()) {
        return new Call(action, values.get());
      }
    }
    throw new IllegalArgumentException("no action has the form of " + text);
  }

  Action action() {
    return calls.get(0).action();
  }

  String get(String placeholder) {
    return calls.get(0).get(placeholder);
  }

  boolean is(Trait trait) {
    return calls.stream().allMatch(call -> call.action().is(trait));
  }

  /** Whether its commands commit one after another. */
  boolean commitsInSteps() {
    for (int i = 1; i < calls.size(); i++) {
      Call later = calls.get(i);
      if (calls.subList(0, i).stream().anyMatch(earlier -> commitsBefore(earlier, later))) {
        return true;
      }
    }
    return false;
  }

  /**
   * A renamed column is changed in a step of its own. A command awaits a mutation that names its
   * column, and a new default or type may await any.
   */
  private static boolean commitsBefore(Call earlier, Call later) {
    String pair = earlier.action().name + " > " + later.action().name;
    return earlier.action().is(Trait.COMMITS_ALONE)
        || later.action().is(Trait.COMMITS_ALONE)
        || later.toString().contains("(SELECT ")
        || (pair.matches("RENAME COLUMN > (RENAME|MODIFY) .*|(MODIFY|CLEAR) .* > RENAME COLUMN")
            && !Collections.disjoint(earlier.columns(), later.columns()))
        || (pair.matches("ALTER (UPDATE|DELETE) > (RENAME|DROP|CLEAR) COLUMN")
            && !Collections.disjoint(List.of(earlier.toString().split("\\W+")), later.columns()))
        || pair.matches(
            "(ALTER (UPDATE|DELETE)|(CLEAR|MATERIALIZE) COLUMN|MODIFY an ALIAS) > "
                + "(ADD COLUMN with|MODIFY|REMOVE) (a default|a type|to MATERIALIZED|an ALIAS)");
  }

  /** Whether the name of one of its actions matches a pattern. */
  boolean has(String regex) {
    return calls.stream().anyMatch(call -> call.action().name.matches(regex));
  }

  @Override
  public String toString() {
    return machine + (session == 0 ? "" : session) + "> " + (java ? "java " : "") + text;
  }
}
