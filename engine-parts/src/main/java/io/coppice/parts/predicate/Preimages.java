package io.coppice.parts.predicate;

import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.Choices;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.predicate.Predicate.Compare;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Solves a comparison of monotonic functions for their column, by bisection of the column's type:
 * {@code toDate(t) = '2024-05-01'} gives the first and the last second of that day. The column must
 * be an integer of up to 64 bits, a Date or a DateTime. Confined to one thread.
 */
final class Preimages {

  /** Enough for a few turns or overflows in 64 bits, each of which takes 128 steps. */
  private static final int MAX_STEPS = 500;

  private static final int SAMPLES = 64;

  private static final int MAX_RANGES = 4;

  /** A range of so few values is listed, which also serves hashes and bloom filters. */
  private static final int MAX_LISTED = 16;

  /** The order of a result that is NULL or NaN, or cannot be computed. */
  private static final int UNORDERED = 2;

  private final FilterCompiler compiler;
  private final Map<Compare, Optional<Predicate>> known = new HashMap<>();

  Preimages(FilterCompiler compiler) {
    this.compiler = compiler;
  }

  /** A condition on the column that every row fulfils that passes the comparison. */
  Optional<Predicate> of(Compare compare) {
    return !Threshold.FILTER_SEARCHES.isReachedBy(known.size()) || known.containsKey(compare)
        ? known.computeIfAbsent(compare, this::solve)
        : Optional.empty();
  }

  private Optional<Predicate> solve(Compare compare) {
    Optional<TypedExpression> subject = compiler.compile(compare.subject());
    FunctionChain chain = subject.flatMap(FunctionChain::of).orElse(null);
    if (chain == null || chain.steps().isEmpty() || !keepsNull(chain, compare)) {
      return Optional.empty();
    }
    DataType column = chain.column().type().bare();
    DataType result = subject.get().type().bare();
    List<TypedExpression> tests =
        Stream.of(Comparison.LESS, Comparison.EQUAL, Comparison.GREATER)
            .flatMap(
                one -> compiler.compile(one.call(compare.subject(), compare.constant())).stream())
            .toList();
    return (column.isNativeInteger() || column == PlainType.DATE || column.isDateTime())
            && (result.isNumber() || result.isDateOrInstant())
            && compiler.followsOrder(result, compare.constant())
            && tests.size() == 3
        ? new Bisection(chain, compare.comparison(), tests).run()
        : Optional.empty();
  }

  /** Whether a row fails the comparison if its column is NULL. */
  private boolean keepsNull(FunctionChain chain, Compare compare) {
    DataType type = chain.column().type();
    return !type.nullable()
        || (chain.steps().stream().allMatch(step -> step.type().nullable())
            && compiler.failsFor(
                compare.expression(),
                Identifier.of(chain.column().name()),
                FilterCompiler.cast(new Literal.NullLiteral(), type)));
  }

  /** One search. A position is a value of the column, shifted for UInt64 to a signed order. */
  private static final class Bisection {
    private final FunctionChain chain;
    private final Comparison comparison;
    private final List<TypedExpression> lessEqualGreater;
    private final DataType type;
    private final long flip;
    private final long min;
    private final long max;
    private final List<long[]> ranges = new ArrayList<>();
    private final Map<Long, TypedExpression.Batch> rows = new HashMap<>();
    private int steps;

    Bisection(FunctionChain chain, Comparison comparison, List<TypedExpression> lessEqualGreater) {
      this.chain = chain;
      this.comparison = comparison;
      this.lessEqualGreater = lessEqualGreater;
      this.type = chain.column().type().bare();
      this.flip = type == PlainType.UINT64 ? Long.MIN_VALUE : 0;
      int unused = Long.SIZE - 8 * type.widthBytes();
      this.min = type.isSignedInteger() ? Long.MIN_VALUE >> unused : flip;
      this.max = type.isSignedInteger() ? Long.MAX_VALUE >> unused : (-1L >>> unused) ^ flip;
    }

    Optional<Predicate> run() {
      search(min, max);
      if (ranges.size() > MAX_RANGES
          || ranges.stream().anyMatch(range -> range[0] == min && range[1] == max)) {
        return Optional.empty();
      }
      return Optional.of(
          ranges.isEmpty()
              ? Predicate.Constant.FALSE
              : Predicate.or(ranges.stream().map(range -> within(range[0], range[1])).toList()));
    }

