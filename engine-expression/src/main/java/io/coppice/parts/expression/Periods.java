package io.coppice.parts.expression;

import java.util.function.LongUnaryOperator;

/**
 * The periods throughout which a calendar function has one value. The times of a batch usually lie
 * in few periods, so the function is computed once for each and looked up in a table.
 */
enum Periods {
  SECOND(1),
  MINUTE(60),
  HOUR(3600),
  DAY(86400);

  private final long seconds;

  Periods(long seconds) {
    this.seconds = seconds;
  }

  /** Replaces local seconds by a function of them. */
  void map(long[] locals, LongUnaryOperator function) {
    long least = Long.MAX_VALUE;
    long most = Long.MIN_VALUE;
    for (long local : locals) {
      least = Math.min(least, local);
      most = Math.max(most, local);
    }
    boolean ordinary = least <= most && least > -(1L << 40) && most < 1L << 40;
    long first = ordinary ? least - Math.floorMod(least, seconds) : 0;
    if (!ordinary || (most - first) / seconds >= locals.length) {
      for (int i = 0; i < locals.length; i++) {
        locals[i] = function.applyAsLong(locals[i]);
      }
      return;
    }
    long[] table = new long[(int) ((most - first) / seconds) + 1];
    for (int i = 0; i < table.length; i++) {
      table[i] = function.applyAsLong(first + i * seconds);
    }
    for (int i = 0; i < locals.length; i++) {
      locals[i] = table[(int) count(locals[i] - first)];
    }
  }

  /** The JIT turns a division by a constant into a multiplication. */
  private long count(long span) {
    return this == DAY
        ? span / 86400
        : this == HOUR ? span / 3600 : this == MINUTE ? span / 60 : span;
  }

  /** How far a time lies into its span of seconds. */
  static long into(long local, long span) {
    long rest = span == 3600 ? local % 3600 : span == 60 ? local % 60 : local % span;
    return rest + ((rest >> 63) & span);
  }
}
