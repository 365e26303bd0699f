package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/** The keys of aggregated maps, as objects: a {@code byte[]} for a String, else a {@code Long}. */
public record MapKeys(DataType type) implements Comparator<Object> {
  public static boolean takes(DataType type) {
    return type == PlainType.STRING || TypePredicates.whole(type);
  }

  @Override
  public int compare(Object a, Object b) {
    if (a instanceof byte[] x) {
      return Arrays.compareUnsigned(x, (byte[]) b);
    }
    return type == PlainType.UINT64
        ? Long.compareUnsigned((Long) a, (Long) b)
        : Long.compare((Long) a, (Long) b);
  }

  /** The key in each row of a column. */
  public IntFunction<Object> of(Values keys) {
    if (keys instanceof Values.Strings strings) {
      return strings::get;
    }
    NumberBuffer numbers = ((Values.Longs) keys).buffer();
    return numbers::get;
  }

  /** The bytes that a key takes besides its entry. */
  public static int heapBytes(Object key) {
    return key instanceof byte[] text ? text.length : 0;
  }

  public void save(Object key, ByteWriter to) {
    if (key instanceof byte[] bytes) {
      to.varUInt(bytes.length).bytes(bytes);
    } else {
      NumberVectors.write((Long) key, type.widthBytes(), to);
    }
  }

  public Object load(ByteReader from) {
    return type == PlainType.STRING
        ? from.bytes(from.count("bytes of a key", from.remaining()))
        : (Object) NumberVectors.read(from, type.widthBytes(), TypePredicates.signed(type));
  }

  /** Fills an empty vector. */
  public void write(List<Object> keys, FieldVector to) {
    if (type != PlainType.STRING) {
      NumberVectors.write(keys.stream().mapToLong(key -> (Long) key).toArray(), keys.size(), to);
      return;
    }
    NumberVectors.begin(to, keys.size());
    int end = 0;
    Memory.putInt(Vectors.offsets(to), 0);
    for (int i = 0; i < keys.size(); i++) {
      byte[] bytes = (byte[]) keys.get(i);
      Vectors.reserveBytes((BaseVariableWidthVector) to, end + (long) bytes.length, "keys");
      Memory.copy(bytes, 0, Vectors.data(to) + end, bytes.length);
      end += bytes.length;
      Memory.putInt(Vectors.offsets(to) + (i + 1) * 4L, end);
    }
    Vectors.finish(to, keys.size());
  }
}
