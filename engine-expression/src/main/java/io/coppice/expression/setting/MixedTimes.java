package io.coppice.expression.setting;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * In ClickHouse's dialect, an instant beside a column without a zone is the time that it shows, as
 * when it is stored there. The functions themselves would take that column for instants in UTC.
 *
 * @param typing gives the type of an expression over the columns
 */
record MixedTimes(Map<String, DataType> columns, Function<Expression, Optional<DataType>> typing) {
  private static final Set<String> WITH_LIST = Set.of("in", "notIn", "nullIn", "notNullIn");

  /** The functions that compare times, subtract them, or choose among them. */
  private static final Set<String> MIXING =
      Set.of(
          "equals",
          "notEquals",
          "less",
          "lessOrEquals",
          "greater",
          "greaterOrEquals",
          "isDistinctFrom",
          "isNotDistinctFrom",
          "minus",
          "dateDiff",
          "age",
          "timeDiff",
          "if",
          "multiIf",
          "coalesce",
          "ifNull",
          "nullIf",
          "greatest",
          "least",
          "array");

  /** The call with its instants converted, if it also has a time without a zone. */
  FunctionCall unified(FunctionCall call) {
    String name = ExpressionCompiler.canonicalName(call.name());
    boolean listed = WITH_LIST.contains(name) && call.arguments().size() == 2;
    if (!(listed || MIXING.contains(name))
        || !ExpressionRewriter.any(call, this::lacksZone)
        || (listed ? call.arguments().stream().limit(1) : call.arguments().stream())
            .flatMap(this::type)
            .noneMatch(DataType::isWithoutZone)) {
      return call;
    }
    return with(
        call,
        listed
            ? List.of(call.arguments().get(0), list(call.arguments().get(1)))
            : call.arguments().stream().map(this::withoutZone).toList());
  }

  private boolean lacksZone(Expression part) {
    return part instanceof Expression.Identifier name
        && columns.containsKey(name.name())
        && columns.get(name.name()).contains(DataType::isWithoutZone);
  }

  private Stream<DataType> type(Expression value) {
    return value.bare() instanceof Expression.Subquery
        ? Stream.empty()
        : typing.apply(value).map(DataType::bare).stream();
  }

  private Expression list(Expression members) {
    return members.bare() instanceof FunctionCall call && call.name().matches("tuple|array")
        ? with(call, call.arguments().stream().map(this::withoutZone).toList())
        : withoutZone(members);
  }

  private Expression withoutZone(Expression value) {
    return type(value)
        .filter(type -> type.isInstant() && !type.isWithoutZone())
        .filter(type -> !type.zone().equals(Optional.of("UTC")))
        .findFirst()
        .<Expression>map(
            type -> {
              DataType local = DataType.DateTime64Type.withoutZone(type.scale());
              boolean nullable = typing.apply(value).orElseThrow().nullable();
              return ExpressionCompiler.stored(
                  value, nullable ? new DataType.NullableType(local) : local);
            })
        .orElse(value);
  }

  private static FunctionCall with(FunctionCall call, List<Expression> arguments) {
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }
}
