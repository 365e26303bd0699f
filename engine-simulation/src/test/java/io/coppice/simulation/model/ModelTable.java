package io.coppice.simulation.model;

import io.coppice.simulation.model.KeyRows.RowChange;
import io.coppice.simulation.model.Schema.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A table of the model, as it is when all pending work has finished. */
final class ModelTable {
  Schema schema;

  /** The ZooKeeper path; empty for a plain table. */
  final String path;

  final boolean deduplicates;
  final boolean uniqueKey;
  final SortedMap<Long, KeyRows> keys = new TreeMap<>();
  final Map<InsertId, InsertId.Use> ids = new HashMap<>();

  /** The ids that an ATTACH brings back. */
  final Map<InsertId, InsertId.Use> detachedIds = new HashMap<>();

  /** The number of each producer's next row. */
  final Map<String, Long> positions = new TreeMap<>();

  /** The places of the rows that unfinished restores have yet to add. */
  final SortedSet<String> restores = new TreeSet<>();

  /** Those of all restores so far. */
  final SortedSet<String> begunRestores = new TreeSet<>();

  /** The places of the rows that a paused RESTORE may add at any time. */
  final SortedSet<String> arriving = new TreeSet<>();

  /** The columns that an ALTER has computed again while some rows were detached or frozen. */
  final SortedSet<String> recomputedOutside = new TreeSet<>();

  /** What TTLs may have stored under earlier defaults. These values need not be replaced again. */
  final Set<KeyRows.Replacement> replacements = new HashSet<>();

  /** Whether parts were dropped since the last RESTORE began. */
  boolean hasDropped;

  /** Whether the clock chooses a row's partition, so that a retry goes to another. */
  boolean varies;

  /** Whether a roll-up changes the sorting key. A group then stays if its row would move. */
  boolean sortsBySum;

  /** Whether its parts are in a bucket. */
  boolean shared;

  /** How often a row with each serial number has been added. */
  final Map<Long, Integer> additions = new HashMap<>();

  private final List<Alteration> alterations = new ArrayList<>();

  /** The mutations and ALTERs since a statement was last paused. */
  private final List<Alteration> sincePause = new ArrayList<>();

  private record Alteration(Schema before, RowChange follow) {}

  ModelTable(Schema schema, String path, boolean deduplicates, boolean uniqueKey) {
    this.schema = schema;
    this.path = path;
    this.deduplicates = deduplicates;
    this.uniqueKey = uniqueKey;
  }

  ModelTable emptyCopy() {
    return emptyCopy(path);
  }

  /** The table that a RESTORE creates under another name. */
  ModelTable restoredAs(String name) {
    return emptyCopy(replicated() ? path + "-default." + name : path);
  }

  private ModelTable emptyCopy(String newPath) {
    ModelTable copy = new ModelTable(schema, newPath, deduplicates, uniqueKey);
    copy.varies = varies;
    copy.sortsBySum = sortsBySum;
    copy.shared = shared;
    return copy;
  }

  ModelTable copy() {
    ModelTable copy = emptyCopy();
    copy.keys.putAll(keys);
    copy.ids.putAll(ids);
    copy.detachedIds.putAll(detachedIds);
    copy.positions.putAll(positions);
    copy.restores.addAll(restores);
    copy.begunRestores.addAll(begunRestores);
    copy.arriving.addAll(arriving);
    copy.recomputedOutside.addAll(recomputedOutside);
    copy.replacements.addAll(replacements);
    copy.hasDropped = hasDropped;
    copy.additions.putAll(additions);
    copy.alterations.addAll(alterations);
    copy.sincePause.addAll(sincePause);
    return copy;
  }

  boolean replicated() {
    return !path.isEmpty();
  }

  /** The rows of all states. */
  Stream<Row> rows() {
    return keys.values().stream().flatMap(KeyRows::rows);
  }

  void add(Row row) {
    keys.put(row.key(), keys.getOrDefault(row.key(), KeyRows.NONE).plus(row));
    additions.merge(row.serial(), 1, Integer::sum);
  }

  /** Adds copies of another table's rows, which keep their values. */
  void addFrom(ModelTable source, Predicate<Row> which, UnaryOperator<Row> placed) {
    addFrom(source, which, placed, row -> false);
  }

