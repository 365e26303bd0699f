package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;

/**
 * The rows of a column of numbers or strings as one or two words each, which differ if the values
 * do. They are a value's bytes where those fit, and else its SipHash of 128 bits, by which
 * ClickHouse tells such values apart too. Confined to one thread.
 */
public final class ValueWords {
  private final int width;
  private final Hash128Slot hash = new Hash128Slot();

  /** Null unless the values are numbers of up to 64 bits. */
  private NumberBuffer numbers;

  private IndexedValues rows;
  private Values.Strings bytes;

  /** The words of each value, if the rows repeat them; and else null. */
  private long[] lows;

  private long[] highs;

  public ValueWords(BatchColumn column, DataType type) {
    this.width = type.widthBytes();
    if (TypePredicates.heldAsLongs(type)) {
      numbers = column.numbers(type);
    } else if (type.isFloat()) {
      numbers = RawBytes.bits(column.values(type), type).buffer();
    } else {
      rows = column.indexedValues(type);
      bytes = RawBytes.of(rows.values(), type);
      if (rows.repeatIn(column.rows())) {
        lows = Heap.longs(bytes.size());
        highs = Heap.longs(bytes.size());
        for (int at = 0; at < lows.length; at++) {
          put(at, lows, highs, at);
        }
      }
    }
  }

  /** Whether the values of a type need the second word. */
  public static boolean needTwo(DataType type) {
    return type.widthBytes() <= 0 || type.widthBytes() > Long.BYTES;
  }

  /** Puts the words of rows [first, first + size) at the start of two arrays. */
  public void read(int first, int size, long[] low, long[] high) {
    if (numbers != null) {
      numbers.read(first, low, size);
    } else if (lows != null) {
      for (int i = 0; i < size; i++) {
        low[i] = lows[rows.place(first + i)];
        high[i] = highs[rows.place(first + i)];
      }
    } else {
      for (int i = 0; i < size; i++) {
        put(rows.place(first + i), low, high, i);
      }
    }
  }

  /** Short strings have their length in the highest byte, and hashes have the highest bit set. */
  private void put(int at, long[] low, long[] high, int i) {
    int size = bytes.length(at);
    if (size < 16 || width == 16) {
      low[i] = RawBytes.word(bytes, at, 0);
      high[i] = RawBytes.word(bytes, at, 1) | (size & 15L) << 56;
    } else {
      SipHash.hash128(bytes.bytes, bytes.from(at), size, hash);
      low[i] = hash.low();
      high[i] = hash.high() | Long.MIN_VALUE;
    }
  }
}
