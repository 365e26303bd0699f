package io.coppice.parts.aggregate.quantile;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;

/** The numbered bins of a histogram, each with 64 bits that are 0 at first: an open hash table. */
final class Bins {
  private static final long USED = 1L << 32;

  /** Tables below this length grow fourfold. */
  private static final int SMALL_TABLE = 128;

  /** For each slot its bin's number and {@link #USED}, or 0; then the bin's value. */
  private long[] slots = Heap.longs(8);

  private int size;

  int size() {
    return size;
  }

  /** Adds to a value that is an integer. */
  void add(int bin, long count) {
    int place = enter(bin);
    slots[place] += count;
  }

  /** Adds to a value that is a float. */
  void addWeight(int bin, double weight) {
    int place = enter(bin);
    slots[place] = Double.doubleToRawLongBits(Double.longBitsToDouble(slots[place]) + weight);
  }

  long count(int bin) {
    return slots[find(slots, bin) + 1];
  }

  double weight(int bin) {
    return Double.longBitsToDouble(count(bin));
  }

  /** The index of a bin's value. */
  private int enter(int bin) {
    int slot = find(slots, bin);
    if (slots[slot] == 0) {
      if (8L * ++size > 3L * slots.length) {
        resize(Math.multiplyExact(slots.length, slots.length < SMALL_TABLE ? 4 : 2));
        slot = find(slots, bin);
      }
      slots[slot] = USED | Integer.toUnsignedLong(bin);
    }
    return slot + 1;
  }

  private static int find(long[] table, int bin) {
    int slot = bin * 0x9E3779B9 >>> Integer.numberOfLeadingZeros(table.length - 1) & -2;
    while ((int) table[slot] != bin && table[slot] != 0) {
      slot = slot + 2 & table.length - 1;
    }
    return slot;
  }

  /** Adds the values of other bins, which are floats or integers. */
  void addAll(Bins other, boolean floats) {
    if (slots.length < other.slots.length) { // or their first bins would crowd together here
      resize(other.slots.length);
    }
    long[] theirs = other.slots;
    for (int slot = 0; slot < theirs.length; slot += 2) {
      if (theirs[slot] != 0 && floats) {
        addWeight((int) theirs[slot], Double.longBitsToDouble(theirs[slot + 1]));
      } else if (theirs[slot] != 0) {
        add((int) theirs[slot], theirs[slot + 1]);
      }
    }
  }

  /** The sum of values that are floats. */
  double totalWeight() {
    double total = 0;
    for (int slot = 1; slot < slots.length; slot += 2) {
      total += Double.longBitsToDouble(slots[slot]);
    }
    return total;
  }

  private void resize(int length) {
    long[] larger = Heap.longs(length);
    for (int slot = 0; slot < slots.length; slot += 2) {
      if (slots[slot] != 0) {
        int to = find(larger, (int) slots[slot]);
        larger[to] = slots[slot];
        larger[to + 1] = slots[slot + 1];
      }
    }
    slots = larger;
  }

  /** The numbers of all bins, ascending. */
  int[] numbers() {
    int[] numbers = Heap.ints(size);
    for (int slot = 0, found = 0; found < size; slot += 2) {
      numbers[found] = (int) slots[slot];
      found += (int) (slots[slot] >>> 32);
    }
    int least = Integer.MAX_VALUE;
    int greatest = Integer.MIN_VALUE;
    for (int number : numbers) {
      least = Math.min(least, number);
      greatest = Math.max(greatest, number);
    }
    long words = ((long) greatest - least) / Long.SIZE + 1;
    if (size == 0 || words > 8L * size) {
      Arrays.sort(numbers);
    } else {
      sortByBits(numbers, least, (int) words);
    }
    return numbers;
  }

  /** Sorts distinct numbers of a narrow range by setting a bit for each. */
  private static void sortByBits(int[] numbers, int least, int words) {
    long[] bits = Heap.longs(words);
    for (int number : numbers) {
      bits[number - least >>> 6] |= 1L << number - least;
    }
    for (int word = 0, found = 0; word < words; word++) {
      for (long left = bits[word]; left != 0; left &= left - 1) {
        numbers[found++] = least + word * Long.SIZE + Long.numberOfTrailingZeros(left);
      }
    }
  }

  long heapBytes() {
    return 40 + 8L * slots.length;
  }
}
