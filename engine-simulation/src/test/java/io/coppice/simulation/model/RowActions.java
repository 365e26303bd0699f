package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.COMBINES;
import static io.coppice.simulation.model.Action.Trait.DEFERS;
import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Action.Trait.HAS_JAVA_FORM;
import static io.coppice.simulation.model.Action.Trait.PAUSES;
import static io.coppice.simulation.model.Action.Trait.TRANSACTIONAL;
import static io.coppice.simulation.model.Feature.COLUMNS;
import static io.coppice.simulation.model.Feature.DEFAULTS;
import static io.coppice.simulation.model.Feature.MERGES;
import static io.coppice.simulation.model.Feature.MUTATIONS;
import static io.coppice.simulation.model.Feature.PATCHES;
import static io.coppice.simulation.model.Feature.TRANSACTIONS;
import static io.coppice.simulation.model.Feature.TTL;

import io.coppice.engine.OptimizeOptions;
import io.coppice.simulation.model.Schema.Field;
import io.coppice.simulation.model.Schema.Kind;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Mutations, lightweight updates and deletes, OPTIMIZE and transactions. */
final class RowActions {
  /** Marks a mutation that KILL MUTATION may end, so that it reaches any of its rows or none. */
  static final String KILLABLE = " AND v != -7";

  static final Pattern SUBQUERY = Pattern.compile("k IN \\(SELECT k FROM (\\w+) WHERE (.*)\\)");

  private RowActions() {}

  static List<Action> all() {
    return List.of(
        mutation(
                "ALTER UPDATE",
                MUTATIONS,
                6,
                "UPDATE {setColumn} = {value}{inPartition} WHERE {where}")
            .that(TRANSACTIONAL)
            .does(RowActions::update),
        mutation("ALTER DELETE", MUTATIONS, 3, "DELETE{inPartition} WHERE {fewWhere}")
            .that(TRANSACTIONAL)
            .does(RowActions::delete),
        new Action("KILL MUTATION", MUTATIONS, 1, "KILL MUTATION WHERE command LIKE '%!= -7%'")
            .when(Draws::hasKillableMutation),
        lightweight(
                "UPDATE", 6, "UPDATE {table} SET {setColumn} = {value}{inPartition} WHERE {where}")
            .does(RowActions::update),
        lightweight("DELETE FROM", 3, "DELETE FROM {table}{inPartition} WHERE {fewWhere}")
            .does(RowActions::delete),
        mutation("APPLY PATCHES", PATCHES, 1, "APPLY PATCHES{inPartition}"),
        mutation("APPLY DELETED MASK", PATCHES, 1, "APPLY DELETED MASK{inPartition}"),
        mutation("CLEAR COLUMN", COLUMNS, 2, "CLEAR COLUMN {storedColumn}{inPartition}")
            .does(RowActions::clear),
        mutation(
                "MATERIALIZE COLUMN",
                DEFAULTS,
                2,
                "MATERIALIZE COLUMN {computedColumn}{inPartition}")
            .does(RowActions::materialize),
        mutation("MATERIALIZE TTL", TTL, 1, "MATERIALIZE TTL{inPartition}")
            .when(Draws::expires)
            .does(RowActions::materializeTtl),
        optimize("OPTIMIZE", 2, "OPTIMIZE TABLE {table}"),
        optimize("OPTIMIZE FINAL", 3, "OPTIMIZE TABLE {table} FINAL").does(RowActions::merge),
        optimize("OPTIMIZE PARTITION", 2, "OPTIMIZE TABLE {table} PARTITION {partition} FINAL")
            .does(RowActions::merge),
        optimize("OPTIMIZE DEDUPLICATE", 1, "OPTIMIZE TABLE {table} FINAL DEDUPLICATE")
            .does(RowActions::deduplicate),
        new Action("Table.optimize", MERGES, 1, "Table.optimize {table} FINAL")
            .by(
                client -> client.call(engine -> client.table().optimize(OptimizeOptions.FINAL)),
                "Table.optimize"),
        new Action("BEGIN", TRANSACTIONS, 6, "BEGIN")
            .that(FOLLOWS_QUEUED_ROWS)
            .when(Draws::mayBegin)
            .by(client -> client.call(engine -> client.session.begin()))
            .does(change -> change.state().begin(change.step().line().session())),
        new Action("COMMIT", TRANSACTIONS, 5, "COMMIT")
            .that(TRANSACTIONAL, PAUSES)
            .when(Draws::inTransaction)
            .does(RowActions::commit),
        new Action("ROLLBACK", TRANSACTIONS, 1, "ROLLBACK")
            .that(TRANSACTIONAL)
            .when(Draws::inTransaction));
  }

  private static Action mutation(String name, Feature feature, int weight, String template) {
    return Action.command(name, feature, weight, template)
        .that(COMBINES, DEFERS, PAUSES, FOLLOWS_QUEUED_ROWS);
  }

