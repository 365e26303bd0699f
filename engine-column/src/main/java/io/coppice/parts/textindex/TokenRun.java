package io.coppice.parts.textindex;

import io.coppice.parts.format.RoaringBytes;
import java.io.IOException;
import java.util.Arrays;

/** Distinct tokens in byte order, each with its rows. */
abstract class TokenRun {
  /** Takes rows in ascending order. */
  interface Rows {
    /** The words of a bitmap of 65,536 rows. */
    int CONTAINER_WORDS = 1 << 10;

    void add(int[] rows, int from, int to) throws IOException;

    /**
     * Takes the rows of a container, of which there are more than {@link RoaringBytes#MAX_LISTED}.
     *
     * @param firstRow of the first bit, a multiple of 65,536
     * @param words borrowed
     */
    default void addBits(int firstRow, long[] words) throws IOException {
      int[] rows = new int[Long.SIZE];
      for (int word = 0; word < words.length; word++) {
        add(rows, 0, rowsOf(words[word], firstRow + Long.SIZE * word, rows, 0));
      }
    }
  }

  /** Appends the rows of the bits of a word to an array, and returns where they end. */
  static int rowsOf(long word, int firstRow, int[] rows, int from) {
    int to = from;
    for (long bits = word; bits != 0; bits &= bits - 1) {
      rows[to++] = firstRow + Long.numberOfTrailingZeros(bits);
    }
    return to;
  }

  /** How many bits are set in some words. */
  static int bitCount(long[] words, int from, int to) {
    int count = 0;
    for (int word = from; word < to; word++) {
      count += Long.bitCount(words[word]);
    }
    return count;
  }

  /** The row of the last bit that is set, of which there is one. */
  static int lastRowOf(int firstRow, long[] words) {
    int word = words.length - 1;
    while (words[word] == 0) {
      word--;
    }
    return firstRow + Long.SIZE * word + (Long.SIZE - 1 - Long.numberOfLeadingZeros(words[word]));
  }

  /** The present token is {@code text[from, to)}. */
  byte[] text;

  int from;
  int to;

  /** Goes to the next token, if there is one. */
  abstract boolean next() throws IOException;

  /** Gives the rows of the present token. It is called once for each. */
  abstract void rows(Rows to) throws IOException;

  final void token(byte[] text, int from, int to) {
    this.text = text;
    this.from = from;
    this.to = to;
  }

  final int compareToken(TokenRun other) {
    return Arrays.compareUnsigned(text, from, to, other.text, other.from, other.to);
  }
}
