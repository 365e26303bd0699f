package io.coppice.simulation.model;

import io.coppice.simulation.model.Schema.Field;
import io.coppice.simulation.model.Schema.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The allowed states of the rows with one key. A state is a list of rows in no particular order.
 * Merges and TTLs run at no fixed time, so there can be several. Immutable.
 */
final class KeyRows {
  static final KeyRows NONE = new KeyRows(Set.of(List.of()));

  private static final int MAX_STATES = 3200;

  /** An odd multiplier that spreads small differences over all bits of a hash. */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  /** A change of one row, which gives each result that is allowed. */
  interface RowChange extends Function<Row, List<Row>> {}

  /** A value that a column's TTL has put in the place of an expired one. */
  record Replacement(long key, long value) {}

  private final Set<List<Row>> states;

  /** The schema and the time for which background work adds no state, to spare that search. */
  private List<Object> closedFor = List.of();

  /** Computed at its first use, and 0 before. */
  private int hash;

  private KeyRows(Set<List<Row>> states) {
    Impossible.unless(!states.isEmpty(), "the rows of a key are in no state that allows this");
    this.states = states;
  }

  Set<List<Row>> states() {
    return states;
  }

  private static KeyRows of(Stream<List<Row>> states) {
    Set<List<Row>> all = new LinkedHashSet<>();
    states.forEach(state -> addState(all, sorted(state)));
    return new KeyRows(all);
  }

  private static boolean addState(Set<List<Row>> all, List<Row> state) {
    requireFew(all.size());
    return all.add(state);
  }

  private static void requireFew(long stateCount) {
    if (stateCount > MAX_STATES) {
      throw new Abandoned("the rows of a key have too many states");
    }
  }

  private static List<Row> sorted(List<Row> state) {
    List<Row> rows = new ArrayList<>(state);
    rows.removeIf(row -> row.equals(Row.GONE));
    rows.sort(Row.ORDER);
    return rows;
  }

  static List<Row> active(List<Row> state) {
    return state.stream().filter(Row::active).toList();
  }

  Stream<Row> rows() {
    return states.stream().flatMap(List::stream);
  }

  KeyRows plus(KeyRows others) {
    requireFew((long) states.size() * others.states.size() / 4);
    return flatMap(own -> others.states.stream().map(other -> joined(own, other)).toList());
  }

  KeyRows plus(Row row) {
    return flatMap(own -> List.of(joined(own, List.of(row))));
  }

  KeyRows or(KeyRows other) {
    return of(Stream.concat(states.stream(), other.states.stream()));
  }

  private static List<Row> joined(List<Row> some, List<Row> others) {
    return Stream.concat(some.stream(), others.stream()).toList();
  }

  KeyRows filter(Predicate<List<Row>> possible) {
    return states.stream().allMatch(possible) ? this : of(states.stream().filter(possible));
  }

  KeyRows flatMap(Function<List<Row>, Collection<List<Row>>> change) {
    return of(states.stream().flatMap(state -> change.apply(state).stream()));
  }

  /** Changes each row independently of the others. */
  KeyRows map(RowChange change) {
    return flatMap(
        state -> {
          List<List<Row>> results = List.of(List.of());
          for (Row row : state) {
            List<Row> outcomes = change.apply(row);
            results =
                results.stream()
                    .flatMap(start -> outcomes.stream().map(one -> joined(start, List.of(one))))
                    .toList();
            requireFew(results.size());
          }
          return results;
        });
  }

  /**
   * Extends a change of values or of the schema by the results that it has if a merge has stored
   * some of the row's defaults first.
   */
  static RowChange afterAnyMerge(Schema before, Schema after, RowChange change) {
    return row -> {
      List<Row> variants = new ArrayList<>(List.of(row));
      for (Field field : before.fields().values()) {
        if (field.kind() != Kind.ALIAS && !row.cells().containsKey(field.name())) {
          long value = before.value(row, field.name());
          List.copyOf(variants).forEach(one -> variants.add(one.with(field.name(), value)));
        }
      }
      List<Row> results = new ArrayList<>();
      for (Row variant : variants) {
        for (Row result : change.apply(variant)) {
          if (results.stream().noneMatch(known -> includes(after, known, result))) {
            results.add(result);
          }
        }
      }
      return results;
    };
  }

  /** Whether storing some defaults makes one row of another. */
  private static boolean includes(Schema schema, Row row, Row stored) {
    return row.place().equals(stored.place())
        && row.snapshots() == stored.snapshots()
        && stored.cells().keySet().containsAll(row.cells().keySet())
        && (row.equals(stored) || schema.values(row).equals(schema.values(stored)));
  }

  /** Adds all that merges and TTLs can make of these states until a time. */
  KeyRows withBackgroundWork(Schema schema, long nowSeconds) {
    List<Object> situation = List.of(schema, schema.expires() ? nowSeconds : 0);
    if (closedFor.equals(situation)) {
      return this;
    }
    Set<List<Row>> all = new LinkedHashSet<>(states);
    Deque<List<Row>> open = new ArrayDeque<>(states);
    while (!open.isEmpty()) {
      for (List<Row> next : successors(open.remove(), schema, nowSeconds)) {
        if (addState(all, next)) {
          open.add(next);
        }
      }
    }
    KeyRows closed = all.size() == states.size() ? this : new KeyRows(all);
    closed.closedFor = situation;
    return closed;
  }

