package io.coppice.expression.compile;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tells which expressions fail for no row, from the traits that their functions declare. Only those
 * may be computed for rows that they would not see as they are written. The error of any other
 * could also show a value that its author must not see. A function without such a trait can fail.
 *
 * <p>A wrong type or constant does not count, because it is refused whatever the rows are.
 * Immutable.
 */
public final class SafeCalls {
  private final Map<String, DataType> columns;
  private final boolean ignoresOverflow;

  public SafeCalls(Map<String, DataType> columns) {
    this(columns, false);
  }

  private SafeCalls(Map<String, DataType> columns, boolean ignoresOverflow) {
    this.columns = columns;
    this.ignoresOverflow = ignoresOverflow;
  }

  /** As this one, but a function of numbers is safe for decimals too, which can overflow. */
  public SafeCalls ignoringOverflow() {
    return new SafeCalls(columns, true);
  }

  public boolean cannotFail(Expression expression) {
    try {
      return isSafe(expression);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false; // without the types, nothing is known
    }
  }

  private boolean isSafe(Expression expression) {
    if (expression instanceof Expression.Parenthesized brackets) {
      return isSafe(brackets.inner());
    }
    if (expression instanceof Identifier) {
      return isStatic(typeOf(expression));
    }
    return isConstant(expression)
        || expression instanceof FunctionCall call
            && !call.arguments().isEmpty()
            && call.arguments().stream().allMatch(this::isSafe)
            && takesAllValues(call.name(), call.arguments());
  }

  private boolean takesAllValues(String function, List<Expression> arguments) {
    Predicate<Trait> has = trait -> Effects.has(function, trait);
    if (has.test(Trait.NEVER_FAILS)) {
      return true;
    }
    Expression first = arguments.get(0);
    List<Expression> rest = arguments.subList(1, arguments.size());
    // A division of decimals fails for 0 too.
    SafeCalls numbers =
        function.equals("divide") && !rest.stream().allMatch(SafeCalls::isConstant)
            ? new SafeCalls(columns)
            : this;
    if (has.test(Trait.SAFE_FOR_NUMBERS) && arguments.stream().allMatch(numbers::isNumber)
        || has.test(Trait.SAFE_FOR_STRINGS) && arguments.stream().allMatch(this::isString)
        || has.test(Trait.SAFE_CHOICE) && haveCommonType(rest.size() == 1 ? arguments : rest)
        || has.test(Trait.SAFE_COMPARISON) && rest.size() == 1 && compares(first, rest.get(0))) {
      return true;
    }
    if (!rest.stream().allMatch(SafeCalls::isConstant)) {
      return false;
    }
    return has.test(Trait.SAFE_ON_TEXT) && isString(first)
        || has.test(Trait.SAFE_ON_TIME) && typeOf(first).bare().isDateOrInstant()
        || has.test(Trait.SAFE_ON_INTEGER) && typeOf(first).bare().isIntegerOrBool()
        || has.test(Trait.SAFE_SEARCH) && rest.stream().allMatch(one -> finds(first, one))
        || rest.size() == 1
            && (has.test(Trait.TAKES_SET) && looksUp(first, rest.get(0))
                || has.test(Trait.SAFE_DIVISION) && divides(first, rest.get(0))
                || has.test(Trait.SAFE_CAST) && converts(function, typeOf(first), rest.get(0)));
  }

  private boolean isNumber(Expression value) {
    DataType type = typeOf(value).bare();
    return type.isIntegerOrBool() || type.isFloat() || ignoresOverflow && type.isDecimal();
  }

  private boolean isString(Expression value) {
    return typeOf(value).bare().isStringOrFixedString();
  }

  private boolean haveCommonType(List<Expression> values) {
    return values.stream().map(one -> typeOf(one).bare()).distinct().count() == 1
        || values.stream().allMatch(this::isNumber);
  }

  private boolean compares(Expression left, Expression right) {
    if (isConstant(left) || isConstant(right)) {
      return isConstant(left) ? finds(right, left) : finds(left, right);
    }
    List<Expression> both = List.of(left, right);
    return isStatic(typeOf(left))
        && (haveCommonType(both) || both.stream().allMatch(this::isString));
  }

  /**
   * Whether every value, or its elements, can be compared with a constant. A number may not fit the
   * scale of a decimal, and the strings of an array may have to be parsed.
   */
  private boolean finds(Expression value, Expression constant) {
    DataType own = typeOf(value).bare();
    if (!isStatic(own) || constant instanceof Literal) {
      return isStatic(own);
    }
    DataType other = typeOf(constant).bare();
    if (other.contains(DataType::isDecimal)) {
      return own.isDecimal() && other.isDecimal() && own.scale() >= other.scale();
    }
    return isStatic(other)
        && !((own.isArray() || own.isMap())
            && own.contains(DataType::isStringOrFixedString)
            && !other.contains(DataType::isStringOrFixedString));
  }

  /** A string is converted to the type of a set that a subquery gave, which may fail. */
  private boolean looksUp(Expression value, Expression set) {
    return ValueSet.of(set).stream()
        .flatMap(members -> members.types().stream())
        .allMatch(
            type ->
                type.bare() == PlainType.STRING
                    || isStatic(type) && !typeOf(value).contains(DataType::isStringOrFixedString));
  }

  /** A divisor of only one bits may become -1 in the type of the dividend. */
  private boolean divides(Expression dividend, Expression divisor) {
    return divisor instanceof Literal.IntegerLiteral number
        && number.value().signum() > 0
        && (number.value().bitLength() < Byte.SIZE
            || number.value().bitCount() < number.value().bitLength())
        && typeOf(dividend).bare().isIntegerOrBool();
  }

  private static boolean converts(String cast, DataType from, Expression target) {
    if (!(target instanceof Literal.StringLiteral name)) {
      return false;
    }
    DataType to = Parser.type(name.value());
    return (to.withoutLowCardinality().nullable() || !from.withoutLowCardinality().nullable())
        && (from.bare().equals(to.bare())
            || from.bare().isNativeInteger()
                && (to.bare().isNativeInteger()
                    || to.bare() == PlainType.INT128
                    || to.bare().isFloat())
            || from.bare() instanceof DataType.DecimalType narrow
                && to.bare() instanceof DataType.DecimalType wide
                && wide.scale() == narrow.scale()
                && to.bare().widthBytes() > from.bare().widthBytes()
            || from.bare().isDateOrInstant()
                && to.bare() == PlainType.DATE
                && !cast.equals(ExpressionCompiler.STORING_CAST));
  }

  private static boolean isConstant(Expression expression) {
    return !ExpressionRewriter.any(expression, Identifier.class::isInstance)
        && Effects.isRepeatable(expression);
  }

  /** Whether all values have one type. A function may refuse the type of any other. */
  public static boolean isStatic(DataType type) {
    return !type.hasDynamicStructure() && !type.contains(DataType::isVariantOrDynamic);
  }

  private DataType typeOf(Expression value) {
    if (value instanceof Identifier name && columns.containsKey(name.name())) {
      return columns.get(name.name());
    }
    // A set keeps what a compiler converts its members to, and this one lacks the statement's zone.
    return ExpressionRewriter.any(value, Expression.Subquery.class::isInstance)
        ? Parser.type("Dynamic")
        : ExpressionCompiler.of(columns).typeOf(value);
  }
}
