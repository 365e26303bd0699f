package io.coppice.expression.function.number;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_NUMBERS;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.floating.Arcs;
import io.coppice.parts.floating.Circle;
import io.coppice.parts.floating.ErrorIntegral;
import io.coppice.parts.floating.Exponentials;
import io.coppice.parts.floating.Gamma;
import io.coppice.parts.floating.Logarithms;
import io.coppice.parts.floating.Powers;
import io.coppice.parts.floating.Roots;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleToLongFunction;
import java.util.function.DoubleUnaryOperator;

/**
 * Functions of floating point numbers, which all give Float64, to the last digit as 26.7 does;
 * {@link io.coppice.parts.floating} has those that Java rounds otherwise.
 */
public final class MathFunctions {

  private MathFunctions() {}

  public static void register(Family family) {
    Family eager = family.with(EAGER, SAFE_FOR_NUMBERS);
    eager.add("sqrt(fraction)", "The square root.", "sqrt(9) => 3", ofOne(Math::sqrt));
    eager.add("cbrt(Float64)", "The cube root.", "cbrt(8) => 2", ofOne(Roots::cbrt));
    eager.add("exp(fraction)", "A power of e.", "exp(0) => 1", ofOne(Exponentials::exp));
    eager.add("exp2(fraction)", "A power of 2.", "exp2(3) => 8", ofOne(Exponentials::exp2));
    eager.add("exp10(fraction)", "A power of 10.", "exp10(2) => 100", ofOne(Exponentials::exp10));
    eager.add("log(fraction)", "The natural logarithm.", "log(1) => 0", ofOne(Logarithms::ln));
    eager.add("log2(fraction)", "The binary logarithm.", "log2(8) => 3", ofOne(Logarithms::log2));
    eager.add(
        "log10(fraction)", "The decimal logarithm.", "log10(100) => 2", ofOne(Logarithms::log10));
    eager.add(
        "log1p(fraction)",
        "`log(1 + x)`, precise near 0.",
        "log1p(0) => 0",
        ofOne(Logarithms::log1p));
    eager.add("sin(Float64)", "The sine of radians.", "sin(pi() / 2) => 1", ofOne(Circle::sin));
    eager.add("cos(Float64)", "The cosine of radians.", "cos(0) => 1", ofOne(Circle::cos));
    eager.add("tan(Float64)", "The tangent of radians.", "tan(0) => 0", ofOne(Circle::tan));
    eager.add("asin(fraction)", "The inverse sine.", "asin(0) => 0", ofOne(Arcs::asin));
    eager.add("acos(fraction)", "The inverse cosine.", "acos(1) => 0", ofOne(Arcs::acos));
    eager.add("atan(Float64)", "The inverse tangent.", "atan(0) => 0", ofOne(Arcs::atan));
    eager.add("sinh(fraction)", "The hyperbolic sine.", "sinh(0) => 0", ofOne(Exponentials::sinh));
    eager.add(
        "cosh(fraction)", "The hyperbolic cosine.", "cosh(0) => 1", ofOne(Exponentials::cosh));
    eager.add(
        "tanh(Float64)",
        "The hyperbolic tangent.",
        "tanh(0) => 0",
        ofOne(x -> 2 / (1 + Exponentials.exp(-2 * x)) - 1));
    eager.add(
        "sigmoid(Float64)",
        "The logistic function.",
        "sigmoid(0) => 0.5",
        ofOne(x -> 1 / (1 + Exponentials.exp(-x))));
    eager.add(
        "asinh(Float64)",
        "The inverse hyperbolic sine.",
        "asinh(0) => 0",
        ofOne(Logarithms::asinh));
    eager.add(
        "acosh(small)",
        "The inverse hyperbolic cosine.",
        "acosh(1) => 0",
        ofOne(Logarithms::acosh));
    eager.add(
        "atanh(fraction)",
        "The inverse hyperbolic tangent.",
        "atanh(0) => 0",
        ofOne(Logarithms::atanh));
    eager.add("erf(fraction)", "The error function.", "erf(0) => 0", ofOne(ErrorIntegral::erf));
    eager.add(
        "erfc(fraction)",
        "`1 - erf(x)`, precise for a large x.",
        "erfc(0) => 1",
        ofOne(ErrorIntegral::erfc));
    eager.add("tgamma(fraction)", "The gamma function.", "tgamma(5) => 24", ofOne(Gamma::tgamma));
    eager.add(
        "lgamma(fraction)",
        "The logarithm of the gamma function's absolute value.",
        "lgamma(2) => 0",
        ofOne(Gamma::lgamma));
    eager.add(
        "min2(Float64, Float64)",
        "The smaller of two numbers, as a Float64.",
        "min2(1, 2) => 1",
        ofTwo((x, y) -> x < y ? x : y));
    eager.add(
        "max2(Float64, Float64)",
        "The larger of two numbers, as a Float64.",
        "max2(1, 2) => 2",
        ofTwo((x, y) -> x > y ? x : y));
    eager.add(
        "degrees(Float64)",
        "Radians as degrees.",
        "degrees(pi()) => 180",
        ofOne(value -> value * (180 / Math.PI)));
    eager.add(
        "radians(Float64)",
        "Degrees as radians.",
        "radians(180) => 3.141592653589793",
        ofOne(value -> value * (Math.PI / 180)));
    eager.add("pow(fraction, small)", "The base to a power.", "pow(2, 3) => 8", ofTwo(Powers::pow));
    eager.add(
        "atan2(Float64, Float64)",
        "The angle of the point at y and x, in radians.",
        "atan2(0, -1) => 3.141592653589793",
        ofTwo(Arcs::atan2));
    eager.add(
        "hypot(Float64, Float64)",
        "The length of the hypotenuse.",
        "hypot(3, 4) => 5",
        ofTwo(Roots::hypot));
    eager.add(
        "pi()", "The number π.", "pi() => 3.141592653589793", call -> constant(call, Math.PI));
    eager.add("e()", "Euler's number.", "e() => 2.718281828459045", call -> constant(call, Math.E));
    eager.add("isNaN(Float64)", "Whether it is NaN.", "isNaN(0 / 0) => 1", test(Bits::nan));
    eager.add(
        "isInfinite(Float64)",
        "Whether it is an infinity.",
        "isInfinite(1 / 0) => 1",
        test(x -> Double.isInfinite(x) ? 1 : 0));
    eager.add(
        "isFinite(Float64)",
        "Whether it is neither an infinity nor NaN.",
        "isFinite(1) => 1",
        test(x -> Double.isFinite(x) ? 1 : 0));
  }

