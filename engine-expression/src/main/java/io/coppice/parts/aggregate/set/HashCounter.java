package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.function.LongConsumer;

/**
 * Counts distinct keys: up to 16 are kept in a list, then some in a set, and of more there is an
 * estimate. A state begins with a byte that says which: 1, 2 and 3; without a set 0 and 1.
 */
public final class HashCounter {
  private static final int MAX_LISTED = 16;
  private static final int SET_SLOTS = 256;

  /**
   * How keys are counted.
   *
   * @param keyBytes bytes of a key; those after the first eight are 0
   * @param hashBits of the hashes that the estimate is made of
   * @param precision bits of a hash that choose its bucket
   * @param mostInSet keys beyond which there is an estimate; 0 if there is never a set
   * @param hashed whether keys are hashes already
   */
  public record Form(int keyBytes, int hashBits, int precision, int mostInSet, boolean hashed) {
    public static Form combined(int precision, int hashBits) {
      int most = 1 << precision - (hashBits == 32 ? 4 : 5);
      return new Form(hashBits / 8, hashBits, precision, most, true);
    }

    public static Form estimated(int keyBytes, boolean hashed) {
      return new Form(keyBytes, 32, 12, 0, hashed);
    }

    /** Whether so many distinct keys are counted without an estimate, however often they come. */
    public boolean countsExactly(int keys) {
      return keys <= Math.max(MAX_LISTED, mostInSet - 1);
    }

    private boolean sets() {
      return mostInSet > 0;
    }

    private long hash(long key) {
      return hashed ? key : mixed(key);
    }

    /** ClickHouse's intHash32 without a salt. */
    private static int mixed(long value) {
      long key = ~value + (value << 18);
      key ^= Long.rotateRight(key, 31);
      key *= 21;
      key ^= Long.rotateRight(key, 11);
      key += key << 6;
      key ^= Long.rotateRight(key, 22);
      return (int) key;
    }
  }

  private final Form form;
  private long[] listed = Heap.longs(4);
  private int count;

  /** Has one group. */
  private NumberSets set;

  private HyperLogLog ranks;

  public HashCounter(Form form) {
    this.form = form;
  }

  /** Begins to estimate at once if so many distinct keys are about to come. */
  void expect(int keys) {
    if (ranks == null && keys > Math.max(MAX_LISTED, form.mostInSet())) {
      estimate();
    }
  }

  /** Adds the keys [from, to), cut by a mask. */
  public void addAll(long[] keys, int from, int to, long mask) {
    int i = from;
    while (i < to && ranks == null) {
      add(keys[i++] & mask);
      i = set == null ? i : set.addAll(0, keys, i, to, mask, form.mostInSet());
    }
    for (; i < to; i++) {
      ranks.add(form.hash(keys[i] & mask));
    }
  }

  public void add(long key) {
    if (ranks != null) {
      ranks.add(form.hash(key));
    } else {
      addExactly(key);
    }
  }

  private void addExactly(long key) {
    if (set == null) {
      for (int i = 0; i < count; i++) {
        if (listed[i] == key) {
          return;
        }
      }
      if (count < MAX_LISTED) {
        if (count == listed.length) {
          listed = Heap.copyOf(listed, 2 * count);
        }
        listed[count++] = key;
        return;
      }
      if (form.sets()) {
        makeSet();
      } else {
        estimate();
        ranks.add(form.hash(key));
        return;
      }
    }
    if (set.size(0) < form.mostInSet()) {
      set.add(0, key);
    } else {
      estimate();
      ranks.add(form.hash(key));
    }
  }

  private NumberSets emptySet() {
    NumberSets one = new NumberSets(NumberSets.Hashing.OWN, form.keyBytes(), SET_SLOTS, true);
    one.grow(1);
    return one;
  }

  private void makeSet() {
    set = emptySet();
    for (int i = 0; i < count; i++) {
      set.add(0, listed[i]);
    }
    count = 0;
  }

  private void estimate() {
    ranks = new HyperLogLog(form.precision(), form.hashBits());
    for (int i = 0; i < count; i++) {
      ranks.add(form.hash(listed[i]));
    }
    count = 0;
    if (set != null) {
      set.forEach(0, key -> ranks.add(form.hash(key)));
      set = null;
    }
  }

  public void merge(HashCounter other) {
    if (other.ranks != null) {
      if (ranks == null) {
        estimate();
      }
      ranks.merge(other.ranks);
    } else if (other.set != null) {
      if (set == null && ranks == null) {
        makeSet();
      }
      other.set.forEach(0, this::add);
    } else {
      for (int i = 0; i < other.count; i++) {
        add(other.listed[i]);
      }
    }
  }

  public long size() {
    if (ranks != null) {
      return ranks.estimate(form.sets() && form.precision() == 17);
    }
    return set != null ? set.size(0) : count;
  }

  public void save(ByteWriter to) {
    if (form.sets()) {
      to.u8(ranks != null ? 3 : set != null ? 2 : 1);
    } else {
      to.u8(ranks != null ? 1 : 0);
    }
    if (ranks != null) {
      ranks.save(to);
    } else if (set != null) {
      set.save(0, to);
    } else {
      to.varUInt(count);
      for (int i = 0; i < count; i++) {
        NumberVectors.write(listed[i], Math.min(8, form.keyBytes()), to);
        to.zeros(Math.max(0, form.keyBytes() - 8));
      }
    }
  }

  /**
   * Reads a state that has its keys, and gives each. Returns false and reads nothing if it has an
   * estimate instead.
   *
   * @param inOrder whether the keys must come in the order in which {@link #merge} adds them
   */
  public static boolean readKeys(Form form, ByteReader from, boolean inOrder, LongConsumer each) {
    boolean listed = from.peek() == (form.sets() ? 1 : 0);
    if (!listed && !(form.sets() && from.peek() == 2)) {
      return false;
    }
    if (inOrder && !listed) {
      read(form, from).set.forEach(0, each);
      return true;
    }
    from.skip(1);
    int most = listed ? MAX_LISTED : from.remaining() / form.keyBytes();
    for (int left = from.count("keys of a state", most); left > 0; left--) {
      each.accept(NumberVectors.read(from, form.keyBytes(), false));
      if (form.keyBytes() > Long.BYTES) {
        from.skip(form.keyBytes() - Long.BYTES);
      }
    }
    return true;
  }

  public static HashCounter read(Form form, ByteReader from) {
    HashCounter read = new HashCounter(form);
    int kind = from.u8() + (form.sets() ? 0 : 1);
    if (kind == 1) {
      int count = from.count("keys in a list", MAX_LISTED);
      for (int i = 0; i < count; i++) {
        read.add(NumberVectors.read(from, Math.min(8, form.keyBytes()), false));
        from.skip(Math.max(0, form.keyBytes() - 8));
      }
    } else if (kind == 2 && form.sets()) {
      read.set = read.emptySet();
      read.set.restore(0, from);
    } else if (kind == 3 || kind == 2) {
      read.ranks = HyperLogLog.read(form.precision(), form.hashBits(), from);
    } else {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of uniqCombined or uniqHLL12 is damaged: it has the unknown kind %s; compute the state again from the original rows",
          kind);
    }
    return read;
  }

  public long heapBytes() {
    return 64
        + 8L * listed.length
        + (set == null ? 0 : set.heapBytes())
        + (ranks == null ? 0 : ranks.heapBytes());
  }
}
