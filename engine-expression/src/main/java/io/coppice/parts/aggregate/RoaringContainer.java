package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;

/** A set of numbers of 16 bits: a sorted list while they are few, and then a bitmap. */
final class RoaringContainer {
  /** A longer list would take more than the bitmap. */
  static final int MOST_LISTED = 4096;

  private char[] listed = new char[4];

  /** Null while the numbers are listed. */
  private long[] bits;

  private int size;

  /** The numbers of a bitmap of 1,024 words, which is taken over. */
  static RoaringContainer of(long[] words) {
    RoaringContainer container = new RoaringContainer();
    container.bits = words;
    container.listed = null;
    container.size = Arrays.stream(words).mapToInt(Long::bitCount).sum();
    return container;
  }

  int size() {
    return size;
  }

  void add(char value) {
    if (bits != null) {
      size += (int) (~bits[value >>> 6] >>> value) & 1;
      bits[value >>> 6] |= 1L << value;
      return;
    }
    int place =
        size == 0 || listed[size - 1] < value
            ? size
            : -Arrays.binarySearch(listed, 0, size, value) - 1;
    if (place < 0) {
      return;
    }
    if (size == MOST_LISTED) {
      makeBitmap();
      add(value);
      return;
    }
    if (size == listed.length) {
      listed = Arrays.copyOf(listed, 2 * size);
    }
    System.arraycopy(listed, place, listed, place + 1, size - place);
    listed[place] = value;
    size++;
  }

  private void makeBitmap() {
    bits = words();
    listed = null;
  }

  void merge(RoaringContainer other) {
    if (other.bits == null) {
      for (int i = 0; i < other.size; i++) {
        add(other.listed[i]);
      }
      return;
    }
    if (bits == null) {
      makeBitmap();
    }
    size = 0;
    for (int word = 0; word < bits.length; word++) {
      bits[word] |= other.bits[word];
      size += Long.bitCount(bits[word]);
    }
  }

  /** The bitmap; not to be changed. */
  long[] words() {
    if (bits != null) {
      return bits;
    }
    long[] words = Heap.longs(1024);
    for (int i = 0; i < size; i++) {
      words[listed[i] >>> 6] |= 1L << listed[i];
    }
    return words;
  }

  /** The numbers, ascending. */
  char[] values() {
    if (bits == null) {
      return Arrays.copyOf(listed, size);
    }
    char[] values = new char[size];
    int found = 0;
    for (int word = 0; word < bits.length; word++) {
      for (long left = bits[word]; left != 0; left &= left - 1) {
        values[found++] = (char) (word * 64 + Long.numberOfTrailingZeros(left));
      }
    }
    return values;
  }

  /** How many runs of neighbouring numbers there are. */
  int runCount() {
    int runs = 0;
    if (bits == null) {
      for (int i = 0; i < size; i++) {
        runs += i == 0 || listed[i] != listed[i - 1] + 1 ? 1 : 0;
      }
      return runs;
    }
    for (int word = 0; word < bits.length; word++) {
      runs +=
          Long.bitCount(bits[word] & ~(bits[word] << 1 | (word == 0 ? 0 : bits[word - 1] >>> 63)));
    }
    return runs;
  }

  long heapBytes() {
    return 40 + (bits == null ? 2L * listed.length : 8L * bits.length);
  }
}