  /** The same, where some rows may be left out. */
  void addFrom(
      ModelTable source, Predicate<Row> which, UnaryOperator<Row> placed, Predicate<Row> optional) {
    replacements.addAll(source.replacements);
    source.keys.forEach(
        (key, rows) -> {
          KeyRows copies =
              rows.map(
                  row -> {
                    if (!which.test(row)) {
                      return List.of(Row.GONE);
                    }
                    boolean detached = placed.apply(row).place().startsWith(PartActions.DETACHED);
                    Row copy = placed.apply(adopted(row, source.schema, detached));
                    return optional.test(row) ? List.of(copy, Row.GONE) : List.of(copy);
                  });
          keys.put(key, keys.getOrDefault(key, KeyRows.NONE).plus(copies));
        });
    source
        .rows()
        .filter(which)
        .map(Row::serial)
        .distinct()
        .forEach(serial -> additions.merge(serial, source.additions.get(serial), Integer::sum));
  }

  /**
   * Stores the defaults that would change in this table, and leaves out the columns it lacks.
   *
   * @param detached whether the row keeps those columns until it is attached
   */
  private Row adopted(Row row, Schema former, boolean detached) {
    Row adopted = row;
    List<String> kept = new ArrayList<>();
    for (Schema.Field field : former.fields().values()) {
      Schema.Field own = schema.fields().get(field.name());
      if (own == null && detached) {
        continue;
      }
      if (own == null || own.kind() == Kind.ALIAS || field.kind() == Kind.ALIAS) {
        adopted = adopted.without(field.name());
      } else {
        kept.add(field.name());
      }
    }
    // Inputs come first: once they are stored, a default that reads them may have its value.
    kept.sort(
        Comparator.comparingLong(
            name ->
                schema.fields().keySet().stream().filter(one -> schema.reads(name, one)).count()));
    for (String name : kept) {
      if (schema.value(adopted, name) != former.value(row, name)) {
        adopted = adopted.with(name, former.value(row, name));
      }
    }
    return adopted;
  }

  /** Moves or removes rows, whatever their values. */
  void move(Predicate<Row> which, RowChange change) {
    keys.replaceAll(
        (key, rows) ->
            rows.rows().noneMatch(which)
                ? rows
                : rows.map(row -> which.test(row) ? change.apply(row) : List.of(row)));
  }

  void remove(Predicate<Row> which) {
    move(which, row -> List.of(Row.GONE));
  }

  /** Changes rows by their values. */
  void change(Predicate<Row> which, RowChange change) {
    RowChange follow = KeyRows.afterAnyMerge(schema, schema, change);
    move(which, follow);
    sincePause.add(
        new Alteration(schema, row -> which.test(row) ? follow.apply(row) : List.of(row)));
  }

  /** Changes the schema and all rows, the detached ones too. */
  void alter(Schema altered, UnaryOperator<Row> change) {
    RowChange follow = KeyRows.afterAnyMerge(schema, altered, row -> List.of(change.apply(row)));
    move(row -> true, follow);
    alterations.add(new Alteration(schema, follow));
    sincePause.add(new Alteration(schema, follow));
    schema = altered;
  }

  /** Whether the table has had a schema before its present one. */
  boolean hasHad(Schema former) {
    return !former.equals(schema)
        && alterations.stream().anyMatch(one -> one.before().equals(former));
  }

  /** A table with a former schema of this one, after the ALTERs that this one has had since. */
  ModelTable alteredAlike(ModelTable other) {
    ModelTable altered = other.copy();
    since(other.schema).forEach(missed -> altered.move(row -> true, missed.follow()));
    altered.schema = schema;
    return altered;
  }

  private List<Alteration> since(Schema former) {
    int first = alterations.stream().map(Alteration::before).toList().lastIndexOf(former);
    return alterations.subList(first, alterations.size());
  }

  /** A former schema, and those between it and the present one. */
  List<Schema> schemasFrom(Schema former) {
    return since(former).stream().map(Alteration::before).distinct().toList();
  }

  /** Adds a row that was written for a former schema, and follows the ALTERs since. */
  void addLate(Row row, Schema former) {
    addBefore(since(former), row);
  }

