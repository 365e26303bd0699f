package io.coppice.spark;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.calcite.CoppiceSchema;
import io.coppice.calcite.FineTimes;
import io.coppice.engine.Engine;
import io.coppice.engine.scan.Exactness;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import io.coppice.fixtures.Sweep;
import io.coppice.language.type.DataType;
import io.coppice.parts.row.RowCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random tables and queries give the same answers in Coppice's SQL, the scan API, both drivers of
 * Calcite and Spark, with and without pushdown. Each adapter also copies the table. Consecutive
 * seeds go through all kinds of types. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("slow")
@Tag("sweep")
class AdaptersPropertyTest {
  private static final String OUR_DRIVER = "jdbc:calcite-coppice:";
  private static final String CALCITES_DRIVER =
      "jdbc:calcite:unquotedCasing=UNCHANGED;typeSystem=io.coppice.calcite.CoppiceTypeSystem";

  /** No row passes it, and no adapter pushes it. So a condition that it joins by OR stays above. */
  private static final String UNPUSHED = " OR MOD(id, 1000) = 999";

  /** How Calcite fails where it cannot keep the digits behind the milliseconds. */
  private static final String FINER = "has digits below a millisecond";

  @TempDir Path directory;
  private final List<String> wrong = new ArrayList<>();
  private final Map<String, Integer> answered = new TreeMap<>();

  @Test
  void everyRouteGivesTheAnswersOfCoppice() throws Exception {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long first = Seeds.seed();
    System.out.println("AdaptersPropertyTest: seeds from " + first);
    int count = Seeds.count(DrawnTable.SEEDS_FOR_ALL_KINDS * Sweep.size(1, 5));
    long seed = first;
    for (; (seed < first + count || System.nanoTime() < end) && wrong.size() < 30; seed++) {
      Path data = directory.resolve(Long.toString(seed));
      int known = wrong.size();
      try {
        new Trial(seed, data).run();
      } catch (RuntimeException | SQLException e) {
        e.printStackTrace(System.out); // the seed does not repeat a race
        wrong.add("seed " + seed + ": " + e);
      }
      wrong.subList(known, wrong.size()).forEach(System.out::println);
      Staging.delete(data);
    }
    System.out.println("AdaptersPropertyTest: up to seed " + (seed - 1) + ", answers " + answered);
    assertThat(wrong).as("each is repeated by -Dcoppice.seed=N -Dcoppice.count=1").isEmpty();
  }

  /** The table and the queries of one seed. */
  private final class Trial {
    private final long seed;
    private final Path data;
    private final Random random;
    private final ZoneId zone;
    private final SparkSession spark = Sparks.local().newSession();
    private DrawnTable table;
    private Route coppice;

    Trial(long seed, Path data) {
      this.seed = seed;
      this.data = data;
      this.random = new Random(new SplittableRandom(seed).nextLong());
      this.zone = DrawnColumn.zone(random);
    }

    void run() throws Exception {
      List<String> rows;
      try (Engine engine = Sql.open(data)) {
        table = DrawnTable.create(engine, seed, random, zone, List.of("by_calcite", "by_spark"));
        coppice = new Route.OfCoppice(engine, table.finalRows());
        rows = stored(coppice, "t");
        Map<String, Route> routes = routes(engine);
        compareValues(engine, routes);
        for (int column = 0; column < table.columns().size(); column++) {
          compareCondition(engine, routes, DrawnCondition.of(table, column, random));
        }
        compareOperators(routes);
        copyByCalcite(engine, rows);
        copyIntoOtherZones(engine);
        for (Route route : routes.values()) {
          route.close();
        }
      }
      check("Spark's copy", "", rows, false, this::copyBySpark);
    }

