package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Pruning believes a function that says it keeps the order of its argument. Every function is asked
 * about every range of awkward values, open ends included, and what it claims must hold for the
 * values in the range.
 */
@Tag("extended")
class MonotonicityTest {
  private static final String WHOLE =
      "-9223372036854775808 -4294967297 -2147483648 -32769 -32768 -300 -129 -128 -100 -10 -9 -1 0 1 9 10 99 127 128 255 256 32767 32768 65535 65536 2147483647 2147483648 4294967295 4294967296 9223372036854775807 9223372036854775808 18446744073709551615";
  private static final String DAYS =
      "-25567 -366 -2 -1 0 1 2 3 4 6 19751 19752 19753 19754 19782 20030 20031 24855 24856 49709 49710 49711 49712 65530 65535 65536 65600 106751 106752 120529";

  /**
   * Around 1970, the ends of months, changes of clocks in St. John's, New York and Berlin, and
   * 2106.
   */
  private static final String SECONDS =
      "-2208988800 -86401 -3600 -1 0 1 1799 3599 17999 18000 86399 86400 345600 1289097059 1289097060 1706565600 1706572800 1706652000 1706745599 1710052200 1710054000 1710055800 1729989000 1729990799 1729990800 1729992600 1730525400 1730611800 1730613599 1730613600 1730615400 1730617200 1730698200 2147483647 2147483648 4294944000 4294967295 4294967296 5662310399 5662400000 10413791999";

  private static final List<String> FORMS =
      List.of(
          "%s(x)",
          "%s(x, 3)",
          "%s(x, -1)",
          "%s(x, 40000)",
          "%s(3, x)",
          "%s(x, 0.5)",
          "%s(x, 'Europe/Berlin')",
          "%s(x, 3, 'Europe/Berlin')",
          "%s('day', x)",
          "%s('hour', x)",
          "%s('week', x)",
          "%s(x, INTERVAL 1 MONTH)",
          "%s(x, INTERVAL 1 DAY)",
          "%s(x, INTERVAL 3 HOUR)",
          "%s(x, INTERVAL 5 HOUR)",
          "%s(x, INTERVAL 7 MINUTE)",
          "%s(x, INTERVAL 100 YEAR)");

  private final Set<String> broken = new TreeSet<>();
  private int claims;

  @Test
  void whatFunctionsClaimOfTheirOrderHolds() {
    for (String type :
        List.of("Int8", "UInt8", "Int16", "Int32", "UInt32", "Int64", "UInt64", "Decimal(9, 2)")) {
      check(type, whole(Parser.type(type), WHOLE, 1));
    }
    check("Date", whole(PlainType.UINT16, DAYS, 1));
    check("Date32", whole(PlainType.INT32, DAYS, 1));
    for (String zone :
        List.of("'UTC'", "'America/New_York'", "'Asia/Kolkata'", "'America/St_Johns'")) {
      check("DateTime(" + zone + ")", whole(PlainType.UINT32, SECONDS, 1));
      check("DateTime64(3, " + zone + ")", whole(PlainType.INT64, SECONDS, 1000));
    }
    check(
        "Float64",
        DoubleStream.of(
                Double.NEGATIVE_INFINITY,
                -1e300,
                -300,
                -2.5,
                -0.5,
                0,
                0.5,
                2.5,
                300,
                1e19,
                1e300,
                Double.POSITIVE_INFINITY)
            .<Values>mapToObj(v -> new Values.Doubles(new double[] {v}, true, null))
            .toList());

    assertThat(String.join("\n", broken)).isEmpty();
    assertThat(claims).isGreaterThan(100_000);
  }

  /** A range may have a change of clocks, and so may that of the results a day or three later. */
  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 1585443600",
    "Pacific/Chatham, 1586008800",
    "Australia/Lord_Howe, 1601739000"
  })
  void theClaimsHoldAroundAChangeOfClocks(String zone, long change) {
    check(
        "DateTime('" + zone + "')",
        LongStream.of(change - 3 * 86_400, change - 86_400, change, change + 86_400)
            .flatMap(at -> LongStream.of(at - 3000, at - 1, at, at + 900, at + 4000))
            .<Values>mapToObj(Values.Longs::constant)
            .toList());
    assertThat(String.join("\n", broken)).isEmpty();
    assertThat(claims).isGreaterThan(1000);
  }

  private static List<Values> whole(DataType range, String numbers, long factor) {
    return Arrays.stream(numbers.split(" "))
        .map(BigInteger::new)
        .filter(number -> NumberLimits.fits(number, range))
        .<Values>map(number -> Values.Longs.constant(number.longValue() * factor))
        .toList();
  }

  private void check(String type, List<Values> ascending) {
    ExpressionCompiler compiler = ExpressionCompiler.of(Map.of("x", Parser.type(type))).forKeys();
    for (String form : FORMS) {
      FunctionCall template = (FunctionCall) Parser.expression(form.formatted("f"));
      for (String name : ExpressionCompiler.functions()) {
        FunctionCall call = new FunctionCall(name, List.of(), template.arguments(), false);
        try {
          if (compiler.compile(call) instanceof TypedExpression.FunctionResult function) {
            check(call.text() + " of " + type, function, ascending);
          }
        } catch (EngineException e) {
          assertThat(e.code())
              .as(call.text())
              .isNotEqualTo(ErrorCode.LOGICAL_ERROR); // not for these arguments
        }
      }
    }
  }

  private void check(String what, TypedExpression.FunctionResult function, List<Values> ascending) {
    List<Values> results = new ArrayList<>();
    int last = ascending.size() - 1;
    for (int low = -1; low <= last; low++) {
      for (int high = low + 1; high <= last + 1; high++) {
        Monotonicity claim =
            function.monotonicity(
                low < 0 ? Optional.empty() : Optional.of(ascending.get(low)),
                high > last ? Optional.empty() : Optional.of(ascending.get(high)));
        if (!claim.monotonic()) {
          continue;
        }
        claims++;
        if (results.isEmpty()) {
          ascending.forEach(value -> results.add(function.apply(value)));
        }
        for (int i = Math.max(0, low); i < Math.min(high, last); i++) {
          int order = compare(results.get(i), results.get(i + 1), function.type().bare());
          if (claim.increasing() ? order > 0 : order < 0) {
            broken.add(
                what
                    + " between values "
                    + i
                    + " and "
                    + (i + 1)
                    + ", asked from "
                    + low
                    + " to "
                    + high);
            return;
          }
        }
      }
    }
  }

  private static int compare(Values a, Values b, DataType type) {
    if (a instanceof Values.Strings x && b instanceof Values.Strings y) {
      return Arrays.compareUnsigned(x.get(0), y.get(0));
    }
    if (a instanceof Values.Doubles x && b instanceof Values.Doubles y) {
      return Double.compare(x.values()[0] + 0.0, y.values()[0] + 0.0);
    }
    return NumberColumns.big(a, type, 0).compareTo(NumberColumns.big(b, type, 0));
  }
}
