package io.coppice.query.clause;

import io.coppice.expression.setting.VariantElements;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets an aggregate function skip the NULL of a Variant or Dynamic, as it skips any other. The
 * functions themselves take it for a value, because stored states do. So the call gets a condition,
 * which a shard of any release understands. Stateless.
 */
public final class VariantNulls {
  static final Pattern CONDITIONAL = Pattern.compile(".+If(OrNull|OrDefault|State|SimpleState)*");

  /** A function, the combinators that give it elements, and those behind them. */
  private static final Pattern OF_ELEMENTS =
      Pattern.compile(
          "(groupArray|groupUniqArray|.+?)((?:Array)+|ForEach|Map)((?:If|OrNull|OrDefault|Distinct|State|SimpleState)*)");

  private VariantNulls() {}

  /** The call without those rows; unchanged if it has no such argument. */
  public static FunctionCall skipped(
      FunctionCall call, Function<Expression, Optional<DataType>> typing) {
    if (WindowPlan.needsWindow(call.name())) {
      return call;
    }
    List<Expression> tests =
        call.arguments().stream()
            .filter(one -> typing.apply(one).filter(DataType::isVariantOrDynamic).isPresent())
            .<Expression>map(one -> FunctionCall.of("isNotNull", one))
            .toList();
    if (tests.isEmpty()) {
      return inElements(call, typing);
    }
    return onlyIf(call, tests);
  }

  /** The call of an aggregate function for the rows that pass some more tests. */
  static FunctionCall onlyIf(FunctionCall call, List<Expression> tests) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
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

  private static FunctionCall inElements(
      FunctionCall call, Function<Expression, Optional<DataType>> typing) {
    Matcher parts = OF_ELEMENTS.matcher(call.name());
    if (!parts.matches()
        || !AggregateFunctions.known(parts.group(1))
        || call.arguments().isEmpty()) {
      return call;
    }
    int count = call.arguments().size() - (parts.group(3).contains("If") ? 1 : 0);
    List<Expression> containers = call.arguments().subList(0, count);
    List<Expression> arguments = new ArrayList<>();
    String name = call.name();
    switch (parts.group(2)) {
      case "Map" -> containers.forEach(map -> arguments.add(filteredMap(map, typing)));
      case "ForEach" -> {
        arguments.addAll(containers);
        Optional<Expression> present =
            VariantElements.present(containers, typing).filter(test -> !containers.contains(test));
        if (present.isPresent()) {
          arguments.add(present.get());
          name = parts.group(1) + "IfForEach" + parts.group(3);
        }
      }
      default ->
          arguments.addAll(
              VariantElements.filtered(
                  containers, parts.group(2).length() / "Array".length(), typing));
    }
    arguments.addAll(call.arguments().subList(count, call.arguments().size()));
    return new FunctionCall(name, call.parameters(), arguments, call.operator());
  }

  private static Expression filteredMap(
      Expression map, Function<Expression, Optional<DataType>> typing) {
    return typing
            .apply(map)
            .map(DataType::bare)
            .filter(type -> type.isMap() && type.children().get(1).isVariantOrDynamic())
            .isEmpty()
        ? map
        : FunctionCall.of(
            "mapFilter",
            new Expression.Lambda(
                List.of("k", "v"), FunctionCall.of("isNotNull", Expression.Identifier.of("v"))),
            map);
  }
}
