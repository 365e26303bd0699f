package io.coppice.base.table;

import io.coppice.base.bytes.Heap;

/**
 * Tells that a key is not in a set, by its hash of 64 bits. It takes 16 bits for each key, and
 * passes about one in 700 of the absent keys. A key's eight bits lie in four neighbouring words. It
 * is never stored. Any thread may read it once it is filled.
 */
public final class BloomFilter {
  private static final int BLOCK_WORDS = 4;
  private static final int BLOCK_KEYS = 16;

  private final long[] words;

  /** An empty filter for so many keys. */
  public BloomFilter(int keyCount) {
    this.words = Heap.longs(wordCount(keyCount));
  }

  private static int wordCount(int keyCount) {
    return (1 + Math.max(0, keyCount - 1) / BLOCK_KEYS) * BLOCK_WORDS;
  }

  /** The heap that a filter for so many keys takes. */
  public static long sizeBytes(int keyCount) {
    return (long) Long.BYTES * wordCount(keyCount);
  }

  public void add(long hash) {
    long mixed = mix(hash);
    int first = firstWord(mixed);
    for (int i = 0; i < BLOCK_WORDS; i++) {
      words[first + i] |= bits(mixed, i);
    }
  }

  /** False only for a hash that was not added. */
  public boolean mayHave(long hash) {
    long mixed = mix(hash);
    int first = firstWord(mixed);
    long missing = 0;
    for (int i = 0; i < BLOCK_WORDS; i++) {
      missing |= bits(mixed, i) & ~words[first + i];
    }
    return missing == 0;
  }

  private static long mix(long hash) {
    long mixed = (hash ^ hash >>> 32) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ mixed >>> 29) * 0xBF58476D1CE4E5B9L;
    return mixed ^ mixed >>> 32;
  }

  private int firstWord(long mixed) {
    long share = mixed * 0x94D049BB133111EBL >>> 32;
    return (int) (share * (words.length / BLOCK_WORDS) >>> 32) * BLOCK_WORDS;
  }

  /** A shift takes only the lowest six bits of its distance. */
  private static long bits(long mixed, int word) {
    return 1L << (mixed >>> 12 * word) | 1L << (mixed >>> 12 * word + 6);
  }
}
