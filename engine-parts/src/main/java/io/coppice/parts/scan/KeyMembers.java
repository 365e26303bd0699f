package io.coppice.parts.scan;

import io.coppice.base.check.Threshold;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.skip.IndexAnswer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * The constants of an IN on a key of integers or strings, sorted, so that a range is answered by a
 * binary search. Immutable.
 */
final class KeyMembers {

  /** Each member as bytes whose order without sign is the key's. */
  private final byte[][] members;

  /** Null for strings. */
  private final PlainType integers;

  private KeyMembers(Stream<byte[]> members, PlainType integers) {
    this.members = members.sorted(Arrays::compareUnsigned).toArray(byte[][]::new);
    this.integers = integers;
  }

  /** The members, if they are literals of the key's own kind and the key has no NULL. */
  static Optional<KeyMembers> of(DataType key, List<Expression> elements) {
    DataType type = key.withoutLowCardinality();
    if (!Threshold.KEY_SORTED_MEMBERS.isReachedBy(elements.size())) {
      return Optional.empty();
    }
    if (type == PlainType.STRING
        && elements.stream().allMatch(Literal.StringLiteral.class::isInstance)) {
      return Optional.of(
          new KeyMembers(
              elements.stream().map(element -> ((Literal.StringLiteral) element).bytes()), null));
    }
    if (type instanceof PlainType plain
        && plain.isNativeInteger()
        && elements.stream().allMatch(Literal.IntegerLiteral.class::isInstance)) {
      int bits = 8 * plain.widthBytes();
      return Optional.of(
          new KeyMembers(
              elements.stream()
                  .map(element -> ((Literal.IntegerLiteral) element).value())
                  .filter(
                      value ->
                          plain.signed()
                              ? value.bitLength() < bits
                              : value.signum() >= 0 && value.bitLength() <= bits)
                  .map(value -> ordered(value.longValue(), plain)),
              plain));
    }
    return Optional.empty();
  }

  private static byte[] ordered(long value, PlainType type) {
    return ByteBuffer.allocate(8).putLong(type.signed() ? value ^ Long.MIN_VALUE : value).array();
  }

  private byte[] valueAt(FieldVector keys, int row) {
    if (integers == null) {
      return ((BaseVariableWidthVector) keys).get(row);
    }
    // By the bytes: a set index gives its integers in a vector of fixed-size binary values.
    ArrowBuf data = keys.getDataBuffer();
    int width = integers.widthBytes();
    long at = (long) row * width;
    long value =
        switch (width) {
          case 1 -> data.getByte(at);
          case 2 -> data.getShort(at);
          case 4 -> data.getInt(at);
          default -> data.getLong(at);
        };
    return ordered(integers.signed() ? value : value & (-1L >>> (64 - 8 * width)), integers);
  }

  /** Whether the keys of a box's column may be members, and whether they may be others. */
  IndexAnswer ask(FieldVector keys, KeyBox box, int column) {
    byte[] low = box.low[column] < 0 ? null : valueAt(keys, box.low[column]);
    byte[] high = box.high[column] < 0 ? null : valueAt(keys, box.high[column]);
    int first = low == null ? 0 : countBelow(low, !box.lowIncluded[column]);
    int end = high == null ? members.length : countBelow(high, box.highIncluded[column]);
    return new IndexAnswer(
        first < end,
        first >= end || !isOneValue(low, box.lowIncluded[column], high, box.highIncluded[column]));
  }

  private boolean isOneValue(byte[] low, boolean withLow, byte[] high, boolean withHigh) {
    if (low == null || high == null || integers == null) {
      return low != null && Arrays.equals(low, high);
    }
    return ByteBuffer.wrap(high).getLong() - ByteBuffer.wrap(low).getLong()
        == (withLow ? 0 : 1) + (withHigh ? 0 : 1);
  }

  private int countBelow(byte[] value, boolean orEqual) {
    int from = 0;
    int to = members.length;
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (Arrays.compareUnsigned(members[middle], value) < (orEqual ? 1 : 0)) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }
}
