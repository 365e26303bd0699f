package io.coppice.expression.function.cast;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.AccurateConversions;
import io.coppice.expression.convert.Casts;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;

/** Declares {@code accurateCast} and its variants, which change no number. Stateless. */
public final class AccurateCasts {
  private AccurateCasts() {}

  public static void register(Family family) {
    Family casts = family.with(HANDLES_NULLS, ZONE);
    casts.add(
        "accurateCast(Int32, const 'Int64')",
        "As `CAST`, but fails for a number that the type does not hold.",
        "accurateCast(2.0, 'UInt8') => 2",
        AccurateCasts::orError);
    family
        .with(PASSES_NULLS, ZONE)
        .add(
            "accurateCastOrNull(Int32, const 'Int16') | (Float64, const 'Int32') | (Dynamic, const 'Int64')",
            "As `accurateCast`, but gives NULL for what it cannot convert.",
            "accurateCastOrNull(300, 'UInt8') => NULL",
            AccurateCasts::orNull);
    casts.add(
        "accurateCastOrDefault(Int32, const 'Int16')",
        "As `accurateCast`, but gives an optional third argument, or the type's default, for NULL and what it cannot convert.",
        "accurateCastOrDefault(300, 'UInt8', 7) => 7",
        AccurateCasts::orDefault);
  }

  private static DataType target(Call call, int most) {
    call.requireCount(2, most);
    return Parser.type(call.constantText(1)).withoutLowCardinality();
  }

  /** The name of the call gives it the policy to refuse a number that would change. */
  private static Resolved orError(Call call) {
    DataType to = ConversionFunctions.keepingNull(call, target(call, 2));
    return new Resolved(to, Casts.resolve(call, to).kernel());
  }

  private static Resolved orNull(Call call) {
    DataType to = target(call, 2).withoutNullable();
    if (to.isContainer()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%s: the type %s cannot be Nullable, which this function needs to mark a failed"
              + " conversion; use accurateCast, which fails for a value that does not fit",
          call.name(),
          to.text());
    }
    DataType from = call.type(0);
    AccurateConversions.orNull(
        DefaultValues.empty(from), from, to, call); // refuses the types before any row is seen
    return new Resolved(
        Types.nullable(to), (args, rows) -> AccurateConversions.orNull(args[0], from, to, call));
  }

  private static Resolved orDefault(Call call) {
    DataType to = target(call, 3);
    if (call.count() == 3 && !call.type(2).equals(to)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: the default has type %s, expected %s",
          call.name(),
          call.type(2).text(),
          to.text());
    }
    Resolved orNull = orNull(call.withArguments(call.arguments().subList(0, 2)));
    return new Resolved(
        to,
        (args, rows) -> {
          Values found = VariantValues.withNullFlags(orNull.kernel().run(args, rows), to);
          int count = Kernel.rows(args, rows);
          boolean[] missing = NullFlags.of(found, count);
          Values chosen =
              missing == null
                  ? found
                  : Choices.choose(
                      missing,
                      args.length == 3 ? args[2] : DefaultValues.of(to),
                      found.withNulls(null),
                      count);
          return Kernel.allConstant(args) ? chosen.asConstant() : chosen;
        });
  }
}
