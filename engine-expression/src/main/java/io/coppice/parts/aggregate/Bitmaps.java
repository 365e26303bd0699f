package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code groupBitmap}: how many distinct whole numbers there are. A state is 0 and up to 32 numbers
 * as they came, with their count before them; or 1, a size in bytes and a {@link RoaringSet}.
 */
final class Bitmaps extends Aggregator {
  private static final int MOST_LISTED = 32;

  private static final class Numbered {
    long[] listed = Heap.longs(4);
    int count;
    RoaringSet set;

    void add(long value) {
      if (set == null) {
        for (int i = 0; i < count; i++) {
          if (listed[i] == value) {
            return;
          }
        }
        if (count < MOST_LISTED) {
          listed = count == listed.length ? Heap.copyOf(listed, 2 * count) : listed;
          listed[count++] = value;
          return;
        }
        makeSet();
      }
      set.add(value);
    }

    void makeSet() {
      set = new RoaringSet();
      for (int i = 0; i < count; i++) {
        set.add(listed[i]);
      }
      count = 0;
    }

    void merge(Numbered other) {
      if (other.set != null) {
        if (set == null) {
          makeSet();
        }
        set.merge(other.set);
      }
      for (int i = 0; i < other.count; i++) {
        add(other.listed[i]);
      }
    }

    long size() {
      return set == null ? count : set.size();
    }
  }

  private final DataType argument;
  private final int width;
  private final ByteWriter bytes = new ByteWriter();
  private Numbered[] numbers = new Numbered[0];
  private final RowsByGroup order = new RowsByGroup();
  private long[] longs = new long[0];

  Bitmaps(DataType argument) {
    super(argument);
    this.argument = argument;
    this.width = argument.widthBytes();
  }

  @Override
  void grow(int groups) {
    if (groups > numbers.length) {
      numbers = Heap.copyOf(numbers, capacity(numbers.length, groups));
    }
  }

  private Numbered numbers(int group) {
    if (numbers[group] == null) {
      numbers[group] = new Numbered();
    }
    return numbers[group];
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    if (longs.length < rows) {
      longs = Heap.longs(rows);
    }
    Numbers.longs(arguments.get(0), argument, rows, longs);
    for (int i = 0, taken = order.sort(groups, rows, numbers.length); i < taken; i++) {
      int row = order.row(i);
      numbers(groups[row]).add(width == 8 ? longs[row] : longs[row] & 0xFFFFFFFFL);
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Bitmaps theirs = (Bitmaps) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.numbers[i] != null) {
        numbers(groups[i]).merge(theirs.numbers[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    Numbered all = numbers(group);
    if (all.set == null) {
      to.u8(0).varUInt(all.count);
      for (int i = 0; i < all.count; i++) {
        Numbers.write(all.listed[i], width, to);
      }
    } else {
      bytes.clear();
      all.set.save(width == 8, bytes);
      to.u8(1).varUInt(bytes.size()).bytes(bytes.array(), 0, bytes.size());
    }
  }

  private Numbered read(ByteReader from) {
    Numbered read = new Numbered();
    if (from.u8() == 0) {
      int count = from.count("numbers in a list", MOST_LISTED);
      for (int i = 0; i < count; i++) {
        long value = Numbers.read(from, width, Kinds.signed(argument));
        read.add(width == 8 ? value : value & 0xFFFFFFFFL);
      }
    } else {
      from.count("bytes of a bitmap", from.remaining());
      read.set = RoaringSet.read(width == 8, from);
    }
    return read;
  }

  @Override
  void load(int group, ByteReader from) {
    numbers(group).merge(read(from));
  }

  @Override
  void restore(int group, ByteReader from) {
    numbers[group] = read(from);
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    long sum = 8L * numbers.length;
    for (Numbered all : numbers) {
      sum += all == null ? 0 : 64 + 8L * all.listed.length;
      sum += all == null || all.set == null ? 0 : all.set.heapBytes();
    }
    return sum;
  }

  @Override
  void write(FieldVector to, int groups) {
    long[] counts = Heap.longs(groups);
    for (int i = 0; i < groups; i++) {
      counts[i] = numbers[i] == null ? 0 : numbers[i].size();
    }
    Numbers.write(counts, groups, to);
  }
}
