package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.BytesSets;
import io.coppice.parts.aggregate.set.NumberSets;
import io.coppice.parts.aggregate.values.ArrayElement;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.MemoryBytes;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import io.coppice.parts.state.StateLayout;
import java.util.List;

/**
 * {@code groupUniqArray}: the distinct values of a group, at most so many, in the order of
 * ClickHouse's hash tables. Numbers are in sets of numbers, other values in sets of their bytes.
 */
final class UniqueArrays extends Aggregator {
  private static final int FIRST_SLOTS = 16;

  private final DataType element;
  private final long most;
  private final int width;
  private final ArrayElement bytesOf;
  private final ByteWriter writer = new ByteWriter();

  // One of the two is null.
  private final NumberSets numbers;
  private final BytesSets strings;

  private long[] longs = new long[0];

  UniqueArrays(DataType element, long most) {
    super(new ArrayType(element));
    this.element = element;
    this.most = most;
    this.width = element.widthBytes();
    this.bytesOf = ArrayElement.of(element);
    boolean folded = element == PlainType.UINT128 || element == PlainType.UINT256;
    NumberSets.Hashing hashing = folded ? NumberSets.Hashing.FOLDED : NumberSets.Hashing.MIXED;
    boolean plain = StateLayout.keptPlain(element);
    this.numbers = plain ? new NumberSets(hashing, width, FIRST_SLOTS, false) : null;
    this.strings = plain ? null : new BytesSets();
  }

  @Override
  void grow(int groups) {
    if (numbers != null) {
      numbers.grow(groups);
    } else {
      strings.grow(groups);
    }
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    BatchColumn values = columns.get(0);
    if (element == PlainType.STRING) {
      takeStrings(values.indexedValues(element), groups, rows);
    } else if (numbers == null) {
      takeMembers(bytesOf.members(values), groups, rows);
    } else if (width > Long.BYTES) {
      takeWide(RawBytes.of(values.values(element), element), groups, rows);
    } else {
      longs = longs.length < rows ? Heap.longs(rows) : longs;
      NumberVectors.bits(values, element, rows, longs);
      takeWords(longs, groups, rows);
    }
  }

  private void takeWords(long[] words, int[] groups, int rows) {
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && numbers.size(groups[row]) < most) {
        numbers.add(groups[row], words[row]);
      }
    }
  }

  private void takeWide(Values.Strings bytes, int[] groups, int rows) {
    long[] key = new long[width / Long.BYTES];
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && numbers.size(groups[row]) < most) {
        for (int word = 0; word < key.length; word++) {
          key[word] = RawBytes.word(bytes, row, word);
        }
        numbers.add(groups[row], key, 0);
      }
    }
  }

  private void takeStrings(IndexedValues indexed, int[] groups, int rows) {
    Values.Strings values = (Values.Strings) indexed.values();
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && strings.size(groups[row]) < most) {
        int at = indexed.place(row);
        strings.add(groups[row], values.bytes, values.from(at), values.length(at));
      }
    }
  }

  private void takeMembers(MemoryBytes members, int[] groups, int rows) {
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && strings.size(groups[row]) < most) {
        writer.clear();
        members.write(row, writer);
        strings.add(groups[row], writer.array(), 0, writer.size());
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    UniqueArrays theirs = (UniqueArrays) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && numbers != null) {
        numbers.merge(groups[i], theirs.numbers, i, most);
      } else if (groups[i] >= 0) {
        strings.merge(groups[i], theirs.strings, i, most);
      }
    }
  }

  private int size(int group) {
    return numbers != null ? numbers.size(group) : strings.size(group);
  }

  @Override
  void save(int group, ByteWriter to) {
    if (numbers != null) {
      numbers.save(group, to);
    } else {
      strings.save(group, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    if (numbers != null) {
      numbers.load(group, from, most);
    } else {
      strings.load(group, from, most);
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    if (numbers != null) {
      numbers.restore(group, from);
    } else {
      strings.restore(group, from);
    }
  }

  @Override
  public boolean clear() {
    return numbers != null ? numbers.clear() : strings.clear();
  }

  @Override
  public long resultBytes() {
    return heapBytes();
  }

  @Override
  public long heapBytes() {
    return numbers != null ? numbers.heapBytes() : strings.heapBytes();
  }

  @Override
  Values results(int groups) {
    return Results.arrays(Results.offsets(groups, this::size), members(groups));
  }

  private Values members(int groups) {
    if (numbers != null && (element.isFloat() || TypePredicates.integer(element))) {
      LongArena all = LongArena.ofOne();
      for (int group = 0; group < groups; group++) {
        numbers.copyKeys(group, all);
      }
      return ValueLongs.of(element).decodeAll(all);
    }
    GrowingColumn members = GrowingColumn.of(element);
    if (element == PlainType.STRING) {
      writeStrings(members, groups);
    } else {
      writeMembers(members, groups);
    }
    return members.copy();
  }

  private void writeStrings(GrowingColumn elements, int groups) {

    BytesSets.Sink sink = (bytes, at, size) -> elements.addBytes(bytes, at, at + size);
    for (int group = 0; group < groups; group++) {
      strings.forEach(group, sink);
    }
  }

  private void writeMembers(GrowingColumn elements, int groups) {

    for (int group = 0; group < groups; group++) {
      writer.clear();
      save(group, writer);
      ByteReader reader = new ByteReader(writer.array(), 0, writer.size(), "values", 0);
      for (long left = reader.varUInt(); left > 0; left--) {
        bytesOf.readMember(reader, elements);
      }
    }
  }
}
