package io.coppice.expression.setting;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.scalar.Types;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.LambdaArguments;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Writes out what some calls mean in a new statement. The functions themselves keep their former
 * results, because stored keys, defaults and mutations depend on those. The corrected forms are
 * ClickHouse's SQL, and are not corrected again:
 *
 * <ul>
 *   <li>A cast to a time without a zone names the zone of its argument.
 *   <li>An instant beside a time without a zone becomes one, as {@link MixedTimes} says.
 *   <li>{@code toUnixTimestamp} becomes a conversion that refuses a time beyond 32 bits.
 *   <li>An operand of a tuple or array is converted so that NULL is refused, as the result holds
 *       none.
 *   <li>A choice between tuples and NULL is converted so that it fails where NULL is chosen.
 *   <li>A search for an element that gives a tuple or NULL becomes such a choice.
 *   <li>{@code arrayReduce} and {@code initializeAggregation} skip the NULLs of a Variant or
 *       Dynamic.
 * </ul>
 *
 * <p>Immutable.
 */
public final class CorrectedCalls {
  /** The values of {@code coppice_function_rules}. */
  public static final String CURRENT = "current";

  public static final String FORMER = "former";
  public static final String THROW = "throw";

  private static final Set<String> CASTS = Set.of("CAST", "accurateCast", "accurateCastOrNull");
  private static final Set<String> SECONDS = Set.of("toUnixTimestamp", "toRelativeSecondNum");
  private static final Set<String> SCALING =
      Set.of("multiply", "divide", "intDiv", "intDivOrZero", "modulo");
  private static final Set<String> GIVING_TUPLES =
      Set.of(
          "IPv4CIDRToRange",
          "IPv6CIDRToRange",
          "mortonDecode",
          "tupleMultiplyByNumber",
          "tupleDivideByNumber",
          "tupleModuloByNumber",
          "tupleIntDivByNumber",
          "tupleIntDivOrZeroByNumber");

  /** The functions that give a NULL among their arguments the type of the others. */
  private static final Set<String> MIXING =
      Set.of(
          "if",
          "multiIf",
          "caseWithExpression",
          "transform",
          "array",
          "map",
          "arrayPushBack",
          "arrayPushFront",
          "arrayConcat",
          "arrayResize");

  /** Finds the declared type of an expression over some columns; empty if it has none. */
  public interface Typing {
    Optional<DataType> of(Expression expression, Map<String, DataType> columns);
  }

  private final Map<String, DataType> columns;
  private final Typing typing;

  public CorrectedCalls(Map<String, DataType> columns, Typing typing) {
    this.columns = columns;
    this.typing = typing;
  }

  /** For the expressions of a table's definition. */
  public static CorrectedCalls over(Map<String, DataType> columns) {
    return new CorrectedCalls(
        columns,
        (expression, types) -> {
          try {
            return Optional.of(ExpressionCompiler.of(types).compile(expression).declaredType());
          } catch (EngineException e) {
            Heap.rethrowIfFull(e);
            return Optional.empty();
          }
        });
  }

  /** An expression of VALUES under the rules that some settings choose. */
  public static Expression ofValue(Expression value, Map<String, Literal> settings) {
    return TypeKeys.COPPICE_FUNCTION_RULES.in(settings).equals(FORMER)
        ? value
        : over(Map.of()).all(value, CorrectedCalls::concernsTime);
  }

  /** The declared type of an expression over the columns; empty if it has none. */
  public Optional<DataType> typeOf(Expression expression) {
    return typing.of(expression, columns);
  }

  /** Whether a call is corrected for some types of its arguments. */
  public static boolean mayChange(FunctionCall call) {
    String name = ExpressionCompiler.canonicalName(call.name());
    return concernsTime(call)
        || choosesNull(call)
        || findsOrNull(call)
        || reduces(call)
        || GIVING_TUPLES.contains(name)
        || (SCALING.contains(name)
            && call.arguments().size() == 2
            && call.arguments().stream().noneMatch(one -> one.bare() instanceof Literal));
  }

