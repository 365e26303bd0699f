package io.coppice.parts.predicate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Finds the types and constants of the parts of a filter. It raises no error of the filter: of a
 * part that fails, nothing is known, and the scan reports the error if a row reaches it. Confined
 * to one thread.
 */
public final class FilterCompiler {
  private final ExpressionCompiler compiler;
  private final Map<Expression, Optional<TypedExpression>> compiled = new IdentityHashMap<>();

  public FilterCompiler(ExpressionCompiler compiler) {
    this.compiler = compiler;
  }

  /** The compiler that raises errors. */
  public ExpressionCompiler strict() {
    return compiler;
  }

  /** The result of a step of the analysis; empty if an expression fails in it. */
  public static <T> Optional<T> attempt(Supplier<Optional<T>> step) {
    try {
      return step.get();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  public Optional<TypedExpression> compile(Expression expression) {
    return compiled.computeIfAbsent(
        expression, any -> attempt(() -> Optional.of(compiler.compile(expression))));
  }

  /** The type without Nullable and LowCardinality. */
  public Optional<DataType> type(Expression expression) {
    return compile(expression).map(one -> one.type().bare());
  }

  public boolean isConstant(Expression expression) {
    return expression instanceof Literal
        || (!namesColumn(expression)
            && compile(expression).filter(one -> one.columns().isEmpty()).isPresent());
  }

  private static boolean namesColumn(Expression given) {
    Expression expression = given.bare();
    return expression instanceof Identifier
        || (expression instanceof FunctionCall call
            && call.arguments().stream().anyMatch(FilterCompiler::namesColumn));
  }

  /** Whether a constant holds. NULL does not. */
  public Optional<Boolean> truth(Expression constant) {
    return attempt(
        () ->
            Optional.of(compiler.compile(constant))
                .filter(one -> one.columns().isEmpty() && one.filterable())
                .map(one -> one.filter(oneRow()).get(0)));
  }

  /** Whether two constants are known to compare so. */
  public boolean holds(Expression left, Comparison comparison, Expression right) {
    if (left instanceof Literal.IntegerLiteral a && right instanceof Literal.IntegerLiteral b) {
      return comparison.holdsFor(a.value().compareTo(b.value()));
    }
    return truth(comparison.call(left, right)).orElse(false);
  }

  /** Whether a condition is known not to hold where its only variable part has a constant value. */
  public boolean failsFor(Expression condition, Expression part, Expression value) {
    return !mayCompareNames(condition, part)
        && !truth(replace(condition, part, value)).orElse(true);
  }

  /**
   * As {@link #replace}, with the value in the part's declared type. A function may give another
   * result for a value that is not Nullable. The part stays if no constant can stand for it.
   */
  public Expression substitute(Expression given, Expression part, Expression value) {
    return compile(part)
        .filter(any -> !mayCompareNames(given, part))
        .map(one -> replace(given, part, ExpressionCompiler.stored(value, one.declaredType())))
        .orElse(given);
  }

  /**
   * Whether an expression may compare a text with a constant enum. No constant can then stand for
   * the text: it would be ordered by its number, and a column is ordered by name.
   */
  boolean mayCompareNames(Expression expression, Expression text) {
    return type(text).filter(DataType::isStringOrFixedString).isPresent()
        && ExpressionRewriter.any(
            expression,
            one ->
                one instanceof FunctionCall
                    && !namesColumn(one)
                    && type(one).filter(DataType::isEnum).isPresent());
  }

  /** Whether an expression is a constant NULL. */
  public boolean isNull(Expression expression) {
    return expression instanceof Literal
        ? expression instanceof Literal.NullLiteral
        : isConstant(expression) && truth(FunctionCall.of("isNull", expression)).orElse(false);
  }

  /** The bytes of a constant String. */
  public Optional<byte[]> text(Expression expression) {
    return Optional.of(expression)
        .filter(this::isConstant)
        .flatMap(this::compile)
        .filter(one -> one.type().bare() == PlainType.STRING)
        .flatMap(TypedExpression::constantValue)
        .filter(value -> !value.isNull(0))
        .map(value -> ConstantExpressions.comparable(value, 0, PlainType.STRING))
        .map(literal -> ((Literal.StringLiteral) literal).bytes());
  }

  /**
   * A constant as a value of a type.
   *
   * @param value empty if the conversion is not exact, or another value may equal the constant too
   * @param never whether no value of the type equals the constant
   */
  public record Converted(Optional<Expression> value, boolean never) {}

  public Converted converted(Expression constant, DataType type) {
    if (constant instanceof Literal.IntegerLiteral number
        && type instanceof PlainType
        && isNumber(type)
        && type.isNativeInteger()) {
      boolean fits =
          type.isSignedInteger()
              ? number.value().bitLength() < Byte.SIZE * type.widthBytes()
              : number.value().signum() >= 0
                  && number.value().bitLength() <= Byte.SIZE * type.widthBytes();
      return new Converted(fits ? Optional.of(cast(constant, type)) : Optional.empty(), !fits);
    }
    DataType own = type(constant).orElse(type);
    if (mayEqualSeveral(constant, type)) {
      return new Converted(Optional.empty(), false);
    }
    Expression cast = cast(constant, type);
    Optional<Boolean> same = truth(Comparison.EQUAL.call(cast, constant));
    if (same.orElse(false)) {
      return new Converted(Optional.of(cast), false);
    }
    boolean numbers = isNumber(own) && isNumber(type) && !floatBesideDecimal(own, type);
    return new Converted(Optional.empty(), isNull(constant) || (same.isPresent() && numbers));
  }

  /** Whether different values of a type may equal one constant, apart from 0 and -0. */
  public boolean mayEqualSeveral(Expression constant, DataType type) {
    DataType own = type(constant).orElse(type);
    if (own.contains(DataType::isSemiStructured)
        || type.contains(DataType::isSemiStructured)
        || ignoresZeroBytes(own, type)) {
      return true;
    }
    if (type.contains(DataType::isDateOrDate32)
        && own.contains(one -> one.isDateTime() || one.isDateTime64())
        && !own.equals(type)) {
      // A day that a zone has skipped starts when the next day does.
      Expression dayBefore =
          FunctionCall.of("minus", cast(constant, type), Literal.IntegerLiteral.of(1));
      return type.isContainer() || holds(dayBefore, Comparison.EQUAL, constant);
    }
    if (!own.contains(DataType::isFloat)) {
      return false;
    }
    if (type.isContainer() || type.scale() == 0 && !type.isDecimal()) {
      return type.isContainer();
    }
    // Such values are compared as floats, which keep only so many digits apart.
    int digits = own == PlainType.FLOAT64 ? 15 : own == PlainType.FLOAT32 ? 6 : 2;
    Expression limit = new Literal.FloatLiteral(Math.pow(10, digits - type.scale()));
    return !holds(FunctionCall.of("abs", constant), Comparison.LESS, limit);
  }

  /** A FixedString equals all strings that differ in zero bytes at the end. */
  private static boolean ignoresZeroBytes(DataType constant, DataType type) {
    return constant.contains(DataType::isFixedString)
        && type.contains(PlainType.STRING::equals)
        && !constant.equals(type);
  }

  /**
   * Whether a comparison with a constant is known to follow the order of a type's values. Only then
   * do the ends of a range tell anything, and only then has a bound an opposite.
   */
  public boolean followsOrder(DataType given, Expression constant) {
    DataType type = given.bare();
    DataType own = type(constant).orElse(type);
    if (own.contains(DataType::isSemiStructured)) {
      return false;
    }
    if (comparesExactly(type, own)) {
      return true;
    }
    if (own.isNumber()) {
      return isStoredAsNumber(type);
    }
    if (own == PlainType.STRING) {
      // Beside any other text an enum is ordered by name, and an integer has no order.
      return converted(constant, type).value().isPresent();
    }
    return (type.isNumber() && isStoredAsNumber(own))
        || (type.isDateOrInstant() && own.isDateOrInstant());
  }

  /** As {@link #followsOrder(DataType, Expression)}, for the type of an expression. */
  public boolean followsOrder(Expression subject, Expression constant) {
    return type(subject).filter(type -> followsOrder(type, constant)).isPresent();
  }

  /**
   * Whether values keep their order and stay distinct beside every constant of a type. The elements
   * of containers need both, because later elements decide between equal ones.
   */
  private static boolean comparesExactly(DataType type, DataType constant) {
    if (type.equals(constant) || constant == PlainType.NOTHING) {
      return true;
    }
    if (type.isContainer()) {
      List<DataType> left = type.children();
      List<DataType> right = constant.children();
      return type.kind() == constant.kind()
          && left.size() == right.size()
          && IntStream.range(0, left.size())
              .allMatch(i -> comparesExactly(left.get(i).bare(), right.get(i).bare()));
    }
    if (type.isNumber()) {
      return constant.isIntegerOrBool() || (constant.isDecimal() && !type.isFloat());
    }
    if (constant.isNativeInteger()) {
      return type.isEnum() || type.isDateTime();
    }
    if (constant == PlainType.STRING) {
      return type.isDateOrInstant()
          || type.isTimeOrTime64()
          || type.isFixedString()
          || isAddress(type)
          || type == PlainType.UUID;
    }
    return (type.isDateOrDate32()
            ? constant.isDateOrDate32()
            : type.isDateOrInstant() && constant.isDateOrInstant())
        || (type.isTimeOrTime64() && constant.isTimeOrTime64())
        || (type.isFixedString() && constant.isFixedString())
        || (isAddress(type) && isAddress(constant));
  }

  private static boolean isAddress(DataType type) {
    return type == PlainType.IPV4 || type == PlainType.IPV6;
  }

  private static boolean isStoredAsNumber(DataType type) {
    return type.isNumber()
        || type.isEnum()
        || type.isDateOrInstant()
        || type.isTimeOrTime64()
        || type == PlainType.IPV4;
  }

  /** CAST may miss the decimal that equals a float: it cuts 19.99 to 19.98. */
  static boolean floatBesideDecimal(DataType constant, DataType type) {
    return constant.isFloat() && type.isDecimal();
  }

  static boolean isNumber(DataType type) {
    return type.isNumber() && type != PlainType.BOOL;
  }

  public static Set<String> names(Expression expression) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return names;
  }

  public static Expression cast(Expression value, DataType type) {
    return FunctionCall.of("CAST", value, new Literal.StringLiteral(type.text()));
  }

  /** An expression with a value in place of each occurrence of a part, outside of lambdas. */
  public static Expression replace(Expression given, Expression part, Expression value) {
    Expression expression = given.bare();
    boolean found =
        expression instanceof Identifier name && part instanceof Identifier wanted
            ? name.name().equals(wanted.name())
            : expression.equals(part.bare());
    if (found) {
      return value;
    }
    return expression instanceof FunctionCall call
        ? withArguments(call, call.arguments().stream().map(a -> replace(a, part, value)).toList())
        : expression;
  }

  public static FunctionCall withArguments(FunctionCall call, List<Expression> arguments) {
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }

  /** One row without columns, over which constants are computed. */
  public static VectorSchemaRoot oneRow() {
    return new VectorSchemaRoot(List.of(), List.of(), 1);
  }
}
