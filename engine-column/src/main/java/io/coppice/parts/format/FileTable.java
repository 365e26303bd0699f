package io.coppice.parts.format;

import io.coppice.base.hash.Hash128;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * A sorted map from the file names of a part to numbers, packed into arrays. Every open part keeps
 * such maps, and a tree of records takes five times the heap. Names are interned, because the parts
 * of a table have the same ones. Immutable.
 */
@SuppressWarnings("JdkObsolete") // ChecksumsFile gives out a SortedMap
public final class FileTable<V> extends AbstractMap<String, V> implements SortedMap<String, V> {
  private static final int ENTRY_LONGS = 6;
  private static final long NO_FRAMES = -1;

  private final String[] names;
  private final Comparator<? super String> order;
  private final IntFunction<V> values;

  private FileTable(SortedMap<String, ?> files, IntFunction<V> values) {
    this.names = files.keySet().toArray(new String[0]);
    this.order = files.comparator();
    this.values = values;
    for (int i = 0; i < names.length; i++) {
      names[i] = names[i].intern();
    }
  }

  /** A copy of the sizes of files. */
  public static SortedMap<String, Long> ofSizes(SortedMap<String, Long> files) {
    long[] sizes = new long[files.size()];
    int at = 0;
    for (long size : files.values()) {
      sizes[at++] = size;
    }
    return new FileTable<>(files, i -> sizes[i]);
  }

  /** A copy of the entries of checksums.txt. */
  static SortedMap<String, ChecksumsFile.Entry> ofChecksums(
      SortedMap<String, ChecksumsFile.Entry> files) {
    long[] packed = new long[files.size() * ENTRY_LONGS];
    int at = 0;
    for (ChecksumsFile.Entry entry : files.values()) {
      packed[at] = entry.sizeBytes();
      packed[at + 1] = entry.hash().low();
      packed[at + 2] = entry.hash().high();
      packed[at + 3] = NO_FRAMES;
      if (entry.content().isPresent()) {
        ChecksumsFile.Content content = entry.content().get();
        packed[at + 3] = content.sizeBytes();
        packed[at + 4] = content.hash().low();
        packed[at + 5] = content.hash().high();
      }
      at += ENTRY_LONGS;
    }
    return new FileTable<>(files, i -> unpack(packed, i * ENTRY_LONGS));
  }

  private static ChecksumsFile.Entry unpack(long[] packed, int at) {
    Hash128 hash = new Hash128(packed[at + 1], packed[at + 2]);
    return packed[at + 3] == NO_FRAMES
        ? ChecksumsFile.Entry.of(packed[at], hash)
        : ChecksumsFile.Entry.of(
            packed[at], hash, packed[at + 3], new Hash128(packed[at + 4], packed[at + 5]));
  }

  private int indexOf(Object key) {
    return key instanceof String name ? Arrays.binarySearch(names, name, order) : -1;
  }

  @Override
  public int size() {
    return names.length;
  }

  @Override
  public boolean containsKey(Object key) {
    return indexOf(key) >= 0;
  }

  @Override
  public V get(Object key) {
    int index = indexOf(key);
    return index < 0 ? null : values.apply(index);
  }

  @Override
  public Set<Map.Entry<String, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return names.length;
      }

      @Override
      public Iterator<Map.Entry<String, V>> iterator() {
        return new Entries();
      }
    };
  }

  private final class Entries implements Iterator<Map.Entry<String, V>> {
    private int next;

    @Override
    public boolean hasNext() {
      return next < names.length;
    }

    @Override
    public Map.Entry<String, V> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      int index = next++;
      return Map.entry(names[index], values.apply(index));
    }
  }

  @Override
  public Comparator<? super String> comparator() {
    return order;
  }

  /** Ranges are rarely asked for, so a copy answers. */
  private SortedMap<String, V> tree() {
    return Collections.unmodifiableSortedMap(new TreeMap<>(this));
  }

  @Override
  public SortedMap<String, V> subMap(String from, String to) {
    return tree().subMap(from, to);
  }

  @Override
  public SortedMap<String, V> headMap(String to) {
    return tree().headMap(to);
  }

  @Override
  public SortedMap<String, V> tailMap(String from) {
    return tree().tailMap(from);
  }

  @Override
  public String firstKey() {
    return tree().firstKey();
  }

  @Override
  public String lastKey() {
    return tree().lastKey();
  }
}
