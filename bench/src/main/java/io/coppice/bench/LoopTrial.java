package io.coppice.bench;

import io.coppice.base.bytes.Memory;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.function.LongBinaryOperator;
import java.util.function.LongSupplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.codehaus.commons.compiler.CompileException;
import org.codehaus.janino.SimpleCompiler;

/**
 * Compares ways to evaluate {@code (a + b) * a - b} on Int32 columns, each in new JVMs. A JVM first
 * evaluates another expression in its way, as a running server has. The first run then includes all
 * that the new expression needs: generating code, interpreting it, and waiting for the JIT.
 *
 * <pre>
 * bench/run LoopTrial
 * </pre>
 */
public final class LoopTrial {
  private static final int BATCH_ROWS = 16_384;
  private static final int BATCHES = 512;
  private static final int PROCESSES = 5;
  private static final String TIMED = "(a + b) * a - b";

  private static final List<String> WAYS =
      List.of(
          "one loop for all functions",
          "a loop written for each function and width",
          "code generated for the expression",
          "Coppice",
          "Coppice, if the functions have run before");

  private final IntVector a;
  private final IntVector b;
  private final BufferAllocator allocator;

  private LoopTrial(BufferAllocator allocator) {
    this.allocator = allocator;
    this.a = column("a");
    this.b = column("b");
  }

  private IntVector column(String name) {
    IntVector vector = new IntVector(name, allocator);
    SplittableRandom random = new SplittableRandom(name.hashCode());
    vector.allocateNew(BATCH_ROWS);
    for (int i = 0; i < BATCH_ROWS; i++) {
      vector.set(i, random.nextInt());
    }
    vector.setValueCount(BATCH_ROWS);
    return vector;
  }

