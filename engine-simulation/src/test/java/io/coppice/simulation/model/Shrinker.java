package io.coppice.simulation.model;

import io.coppice.simulation.model.Search.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Makes a failing script as short as it can be while it fails in the same way. */
final class Shrinker {
  /** What a line may do without: a row, a setting, an index, a command, or the Java route. */
  private static final Pattern OPTIONAL =
      Pattern.compile(
          "java |\\([^()]*(?:\\([^()]*\\)[^()]*)*\\), (?=\\()|(?<=\\)), \\([^()]*(?:\\([^()]*\\)[^()]*)*\\)(?=$| SETTINGS)"
              + "| SETTINGS alter_sync.*| IN PARTITION \\d|, INDEX i1 \\w+ TYPE minmax GRANULARITY 1|, PROJECTION p1 \\(.*? BY \\w+\\)"
              + "|, min_bytes_for_wide_part = 0|, min_age_\\w+ = 1|, old_parts_lifetime = 1|, vertical_.*?columns_to_activate = 1"
              + "|, merge_with_ttl_timeout = 30|, lightweight_mutation_\\w+ = 'rebuild', \\w+ = 'rebuild'|, replicated_dedup\\w+ = \\d+"
              + "|, min_replicated_logs.*?period = 1|, non_replicated_\\w+ = 100|, enable_block_number.*?offset_column = 1|, storage_policy = 'tiers'"
              + "|, c Int64 MATERIALIZED \\w \\+ 1");

  private final Function<Script, Result> replay;
  private final String kind;
  private Result best;

  Shrinker(Result failure, Function<Script, Result> replay) {
    this.best = failure;
    this.replay = replay;
    this.kind = kindOf(failure.finding().orElseThrow());
  }

  /** A lasting refusal must also keep its code. */
  private static String kindOf(Finding finding) {
    return finding.kind == Finding.Kind.LASTING_REFUSAL
        ? finding.getMessage().split(" ", 3)[1]
        : finding.kind.name();
  }

  Result shrink() {
    for (int size = lines().size() / 4; size > 1; size /= 2) {
      removeLines(size);
    }
    while (removeLines(1)) {}
    Script.World world = best.script().world();
    if (world.machineCount() > 2) {
      accept(new Script(new Script.World(world.storage(), 2, world.seed()), lines()));
    }
    for (int i = 0; i < lines().size(); i++) {
      simplify(i);
    }
    removeLines(1);
    return best;
  }

  private List<Line> lines() {
    return best.script().lines();
  }

  private boolean removeLines(int size) {
    boolean any = false;
    for (int end = lines().size(); end > 0; end = Math.min(end - size, lines().size())) {
      List<Line> fewer = new ArrayList<>(lines());
      fewer.subList(Math.max(0, end - size), end).clear();
      any |= accept(new Script(best.script().world(), fewer));
    }
    return any;
  }

  private void simplify(int index) {
    for (int tried = 0; index < lines().size(); ) {
      String text = lines().get(index).toString();
      List<MatchResult> pieces = OPTIONAL.matcher(text).results().toList();
      if (tried >= pieces.size()) {
        return;
      }
      List<Line> simpler = new ArrayList<>(lines());
      simpler.set(
          index,
          Line.parse(
              text.substring(0, pieces.get(tried).start())
                  + text.substring(pieces.get(tried).end())));
      tried += accept(new Script(best.script().world(), simpler)) ? 0 : 1;
    }
  }

  private boolean accept(Script script) {
    Result result = replay.apply(script);
    boolean fails = result.finding().filter(finding -> kindOf(finding).equals(kind)).isPresent();
    if (fails) {
      best = result;
    }
    return fails;
  }
}
