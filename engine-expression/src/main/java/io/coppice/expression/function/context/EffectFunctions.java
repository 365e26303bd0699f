package io.coppice.expression.function.context;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NULL_AS_DEFAULT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIDE_EFFECT;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.time.Duration;

/** Functions that return 0 and are called for their effect. Stateless. */
public final class EffectFunctions {

  private static final long SLICE_NANOS = 50_000_000;

  private EffectFunctions() {}

  public static void register(Family family) {
    family.add(
        "ignore(Int32)",
        "Computes its arguments and gives 0.",
        "ignore(1, NULL) => 0",
        call -> new Resolved(PlainType.UINT8, (args, rows) -> zeros(rows)),
        HANDLES_NULLS,
        DROPS_LOW_CARDINALITY);
    family.add(
        "throwIf(0, const 'too large')",
        "Fails with an optional message if a number is not zero.",
        "throwIf(0) => 0",
        EffectFunctions::throwIf,
        NULL_AS_DEFAULT,
        SIDE_EFFECT);
    Family waiting = family.with(HANDLES_NULLS, SIDE_EFFECT);
    waiting.add(
        "sleep(const 0)",
        "Waits some seconds for each block, at most 3.",
        "sleep(0) => 0",
        EffectFunctions::sleep);
    waiting.add(
        "sleepEachRow(const 0)",
        "Waits some seconds for each row, at most 3 for a block.",
        "sleepEachRow(0) => 0",
        EffectFunctions::sleep);
  }

  private static Values zeros(int rows) {
    return NullFlags.column(new boolean[rows], false);
  }

  private static Resolved throwIf(Call call) {
    call.requireCount(1, 2);
    if (!call.type(0).isIntegerOrBool() && !call.type(0).isFloat()) {
      throw call.illegalType(0);
    }
    String message =
        call.count() == 2 ? call.constantText(1) : "Value passed to 'throwIf' function is non-zero";
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          double[] values = NumberColumns.doubles(args[0], call.type(0)).values();
          for (int i = 0; i < rows; i++) {
            if (values[args[0].at(i)] != 0) {
              throw new EngineException(ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO, message);
            }
          }
          return args[0].constant() ? Values.Longs.constant(0) : zeros(args[0].size());
        });
  }

  /** {@code sleep}, once a batch, and {@code sleepEachRow}. Cancelling ends both. */
  private static Resolved sleep(Call call) {
    call.requireCount(1, 1);
    if (!call.type(0).isNumber()
        || (call.type(0).isIntegerOrBool() && Types.signed(call.type(0)))) {
      throw call.illegalType(0);
    }
    Values argument =
        call.arguments()
            .get(0)
            .constant()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.ILLEGAL_COLUMN, "function %s takes a constant", call.name()));
    double each = NumberColumns.doubles(argument, call.type(0)).values()[0];
    if (!(each >= 0) || Double.isInfinite(each)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "function %s cannot sleep for %s seconds", call.name(), each);
    }
    boolean perRow = call.name().equals("sleepEachRow");
    long maxMicros =
        LimitKeys.FUNCTION_SLEEP_MAX_MICROSECONDS_PER_BLOCK.in(call.surroundings().settings());
    Cancellation statement = Cancellation.current();
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          double seconds = each * (perRow ? rows : Math.min(rows, 1));
          if (maxMicros > 0 && seconds > maxMicros / 1e6) {
            throw EngineException.of(
                ErrorCode.TOO_SLOW,
                "function %s: it would sleep %s seconds for one block, more than %s = %d; sleep for less time, or raise that setting",
                call.name(),
                seconds,
                LimitKeys.FUNCTION_SLEEP_MAX_MICROSECONDS_PER_BLOCK,
                maxMicros);
          }
          for (long left = (long) (seconds * 1e9); left > 0; left -= SLICE_NANOS) {
            statement.check();
            call.surroundings().time().pause(Duration.ofNanos(Math.min(left, SLICE_NANOS)));
          }
          return zeros(rows);
        });
  }
}
