package io.coppice.simulation.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What the tables have had since all work was last finished. A machine with pending work may show
 * any of it. But it must not lose a row that has been there all along, double a row, invent a
 * value, or show a part of a commit or of a replaced partition.
 */
final class RecentRows {
  private final Map<String, Past> tables = new HashMap<>();
  private final List<Switch> switches = new ArrayList<>();

  /** Whether the tables have had rows between the commands of one line, which it has not seen. */
  private boolean incomplete;

  /** The past of one table. Rows are known by their serial numbers. */
  private static final class Past {
    final Set<Schema> schemas = new HashSet<>();

    /** The rows that have been there all along. */
    final Set<Long> kept = new HashSet<>();

    /** Reads apply a CLEAR COLUMN before the mutations that come before or after it. */
    boolean cleared;

    /** Rows with a second copy that a pending DELETE may remove. A later patch still changes it. */
    final Set<Long> partlyDeleted = new HashSet<>();

    final Map<Long, Integer> maxCounts = new HashMap<>();
    final Map<Long, Set<Map.Entry<String, Long>>> values = new HashMap<>();
  }

  private record RowId(String table, long serial) {}

  /**
   * Rows that arrive together, while others leave.
   *
   * @param lasting false if a merge or a TTL may take some of the new rows
   */
  private record Switch(Line line, Set<RowId> arriving, Set<RowId> leaving, boolean lasting) {}

  void reset(List<State> states) {
    tables.clear();
    switches.clear();
    incomplete = false;
    record(states, true);
  }

  void add(Line line, List<State> states) {
    if (line.has("EXCHANGE|RENAME")) {
      Past first = tables.remove("t");
      Past second = tables.remove("u");
      tables.put("t", joined(first, second));
      tables.put("u", joined(first, second));
    }
    boolean fresh =
        !line.get("rows").isEmpty()
            && !line.has("PartImport.replace.*")
            && Inserts.sent(line.calls().get(0)).stream()
                .noneMatch(row -> had(new RowId(line.get("table"), row.get("v"))));
    if (line.action().changesRows && !fresh && !line.has("BEGIN|COMMIT")
        || line.calls().size() > 1) {
      switches.clear();
    }
    if (line.has("COMMIT|REPLACE PARTITION")
        && !incomplete
        && states.stream().allMatch(one -> one.paused.isEmpty())) {
      noteSwitch(line, states);
    }
    record(states, false);
    if (line.has("DROP PART|DETACH PART") && tables.containsKey(line.get("table"))) {
      // A replica may remove one copy of a row before it has fetched another.
      Past past = tables.get(line.get("table"));
      past.kept.removeIf(serial -> past.maxCounts.get(serial) > 1);
    }
    if (line.has("ALTER DELETE|DELETE FROM") && tables.containsKey(line.get("table"))) {
      Past past = tables.get(line.get("table"));
      past.kept.stream()
          .filter(serial -> past.maxCounts.get(serial) > 1)
          .forEach(past.partlyDeleted::add);
    }
    tables.values().forEach(past -> past.cleared |= line.has("CLEAR COLUMN"));
    incomplete |= line.commitsInSteps();
  }

  private static Past joined(Past first, Past second) {
    Past both = new Past();
    for (Past one : new Past[] {first, second}) {
      if (one != null) {
        both.schemas.addAll(one.schemas);
        one.maxCounts.forEach((serial, count) -> both.maxCounts.merge(serial, count, Math::max));
        one.values.forEach(
            (serial, seen) ->
                both.values.computeIfAbsent(serial, any -> new HashSet<>()).addAll(seen));
      }
    }
    return both;
  }

  private boolean had(RowId row) {
    return tables.containsKey(row.table())
        && tables.get(row.table()).values.containsKey(row.serial());
  }

  private void record(List<State> states, boolean first) {
    Set<String> names = new HashSet<>(tables.keySet());
    states.forEach(state -> names.addAll(state.tables.keySet()));
    for (String name : names) {
      Past past = tables.computeIfAbsent(name, any -> new Past());
      boolean begins = first;
      for (State state : states) {
        ModelTable table = state.tables.get(name);
        Set<Long> certain = table == null ? Set.of() : certain(table);
        if (begins) {
          past.kept.addAll(certain);
          begins = false;
        }
        past.kept.retainAll(certain);
        if (table != null) {
          record(past, table, !state.paused.isEmpty());
        }
      }
    }
  }

  private static void record(Past past, ModelTable table, boolean paused) {
    past.schemas.add(table.schema);
    table.additions.forEach((serial, count) -> past.maxCounts.merge(serial, count, Math::max));
    table
        .rows()
        .filter(row -> row.active() || paused)
        .distinct()
        .forEach(
            row ->
                past.values
                    .computeIfAbsent(row.serial(), any -> new HashSet<>())
                    .addAll(table.schema.values(row).entrySet()));
  }

