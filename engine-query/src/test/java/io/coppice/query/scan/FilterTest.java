package io.coppice.query.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Appender;
import io.coppice.engine.scan.Exactness;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.Filter.Operator;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import io.coppice.fixtures.EdgeValues;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Filters on the edge values of every type, against the same comparisons in Java. */
class FilterTest {
  private static final int ROWS = 10;
  private static final List<String> TYPES = List.copyOf(EdgeValues.byType().keySet());

  @TempDir Path directory;

  private static OptionalInt order(Object stored, Object value) {
    if (stored instanceof String a && value instanceof String b) {
      return OptionalInt.of(Arrays.compareUnsigned(ByteText.bytes(a), ByteText.bytes(b)));
    } else if (stored instanceof Float || stored instanceof Double) {
      double a = ((Number) stored).doubleValue();
      double b = ((Number) value).doubleValue();
      return Double.isNaN(a) || Double.isNaN(b)
          ? OptionalInt.empty()
          : OptionalInt.of(a == b ? 0 : Double.compare(a, b));
    } else if (stored instanceof Number) {
      return OptionalInt.of(
          new BigDecimal(stored.toString()).compareTo(new BigDecimal(value.toString())));
    } else if (stored instanceof Instant a) {
      return OptionalInt.of(a.compareTo((Instant) value));
    } else if (stored instanceof LocalDate a) {
      return OptionalInt.of(a.compareTo((LocalDate) value));
    }
    return stored == null
        ? OptionalInt.empty()
        : OptionalInt.of(stored.toString().compareTo(value.toString()));
  }

  private static boolean holds(Operator operator, int order) {
    return switch (operator) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case AT_MOST -> order <= 0;
      case GREATER -> order > 0;
      case AT_LEAST -> order >= 0;
    };
  }

  /** A value, and neighbours that its column may be unable to hold. */
  private static Stream<Object> around(Object value) {
    if (value instanceof Instant time) {
      return Stream.of(time, time.plusNanos(1), time.minusSeconds(1));
    } else if (value instanceof LocalDate day) {
      return Stream.of(day, day.plusDays(1), day.minusDays(1));
    } else if (value instanceof Number && !(value instanceof Float || value instanceof Double)) {
      BigDecimal number = new BigDecimal(value.toString());
      return Stream.of(
          value, number.add(new BigDecimal("0.00001")), number.subtract(BigDecimal.ONE));
    }
    return Stream.ofNullable(value);
  }

  @Test
  @Tag("slow")
  void noRowThatPassesIsLostAndExactFiltersReturnNoOthers() throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      db.run(EdgeValues.createTable("t"));
      try (Appender appender = db.engine.table("t").appender()) {
        EdgeValues.rows(ROWS).forEach(row -> appender.append(row.toArray()));
      }
      TableScan scan = db.engine.table("t").newScan().select("id");
      Set<String> exact = new TreeSet<>();
      for (int i = 0; i < TYPES.size(); i++) {
        List<?> stored = EdgeValues.byType().get(TYPES.get(i));
        List<Object> values = stored.stream().flatMap(FilterTest::around).toList();
        for (Object value : values) {
          for (Operator operator : Operator.values()) {
            Filter filter = new Filter.Comparison("c" + i, operator, value);
            check(
                db,
                scan,
                filter,
                stored,
                one -> order(one, value).stream().anyMatch(o -> holds(operator, o)));
            if (scan.exactness(filter) == Exactness.EXACT) {
              exact.add(TYPES.get(i));
            }
          }
        }
        List<Object> some = values.subList(1, values.size());
        Filter in = Filter.in("c" + i, some);
        check(
            db, scan, in, stored, one -> some.stream().anyMatch(v -> order(one, v).orElse(1) == 0));
        check(
            db,
            scan,
            Filter.not(in),
            stored,
            one -> some.stream().allMatch(v -> order(one, v).orElse(0) != 0));
        check(db, scan, Filter.isNull("c" + i), stored, Objects::isNull);
      }
      assertThat(exact).hasSize(31).contains("UInt256", "Decimal(76, 4)", "DateTime64(9)", "UUID");
    }
  }

  private static void check(
      ScanFixture db, TableScan scan, Filter filter, List<?> stored, Predicate<Object> passes)
      throws IOException {
    if (scan.exactness(filter) == Exactness.NONE) {
      return;
    }
    List<String> expected =
        IntStream.range(0, ROWS)
            .filter(id -> passes.test(stored.get(id % stored.size())))
            .mapToObj(String::valueOf)
            .toList();
    try (ScanPlan plan = scan.filter(filter).plan()) {
      // The text of a list of values is parsed again.
      List<String> found =
          filter instanceof Filter.Comparison
              ? ScanFixture.rows(plan.open(db.allocator))
              : db.rowsOfCopies(plan);
      if (plan.residualFilters().isEmpty()) {
        assertThat(found).as("%s", filter).isEqualTo(expected);
      } else {
        assertThat(new HashSet<>(found).containsAll(expected)).as("%s: %s", filter, found).isTrue();
      }
    }
  }

  @Test
  void wallClockTimesAreWidenedWhereClocksChange() throws IOException {
    for (String name : List.of("Europe/Berlin", "America/Sao_Paulo", "Australia/Lord_Howe")) {
      ZoneId zone = ZoneId.of(name);
      ZoneOffsetTransition first =
          zone.getRules().nextTransition(Instant.parse("2017-01-01T00:00:00Z"));
      for (ZoneOffsetTransition change :
          List.of(first, zone.getRules().nextTransition(first.getInstant()))) {
        try (ScanFixture db = new ScanFixture(directory, 0)) {
          Instant start = change.getInstant().minusSeconds(7200);
          db.run(
              "CREATE OR REPLACE TABLE t (id Int32, x DateTime('%s')) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1"
                  .formatted(name),
              "INSERT INTO t SELECT number, %s + number * 1500 FROM numbers(%s)"
                  .formatted(start.getEpochSecond(), ROWS));
          List<LocalDateTime> stored =
              IntStream.range(0, ROWS)
                  .mapToObj(id -> LocalDateTime.ofInstant(start.plusSeconds(id * 1500L), zone))
                  .toList();
          TableScan scan = db.engine.table("t").newScan().select("id");
          for (int minutes = -70; minutes <= 70; minutes += 10) {
            LocalDateTime value = change.getDateTimeBefore().plusMinutes(minutes);
            for (Operator operator : Operator.values()) {
              Filter filter = new Filter.Comparison("x", operator, value);
              assertThat(scan.exactness(filter)).isNotEqualTo(Exactness.EXACT);
              check(
                  db,
                  scan,
                  filter,
                  stored,
                  one -> holds(operator, ((LocalDateTime) one).compareTo(value)));
            }
          }
          assertThat(db.rows(scan.filter(Filter.equal("x", change.getDateTimeBefore()))))
              .hasSizeLessThan(4);
        }
      }
    }
  }
}