    private Map<String, Route> routes(Engine engine) throws SQLException {
      spark.conf().set("spark.sql.session.timeZone", zone.getId());
      spark.conf().set("spark.sql.adaptive.enabled", false);
      spark.conf().set("spark.sql.codegen.wholeStage", random.nextBoolean());
      spark
          .read()
          .format("coppice")
          .option("table", "t")
          .option("final", table.finalRows())
          .option("splitBytes", random.nextInt(4) == 0 ? 4000 : 1 << 20)
          .load(data.toString())
          .createOrReplaceTempView("t");
      Map<String, Route> routes = new LinkedHashMap<>();
      routes.put("our driver", Route.OfCalcite.open(OUR_DRIVER, schema(engine), zone));
      routes.put("Calcite's driver", Route.OfCalcite.open(CALCITES_DRIVER, schema(engine), zone));
      routes.put("Spark", new Route.OfSpark(spark));
      return routes;
    }

    private CoppiceSchema schema(Engine engine) {
      CoppiceSchema schema =
          random.nextBoolean()
              ? CoppiceSchema.of(engine, "default")
              : CoppiceSchema.of(ScanCatalog.ofDirectory(data), "default");
      return table.finalRows() ? schema.withFinalRows() : schema;
    }

    private TableScan scan(Engine engine) {
      return engine.table("t").newScan().finalRows(table.finalRows());
    }

    private List<List<?>> read(Engine engine, TableScan scan) throws IOException {
      try (ScanPlan plan = scan.plan();
          RowCursor rows = RowCursor.of(plan.open(engine.allocator()))) {
        return Route.OfCoppice.all(rows);
      }
    }

    private List<String> meanings(List<String> names, List<List<?>> rows, Meanings meanings) {
      List<String> cells = new ArrayList<>();
      for (List<?> row : rows) {
        for (int i = 1; i < names.size(); i++) {
          String name = names.get(i);
          cells.add(row.get(0) + "." + name + " = " + meanings.of(table.type(name), row.get(i)));
        }
      }
      return cells.stream().sorted().toList();
    }

    private List<String> stored(Route sql, String name) throws IOException, SQLException {
      return meanings(
          table.names(),
          sql.rows("SELECT * FROM " + name, List.of()),
          new Meanings(ChronoUnit.NANOS, false));
    }

    private void compareValues(Engine engine, Map<String, Route> routes) throws Exception {
      List<String> all = table.names();
      List<String> rows = stored(coppice, "t");
      check(
          "scan",
          "*",
          rows,
          false,
          () -> meanings(all, read(engine, scan(engine)), new Meanings(ChronoUnit.NANOS, false)));
      check(
          "Spark",
          "*",
          rows,
          false,
          () ->
              meanings(
                  all,
                  routes.get("Spark").rows("SELECT * FROM t", List.of()),
                  new Meanings(ChronoUnit.NANOS, true)));
      List<String> millis =
          meanings(
              all,
              coppice.rows("SELECT * FROM t", List.of()),
              new Meanings(ChronoUnit.MILLIS, false));
      String sql =
          all.stream()
              .map(
                  name ->
                      table.type(name).bare().isContainer() ? "unconverted(" + name + ")" : name)
              .collect(Collectors.joining(", ", "SELECT ", " FROM t"));
      FineTimes form = hasNestedFineTimes() ? FineTimes.CUT : FineTimes.EXACT;
      for (String url : List.of(OUR_DRIVER, CALCITES_DRIVER)) {
        CoppiceSchema schema =
            schema(engine).withFineTimes(url.equals(OUR_DRIVER) ? form : FineTimes.CUT);
        try (Route calcite = Route.OfCalcite.open(url, schema, zone)) {
          check(
              url.equals(OUR_DRIVER) ? "our driver" : "Calcite's driver",
              sql,
              millis,
              false,
              () -> meanings(all, calcite.rows(sql, List.of()), Meanings.OF_CALCITE));
        }
      }
    }

    private boolean hasNestedFineTimes() {
      return table.columns().stream()
          .anyMatch(one -> one.isFine() && one.type().bare().isContainer());
    }

