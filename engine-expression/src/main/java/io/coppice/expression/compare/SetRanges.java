package io.coppice.expression.compare;

import io.coppice.base.check.Threshold;
import io.coppice.expression.scalar.Types;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Covers the members of a large set with a few ranges, by which indexes can skip granules. Numbers
 * and times get up to {@value #MAX_RANGES} ranges, split at their widest gaps. Strings get one. The
 * cost is linear in the members. Stateless.
 */
public final class SetRanges {
  private static final int BUCKET_BITS = 12;
  private static final int MIN_GAP_BITS = 7;

  /** Both ends are included. */
  public record Range(Expression low, Expression high) {}

  private SetRanges() {}

  public static boolean supports(DataType type) {
    return (type.isIntegerOrBool() && !Types.big(type))
        || type == PlainType.DATE
        || type.isDateTime()
        || type == PlainType.STRING;
  }

  /** The ranges of values of a supported type, none of them NULL. */
  public static List<Range> of(List<Values> chunks, DataType type, long maxRanges) {
    if (chunks.isEmpty()) {
      return List.of();
    }
    return type == PlainType.STRING ? ofStrings(chunks) : ofNumbers(chunks, type, maxRanges);
  }

  /** The condition that a subject lies in one of the ranges. */
  public static Expression condition(Expression subject, List<Range> ranges) {
    return ranges.stream()
        .<Expression>map(
            range ->
                FunctionCall.of(
                    "and",
                    FunctionCall.of("greaterOrEquals", subject, range.low()),
                    FunctionCall.of("lessOrEquals", subject, range.high())))
        .reduce((a, b) -> FunctionCall.of("or", a, b))
        .orElse(Literal.IntegerLiteral.of(0));
  }

  private static List<Range> ofStrings(List<Values> chunks) {
    byte[] low = ((Values.Strings) chunks.get(0)).get(0);
    byte[] high = low;
    for (Values chunk : chunks) {
      Values.Strings strings = (Values.Strings) chunk;
      for (int row = 0; row < strings.size(); row++) {
        low = compare(strings, row, low) < 0 ? strings.get(row) : low;
        high = compare(strings, row, high) > 0 ? strings.get(row) : high;
      }
    }
    return List.of(
        new Range(
            new Literal.StringLiteral(ByteText.of(low)),
            new Literal.StringLiteral(ByteText.of(high))));
  }

  private static int compare(Values.Strings strings, int row, byte[] other) {
    return Arrays.compareUnsigned(
        strings.bytes, strings.from(row), strings.to(row), other, 0, other.length);
  }

  private static List<Range> ofNumbers(List<Values> chunks, DataType type, long maxRanges) {
    long flip = type == PlainType.UINT64 ? Long.MIN_VALUE : 0; // makes the order a signed one
    List<long[]> runs = buckets(chunks, flip);
    Comparator<Integer> byGap =
        (a, b) ->
            Long.compareUnsigned(
                runs.get(b)[0] - runs.get(b - 1)[1], runs.get(a)[0] - runs.get(a - 1)[1]);
    // Each range costs the indexes time, which a narrow gap does not win back.
    long leastGap = (runs.get(runs.size() - 1)[1] - runs.get(0)[0]) >>> MIN_GAP_BITS;
    List<Integer> ends =
        new ArrayList<>(
            IntStream.range(1, runs.size())
                .filter(
                    i -> Long.compareUnsigned(runs.get(i)[0] - runs.get(i - 1)[1], leastGap) > 0)
                .boxed()
                .sorted(byGap)
                .limit(Threshold.SET_RANGES.cap(Math.min(maxRanges, runs.size())) - 1)
                .sorted()
                .toList());
    ends.add(runs.size());
    List<Range> ranges = new ArrayList<>();
    int first = 0;
    for (int end : ends) {
      ranges.add(
          new Range(
              constant(runs.get(first)[0] ^ flip, type),
              constant(runs.get(end - 1)[1] ^ flip, type)));
      first = end;
    }
    return ranges;
  }

  /** The least and the greatest value of each run of equally wide buckets that have values. */
  private static List<long[]> buckets(List<Values> chunks, long flip) {
    long least = Long.MAX_VALUE;
    long greatest = Long.MIN_VALUE;
    for (Values chunk : chunks) {
      for (long value : ((Values.Longs) chunk).values()) {
        least = Math.min(least, value ^ flip);
        greatest = Math.max(greatest, value ^ flip);
      }
    }
    int shift = Math.max(0, Long.SIZE - BUCKET_BITS - Long.numberOfLeadingZeros(greatest - least));
    long[] lows = new long[1 << BUCKET_BITS];
    long[] highs = new long[1 << BUCKET_BITS];
    Arrays.fill(lows, Long.MAX_VALUE);
    Arrays.fill(highs, Long.MIN_VALUE);
    for (Values chunk : chunks) {
      for (long value : ((Values.Longs) chunk).values()) {
        int bucket = (int) (((value ^ flip) - least) >>> shift);
        lows[bucket] = Math.min(lows[bucket], value ^ flip);
        highs[bucket] = Math.max(highs[bucket], value ^ flip);
      }
    }
    List<long[]> runs = new ArrayList<>();
    for (int i = 0; i < lows.length; i++) {
      if (lows[i] > highs[i]) {
        continue;
      }
      if (i > 0 && lows[i - 1] <= highs[i - 1]) {
        runs.get(runs.size() - 1)[1] = highs[i];
      } else {
        runs.add(new long[] {lows[i], highs[i]});
      }
    }
    return runs;
  }

  private static Expression constant(long value, DataType type) {
    Literal number =
        type == PlainType.UINT64
            ? new Literal.IntegerLiteral(new BigInteger(Long.toUnsignedString(value)))
            : Literal.IntegerLiteral.of(value);
    return type.isIntegerOrBool()
        ? number
        : FunctionCall.of("CAST", number, new Literal.StringLiteral(type.text()));
  }
}
