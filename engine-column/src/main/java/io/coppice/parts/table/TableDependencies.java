package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What in a table's definition is computed from which columns: keys, skip indexes, TTL rules and
 * the expressions of columns. ALTER, mutations, merges and ATTACH all ask this class, so they agree
 * on what a change reaches. A subcolumn such as {@code pos.x} counts as its column, and an ALIAS as
 * the columns of its expression.
 *
 * <p>Immutable.
 */
@Internal
public final class TableDependencies {
  private static final Set<String> USER_FUNCTIONS =
      Set.of(
          "currentuser", "current_user", "user", "session_user", "authenticateduser", "authuser");

  private final TableDefinition table;
  private final Map<String, ColumnDefinition> columns = new LinkedHashMap<>();

  private TableDependencies(TableDefinition table) {
    this.table = table;
    table.columns().forEach(column -> columns.put(column.name(), column));
  }

  /** The dependencies of a definition. */
  public static TableDependencies of(TableDefinition table) {
    return new TableDependencies(table);
  }

  /** The column that a name is, or is a subcolumn of; the name itself if there is none. */
  public static String owner(String name, Predicate<String> isColumn) {
    for (int end = name.length(); end > 0; end = name.lastIndexOf('.', end - 1)) {
      if (isColumn.test(name.substring(0, end))) {
        return name.substring(0, end);
      }
    }
    return name;
  }

  /**
   * The Nested that a column {@code n.x} belongs to: the part before the first dot. A name that
   * continues with a digit is an element of an array of tuples, which belongs to no Nested.
   */
  public static Optional<String> nestedTable(String column) {
    int dot = column.indexOf('.');
    if (dot <= 0 || dot == column.length() - 1 || Character.isDigit(column.charAt(dot + 1))) {
      return Optional.empty();
    }
    return Optional.of(column.substring(0, dot));
  }

  /** The columns that an expression names, in order of use. Virtual columns keep their names. */
  public Set<String> named(Expression expression) {
    return named(List.of(expression));
  }

  /** The columns that several expressions name. */
  public Set<String> named(List<Expression> expressions) {
    Set<String> names = new LinkedHashSet<>();
    expressions.forEach(expression -> expression.collectNames(names));
    Set<String> owners = new LinkedHashSet<>();
    names.forEach(name -> owners.add(owner(name, columns::containsKey)));
    return owners;
  }

  /** The columns that an expression names, and those behind the ALIAS columns among them. */
  public Set<String> inputs(Expression expression) {
    return closure(named(expression), TableDependencies::alias);
  }

  /** The stored columns that an expression reads, also through ALIAS and EPHEMERAL ones. */
  public Set<String> storedInputs(Expression expression) {
    Set<String> stored = new LinkedHashSet<>();
    for (String name : closure(named(expression), column -> !column.stored())) {
      ColumnDefinition column = columns.get(name);
      if (column == null || column.stored()) {
        stored.add(name);
      } else if (column.expression().isEmpty()) {
        storedSibling(column).ifPresent(stored::add);
      }
    }
    return stored;
  }

  /** The first stored array of an array's Nested. It tells the lengths of one without values. */
  public Optional<String> storedSibling(ColumnDefinition array) {
    Optional<String> nested = nestedTable(array.name()).filter(any -> array.type().isArray());
    return table.storedColumns().stream()
        .filter(other -> nested.isPresent() && other.type().isArray())
        .map(ColumnDefinition::name)
        .filter(name -> nestedTable(name).equals(nested))
        .findFirst();
  }

  /**
   * Some columns and all that their values come from.
   *
   * @param computed whether a column's values come from its expression, not from a file
   */
  public Set<String> closure(Set<String> names, Predicate<ColumnDefinition> computed) {
    Set<String> all = new LinkedHashSet<>(names);
    Deque<String> open = new ArrayDeque<>(names);
    while (!open.isEmpty()) {
      ColumnDefinition column = columns.get(open.remove());
      if (column != null && column.expression().isPresent() && computed.test(column)) {
        named(column.expression().get()).stream().filter(all::add).forEach(open::add);
      }
    }
    return all;
  }

  private static boolean alias(ColumnDefinition column) {
    return column.defaultKind() == DefaultKind.ALIAS;
  }

