package io.coppice.query.plan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.expression.CommonType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.LeafTypes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The conditions of a join, as a hash join uses them.
 *
 * @param closest the inequality of ASOF
 * @param rest what is tested on each pair of rows with equal keys
 */
public record JoinCondition(
    List<Comparison> keys, Optional<Comparison> closest, Optional<Expression> rest) {
  /** Each comparison, and the one that holds when its sides change places. */
  private static final Map<String, String> MIRRORED =
      Map.of(
          "equals", "equals",
          "isNotDistinctFrom", "isNotDistinctFrom",
          "less", "greater",
          "greater", "less",
          "lessOrEquals", "greaterOrEquals",
          "greaterOrEquals", "lessOrEquals");

  /** An expression of the left side and one of the right side, converted to one type. */
  public record Comparison(String function, Expression left, Expression right) {
    private boolean isEquality() {
      return MIRRORED.get(function).equals(function);
    }

    /**
     * Whether it is {@code <=>} of tuples that can hold NULL. There NaN equals NaN, and zero bytes
     * count.
     */
    boolean comparesAsSorted(ExpressionCompiler compiler) {
      return function.equals("isNotDistinctFrom")
          && (holdsNulls(compiler.typeOf(left)) || holdsNulls(compiler.typeOf(right)));
    }

    private static boolean holdsNulls(DataType type) {
      return type.bare().isTuple()
          && type.bare().children().stream()
              .anyMatch(
                  one ->
                      one.withoutLowCardinality().nullable()
                          || one.isVariantOrDynamic()
                          || holdsNulls(one));
    }

    /** As a condition. */
    public Expression expression() {
      return FunctionCall.of(function, left, right);
    }
  }

  /**
   * Those of a join.
   *
   * @throws EngineException INVALID_JOIN_ON_EXPRESSION or NOT_IMPLEMENTED for those of a wrong ASOF
   */
  public static JoinCondition of(
      PlanNode.Join join, Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    Map<String, DataType> left = join.left().types();
    Map<String, DataType> all = new LinkedHashMap<>(left);
    all.putAll(join.right().types());
    boolean asof = join.strictness() == Join.Strictness.ASOF;
    List<Comparison> keys = new ArrayList<>();
    List<Comparison> closest = new ArrayList<>();
    List<Expression> rest = new ArrayList<>();
    ExpressionCompiler compiler = compilers.apply(all);
    for (Expression condition :
        join.conditions().stream().flatMap(one -> byElement(one, compiler)).toList()) {
      Optional<Comparison> sides = sides(condition, left, all);
      boolean equality = sides.filter(Comparison::isEquality).isPresent();
      if (equality && splitsNullableTuple(condition, compiler)) {
        rest.add(condition);
        continue;
      }
      if (equality
          && asof
          && hasFloats(condition, compiler)
          && condition.children().stream()
              .noneMatch(side -> compiler.typeOf(side).contains(DataType::isFloat))) {
        // ASOF tests no pair again, so its keys must be exact.
        sides =
            sides.map(
                one ->
                    new Comparison(
                        one.function(),
                        FloatKeys.withoutHiddenSignedZero(one.left()),
                        FloatKeys.withoutHiddenSignedZero(one.right())));
      } else if (equality && hasFloats(condition, compiler)) {
        FloatKeys floats = new FloatKeys(sides.get(), compiler);
        floats
            .key()
            .flatMap(one -> converted(one, compiler))
            .ifPresentOrElse(keys::add, () -> rest.add(condition));
        if (floats.rounds()) {
          rest.add(condition);
        }
        continue;
      }
      sides
          .filter(one -> equality || asof)
          .flatMap(one -> converted(one, compiler))
          .ifPresentOrElse(equality ? keys::add : closest::add, () -> rest.add(condition));
    }
    if (asof) {
      boolean ofLeft = left.keySet().containsAll(Needed.columns(rest, all));
      if (closest.size() != 1 || !ofLeft) {
        throw new EngineException(
            ErrorCode.INVALID_JOIN_ON_EXPRESSION,
            "ASOF JOIN: its sides must be compared by equalities and exactly one of <, <=, > and >=, as in ON a.id = b.id AND a.time >= b.time");
      }
      if (keys.isEmpty()) {
        throw new EngineException(
            ErrorCode.NOT_IMPLEMENTED,
            "ASOF JOIN without an equality is not supported; add an equality to ON");
      }
    }
    return new JoinCondition(
        keys.stream().flatMap(one -> withoutNullVariants(one, compiler)).toList(),
        closest.stream()
            .findFirst()
            .map(
                one ->
                    new Comparison(
                        one.function(),
                        ordered(one.left(), compiler),
                        ordered(one.right(), compiler))),
        new Guards(all).inTurn(rest));
  }

  /** Whether each condition of a join equates its two sides, even if it cannot be hashed. */
  public static boolean hasOnlyEqualities(PlanNode.Join join) {
    Map<String, DataType> left = join.left().types();
    Map<String, DataType> all = new LinkedHashMap<>(left);
    all.putAll(join.right().types());
    return join.conditions().stream()
        .allMatch(one -> sides(one, left, all).filter(Comparison::isEquality).isPresent());
  }

  /** A Variant or a Dynamic hashes NULL as a value. A second key keeps it from matching. */
  private static Stream<Comparison> withoutNullVariants(
      Comparison key, ExpressionCompiler compiler) {
    if (!key.function().equals("equals") || !compiler.typeOf(key.left()).isVariantOrDynamic()) {
      return Stream.of(key);
    }
    Expression zeroOrNull =
        FunctionCall.of(
            "nullIf", FunctionCall.of("isNull", key.left()), Literal.IntegerLiteral.of(1));
    return Stream.of(
        key, new Comparison("equals", zeroOrNull, FunctionCall.of("isNull", key.right())));
  }

  /** The equalities that {@link Guards} has kept from being keys, as keys. */
  public static List<Comparison> guardedKeys(
      PlanNode.Join join, Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    List<Expression> guarded =
        join.conditions().stream()
            .flatMap(one -> Guards.unwrapped(one).stream())
            .filter(Effects::isRepeatable)
            .toList();
    if (guarded.isEmpty()) {
      return List.of();
    }
    PlanNode.Join all = PlanNode.Join.inner(join.left(), join.right(), guarded);
    ExpressionCompiler compiler = compilers.apply(all.types());
    // Equal values of two variants would be different keys.
    return of(all, compilers).keys().stream()
        .filter(key -> SafeCalls.isStatic(compiler.typeOf(key.left())))
        .toList();
  }

  /** Whether a key would be made of the elements of a Nullable tuple, and so lose its NULL. */
  private static boolean splitsNullableTuple(Expression equality, ExpressionCompiler compiler) {
    List<DataType> types = equality.children().stream().map(compiler::typeOf).toList();
    return types.stream()
            .anyMatch(type -> type.contains(one -> one.nullable() && one.bare().isTuple()))
        && types.stream()
            .anyMatch(type -> type.contains(one -> one.isFloat() || one.isFixedString()));
  }

  private static boolean hasFloats(Expression comparison, ExpressionCompiler compiler) {
    return comparison.children().stream()
        .map(compiler::typeOf)
        .anyMatch(type -> type.contains(DataType::isFloat) || FloatKeys.hidesFloats(type));
  }

  /**
   * A side of the inequality of ASOF. A BFloat16 becomes a Float32, in which the join recognizes a
   * NaN. A tuple with NULL or NaN fails, because it compares with only some other tuples.
   */
  private static Expression ordered(Expression side, ExpressionCompiler compiler) {
    DataType type = compiler.typeOf(side).bare();
    if (type.isTuple() && type.contains(one -> one.nullable() || one.isFloat())) {
      Expression comparable =
          FunctionCall.of(
              "ifNull", FunctionCall.of("equals", side, side), FunctionCall.of("isNull", side));
      Expression check =
          FunctionCall.of(
              "throwIf",
              FunctionCall.of("not", comparable),
              new Literal.StringLiteral(
                  "ASOF JOIN cannot order a tuple with NULL or NaN; filter such rows out"));
      return element(FunctionCall.of("tuple", side, check), 1);
    }
    return type == PlainType.BFLOAT16 ? FunctionCall.of("toFloat32", side) : side;
  }

  /** An equality of tuples as those of their elements, so that NULL and NaN match nothing. */
  private static Stream<Expression> byElement(Expression condition, ExpressionCompiler compiler) {
    if (!(condition instanceof FunctionCall call
        && call.name().equals("equals")
        && call.arguments().size() == 2
        && compiler.typeOf(call.arguments().get(0)).bare() instanceof DataType.TupleType tuple
        && compiler.typeOf(call.arguments().get(1)).bare().isTuple()
        && (compiler.typeOf(call).nullable() || hasFloats(call, compiler)))) {
      return Stream.of(condition);
    }
    return IntStream.rangeClosed(1, tuple.elements().size())
        .mapToObj(Literal.IntegerLiteral::of)
        .map(
            place ->
                FunctionCall.of(
                    "equals",
                    FunctionCall.of("tupleElement", call.arguments().get(0), place),
                    FunctionCall.of("tupleElement", call.arguments().get(1), place)))
        .flatMap(one -> byElement(one, compiler));
  }

  private static Optional<Comparison> sides(
      Expression condition, Map<String, DataType> left, Map<String, DataType> all) {
    if (!(condition instanceof FunctionCall call
        && MIRRORED.containsKey(call.name())
        && call.arguments().size() == 2)) {
      return Optional.empty();
    }
    for (int at = 0; at < 2; at++) {
      Expression first = call.arguments().get(at);
      Expression second = call.arguments().get(1 - at);
      Set<String> ofFirst = Needed.columns(List.of(first), all);
      Set<String> ofSecond = Needed.columns(List.of(second), all);
      if (!ofFirst.isEmpty()
          && !ofSecond.isEmpty()
          && left.keySet().containsAll(ofFirst)
          && Collections.disjoint(left.keySet(), ofSecond)) {
        return Optional.of(
            new Comparison(at == 0 ? call.name() : MIRRORED.get(call.name()), first, second));
      }
    }
    return Optional.empty();
  }

  /** Empty if the sides have no common type. */
  private static Optional<Comparison> converted(Comparison sides, ExpressionCompiler compiler) {
    DataType left = compiler.typeOf(sides.left());
    DataType right = compiler.typeOf(sides.right());
    boolean exact = sides.comparesAsSorted(compiler);
    return CommonType.find(left.bare(), right.bare())
        .map(
            common ->
                new Comparison(
                    sides.function(),
                    cast(
                        cast(
                            exact ? sides.left() : unpadded(sides.left(), left, right),
                            left.nullable(),
                            left.bare(),
                            common.left()),
                        left.nullable(),
                        common.left(),
                        common.type()),
                    cast(
                        cast(
                            exact ? sides.right() : unpadded(sides.right(), right, left),
                            right.nullable(),
                            right.bare(),
                            common.right()),
                        right.nullable(),
                        common.right(),
                        common.type())));
  }

  /** A String equals a FixedString whatever zero bytes it ends with. */
  private static Expression unpadded(Expression side, DataType type, DataType other) {
    if (!type.nullable() && type.isTuple() && other.bare().isTuple()) {
      List<DataType> own = type.bare().children();
      List<DataType> others = other.bare().children();
      Expression[] elements = new Expression[own.size()];
      Arrays.setAll(elements, i -> unpadded(element(side, i + 1), own.get(i), others.get(i)));
      boolean unchanged =
          IntStream.range(0, elements.length)
              .allMatch(i -> elements[i].equals(element(side, i + 1)));
      return unchanged ? side : FunctionCall.of("tuple", elements);
    }
    return type.bare() == PlainType.STRING && other.bare().isFixedString()
        ? FunctionCall.of("trimRight", side, new Literal.StringLiteral("\0"))
        : side;
  }

  private static Expression element(Expression tuple, int place) {
    return FunctionCall.of("tupleElement", tuple, Literal.IntegerLiteral.of(place));
  }

  private static Expression cast(Expression value, boolean nullable, DataType from, DataType to) {
    DataType type = nullable ? nullable(to) : to;
    return from.equals(to)
        ? value
        : FunctionCall.of("CAST", value, new Literal.StringLiteral(type.text()));
  }

  /** The smallest type that holds the values of two others, if there is one. */
  public static Optional<DataType> common(
      DataType a, DataType b, Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    if (a.equals(b)) {
      return Optional.of(a);
    }
    if (LeafTypes.any(a, PlainType.BOOL::equals) != LeafTypes.any(b, PlainType.BOOL::equals)) {
      return common(asNumber(a), asNumber(b), compilers); // as Bool, 2 would equal true
    }
    try {
      return Optional.of(
              compilers
                  .apply(Map.of("c", PlainType.UINT8, "a", a, "b", b))
                  .typeOf(
                      FunctionCall.of(
                          "if", Identifier.of("c"), Identifier.of("a"), Identifier.of("b"))))
          // In a Variant, equal values of the two types would differ.
          .filter(common -> common.kind() != TypeKind.VARIANT);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  private static DataType asNumber(DataType type) {
    return LeafTypes.map(type, leaf -> leaf == PlainType.BOOL ? PlainType.UINT8 : leaf);
  }

  /** A type that holds NULL too, or the same type where there is none. */
  public static DataType nullable(DataType type) {
    if (type instanceof DataType.LowCardinalityType low) {
      return new DataType.LowCardinalityType(nullable(low.inner()));
    }
    return type.canBecomeNullable() ? new DataType.NullableType(type.bare()) : type;
  }
}
