package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;

/** Estimates of the heap that {@link Values} take. Stateless. */
public final class ValueSizes {
  /** A BigInteger of 256 bits with its array and its reference. */
  private static final int BIG_BYTES = 96;

  /** A small object, and the references to it in a growing list. */
  public static final int OBJECT_BYTES = 32;

  private ValueSizes() {}

  public static long of(Values values) {
    if (values instanceof Values.Strings strings) {
      return strings.bytes.length + 4L * strings.offsets.length;
    }
    if (values instanceof Values.Lists lists) {
      return 4L * lists.offsets.length + of(lists.elements);
    }
    if (values instanceof Values.Tuples tuples) {
      return tuples.elements.stream().mapToLong(ValueSizes::of).sum();
    }
    return (long) values.size() * (values instanceof Values.Bigs ? BIG_BYTES : Long.BYTES);
  }

  /**
   * The bytes that a function is expected to allocate: a value a row, and as much as its largest
   * array.
   */
  public static long ofResult(DataType type, Values[] arguments, int rows) {
    long largest = 0;
    for (Values argument : arguments) {
      largest = argument instanceof Values.Lists ? Math.max(largest, of(argument)) : largest;
    }
    return largest + ofRows(type, rows);
  }

  /**
   * A number of elements of all arrays of a batch.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED when no batch can hold so many
   */
  public static int elementCount(long total) {
    if (total > Integer.MAX_VALUE - 16) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "the arrays of one batch have more than 2^31 elements; lower max_block_size");
    }
    return (int) total;
  }

  /** The size of the rows [from, to) in an Arrow vector that is like an empty one. */
  static long ofVector(FieldVector like, Values given, int from, int to) {
    int rows = to - from;
    if (rows == 0 || like instanceof BaseFixedWidthVector || like instanceof NullVector) {
      return like.getBufferSizeFor(rows);
    }
    Values values = given.full(to);
    long bytes = (rows + 7L) / 8;
    if (values instanceof Values.Tuples tuples) {
      for (int i = 0; i < tuples.elements.size(); i++) {
        bytes += ofVector(like.getChildrenFromFields().get(i), tuples.elements.get(i), from, to);
      }
      return bytes;
    }
    bytes += 4 * (rows + 1L);
    if (values instanceof Values.Lists lists) {
      FieldVector elements = like.getChildrenFromFields().get(0);
      return bytes + ofVector(elements, lists.elements, lists.offsets[from], lists.offsets[to]);
    }
    return values instanceof Values.Strings strings
        ? bytes + strings.offsets[to] - strings.offsets[from]
        : bytes;
  }

  /** An array that is about to be filled with as many numbers. */
  public static BigInteger[] bigs(int count) {
    Heap.taking((long) count * BIG_BYTES);
    return new BigInteger[count];
  }

  /** Announces a string that is about to be kept as an object of its own. */
  static byte[] kept(byte[] value) {
    Heap.taking(OBJECT_BYTES + (long) value.length);
    return value;
  }

  /** The numbers of a range as objects, to be sorted with a comparator. */
  static Stream<Integer> boxed(int from, int to) {
    Heap.taking((long) (to - from) * OBJECT_BYTES);
    return IntStream.range(from, to).boxed();
  }

  /**
   * The bytes of so many values of a type, without the elements of arrays and the bytes of strings.
   */
  static long ofRows(DataType type, int rows) {
    return (long) rows * (Types.big(type.bare()) ? BIG_BYTES : Long.BYTES);
  }

  /** As {@link #of}, without the room that is left in arrays. */
  public static long ofContent(Values values) {
    if (values instanceof Values.Strings strings) {
      return strings.end() + 4L * strings.size();
    }
    if (values instanceof Values.Lists lists) {
      return 4L * lists.size() + ofContent(lists.elements);
    }
    if (values instanceof Values.Tuples tuples) {
      return tuples.elements.stream().mapToLong(ValueSizes::ofContent).sum();
    }
    return (long) values.size() * (values instanceof Values.Bigs ? 32 : Long.BYTES);
  }
}