  private static boolean reduces(FunctionCall call) {
    return (call.name().equals("arrayReduce") || call.name().equals("initializeAggregation"))
        && call.arguments().size() > 1
        && !operand(call).text().matches("(?i).*respect_?nulls.*");
  }

  private static boolean choosesNull(FunctionCall call) {
    String name = ExpressionCompiler.canonicalName(call.name());
    return name.equals("nullIf")
        ? call.arguments().stream().noneMatch(one -> one.bare() instanceof Literal)
        : MIXING.contains(name) && call.arguments().stream().anyMatch(CorrectedCalls::hasNull);
  }

  private static boolean findsOrNull(FunctionCall call) {
    return call.arguments().size() > 1
        && switch (call.name()) {
          case "arrayElementOrNull", "arrayFirstOrNull", "arrayLastOrNull" -> true;
          case "arrayElement" ->
              !(call.arguments().get(1).bare() instanceof Literal index) || hasNull(index);
          default -> false;
        };
  }

  private static boolean hasNull(Expression value) {
    return value.bare() instanceof Literal.NullLiteral
        || (value.bare() instanceof FunctionCall call
            && call.name().equals("array")
            && call.arguments().stream().anyMatch(CorrectedCalls::hasNull));
  }

  /** Whether a call is corrected for some types of times. */
  public static boolean concernsTime(FunctionCall call) {
    return castsToTime(call)
        || (SECONDS.contains(ExpressionCompiler.canonicalName(call.name()))
            && !call.arguments().isEmpty());
  }

  /** Whether a call is a cast that may have to name a zone. */
  public static boolean castsToTime(FunctionCall call) {
    return call.arguments().size() == 2
        && call.arguments().get(1) instanceof Literal.StringLiteral type
        && CASTS.contains(ExpressionCompiler.canonicalName(call.name()))
        && !(call.arguments().get(0) instanceof Literal)
        && type.value().toLowerCase(Locale.ROOT).contains("time")
        && !isWrittenConstant(call.arguments().get(0));
  }

  /** {@code ConstantExpressions} writes a time without a zone as a cast of its text in UTC. */
  private static boolean isWrittenConstant(Expression value) {
    return value instanceof FunctionCall call
        && call.name().equals("CAST")
        && call.arguments().size() == 2
        && call.arguments().get(0) instanceof Literal
        && call.arguments().get(1) instanceof Literal.StringLiteral type
        && type.value().contains("'UTC'");
  }

  private static boolean occurs(Expression expression, Predicate<FunctionCall> wanted) {
    return ExpressionRewriter.any(
        expression, part -> part instanceof FunctionCall call && wanted.test(call));
  }

  /** An expression with the wanted calls corrected, at any depth. */
  public Expression all(Expression expression, Predicate<FunctionCall> wanted) {
    if (!occurs(expression, wanted)) {
      return expression;
    }
    if (expression instanceof Expression.Parenthesized brackets) {
      return new Expression.Parenthesized(all(brackets.inner(), wanted));
    }
    return expression instanceof FunctionCall call
        ? corrected(
            with(call, call.arguments().stream().map(one -> all(one, wanted)).toList()), wanted)
        : expression;
  }

  /** Corrects a call and its lambda. The other arguments are corrected already. */
  public FunctionCall one(FunctionCall call) {
    return corrected(
        new MixedTimes(columns, this::typeOf).unified(call), CorrectedCalls::mayChange);
  }

