package io.coppice.query.exec;

import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

  private Groups groups;

  /** Null unless every key has a dictionary. */
  private GroupsByCodes byCodes;

  GroupKeys(Grouping grouping, BufferAllocator allocator) {
    this.grouping = grouping;
    this.allocator = allocator;
    this.dictionaries = new DictionaryKey[grouping.keyTypes().size()];
    this.groups = new Groups(grouping.keyTypes(), allocator);
  }

  /** Groups the functions of these columns by numbers of their values. Called without groups. */
  void useDictionaries(Map<String, CodedInput> columns) {
    List<DataType> types = new ArrayList<>(grouping.keyTypes());
    for (int key = 0; key < dictionaries.length; key++) {
      TypedExpression expression = grouping.keys().get(key);
      CodedInput column = expression.dictionaryColumn().map(columns::get).orElse(null);
      if (column != null) {
        dictionaries[key] = new DictionaryKey(expression, column, allocator);
        types.set(key, DictionaryKey.TYPE);
      }
    }
    groups.close();
    groups = new Groups(types, allocator);
    if (Arrays.stream(dictionaries).allMatch(Objects::nonNull)) {
      byCodes = new GroupsByCodes(dictionaries);
    }
  }

  /** Whether a key of the present batch can be had from the codes of its column. */
  boolean translates(int key) {
    return dictionaries[key] != null && dictionaries[key].translates();
  }

  /** As {@link Groups#of}; a key may be null if it {@link #translates}. */
  int[] of(List<FieldVector> keys, int rows, int most) {
    if (byCodes == null || keys.stream().anyMatch(Objects::nonNull)) {
      return lookUp(keys, rows, most);
    }
    int[] found = byCodes.find(rows);
    if (found == null) {
      int before = count();
      found = lookUp(keys, rows, most);
      if (count() == before && before <= most) {
        byCodes.note(found, rows);
      }
    }
    return found;
  }

  private int[] lookUp(List<FieldVector> keys, int rows, int most) {
    List<FieldVector> vectors = new ArrayList<>(keys);
    for (int key = 0; key < dictionaries.length; key++) {
      DictionaryKey dictionary = dictionaries[key];
      if (dictionary != null) {
        vectors.set(
            key,
            keys.get(key) == null
                ? dictionary.ofCodes(rows)
                : dictionary.ofValues(keys.get(key), rows));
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
    if (byCodes != null) {
      byCodes.clear();
    }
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
