package io.coppice.parts.aggregate.values;

import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.IntHash;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.UUID;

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
    if (type.isFloat()) {
      RawBytes.bits(column.values(type), type).buffer().read(0, to, rows);
      for (int row = 0;
          type == PlainType.BFLOAT16 && TypePredicates.signed(type) && row < rows;
          row++) {
        to[row] = (short) to[row];
      }
      return;
    }
    IndexedValues indexed = column.indexedValues(type);
    Values.Strings bytes = RawBytes.of(indexed.values(), type);
    if (string(type)) {
      indexed.map(
          rows, at -> CityHash.cityHash64(bytes.bytes, bytes.from(at), bytes.length(at)), to);
    } else {
      indexed.map(rows, at -> folded(bytes, at), to);
    }
  }

  /** The SipHash of each value's bytes. */
  public static void sipHashes(BatchColumn column, DataType type, int rows, long[] to) {
    IndexedValues indexed = column.indexedValues(type);
    Values.Strings bytes = RawBytes.of(indexed.values(), type);
    indexed.map(rows, at -> SipHash.hash64(bytes.bytes, bytes.from(at), bytes.length(at)), to);
  }

  /** The mixed bits of numbers and times, as the estimating functions keep them. */
  public static void mixed(BatchColumn column, DataType type, int rows, long[] to) {
    if (type == PlainType.UINT128) {
      sipHashes(column, type, rows, to);
      return;
    }
    of(column, type, rows, to);
    for (int row = 0; row < rows && type.widthBytes() <= 8; row++) {
      to[row] = IntHash.murmurFinalizer(to[row]);
    }
  }

  /** Of 256 bits the last 64 have no part in it, as in ClickHouse. */
  private static long folded(Values.Strings bytes, int at) {
    return IntHash.murmurFinalizer(
        RawBytes.word(bytes, at, 0) ^ RawBytes.word(bytes, at, 1) ^ RawBytes.word(bytes, at, 2));
  }
}