  private FunctionCall corrected(FunctionCall call, Predicate<FunctionCall> wanted) {
    if (call.arguments().size() > 1
        && call.arguments().get(0).bare() instanceof Expression.Lambda lambda) {
      FunctionCall whole =
          PinnedSettings.isCall(call) || !occurs(lambda.body(), wanted)
              ? call
              : with(
                  call,
                  0,
                  new Expression.Lambda(
                      lambda.parameters(), inside(call, lambda).all(lambda.body(), wanted)));
      return findsOrNull(call) && wanted.test(call) ? checkedElement(whole) : whole;
    }
    if (call.arguments().size() == 2 && Functions.has(call.name(), Trait.TAKES_SET)) {
      return with(call, 1, withoutNullCheck(call.arguments().get(1))); // a set skips NULL
    }
    if (takesNull(call)) {
      return with(call, 0, withoutNullCheck(call.arguments().get(0)));
    }
    if (!wanted.test(call)) {
      return call;
    }
    if (findsOrNull(call)) {
      return checkedElement(call);
    }
    if (choosesNull(call)) {
      return checkedChoice(call);
    }
    if (reduces(call) && !call.name().equals("arrayReduce")) {
      return unlessNull(call);
    }
    if (reduces(call)) {
      List<Expression> arguments = new ArrayList<>(List.of(operand(call)));
      arguments.addAll(
          VariantElements.filtered(
              call.arguments().subList(1, call.arguments().size()), 1, this::typeOf));
      return with(call, arguments);
    }
    return castsToTime(call)
        ? withZone(call)
        : concernsTime(call) ? checkedSeconds(call) : refusingNull(call);
  }