    private void compareCondition(
        Engine engine, Map<String, Route> routes, DrawnCondition condition) throws Exception {
      String own = "SELECT id FROM t WHERE " + condition.sql(Dialect.COPPICE, List.of());
      List<String> ids = sorted(coppice, own, List.of());
      if (condition.filter().isPresent() && condition.isAlikeIn(Dialect.COPPICE)) {
        Filter filter = condition.filter().get();
        TableScan scan = scan(engine).select("id");
        check(
            "scan",
            filter.toString(),
            ids,
            false,
            () ->
                lines(read(engine, scan.filter(filter))).stream()
                    .filter(id -> scan.exactness(filter) == Exactness.EXACT || ids.contains(id))
                    .sorted()
                    .toList());
      }
      boolean fine = condition.compared().stream().anyMatch(DrawnColumn::isFine);
      boolean readsFine =
          IntStream.range(0, table.columns().size())
              .anyMatch(
                  i ->
                      table.columns().get(i).isFine()
                          && condition.form().matches(".*[ab]" + i + "\\b.*"));
      routes.forEach(
          (name, route) -> {
            List<Object> parameters = new ArrayList<>();
            String where = " FROM t WHERE (" + condition.sql(route.dialect(), parameters) + ")";
            // Calcite's own driver cuts a finer constant before the adapter sees it.
            boolean plain = name.equals("Calcite's driver");
            String above = "SELECT id" + where + UNPUSHED;
            List<String> expected =
                condition.isAlikeIn(route.dialect()) && !(plain && fine) ? ids : null;
            check(
                    name,
                    above + parameters,
                    expected,
                    plain && readsFine,
                    () -> sorted(route, above, parameters))
                .ifPresent(unpushed -> comparePushed(name, route, where, parameters, unpushed));
          });
    }

    private void comparePushed(
        String name, Route route, String where, List<Object> parameters, List<String> ids) {
      check(
          name,
          where + parameters,
          ids,
          false,
          () -> sorted(route, "SELECT id" + where, parameters));
      int limit = random.nextInt(10);
      if (limit < 2) {
        check(
            name,
            "count(*)" + where + parameters,
            List.of(Integer.toString(ids.size())),
            false,
            () -> sorted(route, "SELECT count(*)" + where, parameters));
      } else if (limit < 4) {
        String sql = "SELECT id" + where + " LIMIT " + limit;
        check(
            name,
            sql + parameters,
            Collections.nCopies(Math.min(limit, ids.size()), "true"),
            false,
            () ->
                sorted(route, sql, parameters).stream()
                    .distinct()
                    .map(id -> String.valueOf(ids.contains(id)))
                    .toList());
      }
    }

    /** Counting, grouping, joining and sorting, each by a random column. */
    private void compareOperators(Map<String, Route> routes) throws Exception {
      compareQuery(routes, "SELECT count(*) FROM t", null, false);
      List<Integer> keys =
          IntStream.range(0, table.columns().size())
              .filter(i -> table.columns().get(i).isDistinct())
              .boxed()
              .toList();
      for (String form :
          keys.isEmpty()
              ? List.<String>of()
              : List.of(
                  "SELECT min(id), count(*) FROM t GROUP BY a# ORDER BY 1",
                  "SELECT x.id, count(*) FROM t x JOIN t y ON x.a# = y.b# GROUP BY x.id ORDER BY 1",
                  "SELECT id FROM t ORDER BY a# NULLS LAST, k, id LIMIT 7")) {
        int key = DrawnColumn.any(random, keys);
        compareQuery(
            routes,
            form.replace("#", Integer.toString(key)),
            table.columns().get(key),
            form.contains("LIMIT"));
      }
    }

    /**
     * @param key null if the query has none
     */
    private void compareQuery(
        Map<String, Route> routes, String sql, DrawnColumn key, boolean orders) throws Exception {
      List<String> expected = lines(coppice.rows(sql, List.of()));
      routes.forEach(
          (name, route) -> {
            boolean plain = name.equals("Calcite's driver");
            if (!orders || route.dialect().orders(key.type())) {
              boolean cuts = plain && key != null && key.isFine();
              check(name, sql, expected, cuts, () -> lines(route.rows(sql, List.of())));
            }
          });
    }

    private Route writingCalcite(Engine engine) throws SQLException {
      CoppiceSchema schema = CoppiceSchema.of(engine, "default");
      return Route.OfCalcite.open(
          OUR_DRIVER, table.finalRows() ? schema.withFinalRows() : schema, zone);
    }

