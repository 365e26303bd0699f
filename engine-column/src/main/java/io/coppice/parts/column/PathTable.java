package io.coppice.parts.column;

import io.coppice.base.bytes.Heap;
import io.coppice.base.table.BytesTable;
import io.coppice.parts.dynamic.Bytes;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Numbers paths in the order in which they are added. Documents mostly have the paths of earlier
 * ones, so it first tries the path that followed the last time. Confined to one thread.
 */
final class PathTable {
  private final BytesTable table = new BytesTable();
  private byte[][] paths = new byte[8][];

  /** For each number plus one, the number that was found after it. */
  private int[] successors = new int[9];

  private int last = -1;

  int count() {
    return table.count();
  }

  /** Not to be changed. */
  byte[] path(int number) {
    return paths[number];
  }

  /** The number of the path {@code bytes[from, to)}, or -1. */
  int find(byte[] bytes, int from, int to) {
    int guess = successors[last + 1];
    if (guess < count() && Bytes.equal(paths[guess], bytes, from, to)) {
      last = guess;
      return guess;
    }
    int number = table.find(bytes, from, to);
    return number < 0 ? -1 : follow(number);
  }

  /** Adds a path that is not there, and tells its number. */
  int add(byte[] bytes, int from, int to) {
    if (count() == paths.length) {
      paths = Heap.copyOf(paths, count() * 2);
      successors = Heap.copyOf(successors, count() * 2 + 1);
    }
    paths[count()] = java.util.Arrays.copyOfRange(bytes, from, to);
    return follow(table.number(bytes, from, to));
  }

  private int follow(int number) {
    successors[last + 1] = number;
    last = number;
    return number;
  }

  /** The numbers in the order of their paths' bytes. */
  int[] sorted(IntPredicate chosen) {
    return IntStream.range(0, count())
        .filter(chosen)
        .boxed()
        .sorted((a, b) -> java.util.Arrays.compareUnsigned(paths[a], paths[b]))
        .mapToInt(Integer::intValue)
        .toArray();
  }
}
