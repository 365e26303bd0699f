package io.coppice.expression.compile;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.function.logic.LogicFunctions;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * The arguments of {@code and}, {@code or}, {@code if} and {@code multiIf}. An argument may fail on
 * rows that the earlier arguments have already decided, as in {@code if(x = 0, 0, intDiv(1, x))}.
 * It is first evaluated for all rows, which is fastest. If that fails, it is evaluated for the rows
 * that need it alone. So is an argument whose result may be huge.
 */
public final class ShortCircuit {
  private static final Set<String> FUNCTIONS = Set.of("and", "or", "if", "multiIf");

  /** Constants further back are not looked for, so that a long OR compiles in linear time. */
  private static final int MAX_LOOKED_AT = 16;

  private ShortCircuit() {}

  public static boolean guardsArguments(String function) {
    return FUNCTIONS.contains(function);
  }

  /** Whether constants among the arguments so far mean that no row needs the next one. */
  public static boolean rulesOutNext(String function, List<TypedExpression> earlier) {
    boolean logical = function.equals("and") || function.equals("or");

    for (int k = 0; guardsArguments(function) && k < earlier.size(); k += logical ? 1 : 2) {
      Values constant = earlier.get(k).constantValue().orElse(null);
      boolean ownCondition = !logical && k == earlier.size() - 1;
      if ((constant instanceof Values.Longs || constant instanceof Values.Nothings)
          && deciding(function, constant, 1)[0] != ownCondition) {
        return true;
      }
      if (k >= MAX_LOOKED_AT) {
        break;
      }
    }
    return false;
  }

  /** The values of argument {@code index}; unspecified in the rows that do not need them. */
  public static Values argument(
      TypedExpression.FunctionResult call,
      int index,
      Values[] earlier,
      TypedExpression.Batch batch) {
    TypedExpression argument = call.arguments().get(index);
    if (index == 0 || !(argument instanceof TypedExpression.FunctionResult)) {
      return argument.values(batch);
    }
    // A retry does not try all rows again, or nested conditions would take exponential time.
    if (batch.isRetry() || !argument.boundedCost() || convertsByText(argument)) {
      return forRows(argument, needing(call, index, earlier, batch.rows()), batch);
    }
    try {
      return argument.values(batch);
    } catch (EngineException e) {
      Cancellation.spend(0); // throws again if the statement has ended
      int[] rows = needing(call, index, earlier, batch.rows());
      if (rows.length == batch.rows() && rows.length > 0) {
        throw e;
      }
      return forRows(argument, rows, batch);
    }
  }

  /** Whether it prints a value and parses the text, which takes longer than picking rows. */
  private static boolean convertsByText(TypedExpression argument) {
    return argument instanceof TypedExpression.FunctionResult cast
        && cast.function().equals("CAST")
        && cast.arguments().get(0) instanceof TypedExpression.FunctionResult text
        && text.function().equals("toString");
  }

  /** The rows in which a condition has the value that ends the search. */
  private static boolean[] deciding(String function, Values condition, int rows) {
    return function.equals("and")
        ? LogicFunctions.falsehoods(condition, rows)
        : Choices.truths(condition, rows);
  }

  private static int[] needing(
      TypedExpression.FunctionResult call, int index, Values[] earlier, int rows) {
    boolean logical = call.function().equals("and") || call.function().equals("or");

    boolean[] decided = new boolean[rows];
    for (int k = 0; k < index; k += logical ? 1 : 2) {
      boolean ownCondition = !logical && k == index - 1;
      boolean[] deciding = deciding(call.function(), earlier[k], rows);
      for (int row = 0; row < rows; row++) {
        decided[row] |= deciding[row] != ownCondition;
      }
    }
    return java.util.stream.IntStream.range(0, rows).filter(row -> !decided[row]).toArray();
  }

  private static Values forRows(TypedExpression argument, int[] rows, TypedExpression.Batch batch) {
    if (rows.length == 0) {
      return DefaultValues.of(argument.type());
    }
    Values values = argument.values(batch.retry(argument, rows));
    if (values.constant() || rows.length == batch.rows()) {
      return values;
    }
    // The other rows get the default, because copies of a computed value could be large.
    int[] places = new int[batch.rows()];
    Arrays.fill(places, rows.length);
    for (int i = 0; i < rows.length; i++) {
      places[rows[i]] = i;
    }
    return Concatenation.of(new Values[] {values, DefaultValues.of(argument.type())})
        .pick(places, places.length);
  }
}
