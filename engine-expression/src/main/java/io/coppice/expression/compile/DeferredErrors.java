package io.coppice.expression.compile;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Function;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lets a plan compute an expression for more rows than need it. An attempt gives each row a value
 * and the text of an error, which is empty if there was none. The plan raises the error where the
 * value is used. The calls are known only to this server. Stateless.
 */
public final class DeferredErrors {
  private static final String ATTEMPT = "__attempt";
  private static final String RAISE = "__raise";
  private static final Pattern ERROR = Pattern.compile("(?s)(\\d{1,9}) (.*)");

  private DeferredErrors() {}

  /** The value of an expression, or the default of its type where it fails. */
  public static Expression value(Expression expression) {
    return attempted(expression, 1);
  }

  /** The error of an expression. */
  public static Expression error(Expression expression) {
    return attempted(expression, 2);
  }

  /** A value that fails unless the error is empty. */
  public static Expression raising(Expression error, Expression value) {
    return FunctionCall.of("if", call(RAISE, error), value, value);
  }

  private static Expression attempted(Expression expression, int place) {
    return FunctionCall.of(
        "tupleElement", call(ATTEMPT, expression), Literal.IntegerLiteral.of(place));
  }

  /** The lambda keeps the rules of the planner out of the body. */
  private static Expression call(String function, Expression body) {
    return FunctionCall.of(function, new Expression.Lambda(List.of("__unused"), body));
  }

  public static boolean isCall(Expression expression) {
    return expression instanceof FunctionCall call
        && (call.name().equals(ATTEMPT) || call.name().equals(RAISE))
        && call.arguments().size() == 1
        && call.arguments().get(0) instanceof Expression.Lambda;
  }

  /** A call as a function of the columns that its body reads. */
  public static TypedExpression compile(FunctionCall call, ExpressionCompiler compiler) {
    TypedExpression body = compiler.compile(((Expression.Lambda) call.arguments().get(0)).body());
    List<String> names = List.copyOf(body.columns());
    boolean raises = call.name().equals(RAISE);
    DataType type =
        raises
            ? PlainType.UINT8
            : new DataType.TupleType(
                Stream.of(body.type(), PlainType.STRING)
                    .map(one -> new DataType.Element(Optional.empty(), one))
                    .toList());
    Function.Resolved resolved =
        new Function.Resolved(
            type,
            (args, rows) -> {
              Map<String, Values> given = new HashMap<>();
              for (int i = 0; i < args.length; i++) {
                given.put(names.get(i), args[i].full(rows));
              }
              TypedExpression.Batch batch = new TypedExpression.Batch(given, rows);
              return raises ? raise(body.values(batch).full(rows), rows) : attempt(body, batch);
            });
    return new TypedExpression.FunctionResult(
        call.name(),
        names.stream().map(Identifier::of).map(compiler::compile).toList(),
        resolved,
        call.text(),
        body,
        List.of());
  }

  /** Halves a batch until each failing row is alone. */
  private static Values attempt(TypedExpression body, TypedExpression.Batch batch) {
    int rows = batch.rows();
    try {
      return pairs(
          body.values(batch),
          new Values.Strings(new byte[0], new int[rows + 1], false, null),
          rows);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      Cancellation.spend(rows);
      if (e.code().retry() != ErrorCode.Retry.NEVER) {
        throw e;
      }
      if (rows < 2) {
        String error = e.code().number() + " " + e.getMessage();
        return pairs(
            DefaultValues.of(body.type()), Values.Strings.constant(ByteText.bytes(error)), rows);
      }
      return Concatenation.of(
          Stream.of(IntStream.range(0, rows / 2), IntStream.range(rows / 2, rows))
              .map(half -> attempt(body, batch.retry(body, half.toArray())))
              .toArray(Values[]::new));
    }
  }

  private static Values pairs(Values values, Values errors, int rows) {
    return new Values.Tuples(rows, List.of(values.full(rows), errors.full(rows)), false, null);
  }

  private static Values raise(Values errors, int rows) {
    for (int row = 0; row < rows && errors instanceof Values.Strings texts; row++) {
      if (texts.length(row) > 0) {
        Matcher error = ERROR.matcher(ByteText.of(texts.get(row)));
        throw error.matches()
            ? new EngineException(
                ErrorCode.ofNumber(Integer.parseInt(error.group(1))), error.group(2))
            : new EngineException(
                ErrorCode.BAD_ARGUMENTS, RAISE + ": expected a code and a message");
      }
    }
    return Values.Longs.constant(0);
  }
}
