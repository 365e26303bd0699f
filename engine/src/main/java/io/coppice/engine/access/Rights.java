package io.coppice.engine.access;

import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.statement.AccessStatement;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Privileges on everything, on databases, tables and columns, as a tree. A name without a node has
 * what its parent has, so a node with less than its parent is a partial revoke. Immutable.
 */
public final class Rights {
  public static final Rights NONE = new Rights(new BitSet(), new BitSet(), new TreeMap<>());

  private final BitSet granted;
  private final BitSet grantable;
  private final NavigableMap<String, Rights> children;

  /** One line of SHOW GRANTS; for a revoke, {@code option} means that only the option is taken. */
  public record Entry(boolean revoke, boolean option, Right right) {}

  private Rights(BitSet granted, BitSet grantable, NavigableMap<String, Rights> children) {
    this.granted = granted;
    this.grantable = grantable;
    this.children = children;
    children
        .values()
        .removeIf(
            child ->
                child.children.isEmpty()
                    && child.granted.equals(granted)
                    && child.grantable.equals(grantable));
  }

  public static Rights of(List<Right> rights, boolean option) {
    Rights all = NONE;
    for (Right right : rights) {
      BitSet bits = right.privilege().bits(right.path().size());
      Rights one = new Rights(bits, option ? bits : NONE.grantable, new TreeMap<>());
      for (int i = right.path().size() - 1; i >= 0; i--) {
        one =
            new Rights(
                NONE.granted, NONE.grantable, new TreeMap<>(Map.of(right.path().get(i), one)));
      }
      all = all.plus(one);
    }
    return all;
  }

  /** The rights after a GRANT or REVOKE of privileges. */
  public Rights after(AccessStatement.Grant grant) {
    if (!grant.revoke()) {
      return (grant.replace() ? NONE : this).plus(of(grant.rights(), grant.option()));
    }
    Rights taken = of(grant.rights(), true);
    return combine(
        taken, grant.option() ? (own, other) -> {} : BitSet::andNot, BitSet::andNot, true);
  }

  public Rights plus(Rights other) {
    return combine(other, BitSet::or, BitSet::or, true);
  }

  /** What both have. */
  Rights common(Rights other) {
    return combine(other, BitSet::and, BitSet::and, false);
  }

  Rights minus(Rights other) {
    return combine(other, BitSet::andNot, BitSet::andNot, true);
  }

  /** What may be passed on, with or without the option. */
  Rights grantable(boolean option) {
    NavigableMap<String, Rights> below = new TreeMap<>();
    children.forEach((name, child) -> below.put(name, child.grantable(option)));
    return new Rights(grantable, option ? grantable : NONE.grantable, below);
  }

  /** With {@code keepsOwn}, the operations change nothing where the other side has no bits. */
  private Rights combine(
      Rights other,
      BiConsumer<BitSet, BitSet> ofGrants,
      BiConsumer<BitSet, BitSet> ofOptions,
      boolean keepsOwn) {
    NavigableMap<String, Rights> below = new TreeMap<>();
    // A grant deep in the tree leaves the other branches as they are, however many there are.
    boolean sparse = other.granted.isEmpty() && keepsOwn;
    if (sparse) {
      below.putAll(children);
      other.children.keySet().forEach(below::remove);
    }
    for (Rights side : sparse ? List.of(other) : List.of(this, other)) {
      for (String name : side.children.keySet()) {
        below.computeIfAbsent(
            name, any -> child(name).combine(other.child(name), ofGrants, ofOptions, keepsOwn));
      }
    }
    BitSet grants = (BitSet) granted.clone();
    BitSet options = (BitSet) grantable.clone();
    ofGrants.accept(grants, other.granted);
    ofOptions.accept(options, other.grantable);
    return new Rights(grants, options, below);
  }

  private Rights child(String name) {
    Rights own = children.get(name);
    return own != null
        ? own
        : children.isEmpty() ? this : new Rights(granted, grantable, NONE.children);
  }

  /** The rights on something, as if that were everything. */
  Rights at(List<String> path) {
    Rights node = this;
    for (String name : path) {
      node = node.child(name);
    }
    return node;
  }

  /** These rights with others on something. */
  private Rights with(List<String> path, Rights node) {
    if (path.isEmpty()) {
      return node;
    }
    NavigableMap<String, Rights> below = new TreeMap<>(children);
    below.put(path.get(0), child(path.get(0)).with(path.subList(1, path.size()), node));
    return new Rights(granted, grantable, below);
  }

  /**
   * The privileges that are withheld on a database or table and within it: those revoked from a
   * wider grant, and those granted on only some columns of a table.
   */
  Rights withheld(List<String> path) {
    BitSet grants = new BitSet();
    BitSet options = new BitSet();
    for (int depth = 0; depth < path.size(); depth++) {
      Rights above = at(path.subList(0, depth));
      grants.or(above.granted);
      options.or(above.grantable);
    }
    BitSet possible = Privilege.ALL.bits(path.size());
    return at(path).withheld(grants, options, possible, path.size());
  }

  private Rights withheld(BitSet grantsAbove, BitSet optionsAbove, BitSet possible, int depth) {
    BitSet grants = (BitSet) grantsAbove.clone();
    BitSet options = (BitSet) optionsAbove.clone();
    grants.or(granted);
    options.or(grantable);
    if (depth + 1 == Privilege.COLUMN_DEPTH) {
      children.values().forEach(column -> grants.or(column.granted));
    }
    NavigableMap<String, Rights> below = new TreeMap<>();
    children.forEach(
        (name, child) -> below.put(name, child.withheld(grants, options, possible, depth + 1)));
    BitSet lacking = without(grants, granted);
    BitSet lackingOptions = without(options, grantable);
    lackingOptions.or(lacking);
    lacking.and(possible);
    lackingOptions.and(possible);
    return new Rights(lacking, lackingOptions, below);
  }

