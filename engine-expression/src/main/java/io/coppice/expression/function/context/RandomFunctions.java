package io.coppice.expression.function.context;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.RANDOM;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.RandomDraws;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.random.RandomGenerator;

/** Random strings, and numbers of usual distributions. Stateless. */
public final class RandomFunctions {
  private static final int MAX_LENGTH = 1 << 30;

  private RandomFunctions() {}

  private interface Piece {
    void draw(RandomGenerator random, int count, StringsBuilder out);
  }

  private interface Distribution {
    double draw(RandomGenerator random, double first, double second);
  }

  public static void register(Family family) {
    Family drawing = family.with(RANDOM);
    drawing.add(
        "randomString(10)",
        "So many random bytes.",
        "length(randomString(3)) => 3",
        call -> strings(call, PlainType.STRING, RandomFunctions::bytes),
        SIZED_BY_NUMBERS);
    drawing.add(
        "randomFixedString(const 4)",
        "So many random bytes, as a FixedString.",
        "length(randomFixedString(3)) => 3",
        call -> {
          call.requireCount(1, 1);
          return strings(
              call,
              Parser.type("FixedString(" + call.constantLong(0) + ")"),
              RandomFunctions::bytes);
        });
    drawing.add(
        "randomPrintableASCII(10)",
        "So many random printable ASCII characters.",
        "length(randomPrintableASCII(3)) => 3",
        call ->
            strings(
                call,
                PlainType.STRING,
                (random, count, out) -> {
                  for (int left = count; left > 0; left -= 4) {
                    long bits = random.nextLong();
                    long four = 0;
                    for (int i = 0; i < 4; i++) {
                      four |= (' ' + ((bits >>> (16 * i) & 0xFFFF) * 95 >>> 16)) << (8 * i);
                    }
                    out.putWord(four, Math.min(4, left));
                  }
                }),
        SIZED_BY_NUMBERS);
    drawing.add(
        "randomStringUTF8(10)",
        "So many random code points.",
        "lengthUTF8(randomStringUTF8(3)) => 3",
        call ->
            strings(
                call,
                PlainType.STRING,
                (random, count, out) -> {
                  for (int i = 0; i < count; i++) {
                    int point = random.nextInt(0x40000 - 0x800);
                    Utf8.append(point < Character.MIN_SURROGATE ? point : point + 0x800, out);
                  }
                }),
        SIZED_BY_NUMBERS);
    drawing.add(
        "randCanonical()",
        "A random Float64 from 0 to below 1.",
        "randCanonical() < 1 => 1",
        call -> numbers(call, 0, (random, a, b) -> random.nextDouble()),
        HANDLES_NULLS);
    drawing.add(
        "randUniform(const 2, const 5)",
        "A random Float64 between two bounds.",
        "randUniform(2, 5) >= 2 => 1",
        call -> numbers(call, 2, (random, low, high) -> low + (high - low) * random.nextDouble()));
    drawing.add(
        "randNormal(const 0, const 1)",
        "A normally distributed Float64 of a mean and a standard deviation.",
        "randNormal(7, 0) => 7",
        call -> numbers(call, 2, (random, mean, spread) -> mean + spread * random.nextGaussian()));
    drawing.add(
        "randLogNormal(const 0, const 1)",
        "A Float64 whose logarithm is as `randNormal` gives it.",
        "randLogNormal(0, 1) > 0 => 1",
        call ->
            numbers(
                call,
                2,
                (random, mean, spread) -> Math.exp(mean + spread * random.nextGaussian())));
    drawing.add(
        "randExponential(const 2)",
        "An exponentially distributed Float64 of a rate.",
        "randExponential(2) >= 0 => 1",
        call -> numbers(call, 1, (random, rate, b) -> random.nextExponential() / rate));
    drawing.add(
        "randBernoulli(const 0.5)",
        "1 with a probability, else 0.",
        "randBernoulli(1) => 1",
        call -> {
          Resolved drawn =
              numbers(call, 1, (random, chance, b) -> random.nextDouble() < chance ? 1 : 0);
          return new Resolved(
              PlainType.UINT8,
              (args, rows) ->
                  Loops.ofDoubles(drawn.kernel().run(args, rows), PlainType.UINT8, x -> (long) x));
        });
  }

  private static void bytes(RandomGenerator random, int count, StringsBuilder out) {
    for (int left = count; left > 0; left -= Long.BYTES) {
      out.putWord(random.nextLong(), Math.min(Long.BYTES, left));
    }
  }

  private static Resolved strings(Call call, DataType type, Piece piece) {
    call.requireCount(1, 2);
    call.requireNumbers(0, 1);
    return new Resolved(
        type,
        (args, rows) -> {
          RandomGenerator random = RandomDraws.fast(call.surroundings().random());
          double[] lengths = NumberColumns.doubles(args[0], call.type(0)).values();
          return TextLoops.rows(
              rows,
              false,
              null,
              (row, out) -> {
                double length = lengths[args[0].at(row)];
                if (!(length >= 0 && length <= MAX_LENGTH)) {
                  throw EngineException.of(
                      ErrorCode.TOO_LARGE_STRING_SIZE,
                      "function %s: the length is %s, expected 0 to %d",
                      call.name(),
                      length,
                      MAX_LENGTH);
                }
                piece.draw(random, (int) length, out);
              });
        });
  }

  /** One more argument makes calls distinct. */
  private static Resolved numbers(Call call, int parameters, Distribution distribution) {
    call.requireCount(parameters, parameters + 1);
    call.requireNumbers(0, parameters);
    double[] given = new double[2];
    for (int i = 0; i < parameters; i++) {
      given[i] = NumberColumns.doubles(call.constant(i), call.type(i)).values()[0];
    }
    return new Resolved(
        PlainType.FLOAT64,
        (args, rows) -> {
          RandomGenerator random = RandomDraws.fast(call.surroundings().random());
          return Loops.doubleRows(
              rows, false, PlainType.FLOAT64, row -> distribution.draw(random, given[0], given[1]));
        });
  }
}
