package io.coppice.query.analyze;

import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.parts.aggregate.AggregateFunctions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Functions of standard SQL that ClickHouse lacks, as calls of those that it has. Stateless. */
final class StandardCalls {
  private static final String FILTERED = "If";
  private static final Set<String> NAMES =
      Set.of("every", "bool_and", "bool_or", "variance", "listagg", "string_agg", "row");

  private StandardCalls() {}

  /** Whether a written expression surely has an aggregate function. ANY may be a quantifier. */
  static boolean aggregates(Expression written) {
    if (!(written instanceof FunctionCall call)) {
      return written.children().stream().anyMatch(StandardCalls::aggregates);
    }
    return AggregateFunctions.known(of(call).orElse(call).name())
        || Memberships.quantified(call)
            .map(array -> List.of(call.arguments().get(0), array))
            .orElse(call.arguments())
            .stream()
            .anyMatch(StandardCalls::aggregates);
  }

  /** The call that a written one stands for. A Java function of its name comes first. */
  static Optional<FunctionCall> of(FunctionCall call) {
    boolean filtered = call.name().endsWith(FILTERED) && !call.arguments().isEmpty();
    String suffix = filtered ? FILTERED : "";
    String name = call.name().substring(0, call.name().length() - suffix.length());
    int count = call.arguments().size() - (filtered ? 1 : 0);
    String lower = name.toLowerCase(Locale.ROOT);
    if (!NAMES.contains(lower) || !call.parameters().isEmpty()) {
      return Optional.empty();
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    List<Expression> parameters = new ArrayList<>();
    String function =
        switch (lower + "/" + count) {
          case "every/1", "bool_and/1", "bool_or/1" -> {
            arguments.set(0, FunctionCall.of("toBool", arguments.get(0)));
            yield lower.equals("bool_or") ? "maxOrNull" : "minOrNull";
          }
          case "variance/1" -> "varSamp";
          case "listagg/1" -> "groupConcat";
          case "listagg/2", "string_agg/2" -> {
            parameters.add(arguments.remove(1));
            yield "groupConcat";
          }
          default -> lower.equals("row") && !filtered ? "tuple" : "";
        };
    return function.isEmpty() || AddedFunctions.has(name) || AddedFunctions.has(call.name())
        ? Optional.empty()
        : Optional.of(new FunctionCall(function + suffix, parameters, arguments, false));
  }
}
