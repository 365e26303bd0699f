package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * The tokens of some rows, in memory. One array of bytes holds each token behind its length, and
 * behind it the first of a chain of slices. The slices hold varints: how far each row is behind the
 * one before it, or behind -1. No such byte is 0, so 0 is free room. A slice ends with its level
 * and the place of the next.
 *
 * <p>It has its own hash table, whose slot holds a short token and the end of its chain. With a
 * {@code BytesTable}, adding the tokens of a large vocabulary takes 10 to 30 % longer.
 */
final class TokenTable {
  private static final long MIX = 0x9E3779B97F4A7C15L;

  /** Tokens of up to so many bytes are their own key. */
  private static final int SHORT_BYTES = 7;

  /** A token's place and sort key, with room to grow. */
  private static final int TOKEN_BYTES = 16;

  private static final int PLACE_BITS = 28;

  /** The most that {@link #heapBytes} may be before tokens are added. */
  static final long MAX_BYTES = 1L << PLACE_BITS;

  /** The bytes for rows in a slice of level 1 are 4, and each level has twice as many. */
  private static final int LAST_LEVEL = 9;

  private static final int LINK_BYTES = 5;

  /** The most tokens that are added at once. */
  static final int BATCH_TOKENS = 256;

  /**
   * Two words a slot. The first is a short token under its length, or the hash of a longer one
   * above its place. The second is where its next byte goes, above the last row that had it.
   */
  private long[] slots = new long[2 * 64];

  private int shift = 64 - 6;
  private byte[] pool = new byte[1024];
  private int used;

  /** Where each token is. */
  private int[] places = new int[64];

  private int tokenCount;
  private long heapBytes;
  private final long[] keys = new long[BATCH_TOKENS];
  private final int[] homes = new int[BATCH_TOKENS];

  /** Keeps the JIT from leaving out the loop that touches memory. */
  @SuppressWarnings("unused")
  private long unused;

  /** The heap that this and its sorting need, about. */
  long heapBytes() {
    return heapBytes;
  }

  /**
   * Notes tokens of a text. Rows do not descend. A rare token misses the processor's caches twice.
   * So a short loop first touches what will be needed, in which those misses overlap.
   *
   * @param text with eight bytes to spare behind the last token
   * @param tokens three numbers each: where it begins, its size, and its row
   */
  @SuppressWarnings("ReferenceEquality")
  void add(byte[] text, int[] tokens, int count) {
    long touched = 0;
    for (int i = 0; i < count; i++) {
      keys[i] = key(text, tokens[3 * i], tokens[3 * i + 1]);
      homes[i] = home(keys[i]);
    }
    for (int i = 0; i < count; i++) {
      touched += pool[(int) (slots[homes[i] + 1] >>> 32)];
    }
    unused = touched;
    long[] before = slots;
    for (int i = 0; i < count; i++) {
      int at = slots == before ? homes[i] : home(keys[i]);
      if (slots[at] != keys[i] || keys[i] < 0) {
        at = find(at, keys[i], text, tokens[3 * i], tokens[3 * i + 1]);
      }
      append(at, tokens[3 * i + 2]);
    }
  }

  private void append(int at, int row) {
    long value = slots[at + 1];
    int next = (int) (value >>> 32);
    int step = row - (int) value;
    if (step == 0) {
      return;
    }
    for (; step >= 0x80; step >>>= 7) {
      next = put(next, step | 0x80);
    }
    slots[at + 1] = (long) put(next, step) << 32 | row;
  }

  /** Writes a byte of a chain, and returns where the next goes. */
  private int put(int place, int value) {
    int at = pool[place] == 0 ? place : link(place);
    pool[at] = (byte) value;
    return at + 1;
  }

  private int link(int end) {
    int next = slice(Math.min(LAST_LEVEL, pool[end] + 1), 0);
    Memory.putInt(pool, end + 1, next);
    return next;
  }

  /** Takes room for some bytes and a slice behind them, and returns where it begins. */
  private int slice(int level, int before) {
    int start = used;
    used = Math.toIntExact((long) start + before + (2 << level) + LINK_BYTES);
    if (used > pool.length - 8) {
      pool = Heap.copyOf(pool, Math.toIntExact(Math.max(used + 8L, 2L * start)));
    }
    pool[used - LINK_BYTES] = (byte) level;
    heapBytes = 2L * used + 8L * slots.length + (long) TOKEN_BYTES * tokenCount;
    return start;
  }

  private int home(long key) {
    long mixed = (key < 0 ? key >>> PLACE_BITS : key) * MIX;
    return (int) ((mixed ^ mixed >>> 32) * MIX >>> shift) << 1;
  }

  /** The first word of a token's slot, without its place. */
  private static long key(byte[] text, int from, int size) {
    if (size <= SHORT_BYTES) {
      return (long) size << 56 | (Memory.getLong(text, from) & ~(-1L << 8 * size));
    }
    long hash = size;
    for (int at = from; at < from + size - 8; at += 8) {
      hash = (hash ^ Memory.getLong(text, at)) * MIX;
      hash ^= hash >>> 32;
    }
    hash = (hash ^ Memory.getLong(text, from + size - 8)) * MIX;
    return (hash | Long.MIN_VALUE) & -1L << PLACE_BITS;
  }

