package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Action.Trait.TRANSACTIONAL;
import static io.coppice.simulation.model.Feature.PATCHES;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Upserts, MERGE INTO, UPDATE … FROM and DELETE … USING. They need standard SQL. */
final class UpsertActions {
  static final String NAMES = "upsert .*|MERGE INTO|UPDATE FROM|DELETE USING";

  private static final String ROWS = " INTO {table} ({neededColumns}) VALUES {keyedRows}";
  private static final String SOURCE = "(VALUES {keyedRows}) AS n ({neededColumns})";

  private UpsertActions() {}

  /** What a row of the source makes of a row of the table that has its key. */
  private interface Matched {
    Row of(Change change, Row row, Map<String, Long> sent);
  }

  static List<Action> all() {
    return List.of(
        standard("upsert that ignores", 2, "INSERT" + ROWS + " ON CONFLICT DO NOTHING")
            .when(Draws::hasUniqueKey)
            .does(change -> merge(change, null, true)),
        standard(
                "upsert that updates",
                4,
                "INSERT" + ROWS + " ON CONFLICT (k) DO UPDATE SET {setColumn} = excluded.v")
            .when(Draws::hasUniqueKey)
            .does(change -> merge(change, UpsertActions::set, true)),
        standard("upsert that replaces", 3, "INSERT OR REPLACE" + ROWS)
            .when(Draws::hasUniqueKey)
            .does(change -> merge(change, UpsertActions::replace, true)),
        new Action("upsert of an appender", PATCHES, 2, "Appender.upsert" + ROWS)
            .that(FOLLOWS_QUEUED_ROWS)
            .when(Draws::hasUniqueKey)
            .by(InsertActions::appendUpserts)
            .does(change -> merge(change, UpsertActions::replace, true)),
        standard(
                "MERGE INTO",
                4,
                "MERGE INTO {table} AS o USING "
                    + SOURCE
                    + " ON o.k = n.k WHEN MATCHED AND n.v % 3 = 0 THEN DELETE"
                    + " WHEN MATCHED THEN UPDATE SET {setColumn} = n.v"
                    + " WHEN NOT MATCHED THEN INSERT BY NAME")
            .does(
                change ->
                    merge(
                        change,
                        (same, row, sent) ->
                            sent.get("v") % 3 == 0 ? Row.GONE : set(same, row, sent),
                        true)),
        standard(
                "UPDATE FROM",
                2,
                "UPDATE {table} AS o SET {setColumn} = n.v FROM " + SOURCE + " WHERE o.k = n.k")
            .does(change -> merge(change, UpsertActions::set, false)),
        standard(
                "DELETE USING",
                1,
                "DELETE FROM {table} AS o USING {otherTable} AS n WHERE o.k = n.k AND n.v < {rowNumber}")
            .does(
                change ->
                    RowActions.delete(
                        change,
                        "k IN (SELECT k FROM %s WHERE v < %s)"
                            .formatted(change.get("otherTable"), change.get("rowNumber")))));
  }

  private static Action standard(String name, int weight, String template) {
    return new Action(name, PATCHES, weight, template)
        .that(TRANSACTIONAL, FOLLOWS_QUEUED_ROWS)
        .when(draws -> !draws.replicated())
        .by(UpsertActions::send);
  }

  /** A session lasts beyond its line only in a transaction, which an error ends. */
  private static void send(Client client) {
    client.call(
        engine -> {
          client.session.update("SET standard_sql = 1");
          client.session.update(client.line.text());
          client.session.update("SET standard_sql = 0");
        });
  }

  private static Row set(Change change, Row row, Map<String, Long> sent) {
    return with(change, row, change.get("setColumn"), sent.get("v"));
  }

  private static Row replace(Change change, Row row, Map<String, Long> sent) {
    Row replaced = row;
    for (Map.Entry<String, Long> cell : sent.entrySet()) {
      if (!cell.getKey().equals("k")) {
        replaced = with(change, replaced, cell.getKey(), cell.getValue());
      }
    }
    change.table().additions.putIfAbsent(sent.get("v"), 1);
    return replaced;
  }

  private static Row with(Change change, Row row, String column, long value) {
    Schema schema = change.table().schema;
    return schema.renewed(row.with(column, schema.field(column).cast(value)), column);
  }

  /**
   * @param matched null if rows with a key of the source stay
   * @param inserts whether the other rows of the source are inserted
   */
  private static void merge(Change change, Matched matched, boolean inserts) {
    Map<Long, Map<String, Long>> found = new TreeMap<>();
    List<Map<String, Long>> others = new ArrayList<>();
    for (Map<String, Long> sent : Inserts.sent(change.call())) {
      if (!inserts || hasKey(change, sent.get("k"))) {
        found.put(sent.get("k"), sent);
      } else {
        others.add(sent);
      }
    }
    if (matched != null && !found.isEmpty()) {
      Schema schema = change.table().schema;
      List<String> changed =
          change.get("setColumn").isEmpty()
              ? Inserts.columns(change.call())
              : List.of(change.get("setColumn"));
      RowActions.changeRows(
          change,
          row -> Set.of(found.containsKey(row.key())),
          row -> matched.of(change, row, found.get(row.key())),
          row -> changed.stream().reduce(row, schema::renewed, (a, b) -> b));
    }
    Inserts.atomically(change, others);
  }

  /** Whether the statement has seen a row with a key. A merge or a TTL may leave that open. */
  private static boolean hasKey(Change change, long key) {
    Predicate<List<Row>> has = state -> state.stream().anyMatch(Row::active);
    Set<List<Row>> states =
        change.source().table(change.get("table")).keys.getOrDefault(key, KeyRows.NONE).states();
    boolean seen =
        states.stream().allMatch(has) || (states.stream().anyMatch(has) && change.either());
    if (change.scope() == 0) {
      change.table().require(other -> other == key, state -> has.test(state) == seen);
    }
    return seen;
  }
}
