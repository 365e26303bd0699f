package io.coppice.simulation.model;

import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.Split;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The other ways to read a table. Each must agree with a full read at the same moment. */
final class Routes {
  private enum Route {
    FILTERS,
    GROUPS,
    COUNT,
    IN_ORDER,
    FINAL,
    SPLITS,
    OTHER_READER
  }

  /** A search takes one route for so many reads, and all at the end of a script. */
  private static final int READS_PER_ROUTE = 2;

  private final boolean everyRoute;
  private int readCount;

  Routes(boolean everyRoute) {
    this.everyRoute = everyRoute;
  }

  void compare(
      SimReplica machine,
      Session session,
      Table table,
      Schema schema,
      List<Map<String, Long>> rows,
      boolean last) {
    // A stride that no number of tables or machines divides.
    int turn = ++readCount * 7 % (Route.values().length * READS_PER_ROUTE + 1);
    Read read = new Read(machine, session, table, schema, rows);
    for (Route route : Route.values()) {
      if (everyRoute || (last && machine.name().equals("a")) || route.ordinal() == turn) {
        machine.call(
            Machines.TIMEOUT,
            engine -> {
              switch (route) {
                case FILTERS -> read.filters();
                case GROUPS -> read.groups();
                case COUNT -> read.count();
                case IN_ORDER -> read.inOrder();
                case FINAL -> read.finalRows();
                case SPLITS -> read.splits();
                case OTHER_READER -> read.otherReader(last);
              }
              return route;
            });
      }
    }
  }

