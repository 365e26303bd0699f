package io.coppice.expression.setting;

import io.coppice.expression.compile.PinnedSettings;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.SettingsRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Rewrites a resolved expression, so that it gives under other settings the values that it has
 * under those in which it was written.
 *
 * <p>Where a setting matters, a constant is replaced by its exact value, a time gets its zone, and
 * a cast its resolved type. That is still ClickHouse's SQL, and indexes understand it. Whatever
 * {@link CallSensitivity} cannot prove equal after that is wrapped by {@link PinnedSettings}.
 */
public final class SettingEffects {
  private static final Set<String> LOGICAL = Set.of("and", "or", "not");
  private static final List<SettingKey<?>> VALUE_KEYS =
      SettingsRegistry.queryKeys(
          key -> key.has(SettingKey.Trait.CHANGES_VALUES) && key != QueryKeys.SESSION_TIMEZONE);

  /** The functions whose result may contain the name of the session's zone. */
  private static final Set<String> SHOW_ZONE_NAME =
      Set.of(
          "timezoneOf",
          "toTypeName",
          "formatDateTimeInJodaSyntax",
          "fromUnixTimestampInJodaSyntax");

  private final Map<String, DataType> columns;
  private final Surroundings written;
  private final boolean zoneDiffers;

  /** Whether the zones differ in nothing but their names. */
  private final boolean zoneRenamed;

  /** The settings that differ, besides the zone. */
  private final Set<SettingKey<?>> differing;

  public SettingEffects(
      Map<String, DataType> columns, Surroundings written, Surroundings evaluated) {
    this.columns = columns;
    this.written = written;
    this.zoneDiffers = !written.zone().getRules().equals(evaluated.zone().getRules());
    this.zoneRenamed =
        !zoneDiffers
            && !PinnedSettings.nameOf(written.zone())
                .equals(PinnedSettings.nameOf(evaluated.zone()));
    this.differing =
        VALUE_KEYS.stream()
            .filter(key -> !key.agrees(written.settings(), evaluated.settings()))
            .collect(Collectors.toSet());
  }

  /** Whether any expression can have other values. */
  public boolean any() {
    return zoneDiffers || zoneRenamed || !differing.isEmpty();
  }

  /** False if an expression surely has the same values. It is not compiled for the answer. */
  public boolean mayAffect(Expression expression) {
    return zoneDiffers || !differing.isEmpty() || (zoneRenamed && showsZoneName(expression));
  }

  /** Whether an expression may tell two names of one zone apart. */
  public static boolean showsZoneName(Expression expression) {
    return ExpressionRewriter.any(
        expression,
        part ->
            part instanceof FunctionCall call
                && SHOW_ZONE_NAME.contains(ExpressionCompiler.canonicalName(call.name())));
  }

  /** Whether an expression has the same values as it stands. */
  public boolean spares(Expression expression) {
    return portable(expression).equals(Optional.of(expression));
  }

  /** An expression with the same values. The operands of AND, OR and NOT stay apart. */
  public Expression pinned(Expression expression) {
    return mayAffect(expression)
        ? eachOperand(
            written.fixed(expression),
            operand -> portable(operand).orElseGet(() -> PinnedSettings.of(operand, written)))
        : expression;
  }

  /** A condition in which each operand of its AND, OR and NOT is replaced. */
  public static Expression eachOperand(Expression condition, UnaryOperator<Expression> change) {
    if (condition instanceof Expression.Parenthesized brackets) {
      return new Expression.Parenthesized(eachOperand(brackets.inner(), change));
    }
    return condition instanceof FunctionCall call && LOGICAL.contains(call.name())
        ? withArguments(
            call, call.arguments().stream().map(one -> eachOperand(one, change)).toList())
        : change.apply(condition);
  }

  /** An expression with the same values in ClickHouse's SQL, if there is one. */
  public Optional<Expression> portable(Expression expression) {
    if (!mayAffect(expression)) {
      return Optional.of(expression);
    }
    Expression fixed = written.fixed(expression);
    return portable(fixed, ExpressionCompiler.of(columns).in(written).compileParts(fixed));
  }

