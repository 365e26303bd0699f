package io.coppice.query.clause;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Lets an aggregate function skip the NULL of a Variant or Dynamic, as it skips any other. The
 * functions themselves take it for a value, because stored states do. So the call gets a condition,
 * which a shard of any release understands. Stateless.
 */
public final class VariantNulls {
  private static final Pattern CONDITIONAL =
      Pattern.compile(".+If(OrNull|OrDefault|State|SimpleState)*");

  private VariantNulls() {}

  /** The call without those rows; unchanged if it has no such argument . */
  public static FunctionCall skipped(
      FunctionCall call, Function<Expression, Optional<DataType>> typing) {
    if (WindowPlan.needsWindow(call.name())) {
      return call;
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    List<Expression> tests =
        arguments.stream()
            .filter(one -> typing.apply(one).filter(DataType::isVariantOrDynamic).isPresent())
            .<Expression>map(one -> FunctionCall.of("isNotNull", one))
            .toList();
    if (tests.isEmpty()) {
      return call;
    }
    boolean conditional = CONDITIONAL.matcher(call.name()).matches();
    Set<Expression> conditions = new LinkedHashSet<>();
    if (conditional) {
      conditions.addAll(Expressions.operands("and", arguments.remove(arguments.size() - 1)));
    }
    if (!conditions.addAll(tests)) {
      return call;
    }
    arguments.add(Expressions.chain("and", List.copyOf(conditions)).orElseThrow());
    return new FunctionCall(
        conditional ? call.name() : call.name() + "If", call.parameters(), arguments, false);
  }
}
