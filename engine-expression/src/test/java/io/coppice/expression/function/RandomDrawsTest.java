package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A small batch does not go to the slow, shared generator for each of its values. */
class RandomDrawsTest {
  private final AtomicInteger calls = new AtomicInteger();

  private final SecureRandom counted =
      new SecureRandom() {
        private static final long serialVersionUID = 1;

        @Override
        public void nextBytes(byte[] bytes) {
          calls.incrementAndGet();
          super.nextBytes(bytes);
        }
      };

  @Test
  void secureGeneratorOnlySeedsTheFastOne() {
    assertThat(RandomDraws.fast(counted).longs(1000).distinct().count()).isEqualTo(1000);
    assertThat(calls.get()).isBetween(1, 2);
  }

  @Test
  void pairsOfASmallBatchAreDrawnAtOnce() {
    assertThat(RandomDraws.pairs(counted, 250)).hasSizeGreaterThanOrEqualTo(250 * 16);
    assertThat(calls).hasValue(1);
  }
}