  private record Read(
      SimReplica machine,
      Session session,
      Table table,
      Schema schema,
      List<Map<String, Long>> rows) {
    String name() {
      return table.name().table();
    }

    String columns() {
      return String.join(", ", schema.fields().keySet());
    }

    /** The key, and the columns that an index or a projection names. */
    List<String> aidedColumns() {
      String aids =
          Stream.concat(
                  table.create().indexes().stream().map(index -> index.expression().text()),
                  table.create().projections().stream().map(projection -> projection.select()))
              .collect(Collectors.joining(" ", "k ", ""));
      return schema.fields().keySet().stream()
          .filter(column -> !column.equals("v"))
          .filter(column -> Pattern.compile("\\b" + column + "\\b").matcher(aids).find())
          .toList();
    }

    void filters() throws IOException {
      for (String column : aidedColumns()) {
        List<Long> values =
            rows.stream()
                .map(row -> row.get(column))
                .filter(one -> one != Row.NULL)
                .distinct()
                .toList();
        for (long value : column.equals("k") ? values.stream().limit(1).toList() : values) {
          require(
              "SELECT v, %s FROM %s WHERE %1$s = %s".formatted(column, name(), value),
              projected(row -> row.get(column) == value, "v", column));
        }
      }
      bounds();
    }

    /** The first filter of a column notes the bounds of its granules, and later ones use them. */
    private void bounds() throws IOException {
      List<String> columns = List.copyOf(schema.fields().keySet());
      String column = columns.get(rows.size() % columns.size());
      for (Map<String, Long> one : List.of(rows.get(0), rows.get(rows.size() - 1))) {
        long value = one.get(column);
        require(
            "SELECT v FROM %s WHERE %s %s"
                .formatted(name(), column, value == Row.NULL ? "IS NULL" : "= " + value),
            projected(row -> row.get(column) == value, "v"));
      }
    }

    private List<Map<String, Long>> projected(
        Predicate<Map<String, Long>> which, String... columns) {
      List<Map<String, Long>> found = new ArrayList<>();
      for (Map<String, Long> row : rows.stream().filter(which).toList()) {
        found.add(new TreeMap<>(row));
        found.get(found.size() - 1).keySet().retainAll(List.of(columns));
      }
      return found;
    }

    void groups() throws IOException {
      for (String column : aidedColumns()) {
        Map<Long, Long> sums = new TreeMap<>();
        rows.forEach(row -> sums.merge(row.get(column), row.get("v"), Long::sum));
        require(
            "SELECT %s, sum(v) AS total FROM %s GROUP BY %1$s".formatted(column, name()),
            sums.entrySet().stream()
                .map(sum -> Map.of(column, sum.getKey(), "total", sum.getValue()))
                .toList());
      }
    }

    void count() throws IOException {
      require(
          "SELECT count() AS total FROM " + name(), List.of(Map.of("total", (long) rows.size())));
    }

    /** A query that is ordered by the sorting key trusts the order within each part. */
    void inOrder() throws IOException {
      String key =
          table.create().orderBy().orElseThrow().expression().text().replaceAll("[()]", "");
      String query = "SELECT %s FROM %s ORDER BY %1$s".formatted(key, name());
      List<Map<String, Long>> found = Client.rows(session, query);
      List<Map<String, Long>> expected = projected(row -> true, key.split(", "));
      expected.sort(
          Comparator.comparing((Map<String, Long> row) -> row.get("k"))
              .thenComparing(row -> row.getOrDefault("s", 0L)));
      if (!found.equals(expected)) {
        throw new Finding(
            Finding.Kind.ROUTES_DIFFER,
            "%s on %s gives %s, but a full read %s".formatted(query, machine, found, expected));
      }
    }

    /** FINAL gives what a merge of the rows may leave. */
    void finalRows() throws IOException {
      Fold fold = schema.fold();
      if (fold == Fold.NONE) {
        return;
      }
      Schema stored = schema.withoutRules();
      ModelTable merged = new ModelTable(stored, "", false, false);
      rows.forEach(row -> merged.add(Row.of(row)));
      merged.runBackgroundWork(0);
      merged.require(key -> true, fold::isMerged);
      merged.remove(row -> !fold.isFinal(row));
      String query = "SELECT " + columns() + " FROM " + name() + " FINAL";
      try {
        merged.observe(Client.rows(session, query), false);
      } catch (Impossible e) {
        throw new Finding(
            Finding.Kind.ROUTES_DIFFER, query + " on " + machine + ": " + e.getMessage());
      }
    }

    void splits() throws IOException {
      List<Map<String, Long>> found = new ArrayList<>();
      String[] columns = schema.fields().keySet().toArray(String[]::new);
      try (ScanPlan plan = table.newScan().select(columns).splitBytes(16).plan()) {
        for (Split split : plan.splits()) {
          try (RowCursor cursor = RowCursor.of(split.open(machine.engine().allocator()))) {
            found.addAll(Client.rows(cursor));
          }
        }
      }
      requireEqual("the splits of " + name(), found, rows);
    }

    /**
     * A read-only engine, or a reader of the bucket. Neither knows what a replica has yet to do.
     */
    void otherReader(boolean last) throws IOException {
      if (table.replica().isPresent() && !last) {
        return;
      }
      if (table.create().settings().containsKey("shared_storage")) {
        require(
            "SELECT %s FROM sharedTable('%s')"
                .formatted(columns(), table.replica().orElseThrow().path()),
            rows);
        return;
      }
      try (Engine reader = Machines.openReadOnly(machine)) {
        requireEqual(
            "a read-only engine's " + name(),
            Client.rows(new Session(reader), "SELECT " + columns() + " FROM " + name()),
            rows);
      }
    }

    private void require(String query, List<Map<String, Long>> expected) throws IOException {
      requireEqual(query, Client.rows(session, query), expected);
    }

    private void requireEqual(
        String route, List<Map<String, Long>> found, List<Map<String, Long>> expected) {
      if (!sorted(found).equals(sorted(expected))) {
        throw new Finding(
            Finding.Kind.ROUTES_DIFFER,
            "%s on %s gives %s, but a full read %s"
                .formatted(route, machine, sorted(found), sorted(expected)));
      }
    }

    private static List<String> sorted(List<Map<String, Long>> rows) {
      return rows.stream()
          .map(row -> new TreeMap<>(row).toString().replace(Long.toString(Row.NULL), "NULL"))
          .sorted(Comparator.naturalOrder())
          .toList();
    }
  }
}