  /** The tables that have other rights than their databases. */
  Stream<List<String>> tables() {
    return children.entrySet().stream()
        .flatMap(
            database ->
                database.getValue().children.keySet().stream()
                    .map(table -> List.of(database.getKey(), table)));
  }

  /** The privileges that partial revokes take from a table and its columns. */
  Rights revokedOn(List<String> table) {
    Rights both = at(table.subList(0, 1)).withoutChildren().plus(at(table).withoutChildren());
    return both.minus(at(table));
  }

  /** The rights of a table without one privilege. */
  Rights except(Privilege privilege) {
    BitSet bits = privilege.bits(2);
    return combine(new Rights(bits, bits, NONE.children), BitSet::andNot, BitSet::andNot, false);
  }

  private Rights withoutChildren() {
    return new Rights(granted, grantable, NONE.children);
  }

  /** These rights without those that {@link #withheld} has found, on something. */
  Rights without(List<String> path, Rights withheld) {
    return withheld.equals(NONE)
        ? this
        : with(path, at(path).combine(withheld, BitSet::andNot, BitSet::andNot, false));
  }

  /**
   * These rights after RENAME COLUMN. The new name has at most the rights that the column had.
   *
   * @param granting whether a name without rights of its own gets the column's grants
   */
  Rights withColumnRenamed(List<String> table, String from, String to, boolean granting) {
    Rights node = at(table);
    if (node.children.isEmpty()) {
      return this;
    }
    NavigableMap<String, Rights> columns = new TreeMap<>(node.children);
    // A revoke that is older than its column may name a subcolumn.
    Stream<String> within = columns.keySet().stream().filter(name -> name.startsWith(from + "."));
    for (String old : Stream.concat(Stream.of(from), within).toList()) {
      String name = to + old.substring(from.length());
      boolean free = granting && !node.children.containsKey(name);
      columns.put(name, free ? node.child(old) : node.child(old).common(node.child(name)));
    }
    return with(table, new Rights(node.granted, node.grantable, columns));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Rights rights
        && granted.equals(rights.granted)
        && grantable.equals(rights.grantable)
        && children.equals(rights.children);
  }

  @Override
  public int hashCode() {
    return Objects.hash(granted, grantable, children);
  }

  /** Whether a privilege is granted on something and on all that is in it. */
  public boolean has(Privilege privilege, List<String> path) {
    return at(path).everywhere(privilege);
  }

  /** The names inside something on which a privilege is revoked that it has itself. */
  List<String> revokedIn(Privilege privilege, List<String> path) {
    Rights node = at(path);
    return node.children.keySet().stream()
        .filter(
            name -> privilege.isIn(node.granted) && !node.children.get(name).everywhere(privilege))
        .toList();
  }

  private boolean everywhere(Privilege privilege) {
    if (!privilege.isIn(granted)) {
      return false;
    }
    for (Rights child : children.values()) {
      if (!child.everywhere(privilege)) {
        return false;
      }
    }
    return true;
  }

  /** Whether a privilege is granted on something, whatever is revoked within it. */
  boolean begins(Privilege privilege, List<String> path) {
    return privilege.isIn(at(path).granted);
  }

  /** Whether one of some bits is granted on something, or on anything in it. */
  boolean hasAny(BitSet bits, List<String> path) {
    Rights node = at(path);
    return node.granted.intersects(bits)
        || node.children.values().stream().anyMatch(child -> child.hasAny(bits, List.of()));
  }

  /** Whether one of some bits is granted on each thing in something. */
  boolean hasAnyOnEach(BitSet bits, List<String> path) {
    Rights node = at(path);
    return node.granted.intersects(bits)
        && node.children.values().stream().allMatch(child -> child.hasAnyOnEach(bits, List.of()));
  }

  /** The grants and revokes that give these rights when they are applied in order. */
  public List<Entry> entries() {
    List<Entry> entries = new ArrayList<>();
    collect(NONE, List.of(), entries);
    return entries;
  }

  private void collect(Rights parent, List<String> path, List<Entry> to) {
    BitSet revoked = without(parent.granted, granted);
    BitSet withOption = without(grantable, parent.grantable);
    add(true, false, revoked, path, to);
    add(true, true, without(without(parent.grantable, grantable), revoked), path, to);
    add(false, false, without(without(granted, parent.granted), withOption), path, to);
    add(false, true, withOption, path, to);
    int first = to.size();
    children.forEach(
        (name, child) ->
            child.collect(this, Stream.concat(path.stream(), Stream.of(name)).toList(), to));
    if (path.size() == 2) { // the columns of one privilege are written together
      to.subList(first, to.size())
          .sort(
              Comparator.comparing((Entry one) -> !one.revoke())
                  .thenComparing(Entry::option)
                  .thenComparingInt(one -> Privilege.all().indexOf(one.right().privilege())));
    }
  }

  private static void add(
      boolean revoke, boolean option, BitSet bits, List<String> path, List<Entry> to) {
    Privilege.covering(bits).stream()
        .sorted(Comparator.comparing(Privilege::parameterized))
        .forEach(one -> to.add(new Entry(revoke, option, new Right(one, path))));
  }

  private static BitSet without(BitSet some, BitSet others) {
    BitSet rest = (BitSet) some.clone();
    rest.andNot(others);
    return rest;
  }
}