  private static Action lightweight(String name, int weight, String template) {
    return new Action(name, PATCHES, weight, template)
        .that(DEFERS, TRANSACTIONAL, PAUSES, FOLLOWS_QUEUED_ROWS, HAS_JAVA_FORM);
  }

  private static Action optimize(String name, int weight, String template) {
    return new Action(name, MERGES, weight, template)
        .that(DEFERS, HAS_JAVA_FORM)
        .by(RowActions::sendOptimize);
  }

  /**
   * A replica that has not merged its parts can detach them, and attach them as they are. A shared
   * replica that may not take the parts of others assigns no merge.
   */
  private static void sendOptimize(Client client) {
    Machines machines = client.machines;
    boolean lags =
        machines.kind.storage() == Script.Storage.REPLICATED
            ? !machines.stopped.isEmpty()
                || !machines.all.stream()
                    .filter(other -> other != client.machine)
                    .allMatch(client.run::isCurrent)
            : machines.kind.storage() == Script.Storage.SHARED && !machines.stopped.isEmpty();
    if (lags) {
      client.observed = List.of(Map.of("lagging", 1L));
    }
    client.send();
  }

  private static void commit(Change change) {
    int bit = change.step().line().session();
    State.Transaction transaction = change.state().transactions.get(bit);
    List<State.Write> writes = transaction.writes();
    // One that stores nothing may count as over before the drop of an insert that it has repeated.
    boolean early = storesNothing(transaction) && change.either();
    for (int i = 0; i < writes.size(); i++) {
      State.Write write = writes.get(i);
      State after = i + 1 < writes.size() ? writes.get(i + 1).source() : transaction.view();
      if (!early || !after.additions().equals(write.source().additions())) {
        Change.apply(
            write.step(),
            change.state(),
            write.source(),
            bit,
            true,
            change.nowSeconds(),
            change.choices());
      }
    }
  }

  /**
   * Whether a transaction has changed no row, and has only inserted rows that are duplicates or may
   * cancel each other.
   */
  private static boolean storesNothing(State.Transaction transaction) {
    List<State.Write> writes = transaction.writes();
    if (writes.isEmpty()) {
      return false;
    }
    for (int i = 0; i < writes.size(); i++) {
      State before = writes.get(i).source();
      State after = i + 1 < writes.size() ? writes.get(i + 1).source() : transaction.view();
      Line line = writes.get(i).step().line();
      boolean findsNoRow =
          line.has("ALTER UPDATE|ALTER DELETE|UPDATE|DELETE FROM|" + UpsertActions.NAMES)
              && before
                  .table(line.get("table"))
                  .rows()
                  .toList()
                  .equals(after.table(line.get("table")).rows().toList());
      if (!line.has(InsertActions.NAMES) && !findsNoRow) {
        return false;
      }
    }
    State first = writes.get(0).source();
    return transaction.view().tables.entrySet().stream()
        .allMatch(
            table -> {
              Map<Long, Integer> before = first.table(table.getKey()).additions;
              Map<Long, Integer> now = table.getValue().additions;
              return table
                  .getValue()
                  .mayLack(row -> !now.get(row.serial()).equals(before.get(row.serial())));
            });
  }

  // Changes of rows

  static String where(Line.Call call) {
    return call.get("where") + call.get("fewWhere");
  }

  /** Gives for a row whether the condition holds: true, false, or both if that is open. */
  private static Function<Row, Set<Boolean>> condition(Change change) {
    String text = where(change.call());
    Function<Row, Set<Boolean>> found = matches(change, text.replace(KILLABLE, ""));
    return text.endsWith(KILLABLE) && change.scope() == 0
        ? found.andThen(answers -> answers.contains(true) ? Set.of(true, false) : answers)
        : found;
  }

  private static Function<Row, Set<Boolean>> matches(Change change, String text) {
    Matcher subquery = SUBQUERY.matcher(text);
    if (!subquery.matches()) {
      Condition condition = Condition.parse(text);
      Schema schema = change.table().schema;
      return row -> Set.of(condition.holds(schema.reader(row)));
    }
    ModelTable source = change.source().table(subquery.group(1)).copy();
    Condition inner = Condition.parse(subquery.group(2));
    Predicate<Row> found = row -> row.active() && inner.holds(source.schema.reader(row));
    return row ->
        source.keys.getOrDefault(row.key(), KeyRows.NONE).states().stream()
            .map(state -> state.stream().anyMatch(found))
            .collect(Collectors.toSet());
  }

