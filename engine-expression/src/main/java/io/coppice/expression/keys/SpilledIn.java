package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * {@code IN} or {@code NOT IN} a set that did not fit in memory. A semi-join takes the keys of both
 * sides from here: longs or strings that are equal exactly when a value equals a member. As a
 * kernel, which a lambda needs, it looks each value up on disk. Thread-safe.
 */
public final class SpilledIn implements Kernel {
  /** The members of a set, as values of the left side's type. */
  public interface Members {
    /** How many there are, duplicates perhaps included. */
    long maxCount();

    /** Lends their keys batch by batch. A key may come more than once. */
    void readKeys(Consumer<Values> to);

    /** Their keys in a hash table on disk, which the first call writes. */
    KeyLookup lookup();
  }

  private final DataType side;
  private final boolean in;
  private final boolean onlyPositive;
  private final Members members;

  /** An expression that fails is tried again on fewer rows, which must not read the set again. */
  private EngineException failure;

  /**
   * @param side the type of the left side, without Nullable
   * @param onlyPositive whether the left side's top bit means something else than the members'
   */
  public SpilledIn(DataType side, boolean in, boolean onlyPositive, Members members) {
    this.side = side;
    this.in = in;
    this.onlyPositive = onlyPositive;
    this.members = members;
  }

  @Override
  public Values run(Values[] arguments, int rows) {
    return lookup().kernel(side, in, onlyPositive).run(arguments, rows);
  }

  private synchronized KeyLookup lookup() {
    if (failure != null) {
      throw failure;
    }
    try {
      return members.lookup();
    } catch (EngineException e) {
      failure = e;
      throw e;
    }
  }

  public Members members() {
    return members;
  }

  /** Whether this is {@code NOT IN}. */
  public boolean isNegated() {
    return !in;
  }

  /** Whether the keys are longs; else they are strings. */
  public boolean hasLongKeys() {
    return hasLongKeys(side);
  }

  private static boolean hasLongKeys(DataType type) {
    Values sample = DefaultValues.of(type);
    return sample instanceof Values.Longs || sample instanceof Values.Doubles;
  }

  /** The rows of the left side that may be members. */
  public int[] candidates(Values left) {
    Values.Longs signed = onlyPositive ? (Values.Longs) left : null;
    int[] rows = Heap.ints(left.size());
    int count = 0;
    for (int row = 0; row < rows.length; row++) {
      if (!left.isNull(row) && (signed == null || signed.get(row) >= 0)) {
        rows[count++] = row;
      }
    }
    return count == rows.length ? rows : Arrays.copyOf(rows, count);
  }

  /** The keys of values of the left side, none of which is NULL. */
  public Values keys(Values left) {
    return keys(left, side);
  }

  /** The keys of values, none of which is NULL. */
  public static Values keys(Values values, DataType type) {
    if (values instanceof Values.Longs || values instanceof Values.Strings) {
      return values.withNulls(null);
    }
    if (values instanceof Values.Doubles doubles) {
      double[] numbers = doubles.values();
      long[] bits = Heap.longs(values.size());
      Arrays.setAll(bits, row -> Double.doubleToLongBits(numbers[row] + 0.0));
      return new Values.Longs(bits);
    }
    return keys(
        IntStream.range(0, values.size())
            .mapToObj(row -> KeyLookup.key(values, row, type))
            .toList(),
        type);
  }

  /** Keys as {@link KeyLookup#key} makes them, in one column. */
  public static Values keys(List<Object> boxed, DataType type) {
    if (hasLongKeys(type)) {
      return new Values.Longs(
          boxed.stream()
              .filter(Number.class::isInstance) // the NULL of a Variant equals nothing
              .mapToLong(
                  key -> key instanceof Double real ? Double.doubleToLongBits(real) : (Long) key)
              .toArray());
    }
    Values.StringsBuilder strings = new Values.StringsBuilder(boxed.size());
    ByteWriter scratch = new ByteWriter();
    for (Object key : boxed) {
      if (key instanceof ByteBuffer string) {
        strings.add(string.array(), 0, string.limit());
      } else {
        scratch.clear();
        KeyLookup.encode(key, scratch);
        strings.add(scratch.array(), 0, scratch.size());
      }
    }
    return strings.build(null);
  }
}