    /** Divides a range until its pieces are monotonic. */
    private void search(long low, long high) {
      long middle = (low & high) + ((low ^ high) >> 1);
      if (++steps > MAX_STEPS || ranges.size() > MAX_RANGES) {
        keep(low, high);
      } else if (low == high || monotonic(low, high)) {
        searchMonotonic(low, high);
      } else if (low + 1 == high
          || monotonic(low, low + 1)
          || monotonic(middle, middle + 1)
          || monotonic(high - 1, high)) {
        search(low, middle);
        search(middle + 1, high);
      } else {
        keep(low, high); // smaller pieces are unlikely to be monotonic
      }
    }

    /** Computes samples of a range at once, and looks only between those whose orders differ. */
    private void searchMonotonic(long low, long high) {
      long stride = Long.divideUnsigned(high - low, SAMPLES) + 1;
      int count = (int) Long.divideUnsigned(high - low, stride) + 1;
      long[] samples =
          LongStream.concat(
                  LongStream.range(0, count).map(i -> low + i * stride), LongStream.of(high))
              .toArray();
      int[] orders = orders(samples);
      for (int i = 0; i < samples.length; i++) {
        boolean passes = orders[i] == UNORDERED || comparison.holds(orders[i]);
        long gap = i == 0 ? 0 : samples[i] - samples[i - 1];
        if (gap > 1 && orders[i] != orders[i - 1]) {
          searchMonotonic(samples[i - 1] + 1, samples[i] - 1);
        } else if (gap > 1 && passes) {
          keep(samples[i - 1] + 1, samples[i] - 1);
        }
        if (passes && (i == 0 || gap > 0)) {
          keep(samples[i], samples[i]);
        }
      }
    }

    private void keep(long low, long high) {
      if (!ranges.isEmpty() && ranges.get(ranges.size() - 1)[1] == low - 1) {
        ranges.get(ranges.size() - 1)[1] = high;
      } else {
        ranges.add(new long[] {low, high});
      }
    }

    private boolean monotonic(long low, long high) {
      return chain.increasing(at -> value(at, low), at -> value(at, high)).isPresent()
          && Arrays.stream(orders(low, high)).noneMatch(order -> order == UNORDERED);
    }

    /** For each position -1, 0 or 1 as the result is below, at or above the constant. */
    private int[] orders(long... positions) {
      long[] values = Arrays.stream(positions).map(position -> position ^ flip).toArray();
      TypedExpression.Batch batch =
          new TypedExpression.Batch(
              Map.of(chain.column().name(), new Values.Longs(values, false, null)), values.length);
      int[] orders = new int[values.length];
      Arrays.fill(orders, UNORDERED);
      for (int order = -1; order <= 1; order++) {
        TypedExpression test = lessEqualGreater.get(order + 1);
        boolean[] holds =
            FilterCompiler.attempt(
                    () -> Optional.of(Choices.truths(test.values(batch), values.length)))
                .orElseGet(() -> new boolean[values.length]);
        for (int i = 0; i < orders.length; i++) {
          orders[i] = holds[i] ? order : orders[i];
        }
      }
      return orders;
    }

    private Optional<Values> value(TypedExpression expression, long position) {
      TypedExpression.Batch row =
          rows.computeIfAbsent(
              position,
              any ->
                  new TypedExpression.Batch(
                      Map.of(chain.column().name(), Values.Longs.constant(position ^ flip)), 1));
      return FilterCompiler.attempt(
          () -> Optional.of(expression.values(row)).filter(value -> !value.isNull(0)));
    }

    private Predicate within(long low, long high) {
      Expression column = Identifier.of(chain.column().name());
      if (Long.compareUnsigned(high - low, MAX_LISTED) < 0) {
        return Predicate.In.of(
            column, LongStream.rangeClosed(low, high).mapToObj(this::constant).toList(), false);
      }
      List<Predicate> bounds = new ArrayList<>();
      if (low > min) {
        bounds.add(new Compare(column, Comparison.GREATER_OR_EQUAL, constant(low)));
      }
      if (high < max) {
        bounds.add(new Compare(column, Comparison.LESS_OR_EQUAL, constant(high)));
      }
      return Predicate.and(bounds);
    }

    private Expression constant(long position) {
      Expression number =
          new Literal.IntegerLiteral(
              BigInteger.valueOf(position).subtract(BigInteger.valueOf(flip)));
      return type.isInteger() ? number : FilterCompiler.cast(number, type);
    }
  }
}