  /** A paused insert that is stored from now on follows no earlier mutation. */
  void forgetChanges() {
    sincePause.clear();
  }

  boolean hasChangedSincePause() {
    return !sincePause.isEmpty();
  }

  /** Adds a row of the paused insert, and follows the mutations and ALTERs since its pause. */
  void addOvertaken(Map<String, Long> sent) {
    addBefore(sincePause, sincePause.get(0).before().inserted(sent));
  }

  private void addBefore(List<Alteration> changes, Row row) {
    KeyRows rows = KeyRows.NONE.plus(row);
    for (Alteration missed : changes) {
      rows = rows.map(missed.follow());
    }
    keys.merge(row.key(), rows, KeyRows::plus);
    additions.merge(row.serial(), 1, Integer::sum);
  }

  /** Gives up the states in which a statement would have had another outcome. */
  void require(Predicate<Long> key, Predicate<List<Row>> possible) {
    keys.replaceAll((one, rows) -> key.test(one) ? rows.filter(possible) : rows);
  }

  boolean mayLack(Predicate<Row> which) {
    return keys.values().stream()
        .allMatch(rows -> rows.states().stream().anyMatch(one -> one.stream().noneMatch(which)));
  }

  boolean hasCopies() {
    return additions.values().stream().anyMatch(count -> count > 1);
  }

  void runBackgroundWork(long nowSeconds) {
    if (!arriving.isEmpty()) {
      move(row -> arriving.contains(row.place()), row -> List.of(row, row.at(Row.ACTIVE)));
    }
    if (schema.expires()) {
      changeIds(id -> true, InsertId.Use::asDisturbed);
    }
    if (schema.fold() != Fold.NONE || schema.expires()) {
      keys.replaceAll((key, rows) -> rows.withBackgroundWork(schema, nowSeconds));
    }
  }

  /** A replica forgets the ids of detached rows at a drop, and when an insert meets one of them. */
  void mayForgetDetachedIds() {
    detachedIds.replaceAll((id, use) -> use.uncertain());
  }

  /** Changes what is known of some ids. */
  void changeIds(Predicate<InsertId> which, UnaryOperator<InsertId.Use> change) {
    ids.replaceAll((id, use) -> which.test(id) ? change.apply(use) : use);
  }

  /**
   * Requires that a read shows one of the allowed states.
   *
   * @param narrows whether the other states are given up
   */
  void observe(List<Map<String, Long>> read, boolean narrows) {
    Map<Long, List<Map<String, Long>>> byKey =
        read.stream().collect(Collectors.groupingBy(row -> row.get("k")));
    Set<Long> all = new TreeSet<>(keys.keySet());
    all.addAll(byKey.keySet());
    for (long key : all) {
      KeyRows rows = keys.getOrDefault(key, KeyRows.NONE);
      List<Map<String, Long>> found = byKey.getOrDefault(key, List.of());
      Predicate<List<Row>> shown = state -> KeyRows.shows(state, schema, found);
      if (rows.states().stream().noneMatch(shown)) {
        Impossible.unless(false, difference(key, found, rows));
      }
      if (narrows && rows.states().size() > 1) {
        keys.put(key, rows.filter(shown));
      }
    }
  }

  private String difference(long key, List<Map<String, Long>> found, KeyRows rows) {
    List<String> allowed = new ArrayList<>();
    for (List<Row> state : rows.states()) {
      allowed.add(KeyRows.active(state).stream().map(schema::values).toList().toString());
    }
    return ("key " + key + " has " + found + ", expected ")
        .concat(allowed.stream().distinct().limit(6).collect(Collectors.joining(" or ")))
        .replace(Long.toString(Row.NULL), "NULL");
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ModelTable table
        && schema.equals(table.schema)
        && path.equals(table.path)
        && keys.equals(table.keys)
        && ids.equals(table.ids)
        && detachedIds.equals(table.detachedIds)
        && positions.equals(table.positions)
        && restores.equals(table.restores)
        && begunRestores.equals(table.begunRestores)
        && arriving.equals(table.arriving)
        && hasDropped == table.hasDropped;
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        keys, ids, detachedIds, positions, restores, begunRestores, arriving, hasDropped);
  }
}
