package io.coppice.query.clause;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import java.util.Map;

/**
 * Limits the expressions of one SELECT, as written and with its aliases expanded. A name counts as
 * one element and a call as two. Constants, and tuples and arrays of them, are free.
 */
public final class ElementCount {

  private static final int ELEMENT_BYTES = 64;

  private final long maxWritten;
  private final long maxExpanded;
  private long written;
  private long expanded;

  public ElementCount(Map<String, Literal> settings) {
    maxWritten = LimitKeys.MAX_AST_ELEMENTS.in(settings);
    maxExpanded = LimitKeys.MAX_EXPANDED_AST_ELEMENTS.in(settings);
  }

  /**
   * Counts an expression without its children.
   *
   * @param inAlias whether it is part of what an alias stands for
   * @throws EngineException TOO_BIG_AST
   */
  public void add(Expression expression, boolean inAlias) {
    Heap.taking(ELEMENT_BYTES);
    Cancellation.spend(ELEMENT_BYTES);
    int elements = elements(expression);
    written += inAlias ? 0 : elements;
    expanded += elements;
    check(written, maxWritten, LimitKeys.MAX_AST_ELEMENTS);
    check(expanded, maxExpanded, LimitKeys.MAX_EXPANDED_AST_ELEMENTS);
  }

  private static int elements(Expression expression) {
    if (expression instanceof Expression.FunctionCall call) {
      return call.name().equals("tuple") || call.name().equals("array") ? 0 : 2;
    }
    return expression instanceof Expression.Identifier ? 1 : 0;
  }

  private static void check(long count, long most, SettingKey<Long> setting) {
    if (most > 0 && count > most) {
      throw EngineException.of(
          ErrorCode.TOO_BIG_AST,
          "the expressions of the query have more than %s = %d elements; a long chain of OR can"
              + " often be written as IN",
          setting,
          most);
    }
  }
}
