package io.coppice.expression.compile;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Function;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.parts.expression.Values;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A check of values that any server can compute: {@code toUInt8(if(condition, 'error 321: reason',
 * '0'))}. ClickHouse fails because it cannot read the text as a number. Coppice raises the error
 * that the text names. Unlike throwIf, a check has no side effect, so indexes stay usable.
 * Stateless.
 */
public final class ValueChecks {
  /** The reason by which {@link #refusesNull} knows its check. Views store it. */
  public static final String NULL_CONTAINER =
      "an array, a map or a tuple would be NULL, which its type cannot hold; use COALESCE or CASE";

  private static final Pattern ERROR = Pattern.compile("(?s)error (\\d{1,4}): (.*)");
  private static final Literal PASSED = new Literal.StringLiteral("0");

  /** Other codes could make the engine retry a statement, or take a part for damaged. */
  private static final Set<ErrorCode> CODES =
      Set.of(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          ErrorCode.TOO_LARGE_STRING_SIZE,
          ErrorCode.CANNOT_PARSE_TEXT,
          ErrorCode.CANNOT_PARSE_DATETIME,
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          ErrorCode.VIOLATED_CONSTRAINT);

  private ValueChecks() {}

  /** Its message leaves out the expressions around the check, because nobody wrote them. */
  private static final class Failure extends EngineException {
    private static final long serialVersionUID = 1L;

    Failure(ErrorCode code, String reason) {
      super(code, reason);
    }

    @Override
    public EngineException within(String context) {
      return context.contains("'error " + code().number() + ": ")
          ? this
          : new Failure(code(), context + ": " + getMessage());
    }
  }

  /**
   * The error of an expression, with its text and row unless a check has raised it. The code
   * ARGUMENT_OUT_OF_BOUND keeps its row, which tells a sender that a retry cannot help.
   */
  public static EngineException located(EngineException error, String expression, String row) {
    if (!(error instanceof Failure)) {
      return error.within(expression + row);
    }
    return error.code() == ErrorCode.ARGUMENT_OUT_OF_BOUND && !row.isEmpty()
        ? error.within("an argument" + row)
        : error;
  }

  /** A UInt8 that is 0, or an error where a condition is true. */
  public static Expression failingIf(Expression condition, ErrorCode code, String reason) {
    Literal error = new Literal.StringLiteral("error " + code.number() + ": " + reason);
    return FunctionCall.of("toUInt8", FunctionCall.of("if", condition, error, PASSED));
  }

  /** The condition under which a check fails; empty for another expression. */
  public static Optional<Expression> condition(Expression check) {
    return check instanceof FunctionCall call
            && call.name().equals("toUInt8")
            && call.arguments().size() == 1
            && call.arguments().get(0) instanceof FunctionCall choice
            && choice.name().equals("if")
            && choice.arguments().size() == 3
            && choice.arguments().get(2).equals(PASSED)
            && choice.arguments().get(1) instanceof Literal.StringLiteral text
            && ERROR.matcher(text.value()).matches()
        ? Optional.of(choice.arguments().get(0))
        : Optional.empty();
  }

  /** Whether an expression fails where an array, a map or a tuple should be NULL. */
  public static boolean refusesNull(Expression expression) {
    return ExpressionRewriter.any(
        expression,
        part ->
            part instanceof Literal.StringLiteral text && text.value().endsWith(NULL_CONTAINER));
  }

  /** The function of a call, which raises the named error if the call is a check. */
  public static Function.Resolved resolved(FunctionCall call, Function.Resolved plain) {
    if (!call.name().equals("toUInt8")
        || call.arguments().size() != 1
        || !(call.arguments().get(0) instanceof FunctionCall choice)
        || !choice.name().equals("if")
        || choice.arguments().size() != 3
        || !choice.arguments().get(2).equals(PASSED)
        || !(choice.arguments().get(1) instanceof Literal.StringLiteral text)) {
      return plain;
    }
    Matcher error = ERROR.matcher(text.value());
    if (!error.matches()) {
      return plain;
    }
    ErrorCode code = ErrorCode.ofNumber(Integer.parseInt(error.group(1)));
    String reason = error.group(2);
    return !CODES.contains(code)
        ? plain
        : plain.withKernel(
            (args, rows) -> {
              Values.Strings texts = (Values.Strings) args[0];
              for (int row = 0; row < Math.min(rows, texts.size()); row++) {
                if (texts.length(row) > 1) {
                  throw new Failure(code, reason);
                }
              }
              return texts.constant()
                  ? Values.Longs.constant(0)
                  : NullFlags.column(new boolean[texts.size()], false);
            });
  }
}
