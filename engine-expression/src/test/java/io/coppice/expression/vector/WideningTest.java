package io.coppice.expression.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Wide integers outlive their batch, so they may share only an array that does too. */
class WideningTest {
  private static final int ROWS = 8192;

  @Test
  void theNumbersOfACompactColumnAreShared() {
    Values given = new Values.Longs(LongStream.range(-5, ROWS).toArray());
    Values.Longs compact = (Values.Longs) new Compactor().withoutRuns(given).values();
    Values.Bigs wide = WideIntegers.of(compact, PlainType.INT64);
    assertThat(wide.narrow().buffer()).isSameAs(compact.buffer());
    assertThat(wide.values()[0]).isEqualTo(-5);
  }

  @Test
  void lentNumbersAreCopied() {
    ScratchArrays lender = new ScratchArrays();
    NumberBuffer lent = lender.lendingTo(() -> NumberBuffer.forResults(NumberBuffer.INT64, ROWS));
    Arrays.fill(lent.longs, 7);
    Values.Bigs wide =
        lender.lendingTo(() -> WideIntegers.of(new Values.Longs(lent, null), PlainType.INT64));
    lender.takeBack();
    Arrays.fill(lender.lendingTo(() -> ScratchArrays.longs(ROWS)), 0);
    Arrays.fill(lent.longs, 0);
    assertThat(wide.narrow().buffer().get(ROWS - 1)).isEqualTo(7);
  }
}
