package io.coppice.expression.function.number;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.expression.function.number.ArithmeticFunctions.Operation;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Quotients and remainders of wide integers are the same in machine words as in BigIntegers. */
class WideDivisionTest {
  private static final int ROWS = 3;

  private final Random random = new Random(Seeds.seed());

  @Test
  void machineWordsGiveTheExactResult() {
    List<Operation> operations =
        Arrays.stream(Operation.values()).filter(one -> one.intDiv() || one.modulo()).toList();
    for (int i = 0; i < Seeds.count(5000); i++) {
      Operation operation = operations.get(random.nextInt(operations.size()));
      DataType a = type();
      DataType b = type();
      DataType result = type();
      if (Types.big(a) || Types.big(b)) {
        Values[] operands = {column(a), column(b)};
        Kernel chosen = IntegerArithmetic.of(operation, a, b, result, Optional.empty());
        Kernel exact = IntegerArithmetic.bigKernel(operation, a, b, result);
        assertThat(outcome(chosen, operands, result))
            .as("%s of %s and %s as %s, case %s", operation, a, b, result, i)
            .isEqualTo(outcome(exact, operands, result));
      }
    }
  }

  private DataType type() {
    return Types.integerOf(random.nextBoolean(), 1 << random.nextInt(6));
  }

  private Values column(DataType type) {
    boolean constant = random.nextInt(3) == 0;
    BigInteger[] numbers = new BigInteger[constant ? 1 : ROWS];
    for (int i = 0; i < numbers.length; i++) {
      BigInteger size = new BigInteger(1 + random.nextInt(66), random);
      numbers[i] = Types.wrap(random.nextInt(10) == 0 ? size.negate() : size, type);
    }
    return NumberColumns.ofBigs(numbers, type, constant);
  }

  private static String outcome(Kernel kernel, Values[] operands, DataType result) {
    try {
      Values values = kernel.run(operands, ROWS);
      return values.constant()
          + " "
          + IntStream.range(0, ROWS).mapToObj(i -> NumberColumns.big(values, result, i)).toList();
    } catch (EngineException e) {
      return e.code().name();
    }
  }
}