  private static Function ofOne(DoubleUnaryOperator operator) {
    return call -> ofOne(call, operator);
  }

  private static Function ofTwo(DoubleBinaryOperator operator) {
    return call -> ofTwo(call, operator);
  }

  private static Function test(DoubleToLongFunction claim) {
    return call -> told(call, claim);
  }

  private static Resolved constant(Call call, double value) {
    call.requireCount(0, 0);
    return new Resolved(PlainType.FLOAT64, (args, rows) -> Values.Doubles.constant(value));
  }

  private static void number(Call call, int index) {
    if (!call.type(index).isNumber()) {
      throw call.illegalType(index);
    }
  }

  private static Resolved ofOne(Call call, DoubleUnaryOperator operator) {
    call.requireCount(1, 1);
    number(call, 0);
    DataType type = call.type(0);
    return new Resolved(
        PlainType.FLOAT64,
        (args, rows) ->
            Loops.doubles(NumberColumns.floats(args[0], type), PlainType.FLOAT64, operator));
  }

  private static Resolved ofTwo(Call call, DoubleBinaryOperator operator) {
    call.requireCount(2, 2);
    number(call, 0);
    number(call, 1);
    return new Resolved(
        PlainType.FLOAT64,
        (args, rows) ->
            Loops.doubles(
                NumberColumns.floats(args[0], call.type(0)),
                NumberColumns.floats(args[1], call.type(1)),
                PlainType.FLOAT64,
                operator));
  }

  private static Resolved told(Call call, DoubleToLongFunction claim) {
    call.requireCount(1, 1);
    number(call, 0);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) ->
            Loops.ofDoubles(NumberColumns.floats(args[0], call.type(0)), PlainType.BOOL, claim));
  }
}