  /** The column of a name, or all arrays of the Nested of that name. */
  public Set<String> columnsNamed(String name) {
    Set<String> found = new LinkedHashSet<>();
    for (ColumnDefinition column : columns.values()) {
      if (column.name().equals(name)
          || column.type().isArray() && column.name().startsWith(name + ".")) {
        found.add(column.name());
      }
    }
    return found;
  }

  /** The columns of the sorting key and of the partition key. */
  public Set<String> keyColumns() {
    Set<String> keys = named(table.sortingKey());
    keys.addAll(named(table.partitionKey()));
    return keys;
  }

  /** The key columns, and the sign and version columns by which merges fold rows. */
  public Set<String> fixedColumns() {
    Set<String> fixed = keyColumns();
    switch (table.kind()) {
      case COLLAPSING, VERSIONED_COLLAPSING, REPLACING ->
          fixed.addAll(named(table.engineArguments()));
      default -> {
        // Columns to sum may be given other values.
      }
    }
    return fixed;
  }

  /** The columns that a TTL rule reads to tell whether a row has expired. */
  public Set<String> ttlInputs(TableDefinition.TtlRule rule) {
    Set<String> names = named(rule.expression());
    rule.where().ifPresent(where -> names.addAll(named(where)));
    return names;
  }

  /**
   * The columns after whose change a part carries out a TTL rule again. A part's times leave out
   * the values that have expired, so they cannot show that such a value was set again, or that its
   * default has changed.
   */
  public Set<String> ttlTriggers(TableDefinition.TtlRule rule) {
    Set<String> names = ttlInputs(rule);
    if (rule.kind() == TableDefinition.TtlKind.COLUMN) {
      names.addAll(closure(Set.of(rule.column()), any -> true));
    }
    return names;
  }

  /**
   * The skip indexes whose values may differ once some columns have other values.
   *
   * @param stored whether a part stores a column; it computes the others when they are read
   */
  public Set<String> indexesOver(Set<String> changed, Predicate<String> stored) {
    Set<String> indexes = new TreeSet<>();
    for (CreateTable.Index index : table.indexes()) {
      Set<String> inputs = closure(named(index.expression()), c -> !stored.test(c.name()));
      if (!Collections.disjoint(inputs, changed)) {
        indexes.add(index.name());
      }
    }
    return indexes;
  }

  /**
   * The skip indexes over a function of a column. An index of the column itself holds its bytes.
   */
  public Set<String> indexesComputedFrom(String column) {
    Set<String> names = new TreeSet<>();
    for (CreateTable.Index index : table.indexes()) {
      for (Expression element : index.expression().keyElements()) {
        if (!(element.bare() instanceof Expression.Identifier) && named(element).contains(column)) {
          names.add(index.name());
        }
      }
    }
    return names;
  }

  /**
   * Whether the same bytes mean something else to functions under a new type: a time has another
   * zone, or a date or an Enum has become a number. More names in an Enum change nothing.
   */
  public static boolean reinterpreted(DataType from, DataType to) {
    if (from.kind() == to.kind() && (from.isArray() || from.kind() == TypeKind.NULLABLE)) {
      return reinterpreted(from.children().get(0), to.children().get(0));
    }
    boolean longerEnum = from.isEnum() && to.isEnum();
    return !ArrowMapping.equalInUtc(from, to) && !longerEnum && ArrowMapping.sameBytes(from, to);
  }

  /**
   * The MATERIALIZED columns that are computed from some columns, directly or through each other.
   * Each comes after those that it needs.
   */
  public List<ColumnDefinition> materializedFrom(Set<String> changed) {
    return renewedAfter(changed, column -> false);
  }

  /**
   * The columns that a part computes again after a change: the MATERIALIZED ones, and the unstored
   * defaults through which the change reaches them. Each comes after those that it needs.
   *
   * @param unstored whether the part lacks a DEFAULT column, which then follows its inputs
   */
  public List<ColumnDefinition> renewedAfter(
      Set<String> changed, Predicate<ColumnDefinition> unstored) {
    Predicate<ColumnDefinition> follows =
        column ->
            materialized(column)
                || (column.defaultKind() == DefaultKind.DEFAULT
                    && column.expression().isPresent()
                    && !changed.contains(column.name())
                    && unstored.test(column)
                    && obstacleToRecomputing(column).isEmpty());
    Map<String, Boolean> reached = new HashMap<>();
    List<ColumnDefinition> ordered = new ArrayList<>();
    columns.values().stream()
        .filter(TableDependencies::materialized)
        .forEach(column -> visit(column, changed, follows, reached, ordered));
    return ordered;
  }

