package io.coppice.parts.unique;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.table.BloomFilter;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.PlainType;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.unique.DuplicateSearch.Part;
import java.io.IOException;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The keys of one part, through the {@link DerivedCache}. That has all keys of a small part. Of a
 * larger one it has the primary index, and a Bloom filter of each granule that was read. All of
 * these include deleted rows, so they serve every snapshot.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class StoredKeys implements AutoCloseable {
  /** These two stand in the place of a granule's number. */
  private static final int ALL_KEYS = -1;

  private static final int INDEX = -2;

  private final KeyColumns key;
  private final Part part;
  private final LoadedPart files;
  private final MarkCache marks;
  private final BufferAllocator allocator;

  /** These two are null until something has to be read. */
  private LoadedPart asRead;

  private StoredColumns stored;

  private record Subject(String key, int granule) {}

  StoredKeys(KeyColumns key, Part part, MarkCache marks, BufferAllocator allocator) {
    this.key = key;
    this.part = part;
    this.files = part.stored();
    this.marks = marks;
    this.allocator = allocator;
  }

  /** The keys of the rows in granules [from, to) that are not deleted. They lie in a memory. */
  SortedKeys existing(int from, int to, BatchMemory memory) throws IOException {
    SortedKeys all =
        isSmall() && to - from == files.granuleCount()
            ? allKeys()
            : key.read(stored(), from, to, memory);
    if (!asRead().masked()) {
      return all;
    }
    NumberBuffer mask = mask(from, to, memory);
    int[] rows = Heap.ints(all.size());
    int count = 0;
    for (int row = 0; row < rows.length; row++) {
      rows[count] = row;
      count += mask.get(row) != 0 ? 1 : 0;
    }
    return all.copy(rows, count);
  }

  /** The number of some sought key that a row has which is not deleted; -1 if there is none. */
  int find(SoughtKeys sought) throws IOException {
    return isSmall() ? findInSmall(sought.keys) : findByIndex(sought);
  }

  private boolean isSmall() {
    return !Threshold.UNIQUE_KEPT_ROWS.isExceededBy(files.rowCount());
  }

  private int findInSmall(SortedKeys sought) throws IOException {
    SortedKeys own = allKeys();
    for (int row = 0, at = 0; row < own.size() && at < sought.size(); ) {
      int order = own.compare(row, sought, at);
      if (order < 0) {
        row = own.firstFrom(sought, at, row + 1, own.size());
      } else if (order > 0) {
        at = sought.firstFrom(own, row, at + 1, sought.size());
      } else if (exists(row++)) {
        return at;
      }
    }
    return -1;
  }

  private boolean exists(int row) throws IOException {
    if (!asRead().masked()) {
      return true;
    }
    int granule = files.granuleOf(row);
    try (BatchMemory memory = new BatchMemory(allocator)) {
      return mask(granule, granule + 1, memory).get(row - (int) files.granuleStart(granule)) != 0;
    }
  }

  /** A granule may have the keys from its own entry of the index to the next one, both included. */
  private int findByIndex(SoughtKeys sought) throws IOException {
    SortedKeys index = index();
    SortedKeys keys = sought.keys;
    int from = 0;
    for (int granule = 0; granule < files.granuleCount(); granule++) {
      if (granule < index.size()) {
        from = keys.firstFrom(index, granule, from, keys.size());
        if (from == keys.size()) {
          break;
        }
        granule = index.firstFrom(keys, from, granule + 1, index.size()) - 1;
        if (granule == files.granuleCount()) {
          break;
        }
      }
      int to =
          granule + 1 < index.size()
              ? keys.firstAfter(index, granule + 1, from, keys.size())
              : keys.size();
      int found = findIn(granule, sought, from, to);
      if (found >= 0) {
        return found;
      }
    }
    return -1;
  }

  /** Looks for the sought keys [from, to) in one granule. */
  private int findIn(int granule, SoughtKeys sought, int from, int to) throws IOException {
    BloomFilter filter = marks.derived().get(cacheKey(granule), BloomFilter.class);
    int first = sought.firstPassing(filter, from, to);
    if (first == to) {
      return -1;
    }
    Cancellation.current().check();
    try (BatchMemory memory = new BatchMemory(allocator)) {
      SortedKeys own = key.read(stored(), granule, granule + 1, memory);
      filter = filter != null ? filter : keepFilter(granule, own, sought.hashing());
      NumberBuffer mask = null;
      int row = 0;
      for (int at = first; at < to; at = sought.firstPassing(filter, at + 1, to)) {
        row = own.firstFrom(sought.keys, at, row, own.size());
        for (; row < own.size() && own.compare(row, sought.keys, at) == 0; row++) {
          mask = mask == null && asRead().masked() ? mask(granule, granule + 1, memory) : mask;
          if (mask == null || mask.get(row) != 0) {
            return at;
          }
        }
      }
      return -1;
    }
  }

  /** Null if the cache does not want it. */
  private BloomFilter keepFilter(int granule, SortedKeys own, RowHashes hashing) {
    long sizeBytes = BloomFilter.sizeBytes(own.size());
    if (!marks.derived().admits(sizeBytes)) {
      return null;
    }
    BloomFilter filter = new BloomFilter(own.size());
    for (long hash : own.hashes(hashing)) {
      filter.add(hash);
    }
    return marks.derived().put(cacheKey(granule), BloomFilter.class, filter, sizeBytes);
  }

  private SortedKeys allKeys() throws IOException {
    SortedKeys all = marks.derived().get(cacheKey(ALL_KEYS), SortedKeys.class);
    if (all == null) {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        all = key.read(stored(), 0, files.granuleCount(), memory);
        all = all.copy(Selection.range(0, all.size()).rows(), all.size());
      }
      marks.derived().put(cacheKey(ALL_KEYS), SortedKeys.class, all, all.sizeBytes());
    }
    return all;
  }

  private SortedKeys index() throws IOException {
    SortedKeys index = marks.derived().get(cacheKey(INDEX), SortedKeys.class);
    if (index == null) {
      index = key.readIndex(asRead(), marks, allocator);
      marks.derived().put(cacheKey(INDEX), SortedKeys.class, index, index.sizeBytes());
    }
    return index;
  }

  private DerivedCache.Key cacheKey(int granule) {
    return new DerivedCache.Key(files.cached(), new Subject(key.signature, granule));
  }

  private NumberBuffer mask(int from, int to, BatchMemory memory) throws IOException {
    Values mask = stored().values(VirtualColumns.ROW_EXISTS, PlainType.UINT8, from, to, memory);
    return ((Values.Longs) mask).buffer();
  }

  private LoadedPart asRead() {
    asRead = asRead != null ? asRead : part.asRead().get();
    return asRead;
  }

  private StoredColumns stored() {
    stored = stored != null ? stored : new StoredColumns(asRead(), marks, allocator);
    return stored;
  }

  @Override
  public void close() throws IOException {
    if (stored != null) {
      stored.close();
    }
  }
}
