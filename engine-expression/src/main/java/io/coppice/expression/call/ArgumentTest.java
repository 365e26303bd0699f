package io.coppice.expression.call;

import io.coppice.base.table.LongSet;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.regex.ByteMatcher;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.vector.BitmapTests;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberPicks;
import io.coppice.expression.vector.NumberTests;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Optional;

/**
 * A condition with one argument that is no constant, as a test that narrows a selection of rows by
 * that argument's values. Immutable; any thread may use it.
 */
public sealed interface ArgumentTest {
  /** Which argument is tested. */
  int argument();

  /** False if the test only rules rows out, and the function must decide on the others. */
  default boolean exact() {
    return true;
  }

  /** One test for this and another of the same column, if there is one. */
  default Optional<ArgumentTest> and(ArgumentTest other) {
    return Optional.empty();
  }

  /** Whether the argument's values are of the kind that it can test. */
  boolean takes(Values values);

  /**
   * Keeps the numbers of rows that pass, in their order, at the start of {@code rows}. A NULL is
   * tested by the value under it.
   *
   * @return how many pass
   */
  int select(Values values, int[] rows, int count);

  /** Integers between two, both included, or all others. */
  record Longs(int argument, long from, long to, boolean others) implements ArgumentTest {
    @Override
    public boolean takes(Values values) {
      return values instanceof Values.Longs;
    }

    @Override
    public int select(Values values, int[] rows, int count) {
      return NumberTests.between(((Values.Longs) values).buffer(), from, to, others, rows, count);
    }

    @Override
    public Optional<ArgumentTest> and(ArgumentTest other) {
      if (!(other instanceof Longs second) || to - from == -1 || second.to - second.from == -1) {
        return Optional.empty();
      }
      for (long order : new long[] {0, Long.MIN_VALUE}) { // with sign, then without
        long low = Math.max(first() ^ order, second.first() ^ order);
        long high = Math.min(last() ^ order, second.last() ^ order);
        if (low <= high) { // neither range wraps round in this order
          return Optional.of(new Longs(argument, low ^ order, high ^ order, false));
        }
      }
      return Optional.empty();
    }

    /** The numbers that pass are those from this one up to {@link #last}, wrapping round. */
    private long first() {
      return others ? to + 1 : from;
    }

    private long last() {
      return others ? from - 1 : to;
    }
  }

  /** Floats between two, both included, or all others: then NaN as well. */
  record Doubles(int argument, double from, double to, boolean others) implements ArgumentTest {
    @Override
    public Optional<ArgumentTest> and(ArgumentTest other) {
      return other instanceof Doubles second && !others && !second.others
          ? Optional.of(
              new Doubles(argument, Math.max(from, second.from), Math.min(to, second.to), false))
          : Optional.empty();
    }

    @Override
    public boolean takes(Values values) {
      return values instanceof Values.Doubles;
    }

    @Override
    public int select(Values values, int[] rows, int count) {
      return NumberTests.between(((Values.Doubles) values).buffer(), from, to, others, rows, count);
    }
  }

  /** Strings that a matcher of bytes takes, or all others. */
  record Strings(int argument, ByteMatcher matcher, boolean others, boolean exact)
      implements ArgumentTest {
    @Override
    public boolean takes(Values values) {
      return values instanceof Values.Strings && !values.constant();
    }

    @Override
    public int select(Values values, int[] rows, int count) {
      Values.Strings strings = (Values.Strings) values;
      return count == 0 ? 0 : matcher.select(strings.bytes, strings.offsets, rows, count, others);
    }
  }

  /** The members of a set of integers, or all others. */
  record Members(int argument, KeyLookup members, boolean others) implements ArgumentTest {
    private static final int BLOCK_ROWS = 512;

    @Override
    public boolean takes(Values values) {
      return values instanceof Values.Longs;
    }

    @Override
    public int select(Values values, int[] rows, int count) {
      NumberBuffer all = ((Values.Longs) values).buffer();
      LongSet.Bitmap bitmap = members.dense(count);
      int passed = bitmap == null ? -1 : BitmapTests.select(all, bitmap, others, rows, count);
      if (passed >= 0) {
        return passed;
      }
      NumberBuffer selected = count == all.size ? all : NumberPicks.of(all, rows, count);
      long[] block = new long[Math.min(count, BLOCK_ROWS)];
      int kept = 0;
      for (int first = 0; first < count; first += BLOCK_ROWS) {
        int size = Math.min(BLOCK_ROWS, count - first);
        selected.read(first, block, size);
        kept = keep(block, size, bitmap, rows, first, kept);
      }
      return kept;
    }

    private int keep(
        long[] block, int size, LongSet.Bitmap bitmap, int[] rows, int first, int keptBefore) {
      int flip = others ? 1 : 0;
      int kept = keptBefore;
      for (int i = 0; i < size; i++) {
        rows[kept] = rows[first + i];
        kept +=
            flip
                ^ (bitmap != null
                    ? (int) bitmap.bit(block[i])
                    : members.contains(block[i]) ? 1 : 0);
      }
      return kept;
    }
  }

  /** A comparison of integers of one type with a constant of it. */
  static ArgumentTest longs(int argument, Sign sign, long constant, DataType type) {
    long least = type == PlainType.UINT64 ? 0 : Long.MIN_VALUE;
    long most = type == PlainType.UINT64 ? -1 : Long.MAX_VALUE;
    return switch (sign) {
      case EQUALS -> new Longs(argument, constant, constant, false);
      case NOT_EQUALS -> new Longs(argument, constant, constant, true);
      case GREATER_OR_EQUALS -> new Longs(argument, constant, most, false);
      case LESS -> new Longs(argument, constant, most, true);
      case LESS_OR_EQUALS -> new Longs(argument, least, constant, false);
      case GREATER -> new Longs(argument, least, constant, true);
    };
  }

  /** A comparison of floats with a constant, which is not NaN. */
  static ArgumentTest doubles(int argument, Sign sign, double constant) {
    double least = Double.NEGATIVE_INFINITY;
    double most = Double.POSITIVE_INFINITY;
    return switch (sign) {
      case EQUALS -> new Doubles(argument, constant, constant, false);
      case NOT_EQUALS -> new Doubles(argument, constant, constant, true);
      case GREATER_OR_EQUALS -> new Doubles(argument, constant, most, false);
      case LESS_OR_EQUALS -> new Doubles(argument, least, constant, false);
      case LESS ->
          constant == least
              ? new Doubles(argument, 1, 0, false)
              : new Doubles(argument, least, Math.nextDown(constant), false);
      case GREATER ->
          constant == most
              ? new Doubles(argument, 1, 0, false)
              : new Doubles(argument, Math.nextUp(constant), most, false);
    };
  }
}