  /** The rows that every state of a table has. */
  private static Set<Long> certain(ModelTable table) {
    Set<Long> certain = new HashSet<>();
    for (KeyRows rows : table.keys.values()) {
      Set<Long> common = null;
      for (List<Row> state : rows.states()) {
        Set<Long> serials =
            state.stream().filter(Row::active).map(Row::serial).collect(Collectors.toSet());
        if (common == null) {
          common = new HashSet<>(serials);
        }
        common.retainAll(serials);
      }
      certain.addAll(common);
    }
    return certain;
  }

  /**
   * @param complete false for a new replica
   */
  void check(String where, String table, List<Map<String, Long>> rows, boolean complete) {
    Past past = tables.get(table);
    if (past == null || incomplete) {
      return;
    }
    Map<Long, Integer> counts = new TreeMap<>();
    for (Map<String, Long> row : rows) {
      long serial = row.get("v");
      require(past.values.containsKey(serial), where + " shows " + row + ", which it has not had");
      require(
          counts.merge(serial, 1, Integer::sum) <= past.maxCounts.get(serial),
          where + " shows the row " + serial + " too often");
      for (Map.Entry<String, Long> cell : row.entrySet()) {
        require(
            !past.kept.contains(serial)
                || past.partlyDeleted.contains(serial)
                || !isStable(past.schemas, cell.getKey())
                || past.values.get(serial).contains(cell)
                || past.cleared,
            where + " shows " + row + ", which has not had " + cell);
      }
    }
    for (long serial : past.kept) {
      require(!complete || counts.containsKey(serial), where + " lacks the row " + serial);
    }
  }

  /** Whether a column only ever shows values that statements have given it. */
  private static boolean isStable(Collection<Schema> schemas, String column) {
    Schema schema = schemas.iterator().next();
    Schema.Field field = schema.fields().get(column);
    return schemas.size() == 1
        && field != null
        && field.formula().isEmpty()
        && !schema.expires()
        && schema.fold() == Fold.NONE;
  }

  private void noteSwitch(Line line, List<State> states) {
    boolean lasting =
        states.get(0).tables.values().stream()
            .allMatch(table -> table.schema.fold() == Fold.NONE && !table.schema.expires());
    Set<Switch> outcomes = new HashSet<>();
    for (State state : states) {
      Set<RowId> arriving = new HashSet<>();
      state.tables.forEach(
          (name, table) -> certain(table).forEach(serial -> arriving.add(new RowId(name, serial))));
      arriving.removeIf(this::had);
      boolean mayBring =
          state.tables.entrySet().stream()
              .anyMatch(
                  table ->
                      table
                          .getValue()
                          .rows()
                          .anyMatch(
                              row ->
                                  row.active() && !had(new RowId(table.getKey(), row.serial()))));
      if (mayBring) {
        outcomes.add(
            new Switch(
                line, arriving, line.has("COMMIT") ? Set.of() : replaced(line, state), lasting));
      }
    }
    if (outcomes.size() == 1 && line.calls().size() == 1) {
      switches.addAll(outcomes);
    }
  }

  /** The recent rows of a partition that REPLACE has not brought again. */
  private Set<RowId> replaced(Line line, State state) {
    String name = line.get("table");
    Set<RowId> rows = new HashSet<>();
    tables
        .getOrDefault(name, new Past())
        .values
        .forEach(
            (serial, cells) -> {
              if (cells.stream()
                  .anyMatch(
                      cell ->
                          cell.getKey().equals("k")
                              && line.get("partition")
                                  .equals("" + Row.partitionOf(cell.getValue())))) {
                rows.add(new RowId(name, serial));
              }
            });
    state
        .table(name)
        .rows()
        .filter(Row::active)
        .forEach(row -> rows.remove(new RowId(name, row.serial())));
    return rows;
  }

  void checkAtomic(String machine, Map<String, List<Map<String, Long>>> read) {
    Set<RowId> shown = new HashSet<>();
    read.forEach((table, rows) -> rows.forEach(row -> shown.add(new RowId(table, row.get("v")))));
    for (Switch one : switches) {
      List<RowId> arriving =
          one.arriving().stream().filter(row -> read.containsKey(row.table())).toList();
      require(
          arriving.stream().noneMatch(shown::contains)
              || ((!one.lasting() || shown.containsAll(arriving))
                  && one.leaving().stream().noneMatch(shown::contains)),
          machine + " shows a part of " + one.line());
    }
  }

  private static void require(boolean holds, String message) {
    if (!holds) {
      throw new Finding(Finding.Kind.WRONG_ROWS_MEANWHILE, message);
    }
  }
}
