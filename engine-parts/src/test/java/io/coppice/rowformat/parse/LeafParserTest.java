package io.coppice.rowformat.parse;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import io.coppice.parts.value.TimeParser;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The formats and CAST read the same values from text, and differ only in what they refuse. */
class LeafParserTest {
  private static final String[] PIECES = {
    "0",
    "1",
    "9",
    "00",
    "127",
    "128",
    "255",
    "256",
    "2147483648",
    "9223372036854775807",
    "9223372036854775808",
    "18446744073709551615",
    "18446744073709551616",
    "123456789012345678",
    "-",
    "-",
    "+",
    ".",
    ".",
    "e",
    "E-",
    "x",
    " ",
    "inf",
    "NaN",
    "TRUE",
    "off",
    "\0",
    "::",
    ":",
    "ff",
    "1.2.3.4",
    "0123456789abcdef",
    "01234567-89ab-cdef-",
    "0123-456789ABCDEF"
  };

  private final BufferAllocator allocator = new RootAllocator();
  private final SplittableRandom random = new SplittableRandom(Seeds.seed());

  @AfterEach
  void close() {
    allocator.close();
  }

  private List<String> texts() {
    Supplier<String> text =
        () ->
            String.join(
                "",
                random.ints(random.nextInt(5), 0, PIECES.length).mapToObj(i -> PIECES[i]).toList());
    return Stream.generate(text).limit(Seeds.count(2000)).toList();
  }

  private static String printed(FieldVector vector, DataType type) {
    TextBuffer out = new TextBuffer();
    ValueText.of(type, ValueText.Style.PLAIN, ZoneOffset.UTC).append(vector, 0, out);
    return new String(out.toByteArray(), StandardCharsets.UTF_8);
  }

  /** The value that a format reads, or the name of the error. */
  private String byFormat(DataType type, String text) {
    byte[] bytes = ("7" + text + "7").getBytes(StandardCharsets.UTF_8);
    LeafParser parser = LeafParser.of(type, ZoneOffset.UTC, TimeParser.DayOrder.UNKNOWN, false);
    try (FieldVector vector =
        Vectors.filled(
            type,
            1,
            allocator,
            to -> {
              Vectors.reserve(to, 1);
              parser.text(bytes, 1, bytes.length - 1, to, 0);
            })) {
      return printed(vector, type);
    } catch (EngineException e) {
      return e.code().name();
    }
  }

  private static TypedExpression cast(String function, DataType type) {
    return ExpressionCompiler.of(Map.of("value", PlainType.STRING))
        .compile(Parser.expression(function + "(value, '" + type.text().replace("'", "''") + "')"));
  }

  /** The value that a cast gives, or the name of the error. */
  private String byCast(TypedExpression cast, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    try (FieldVector given =
            Vectors.filled(
                PlainType.STRING,
                1,
                allocator,
                to -> Vectors.putBytes(bytes, 0, bytes.length, to, 0));
        FieldVector made =
            cast.evaluate(
                new VectorSchemaRoot(List.of(given.getField()), List.of(given), 1),
                ArrowMapping.field("made", cast.type()),
                allocator)) {
      return made.isNull(0) ? "refused" : printed(made, cast.type());
    } catch (EngineException e) {
      return e.code().name();
    }
  }

