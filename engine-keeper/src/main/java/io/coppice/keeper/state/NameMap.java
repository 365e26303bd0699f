package io.coppice.keeper.state;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * An immutable B-tree of values, sorted by their names. A change copies one page on each level and
 * shares the others. Pages are split when full and dropped when empty, but never merged.
 */
public final class NameMap<V extends NameMap.Named> {
  private static final int PAGE_SIZE = 32;

  /** A value that carries its key. */
  public interface Named {
    String name();
  }

  /** A value that is only its key. */
  public record Name(String name) implements Named {}

  private record Branch<V extends Named>(String name, NameMap<V> page) implements Named {}

  // A leaf has values. An inner page has branches, each named by a lower bound of its names.
  private final List<V> values;
  private final List<Branch<V>> branches;
  private final int size;

  private NameMap(List<V> values, List<Branch<V>> branches, int size) {
    this.values = values;
    this.branches = branches;
    this.size = size;
  }

  static <V extends Named> NameMap<V> empty() {
    return leaf(List.of());
  }

  /** A map of values that are sorted by name already. */
  static <V extends Named> NameMap<V> ofSorted(List<V> sorted) {
    List<Branch<V>> level = new ArrayList<>();
    for (int i = 0; i < sorted.size(); i += PAGE_SIZE) {
      level.add(leaf(page(sorted, i, i + PAGE_SIZE)).branch());
    }
    while (level.size() > 1) {
      List<Branch<V>> above = new ArrayList<>();
      for (int i = 0; i < level.size(); i += PAGE_SIZE) {
        above.add(inner(page(level, i, i + PAGE_SIZE)).branch());
      }
      level = above;
    }
    return level.isEmpty() ? empty() : level.get(0).page();
  }

  private static <T> List<T> page(List<T> all, int from, int to) {
    return new ArrayList<>(all.subList(from, Math.min(to, all.size())));
  }

  private static <V extends Named> NameMap<V> leaf(List<V> values) {
    return new NameMap<>(values, null, values.size());
  }

  private static <V extends Named> NameMap<V> inner(List<Branch<V>> branches) {
    int size = 0;
    for (Branch<V> branch : branches) {
      size += branch.page().size;
    }
    return new NameMap<>(null, branches, size);
  }

  private Branch<V> branch() {
    return new Branch<>(values != null ? values.get(0).name() : branches.get(0).name(), this);
  }

  private static int search(List<? extends Named> items, int from, String name) {
    int low = from;
    int high = items.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = items.get(middle).name().compareTo(name);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  /** The first branch takes all names below the second, whatever its own name is. */
  private int branchOf(String name) {
    int at = search(branches, 1, name);
    return at >= 0 ? at : -at - 2;
  }

  public int size() {
    return size;
  }

  /** The value of that name, or null. */
  public V get(String name) {
    NameMap<V> page = this;
    while (page.values == null) {
      page = page.branches.get(page.branchOf(name)).page();
    }
    int at = search(page.values, 0, name);
    return at < 0 ? null : page.values.get(at);
  }

  /** Visits the values in the order of their names. */
  public void forEach(Consumer<V> action) {
    if (values != null) {
      values.forEach(action);
    } else {
      branches.forEach(branch -> branch.page().forEach(action));
    }
  }

  /** Adds a value, or replaces the one of its name. */
  NameMap<V> with(V value) {
    NameMap<V> root = put(value);
    return root.overfull() ? inner(root.halves()) : root;
  }

  private NameMap<V> put(V value) {
    if (values != null) {
      int at = search(values, 0, value.name());
      List<V> copy = new ArrayList<>(values);
      if (at >= 0) {
        copy.set(at, value);
      } else {
        copy.add(-at - 1, value);
      }
      return leaf(copy);
    }
    int at = branchOf(value.name());
    Branch<V> old = branches.get(at);
    NameMap<V> page = old.page().put(value);
    List<Branch<V>> copy = new ArrayList<>(branches);
    if (page.overfull()) {
      List<Branch<V>> halves = page.halves();
      copy.set(at, new Branch<>(old.name(), halves.get(0).page()));
      copy.add(at + 1, halves.get(1));
    } else {
      copy.set(at, new Branch<>(old.name(), page));
    }
    return new NameMap<>(null, copy, size + page.size - old.page().size);
  }

  private boolean overfull() {
    return (values != null ? values.size() : branches.size()) > PAGE_SIZE;
  }

  private List<Branch<V>> halves() {
    int half = PAGE_SIZE / 2;
    int end = PAGE_SIZE + 1;
    return values != null
        ? List.of(leaf(page(values, 0, half)).branch(), leaf(page(values, half, end)).branch())
        : List.of(
            inner(page(branches, 0, half)).branch(), inner(page(branches, half, end)).branch());
  }

  /** Removes the value of that name, if there is one. */
  NameMap<V> without(String name) {
    if (values != null) {
      int at = search(values, 0, name);
      if (at < 0) {
        return this;
      }
      List<V> copy = new ArrayList<>(values);
      copy.remove(at);
      return leaf(copy);
    }
    int at = branchOf(name);
    Branch<V> old = branches.get(at);
    NameMap<V> page = old.page().without(name);
    List<Branch<V>> copy = new ArrayList<>(branches);
    if (page.size == 0) {
      copy.remove(at);
    } else {
      copy.set(at, new Branch<>(old.name(), page));
    }
    return copy.size() == 1
        ? copy.get(0).page()
        : new NameMap<>(null, copy, size + page.size - old.page().size);
  }
}
