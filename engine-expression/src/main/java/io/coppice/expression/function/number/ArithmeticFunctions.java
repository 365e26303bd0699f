package io.coppice.expression.function.number;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NULL_AS_DEFAULT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_DIVISION;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_NUMBERS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_INTEGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.array.VectorFunctions;
import io.coppice.expression.function.time.TimeArithmetic;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Optional;
import java.util.function.DoubleBinaryOperator;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;

/** {@code + - * / intDiv modulo …}, bits, gcd, lcm, abs, sign, with ClickHouse's result types. */
public final class ArithmeticFunctions {
  private ArithmeticFunctions() {}

  /** An operation on two integers of 64 bits, two floats, or two wide integers. */
  enum Operation {
    PLUS,
    MINUS,
    MULTIPLY,
    DIVIDE,
    INT_DIV,
    INT_DIV_OR_ZERO,
    MODULO,
    MODULO_OR_ZERO,
    MODULO_LEGACY,
    POSITIVE_MODULO,
    BIT_AND,
    BIT_OR,
    BIT_XOR,
    SHIFT_LEFT,
    SHIFT_RIGHT,
    GCD,
    LCM;

    boolean bits() {
      return this == BIT_AND || this == BIT_OR || this == BIT_XOR;
    }

    boolean shift() {
      return this == SHIFT_LEFT || this == SHIFT_RIGHT;
    }

    boolean modulo() {
      return this == MODULO
          || this == MODULO_OR_ZERO
          || this == MODULO_LEGACY
          || this == POSITIVE_MODULO;
    }

    boolean intDiv() {
      return this == INT_DIV || this == INT_DIV_OR_ZERO;
    }

    boolean zeroAllowed() {
      return this == INT_DIV_OR_ZERO || this == MODULO_OR_ZERO;
    }
  }

  public static void register(Family family) {
    Family eager = family.with(EAGER);
    eager.add(
        "plus(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal) | (DateTime, INTERVAL 1 DAY)",
        "The operator `+`, for numbers, and for a date or time with an interval.",
        "plus(2, 3) => 5",
        of(Operation.PLUS),
        ZONE,
        SAFE_FOR_NUMBERS);
    eager.add(
        "minus(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal) | (DateTime, INTERVAL 1 DAY)",
        "The operator `-`, for numbers, dates, times and intervals.",
        "minus(2, 3) => -1",
        of(Operation.MINUS),
        ZONE,
        SAFE_FOR_NUMBERS);
    eager.add(
        "multiply(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal)",
        "The operator `*`.",
        "multiply(2, 3) => 6",
        of(Operation.MULTIPLY),
        SAFE_FOR_NUMBERS);
    eager.add(
        "divide(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal)",
        "The operator `/`, which gives a Float64 for integers.",
        "divide(7, 2) => 3.5",
        of(Operation.DIVIDE),
        SAFE_FOR_NUMBERS);
    eager.add(
        "intDiv(Int64, small) | (UInt32, 10)",
        "The quotient, rounded towards zero.",
        "intDiv(7, 2) => 3",
        of(Operation.INT_DIV),
        SAFE_DIVISION);
    eager.add(
        "intDivOrZero(Int64, small)",
        "As `intDiv`, but 0 where that fails.",
        "intDivOrZero(7, 0) => 0",
        of(Operation.INT_DIV_OR_ZERO));
    eager.add(
        "modulo(Int64, small) | (UInt32, 10)",
        "The operator `%`: the remainder, with the sign of the dividend.",
        "modulo(-7, 3) => -1",
        of(Operation.MODULO),
        SAFE_DIVISION);
    eager.add(
        "moduloOrZero(Int64, small)",
        "As `modulo`, but 0 for the divisor 0.",
        "moduloOrZero(7, 0) => 0",
        of(Operation.MODULO_OR_ZERO));
    eager.add(
        "moduloLegacy(Int64, small)",
        "The remainder in a type as wide as the divisor, as partition keys compute it.",
        "moduloLegacy(7, 3) => 1",
        of(Operation.MODULO_LEGACY),
        NULL_AS_DEFAULT);
    eager.add(
        "positiveModulo(Int64, small)",
        "The remainder that is not negative.",
        "positiveModulo(-7, 3) => 2",
        of(Operation.POSITIVE_MODULO));
    eager.add(
        "bitAnd(UInt32, UInt32)",
        "Bitwise AND.",
        "bitAnd(6, 3) => 2",
        of(Operation.BIT_AND),
        SAFE_ON_INTEGER);
    eager.add("bitOr(UInt32, UInt32)", "Bitwise OR.", "bitOr(6, 3) => 7", of(Operation.BIT_OR));
    eager.add("bitXor(UInt32, UInt32)", "Bitwise XOR.", "bitXor(6, 3) => 5", of(Operation.BIT_XOR));
    eager.add(
        "bitNot(UInt32)", "Inverts all bits.", "bitNot(1) => 254", ArithmeticFunctions::bitNot);
    eager.add(
        "bitShiftLeft(UInt32, small)",
        "Shifts the bits to the left.",
        "bitShiftLeft(3, 2) => 12",
        of(Operation.SHIFT_LEFT));
    eager.add(
        "bitShiftRight(UInt32, small)",
        "Shifts the bits to the right, keeping the sign.",
        "bitShiftRight(12, 2) => 3",
        of(Operation.SHIFT_RIGHT));
    eager.add(
        "gcd(UInt32, UInt32)",
        "The greatest common divisor.",
        "gcd(12, 18) => 6",
        of(Operation.GCD),
        NULL_AS_DEFAULT);
    eager.add(
        "lcm(UInt32, small)",
        "The least common multiple.",
        "lcm(4, 6) => 12",
        of(Operation.LCM),
        NULL_AS_DEFAULT);
    eager.add(
        "negate(Int32) | (Float64)",
        "The unary operator `-`.",
        "negate(3) => -3",
        ArithmeticFunctions::negate,
        SAFE_FOR_NUMBERS);
    eager.add(
        "abs(Int32) | (Float64)",
        "The absolute value.",
        "abs(-3) => 3",
        ArithmeticFunctions::abs,
        SAFE_FOR_NUMBERS);
    eager.add(
        "sign(Int32) | (Float64)",
        "The sign, as -1, 0 or 1.",
        "sign(-3) => -1",
        ArithmeticFunctions::sign);
    eager.add(
        "least(Int32, Int32) | (Float64, Float64)",
        "The smallest of the arguments that are not NULL.",
        "least(3, NULL, 2) => 2",
        call -> LeastGreatest.resolve(call, true),
        HANDLES_NULLS,
        SAFE_FOR_NUMBERS);
    eager.add(
        "greatest(Int32, Int32) | (Float64, Float64)",
        "The largest of the arguments that are not NULL.",
        "greatest(3, NULL, 2) => 3",
        call -> LeastGreatest.resolve(call, false),
        HANDLES_NULLS,
        SAFE_FOR_NUMBERS);
    family.add(
        "bitTest(UInt32, small)",
        "The bit at a position, counted from 0.",
        "bitTest(5, 2) => 1",
        Formulas.of(2, "toUInt8(bitAnd(bitShiftRight(a, b), 1))"));
  }

