package io.coppice.distributed.link;

import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * The facts about a replica's table that decide whether old rows may still be sent to it.
 *
 * @param identity its UUID; empty if the replica does not tell
 * @param orderMatters whether a late row can undo a newer one, there or in a table that it feeds.
 *     Of two rows with equal versions the later wins too
 * @param removals a number that changes when a statement removes rows from one of these tables;
 *     empty if the replica does not tell
 */
public record ShardTable(String identity, boolean orderMatters, OptionalLong removals) {
  /** A table of which nothing is known. */
  public static final ShardTable UNKNOWN = new ShardTable("", true, OptionalLong.empty());

  private static final Pattern LAST_ROW_WINS =
      Pattern.compile(
          "ENGINE = (Replicated|Shared)?((Replacing|Collapsing|Coalescing|Graphite)MergeTree|EmbeddedRocksDB|KeeperMap)|AggregateFunction\\((anyLast|last_value)");
  private static final Pattern VIEW = Pattern.compile("^CREATE MATERIALIZED VIEW");
  private static final Pattern PASSING = Pattern.compile(VIEW + "|ENGINE = (Distributed|Buffer)");

  /**
   * A table or view of a replica, the text of its CREATE, and its row of {@code
   * system.coppice_removal_marks}.
   */
  public record Defined(String name, String uuid, String text, OptionalLong removals) {
    boolean names(Defined other) {
      return other.name.equals(".inner_id." + uuid)
          || text.contains(Identifiers.quoteString(other.name))
          || text.contains("`" + other.name.replace("\\", "\\\\").replace("`", "\\`") + "`")
          || Pattern.compile("(?<!\\w)" + Pattern.quote(other.name) + "(?!\\w)")
              .matcher(text)
              .find();
    }
  }

  /**
   * Follows the rows of a table by the names in the definitions, which may be ClickHouse's. An
   * accidental match can only keep a file waiting.
   */
  public static ShardTable of(Defined table, List<Defined> all) {
    String identity = table.uuid();
    List<Defined> reached = new ArrayList<>(List.of(table));
    for (int i = 0; i < reached.size(); i++) {
      Defined from = reached.get(i);
      boolean passes = PASSING.matcher(from.text()).find();
      for (Defined next : all) {
        if (!reached.contains(next)
            && ((passes && from.names(next))
                || (VIEW.matcher(next.text()).find() && next.names(from)))) {
          reached.add(next);
        }
      }
    }
    return new ShardTable(
        identity.matches("[0-9a-f-]{36}") && !identity.matches("[0-]+") ? identity : "",
        reached.stream().anyMatch(one -> LAST_ROW_WINS.matcher(one.text()).find()),
        sum(reached.stream().map(Defined::removals).toList()));
  }

  /** Combines the {@link #removals} of several tables or replicas. */
  public static OptionalLong sum(List<OptionalLong> removals) {
    return removals.stream().allMatch(OptionalLong::isPresent)
        ? OptionalLong.of(removals.stream().mapToLong(OptionalLong::getAsLong).sum())
        : OptionalLong.empty();
  }
}
