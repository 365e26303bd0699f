package io.coppice.parts.column;

import io.coppice.base.check.Internal;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.List;

/**
 * Makes columns on the heap of what an {@link Encoding} reads. It is a tree of the same shape.
 * Counts may come from damaged data, so it takes much memory only for values that have turned out
 * to exist.
 *
 * @param <T> the form of a column
 */
@Internal
public interface Decoding<T> {
  /** So many bytes may be allocated for data that has not been read yet. */
  int TRUSTED_BYTES = 16 << 20;

  /** The decoding of an element of a tuple, or with 0 that of the elements of arrays. */
  Decoding<T> child(int index);

  /** An array of at least so many bytes, which may hold anything. */
  byte[] bytes(int sizeBytes);

  /** Reads so many values, each as wide as its type. */
  T fixedWidth(Source source, int rows) throws IOException;

  /** Reads a byte for each row, which is not 0 where the row is NULL; null if no row is. */
  boolean[] nulls(Source source, int rows) throws IOException;

  /** A column of no rows. */
  T empty();

  T nullable(T values, boolean[] nulls);

  /** Row {@code i} has the bytes from {@code offsets[i]} to {@code offsets[i + 1]}. */
  T strings(byte[] bytes, int[] offsets);

  /** As {@link #strings}, with elements. */
  T arrays(int[] offsets, T elements);

  T tuples(int rows, List<T> elements);

  /** So many rows that have the default, except those at some places, which have the values. */
  T sparse(int rows, int[] places, T values);

  /** Reads so many rows of an encoding that is {@link Encoding#coded}. */
  T coded(Encoding encoding, Encoding.Sources sources, int rows) throws IOException;
}
