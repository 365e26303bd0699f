package io.coppice.expression.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters and expressions compare numbers as exact arithmetic does, on either side. */
class NumberComparisonTest {
  private static final Map<String, IntPredicate> SIGNS =
      Map.of(
          "=", order -> order == 0,
          "!=", order -> order != 0,
          "<", order -> order < 0,
          "<=", order -> order <= 0,
          ">", order -> order > 0,
          ">=", order -> order >= 0);

  private static VectorSchemaRoot batch(DataType type, long[] stored, BufferAllocator allocator) {
    FieldVector vector = ArrowMapping.field("x", type).createVector(allocator);
    ResultVectors.write(new Values.Longs(stored), type, vector, stored.length);
    return VectorSchemaRoot.of(vector);
  }

  private static TypedExpression compile(DataType type, String text) {
    return ExpressionCompiler.of(Map.of("x", type)).compile(Parser.expression(text));
  }

  private static int[] selected(
      TypedExpression condition, VectorSchemaRoot batch, BufferAllocator allocator) {
    int[] rows = IntStream.range(0, batch.getRowCount()).toArray();
    return Arrays.copyOf(
        rows, Selector.of(condition).get(0).select(batch, rows, rows.length, allocator));
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          Decimal(9, 2)        | 24                                | 24
          Decimal(9, 2)        | -0.25                             | -0.25
          Decimal(15, 2)       | 0.125                             | 0.125
          Decimal(15, 2)       | toDecimal64('0.05', 2)            | 0.05
          Decimal(15, 2)       | toDecimal32('-0.5', 1)            | -0.5
          Decimal(15, 2)       | toDecimal64('0.055', 3)           | 0.055
          Decimal(15, 2)       | toDecimal128('0.055', 3)          | 0.055
          Decimal(18, 0)       | 1e30                              | 1e30
          DateTime64(3, 'UTC') | '1970-01-02 00:00:00.5'           | 86400.5
          DateTime64(3, 'UTC') | toDate('1970-01-02')              | 86400
          DateTime64(3, 'UTC') | toDateTime(7, 'UTC')              | 7
          DateTime64(3, 'UTC') | toDateTime64(1.0625, 6, 'UTC')    | 1.0625
          DateTime64(9, 'UTC') | -1                                | -1
          DateTime64(0, 'UTC') | 2.5                               | 2.5
          Int64                | toInt64(-9223372036854775808)     | -9223372036854775808
          Int64                | toInt64(9223372036854775807)      | 9223372036854775807
          UInt64               | 9223372036854775808               | 9223372036854775808
          """)
  void aColumnAndAConstant(String typeName, String constant, BigDecimal value) {
    DataType type = Parser.type(typeName);
    int scale = type.scale();
    long near = value.movePointRight(scale).longValue();
    long far = typeName.contains("Int") ? Long.MAX_VALUE : 999_999_999;
    long[] stored = LongStream.of(near - 1, near, near + 1, 0, -1, far, ~far).toArray();
    try (BufferAllocator allocator = new RootAllocator();
        VectorSchemaRoot batch = batch(type, stored, allocator)) {
      SIGNS.forEach(
          (sign, holds) -> {
            for (int side : List.of(1, -1)) {
              String text = side > 0 ? "x " + sign + " " + constant : constant + " " + sign + " x";
              int[] expected =
                  IntStream.range(0, stored.length)
                      .filter(
                          row ->
                              holds.test(
                                  side * Integer.signum(exact(stored[row], type).compareTo(value))))
                      .toArray();
              TypedExpression condition = compile(type, text);
              assertThat(condition.filter(batch).stream().toArray()).as(text).isEqualTo(expected);
              assertThat(selected(condition, batch, allocator)).as(text).isEqualTo(expected);
            }
          });
    }
  }

  private static BigDecimal exact(long stored, DataType type) {
    return new BigDecimal(Types.bigAt(Values.Longs.constant(stored), type, 0), type.scale());
  }

  /** has() rounded 2^53 + 1 to a float, and found it. */
  @Test
  void aConstantArrayOfFloatsHasOnlyTheIntegersThatEqualThem() {
    DataType type = Parser.type("Int64");
    long[] values = {1L << 53, (1L << 53) + 1, Long.MAX_VALUE, Long.MIN_VALUE};
    String floats = "[9007199254740992., 9223372036854775808., -9223372036854775808.]";
    try (BufferAllocator allocator = new RootAllocator();
        VectorSchemaRoot batch = batch(type, values, allocator)) {
      assertThat(selected(compile(type, "has(" + floats + ", x)"), batch, allocator))
          .isEqualTo(
              selected(
                  compile(type, "x = 9007199254740992 OR x = -9223372036854775808"),
                  batch,
                  allocator));
    }
  }

  @Test
  @Tag("extended")
  void aValueThatOverflowsWhenItIsScaledIsAnError() {
    DataType type = Parser.type("Decimal(18, 0)");
    TypedExpression condition = compile(type, "x > toDecimal64('0.05', 2)");
    try (BufferAllocator allocator = new RootAllocator();
        VectorSchemaRoot batch = batch(type, new long[] {1, 1L << 58}, allocator)) {
      assertThatThrownBy(() -> selected(condition, batch, allocator))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.DECIMAL_OVERFLOW));
    }
  }
}
