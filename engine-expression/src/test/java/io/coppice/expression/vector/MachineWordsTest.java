package io.coppice.expression.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.Types;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.BinaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Arithmetic without branches, divisions or objects gives what the JDK's plain ways give. */
class MachineWordsTest {
  private final SplittableRandom random = new SplittableRandom(Seeds.seed());

  /** Of any size, and often next to a power of two. */
  private BigInteger number(int mostBits) {
    int bits = random.nextInt(mostBits + 1);
    BigInteger size =
        random.nextInt(3) == 0
            ? BigInteger.ONE.shiftLeft(bits).subtract(BigInteger.valueOf(random.nextInt(1, 3)))
            : Types.unsigned(random.nextLong())
                .shiftLeft(64)
                .add(Types.unsigned(random.nextLong()))
                .shiftRight(128 - bits);
    return random.nextBoolean() ? size : size.not();
  }

  @Test
  @Tag("extended")
  void comparisonsAndDivisionsOfLongs() {
    for (int i = 0; i < Seeds.count(50_000); i++) {
      long x = number(63).longValue();
      long y = number(63).longValue();
      Divisor by = new Divisor(Math.max(1, y & Long.MAX_VALUE));
      assertThat(
              new long[] {
                Bits.less(x, y),
                Bits.lessUnsigned(x, y),
                Bits.equal(x, y),
                Bits.min(x, y),
                Bits.max(x, y),
                by.unsigned(x),
                by.truncated(x),
                by.floor(x),
                by.floorMod(x)
              })
          .as("%d and %d", x, y)
          .containsExactly(
              x < y ? 1 : 0,
              Long.compareUnsigned(x, y) < 0 ? 1 : 0,
              x == y ? 1 : 0,
              Math.min(x, y),
              Math.max(x, y),
              Long.divideUnsigned(x, by.value),
              x / by.value,
              Math.floorDiv(x, by.value),
              Math.floorMod(x, by.value));
    }
  }

  @Test
  void comparisonsOfFloats() {
    double[] sizes = {
      0, Double.MIN_VALUE, 1, Double.MAX_VALUE, Double.POSITIVE_INFINITY, Double.NaN
    };
    double[] all = Arrays.stream(sizes).flatMap(x -> Arrays.stream(new double[] {x, -x})).toArray();
    for (double x : all) {
      assertThat(Bits.nan(x) == 1).isEqualTo(Double.isNaN(x));
      for (double y : all) {
        assertThat(Bits.lessFloat(x, y) == 1).as("%s < %s", x, y).isEqualTo(x < y);
      }
    }
  }

  @Test
  @Tag("extended")
  void numbersOf128BitsAreRightOrOverflow() {
    check(WideIntegers::add, BigInteger::add, 120);
    check(WideIntegers::subtract, BigInteger::subtract, 120);
    check(WideIntegers::multiply, BigInteger::multiply, 62);
    check(WideIntegers::divide, BigInteger::divide, 126);
  }

  /**
   * Checks an operation.
   *
   * @param safeBits operands up to this size must not overflow
   */
  private void check(WideIntegers.Operator fast, BinaryOperator<BigInteger> plain, int safeBits) {
    for (int i = 0; i < Seeds.count(30_000); i++) {
      BigInteger x = number(127);
      BigInteger y = number(127);
      long[] words = WideIntegers.words(new BigInteger[] {x, y});
      assertThat(WideIntegers.toDouble(words[0], words[1])).isEqualTo(x.doubleValue());
      assertThat(WideIntegers.less(words[0], words[1], words[2], words[3]) == 1)
          .isEqualTo(x.compareTo(y) < 0);
      long[] out = new long[2];
      try {
        fast.apply(words[0], words[1], words[2], words[3], out, 0);
      } catch (ArithmeticException e) {
        assertThat(y.signum() == 0 || Math.max(x.bitLength(), y.bitLength()) > safeBits)
            .as("%s and %s overflow", x, y)
            .isTrue();
        continue;
      }
      assertThat(WideIntegers.object(out[0], out[1]))
          .as("%s and %s", x, y)
          .isEqualTo(plain.apply(x, y));
    }
  }

  @Test
  @Tag("extended")
  void theTablesOfDaysAgreeWithTheCalendarInsideAndOutside() {
    for (long day = Calendar.MIN_DAY - 800; day <= Calendar.MAX_DAY + 800; day++) {
      LocalDate date = LocalDate.ofEpochDay(day);
      int months = random.nextInt(-30, 30);
      assertThat(
              new long[] {
                Calendar.ymd(day),
                Calendar.days(date.getYear(), date.getMonthValue(), date.getDayOfMonth()),
                Calendar.addMonths(day, months)
              })
          .containsExactly(
              date.getYear() << 9 | date.getMonthValue() << 5 | date.getDayOfMonth(),
              day,
              date.plusMonths(months).toEpochDay());
    }
  }

  @Test
  void everyZoneHasItsOffsetsAroundEveryChange() {
    for (String zone : ZoneId.getAvailableZoneIds()) {
      ZoneRules rules = ZoneId.of(zone).getRules();
      Calendar calendar = Calendar.of(zone);
      for (ZoneOffsetTransition change =
              rules.nextTransition(Instant.ofEpochSecond(Calendar.MIN_DAY * 86400));
          change != null && change.toEpochSecond() < Calendar.MAX_DAY * 86400;
          change = rules.nextTransition(change.getInstant())) {
        for (long away : new long[] {-1, 0, random.nextInt(-2_000_000, 2_000_000)}) {
          Instant moment = change.getInstant().plusSeconds(away);
          if (calendar.offset(moment.getEpochSecond())
              != rules.getOffset(moment).getTotalSeconds()) {
            throw new AssertionError(zone + " has another offset at " + moment);
          }
        }
      }
    }
  }
}
