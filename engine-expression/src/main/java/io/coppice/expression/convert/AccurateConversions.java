package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Optional;

/**
 * Finds the numbers that a conversion would change, by the rules of {@code accurateCast}.
 * Stateless.
 */
public final class AccurateConversions {
  private AccurateConversions() {}

  /** Converts to a type that is no container, with NULL for those that it does not hold. */
  public static Values orNull(Values values, DataType source, DataType to, Call call) {
    DataType from = source.bare();
    DataType result = Types.nullable(to);
    if (from.isVariantOrDynamic() && !to.isVariantOrDynamic()) {
      return VariantValues.byType(
          values, DefaultValues.of(result), (type, some, rows) -> ofMember(some, type, to, call));
    }
    if (from.isStringOrFixedString() && to != PlainType.STRING && !to.isVariantOrDynamic()) {
      return Conversions.orNull((Values.Strings) values, from, to, call);
    }
    if (from.isIntegerOrBool() && to.isInteger()) {
      return integers(values, from, to);
    }
    Call typed =
        call.withArguments(List.of(new Argument(source.withoutLowCardinality(), Optional.empty())));
    Kernel plain = Casts.resolve(typed, result).kernel();
    boolean[] beyond = beyond(values, from, to);
    if (beyond == null) {
      return plain.run(new Values[] {values}, values.size());
    }
    Values kept = Choices.zerosUnderNull(values.withNulls(beyond));
    return plain.run(new Values[] {kept}, values.size()).withNulls(beyond);
  }

  /** As {@link #orNull}, with NULL also where the types cannot be converted. */
  public static Values ofMember(Values values, DataType member, DataType to, Call call) {
    try {
      return orNull(values, member, to, call);
    } catch (EngineException e) {
      if (Casts.isMismatch(e)
          || e.code() == ErrorCode.NOT_IMPLEMENTED
          || e.code() == ErrorCode.ILLEGAL_COLUMN) {
        return DefaultValues.of(Types.nullable(to));
      }
      throw e;
    }
  }

  /** Refuses a scalar that a type does not hold. */
  static void require(Values values, DataType from, DataType to, Call call) {
    boolean[] outside;
    if (from.isStringOrFixedString() && to.isInteger()) {
      outside = Conversions.orNull((Values.Strings) values, from, to, call).nulls();
    } else if (from.isIntegerOrBool() && to.isInteger()) {
      outside = allFit(values, from, to) ? null : integers(values, from, to).nulls();
    } else {
      outside = beyond(values, from, to);
    }
    for (int row = 0; outside != null && row < values.size(); row++) {
      if (outside[row] && !values.isNull(row)) {
        throw EngineException.of(
            from.isNumber() ? ErrorCode.CANNOT_CONVERT_TYPE : ErrorCode.CANNOT_PARSE_TEXT,
            "%s: a value of %s does not fit into %s; use a wider type, or accurateCastOrNull",
            call.name(),
            from.text(),
            to.text());
      }
    }
  }

  /** Whether some signed integers surely fit a signed type. */
  private static boolean allFit(Values values, DataType from, DataType to) {
    if (!from.isSignedInteger() || !to.isSignedInteger()) {
      return false;
    }
    if (WideIntegers.narrowest(values) instanceof Values.Longs numbers) {
      if (to.widthBytes() >= Long.BYTES) {
        return true;
      }
      Bounds bounds = numbers.buffer().bounds();
      return bounds.min() >= NumberLimits.min(to).longValue()
          && bounds.max() <= NumberLimits.max(to).longValue();
    }
    long[] words =
        to == PlainType.INT64 && values instanceof Values.Bigs bigs ? bigs.words() : null;
    long excess = 0;
    for (int i = 0; words != null && i < values.size(); i++) {
      excess |= words[2 * i + 1] ^ words[2 * i] >> 63;
    }
    return words != null && excess == 0;
  }

  /** The numbers that are NULL or that a type does not hold; null if it takes all. */
  private static boolean[] beyond(Values values, DataType from, DataType to) {
    boolean unsigned32 = to == PlainType.DATE || to.isDateTime() || to == PlainType.IPV4;
    if (!from.isNumber()
        || from.isDecimal()
        || (!unsigned32 && (!to.isNumber() || to == PlainType.BOOL))) {
      return null;
    }
    double[] numbers = NumberColumns.doubles(values, from).values();
    double min = unsigned32 ? 0 : to.isFloat() ? 0 : NumberLimits.min(to).doubleValue();
    double end =
        unsigned32
            ? 0x1p32
            : to.isFloat() ? 0 : NumberLimits.max(to).add(BigInteger.ONE).doubleValue();
    double factor = to.isDecimal() ? Math.pow(10, to.scale()) : 1;
    double[] floats =
        to.isFloat()
            ? ((Values.Doubles) NumberConversions.convert(values, from, to)).values()
            : null;
    boolean[] beyond = new boolean[values.size()];
    for (int i = 0; i < beyond.length; i++) {
      double x = numbers[i] * factor;
      boolean fits =
          floats != null
              ? !changed(values, from, i, x, floats[i])
              : x >= min && x < end && (!to.isInteger() || x == Math.rint(x));
      beyond[i] = values.isNull(i) || !fits;
    }
    return beyond;
  }

  /** Whether a float of the target type is not exactly the number that it was made of. */
  private static boolean changed(Values values, DataType from, int row, double given, double made) {
    if (made != given) {
      return !Double.isNaN(given);
    }
    // An integer of more than 53 bits may have been rounded on its way to a double.
    return !from.isFloat()
        && Math.abs(given) >= 0x1p53
        && !new BigDecimal(made).toBigInteger().equals(Types.bigAt(values, from, row));
  }

  /** Converts integers, with NULL for those outside the range. */
  @SuppressWarnings("ReferenceEquality")
  private static Values integers(Values values, DataType from, DataType to) {
    if (values instanceof Values.Longs numbers && !Types.big(to)) {
      long min = from == PlainType.UINT64 ? 0 : NumberLimits.min(to).longValue();
      long max = to == PlainType.UINT64 ? Long.MAX_VALUE : NumberLimits.max(to).longValue();
      boolean[] beyond = new boolean[values.size()];
      Values kept =
          Loops.rows(
              beyond.length,
              values.constant(),
              to,
              i -> {
                long x = numbers.get(i);
                beyond[i] = values.isNull(i) || (from != to && (x < min || x > max));
                return beyond[i] ? 0 : x;
              });
      return kept.withNulls(beyond);
    }
    BigInteger[] out = ValueSizes.bigs(values.size());
    boolean[] nulls = new boolean[out.length];
    for (int i = 0; i < out.length; i++) {
      out[i] = Types.bigAt(values, from, i);
      nulls[i] = values.isNull(i) || !NumberLimits.fits(out[i], to);
      out[i] = nulls[i] ? BigInteger.ZERO : out[i];
    }
    return NumberColumns.ofBigs(out, to, values.constant()).withNulls(nulls);
  }
}
