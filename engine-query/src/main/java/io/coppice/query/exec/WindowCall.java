package io.coppice.query.exec;

import io.coppice.language.expression.Window;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import java.util.List;
import java.util.Optional;

/**
 * A window function as it is computed.
 *
 * @param aggregate present for {@link Kind#AGGREGATE}
 * @param arguments numbers of the input's columns
 */
public record WindowCall(
    Kind kind,
    Optional<AggregateFunctions.Resolved> aggregate,
    List<Integer> arguments,
    Frame frame,
    DataType type) {
  /** What is computed. Offsets and counts among the arguments are of type Int64. */
  public enum Kind {
    AGGREGATE,
    ROW_NUMBER,
    RANK,
    DENSE_RANK,
    PERCENT_RANK,
    CUME_DIST,
    /** Takes the number of buckets. */
    NTILE,
    /** Takes a value, an offset and perhaps a default. */
    LAG,
    /** Takes what LAG takes. */
    LEAD,
    /** Takes a value and its place in the frame, from 1. */
    NTH_VALUE
  }

  /**
   * The rows around the current one. An offset is negative before it and 0 at it.
   *
   * @param rows whether offsets count rows; otherwise they are distances of the sort key
   * @param start {@link #FIRST} for the start of the partition
   * @param end {@link #LAST} for the end of the partition
   * @param limits if present, it has the bounds of RANGE, and the offsets are only their signs
   */
  public record Frame(
      boolean rows, long start, long end, Window.Exclusion exclusion, Optional<Limits> limits) {
    public static final long FIRST = Long.MIN_VALUE;
    public static final long LAST = Long.MAX_VALUE;

    public Frame(boolean rows, long start, long end) {
      this(rows, start, end, Window.Exclusion.NO_OTHERS, Optional.empty());
    }
  }

  /**
   * The numbers of input columns of one type: the sort key, and the values that it has at the two
   * ends of each row's frame.
   */
  public record Limits(int key, int start, int end) {}
}
