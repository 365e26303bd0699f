package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.IntHash;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import java.util.UUID;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * The 64 bits that approximate distinct counts keep of a value. Numbers are their own 64 bits,
 * wider ones are mixed to as many, strings are hashed. Stateless.
 */
public final class ValueHashes {
  private ValueHashes() {}

  /** Whether a type is one of these; values of others are hashed as rows are. */
  public static boolean takes(DataType type) {
    return switch (type.kind()) {
      case UINT8,
          UINT16,
          UINT32,
          UINT64,
          UINT128,
          UINT256,
          INT8,
          INT16,
          INT32,
          INT64,
          INT128,
          INT256,
          FLOAT32,
          FLOAT64,
          BFLOAT16,
          BOOL,
          STRING,
          FIXED_STRING,
          DATE,
          DATE32,
          DATE_TIME,
          ENUM,
          UUID,
          IPV4,
          IPV6 ->
          true;
      case TIME,
          NOTHING,
          DECIMAL,
          DATE_TIME64,
          TIME64,
          INTERVAL,
          AGGREGATE,
          NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          TUPLE,
          MAP,
          ALIAS,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          false;
    };
  }

  /** Whether a value is hashed as a string is. */
  public static boolean string(DataType type) {
    return type == PlainType.STRING || type == PlainType.IPV6 || type.isFixedString();
  }

  /** The 64 bits of each value. */
  public static void of(BatchColumn column, DataType type, int rows, long[] to) {
    if (rows == 0) {
      return;
    }
    if (TypePredicates.heldAsLongs(type)) {
      column.numbers(type).read(0, to, rows);
      return;
    }
    FieldVector vector = column.vector();
    if (type == PlainType.STRING) {
      long data = Vectors.data(vector);
      long offsets = Vectors.offsets(vector);
      for (int row = 0; row < rows; row++) {
        int begin = Memory.getInt(offsets + row * 4L);
        int size = Memory.getInt(offsets + row * 4L + 4) - begin;
        to[row] = CityHash.cityHash64(data + begin, size);
      }
    } else if (string(type)) {
      int width = type.widthBytes();
      for (int row = 0; row < rows; row++) {
        to[row] = CityHash.cityHash64(Vectors.data(vector) + (long) row * width, width);
      }
    } else if (type.widthBytes() > 8) {
      fold(vector, rows, to);
    } else {
      NumberVectors.longs(vector, type, rows, to);
      if (type == PlainType.FLOAT32) {
        for (int row = 0; row < rows; row++) {
          to[row] &= 0xFFFFFFFFL;
        }
      }
    }
  }

  /** The mixed bits of numbers and times, as the estimating functions keep them. */
  public static void mixed(BatchColumn column, DataType type, int rows, long[] to) {
    if (type == PlainType.UINT128) {
      for (int row = 0; row < rows; row++) {
        long at = Vectors.data(column.vector()) + row * 16L;
        to[row] = SipHash.hash64(at, 16);
      }
      return;
    }
    of(column, type, rows, to);
    for (int row = 0; row < rows && type.widthBytes() <= 8; row++) {
      to[row] = IntHash.murmurFinalizer(to[row]);
    }
  }

  private static void fold(FieldVector vector, int rows, long[] to) {
    int width = ((BaseFixedWidthVector) vector).getTypeWidth();
    for (int row = 0; row < rows; row++) {
      long at = Vectors.data(vector) + (long) row * width;
      // Of 256 bits the last 64 have no part in it, as in ClickHouse.
      long folded = Memory.getLong(at) ^ Memory.getLong(at + 8);
      to[row] = IntHash.murmurFinalizer(width > 16 ? folded ^ Memory.getLong(at + 16) : folded);
    }
  }
}
