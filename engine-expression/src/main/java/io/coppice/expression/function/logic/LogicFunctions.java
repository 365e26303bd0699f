package io.coppice.expression.function.logic;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NEVER_FAILS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;

/** and, or, xor, not of three values: NULL stands for what is not known. */
public final class LogicFunctions {

  private LogicFunctions() {}

  public static void register(Family family) {
    Family eager = family.with(EAGER);
    eager.add(
        "and(condition, condition)",
        "Whether all arguments are true; false wins over NULL.",
        "and(0, NULL) => 0",
        call -> several(call, false),
        HANDLES_NULLS,
        DROPS_LOW_CARDINALITY,
        NEVER_FAILS);
    eager.add(
        "or(condition, condition)",
        "Whether any argument is true; true wins over NULL.",
        "or(1, NULL) => 1",
        call -> several(call, true),
        HANDLES_NULLS,
        DROPS_LOW_CARDINALITY,
        NEVER_FAILS);
    eager.add(
        "xor(condition, condition)",
        "Whether an odd number of the arguments is true.",
        "xor(1, 1) => 0",
        LogicFunctions::xor,
        PASSES_NULLS,
        DROPS_LOW_CARDINALITY,
        NEVER_FAILS);
    eager.add(
        "not(condition)",
        "Whether the argument is zero.",
        "not(0) => 1",
        LogicFunctions::not,
        NEVER_FAILS);
  }

  /**
   * @param decisive the value that decides however the others are
   */
  private static Resolved several(Call call, boolean decisive) {
    DataType type = resultType(call);
    Kernel kernel =
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          boolean[] truths = null;
          boolean[] decided = null;
          boolean[] nulls = null;
          for (Values arg : args) {
            boolean[] next = Choices.truths(arg, count);
            truths =
                truths == null || decisive
                    ? NullFlags.either(truths, next)
                    : NullFlags.both(truths, next);
            if (type.nullable()) {
              nulls = NullFlags.either(nulls, NullFlags.of(arg, count));
              decided = decisive ? truths : NullFlags.either(decided, falsehoods(arg, count));
            }
          }
          return values(
              truths, nulls == null ? null : NullFlags.without(nulls, decided), type, args);
        };
    return new Resolved(type, kernel);
  }

  /** The rows in which a number is 0, and not NULL. */
  public static boolean[] falsehoods(Values values, int rows) {
    return NullFlags.without(
        NullFlags.not(Choices.truths(values, rows)), NullFlags.of(values, rows));
  }

  private static Resolved xor(Call call) {
    DataType type = resultType(call);
    Kernel kernel =
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          boolean[] odd = new boolean[count];
          boolean[] nulls = null;
          for (Values arg : args) {
            boolean[] next = Choices.truths(arg, count);
            for (int i = 0; i < count; i++) {
              odd[i] ^= next[i];
            }
            nulls = type.nullable() ? NullFlags.either(nulls, NullFlags.of(arg, count)) : null;
          }
          return values(NullFlags.without(odd, nulls), nulls, type, args);
        };
    return new Resolved(type, kernel);
  }

  private static Resolved not(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    if ((!type.isIntegerOrBool() && !type.isFloat()) || Types.big(type)) {
      throw call.illegalType(0);
    }
    DataType result = type == PlainType.BOOL ? PlainType.BOOL : PlainType.UINT8;
    return new Resolved(
        result,
        (args, rows) -> NullFlags.column(falsehoods(args[0], args[0].size()), args[0].constant()));
  }

  private static DataType resultType(Call call) {
    if (call.count() < 2) {
      throw EngineException.of(
          ErrorCode.TOO_FEW_ARGUMENTS_FOR_FUNCTION,
          "function %s takes at least two arguments",
          call.name());
    }
    boolean nullable = false;
    boolean bool = false;
    boolean nothing = true;
    for (int i = 0; i < call.count(); i++) {
      DataType type = call.type(i);
      DataType inner = type.withoutNullable();
      nullable |= type.nullable();
      boolean known = inner != PlainType.NOTHING;
      nothing &= !known;
      bool |= inner == PlainType.BOOL;
      if (known && ((!inner.isIntegerOrBool() && !inner.isFloat()) || Types.big(inner))) {
        throw call.illegalType(i);
      }
    }
    DataType result = bool && !nothing ? PlainType.BOOL : PlainType.UINT8;
    if (nothing) {
      return new NullableType(PlainType.NOTHING);
    }
    return nullable ? new NullableType(result) : result;
  }

  private static Values values(boolean[] truths, boolean[] nulls, DataType type, Values[] args) {
    return Types.isNothing(type)
        ? Values.Nothings.of(truths.length, Kernel.allConstant(args))
        : NullFlags.column(truths, Kernel.allConstant(args)).withNulls(nulls);
  }
}
