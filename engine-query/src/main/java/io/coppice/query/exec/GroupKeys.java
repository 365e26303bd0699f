package io.coppice.query.exec;

import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.scan.CodedColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * {@link Groups} of which some keys may be {@linkplain DictionaryKey numbers of values}. Confined
 * to one thread at a time.
 */
final class GroupKeys implements AutoCloseable {
  private final Grouping grouping;
  private final BufferAllocator allocator;

  /** Null for a key that is grouped by its values. */
  private final DictionaryKey[] dictionaries;

  private Map<String, CodedColumn> coded;
  private Groups groups;

  GroupKeys(Grouping grouping, BufferAllocator allocator) {
    this.grouping = grouping;
    this.allocator = allocator;
    this.dictionaries = new DictionaryKey[grouping.keyTypes().size()];
    this.groups = new Groups(grouping.keyTypes(), allocator);
  }

  /** What takes the LowCardinality keys from a scan, by column. First asked without groups. */
  Map<String, CodedColumn> useDictionaries() {
    if (coded != null) {
      return coded;
    }
    coded = new HashMap<>();
    List<DataType> types = new ArrayList<>(grouping.keyTypes());
    for (int key = 0; key < dictionaries.length; key++) {
      Optional<String> column = grouping.dictionaryColumn(key);
      if (column.isPresent()) {
        dictionaries[key] = new DictionaryKey(types.set(key, DictionaryKey.TYPE), allocator);
        coded.put(column.get(), dictionaries[key]);
      }
    }
    if (!coded.isEmpty()) {
      groups.close();
      groups = new Groups(types, allocator);
    }
    return coded;
  }

  /** As {@link Groups#of}; a key is null if the scan has given it to its dictionary. */
  int[] of(List<FieldVector> keys, int rows, int most) {
    List<FieldVector> vectors = new ArrayList<>(keys);
    for (int key = 0; key < dictionaries.length; key++) {
      DictionaryKey dictionary = dictionaries[key];
      if (dictionary != null) {
        if (keys.get(key) != null) {
          dictionary.begin(rows);
          dictionary.values(keys.get(key), rows);
        }
        vectors.set(key, dictionary.numbers());
      }
    }
    return groups.of(vectors, rows, most);
  }

  /** The values of the keys, a row a group; readable until the next call of any method. */
  List<FieldVector> keys() {
    List<FieldVector> vectors = new ArrayList<>(groups.keys());
    for (int key = 0; key < dictionaries.length; key++) {
      if (dictionaries[key] != null) {
        vectors.set(key, dictionaries[key].decode(vectors.get(key), count()));
      }
    }
    return vectors;
  }

  int count() {
    return groups.count();
  }

  long heapBytes() {
    long bytes = groups.heapBytes();
    for (DictionaryKey dictionary : dictionaries) {
      bytes += dictionary == null ? 0 : dictionary.heapBytes();
    }
    return bytes;
  }

  /** Forgets all groups and keeps the memory. */
  void clear() {
    groups.clear();
    eachDictionary(DictionaryKey::clear);
  }

  private void eachDictionary(Consumer<DictionaryKey> action) {
    for (DictionaryKey dictionary : dictionaries) {
      if (dictionary != null) {
        action.accept(dictionary);
      }
    }
  }

  @Override
  public void close() {
    groups.close();
    eachDictionary(DictionaryKey::close);
  }
}
