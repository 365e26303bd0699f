package io.coppice.parts.scan;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.format.SingleValue;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The primary index of one part. A large one is searched in steps, each of which decodes and
 * compares a few keys of the granules that are left. Confined to one thread; closing frees it.
 */
final class PrimaryKeys implements AutoCloseable {
  /** Names the places of the keys in the index, among what is derived from a part. */
  private record Offsets(List<DataType> types) {}

  private final LoadedPart part;
  private final KeySpace space;
  private final String file;
  private final byte[] content;
  private final DerivedCache cache;
  private final BufferAllocator allocator;

  /** Null until a search needs all keys. With a final mark there is one for the part's end. */
  private List<FieldVector> all;

  private int keyCount;

  /**
   * @param content of the file, out of its frames
   */
  PrimaryKeys(
      LoadedPart part,
      KeySpace space,
      String file,
      byte[] content,
      DerivedCache cache,
      BufferAllocator allocator) {
    this.part = part;
    this.space = space;
    this.file = file;
    this.content = content;
    this.cache = cache;
    this.allocator = allocator;
  }

  /** Those of some granules that may have a row which fulfils a condition. */
  List<GranuleRange> search(KeyCondition condition, List<GranuleRange> among) {
    int[] offsets =
        all == null && Threshold.KEY_SEARCHED_ROWS.isExceededBy(part.granuleCount())
            ? offsets()
            : null;
    List<GranuleRange> left = among;
    for (int before = Integer.MAX_VALUE; offsets != null && !left.isEmpty(); ) {
      int count = GranuleRange.count(left);
      boolean narrows = count <= before / 2;
      if (!narrows && count > part.granuleCount() / 2) {
        break;
      }
      int step = narrows ? 1 + (count - 1) / Threshold.KEY_SEARCHED_ROWS.size() : 1;
      left = search(condition, left, step, offsets);
      if (step == 1) {
        return left;
      }
      before = count;
    }
    return left.isEmpty() ? left : GranuleRange.common(searchAll(condition), left);
  }

  private List<GranuleRange> searchAll(KeyCondition condition) {
    decodeAll(null);
    return new KeySearch(space, condition.over(all, keyCount), all, keyCount)
        .among(0, part.granuleCount());
  }

  /** Asks about so many neighbouring granules at once. */
  private List<GranuleRange> search(
      KeyCondition condition, List<GranuleRange> among, int step, int[] offsets) {
    int[] rows = Heap.ints(GranuleRange.count(among) / step + 2 * among.size());
    List<GranuleRange> ofRows = new ArrayList<>();
    int count = 0;
    for (GranuleRange range : among) {
      int first = count;
      for (long row = range.from(); row < range.to(); row += step) {
        rows[count++] = (int) row;
      }
      ofRows.add(new GranuleRange(first, count));
      rows[count++] = range.to();
    }
    int known = rows[count - 1] < offsets.length ? count : count - 1;
    List<FieldVector> keys = space.newVectors(allocator);
    try {
      decode(rows, known, offsets, keys);
      KeySearch search = new KeySearch(space, condition.over(keys, known), keys, known);
      List<GranuleRange> found = new ArrayList<>();
      for (GranuleRange range : ofRows) {
        for (GranuleRange one : search.among(range.from(), range.to())) {
          GranuleRange.append(found, rows[one.from()], rows[one.to()]);
        }
      }
      return found;
    } finally {
      Vectors.close(keys);
    }
  }

  private List<SingleValue> readers(List<FieldVector> keys, int capacity) {
    List<SingleValue> readers = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      keys.get(i).setInitialCapacity(capacity);
      readers.add(SingleValue.of(space.types().get(i), keys.get(i)));
    }
    return readers;
  }

  private void decode(int[] rows, int count, int[] offsets, List<FieldVector> keys) {
    List<SingleValue> readers = readers(keys, count);
    ByteReader in = new ByteReader(content, file);
    for (int i = 0; i < count; i++) {
      in.skip(offsets[rows[i]] - (int) in.offset());
      for (SingleValue reader : readers) {
        reader.read(in, i);
      }
    }
    keys.forEach(vector -> Vectors.finish(vector, count));
  }

  /** Where each key begins; null if the cache has no room for that. */
  private int[] offsets() {
    DerivedCache.Key key = new DerivedCache.Key(part.cached(), new Offsets(space.types()));
    int[] offsets = cache.get(key, int[].class);
    long sizeBytes = (part.granuleCount() + 1L) * Integer.BYTES;
    if (offsets != null || !cache.admits(sizeBytes)) {
      return offsets;
    }
    offsets = Heap.ints(part.granuleCount() + 1);
    decodeAll(offsets);
    return cache.put(key, int[].class, Heap.copyOf(offsets, keyCount), sizeBytes);
  }

  /**
   * @param offsets gets where each key begins; may be null
   */
  private void decodeAll(int[] offsets) {
    if (all != null) {
      return;
    }
    int granules = part.granuleCount();
    all = space.newVectors(allocator);
    ByteReader in = new ByteReader(content, file);
    List<SingleValue> readers = readers(all, granules + 1);
    int row =
        readers.size() == 1 && offsets == null ? readers.get(0).copyRows(in, granules + 1) : 0;
    for (; row <= granules && !in.atEnd(); row++) {
      if (offsets != null) {
        offsets[row] = (int) in.offset();
      }
      for (SingleValue reader : readers) {
        reader.read(in, row);
      }
    }
    if (row < granules || !in.atEnd()) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s has %s keys, expected %s, one for each granule; the part is damaged, so restore it from a replica or a backup",
          file,
          row < granules ? Integer.toString(row) : "more than " + row,
          granules);
    }
    keyCount = row;
    all.forEach(vector -> Vectors.finish(vector, keyCount));
  }

  @Override
  public void close() {
    if (all != null) {
      Vectors.close(all);
    }
  }
}
