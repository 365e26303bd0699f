package io.coppice.protocol;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The values of custom settings as they travel, each with its type: {@code 'text'}, {@code
 * UInt64_1}, {@code Int64_-1}, {@code Float64_1.5}, {@code Bool_1} or {@code NULL}. Stateless.
 */
public final class CustomValues {
  private static final Pattern TYPED = Pattern.compile("(UInt64|Int64|Float64|Bool)_(.+)");

  private CustomValues() {}

  public static String text(Literal value) {
    if (value instanceof Literal.IntegerLiteral number) {
      return (number.value().signum() < 0 ? "Int64_" : "UInt64_") + number.value();
    }
    if (value instanceof Literal.BoolLiteral flag) {
      return flag.value() ? "Bool_1" : "Bool_0";
    }
    return value instanceof Literal.FloatLiteral ? "Float64_" + value.text() : value.text();
  }

  /**
   * The value of a text.
   *
   * @throws EngineException BAD_ARGUMENTS or SYNTAX_ERROR if it has another form
   */
  public static Literal parse(String name, String text) {
    Matcher typed = TYPED.matcher(text);
    String type = typed.matches() ? typed.group(1) : "";
    if (!(Parser.expression(type.isEmpty() ? text : typed.group(2)) instanceof Literal value)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "setting %s = %s, expected a string or a number", name, text);
    }
    if (value instanceof Literal.IntegerLiteral number && type.equals("Bool")) {
      return new Literal.BoolLiteral(number.value().signum() != 0);
    }
    return value instanceof Literal.IntegerLiteral number && type.equals("Float64")
        ? new Literal.FloatLiteral(number.value().doubleValue())
        : value;
  }
}