  /** Gives the function of {@code initializeAggregation} the combinator If. */
  private FunctionCall unlessNull(FunctionCall call) {
    Optional<FunctionCall> test =
        call.arguments().stream()
            .filter(one -> typeOf(one).filter(DataType::isVariantOrDynamic).isPresent())
            .map(one -> FunctionCall.of("isNotNull", one))
            .reduce((one, other) -> FunctionCall.of("and", one, other));
    if (test.isEmpty()
        || (call.arguments().contains(test.get()) && operand(call).text().contains("If"))) {
      return call;
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.set(
        0,
        operand(call) instanceof Literal.StringLiteral name
            ? new Literal.StringLiteral(name.value().replaceFirst("\\w+", "$0If"))
            : FunctionCall.of(
                "replaceRegexpOne",
                operand(call),
                new Literal.StringLiteral("\\w+"),
                new Literal.StringLiteral("\\0If")));
    arguments.add(test.get());
    return with(call, arguments);
  }

  private CorrectedCalls inside(FunctionCall call, Expression.Lambda lambda) {
    List<DataType> elements =
        LambdaArguments.arrays(call).stream()
            .flatMap(array -> typing.of(array, columns).stream())
            .flatMap(type -> type.bare().children().stream())
            .toList();
    Map<String, DataType> inner = new HashMap<>(columns);
    lambda.parameters().forEach(inner::remove);
    for (int i = 0; elements.size() == lambda.parameters().size() && i < elements.size(); i++) {
      inner.put(lambda.parameters().get(i), elements.get(i));
    }
    return new CorrectedCalls(inner, typing);
  }

  private FunctionCall withZone(FunctionCall cast) {
    DataType to = Parser.type(((Literal.StringLiteral) cast.arguments().get(1)).value());
    if (!to.bare().isInstant() || to.bare().zone().isPresent()) {
      return cast;
    }
    return typing
        .of(cast.arguments().get(0), columns)
        .flatMap(from -> from.bare().zone())
        .map(zone -> to.rewrite(part -> part.isInstant() ? Types.inZone(part, zone) : part))
        .map(zoned -> with(cast, 1, new Literal.StringLiteral(zoned.text())))
        .orElse(cast);
  }

  private FunctionCall checkedSeconds(FunctionCall call) {
    Expression time = call.arguments().get(0);
    DataType from = typing.of(time, columns).orElse(PlainType.NOTHING);
    if (!(from.bare().isDateTime64()
            || from.bare().isDateOrDate32()
            || from.bare().isStringOrFixedString())
        || typing.of(call, columns).isEmpty()) {
      return call;
    }
    if (from.bare().isDateTime64()) {
      return FunctionCall.of("toUInt32", time);
    }
    return typing
        .of(new FunctionCall("toDateTime", List.of(), call.arguments(), false), columns)
        .map(type -> with(call, 0, ExpressionCompiler.stored(time, type)))
        // A literal is checked as it is compiled.
        .filter(checked -> !(time instanceof Literal) || typing.of(checked, columns).isEmpty())
        .orElse(call);
  }

  private FunctionCall refusingNull(FunctionCall call) {
    if (!mayBeContainer(call) || typing.of(call, columns).filter(DataType::isContainer).isEmpty()) {
      return call;
    }
    return with(
        call,
        call.arguments().stream()
            .map(
                one ->
                    typing
                        .of(one, columns)
                        .filter(type -> type.withoutLowCardinality().nullable())
                        .map(type -> ExpressionCompiler.stored(one, type.bare()))
                        .orElse(one))
            .toList());
  }

  private FunctionCall checkedElement(FunctionCall call) {
    Expression from = operand(call);
    Expression index = call.arguments().get(1);
    boolean plain = call.name().equals("arrayElement");
    if ((plain && typeOf(index).filter(type -> type.storage().nullable()).isEmpty())
        || typeOf(call).filter(type -> type.storage() instanceof DataType.TupleType).isEmpty()) {
      return call;
    }
    if (from.bare() instanceof Expression.Lambda) {
      from = new FunctionCall("arrayFilter", List.of(), call.arguments(), false);
      index = Literal.IntegerLiteral.of(call.name().equals("arrayFirstOrNull") ? 1 : -1);
    }
    Expression place =
        plain ? index : FunctionCall.of("arrayElementOrNull", positions(from), index);
    return checkedChoice(
        FunctionCall.of(
            "if",
            FunctionCall.of("isNull", place),
            new Literal.NullLiteral(),
            FunctionCall.of("arrayElement", from, FunctionCall.of("assumeNotNull", index))));
  }

  /** An array or map with positions in place of its values. */
  private Expression positions(Expression container) {
    Expression keys = FunctionCall.of("mapKeys", container);
    return typeOf(container).filter(type -> type.storage().isMap()).isPresent()
        ? FunctionCall.of("mapFromArrays", keys, FunctionCall.of("arrayEnumerate", keys))
        : FunctionCall.of("arrayEnumerate", container);
  }

  /** Such a call flags its NULLs although its type has none, and a cast finds the flags. */
  private FunctionCall checkedChoice(FunctionCall call) {
    if (call.arguments().stream().noneMatch(this::mayBeContainer)) {
      return call;
    }
    DataType type = typeOf(call).orElse(PlainType.NOTHING);
    DataType plain = type.storage();
    if ((plain.isArray() || plain.isMap()) && call.name().equalsIgnoreCase("nullIf")) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function nullIf: %s cannot be NULL; write if(a = b, other, a) with another value"
              + " in place of NULL. With %s = 'former' the call is accepted, but gives default"
              + " values instead of NULL",
          type.text(),
          TypeKeys.COPPICE_FUNCTION_RULES);
    }
    DataType flagged = withNullableTuples(plain);
    return flagged.equals(plain)
        ? call
        : (FunctionCall) ExpressionCompiler.stored(ExpressionCompiler.stored(call, flagged), type);
  }

  private static DataType withNullableTuples(DataType type) {
    if (type instanceof DataType.ArrayType array) {
      return new DataType.ArrayType(withNullableTuples(array.element()));
    }
    if (type instanceof DataType.MapType map) {
      return new DataType.MapType(map.key(), withNullableTuples(map.value()));
    }
    return type.storage() instanceof DataType.TupleType tuple
        ? new DataType.NullableType(tuple)
        : type;
  }

  /** Whether a call sees the flags of a choice, which then needs no check. */
  private static boolean takesNull(FunctionCall call) {
    return flagsTuples(call)
        || (call.arguments().size() == 1
            && (call.name().equals("isNull") || call.name().equals("isNotNull")));
  }

  private static boolean flagsTuples(Expression expression) {
    return storedAs(expression).contains("Nullable(Tuple(");
  }

  /** The target of a storing cast; empty text for another expression. */
  private static String storedAs(Expression expression) {
    return expression instanceof FunctionCall cast
            && cast.name().equals(ExpressionCompiler.STORING_CAST)
            && cast.arguments().size() == 2
            && cast.arguments().get(1) instanceof Literal.StringLiteral type
        ? type.value()
        : "";
  }

  private static Expression operand(Expression call) {
    return ((FunctionCall) call).arguments().get(0);
  }

  /** The choice between a tuple and NULL inside its check; any other value stays. */
  public static Expression withoutNullCheck(Expression value) {
    return !storedAs(value).isEmpty()
            && flagsTuples(operand(value))
            && operand(operand(value)) instanceof FunctionCall choice
            && choosesNull(choice)
        ? choice
        : value;
  }

  /** Whether a call is what {@code toUnixTimestamp} has become, and fails beyond 32 bits. */
  public boolean checksSeconds(Expression part) {
    return part instanceof FunctionCall call
        && !call.arguments().isEmpty()
        && (call.name().equals("toUInt32")
            ? typeOf(operand(call)).filter(type -> type.bare().isDateTime64()).isPresent()
            : concernsTime(call) && storedAs(operand(call)).contains("DateTime"));
  }

  /** An expression without the checks that need {@code _CAST}, which ClickHouse 18.16 lacks. */
  public static Expression unchecked(Expression expression) {
    Expression plain = withoutNullCheck(expression);
    if (plain instanceof FunctionCall call && concernsTime(call) && !castsToTime(call)) {
      String type = storedAs(operand(call));
      if (type.contains("DateTime") && type.contains("'") == (call.arguments().size() > 1)) {
        plain = with(call, 0, operand(operand(call)));
      }
    }
    return ExpressionRewriter.withChildren(plain, CorrectedCalls::unchecked);
  }

  /** Spares plain arithmetic the cost of finding its types. */
  private boolean mayBeContainer(Expression expression) {
    if (expression instanceof Expression.Identifier name && columns.containsKey(name.name())) {
      return columns.get(name.name()).bare().isContainer();
    }
    if (expression instanceof FunctionCall call
        && (SCALING.contains(call.name())
            || call.name().equals("plus")
            || call.name().equals("minus"))) {
      return call.arguments().stream().anyMatch(this::mayBeContainer);
    }
    return !(expression instanceof Literal);
  }

  /** A condition with its corrected calls as some keys have them, for pruning in UTC. */
  public Expression asInKeys(Expression condition, List<Expression> keys) {
    Expression result = condition;
    for (Expression key : keys) {
      if (key instanceof FunctionCall call && SECONDS.contains(call.name())) {
        result = replaced(result, checkedSeconds(call), call);
      } else if (key instanceof FunctionCall cast
          && castsToTime(cast)
          && !withZone(cast).equals(cast)) {
        String zone = typeOf(operand(cast)).orElseThrow().bare().zone().orElseThrow();
        result =
            replaced(
                result,
                withZone(cast),
                zone.equals("UTC")
                    ? cast
                    : FunctionCall.of("toTimeZone", cast, new Literal.StringLiteral(zone)));
      }
      result = asInKeys(result, key.children());
    }
    return result;
  }

  private static Expression replaced(Expression in, Expression part, Expression by) {
    if (in.equals(part)) {
      return by;
    }
    return in.bare() instanceof FunctionCall call
        ? with(call, call.arguments().stream().map(one -> replaced(one, part, by)).toList())
        : in;
  }

  private static FunctionCall with(FunctionCall call, int index, Expression argument) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.set(index, argument);
    return with(call, arguments);
  }

  private static FunctionCall with(FunctionCall call, List<Expression> arguments) {
    return arguments.equals(call.arguments())
        ? call
        : new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }
}
