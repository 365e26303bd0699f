package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NULL_AS_DEFAULT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Kernel;
import io.coppice.parts.expression.Function.MonotonicityRule;
import io.coppice.parts.expression.Function.Resolved;
import java.math.BigInteger;
import java.util.Optional;

/** {@code + - * / intDiv modulo …}, bits, gcd, lcm, abs, sign, with ClickHouse's result types. */
final class ArithmeticFunctions {
  private ArithmeticFunctions() {}

  /** What a function does to two integers of 64 bits, to two floats, to two big ones. */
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

  static void register(Family family) {
    Family eager = family.with(EAGER);
    eager.add(
        "plus(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal) | (DateTime, INTERVAL 1 DAY)",
        "The operator `+`, for numbers, and for a date or time with an interval.",
        "plus(2, 3) => 5",
        of(Operation.PLUS),
        ZONE);
    eager.add(
        "minus(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal) | (DateTime, INTERVAL 1 DAY)",
        "The operator `-`, for numbers, dates, times and intervals.",
        "minus(2, 3) => -1",
        of(Operation.MINUS),
        ZONE);
    eager.add(
        "multiply(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal)",
        "The operator `*`.",
        "multiply(2, 3) => 6",
        of(Operation.MULTIPLY));
    eager.add(
        "divide(Int32, Int32) | (Float64, Float64) | (Decimal, Decimal)",
        "The operator `/`, which gives a Float64 for integers.",
        "divide(7, 2) => 3.5",
        of(Operation.DIVIDE));
    eager.add(
        "intDiv(Int64, small) | (UInt32, 10)",
        "The quotient, rounded towards zero.",
        "intDiv(7, 2) => 3",
        of(Operation.INT_DIV));
    eager.add(
        "intDivOrZero(Int64, small)",
        "As `intDiv`, but 0 where that fails.",
        "intDivOrZero(7, 0) => 0",
        of(Operation.INT_DIV_OR_ZERO));
    eager.add(
        "modulo(Int64, small) | (UInt32, 10)",
        "The operator `%`: the remainder, with the sign of the dividend.",
        "modulo(-7, 3) => -1",
        of(Operation.MODULO));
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
    eager.add("bitAnd(UInt32, UInt32)", "Bitwise AND.", "bitAnd(6, 3) => 2", of(Operation.BIT_AND));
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
        ArithmeticFunctions::negate);
    eager.add(
        "abs(Int32) | (Float64)", "The absolute value.", "abs(-3) => 3", ArithmeticFunctions::abs);
    eager.add(
        "sign(Int32) | (Float64)",
        "The sign, as -1, 0 or 1.",
        "sign(-3) => -1",
        ArithmeticFunctions::sign);
    eager.add(
        "least(Int32, Int32) | (Float64, Float64)",
        "The smallest of the arguments that are not NULL.",
        "least(3, NULL, 2) => 2",
        call -> extreme(call, true),
        HANDLES_NULLS);
    eager.add(
        "greatest(Int32, Int32) | (Float64, Float64)",
        "The largest of the arguments that are not NULL.",
        "greatest(3, NULL, 2) => 3",
        call -> extreme(call, false),
        HANDLES_NULLS);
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
    Families.count(call, 2, 2);
    DataType a = call.type(0);
    DataType b = call.type(1);
    boolean sum = operation == Operation.PLUS || operation == Operation.MINUS;
    if (sum && (a.isDateOrInstant() || b.isDateOrInstant() || a.isInterval())) {
      return TimeFunctions.sum(call, operation == Operation.MINUS);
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
      throw Families.illegalPair(call);
    }
    boolean floating = a.isFloat() || b.isFloat();
    boolean decimal = a.isDecimal() || b.isDecimal();
    if (decimal && operation.intDiv()) {
      DataType result = Types.integerOf(true, a.widthBytes());
      return DecimalArithmetic.whole(operation, a, b, result, call);
    }
    if (decimal
        && (operation == Operation.MODULO_OR_ZERO || operation == Operation.MODULO_LEGACY)) {
      throw Families.illegalPair(call);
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
      throw Families.illegalPair(call);
    }
    boolean wide = Types.big(a) || Types.big(b);
    if (floating && wide && sumLike(operation) && !decimal) {
      throw Families.illegalPair(call);
    }
    if (operation.shift() && Types.big(b)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED, "%s by %s is not supported by 26.7", call.name(), b.text());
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
    MonotonicityRule rule = rule(operation, a, b, result, call);
    if (Types.big(a) || Types.big(b) || Types.big(result)) {
      return new Resolved(result, bigKernel(operation, a, b, result), rule);
    }
    if (operation.intDiv() && (a.isFloat() || b.isFloat())) {
      return new Resolved(result, intDivOfFloats(operation, a, b, result), rule);
    }
    Kernel kernel =
        (args, rows) -> {
          Values.Longs left = (Values.Longs) args[0];
          Values.Longs right = (Values.Longs) args[1];
          int count = Families.rows(args, rows);
          long[] out =
              ConstantDivision.applies(operation, left, right, a, b)
                  ? ConstantDivision.of(
                      operation, left.values(), count, right.values()[0], Types.signed(a))
                  : PlainLoops.longs(operation, left, right, count);
          if (out == null) {
            out = new long[count];
            longs(operation, left, right, out, a, b);
          }
          Types.wrap(out, result);
          return new Values.Longs(out, Families.allConstant(args), null);
        };
    return new Resolved(result, kernel, rule);
  }

  private static void longs(
      Operation operation,
      Values.Longs left,
      Values.Longs right,
      long[] out,
      DataType a,
      DataType b) {
    long[] x = left.values();
    long[] y = right.values();
    int mx = left.mask();
    int my = right.mask();
    switch (operation) {
      case BIT_AND -> {
        for (int i = 0; i < out.length; i++) {
          out[i] = x[i & mx] & y[i & my];
        }
      }
      case BIT_OR -> {
        for (int i = 0; i < out.length; i++) {
          out[i] = x[i & mx] | y[i & my];
        }
      }
      case BIT_XOR -> {
        for (int i = 0; i < out.length; i++) {
          out[i] = x[i & mx] ^ y[i & my];
        }
      }
      case SHIFT_LEFT, SHIFT_RIGHT -> {
        // Of the wider type, of a sign if one has it; all bits of the first gone, nothing is left.
        boolean unsigned = !Types.signed(a) && !Types.signed(b);
        boolean leftward = operation == Operation.SHIFT_LEFT;
        int bits = a.widthBytes() * 8;
        int rest = 64 - 8 * Math.max(a.widthBytes(), b.widthBytes());
        for (int i = 0; i < out.length; i++) {
          long by = y[i & my];
          if (by < 0 && Types.signed(b)) {
            throw EngineException.of(
                ErrorCode.ARGUMENT_OUT_OF_BOUND, "shift by %d bits, expected 0 or more", by);
          }
          long value = x[i & mx];
          if (by < 0 || by >= bits) {
            out[i] = 0;
          } else if (leftward) {
            out[i] = value << by;
          } else {
            out[i] = unsigned ? value >>> by : value << rest >> rest >> by;
          }
        }
      }
      default -> {
        boolean ua = a == PlainType.UINT64;
        boolean ub = b == PlainType.UINT64;
        boolean signed = Types.signed(a) || Types.signed(b);
        if (operation.intDiv() && signed) {
          int sa = 64 - a.widthBytes() * 8;
          // A narrower divisor is widened first, so that its sign stays.
          int sb = b.widthBytes() < a.widthBytes() ? 0 : 64 - b.widthBytes() * 8;
          long least = Long.MIN_VALUE >> sa;
          for (int i = 0; i < out.length; i++) {
            out[i] = signedQuotient(operation, x[i & mx] << sa >> sa, y[i & my] << sb >> sb, least);
          }
          return;
        }
        int width = Math.max(4, Math.max(a.widthBytes(), b.widthBytes()));
        boolean asUnsigned =
            (a.widthBytes() == width && !Types.signed(a))
                || (b.widthBytes() == width && !Types.signed(b));
        if (operation.modulo() && asUnsigned) {
          // As C++ brings both to the unsigned type of the wider.
          long cut = width == 8 ? -1 : 0xffffffffL;
          for (int i = 0; i < out.length; i++) {
            long rest = quotient(operation, x[i & mx] & cut, y[i & my] & cut, true, true, false);
            // A rest taken for a signed number, as that of a signed dividend is, may be below zero.
            boolean below = Types.signed(a) && (width == 8 ? rest : (int) rest) < 0;
            out[i] = below && operation == Operation.POSITIVE_MODULO ? rest + y[i & my] : rest;
          }
          return;
        }
        for (int i = 0; i < out.length; i++) {
          long rest = quotient(operation, x[i & mx], y[i & my], ua, ub, signed);
          boolean below = operation == Operation.POSITIVE_MODULO && rest < 0 && !ua;
          out[i] = below ? rest + magnitude(y[i & my], b) : rest;
        }
      }
    }
  }

  /** Both taken for signed numbers of their own widths, as there. */
  private static long signedQuotient(Operation operation, long x, long y, long least) {
    boolean over = y == -1 && x == least;
    if (y != 0 && !over) {
      return x / y;
    }
    if (operation.zeroAllowed()) {
      return 0;
    }
    throw EngineException.of(
        ErrorCode.ILLEGAL_DIVISION,
        over ? "division of the minimum signed number by minus one" : "division by zero");
  }

  /** Division and its like. ClickHouse first brings both to one type, signed if either is. */
  private static long quotient(
      Operation operation, long x, long y, boolean ua, boolean ub, boolean signed) {
    if (operation == Operation.GCD || operation == Operation.LCM) {
      return gcd(operation, x, y, ua && !signed, ub && !signed);
    }
    if (y == 0) {
      if (operation.zeroAllowed()) {
        return 0;
      }
      throw EngineException.of(ErrorCode.ILLEGAL_DIVISION, "division by zero");
    }
    if (operation.intDiv()) {
      if (!signed) {
        return Long.divideUnsigned(x, y);
      }
      if (y == -1 && !ub && x == Long.MIN_VALUE && !ua) {
        if (operation.zeroAllowed()) {
          return 0;
        }
        throw EngineException.of(
            ErrorCode.ILLEGAL_DIVISION, "division of the minimum signed number by minus one");
      }
      // A UInt64 beyond Int64 is taken for its signed twin, as there.
      return x / y;
    }
    long rest;
    if (!signed) {
      rest = Long.remainderUnsigned(x, y);
    } else if (y == -1 && !ub) {
      rest = 0;
    } else if (ua || ub) {
      rest = mixedRemainder(x, y, ua, ub);
    } else {
      rest = x % y;
    }
    return rest;
  }

  /** What is added to a rest below zero. */
  private static long magnitude(long divisor, DataType type) {
    if (Types.signed(type) && divisor == Long.MIN_VALUE >> 64 - type.widthBytes() * 8) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_DIVISION, "positive modulo by the least number of %s", type.text());
    }
    return Math.abs(divisor);
  }

  private static long mixedRemainder(long x, long y, boolean ua, boolean ub) {
    BigInteger bx = ua ? Types.unsigned(x) : BigInteger.valueOf(x);
    BigInteger by = ub ? Types.unsigned(y) : BigInteger.valueOf(y);
    return bx.remainder(by).longValue();
  }

  private static long gcd(Operation operation, long x, long y, boolean ua, boolean ub) {
    if (x == 0 || y == 0) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_DIVISION, "greatest common divisor with zero, which is not defined");
    }
    if ((!ua && x == Long.MIN_VALUE) || (!ub && y == Long.MIN_VALUE)) {
      throw EngineException.of(
          ErrorCode.DECIMAL_OVERFLOW, "intermediate result overflow of gcd or lcm");
    }
    BigInteger bx = ua ? Types.unsigned(x) : BigInteger.valueOf(x);
    BigInteger by = ub ? Types.unsigned(y) : BigInteger.valueOf(y);
    BigInteger divisor = bx.gcd(by);
    return operation == Operation.GCD
        ? divisor.longValue()
        : bx.abs().divide(divisor).multiply(by.abs()).longValue();
  }

  private static Kernel bigKernel(Operation operation, DataType a, DataType b, DataType result) {
    DataType left = operand(operation, a, b);
    DataType right = operand(operation, b, a);
    return (args, rows) -> {
      int count = Families.rows(args, rows);
      BigInteger[] out = ValueSizes.bigs(count);
      for (int i = 0; i < count; i++) {
        BigInteger x = Types.wrap(Numbers.big(args[0], a, i), left);
        BigInteger y = Types.wrap(Numbers.big(args[1], b, i), right);
        out[i] = Types.wrap(big(operation, x, y, a), result);
      }
      return Numbers.ofBigs(out, result, Families.allConstant(args));
    };
  }

  /**
   * What an operand is taken for: as in C++, the rest is of two unsigned numbers if the wider is.
   */
  private static DataType operand(Operation operation, DataType type, DataType other) {
    boolean signed = Types.signed(type) || Types.signed(other);
    int width = Math.max(type.widthBytes(), other.widthBytes());
    if (operation.modulo()) {
      boolean unsigned =
          (type.widthBytes() == width && !Types.signed(type))
              || (other.widthBytes() == width && !Types.signed(other));
      return unsigned ? Types.integerOf(false, width) : Types.integerOf(true, width);
    }
    boolean divides =
        operation.intDiv() || operation == Operation.GCD || operation == Operation.LCM;
    return divides && signed ? Types.integerOf(true, width) : type;
  }

  private static BigInteger big(Operation operation, BigInteger x, BigInteger y, DataType a) {
    boolean divides =
        operation.intDiv()
            || operation.modulo()
            || operation == Operation.GCD
            || operation == Operation.LCM;
    if (divides && y.signum() == 0) {
      if (operation.zeroAllowed()) {
        return BigInteger.ZERO;
      }
      throw EngineException.of(ErrorCode.ILLEGAL_DIVISION, "division by zero");
    }
    return switch (operation) {
      case PLUS -> x.add(y);
      case MINUS -> x.subtract(y);
      case MULTIPLY -> x.multiply(y);
      case INT_DIV, INT_DIV_OR_ZERO -> x.divide(y);
      case MODULO, MODULO_OR_ZERO, MODULO_LEGACY -> x.remainder(y);
      case POSITIVE_MODULO -> x.mod(y.abs());
      case BIT_AND -> x.and(y);
      case BIT_OR -> x.or(y);
      case BIT_XOR -> x.xor(y);
      case SHIFT_LEFT, SHIFT_RIGHT -> shifted(operation, x, y, a);
      case GCD -> x.gcd(y);
      case LCM -> x.divide(x.gcd(y)).multiply(y);
      case DIVIDE -> throw new AssertionError("divide of integers is of floats");
    };
  }

  private static BigInteger shifted(
      Operation operation, BigInteger value, BigInteger by, DataType type) {
    if (by.signum() < 0) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "shift by %s bits, expected 0 or more", by);
    }
    if (by.bitLength() > 30 || by.intValue() >= type.widthBytes() * 8) {
      return BigInteger.ZERO;
    }
    return operation == Operation.SHIFT_LEFT
        ? value.shiftLeft(by.intValue())
        : value.shiftRight(by.intValue());
  }

  private static Resolved floats(
      Operation operation, DataType a, DataType b, DataType result, Call call) {
    Kernel kernel =
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Doubles left = Numbers.doubles(args[0], a);
          Values.Doubles right = Numbers.doubles(args[1], b);
          double[] out =
              operation.modulo()
                  ? remainders(operation, left, right, count, b)
                  : PlainLoops.doubles(operation, left, right, count);
          Numbers.round(out, result);
          return new Values.Doubles(out, Families.allConstant(args), null);
        };
    return new Resolved(result, kernel, inFloats(operation, a, b, call));
  }

  private static double[] remainders(
      Operation operation, Values.Doubles left, Values.Doubles right, int count, DataType b) {
    double[] out = new double[count];
    for (int i = 0; i < count; i++) {
      double y = right.values()[right.at(i)];
      out[i] = remainder(left.values()[left.at(i)], y);
      if (out[i] < 0 && operation == Operation.POSITIVE_MODULO) {
        out[i] += b.isIntegerOrBool() ? magnitude((long) y, b) : Math.abs(y);
      }
    }
    return out;
  }

  /** By way of the quotient, whose rounding shows in the rest. */
  private static double remainder(double x, double y) {
    double quotient = x / y;
    return x - (quotient < 0 ? Math.ceil(quotient) : Math.floor(quotient)) * y;
  }

  private static Kernel intDivOfFloats(
      Operation operation, DataType a, DataType b, DataType result) {
    return (args, rows) -> {
      int count = Families.rows(args, rows);
      Values.Doubles left = Numbers.doubles(args[0], a);
      Values.Doubles right = Numbers.doubles(args[1], b);
      long[] out = new long[count];
      double limit = Math.scalb(1.0, result.widthBytes() * 8 - (Types.signed(result) ? 1 : 0));
      for (int i = 0; i < count; i++) {
        double x = left.values()[left.at(i)];
        double y = right.values()[right.at(i)];
        double quotient = x / y;
        if (y == 0 || Double.isNaN(quotient) || Double.isInfinite(quotient)) {
          if (operation.zeroAllowed()) {
            out[i] = 0;
            continue;
          }
          throw EngineException.of(
              ErrorCode.ILLEGAL_DIVISION,
              "integer division by zero or of a value that is not a number");
        }
        if (Math.abs(quotient) >= limit) {
          throw EngineException.of(
              ErrorCode.ILLEGAL_DIVISION, "integer division gives too large a number");
        }
        out[i] = (long) quotient;
      }
      Types.wrap(out, result);
      return new Values.Longs(out, Families.allConstant(args), null);
    };
  }

  // Monotonicity

  private static MonotonicityRule rule(
      Operation operation, DataType a, DataType b, DataType result, Call call) {
    Optional<Values> left = call.arguments().get(0).constant();
    Optional<Values> right = call.arguments().get(1).constant();
    if (left.isPresent() == right.isPresent()) {
      return MonotonicityRule.NONE;
    }
    if (operation == Operation.INT_DIV && right.isPresent()) {
      int sign = Numbers.big(right.get(), b, 0).signum();
      // The dividend is taken as the signed type of its width, unless the divisor is wider.
      boolean unsignedTwin =
          !Types.signed(a) && Types.signed(b) && a.widthBytes() >= b.widthBytes();
      // A divisor beyond the signed type of the quotient is taken with another sign.
      boolean turns =
          !Types.signed(b)
              && Types.signed(a)
              && a.widthBytes() <= b.widthBytes()
              && Numbers.big(right.get(), b, 0).bitLength() == 8 * b.widthBytes();
      if (sign == 0 || unsignedTwin || turns) {
        return MonotonicityRule.NONE;
      }
      return (low, high) -> sign > 0 ? Monotonicity.INCREASING : Monotonicity.DECREASING;
    }
    if (operation == Operation.PLUS || operation == Operation.MINUS) {
      DataType variable = left.isPresent() ? b : a;
      boolean down = left.isPresent() && operation == Operation.MINUS;
      BigInteger fixed = Numbers.big(left.orElseGet(right::get), left.isPresent() ? a : b, 0);
      BigInteger other = operation == Operation.MINUS && right.isPresent() ? fixed.negate() : fixed;
      return (low, high) -> {
        BigInteger from = low.map(v -> Numbers.big(v, variable, 0)).orElse(Numbers.min(variable));
        BigInteger to = high.map(v -> Numbers.big(v, variable, 0)).orElse(Numbers.max(variable));
        boolean fits =
            Numbers.fits(down ? other.subtract(from) : other.add(from), result)
                && Numbers.fits(down ? other.subtract(to) : other.add(to), result);
        if (!fits) {
          return Monotonicity.NONE;
        }
        boolean always = low.isEmpty() && high.isEmpty();
        return new Monotonicity(true, !down, always);
      };
    }
    if (operation == Operation.MULTIPLY) {
      DataType variable = left.isPresent() ? b : a;
      BigInteger factor = Numbers.big(left.orElseGet(right::get), left.isPresent() ? a : b, 0);
      return (low, high) -> {
        BigInteger from = low.map(v -> Numbers.big(v, variable, 0)).orElse(Numbers.min(variable));
        BigInteger to = high.map(v -> Numbers.big(v, variable, 0)).orElse(Numbers.max(variable));
        boolean fits =
            Numbers.fits(factor.multiply(from), result)
                && Numbers.fits(factor.multiply(to), result);
        boolean always = low.isEmpty() && high.isEmpty();
        return fits ? new Monotonicity(true, factor.signum() >= 0, always) : Monotonicity.NONE;
      };
    }
    return MonotonicityRule.NONE;
  }

  /** In floats nothing wraps, and rounding keeps the order. A NaN stays one. */
  private static MonotonicityRule inFloats(Operation operation, DataType a, DataType b, Call call) {
    Optional<Values> left = call.arguments().get(0).constant();
    Optional<Values> right = call.arguments().get(1).constant();
    if (left.isPresent() == right.isPresent() || left.orElseGet(right::get).isNull(0)) {
      return MonotonicityRule.NONE;
    }
    double fixed =
        left.orElseGet(right::get) instanceof Values.Doubles doubles
            ? doubles.values()[0]
            : Numbers.decimal(left.orElseGet(right::get), left.isPresent() ? a : b, 0)
                .doubleValue();
    boolean up =
        switch (operation) {
          case PLUS -> true;
          case MINUS -> right.isPresent();
          default -> fixed > 0;
        };
    boolean known =
        operation == Operation.PLUS
            || operation == Operation.MINUS
            || fixed != 0
                && (operation == Operation.MULTIPLY
                    || operation == Operation.DIVIDE && right.isPresent());
    return known && Double.isFinite(fixed)
        ? (low, high) -> up ? Monotonicity.INCREASING : Monotonicity.DECREASING
        : MonotonicityRule.NONE;
  }

  // One argument

  private static Resolved negate(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    if (type.isInterval()) {
      return new Resolved(
          type,
          (args, rows) -> {
            long[] out = ((Values.Longs) args[0]).values().clone();
            for (int i = 0; i < out.length; i++) {
              out[i] = -out[i];
            }
            return new Values.Longs(out, args[0].constant(), null);
          });
    }
    if (!type.isNumber() || type == PlainType.BFLOAT16) {
      throw Families.illegal(call, 0);
    }
    if (type.isFloat()) {
      return new Resolved(
          type,
          (args, rows) -> {
            double[] out = ((Values.Doubles) args[0]).values().clone();
            for (int i = 0; i < out.length; i++) {
              out[i] = -out[i];
            }
            return new Values.Doubles(out, args[0].constant(), null);
          },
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
          BigInteger from = low.map(v -> Numbers.big(v, type, 0)).orElse(Numbers.min(type));
          BigInteger to = high.map(v -> Numbers.big(v, type, 0)).orElse(Numbers.max(type));
          return Numbers.fits(from.negate(), result) && Numbers.fits(to.negate(), result)
              ? new Monotonicity(true, false, low.isEmpty() && high.isEmpty())
              : Monotonicity.NONE;
        });
  }

  private static Resolved abs(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    if (!type.isNumber() || type == PlainType.BFLOAT16) {
      throw Families.illegal(call, 0);
    }
    if (type.isFloat()) {
      return new Resolved(
          type,
          (args, rows) -> {
            double[] out = ((Values.Doubles) args[0]).values().clone();
            for (int i = 0; i < out.length; i++) {
              out[i] = Math.abs(out[i]);
            }
            return new Values.Doubles(out, args[0].constant(), null);
          });
    }
    DataType result = type.isDecimal() ? type : Types.integerOf(false, type.widthBytes());
    boolean signed = Types.signed(type);
    Kernel kernel =
        bigOrLong(type, result, BigInteger::abs, value -> signed && value < 0 ? -value : value);
    MonotonicityRule rule =
        (low, high) -> {
          if (!signed) {
            return Monotonicity.INCREASING;
          }
          if (low.isPresent() && Numbers.big(low.get(), type, 0).signum() >= 0) {
            return Monotonicity.INCREASING_HERE;
          }
          return high.isPresent() && Numbers.big(high.get(), type, 0).signum() <= 0
              ? Monotonicity.DECREASING_HERE
              : Monotonicity.NONE;
        };
    return new Resolved(result, kernel, rule);
  }

  private static Resolved sign(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    if (!type.isNumber()) {
      throw Families.illegal(call, 0);
    }
    Kernel kernel =
        (args, rows) -> {
          int count = Families.rows(args, rows);
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            out[i] =
                args[0] instanceof Values.Doubles doubles
                    ? (long) Math.signum(doubles.values()[i])
                    : Numbers.big(args[0], type, i).signum();
          }
          return new Values.Longs(out, args[0].constant(), null);
        };
    return new Resolved(PlainType.INT8, kernel, MonotonicityRule.INCREASING);
  }

  private static Resolved bitNot(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    if (!type.isIntegerOrBool()) {
      throw Families.illegal(call, 0);
    }
    DataType result = Types.integerOf(Types.signed(type), type.widthBytes());
    return new Resolved(result, bigOrLong(type, result, BigInteger::not, value -> ~value));
  }

  private static Kernel bigOrLong(
      DataType type,
      DataType result,
      java.util.function.UnaryOperator<BigInteger> ofBig,
      java.util.function.LongUnaryOperator ofLong) {
    return (args, rows) -> {
      if (args[0] instanceof Values.Longs longs && !Types.big(result)) {
        long[] out = new long[longs.values().length];
        for (int i = 0; i < out.length; i++) {
          out[i] = ofLong.applyAsLong(longs.values()[i]);
        }
        Types.wrap(out, result);
        return new Values.Longs(out, args[0].constant(), null);
      }
      BigInteger[] out = ValueSizes.bigs(args[0].size());
      for (int i = 0; i < out.length; i++) {
        out[i] = Types.wrap(ofBig.apply(Numbers.big(args[0], type, i)), result);
      }
      return Numbers.ofBigs(out, result, args[0].constant());
    };
  }

  /** A time of day some seconds later or earlier. */
  private static Resolved secondsLater(boolean earlier) {
    return new Resolved(
        PlainType.TIME,
        (args, rows) -> {
          Values.Longs times = (Values.Longs) args[0];
          Values.Longs seconds = (Values.Longs) args[1];
          long[] out = new long[Families.rows(args, rows)];
          for (int i = 0; i < out.length; i++) {
            long by = seconds.values()[seconds.at(i)];
            out[i] = times.values()[times.at(i)] + (earlier ? -by : by);
          }
          Types.wrap(out, PlainType.TIME);
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  private static DataType extremeType(Call call, boolean least) {
    java.util.List<DataType> types =
        call.arguments().stream().map(Function.Argument::type).toList();
    if (types.size() == 2 && types.stream().allMatch(DataType::isIntegerOrBool)) {
      boolean mixed = Types.signed(types.get(0)) != Types.signed(types.get(1));
      DataType unsigned = Types.signed(types.get(0)) ? types.get(1) : types.get(0);
      boolean words = types.stream().allMatch(t -> t.widthBytes() == 8);
      if (mixed && words && unsigned == PlainType.UINT64) {
        return least ? PlainType.INT64 : PlainType.UINT64;
      }
    }
    if (types.size() == 2 && types.stream().allMatch(DataType::isNumber)) {
      DataType a = types.get(0);
      DataType b = types.get(1);
      if (DecimalArithmetic.oneIsInteger(a, b)) {
        return a.isDecimal() ? a : b;
      }
      if ((a.isFloat() && b.isIntegerOrBool() && b.widthBytes() >= 8)
          || (b.isFloat() && a.isIntegerOrBool() && a.widthBytes() >= 8)) {
        throw Families.illegalPair(call);
      }
    }
    boolean decimal = types.stream().anyMatch(DataType::isDecimal);
    if (decimal && types.stream().anyMatch(DataType::isFloat)) {
      return PlainType.FLOAT64;
    }
    DataType common = Types.common(types, call.name());
    return common == PlainType.BOOL ? PlainType.UINT8 : common;
  }

  /** least and greatest: of all arguments that are not NULL. */
  private static Resolved extreme(Call call, boolean least) {
    if (call.count() == 0) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "function %s needs arguments", call.name());
    }
    DataType result = extremeType(call, least);
    boolean two = call.count() == 2;
    boolean aligned = two && DecimalArithmetic.oneIsInteger(call.type(0), call.type(1));
    boolean words = two && call.type(0).isIntegerOrBool() && call.type(1).isIntegerOrBool();
    Kernel kernel =
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values best = null;
          for (int k = 0; k < args.length; k++) {
            Values next =
                aligned && call.type(k).isIntegerOrBool()
                    ? DecimalArithmetic.aligned(args[k], call.type(k), result, call)
                    : Conversions.convert(args[k], call.type(k), result, call, rows);
            if (best == null) {
              best = next;
              continue;
            }
            int[] rowsOf = new int[count];
            boolean[] second = new boolean[count];
            for (int i = 0; i < count; i++) {
              rowsOf[i] = i;
              boolean takeNext;
              if (best.isNull(i) || next.isNull(i)) {
                takeNext = best.isNull(i);
              } else {
                int order =
                    words
                        ? Types.bigAt(args[0], call.type(0), i)
                            .compareTo(Types.bigAt(args[1], call.type(1), i))
                        : Comparisons.compare(
                            best,
                            i,
                            next,
                            i,
                            result.withoutNullable(),
                            least || !result.isContainer() ? 1 : -1);
                takeNext = least ? order > 0 : order < 0;
              }
              second[i] = takeNext;
            }
            best = ConditionalFunctions.choose(second, next, best, count);
          }
          return Families.allConstant(args) ? best.asConstant() : best;
        };
    return new Resolved(result, kernel);
  }
}
