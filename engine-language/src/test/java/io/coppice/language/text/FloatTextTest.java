package io.coppice.language.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class FloatTextTest {
  @Test
  void anExponentIsWrittenOnlyForLargeAndSmallNumbers() {
    assertThat(
            Arrays.stream(
                    new double[] {
                      -0.0,
                      1e20,
                      1e21,
                      1.5e21,
                      1e-6,
                      -1.5e-7,
                      4.9e-324,
                      Double.parseDouble("2e23"),
                      100,
                      0.1,
                      Double.NEGATIVE_INFINITY,
                      FloatText.NEGATIVE_NAN
                    })
                .mapToObj(FloatText::of))
        .containsExactly(
            "-0",
            "100000000000000000000",
            "1e21",
            "1.5e21",
            "0.000001",
            "-1.5e-7",
            "5e-324",
            "2e23",
            "100",
            "0.1",
            "-inf",
            "nan");
  }

  @Test
  void theDigitsAreTheFewestThatReadBackAndTheNearestOfThose() {
    Random random = new Random(Seeds.seed());
    for (int exponent = -1074; exponent < 1024; exponent++) {
      check(Math.scalb(1.0, exponent));
      check(Math.nextDown(Math.scalb(1.0, exponent)));
      check((exponent + 1075) * Double.MIN_VALUE);
      check((exponent + 1075) * (double) Float.MIN_VALUE);
    }
    for (int i = 0; i < Seeds.count(3000); i++) {
      check(Double.longBitsToDouble(random.nextLong()));
      check(Float.intBitsToFloat(random.nextInt()));
      check(
          Double.parseDouble(
              (random.nextLong() >> random.nextInt(64)) + "e" + (random.nextInt(40) - 25)));
    }
  }

  private static void check(double value) {
    if (Double.isFinite(value) && value != 0) {
      check(FloatText.of(value), value, text -> Double.parseDouble(text) == value);
    }
    float single = (float) value;
    if (Float.isFinite(single) && single != 0) {
      check(FloatText.of(single), single, text -> Float.parseFloat(text) == single);
    }
  }

  private static void check(String text, double value, Predicate<String> same) {
    BigDecimal exact = new BigDecimal(value);
    BigDecimal printed = new BigDecimal(text).stripTrailingZeros();
    assertThat(same.test(text)).as("%s reads back", text).isTrue();
    BigDecimal nearest = exact.round(new MathContext(printed.precision(), RoundingMode.HALF_EVEN));
    if (same.test(nearest.toString())) {
      assertThat(printed).isEqualByComparingTo(nearest);
    }
    for (RoundingMode mode : List.of(RoundingMode.UP, RoundingMode.DOWN)) {
      if (printed.precision() > 1) {
        String shorter = exact.round(new MathContext(printed.precision() - 1, mode)).toString();
        assertThat(same.test(shorter)).as("%s serves for %s", shorter, text).isFalse();
      }
    }
  }
}
