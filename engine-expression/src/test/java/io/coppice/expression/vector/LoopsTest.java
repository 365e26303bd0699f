package io.coppice.expression.vector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Memory;
import io.coppice.base.seed.Seeds;
import io.coppice.expression.scalar.Types;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongUnaryOperator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The loops of functions, their copies, and the memory that they read. */
class LoopsTest {
  private final SplittableRandom random = new SplittableRandom(Seeds.seed());

  @Test
  void aFunctionGetsALoopOfItsOwnOnceItHasComputedEnoughRows() {
    Loops.Bodies original = new NumberLoops();
    LoopCopies<Loops.Bodies> copies = new LoopCopies<>(Loops.Bodies.class, original);
    LongUnaryOperator negated = x -> -x;
    LongUnaryOperator doubled = x -> 2 * x;
    assertThat(copies.of(negated, LoopCopies.COPY_AFTER_ROWS - 100)).isSameAs(original);
    Loops.Bodies own = copies.of(negated, 100);
    assertThat(own.getClass().isHidden()).isTrue();
    assertThat(copies.of(negated, 100)).isSameAs(own);
    assertThat(copies.of(doubled, LoopCopies.COPY_AFTER_ROWS).getClass())
        .isNotEqualTo(own.getClass());
    long[] values = {1, 2};
    own.longs(values, values, 2, negated);
    assertThat(values).containsExactly(-1, -2);
  }

  @Test
  void everyWidthWrapsAndIsReadBackAcrossChunksAndThroughMemory() {
    int rows = 1500 + random.nextInt(100);
    long[] given = random.longs(rows).toArray();
    int[] picked = random.ints(700, 0, rows).toArray();
    long address = Memory.allocate(8L * rows);
    try {
      for (PlainType type : PlainType.values()) {
        if (!type.isInteger() || Types.big(type)) {
          continue;
        }
        long[] wrapped =
            Arrays.stream(given)
                .map(x -> Types.wrap(BigInteger.valueOf(x + 7), type).longValue())
                .toArray();
        Values.Longs onHeap =
            Loops.longs(new Values.Longs(given), Values.Longs.constant(7), type, Long::sum);
        assertThat(onHeap.buffer().widthBytes()).isEqualTo(type.widthBytes());
        NumberBuffer loaded = NumberMemory.buffer(type, type.widthBytes(), rows);
        NumberMemory.store(onHeap.buffer().narrowed(), address, type.widthBytes(), rows);
        NumberMemory.load(address, loaded, 0, rows);
        for (Values.Longs column : List.of(onHeap, new Values.Longs(loaded, null))) {
          assertThat(column.pick(picked, picked.length).values())
              .containsExactly(Arrays.stream(picked).mapToLong(row -> wrapped[row]).toArray());
          assertThat(
                  Loops.doubles(
                          Values.Longs.constant(1), column, PlainType.FLOAT64, (x, y) -> x * y)
                      .values())
              .containsExactly(Arrays.stream(wrapped).asDoubleStream().toArray());
          assertThatThrownBy(() -> column.pick(new int[] {rows}, 1))
              .isInstanceOf(IndexOutOfBoundsException.class);
          assertThat(column.values()).as(type.text()).containsExactly(wrapped);
        }
      }
    } finally {
      Memory.free(address);
    }
  }

  @Test
  @Tag("extended")
  void aBatchDoesNotReadMemoryThatItsVectorHasGivenUp() {
    ExpressionCompiler compiler = ExpressionCompiler.of(Map.of("x", PlainType.INT32));
    try (BufferAllocator allocator = new RootAllocator();
        IntVector x = new IntVector("x", allocator)) {
      x.setSafe(0, 1);
      x.setValueCount(1);
      TypedExpression.Batch batch = new TypedExpression.Batch(VectorSchemaRoot.of(x));
      compiler.compile(Parser.expression("x + 1")).evaluate(batch, allocator).close();
      x.allocateNew(100_000);
      x.set(0, 5);
      x.setValueCount(1);
      try (FieldVector result =
          compiler.compile(Parser.expression("x + 2")).evaluate(batch, allocator)) {
        assertThat(result.getObject(0)).isEqualTo(7L);
      }
    }
  }

  @Test
  void aReleasedBatchLendsItsArraysAgainAndAnotherKeepsItsValues() {
    ScratchArrays first = new ScratchArrays();
    long[] kept = new ScratchArrays().lendingTo(() -> ScratchArrays.longs(3000));
    Values.Longs shorter =
        first.lendingTo(
            () -> {
              assertThat(ScratchArrays.longs(3000)).isNotSameAs(kept);
              first.takeBack();
              return Loops.rows(2000, false, PlainType.INT64, i -> i);
            });
    assertThat(shorter.buffer().longs).isNotSameAs(kept);
    assertThat(shorter.values())
        .containsExactly(java.util.stream.LongStream.range(0, 2000).toArray());
    first.takeBack();
    assertThat(ScratchArrays.longs(2000)).as("outside a batch").hasSize(2000).containsOnly(0);
  }
}
