package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What clients have sent and were told, and what follows for the tables. It knows nothing of the
 * engines. A row belongs in a table if a way led there from its first sending to its
 * acknowledgement. It must be there once, unless a statement that ended after its first sending has
 * emptied the table.
 */
final class RowLedger {
  private static final long NEVER = Long.MAX_VALUE;

  private final Map<Row, Span> rows = new LinkedHashMap<>();
  private final List<Way> ways = new ArrayList<>();
  private final Map<String, List<Span>> removals = new HashMap<>();
  private final List<Span> lossesOfIds = new ArrayList<>();
  private final Set<Integer> producers = new HashSet<>();
  private long now;

  record Row(int who, long n) {}

  /** From the beginning of something to its end, on the ledger's own clock. */
  final class Span {
    private final long begun = ++now;
    private long ended = NEVER;

    void end() {
      ended = Math.min(ended, ++now);
    }

    private boolean overlaps(Span other) {
      return begun < other.ended && other.begun < ended;
    }
  }

  /** The time during which a writer's rows are known to reach a table. */
  private record Way(int who, String table, Span open) {}

  /** A producer's rows are never doubled by a loss of deduplication ids. */
  void isProducer(int who) {
    producers.add(who);
  }

  /** Says that a writer's rows reach a table from now on, until the span is ended. */
  Span leads(int who, String table) {
    Span open = new Span();
    ways.add(new Way(who, table, open));
    return open;
  }

  /** Called before each attempt to insert a row. The caller ends the span at an acknowledgement. */
  Span sending(int who, long n) {
    return rows.computeIfAbsent(new Row(who, n), any -> new Span());
  }

  /** Called before a statement that removes all rows of a table. The caller ends the span. */
  Span emptying(String table) {
    Span span = new Span();
    removals.computeIfAbsent(table, any -> new ArrayList<>()).add(span);
    return span;
  }

  /** Called when deduplication ids may be lost, so that a retry across the span can count twice. */
  Span losingIds() {
    Span span = new Span();
    lossesOfIds.add(span);
    return span;
  }

  Set<String> tables() {
    return ways.stream().map(Way::table).collect(Collectors.toCollection(TreeSet::new));
  }

  /** The acknowledged rows that a table lacks. */
  List<Row> missing(String table, List<Row> found) {
    Set<Row> there = new HashSet<>(found);
    return rows.keySet().stream()
        .filter(row -> !there.contains(row) && belongs(row, table))
        .toList();
  }

  private boolean belongs(Row row, String table) {
    Span insert = rows.get(row);
    return insert.ended != NEVER
        && ways.stream()
            .filter(way -> way.who == row.who && way.table.equals(table))
            .anyMatch(way -> way.open.begun < insert.begun && insert.ended < way.open.ended)
        && removals(table).noneMatch(removal -> removal.ended > insert.begun);
  }

  private Stream<Span> removals(String table) {
    return removals.getOrDefault(table, List.of()).stream();
  }

  /** The rows that a table has twice, that nobody sent there, or that a later statement removed. */
  List<Row> surplus(String table, List<Row> found) {
    Set<Row> seen = new HashSet<>();
    return found.stream()
        .filter(
            row -> {
              Span insert = rows.get(row);
              return insert == null
                  || ways.stream().noneMatch(way -> way.who == row.who && way.table.equals(table))
                  || removals(table).anyMatch(removal -> removal.begun > insert.ended)
                  || (!seen.add(row) && !mayDouble(row, insert));
            })
        .toList();
  }

  private boolean mayDouble(Row row, Span insert) {
    return !producers.contains(row.who) && lossesOfIds.stream().anyMatch(insert::overlaps);
  }

  void requireExact(String table, List<Row> found) {
    assertThat(surplus(table, found)).as("surplus rows of %s", table).isEmpty();
    assertThat(missing(table, found)).as("missing rows of %s", table).isEmpty();
  }

  long acknowledgedCount() {
    return rows.values().stream().filter(insert -> insert.ended != NEVER).count();
  }
}
