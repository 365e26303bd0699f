package io.coppice.parts.expression;

import io.coppice.expression.compile.ShortCircuit;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Arrays;
import java.util.List;

/**
 * Computes {@code if} and {@code multiIf} of constant strings as codes into a dictionary of those.
 * So a CASE that gives labels copies no string, and is grouped by its codes. Stateless.
 */
final class ConstantBranches {
  private ConstantBranches() {}

  static boolean applyTo(String function, List<TypedExpression> arguments, DataType result) {
    if ((!function.equals("if") && !function.equals("multiIf"))
        || result.bare() != PlainType.STRING) {
      return false;
    }
    for (int i = 0; i < arguments.size(); i++) {
      TypedExpression argument = arguments.get(i);
      boolean fits =
          isCondition(i, arguments.size())
              ? argument.type().bare().isIntegerOrBool()
                  && argument.filterable()
                  && argument.constantValue().isEmpty()
              : argument.constantValue().isPresent();
      if (!fits) {
        return false;
      }
    }
    return true;
  }

  private static boolean isCondition(int argument, int count) {
    return argument % 2 == 0 && argument < count - 1;
  }

  /** The result of a call that they {@link #applyTo}; null if a branch cannot be converted. */
  static CodedValues of(
      TypedExpression.FunctionResult call,
      Kernel kernel,
      TypedExpression.Batch batch,
      DictionaryResults results) {
    Values dictionary =
        results.of(call.arguments()).result(Values.class, () -> branches(call, kernel));
    if (dictionary == null) {
      return null;
    }
    Values[] arguments = new Values[call.arguments().size()];
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = ShortCircuit.argument(call, i, arguments, batch);
    }
    int rows = batch.rows();
    int[] codes = ScratchArrays.ints(rows);
    Arrays.fill(codes, 0, rows, arguments.length / 2);
    for (int branch = arguments.length / 2 - 1; branch >= 0; branch--) {
      choose(Choices.truths(arguments[2 * branch], rows), branch, codes, rows);
    }
    return new CodedValues(dictionary, RowCodes.of(codes, rows));
  }

  private static void choose(boolean[] holds, int branch, int[] codes, int rows) {
    for (int row = 0; row < rows; row++) {
      codes[row] += (branch - codes[row]) & -(holds[row] ? 1 : 0);
    }
  }

  /** The function's own result for rows of which each takes another branch. */
  private static Values branches(TypedExpression.FunctionResult call, Kernel kernel) {
    Values[] arguments = new Values[call.arguments().size()];
    int rows = arguments.length / 2 + 1;
    for (int i = 0; i < arguments.length; i++) {
      if (isCondition(i, arguments.length)) {
        long[] holds = new long[rows];
        holds[i / 2] = 1;
        arguments[i] = new Values.Longs(holds);
      } else {
        arguments[i] = call.arguments().get(i).constantValue().orElseThrow();
      }
    }
    return kernel.run(arguments, rows).full(rows);
  }
}
