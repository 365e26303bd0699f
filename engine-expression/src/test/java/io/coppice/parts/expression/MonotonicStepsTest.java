package io.coppice.parts.expression;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.language.parse.Parser;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class MonotonicStepsTest {
  private static final int ROWS = 4099;

  /** Too few rows for steps, so each is computed alone. */
  private static final int FEW_ROWS = 500;

  /** Zones whose clocks change by odd amounts, at midnight, or by a whole day. */
  private static final List<String> ZONES =
      List.of(
          "UTC",
          "Europe/Berlin",
          "America/St_Johns",
          "Australia/Lord_Howe",
          "Pacific/Apia",
          "America/Sao_Paulo",
          "Asia/Kathmandu",
          "America/Havana",
          "Africa/Monrovia");

  private static final List<String> WITH_CONSTANTS =
      List.of(
          "toStartOfInterval(t, INTERVAL 7 MINUTE)",
          "toStartOfInterval(t, INTERVAL 5 HOUR)",
          "toStartOfInterval(t, INTERVAL 2 DAY)",
          "toStartOfInterval(t, INTERVAL 1 WEEK)",
          "toStartOfInterval(t, INTERVAL 5 MONTH)",
          "date_trunc('hour', t)",
          "date_trunc('day', t)",
          "toStartOfWeek(t, 3)",
          "toYearWeek(t, 1)",
          "toDate(t, 'Asia/Tehran')",
          "toHour(t, 'Europe/London')",
          "addMonths(t, 1)",
          "addDays(t, 1)",
          "dateDiff('day', toDate('2000-01-01'), t)",
          "CAST(t, 'Date')",
          "CAST(t, 'UInt8')");

  private final long seed = Seeds.seed();
  private final Random random = new Random(seed);

  @Test
  void everyFunctionOfATimeGivesByStepsWhatItGivesByRows() {
    System.out.println("MonotonicStepsTest: seed " + seed);
    List<String> calls = new ArrayList<>(WITH_CONSTANTS);
    ExpressionCompiler.functions().stream().sorted().forEach(name -> calls.add(name + "(t)"));
    List<String> wrong = new ArrayList<>();
    int coded = 0;
    for (String zone : ZONES) {
      int scale = random.nextBoolean() ? -1 : random.nextInt(7);
      String type = scale < 0 ? "DateTime('%s')" : "DateTime64(" + scale + ", '%s')";
      ExpressionCompiler compiler =
          ExpressionCompiler.of(Map.of("t", Parser.type(type.formatted(zone))));
      List<long[]> columns = new ArrayList<>();
      for (int i = 0; i < Seeds.count(4, 60); i++) {
        columns.add(times(ZoneId.of(zone), scale));
      }
      for (String call : calls) {
        Optional<TypedExpression> function = candidate(compiler, call);
        for (long[] times : function.isPresent() ? columns : List.<long[]>of()) {
          Optional<List<Object>> stepped = bySteps(function.get(), times);
          coded += stepped.isPresent() ? 1 : 0;
          if (stepped.isPresent() && !stepped.get().equals(byRows(function.get(), times))) {
            wrong.add(
                "%s of %s from %s to %s"
                    .formatted(call, type.formatted(zone), times[0], times[ROWS - 1]));
          }
        }
      }
    }
    assertThat(wrong).as("seed %d", seed).isEmpty();
    assertThat(coded).isGreaterThan(ZONES.size() * 30);
  }

  /** A call of the walk, if it takes a time and may be computed by steps. */
  private static Optional<TypedExpression> candidate(ExpressionCompiler compiler, String call) {
    try {
      return Optional.of(compiler.compile(Parser.expression(call)))
          .filter(
              typed ->
                  typed instanceof TypedExpression.FunctionResult result
                      && result.repeatable()
                      && MonotonicSteps.applyTo(result)
                      && result.variableArgument().orElseThrow()
                          instanceof TypedExpression.ColumnReference);
    } catch (EngineException notForATime) {
      return Optional.empty();
    }
  }

  /**
   * Nearly sorted or shuffled times around a change of the clocks, an end of the type, or any
   * moment.
   */
  private long[] times(ZoneId zone, int scale) {
    long first = scale < 0 ? 0 : -2_208_988_800L;
    long last = scale < 0 ? 0xffffffffL : 10_413_791_999L;
    long middle = random.nextLong(Math.max(first, -400_000_000L), 2_000_000_000L);
    ZoneOffsetTransition change = zone.getRules().nextTransition(Instant.ofEpochSecond(middle));
    int kind = random.nextInt(8);
    middle =
        kind < 5 && change != null
            ? change.toEpochSecond()
            : kind == 5 ? List.of(first, 0L, 0xffffffffL, last).get(random.nextInt(4)) : middle;
    long ticks = (long) Math.pow(10, Math.max(0, scale));
    long step = List.of(1, 4, 50, 700, 20_000).get(random.nextInt(5));
    long[] times = new long[ROWS];
    for (int row = 0; row < ROWS; row++) {
      long time = (middle + (row - ROWS / 2) * step) * ticks + random.nextLong(3 * step * ticks);
      times[row] = Math.max(first * ticks, Math.min(last * ticks, time));
    }
    for (int row = random.nextBoolean() ? ROWS - 1 : 0; row > 0; row--) {
      int other = random.nextInt(row + 1);
      long time = times[row];
      times[row] = times[other];
      times[other] = time;
    }
    return times;
  }

  /** The result of each row, once the batch has come often enough to pay for its steps. */
  private static Optional<List<Object>> bySteps(TypedExpression function, long[] times) {
    MonotonicSteps steps = new MonotonicSteps((TypedExpression.FunctionResult) function);
    Values column = new Values.Longs(times);
    return Stream.generate(() -> steps.of(column))
        .limit(32)
        .filter(Objects::nonNull)
        .findFirst()
        .map(
            coded ->
                Arrays.stream(((Values.Longs) coded.decode()).values())
                    .boxed()
                    .map(Object.class::cast)
                    .toList());
  }

  /** The result of each row, or the code of the first error. */
  private static List<Object> byRows(TypedExpression function, long[] times) {
    List<Object> results = new ArrayList<>();
    for (int from = 0; from < times.length; from += FEW_ROWS) {
      long[] some = Arrays.copyOfRange(times, from, Math.min(times.length, from + FEW_ROWS));
      try {
        Values batch =
            function.values(
                new TypedExpression.Batch(Map.of("t", new Values.Longs(some)), some.length));
        IntStream.range(0, some.length)
            .forEach(row -> results.add(((Values.Longs) batch).get(row)));
      } catch (EngineException e) {
        return List.of(e.code());
      }
    }
    return results;
  }
}
