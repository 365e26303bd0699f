package io.coppice.expression.function.logic;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NEVER_FAILS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_CHOICE;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.VariantTypes;
import java.util.ArrayList;
import java.util.List;

/** if, multiIf, and what is done about NULL. */
public final class ConditionalFunctions {
  private ConditionalFunctions() {}

  public static void register(Family family) {
    Family nulls = family.with(HANDLES_NULLS, EAGER);
    nulls.add(
        "if(condition, Int32, Int32) | (condition, String, String)",
        "The second argument if the condition is true, else the third.",
        "if(1 > 2, 'a', 'b') => 'b'",
        ConditionalFunctions::choice,
        DROPS_LOW_CARDINALITY,
        SAFE_CHOICE);
    nulls.add(
        "multiIf(condition, Int32, condition, Int32, 0) | (condition, 'a', condition, 'b', 'c')",
        "The value after the first true condition, else the last argument.",
        "multiIf(0, 'a', 1, 'b', 'c') => 'b'",
        ConditionalFunctions::choice,
        DROPS_LOW_CARDINALITY);
    nulls.add(
        "isNull(Nullable(Int32))",
        "The operator `IS NULL`.",
        "isNull(NULL) => 1",
        call -> isNull(call, true),
        DROPS_LOW_CARDINALITY,
        NEVER_FAILS);
    nulls.add(
        "isNotNull(Nullable(Int32))",
        "The operator `IS NOT NULL`.",
        "isNotNull(NULL) => 0",
        call -> isNull(call, false),
        DROPS_LOW_CARDINALITY,
        NEVER_FAILS);
    nulls.add(
        "isZeroOrNull(Nullable(Int32))",
        "Whether a number is 0 or NULL.",
        "isZeroOrNull(0) => 1",
        ConditionalFunctions::isZeroOrNull);
    nulls.add(
        "ifNull(Nullable(Int32), 0)",
        "The first argument, or the second in place of NULL.",
        "ifNull(NULL, 2) => 2",
        ConditionalFunctions::coalesce,
        SAFE_CHOICE);
    nulls.add(
        "coalesce(Nullable(Int32), Nullable(Int32), 0)",
        "The first argument that is not NULL.",
        "coalesce(NULL, 2, 3) => 2",
        ConditionalFunctions::coalesce);
    nulls.add(
        "nullIf(small, 3) | (word, word)",
        "NULL if the arguments are equal, else the first.",
        "nullIf(2, 2) => NULL",
        ConditionalFunctions::nullIf);
    nulls.add(
        "assumeNotNull(Nullable(Int32))",
        "The value without Nullable, with the type's default in place of NULL.",
        "assumeNotNull(toNullable(2)) => 2",
        ConditionalFunctions::assumeNotNull);
    family.add(
        "toNullable(Int32)",
        "The same value in a Nullable type.",
        "toTypeName(toNullable(2)) => 'Nullable(UInt8)'",
        ConditionalFunctions::toNullable,
        PASSES_NULLS,
        EAGER,
        NEVER_FAILS);
    family.add(
        "ifNotFinite(Float64, 0)",
        "The first argument, or the second in place of infinity and NaN.",
        "ifNotFinite(1 / 0, 2) => 2",
        Formulas.of(2, "if(isFinite(a), a, b)"),
        HANDLES_NULLS);
  }

