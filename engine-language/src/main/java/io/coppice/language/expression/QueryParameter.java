package io.coppice.language.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code {name:Type}} without a value, as a parameterized view stores it. In a tree it is a call of
 * that name without arguments.
 */
public record QueryParameter(String name, String type) {
  private static final Pattern TEXT = Pattern.compile("\\{\\s*([A-Za-z_]\\w*)\\s*:([^{}]+)}");

  /** The parameter that a text is, if it is one. */
  public static Optional<QueryParameter> parse(String text) {
    if (!text.startsWith("{")) {
      return Optional.empty();
    }
    Matcher parts = TEXT.matcher(text);
    return parts.matches()
        ? Optional.of(new QueryParameter(parts.group(1), parts.group(2).strip()))
        : Optional.empty();
  }

  /** As it stands in a tree. */
  public Expression expression() {
    return Expression.FunctionCall.of("{" + name + ":" + type + "}");
  }

  /** The error for evaluating it. */
  public EngineException unset() {
    return EngineException.of(
        ErrorCode.UNKNOWN_QUERY_PARAMETER,
        "parameter `%s` is not set; give it a value, as with SET param_%s",
        name,
        name);
  }
}