  static void changeRows(
      Change change,
      Function<Row, Set<Boolean>> condition,
      UnaryOperator<Row> matched,
      UnaryOperator<Row> passed) {
    ModelTable table = change.table();
    // The other commands of its mutation may reach all partitions.
    boolean alone = change.step().line().calls().size() == 1;
    table.changeIds(id -> !alone || change.names(id.partition()), InsertId.Use::asDisturbed);
    table.change(
        change.reach(),
        row -> {
          Set<Row> results = new LinkedHashSet<>();
          Set<Boolean> answers = condition.apply(row);
          if (answers.contains(true)) {
            Row changed = matched.apply(row);
            results.add(changed.active() ? changed.withSnapshots(change.scope()) : changed);
          }
          if (answers.contains(false)) {
            results.add(row);
            results.add(passed.apply(row));
          }
          return new ArrayList<>(results);
        });
  }

  /** A mutation computes a MATERIALIZED column again in whole parts, and a patch in its rows. */
  private static void update(Change change) {
    Schema schema = change.table().schema;
    Field field = schema.field(change.get("setColumn"));
    Formula value = Formula.parse(change.get("value"));
    changeRows(
        change,
        condition(change),
        row ->
            schema.renewed(
                row.with(field.name(), field.cast(value.of(schema.reader(row)))), field.name()),
        row -> schema.renewed(row, field.name()));
  }

  private static void delete(Change change) {
    changeRows(change, condition(change), row -> Row.GONE, row -> row);
  }

  static void delete(Change change, String where) {
    changeRows(change, matches(change, where), row -> Row.GONE, row -> row);
  }

  private static void clear(Change change) {
    Schema schema = change.table().schema;
    String column = schema.field(change.get("storedColumn")).name();
    changeRows(
        change,
        row -> Set.of(true),
        row -> schema.renewed(row.without(column), column),
        row -> row);
  }

  /** The stored values of a DEFAULT column stay, so the columns that read them may stay too. */
  private static void materialize(Change change) {
    Schema schema = change.table().schema;
    String column = change.get("computedColumn");
    boolean keeps = schema.field(column).kind() == Kind.DEFAULT;
    changeRows(
        change,
        row -> keeps && row.cells().containsKey(column) ? Set.of(true, false) : Set.of(true),
        row ->
            schema.renewed(
                row.with(
                    column, keeps ? schema.value(row, column) : schema.defaultValue(row, column)),
                column),
        row -> row);
  }

  // Merges

  static boolean awaitsMerge(Step optimize) {
    return !optimize.line().text().contains("_sync = 0") && optimize.observed().isEmpty();
  }

  /**
   * Whether the statement has returned after its work, and no replica lags. An open transaction
   * needs the states from before that work, because its commit counts as earlier.
   */
  private static boolean hasFinished(Change change) {
    return change.acknowledged()
        && awaitsMerge(change.step())
        && change.state().transactions.isEmpty()
        && change.state().paused.isEmpty();
  }

  private static void require(Change change, Predicate<List<Row>> possible) {
    change.table().require(key -> change.names(Row.partitionOf(key)), possible);
  }

  /** A pending mutation may come after the merge, and make further rows due. */
  static void requireExpired(Change change) {
    Schema schema = change.table().schema;
    if (hasFinished(change)
        && !change.table().sortsBySum
        && change.step().current()
        && change.step().line().calls().size() == 1) {
      Set<KeyRows.Replacement> earlier = change.table().replacements;
      require(
          change, state -> KeyRows.isExpired(state, schema, earlier, change.step().beginSeconds()));
    }
  }

  /** A mutation rolls up the rows of each part by themselves. */
  private static void materializeTtl(Change change) {
    if (change.table().schema.ttl().filter(Schema.Ttl::rollsUp).isEmpty()) {
      requireExpired(change);
    }
  }

  private static void merge(Change change) {
    Fold fold = change.table().schema.fold();
    if (hasFinished(change)) {
      require(change, state -> fold.isMerged(KeyRows.active(state)));
      requireExpired(change);
    }
  }

  /** Only copies of one row can be equal, now or before a pending mutation. */
  private static void deduplicate(Change change) {
    ModelTable table = change.table();
    table.keys.replaceAll(
        (key, rows) -> {
          KeyRows fewer = rows;
          for (KeyRows last = KeyRows.NONE; !fewer.equals(last); ) {
            last = fewer;
            fewer = last.flatMap(RowActions::withoutOneCopy);
          }
          return fewer;
        });
    if (hasFinished(change)
        && change.step().current()
        && !table.schema.expires()
        && !table.varies) {
      require(
          change,
          state -> {
            List<Row> rows = KeyRows.active(state);
            return rows.stream().map(table.schema::values).distinct().count() == rows.size();
          });
    }
  }

  private static List<List<Row>> withoutOneCopy(List<Row> state) {
    List<List<Row>> results = new ArrayList<>(List.of(state));
    for (Row row : KeyRows.active(state)) {
      if (KeyRows.active(state).stream().filter(one -> one.serial() == row.serial()).count() > 1) {
        List<Row> rest = new ArrayList<>(state);
        rest.remove(row);
        results.add(rest);
      }
    }
    return results;
  }
}
