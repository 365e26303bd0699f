package io.coppice.parts.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Memory;
import io.coppice.base.seed.Seeds;
import io.coppice.language.text.FloatText;
import io.coppice.language.type.DataType;
import io.coppice.parts.value.EightBytes;
import io.coppice.parts.value.TimeParser;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The quick ways of text and memory against plain ones. */
class ShortCutsTest {
  private final TimeParser parser =
      new TimeParser(
          new DataType.DateTime64Type(0, Optional.empty()),
          ZoneOffset.UTC,
          TimeParser.DayOrder.UNKNOWN,
          TimeParser.Loss.NONE);

  private static final long SEED = Seeds.seed();
  private final Random random = new Random(SEED);

  private static String text(TextBuffer buffer) {
    return new String(buffer.toByteArray(), StandardCharsets.ISO_8859_1);
  }

  @Test
  void numbersOfFewDigits() {
    int taken = 0;
    for (int i = 0; i < 50_000; i++) {
      long digits = random.nextLong() >> random.nextInt(64);
      double value = i == 0 ? -0.0 : Double.parseDouble(digits + "e-" + random.nextInt(9));
      TextBuffer buffer = new TextBuffer();
      boolean few = buffer.putIfFewDigits(value);
      taken += few ? 1 : 0;
      buffer.putLong(digits);
      assertThat(text(buffer)).isEqualTo((few ? FloatText.of(value) : "") + digits);
    }
    assertThat(taken).isBetween(10_000, 40_000);
  }

  @Test
  void dates() {
    for (long day = -719_528; day < 2_932_897; day += Math.abs(day) < 70_000 ? 1 : 97) {
      TextBuffer buffer = new TextBuffer();
      buffer.putDate((int) day);
      assertThat(text(buffer)).isEqualTo(LocalDate.ofEpochDay(day).toString());
      buffer.put(" 00:00:00");
      assertThat(parser.parse(buffer.toByteArray(), 0, 19)).isEqualTo(day * 86_400L);
    }
  }

  @Test
  void everyByteAtEveryPlace() {
    for (int value = 0; value < 256; value++) {
      for (int place = 0; place < 64; place++) {
        byte[] bytes = "x".repeat(64).getBytes(StandardCharsets.US_ASCII);
        bytes[place] = (byte) value;
        boolean special = (value < 16 || value == '\\') && place > 0 && place < 19;
        assertThat(EightBytes.specialOf64(bytes, 0))
            .isEqualTo(value < 16 || value == '\\' ? 1L << place : 0);
        TextBuffer buffer = new TextBuffer();
        buffer.put(bytes, 0, 20);
        buffer.truncate(19);
        assertThat(buffer.mayNeedEscapes(1))
            .isEqualTo(special || value == '\'' && place > 0 && place < 19);
      }
    }
  }

  @Test
  void shortCopiesThatOverlap() {
    long address = Memory.allocate(64);
    for (int size = 0; size <= 40; size++) {
      for (int to = 0; to <= 20; to++) {
        byte[] expected = new byte[64];
        byte[] found = new byte[64];
        random.nextBytes(expected);
        Memory.copy(expected, 0, address, 64);
        Memory.copy(address + 10, address + to, size);
        System.arraycopy(expected, 10, expected, to, size);
        Memory.copy(address, found, 0, 64);
        assertThat(found).isEqualTo(expected);
      }
    }
    Memory.free(address);
  }
}
