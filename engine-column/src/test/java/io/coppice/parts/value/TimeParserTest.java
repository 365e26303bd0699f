package io.coppice.parts.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.language.parse.Parser;
import io.coppice.parts.value.TimeParser.DayOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeParserTest {
  private static String read(String text, DayOrder order) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    TimeParser parser =
        new TimeParser(Parser.type("DateTime64(3)"), ZoneOffset.UTC, order, TimeParser.Loss.NONE);
    return Instant.ofEpochMilli(parser.parse(bytes, 0, bytes.length)).toString();
  }

  /** The values are those of ClickHouse 26.7. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2024-03-04 10:15:00+00           | 2024-03-04T10:15:00Z
          2024-03-04 10:15:00-05           | 2024-03-04T15:15:00Z
          2024-03-04 10:15:00 +05:30       | 2024-03-04T04:45:00Z
          2024-03-04 10:15:00+530          | 2024-03-04T04:45:00Z
          2024-03-04 10:15:00 MSK          | 2024-03-04T07:15:00Z
          2024-03-04 10:15:00 GMT+3        | 2024-03-04T07:15:00Z
          2024-03-04T10:15:00.123456789012Z| 2024-03-04T10:15:00.123Z
          1969-12-31 23:59:59.5            | 1969-12-31T23:59:59.500Z
          2024-03-04T10                    | 2024-03-04T10:00:00Z
          2024/3/4 1:5:7                   | 2024-03-04T01:05:07Z
          2024-03-04 12:15:00 AM           | 2024-03-04T00:15:00Z
          2024-03-04 3pm                   | 2024-03-04T15:00:00Z
          2024-03-04 24:00:00              | 2024-03-05T00:00:00Z
          2024-03-04+01:00                 | 2024-03-03T23:00:00Z
          2024-03                          | 2024-03-01T00:00:00Z
          20240304101500                   | 2024-03-04T10:15:00Z
          20240304T101500Z                 | 2024-03-04T10:15:00Z
          20240304-101500                  | 2024-03-04T10:15:00Z
          13/04/2024                       | 2024-04-13T00:00:00Z
          04/13/2024 10:15                 | 2024-04-13T10:15:00Z
          03.04.2024                       | 2024-04-03T00:00:00Z
          04-Mar-24                        | 2024-03-04T00:00:00Z
          04-Mar-2024 10:15                | 2024-03-04T10:15:00Z
          March 4, 2024 10:15              | 2024-03-04T10:15:00Z
          2024 Mar 4                       | 2024-03-04T00:00:00Z
          Mon, 04 Mar 2024 10:15:00 GMT    | 2024-03-04T10:15:00Z
          Mon Mar  4 10:15:00 2024         | 2024-03-04T10:15:00Z
          10:15:00 2024-03-04              | 2024-03-04T10:15:00Z
          1709547300.5                     | 2024-03-04T10:15:00.500Z
          1709547300123456                 | 2024-03-04T10:15:00.123Z
          """)
  void theFormsOfBestEffortAreRead(String text, String instant) {
    assertThat(read(text, DayOrder.UNKNOWN)).isEqualTo(instant);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0",
        "12345",
        "10:15:00",
        "Mar 4",
        "2024-02-30",
        "2024-00-00",
        "2024-03-04 25:00:00",
        "2024-03-04 10:61",
        "2024-03-04 10-15-00",
        "2024-03-04 10:15:00 EST",
        "2024-03-04 junk",
        "2024-03-04 10:15:00,123",
        "2024-03-04 10:15:00+25",
        "13/13/2024",
        "2024-03-04 10:15 11:15"
      })
  void whatIsNoTimeIsRefused(String text) {
    assertThatThrownBy(() -> read(text, DayOrder.UNKNOWN))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_PARSE_DATETIME));
  }

  @Test
  void theOrderOfDayAndMonthIsNotGuessed() {
    for (String text : List.of("03/04/2024", "3-4-2024", "24-03-04")) {
      assertThatThrownBy(() -> read(text, DayOrder.UNKNOWN))
          .hasMessageContaining("date_time_input_format");
    }
    assertThat(read("03/04/2024", DayOrder.DAY_FIRST)).isEqualTo("2024-04-03T00:00:00Z");
    assertThat(read("03/04/24", DayOrder.MONTH_FIRST)).isEqualTo("2024-03-04T00:00:00Z");
    assertThatThrownBy(() -> read("04/13/2024", DayOrder.DAY_FIRST))
        .isInstanceOf(EngineException.class);
  }

  @Test
  void anyTextIsReadOrRefusedWithACode() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    List<String> pieces =
        List.of(
            "2024", "03", "4", "0", "101500", "-", "/", ".", ":", " ", "T", "+", "Mar", "pm", "Z",
            ",", "é");
    int taken = 0;
    for (int i = 0; i < 50_000; i++) {
      StringBuilder text = new StringBuilder();
      random
          .ints(random.nextInt(10), 0, pieces.size())
          .forEach(piece -> text.append(pieces.get(piece)));
      try {
        read(text.toString(), DayOrder.DAY_FIRST);
        taken++;
      } catch (EngineException e) {
        assertThat(e.code()).as("%s", text).isEqualTo(ErrorCode.CANNOT_PARSE_DATETIME);
      }
    }
    assertThat(taken).isPositive();
  }
}