  /** Prints the medians. With the number of a way, it is one of the processes. */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length > 0) {
      new LoopTrial(new RootAllocator()).measure(Integer.parseInt(arguments[0]));
      return;
    }
    System.out.printf(
        Locale.ROOT,
        "%,d rows%n| | first run, ms | warm, ms |%n|---|---|---|%n",
        BATCH_ROWS * BATCHES);
    Set<String> answers = new HashSet<>();
    for (int way = 0; way < WAYS.size(); way++) {
      double[][] times = new double[2][PROCESSES];
      for (int i = 0; i < PROCESSES; i++) {
        String[] line = inNewProcess(way).split(" ", -1);
        times[0][i] = Double.parseDouble(line[0]);
        times[1][i] = Double.parseDouble(line[1]);
        answers.add(line[2]);
      }
      Arrays.sort(times[0]);
      Arrays.sort(times[1]);
      System.out.printf(
          Locale.ROOT,
          "| %s | %.0f | %.0f |%n",
          WAYS.get(way),
          times[0][PROCESSES / 2],
          times[1][PROCESSES / 2]);
    }
    if (answers.size() != 1) {
      throw new IllegalStateException("the answers differ: " + answers);
    }
  }

  private static String inNewProcess(int way) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseParallelGC",
            "-cp",
            System.getProperty("java.class.path"),
            LoopTrial.class.getName(),
            Integer.toString(way))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start()
        .inputReader(StandardCharsets.UTF_8)
        .readLine();
  }

  private void measure(int way) {
    List<IntFunction<LongSupplier>> ways =
        List.of(
            this::shared,
            this::written,
            this::generated,
            this::coppice,
            which -> coppice(which == 0 ? "(b - a) * b + a" : TIMED));
    IntFunction<LongSupplier> expressions = ways.get(way);
    for (int round = 0; round < 10; round++) {
      run(expressions.apply(0));
    }
    long start = System.nanoTime();
    LongSupplier expression = expressions.apply(1);
    long answer = run(expression);
    long first = System.nanoTime() - start;
    long warm = first;
    for (int round = 0; round < 15; round++) {
      start = System.nanoTime();
      run(expression);
      warm = Math.min(warm, System.nanoTime() - start);
    }
    System.out.println(first / 1e6 + " " + warm / 1e6 + " " + answer);
  }

  private static long run(LongSupplier expression) {
    long sum = 0;
    for (int batch = 0; batch < BATCHES; batch++) {
      sum += expression.getAsLong();
    }
    return sum;
  }

  // Each way makes expression 0, ((a ^ b) | a) & b, or expression 1. That gives a batch's first
  // result.

  private LongSupplier coppice(int expression) {
    return coppice(expression == 0 ? "bitAnd(bitOr(bitXor(a, toInt64(b)), a), b)" : TIMED);
  }

  private LongSupplier coppice(String expression) {
    TypedExpression compiled =
        ExpressionCompiler.of(Map.of("a", PlainType.INT32, "b", PlainType.INT32))
            .compile(Parser.expression(expression));
    VectorSchemaRoot batch = VectorSchemaRoot.of(a, b);
    return () -> {
      try (FieldVector result = compiled.evaluate(batch, allocator)) {
        return result.getDataBuffer().getLong(0);
      }
    };
  }

  private LongSupplier shared(int expression) {
    return () -> {
      long[] x = widened(a.getDataBufferAddress());
      long[] y = widened(b.getDataBufferAddress());
      return expression == 0
          ? apply(apply(apply(x, y, (u, v) -> u ^ v), x, (u, v) -> u | v), y, (u, v) -> u & v)[0]
          : apply(apply(apply(x, y, (u, v) -> u + v), x, (u, v) -> u * v), y, (u, v) -> u - v)[0];
    };
  }

  private static long[] widened(long address) {
    long[] out = new long[BATCH_ROWS];
    for (int i = 0; i < out.length; i++) {
      out[i] = Memory.getInt(address + 4L * i);
    }
    return out;
  }

  private static long[] apply(long[] x, long[] y, LongBinaryOperator operator) {
    long[] out = new long[x.length];
    for (int i = 0; i < out.length; i++) {
      out[i] = operator.applyAsLong(x[i], y[i]);
    }
    return out;
  }

  private LongSupplier written(int expression) {
    long x = a.getDataBufferAddress();
    long y = b.getDataBufferAddress();
    return expression == 0
        ? () -> widened(x)[0] ^ widened(y)[0]
        : () -> minus(times(plus(x, y), x), y)[0];
  }

  private static long[] plus(long x, long y) {
    long[] out = new long[BATCH_ROWS];
    for (int i = 0; i < out.length; i++) {
      out[i] = (long) Memory.getInt(x + 4L * i) + Memory.getInt(y + 4L * i);
    }
    return out;
  }

  private static long[] times(long[] x, long y) {
    long[] out = new long[BATCH_ROWS];
    for (int i = 0; i < out.length; i++) {
      out[i] = x[i] * Memory.getInt(y + 4L * i);
    }
    return out;
  }

  private static long[] minus(long[] x, long y) {
    long[] out = new long[BATCH_ROWS];
    for (int i = 0; i < out.length; i++) {
      out[i] = x[i] - Memory.getInt(y + 4L * i);
    }
    return out;
  }

  private LongSupplier generated(int expression) {
    String source =
        """
        public class Loop implements java.util.function.LongBinaryOperator {
          public long applyAsLong(long x, long y) {
            long[] out = new long[%s];
            for (int i = 0; i < out.length; i++) {
              long a = io.coppice.base.bytes.Memory.getInt(x + 4L * i);
              long b = io.coppice.base.bytes.Memory.getInt(y + 4L * i);
              out[i] = %s;
            }
            return out[0];
          }
        }\
        """
            .formatted(BATCH_ROWS, expression == 0 ? "((a ^ b) | a) & b" : TIMED);
    try {
      SimpleCompiler compiler = new SimpleCompiler();
      compiler.cook(source);
      LongBinaryOperator loop =
          compiler
              .getClassLoader()
              .loadClass("Loop")
              .asSubclass(LongBinaryOperator.class)
              .getDeclaredConstructor()
              .newInstance();
      return () -> loop.applyAsLong(a.getDataBufferAddress(), b.getDataBufferAddress());
    } catch (CompileException | ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
