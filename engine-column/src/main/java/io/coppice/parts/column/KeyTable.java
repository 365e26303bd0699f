package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.base.table.BytesTable;
import io.coppice.base.table.TableHashes;
import java.nio.ByteBuffer;

/**
 * Distinct byte strings numbered in the order in which they were added. Confined to one thread.
 *
 * @deprecated Forwards to {@link BytesTable}, for programs that were built on earlier releases.
 */
@Deprecated
public final class KeyTable {
  private final BytesTable table = new BytesTable();

  /** A copy of the first {@link #copiedBytes} bytes of the keys, for {@link #address}. */
  private ByteBuffer copy = ByteBuffer.allocateDirect(0);

  private int copiedBytes;

  /** An empty table. */
  public KeyTable() {}

  /** Keys added. */
  public int count() {
    return table.count();
  }

  /** Memory that the table takes. */
  public long memoryBytes() {
    return table.heapBytes() + copy.capacity();
  }

  /** Where a key's bytes lie, until the next key is added. */
  public long address(int key) {
    int end = table.offset(table.count());
    if (copy.capacity() < end) {
      copy = RowBytes.twice(end);
      copiedBytes = 0;
    }
    copy.put(copiedBytes, table.bytes(), copiedBytes, end - copiedBytes);
    copiedBytes = end;
    return Memory.address(copy) + table.offset(key);
  }

  /** How many bytes a key has. */
  public int sizeBytes(int key) {
    return table.offset(key + 1) - table.offset(key);
  }

  /** Number of the key, or -1. */
  public int find(long at, int size, long hash) {
    return table.find(at, size, (int) hash);
  }

  /** Adds a key, which is not looked for: the first keys of a dictionary may be equal. */
  public int add(long at, int size, long hash) {
    return table.append(at, size, (int) hash);
  }

  /** A hash for this table only; not one of ClickHouse's. */
  public static long hash(long at, int size) {
    return TableHashes.of(at, size);
  }
}