  private static Resolved choice(Call call) {
    int count = call.count();
    if (count < 3 || count % 2 == 0) {
      call.requireCount(3, count % 2 == 0 ? count - 1 : count);
    }
    List<DataType> results = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      boolean condition = i % 2 == 0 && i < count - 1;
      if (!condition) {
        results.add(call.type(i));
      } else {
        DataType type = call.type(i).withoutNullable();
        boolean known =
            type == PlainType.NOTHING || type == PlainType.UINT8 || type == PlainType.BOOL;
        if (!known) {
          throw call.illegalType(i);
        }
      }
    }
    DataType result = VariantTypes.common(results, call);
    boolean strings =
        results.stream().map(DataType::withoutNullable).allMatch(DataType::isStringOrFixedString);
    Kernel kernel =
        (args, rows) -> {
          int n = Kernel.rows(args, rows);
          int branches = count / 2 + 1;
          List<boolean[]> flags = new ArrayList<>();
          for (int b = 0; b < branches - 1; b++) {
            flags.add(Choices.truths(args[2 * b], n));
          }
          Values[] columns = new Values[branches];
          for (int b = 0; b < branches; b++) {
            int at = b < branches - 1 ? 2 * b + 1 : count - 1;
            boolean bareNull =
                branches == 2 && args[at] instanceof Values.Nothings && result.nullable();
            // In if(), a FixedString beside a String keeps its zero bytes.
            boolean text = branches == 2 && strings && result.withoutNullable() == PlainType.STRING;
            columns[b] =
                bareNull || text
                    ? args[at]
                    : Conversions.convert(args[at], call.type(at), result, call, rows);
          }
          Values chosen = Choices.choose(flags, columns, result.withoutNullable(), n);
          return Kernel.allConstant(args) ? chosen.asConstant() : chosen;
        };
    return new Resolved(result, kernel);
  }

  private static Resolved isNull(Call call, boolean is) {
    call.requireCount(1, 1);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values values = VariantValues.withNullFlags(args[0], call.type(0));
          boolean[] nulls = values.nulls() == null ? new boolean[values.size()] : values.nulls();
          return NullFlags.column(is ? nulls : NullFlags.not(nulls), args[0].constant());
        });
  }

  private static Resolved isZeroOrNull(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0).withoutNullable();
    if (!type.isNumber() && type != PlainType.NOTHING) {
      throw call.illegalType(0);
    }
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values numbers =
              args[0] instanceof Values.Bigs ? NumberColumns.doubles(args[0], type) : args[0];
          return NullFlags.column(
              NullFlags.not(Choices.truths(numbers, numbers.size())), numbers.constant());
        });
  }

  private static Resolved coalesce(Call call) {
    int count = call.count();
    if (call.name().equals("ifNull")) {
      call.requireCount(2, 2);
    }
    // Nothing after an argument that is never NULL counts.
    int used = count;
    for (int i = 0; i < count; i++) {
      if (!call.type(i).nullable() && !call.type(i).isVariantOrDynamic()) {
        used = i + 1;
        break;
      }
    }
    List<DataType> types = new ArrayList<>();
    boolean sure = used > 0 && !call.type(used - 1).nullable();
    for (int i = 0; i < used; i++) {
      types.add(sure ? call.type(i).withoutNullable() : call.type(i));
    }
    if (types.isEmpty()) {
      return new Resolved(
          new NullableType(PlainType.NOTHING), (args, rows) -> Values.Nothings.of(1, true));
    }
    DataType result = VariantTypes.common(types, call);
    int branches = used;
    boolean keepsFirst =
        !result.isVariantOrDynamic()
            && call.type(0).withoutNullable().equals(result.withoutNullable());
    Kernel kernel =
        (args, rows) -> {
          if (keepsFirst
              && args[0].nulls() == null
              && !args[0].constant()
              && !(args[0] instanceof Values.Nothings)) {
            return args[0];
          }
          int n = Kernel.rows(args, rows);
          List<boolean[]> flags = new ArrayList<>();
          for (int b = 0; b < branches - 1; b++) {
            boolean[] nulls = NullFlags.of(VariantValues.withNullFlags(args[b], call.type(b)), n);
            flags.add(NullFlags.not(nulls == null ? new boolean[n] : nulls));
          }
          Values[] columns = new Values[branches];
          for (int b = 0; b < branches; b++) {
            boolean asIs =
                call.type(b).withoutNullable().isStringOrFixedString()
                    && args[b] instanceof Values.Strings;
            boolean text = result.withoutNullable() == PlainType.STRING;
            // FixedString keeps its zero bytes here.
            columns[b] =
                asIs && text
                    ? args[b]
                    : Conversions.convert(
                        args[b], call.type(b), Types.nullable(result), call, rows);
          }
          Values chosen = Choices.choose(flags, columns, result.withoutNullable(), n);
          if (!result.nullable() && chosen.nulls() != null) {
            chosen = chosen.withNulls(null);
          }
          return Kernel.allConstant(args) ? chosen.asConstant() : chosen;
        };
    return new Resolved(result, kernel);
  }

  private static Resolved nullIf(Call call) {
    call.requireCount(2, 2);
    DataType type = call.type(0);
    if (type.isVariantOrDynamic()) {
      throw call.illegalType(0);
    }
    DataType result = Types.nullable(type);
    Resolved equal = call.resolve("equals", call.arguments());
    return new Resolved(
        result,
        (args, rows) -> {
          int n = Kernel.rows(args, rows);
          Values equals = equal.kernel().run(args, rows);
          boolean[] nulls = NullFlags.either(Choices.truths(equals, n), NullFlags.of(args[0], n));
          Values full = Kernel.allConstant(args) ? args[0] : args[0].full(rows);
          return full.withNulls(nulls);
        });
  }

  private static Resolved assumeNotNull(Call call) {
    call.requireCount(1, 1);
    DataType result = call.type(0).withoutNullable();
    return new Resolved(
        result,
        (args, rows) -> {
          Values values = args[0];
          return values.nulls() == null ? values : DefaultValues.inPlaceOfNulls(values, result);
        },
        MonotonicityRule.NONE);
  }

  private static Resolved toNullable(Call call) {
    call.requireCount(1, 1);
    if (call.type(0).isVariantOrDynamic()) {
      throw call.illegalType(0);
    }
    return new Resolved(
        Types.nullable(call.type(0)), (args, rows) -> args[0], MonotonicityRule.INCREASING);
  }
}