  /**
   * The columns whose MATERIALIZE COLUMN brings any part up to date after a change. That command
   * leaves a stored default, and so also the columns that the change would reach through it.
   */
  public List<ColumnDefinition> toMaterializeAfter(Set<String> changed) {
    List<ColumnDefinition> always = materializedFrom(changed);
    return renewedAfter(changed, column -> true).stream()
        .filter(
            column ->
                materialized(column)
                    ? always.contains(column)
                    : !Collections.disjoint(inputs(column.expression().orElseThrow()), changed))
        .filter(column -> obstacleToRecomputing(column).isEmpty())
        .toList();
  }

  private static boolean materialized(ColumnDefinition column) {
    return column.defaultKind() == DefaultKind.MATERIALIZED;
  }

  private boolean visit(
      ColumnDefinition column,
      Set<String> changed,
      Predicate<ColumnDefinition> follows,
      Map<String, Boolean> reached,
      List<ColumnDefinition> ordered) {
    if (column == null || !follows.test(column)) {
      return false;
    }
    Boolean known = reached.get(column.name());
    if (known != null) {
      return known;
    }
    boolean affected = false;
    for (String input : inputs(column.expression().orElseThrow())) {
      affected |= visit(columns.get(input), changed, follows, reached, ordered);
      affected |= changed.contains(input);
    }
    reached.put(column.name(), affected);
    if (affected) {
      ordered.add(column);
    }
    return affected;
  }

  /** Why a column of existing rows cannot be computed again; empty if it can. */
  public Optional<String> obstacleToRecomputing(ColumnDefinition column) {
    if (fixedColumns().contains(column.name())) {
      return Optional.of("is used in a key of table " + table.name());
    }
    if (column.expression().filter(TableDependencies::namesUser).isPresent()) {
      return Optional.of("needs the user who inserted each row");
    }
    return column.expression().map(this::inputs).orElse(Set.of()).stream()
        .filter(name -> columns.containsKey(name))
        .filter(name -> columns.get(name).defaultKind() == DefaultKind.EPHEMERAL)
        .findFirst()
        .map(name -> "also needs the EPHEMERAL column " + name + ", whose values are not stored");
  }

  /** Whether an expression calls {@code currentUser()}, by any of its names. */
  public static boolean namesUser(Expression expression) {
    return isUser(expression)
        || expression.children().stream().anyMatch(TableDependencies::namesUser);
  }

  /** Whether an expression is such a call. */
  public static boolean isUser(Expression expression) {
    return expression instanceof Expression.FunctionCall call
        && call.arguments().isEmpty()
        && USER_FUNCTIONS.contains(call.name().toLowerCase(Locale.ROOT));
  }

  /** The arrays of one Nested share their sizes: each list is a Nested of two or more. */
  public List<List<ColumnDefinition>> nestedGroups() {
    Map<String, List<ColumnDefinition>> groups = new LinkedHashMap<>();
    for (ColumnDefinition column : columns.values()) {
      if (column.stored() && column.type().isArray()) {
        nestedTable(column.name())
            .ifPresent(name -> groups.computeIfAbsent(name, n -> new ArrayList<>()).add(column));
      }
    }
    return groups.values().stream().filter(group -> group.size() > 1).toList();
  }

  /** The Nested groups that have one of some columns. */
  public List<List<ColumnDefinition>> nestedGroups(Set<String> members) {
    return nestedGroups().stream()
        .filter(group -> group.stream().anyMatch(column -> members.contains(column.name())))
        .toList();
  }

  /**
   * An expression with each ALIAS column replaced by its expression, converted to its type.
   *
   * @param typeOf the type of an expression over the table's columns
   */
  public Expression withoutAliases(Expression expression, Function<Expression, DataType> typeOf) {
    return AliasExpansion.exact(columns, typeOf).of(expression);
  }
}
