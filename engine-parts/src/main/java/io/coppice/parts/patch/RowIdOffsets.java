package io.coppice.parts.patch;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.table.BloomFilter;
import io.coppice.base.table.TableHashes;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.PlainType;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.scan.VirtualColumns;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The offsets at which one merged or mutated part has the row ids that patches have asked for. The
 * part's ids are read only for ids that were not asked for before. Thread-safe.
 */
final class RowIdOffsets {
  /** The offset of a row that the part does not have. */
  static final long ABSENT = -1;

  /** About the heap of an entry of a map. */
  private static final int ID_BYTES = 104;

  private static final long WAIT_MILLIS = 20;

  /** One thread reads the ids, and the others wait for its result. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Map<RowId, Long> known = new HashMap<>();

  /** The block that a row came in, and its offset there. */
  record RowId(long block, long offset) {
    private static long hash(long block, long offset) {
      return block * 0x9E3779B97F4A7C15L + offset;
    }

    @Override
    public int hashCode() {
      return TableHashes.of(hash(block, offset));
    }
  }

  private RowIdOffsets() {}

  static boolean areStoredIn(LoadedPart part) {
    return part.holds(VirtualColumns.BLOCK_NUMBER) && part.holds(VirtualColumns.BLOCK_OFFSET);
  }

  /**
   * The offset of each id in a part, or {@link #ABSENT}.
   *
   * @param likely the granules to read first
   */
  static long[] find(
      List<RowId> ids, BitSet likely, LoadedPart part, MarkCache marks, BufferAllocator allocator)
      throws IOException {
    if (!areStoredIn(part)) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "part %s has no columns _block_number and _block_offset, so a pending lightweight update cannot find its rows; run CHECK TABLE, and if the part is intact, report this as a bug",
          part.name());
    }
    DerivedCache.Key key = new DerivedCache.Key(part.cached(), RowIdOffsets.class);
    RowIdOffsets own = marks.derived().put(key, RowIdOffsets.class, new RowIdOffsets(), 0);
    own.lock();
    try {
      Map<RowId, Long> wanted = new HashMap<>();
      for (RowId id : ids) {
        if (!own.known.containsKey(id)) {
          Heap.taking(2 * ID_BYTES);
          wanted.put(id, ABSENT);
        }
      }
      if (!wanted.isEmpty()) {
        search(wanted, likely, part, marks, allocator);
        own.known.putAll(wanted);
        marks.derived().put(key, RowIdOffsets.class, own, (long) ID_BYTES * own.known.size());
      }
      long[] offsets = Heap.longs(ids.size());
      for (int i = 0; i < offsets.length; i++) {
        offsets[i] = own.known.get(ids.get(i));
      }
      return offsets;
    } finally {
      own.lock.unlock();
    }
  }

  private void lock() {
    try {
      while (!lock.tryLock(WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
        Cancellation.current().check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      Cancellation.current().check();
      lock.lock(); // this work must go on despite an interrupt
    }
  }

  /** Reads granules until all ids have their offsets. */
  private static void search(
      Map<RowId, Long> wanted,
      BitSet likely,
      LoadedPart part,
      MarkCache marks,
      BufferAllocator allocator)
      throws IOException {
    BloomFilter filter = new BloomFilter(wanted.size());
    wanted.keySet().forEach(id -> filter.add(RowId.hash(id.block, id.offset)));
    BitSet others = new BitSet();
    others.set(0, part.granuleCount());
    others.andNot(likely);
    int left = wanted.size();
    try (StoredColumns stored = new StoredColumns(part, marks, allocator);
        BatchMemory memory = new BatchMemory(allocator)) {
      for (BitSet granules : List.of(likely, others)) {
        for (int at = granules.nextSetBit(0); at >= 0 && left > 0; ) {
          Cancellation.current().check();
          long[] blocks = longs(stored, VirtualColumns.BLOCK_NUMBER, at, memory);
          long[] offsets = longs(stored, VirtualColumns.BLOCK_OFFSET, at, memory);
          left -= note(blocks, offsets, part.rowsIn(at), part.granuleStart(at), filter, wanted);
          memory.release();
          at = granules.nextSetBit(at + 1);
        }
      }
    }
  }

  private static long[] longs(StoredColumns stored, String column, int granule, BatchMemory memory)
      throws IOException {
    Values.Longs values =
        (Values.Longs) stored.values(column, PlainType.UINT64, granule, granule + 1, memory);
    return memory.lendingTo(values.buffer()::asLongs);
  }

  /** Returns how many of the wanted ids have got their offsets. */
  private static int note(
      long[] blocks,
      long[] offsets,
      int rows,
      long start,
      BloomFilter filter,
      Map<RowId, Long> wanted) {
    int count = 0;
    for (int row = 0; row < rows; row++) {
      if (filter.mayHave(RowId.hash(blocks[row], offsets[row]))
          && wanted.replace(new RowId(blocks[row], offsets[row]), ABSENT, start + row)) {
        count++;
      }
    }
    return count;
  }
}
