package io.coppice.keeper.state;

import io.coppice.keeper.wire.MalformedPacketException;
import java.util.Arrays;

/**
 * A tree's znodes in buckets, by a hash of their paths. Bucket 1 holds all znodes, and bucket
 * {@code b} splits into {@code 4b} to {@code 4b + 3}. Unlike directories, buckets are balanced
 * whatever the shape of the tree. Immutable; it takes 24 bytes for each znode.
 */
final class PathIndex {
  static final int ALL = 1;
  static final int FAN_OUT = 4;

  private static final int KEY_BITS = 30;

  /** In depth-first order. */
  private final Znode[] nodes;

  private final int[] parents;

  /** Sorted: the key of a path in the high half, and its place in {@link #nodes} in the low one. */
  private final long[] order;

  /** The sums of the hashes of the znodes before each place of {@link #order}. */
  private final long[] sums;

  private int count;

  PathIndex(Tree tree) {
    nodes = new Znode[tree.znodeCount()];
    parents = new int[nodes.length];
    order = new long[nodes.length];
    sums = new long[nodes.length + 1];
    add(tree.root, 0, 0);
    Arrays.sort(order);
    for (int at = 0; at < order.length; at++) {
      sums[at + 1] = sums[at] + node(at).hash;
    }
  }

  /** The hash of a path is part of the protocol between members. */
  private void add(Znode node, int parent, long parentHash) {
    long hash = (parentHash + node.name.hashCode() + 1) * 0x9E3779B97F4A7C15L;
    hash = (hash ^ (hash >>> 32)) * 0xD6E8FEB86659FD93L;
    long own = hash ^ (hash >>> 32);
    int place = count++;
    nodes[place] = node;
    parents[place] = parent;
    order[place] = ((own >>> (Long.SIZE - KEY_BITS)) << 32) | place;
    node.children.forEach(child -> add(child, place, own));
  }

  private static int bits(int bucket) {
    if (bucket < ALL) {
      throw new MalformedPacketException("there is no bucket " + bucket);
    }
    return 31 - Integer.numberOfLeadingZeros(bucket);
  }

  static boolean splits(int bucket) {
    return bits(bucket) + 2 <= KEY_BITS;
  }

  /** The place of a bucket's first znode. */
  int from(int bucket) {
    return first(bucket, 0);
  }

  /** The place behind its last. */
  int to(int bucket) {
    return first(bucket, 1);
  }

  private int first(int bucket, int next) {
    int bits = bits(bucket);
    long key = (bucket - (1L << bits) + next) << (KEY_BITS - bits);
    int at = Arrays.binarySearch(order, key << 32);
    return at < 0 ? -at - 1 : at;
  }

  /** Half of the sum of a bucket's hashes. The whole digest is compared at the end. */
  int digest(int bucket) {
    return Long.hashCode(sums[to(bucket)] - sums[from(bucket)]);
  }

  Znode node(int at) {
    return nodes[(int) order[at]];
  }

  String path(int at) {
    return pathOf((int) order[at]);
  }

  private String pathOf(int place) {
    return place == 0 ? "/" : Tree.childOf(pathOf(parents[place]), nodes[place].name);
  }
}
