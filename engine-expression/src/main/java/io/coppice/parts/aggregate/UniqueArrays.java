package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.BytesSet;
import io.coppice.parts.aggregate.set.NumberSet;
import io.coppice.parts.aggregate.values.ArrayElement;
import io.coppice.parts.aggregate.values.MemoryBytes;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.state.StateLayout;
import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * {@code groupUniqArray}: the distinct values of a group, at most so many, in the order of
 * ClickHouse's hash tables. Numbers are in sets of numbers, other values in sets of their bytes.
 */
final class UniqueArrays extends Aggregator {
  private static final int FIRST_DEGREE = 4;

  private final DataType element;
  private final long most;
  private final boolean plain;
  private final int width;
  private final ArrayElement bytesOf;
  private final ByteWriter writer = new ByteWriter();
  private NumberSet[] numbers = new NumberSet[0];
  private BytesSet[] strings = new BytesSet[0];
  private long[] longs = new long[0];
  private long setBytes;

  UniqueArrays(DataType element, long most) {
    super(new ArrayType(element));
    this.element = element;
    this.most = most;
    this.plain = StateLayout.keptPlain(element);
    this.width = element.widthBytes();
    this.bytesOf = ArrayElement.of(element);
  }

  @Override
  void grow(int groups) {
    if (plain && groups > numbers.length) {
      numbers = Heap.copyOf(numbers, capacity(numbers.length, groups));
    } else if (!plain && groups > strings.length) {
      strings = Heap.copyOf(strings, capacity(strings.length, groups));
    }
  }

  private NumberSet empty() {
    boolean folded = element == PlainType.UINT128 || element == PlainType.UINT256;
    NumberSet.Hashing hashing = folded ? NumberSet.Hashing.FOLDED : NumberSet.Hashing.MIXED;
    return new NumberSet(hashing, width, FIRST_DEGREE, false);
  }

  private NumberSet numbers(int group) {
    if (numbers[group] == null) {
      numbers[group] = empty();
    }
    return numbers[group];
  }

  private BytesSet strings(int group) {
    if (strings[group] == null) {
      strings[group] = new BytesSet();
    }
    return strings[group];
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    BatchColumn values = columns.get(0);
    Values.Strings wide = plain && width > 8 ? RawBytes.of(values.values(element), element) : null;
    MemoryBytes members = plain ? null : bytesOf.members(values);
    if (plain && width <= 8) {
      if (longs.length < rows) {
        longs = Heap.longs(rows);
      }
      NumberVectors.bits(values, element, rows, longs);
    }
    for (int row = 0; row < rows; row++) {
      if (groups[row] < 0) {
        continue;
      }
      if (plain) {
        NumberSet set = numbers(groups[row]);
        if (set.size() >= most) {
          continue;
        }
        if (width <= 8) {
          set.add(longs[row]);
        } else {
          for (int word = 0; word < width / 8; word++) {
            set.key()[word] = RawBytes.word(wide, row, word);
          }
          set.add();
        }
      } else if (strings(groups[row]).size() < most) {
        writer.clear();
        members.write(row, writer);
        strings[groups[row]].add(writer.array(), 0, writer.size());
      }
    }
    if (isRecountDue(rows, numbers.length + strings.length)) {
      count();
    }
  }

  private void count() {
    setBytes = 0;
    for (NumberSet set : numbers) {
      setBytes += set == null ? 0 : set.heapBytes();
    }
    for (BytesSet set : strings) {
      setBytes += set == null ? 0 : set.heapBytes();
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    UniqueArrays theirs = (UniqueArrays) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] < 0) {
        continue;
      }
      if (plain && theirs.numbers[i] != null) {
        numbers(groups[i]).merge(theirs.numbers[i], most);
      } else if (!plain && theirs.strings[i] != null) {
        strings(groups[i]).merge(theirs.strings[i], most);
      }
    }
    count();
  }

  private int size(int group) {
    return plain ? numbers(group).size() : strings(group).size();
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(size(group));
    if (plain) {
      numbers[group].saveKeys(to);
    } else {
      strings[group].save(to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    if (plain) {
      NumberSet read = empty();
      read.read(from);
      numbers(group).merge(read, most);
      setBytes += read.heapBytes();
    } else {
      BytesSet read = BytesSet.read(from);
      strings(group).merge(read, most);
      setBytes += read.heapBytes();
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    if (plain) {
      numbers(group).read(from);
      setBytes += numbers[group].heapBytes();
    } else {
      strings[group] = BytesSet.read(from);
      setBytes += strings[group].heapBytes();
    }
  }

  @Override
  public long heapBytes() {
    return 8L * (numbers.length + strings.length) + setBytes;
  }

  @Override
  void write(FieldVector to, int groups) {
    NumberVectors.begin(to, groups);
    long offsets = Vectors.offsets(to);
    FieldVector elements = ((ListVector) to).getDataVector();
    int end = 0;
    Memory.putInt(offsets, 0);
    for (int group = 0; group < groups; group++) {
      int size = size(group);
      writer.clear();
      save(group, writer);
      ByteReader reader = new ByteReader(writer.array(), 0, writer.size(), "values", 0);
      reader.varUInt();
      for (int i = 0; i < size; i++) {
        bytesOf.readMember(reader, elements, end++);
      }
      Memory.putInt(offsets + (group + 1) * 4L, end);
    }
    Vectors.finish(to, groups);
  }
}