  private int find(int home, long key, byte[] text, int from, int size) {
    long[] table = slots;
    for (int at = home; table[at] != 0; at = (at + 2) & (table.length - 1)) {
      if (key > 0
          ? table[at] == key
          : (table[at] ^ key) >>> PLACE_BITS == 0 && is(place(table[at]), text, from, size)) {
        return at;
      }
    }
    return insert(key > 0 ? key : key | used, text, from, size);
  }

  private static int place(long key) {
    return (int) key & ((1 << PLACE_BITS) - 1);
  }

  private boolean is(int place, byte[] text, int from, int size) {
    if (Memory.getInt(pool, place) != size) {
      return false;
    }
    long differing = Memory.getLong(pool, place + size - 4) ^ Memory.getLong(text, from + size - 8);
    for (int i = 0; i < size - 8; i += 8) {
      differing |= Memory.getLong(pool, place + 4 + i) ^ Memory.getLong(text, from + i);
    }
    return differing == 0;
  }

  private int insert(long key, byte[] text, int from, int size) {
    if (4 * tokenCount >= slots.length) {
      long[] old = slots;
      slots = Heap.longs(2 * old.length);
      shift--;
      for (int i = 0; i < old.length; i += 2) {
        if (old[i] != 0) {
          occupy(old[i], old[i + 1]);
        }
      }
    }
    if (tokenCount == places.length) {
      places = Heap.copyOf(places, 2 * places.length);
    }
    int place = slice(1, Math.addExact(4, size));
    places[tokenCount++] = place;
    Memory.putInt(pool, place, size);
    System.arraycopy(text, from, pool, place + 4, size);
    return occupy(key, (place + 4L + size) << 32 | 0xFFFFFFFFL);
  }

  private int occupy(long key, long value) {
    int at = home(key);
    while (slots[at] != 0) {
      at = (at + 2) & (slots.length - 1);
    }
    slots[at] = key;
    slots[at + 1] = value;
    return at;
  }

  /** The tokens in byte order with their rows. Nothing more may be added. */
  Sorted sorted() {
    slots = null;
    return new Sorted(order());
  }

  /** The table as a run. */
  final class Sorted extends TokenRun {
    private final long[] order;
    private final int[] rows = new int[2 << LAST_LEVEL];
    private int next;

    /** The slice that is being read. */
    private int start;

    private int end;

    private Sorted(long[] order) {
      this.order = order;
    }

    @Override
    boolean next() {
      if (next == order.length) {
        return false;
      }
      int place = place(order[next++]);
      token(pool, place + 4, place + 4 + Memory.getInt(pool, place));
      start = to;
      end = to + 4;
      return true;
    }

    /** Where the varints of the slice end. */
    private int filled() {
      int at = end;
      while (pool[at - 1] == 0) {
        at--;
      }
      return at;
    }

    private boolean nextSlice() {
      start = Memory.getInt(pool, end + 1);
      end = start + (2 << Math.min(LAST_LEVEL, pool[end] + 1));
      return start != 0;
    }

    /** Appends the varints of the present token. */
    void copyRows(ByteWriter out) {
      do {
        out.bytes(pool, start, filled() - start);
      } while (nextSlice());
    }

    @Override
    void rows(Rows taker) throws IOException {
      byte[] bytes = pool;
      int row = -1;
      int bits = 0;
      do {
        int count = 0;
        for (int at = start, last = filled(); at < last; at++) {
          byte b = bytes[at];
          row += (b & 0x7f) << bits;
          rows[count] = row;
          count += ~b >>> 31;
          bits = (bits + 7) & b >> 31;
        }
        taker.add(rows, 0, count);
      } while (nextSlice());
    }
  }

  private record Tie(int from, int to, int depth) {}

  /** Sorts by four bytes at a time. A key has these, how many bytes are left, and the place. */
  private long[] order() {
    long[] keys = Heap.longs(tokenCount);
    Arrays.setAll(keys, number -> places[number]);
    Deque<Tie> ties = new ArrayDeque<>();
    ties.push(new Tie(0, tokenCount, 0));
    while (!ties.isEmpty()) {
      Tie tie = ties.pop();
      for (int i = tie.from; i < tie.to; i++) {
        int place = place(keys[i]);
        int left = Math.min(5, Memory.getInt(pool, place) - tie.depth);
        long four = Memory.getInt(pool, place + 4 + tie.depth) & ~(-1L << 8 * left);
        long ordered = Integer.toUnsignedLong(Integer.reverseBytes((int) four));
        keys[i] = (ordered << 3 | left) << PLACE_BITS | place;
      }
      Arrays.sort(keys, tie.from, tie.to);
      for (int from = tie.from, to = from + 1; from < tie.to; from = to++) {
        while (to < tie.to && (keys[to] ^ keys[from]) >>> PLACE_BITS == 0) {
          to++;
        }
        if (to - from > 1) {
          ties.push(new Tie(from, to, tie.depth + 4));
        }
      }
    }
    return keys;
  }
}