    private void copyByCalcite(Engine engine, List<String> rows) throws SQLException {
      try (Route calcite = writingCalcite(engine)) {
        check(
            "Calcite's copy",
            "",
            rows,
            false,
            () -> {
              calcite.rows("INSERT INTO by_calcite SELECT * FROM t", List.of());
              return stored(new Route.OfCoppice(engine, false), "by_calcite");
            });
      }
    }

    /** An instant stays the same in a column of another zone, and is equal to its copy. */
    private void copyIntoOtherZones(Engine engine) throws IOException, SQLException {
      for (String name : table.names()) {
        DataType type = table.type(name).bare();
        if (!name.startsWith("a") || !type.isInstant() || type.isWithoutZone()) {
          continue;
        }
        String copy = "zones_of_" + name;
        String time = "Nullable(DateTime64(" + type.scale();
        Sql.run(
            engine,
            "CREATE TABLE %s (i Int32, u %s)), z %s, '%s'))) ENGINE = MergeTree ORDER BY i"
                .formatted(copy, time, time, DrawnColumn.zone(random).getId()));
        String other = random.nextBoolean() ? "u" : "z";
        String sql =
            "SELECT id, i FROM t JOIN %s ON %s"
                .formatted(
                    copy, random.nextBoolean() ? name + " = " + other : other + " = " + name);
        List<String> expected =
            sorted(
                coppice,
                "SELECT x.id, y.id FROM t x JOIN t y ON x.%1$s = y.%1$s".formatted(name),
                List.of());
        try (Route calcite = writingCalcite(engine)) {
          check(
              "Calcite's copy",
              copy,
              expected,
              false,
              () -> {
                calcite.rows(
                    "INSERT INTO %s SELECT id, %s, %s FROM t".formatted(copy, name, name),
                    List.of());
                return sorted(coppice, sql, List.of());
              });
          check("our driver", sql, expected, false, () -> sorted(calcite, sql, List.of()));
        }
      }
    }

    private List<String> copyBySpark() throws IOException, SQLException {
      Sparks.writer(spark.table("t"), "by_spark").save(data.toString());
      try (Engine engine = Sql.open(data)) {
        return stored(new Route.OfCoppice(engine, false), "by_spark");
      }
    }

    /**
     * Notes a wrong answer or a failure, and gives the answer if there is one.
     *
     * @param expected null if any answer is right
     * @param mayRefuse whether the route may fail for a time that is too fine
     */
    private Optional<List<String>> check(
        String route,
        String what,
        List<String> expected,
        boolean mayRefuse,
        Callable<List<String>> asking) {
      try {
        List<String> actual = asking.call();
        answered.merge(route, 1, Integer::sum);
        if (expected != null && !actual.equals(expected)) {
          note(
              route,
              what,
              "lacks " + without(expected, actual) + ", and has " + without(actual, expected));
        }
        return Optional.of(actual);
      } catch (Exception | AssertionError e) {
        Throwable cause = e;
        while (cause.getCause() != null) {
          cause = cause.getCause();
        }
        if (!mayRefuse || !cause.toString().contains(FINER)) {
          note(route, what, cause.toString());
          Stream.of(cause.getStackTrace())
              .limit(12)
              .forEach(at -> System.out.println("  at " + at));
        }
        return Optional.empty();
      }
    }

    private void note(String route, String what, String outcome) {
      String line =
          "seed " + seed + ", " + route + ": " + shortened(what) + ": " + shortened(outcome);
      System.out.println(
          line + "\n  in " + zone + (table.finalRows() ? ", FINAL, " : ", ") + table.script());
      wrong.add(line);
    }
  }

  private static String shortened(String text) {
    return text.length() > 400 ? text.substring(0, 400) + "…" : text;
  }

  private static List<String> without(List<String> some, List<String> others) {
    return some.stream().filter(one -> !others.contains(one)).limit(4).toList();
  }

  private static List<String> lines(List<List<?>> rows) {
    return rows.stream()
        .map(row -> row.stream().map(String::valueOf).collect(Collectors.joining("|")))
        .toList();
  }

  private static List<String> sorted(Route route, String sql, List<Object> parameters)
      throws IOException, SQLException {
    return lines(route.rows(sql, parameters)).stream().sorted().toList();
  }
}
