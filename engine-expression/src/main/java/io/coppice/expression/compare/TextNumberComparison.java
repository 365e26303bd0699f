package io.coppice.expression.compare;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A number compared with a constant string: the string is read as the number's type. For a number
 * outside that type only {@code !=} holds.
 */
final class TextNumberComparison {
  private static final Pattern WHOLE = Pattern.compile("0|-?[1-9][0-9]*|-0");

  private TextNumberComparison() {}

  /** Which argument is the constant string beside a number; empty if none is. */
  static Optional<Integer> place(Call call) {
    for (int i = 0; i < 2; i++) {
      boolean text =
          call.type(i).isStringOrFixedString() && call.arguments().get(i).constant().isPresent();
      if (text && call.type(1 - i).isNumber()) {
        return Optional.of(i);
      }
    }
    return Optional.empty();
  }

  static Resolved compare(Call call, int place, Sign sign) {
    DataType type = call.type(1 - place);
    Values.Strings strings = (Values.Strings) call.arguments().get(place).constant().orElseThrow();
    String text = new String(strings.get(0), StandardCharsets.UTF_8);
    Optional<Values> number = strings.isNull(0) ? Optional.empty() : read(text, type, call);
    if (number.isEmpty()) {
      long holds = sign == Sign.NOT_EQUALS ? 1 : 0;
      return new Resolved(
          PlainType.UINT8,
          (args, rows) -> {
            long[] out = new long[Kernel.rows(args, rows)];
            java.util.Arrays.fill(out, holds);
            return new Values.Longs(out, Kernel.allConstant(args), null);
          });
    }
    List<Argument> arguments = new ArrayList<>(call.arguments());
    Argument exact =
        type.isDecimal() ? TextConstants.read(strings, type, call) : new Argument(type, number);
    arguments.set(place, exact);
    Resolved inner = ComparisonFunctions.compare(call.withArguments(arguments), sign);
    return new Resolved(
        inner.type(),
        (args, rows) -> {
          Values[] read = args.clone();
          read[place] = exact.constant().orElseThrow();
          return inner.kernel().run(read, rows);
        },
        inner.test());
  }

  /** The number, or empty if the type does not hold it. */
  private static Optional<Values> read(String text, DataType type, Call call) {
    if (type == PlainType.BOOL) {
      return Optional.of(converted(text, type, call));
    }
    if (text.isEmpty() && !type.isFloat()) {
      throw EngineException.of(
          ErrorCode.ATTEMPT_TO_READ_AFTER_EOF,
          "%s: an empty string is not a %s; write a number",
          call.name(),
          type.text());
    }
    if (type.isFloat() || type.isDecimal()) {
      return Optional.of(fraction(text, type, call));
    }
    boolean whole = WHOLE.matcher(text).matches();
    if (!whole || (text.startsWith("-") && !Types.signed(type))) {
      throw mismatch(text, type, call);
    }
    BigInteger value = new BigInteger(text);
    if (!NumberLimits.fits(value, type)) {
      return Optional.empty();
    }
    return Optional.of(NumberColumns.ofBigs(new BigInteger[] {value}, type, true));
  }

  private static Values fraction(String text, DataType type, Call call) {
    try {
      return converted(text, type, call);
    } catch (EngineException e) {
      boolean unread =
          e.code() == ErrorCode.CANNOT_PARSE_TEXT || e.code() == ErrorCode.CANNOT_PARSE_NUMBER;
      if (!unread) {
        throw e;
      }
      boolean begun = !text.isEmpty() && "+-.0123456789".indexOf(text.charAt(0)) >= 0;
      if (type.isFloat() && !begun) {
        throw EngineException.of(
            ErrorCode.CANNOT_PARSE_NUMBER,
            "%s: the string '%s' is compared with a %s, but is not a number",
            call.name(),
            text,
            type.text());
      }
      throw mismatch(text, type, call);
    }
  }

  private static Values converted(String text, DataType type, Call call) {
    Values.Strings strings = Values.Strings.constant(text.getBytes(StandardCharsets.UTF_8));
    return Conversions.convert(strings, PlainType.STRING, type, call, 1).asConstant();
  }

  private static EngineException mismatch(String text, DataType type, Call call) {
    return EngineException.of(
        ErrorCode.TYPE_MISMATCH,
        "%s: cannot convert string '%s' to type %s; compare with a number of that type",
        call.name(),
        text,
        type.text());
  }
}