  private Optional<Expression> portable(Expression part, Map<Expression, TypedExpression> typed) {
    if (part instanceof Expression.Lambda lambda) {
      return portable(lambda.body(), typed)
          .map(body -> ExpressionRewriter.withChildren(lambda, written -> body));
    }
    if (part instanceof Expression.Parenthesized || part instanceof Expression.Aliased) {
      return portable(part.bare(), typed).map(Expression.Parenthesized::new);
    }
    if (!(part instanceof FunctionCall call) || PinnedSettings.isCall(call)) {
      return Optional.of(part);
    }
    TypedExpression result = typed.get(call);
    if (result == null) {
      return Optional.empty(); // its function has compiled something else in its place
    }
    return portableCall(call, result, typed)
        .or(
            () ->
                result
                    .constantValue()
                    .map(value -> ConstantExpressions.typed(value, 0, result.declaredType())));
  }

  private Optional<Expression> portableCall(
      FunctionCall call, TypedExpression result, Map<Expression, TypedExpression> typed) {
    String name = ExpressionCompiler.canonicalName(call.name());
    if (zoneRenamed && SHOW_ZONE_NAME.contains(name)) {
      return Optional.empty();
    }
    List<Expression> arguments = new ArrayList<>();
    List<DataType> types = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      boolean isSet = Functions.has(name, Trait.TAKES_SET) && arguments.size() == 1;
      Optional<Expression> same = isSet ? members(argument, typed) : portable(argument, typed);
      TypedExpression compiled =
          typed.get(argument.bare() instanceof Expression.Lambda lambda ? lambda.body() : argument);
      if (same.isEmpty() || compiled == null && !(isSet && types.get(0).bare().isNumber())) {
        return Optional.empty();
      }
      arguments.add(same.get());
      types.add(compiled == null ? types.get(0) : compiled.type());
    }
    if (zoneDiffers && new CallSensitivity(name, types, result.type()).toZone()) {
      if (!CallSensitivity.takesZoneOfArgument(name)) {
        return Optional.empty();
      }
      for (int i = 0; i < types.size(); i++) {
        DataType type = types.get(i).bare();
        if (type.isInstant()
            && type.zone().isEmpty()
            && !(arguments.get(i) instanceof Expression.Lambda)
            && !(Functions.has(name, Trait.TAKES_SET) && i == 1)) {
          arguments.set(i, FunctionCall.of("toTimeZone", arguments.get(i), zoneName()));
          types.set(i, new DataType.DateTimeType(Optional.of(zoneName().value())));
        }
      }
      if (new CallSensitivity(name, types, result.type()).toZone()) {
        return Optional.empty();
      }
    }
    for (SettingKey<?> key : differing) {
      if (new CallSensitivity(name, types, result.type()).to(key)) {
        if (key != TypeKeys.CAST_KEEP_NULLABLE
            || !name.equals("CAST")
            || !result.type().nullable()) {
          return Optional.empty();
        }
        arguments.set(1, new Literal.StringLiteral(result.declaredType().text()));
      }
    }
    return Optional.of(withArguments(call, arguments));
  }

  /** The list after IN stays a list. One constant in its place would be converted otherwise. */
  private Optional<Expression> members(Expression set, Map<Expression, TypedExpression> typed) {
    if (!(set.bare() instanceof FunctionCall list && list.name().equals("tuple"))) {
      return portable(set, typed);
    }
    List<Expression> members =
        list.arguments().stream().flatMap(one -> members(one, typed).stream()).toList();
    return Optional.<Expression>of(withArguments(list, members))
        .filter(any -> members.size() == list.arguments().size());
  }

  private Literal.StringLiteral zoneName() {
    return new Literal.StringLiteral(PinnedSettings.nameOf(written.zone()));
  }

  private static FunctionCall withArguments(FunctionCall call, List<Expression> arguments) {
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }
}