  private static String orRefused(String result) {
    return result.matches("[A-Z]+_[A-Z_0-9]+") ? "refused" : result;
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "Int8",
        "UInt8",
        "Int32",
        "Int64",
        "UInt64",
        "Int128",
        "UInt128",
        "UInt256",
        "Float32",
        "Float64",
        "BFloat16",
        "Bool",
        "Decimal(9, 2)",
        "Decimal(18, 18)",
        "Decimal(38, 10)",
        "Decimal(76, 40)",
        "UUID",
        "IPv4",
        "IPv6"
      })
  void aFormatTakesTheTextsThatAnAccurateCastTakes(String name) {
    DataType type = Parser.type(name);
    TypedExpression cast = cast("accurateCastOrNull", type);
    for (String text : texts()) {
      assertThat(orRefused(byFormat(type, text))).as("'%s'", text).isEqualTo(byCast(cast, text));
    }
  }

  @Test
  void numbersAreThoseThatTheJdkReads() {
    for (String text : texts()) {
      if (text.matches("[+-]?\\d+")) {
        BigInteger number = new BigInteger(text);
        for (PlainType type : List.of(PlainType.INT8, PlainType.INT64, PlainType.INT256)) {
          assertThat(orRefused(byFormat(type, text)))
              .as("'%s'", text)
              .isEqualTo(
                  number.bitLength() < 8 * type.widthBytes() ? number.toString() : "refused");
        }
      }
      if (text.matches("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE]-?\\d{1,3})?")) {
        assertThat(Double.parseDouble(byFormat(PlainType.FLOAT64, text).replace("inf", "Infinity")))
            .as("'%s'", text)
            .isEqualTo(Double.parseDouble(text));
        BigDecimal cut = new BigDecimal(text).setScale(5, RoundingMode.DOWN);
        for (int precision : List.of(9, 18, 38, 76)) {
          assertThat(orRefused(byFormat(new DataType.DecimalType(precision, 5), text)))
              .as("'%s'", text)
              .isEqualTo(
                  cut.precision() <= precision
                      ? cut.stripTrailingZeros().toPlainString()
                      : "refused");
        }
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          UInt8          | 300   | VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE | 44
          UInt8          | -1    | VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE | CANNOT_PARSE_NUMBER
          UInt8          | -0    | 0                                  | CANNOT_PARSE_NUMBER
          UInt128        | -1    | VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE | CANNOT_PARSE_NUMBER
          Int8           | -129  | VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE | 127
          Int8           | ""    | CANNOT_PARSE_NUMBER                | ATTEMPT_TO_READ_AFTER_EOF
          Int8           | +     | CANNOT_PARSE_NUMBER                | CANNOT_PARSE_NUMBER
          Int8           | 1x    | CANNOT_PARSE_NUMBER                | CANNOT_PARSE_TEXT
          Int128         | 1x    | CANNOT_PARSE_NUMBER                | CANNOT_PARSE_TEXT
          Float64        | 1x    | CANNOT_PARSE_NUMBER                | CANNOT_PARSE_TEXT
          Float64        | x     | CANNOT_PARSE_NUMBER                | CANNOT_PARSE_NUMBER
          Decimal(3, 2)  | 10    | ARGUMENT_OUT_OF_BOUND              | ARGUMENT_OUT_OF_BOUND
          Decimal(3, 2)  | 1x    | CANNOT_PARSE_NUMBER                | CANNOT_PARSE_TEXT
          Decimal(3, 2)  | ""    | CANNOT_PARSE_NUMBER                | ATTEMPT_TO_READ_AFTER_EOF
          Bool           | 2     | CANNOT_PARSE_BOOL                  | CANNOT_PARSE_BOOL
          Enum8('a' = 1) | 1     | a                                  | a
          Enum8('a' = 1) | 257   | UNKNOWN_ELEMENT_OF_ENUM            | UNKNOWN_ELEMENT_OF_ENUM
          UUID           | 1     | CANNOT_PARSE_UUID                  | CANNOT_PARSE_UUID
          IPv4           | 1.2.3 | CANNOT_PARSE_IPV4                  | CANNOT_PARSE_IPV4
          IPv6           | 1:2   | CANNOT_PARSE_IPV6                  | CANNOT_PARSE_IPV6
          """)
  void eachRouteHasItsOwnPolicyAndErrorCodes(
      String name, String text, String inFormat, String inCast) {
    DataType type = Parser.type(name);
    assertThat(byFormat(type, text)).isEqualTo(inFormat);
    assertThat(byCast(cast("CAST", type), text)).isEqualTo(inCast);
  }
}