  private static Function of(Operation operation) {
    return call -> binary(call, operation);
  }

  // Two arguments

  private static Resolved binary(Call call, Operation operation) {
    call.requireCount(2, 2);
    DataType a = call.type(0);
    DataType b = call.type(1);
    if (a.isTuple() || b.isTuple() || a.isArray() || b.isArray()) {
      return VectorFunctions.operator(call);
    }
    boolean sum = operation == Operation.PLUS || operation == Operation.MINUS;
    if (sum && (a.isDateOrInstant() || b.isDateOrInstant() || a.isInterval())) {
      return TimeArithmetic.sum(call, operation == Operation.MINUS);
    }
    if (sum && a == PlainType.TIME && b.isIntegerOrBool() && !Types.big(b)) {
      return secondsLater(operation == Operation.MINUS);
    }
    if (operation.modulo() && b.isNumber() && (a == PlainType.DATE || a.isDateTime())) {
      a = a == PlainType.DATE ? PlainType.UINT16 : PlainType.UINT32;
      DataType result =
          b.isIntegerOrBool()
              ? Types.integerOf(Types.signed(b), b.widthBytes())
              : PlainType.FLOAT64;
      return integers(operation, a, b, result, call);
    }
    if (!a.isNumber() || !b.isNumber()) {
      throw call.illegalTypes();
    }
    boolean floating = a.isFloat() || b.isFloat();
    boolean decimal = a.isDecimal() || b.isDecimal();
    if (decimal && operation.intDiv()) {
      DataType result = Types.integerOf(true, a.widthBytes());
      return DecimalArithmetic.whole(operation, a, b, result, call);
    }
    if (decimal
        && (operation == Operation.MODULO_OR_ZERO || operation == Operation.MODULO_LEGACY)) {
      throw call.illegalTypes();
    }
    if (decimal && !floating) {
      return DecimalArithmetic.of(operation, a, b, call);
    }
    boolean exact =
        operation.bits()
            || operation.shift()
            || operation == Operation.GCD
            || operation == Operation.LCM;
    if (floating && exact) {
      throw call.illegalTypes();
    }
    boolean wide = Types.big(a) || Types.big(b);
    if (floating && wide && sumLike(operation) && !decimal) {
      throw call.illegalTypes();
    }
    if (operation.shift() && Types.big(b)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: the number of bits to shift by has type %s, which is not supported, as in"
              + " ClickHouse 26.7; convert it to an integer of at most 64 bits",
          call.name(),
          b.text());
    }
    DataType result = resultType(operation, a, b, floating);
    if (result.isFloat()) {
      return floats(operation, a, b, result, call);
    }
    return integers(operation, a, b, result, call);
  }

  private static boolean sumLike(Operation operation) {
    return operation == Operation.PLUS
        || operation == Operation.MINUS
        || operation == Operation.MULTIPLY;
  }

  private static DataType resultType(
      Operation operation, DataType a, DataType b, boolean floating) {
    int widthA = a.widthBytes();
    int widthB = b.widthBytes();
    boolean signed = Types.signed(a) || Types.signed(b);
    return switch (operation) {
      case PLUS, MULTIPLY, GCD, LCM ->
          floating
              ? floatResult(a, b)
              : Types.integerOf(signed, Types.nextWidth(Math.max(widthA, widthB)));
      case MINUS ->
          floating
              ? floatResult(a, b)
              : Types.integerOf(true, Types.nextWidth(Math.max(widthA, widthB)));
      case DIVIDE -> PlainType.FLOAT64;
      case INT_DIV, INT_DIV_OR_ZERO -> Types.integerOf(signed, widthA);
      case MODULO, MODULO_OR_ZERO ->
          floating
              ? PlainType.FLOAT64
              : Types.integerOf(
                  Types.signed(a), Types.signed(a) ? Types.nextWidth(widthB) : widthB);
      case MODULO_LEGACY -> floating ? PlainType.FLOAT64 : Types.integerOf(signed, widthB);
      case POSITIVE_MODULO -> floating ? PlainType.FLOAT64 : Types.integerOf(false, widthB);
      case BIT_AND, BIT_OR, BIT_XOR, SHIFT_LEFT, SHIFT_RIGHT ->
          Types.integerOf(signed, Math.max(widthA, widthB));
    };
  }

  private static DataType floatResult(DataType a, DataType b) {
    if (a.isDecimal() || b.isDecimal()) {
      return PlainType.FLOAT64;
    }
    return Types.floatOf(Types.nextWidth(Math.max(a.widthBytes(), b.widthBytes())));
  }

  private static Resolved integers(
      Operation operation, DataType a, DataType b, DataType result, Call call) {
    if (result.isFloat()) {
      return floats(operation, a, b, result, call);
    }
    Optional<Values> right = call.arguments().get(1).constant().filter(value -> !value.isNull(0));
    return new Resolved(
        result,
        IntegerArithmetic.of(operation, a, b, result, right),
        ArithmeticOrder.ofIntegers(operation, a, b, result, call));
  }

  private static Resolved floats(
      Operation operation, DataType a, DataType b, DataType result, Call call) {
    boolean whole = b.isIntegerOrBool();
    DoubleBinaryOperator operator =
        switch (operation) {
          case PLUS -> (x, y) -> x + y;
          case MINUS -> (x, y) -> x - y;
          case MULTIPLY -> (x, y) -> x * y;
          case MODULO, MODULO_OR_ZERO, MODULO_LEGACY -> ArithmeticFunctions::remainder;
          case POSITIVE_MODULO ->
              (x, y) -> {
                double rest = remainder(x, y);
                return rest < 0
                    ? rest
                        + (whole ? (double) IntegerArithmetic.magnitude((long) y, b) : Math.abs(y))
                    : rest;
              };
          default -> (x, y) -> x / y;
        };
    Kernel kernel =
        (args, rows) ->
            Loops.doubles(
                NumberColumns.floats(args[0], a),
                NumberColumns.floats(args[1], b),
                result,
                operator);
    return new Resolved(result, kernel, ArithmeticOrder.ofFloats(operation, a, b, call));
  }

  /** By way of the quotient, whose rounding shows in the rest. */
  private static double remainder(double x, double y) {
    return x - RoundingFunctions.truncated(x / y) * y;
  }

  // One argument

  private static Resolved negate(Call call) {
    call.requireCount(1, 1);
    if (call.type(0).isTuple()) {
      return VectorFunctions.negate(call);
    }
    DataType type = call.type(0);
    if (type.isInterval()) {
      return new Resolved(type, (args, rows) -> Loops.longs(args[0], type, x -> -x));
    }
    if (!type.isNumber() || type == PlainType.BFLOAT16) {
      throw call.illegalType(0);
    }
    if (type.isFloat()) {
      return new Resolved(
          type,
          (args, rows) -> Loops.doubles(args[0], type, x -> -x),
          (low, high) -> Monotonicity.DECREASING);
    }
    DataType result =
        type.isDecimal()
            ? type
            : Types.integerOf(
                true, Types.signed(type) ? type.widthBytes() : Types.nextWidth(type.widthBytes()));
    Kernel kernel = bigOrLong(type, result, BigInteger::negate, value -> -value);
    return new Resolved(
        result,
        kernel,
        (low, high) -> {
          BigInteger from =
              low.map(v -> NumberColumns.big(v, type, 0)).orElse(NumberLimits.min(type));
          BigInteger to =
              high.map(v -> NumberColumns.big(v, type, 0)).orElse(NumberLimits.max(type));
          return NumberLimits.fits(from.negate(), result) && NumberLimits.fits(to.negate(), result)
              ? new Monotonicity(true, false, low.isEmpty() && high.isEmpty())
              : Monotonicity.NONE;
        });
  }

  private static Resolved abs(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    if (!type.isNumber() || type == PlainType.BFLOAT16) {
      throw call.illegalType(0);
    }
    if (type.isFloat()) {
      return new Resolved(type, (args, rows) -> Loops.doubles(args[0], type, Math::abs));
    }
    DataType result = type.isDecimal() ? type : Types.integerOf(false, type.widthBytes());
    boolean signed = Types.signed(type);
    Kernel kernel = bigOrLong(type, result, BigInteger::abs, signed ? Bits::abs : value -> value);
    MonotonicityRule rule =
        (low, high) -> {
          if (!signed) {
            return Monotonicity.INCREASING;
          }
          if (low.isPresent() && NumberColumns.big(low.get(), type, 0).signum() >= 0) {
            return Monotonicity.INCREASING_HERE;
          }
          return high.isPresent() && NumberColumns.big(high.get(), type, 0).signum() <= 0
              ? Monotonicity.DECREASING_HERE
              : Monotonicity.NONE;
        };
    return new Resolved(result, kernel, rule);
  }

  private static Resolved sign(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    if (!type.isNumber()) {
      throw call.illegalType(0);
    }
    Kernel kernel =
        type.isFloat() || Types.big(type)
            ? (args, rows) ->
                Loops.ofDoubles(
                    NumberColumns.floats(args[0], type),
                    PlainType.INT8,
                    x -> Bits.lessFloat(0, x) - Bits.lessFloat(x, 0))
            : (args, rows) ->
                Loops.longs(
                    args[0],
                    PlainType.INT8,
                    type == PlainType.UINT64 ? Bits::nonZero : x -> x >> 63 | Bits.nonZero(x));
    return new Resolved(PlainType.INT8, kernel, MonotonicityRule.INCREASING);
  }

  private static Resolved bitNot(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    if (!type.isIntegerOrBool()) {
      throw call.illegalType(0);
    }
    DataType result = Types.integerOf(Types.signed(type), type.widthBytes());
    return new Resolved(result, bigOrLong(type, result, BigInteger::not, value -> ~value));
  }

  private static Kernel bigOrLong(
      DataType type, DataType result, UnaryOperator<BigInteger> ofBig, LongUnaryOperator ofLong) {
    return (args, rows) -> {
      if (args[0] instanceof Values.Longs && !Types.big(result)) {
        return Loops.longs(args[0], result, ofLong);
      }
      Values.Longs narrow = args[0] instanceof Values.Bigs bigs ? bigs.narrow() : null;
      if (narrow != null && narrow.buffer().bounds().min() > Long.MIN_VALUE) {
        return WideIntegers.wrapped(
            Values.Bigs.ofNarrow(() -> Loops.longs(narrow, PlainType.INT64, ofLong)), result);
      }
      BigInteger[] out = ValueSizes.bigs(args[0].size());
      for (int i = 0; i < out.length; i++) {
        out[i] = Types.wrap(ofBig.apply(NumberColumns.big(args[0], type, i)), result);
      }
      return NumberColumns.ofBigs(out, result, args[0].constant());
    };
  }

  /** A time of day some seconds later or earlier. */
  private static Resolved secondsLater(boolean earlier) {
    return new Resolved(
        PlainType.TIME,
        (args, rows) ->
            Loops.longs(
                args[0], args[1], PlainType.TIME, earlier ? (x, y) -> x - y : (x, y) -> x + y));
  }
}
