package io.coppice.engine.catalog;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;

/**
 * An immutable sorted map without nulls. A change makes a new map in logarithmic time, which shares
 * most of its weight-balanced tree with the old one.
 */
public final class PersistentMap<K, V> extends AbstractMap<K, V> {
  private final Class<K> keyType;
  private final Comparator<? super K> order;
  private final Node<K, V> root;

  /** Null stands for an empty tree. */
  private record Node<K, V>(Node<K, V> left, Entry<K, V> entry, Node<K, V> right, int size) {}

  private PersistentMap(Class<K> keyType, Comparator<? super K> order, Node<K, V> root) {
    this.keyType = keyType;
    this.order = order;
    this.root = root;
  }

  public static <K, V> PersistentMap<K, V> empty(Class<K> keyType, Comparator<? super K> order) {
    return new PersistentMap<>(keyType, order, null);
  }

  public PersistentMap<K, V> with(K key, V value) {
    return new PersistentMap<>(keyType, order, added(root, Map.entry(key, value)));
  }

  public PersistentMap<K, V> without(K key) {
    return new PersistentMap<>(keyType, order, removed(root, key));
  }

  @Override
  public V get(Object key) {
    for (Node<K, V> node = keyType.isInstance(key) ? root : null; node != null; ) {
      int side = order.compare(keyType.cast(key), node.entry.getKey());
      if (side == 0) {
        return node.entry.getValue();
      }
      node = side < 0 ? node.left : node.right;
    }
    return null;
  }

  @Override
  public boolean containsKey(Object key) {
    return get(key) != null;
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return sizeOf(root);
      }

      @Override
      public Iterator<Entry<K, V>> iterator() {
        return new InOrder<>(root);
      }
    };
  }

  private static final class InOrder<K, V> implements Iterator<Entry<K, V>> {
    private final Deque<Node<K, V>> path = new ArrayDeque<>();

    InOrder(Node<K, V> root) {
      descend(root);
    }

    private void descend(Node<K, V> from) {
      for (Node<K, V> node = from; node != null; node = node.left) {
        path.push(node);
      }
    }

    @Override
    public boolean hasNext() {
      return !path.isEmpty();
    }

    @Override
    public Entry<K, V> next() {
      Node<K, V> node = path.pop();
      descend(node.right);
      return node.entry;
    }
  }

  private Node<K, V> added(Node<K, V> node, Entry<K, V> entry) {
    if (node == null) {
      return node(null, entry, null);
    }
    int side = order.compare(entry.getKey(), node.entry.getKey());
    if (side == 0) {
      return node(node.left, entry, node.right);
    }
    return side < 0
        ? balanced(added(node.left, entry), node.entry, node.right)
        : balanced(node.left, node.entry, added(node.right, entry));
  }

  private Node<K, V> removed(Node<K, V> node, K key) {
    if (node == null) {
      return null;
    }
    int side = order.compare(key, node.entry.getKey());
    if (side != 0) {
      return side < 0
          ? balanced(removed(node.left, key), node.entry, node.right)
          : balanced(node.left, node.entry, removed(node.right, key));
    }
    if (node.right == null) {
      return node.left;
    }
    Entry<K, V> next = new InOrder<>(node.right).next();
    return balanced(node.left, next, removed(node.right, next.getKey()));
  }

  /** Rotates if one side weighs more than three times the other. */
  private Node<K, V> balanced(Node<K, V> left, Entry<K, V> entry, Node<K, V> right) {
    if (weight(right) > 3 * weight(left)) {
      Node<K, V> inner = right.left;
      return weight(inner) < 2 * weight(right.right)
          ? node(node(left, entry, inner), right.entry, right.right)
          : node(
              node(left, entry, inner.left),
              inner.entry,
              node(inner.right, right.entry, right.right));
    }
    if (weight(left) > 3 * weight(right)) {
      Node<K, V> inner = left.right;
      return weight(inner) < 2 * weight(left.left)
          ? node(left.left, left.entry, node(inner, entry, right))
          : node(
              node(left.left, left.entry, inner.left),
              inner.entry,
              node(inner.right, entry, right));
    }
    return node(left, entry, right);
  }

  private Node<K, V> node(Node<K, V> left, Entry<K, V> entry, Node<K, V> right) {
    return new Node<>(left, entry, right, sizeOf(left) + 1 + sizeOf(right));
  }

  private static int weight(Node<?, ?> node) {
    return node == null ? 1 : node.size + 1;
  }

  private static int sizeOf(Node<?, ?> node) {
    return node == null ? 0 : node.size;
  }
}