  private static List<List<Row>> successors(List<Row> state, Schema schema, long nowSeconds) {
    List<List<Row>> next = new ArrayList<>();
    for (int i = 0; i < state.size(); i++) {
      Row row = state.get(i);
      if (!row.active()) {
        continue;
      }
      for (Row result : alone(row, schema, nowSeconds)) {
        next.add(replaced(state, i, i, result));
      }
      for (int j = i + 1; j < state.size(); j++) {
        Row other = state.get(j);
        for (Row result : together(row, other, schema, nowSeconds)) {
          int snapshots = result.active() ? row.snapshots() & other.snapshots() : 0;
          next.add(replaced(state, i, j, result.withSnapshots(snapshots)));
        }
      }
    }
    return next;
  }

  private static List<Row> alone(Row row, Schema schema, long nowSeconds) {
    List<Row> results = new ArrayList<>();
    if (schema.fold().removes(row) || (schema.isDue(row, nowSeconds) && !rollsUp(schema))) {
      results.add(Row.GONE);
    }
    for (Field field : dueFields(row, schema, nowSeconds)) {
      results.addAll(
          afterAnyMerge(schema, schema, one -> List.of(one.without(field.name()))).apply(row));
    }
    return results;
  }

  private static List<Row> together(Row row, Row other, Schema schema, long nowSeconds) {
    if (!other.active()) {
      return List.of();
    }
    return rollsUp(schema) && schema.isDue(row, nowSeconds) && schema.isDue(other, nowSeconds)
        ? joined(
            joined(rolledUp(row, other, schema), rolledUp(other, row, schema)),
            schema.fold().combine(row, other))
        : schema.fold().combine(row, other);
  }

  /**
   * The other columns take their first value that is not NULL. A default that reads such a column
   * may have been stored before.
   */
  private static List<Row> rolledUp(Row first, Row second, Schema schema) {
    RowChange rollUp =
        row -> {
          Row result = row.with("s", row.summand() + second.summand());
          for (String column : schema.fields().keySet()) {
            if (schema.value(row, column) == Row.NULL && schema.value(second, column) != Row.NULL) {
              result = result.with(column, schema.value(second, column));
            }
          }
          return List.of(result);
        };
    return afterAnyMerge(schema, schema, rollUp).apply(first);
  }

  private static boolean rollsUp(Schema schema) {
    return schema.ttl().filter(Schema.Ttl::rollsUp).isPresent();
  }

  private static List<Field> dueFields(Row row, Schema schema, long nowSeconds) {
    return schema.fields().values().stream()
        .filter(field -> field.ttl().isPresent() && row.cells().containsKey(field.name()))
        .filter(field -> schema.isDue(field.ttl().get(), row, nowSeconds))
        .toList();
  }

  private static List<Row> replaced(List<Row> state, int one, int other, Row result) {
    List<Row> rows = new ArrayList<>(state);
    rows.set(other, Row.GONE);
    rows.set(one, result);
    return sorted(rows);
  }

  /** The replacements of a row's expired values that would be others after a change of defaults. */
  static Stream<Replacement> outdated(Row row, Schema before, Schema after, long nowSeconds) {
    return before.fields().values().stream()
        .filter(
            field -> field.ttl().filter(time -> before.isDue(time, row, nowSeconds)).isPresent())
        .map(Field::name)
        .filter(name -> before.defaultValue(row, name) != after.defaultValue(row, name))
        .map(name -> new Replacement(row.key(), before.defaultValue(row, name)));
  }

  /** Whether the TTLs have nothing left to do in a state. */
  static boolean isExpired(
      List<Row> state, Schema schema, Set<Replacement> earlier, long nowSeconds) {
    List<Row> rows = active(state);
    long due = rows.stream().filter(row -> schema.isDue(row, nowSeconds)).count();
    // Only neighbours are rolled up, so each row that stays may divide a group.
    return due <= (rollsUp(schema) ? 1 + rows.size() - due : 0)
        && rows.stream()
            .allMatch(
                row ->
                    dueFields(row, schema, nowSeconds).stream()
                        .map(field -> new Replacement(row.key(), schema.value(row, field.name())))
                        .allMatch(earlier::contains));
  }

  /** Whether a read of a state gives these rows. */
  static boolean shows(List<Row> state, Schema schema, List<Map<String, Long>> read) {
    List<Map<String, Long>> left = new ArrayList<>(read);
    return state.stream().filter(Row::active).allMatch(row -> left.remove(schema.values(row)))
        && left.isEmpty();
  }

  @Override
  public boolean equals(Object other) {
    return other == this
        || (other instanceof KeyRows rows
            && hashCode() == rows.hashCode()
            && states.equals(rows.states));
  }

  @Override
  public int hashCode() {
    if (hash == 0) {
      // Plain sums collide, because the rows of two states often differ by opposite amounts.
      hash = states.stream().mapToInt(state -> Long.hashCode(state.hashCode() * SPREAD)).sum();
    }
    return hash;
  }
}
