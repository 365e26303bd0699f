package io.coppice.parts.set;

import io.coppice.base.check.Threshold;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;

/**
 * A list of parts that shares most of its memory with the list that it was made from. A change
 * copies one chunk and the index of the chunks. Immutable.
 */
final class PartList extends AbstractList<Part> {

  /** None is empty. */
  private final Part[][] chunks;

  /** The index of each chunk's first part, and then the size. */
  private final int[] starts;

  private PartList(Part[][] chunks) {
    this.chunks = chunks;
    starts = new int[chunks.length + 1];
    for (int i = 0; i < chunks.length; i++) {
      starts[i + 1] = starts[i] + chunks[i].length;
    }
  }

  static PartList empty() {
    return new PartList(new Part[0][]);
  }

  PartList inserting(int index, Part part) {
    if (isEmpty()) {
      return new PartList(new Part[][] {{part}});
    }
    int chunk = chunkOf(Math.min(index, size() - 1));
    Part[] grown = spliced(chunks[chunk], index - starts[chunk], 0, new Part[] {part});
    int half = grown.length / 2;
    return !Threshold.PART_LIST_CHUNK.isExceededBy(grown.length)
        ? replacing(chunk, grown)
        : replacing(
            chunk, Arrays.copyOf(grown, half), Arrays.copyOfRange(grown, half, grown.length));
  }

  PartList removing(int index) {
    int chunk = chunkOf(index);
    return chunks[chunk].length == 1
        ? replacing(chunk)
        : replacing(chunk, spliced(chunks[chunk], index - starts[chunk], 1, new Part[0]));
  }

  private PartList replacing(int chunk, Part[]... others) {
    return new PartList(spliced(chunks, chunk, 1, others));
  }

  private static <T> T[] spliced(T[] old, int at, int removed, T[] added) {
    T[] next = Arrays.copyOf(old, old.length - removed + added.length);
    System.arraycopy(added, 0, next, at, added.length);
    System.arraycopy(old, at + removed, next, at + added.length, old.length - at - removed);
    return next;
  }

  private int chunkOf(int index) {
    int found = Arrays.binarySearch(starts, Objects.checkIndex(index, size()));
    return found >= 0 ? found : -found - 2;
  }

  @Override
  public Part get(int index) {
    int chunk = chunkOf(index);
    return chunks[chunk][index - starts[chunk]];
  }

  @Override
  public int size() {
    return starts[chunks.length];
  }

  @Override
  public Iterator<Part> iterator() {
    return new Iterator<>() {
      private int chunk;
      private int at;

      @Override
      public boolean hasNext() {
        return chunk < chunks.length;
      }

      @Override
      public Part next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        Part part = chunks[chunk][at++];
        if (at == chunks[chunk].length) {
          chunk++;
          at = 0;
        }
        return part;
      }
    };
  }
}
