package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.table.BytesTable;
import io.coppice.base.table.LongTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * Numbers the distinct keys of a lookup, from 0. One thread adds; afterwards any thread may find.
 */
public final class LookupKeys {
  private static final int BLOCK_ROWS = 1024;
  private static final int CHECKED_ROWS = 1 << 16;

  private final List<DataType> types;

  /** Holds keys of one integer. */
  private final LongTable integers = new LongTable();

  /** Holds all other keys. */
  private final BytesTable strings = new BytesTable();

  public LookupKeys(List<DataType> types) {
    this.types = types;
  }

  /** The number of the key of each row; a new key gets the next. */
  public int[] add(Values[] keys, int rows) {
    int[] numbers = Heap.ints(rows);
    if (keys.length == 1 && keys[0] instanceof Values.Longs longs) {
      add(longs, numbers);
      return numbers;
    }
    ByteWriter scratch = new ByteWriter();
    for (int row = 0; row < rows; row++) {
      if (row % CHECKED_ROWS == 0) {
        Cancellation.current().check();
      }
      if (keys.length == 1 && keys[0] instanceof Values.Strings text) {
        numbers[row] = add(text.bytes, text.from(row), text.to(row));
      } else {
        encode(keys, row, scratch);
        numbers[row] = add(scratch.array(), 0, scratch.size());
      }
    }
    return numbers;
  }

  public int add(byte[] key, int from, int to) {
    return strings.number(key, from, to);
  }

  private void add(Values.Longs keys, int[] numbers) {
    long[] block = new long[Math.min(BLOCK_ROWS, numbers.length)];
    int[] fresh = new int[block.length];
    for (int first = 0; first < numbers.length; first += BLOCK_ROWS) {
      Cancellation.current().check();
      int size = Math.min(BLOCK_ROWS, numbers.length - first);
      for (int i = 0; i < size; i++) {
        block[i] = keys.get(first + i);
      }
      integers.number(block, size, first, numbers, fresh);
    }
  }

  /** Ends adding. */
  public void finish() {
    integers.finish();
  }

  /** The number of a key; -1 if it is not there. */
  public int find(long key) {
    return integers.find(key);
  }

  public int find(byte[] key, int from, int to) {
    return strings.find(key, from, to);
  }

  /** The number of the key of each row, or -1. */
  public int[] find(Values[] keys, int rows) {
    int[] numbers = Heap.ints(rows);
    if (keys.length == 1 && keys[0] instanceof Values.Longs longs) {
      if (longs.constant()) {
        Arrays.fill(numbers, find(longs.get(0)));
      } else {
        integers.find(longs.values(), rows, numbers);
      }
    } else if (keys.length == 1 && keys[0] instanceof Values.Strings text) {
      for (int row = 0; row < rows; row++) {
        numbers[row] = find(text.bytes, text.from(row), text.to(row));
      }
    } else {
      ByteWriter scratch = new ByteWriter();
      for (int row = 0; row < rows; row++) {
        encode(keys, row, scratch);
        numbers[row] = find(scratch.array(), 0, scratch.size());
      }
    }
    return numbers;
  }

  private void encode(Values[] keys, int row, ByteWriter to) {
    to.clear();
    for (int k = 0; k < keys.length; k++) {
      if (keys[k].isNull(row)) {
        to.u8(0);
      } else if (keys[k] instanceof Values.Longs longs) {
        to.u8(1).u64(longs.get(row));
      } else if (keys[k] instanceof Values.Strings text) {
        to.u8(1).varUInt(text.length(row)).bytes(text.bytes, text.from(row), text.length(row));
      } else {
        KeyLookup.encode(KeyLookup.key(keys[k], keys[k].at(row), types.get(k).bare()), to);
      }
    }
  }

  public int count() {
    return integers.count() + strings.count();
  }

  public long heapBytes() {
    return strings.heapBytes() + integers.heapBytes();
  }
}
