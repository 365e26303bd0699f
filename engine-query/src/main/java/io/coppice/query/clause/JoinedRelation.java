package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Relation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Resolves names over the tables of a FROM with joins. It grows join by join. In the plan each
 * column has a name of its own; those of the first table keep theirs.
 */
public final class JoinedRelation implements Relation {
  /** An identifier with this first part names a column of the plan. */
  private static final String OF_PLAN = "";

  /** The table of a column that belongs to none. */
  private static final int NO_TABLE = -1;

  private final List<Relation> tables = new ArrayList<>();

  /** For each table, the plan's name of each column. */
  private final List<Map<String, String>> columns = new ArrayList<>();

  /** The same before USING or ARRAY JOIN has replaced any. */
  private final List<Map<String, String>> original = new ArrayList<>();

  /** The columns that USING has merged or ARRAY JOIN has named. They hide those of tables. */
  private final Map<String, String> shared = new HashMap<>();

  /** The columns of tables that USING has merged. */
  private final Set<Column> merged = new HashSet<>();

  /** The names that USING took from the right side of a RIGHT JOIN. */
  private final Set<String> fromRight = new HashSet<>();

  /** The Nested columns of ARRAY JOIN and their aliases: the plan's name of each member. */
  private final Map<Column, Map<String, String>> joinedNested = new HashMap<>();

  /** The columns of the plan that ARRAY JOIN has put in the place of subcolumns. */
  private final Map<Identifier, String> joinedSubcolumns = new HashMap<>();

  /** The elements like {@code a.b} that a part of a later element hides, unless they are quoted. */
  private final Set<String> hiddenByParts = new HashSet<>();

  private final Set<String> elements = new HashSet<>();
  private final List<Column> asterisk = new ArrayList<>();
  private final Map<String, DataType> types = new LinkedHashMap<>();

  /** A column as a query names it. */
  private record Column(int table, String name) {}

  /** A column, and the parts of a name that follow it. */
  private record Found(Column column, List<String> rest) {}

  /**
   * A Nested column of a table.
   *
   * @param arrays the plan's names of its arrays, by the rest of their own names
   */
  public record Nested(int table, String name, Map<String, String> arrays) {}

  public JoinedRelation(Relation first) {
    add(first);
  }

  /**
   * Adds a table.
   *
   * @return the plan's name of each of its columns
   */
  public Map<String, String> add(Relation table) {
    int number = tables.size();
    tables.add(table);
    Map<String, String> names = new LinkedHashMap<>();
    columns.add(names);
    NavigableSet<String> earlier = new TreeSet<>(types.keySet());
    NavigableSet<String> all = new TreeSet<>(earlier);
    all.addAll(table.types().keySet());
    table
        .types()
        .forEach(
            (name, type) ->
                names.put(
                    name,
                    newColumn(
                        types.containsKey(name)
                            ? apart(qualified(number, name), all)
                            : apart(name, earlier),
                        type)));
    original.add(Map.copyOf(names));
    table.visible().forEach(column -> asterisk.add(new Column(number, column.name())));
    return names;
  }

  /** A column {@code a.b} of the plan would hide the subcolumn of another column {@code a}. */
  private static String apart(String name, NavigableSet<String> others) {
    for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      if (others.contains(name.substring(0, dot))) {
        return apart(name.replace('.', '_'), others);
      }
    }
    String next = others.ceiling(name + ".");
    return next != null && next.startsWith(name + ".") ? apart(name + "_", others) : name;
  }

  /** The plan's name for a further column. */
  public String newColumn(String wanted, DataType type) {
    String name = Expressions.free(wanted, types::containsKey);
    types.put(name, type);
    return name;
  }

  /** The same for a column with a name from the query, which must not hide a table's subcolumn. */
  public String newAliased(String alias, DataType type) {
    return newColumn(apart(alias, new TreeSet<>(types.keySet())), type);
  }

  /** Records the types that columns have after a join. */
  public void retype(List<OutputColumn> given) {
    given.forEach(column -> types.put(column.name(), column.type()));
  }

  /** Makes the names of a column of the plan mean another. */
  public void replace(String old, String other) {
    columns.forEach(
        names -> names.replaceAll((name, column) -> column.equals(old) ? other : column));
    shared.replaceAll((name, column) -> column.equals(old) ? other : column);
    joinedSubcolumns.replaceAll((name, column) -> column.equals(old) ? other : column);
  }

  /** Makes the names of a subcolumn mean a column of the plan. */
  public void replace(Identifier subcolumn, String other) {
    joinedSubcolumns.put(subcolumn, other);
  }

  /** Names the element of an array. Its parts hide those of an earlier element of that name. */
  public void element(String name, String column) {
    String prefix = name + ".";
    elements.stream()
        .filter(one -> one.startsWith(prefix) && !asterisk.contains(new Column(NO_TABLE, one)))
        .filter(one -> hasMember(types.get(column), one.substring(prefix.length())))
        .forEach(hiddenByParts::add);
    hiddenByParts.remove(name);
    shared.put(name, column);
    elements.add(name);
    joinedNested.remove(new Column(NO_TABLE, name));
  }

  /** Makes an alias, or else the name of a Nested column, mean the tuple of its elements. */
  public void element(Nested nested, Optional<String> alias, Map<String, String> members) {
    joinedNested.put(
        new Column(alias.isPresent() ? NO_TABLE : nested.table(), alias.orElse(nested.name())),
        members);
  }

  /** Makes one column of those that USING names on both sides of the last join. */
  public void merge(Map<String, String> using, boolean ofRight) {
    List<Column> first = new ArrayList<>();
    using.forEach(
        (name, column) -> {
          List<Column> sides = new ArrayList<>(List.of(new Column(tables.size() - 1, name)));
          sides.add(candidates(name).get(0));
          merged.addAll(sides);
          asterisk.removeAll(sides);
          shared.put(name, column);
          hiddenByParts.remove(name);
          joinedNested.remove(new Column(NO_TABLE, name));
          first.add(new Column(NO_TABLE, name));
        });
    asterisk.addAll(0, first);
    if (ofRight) {
      fromRight.addAll(using.keySet());
    }
  }

  /** The plan's name of the leftmost column of a name. */
  public Optional<String> leftmost(String name) {
    return candidates(name).stream().findFirst().map(this::inPlan);
  }

  /** The Nested column that a name in ARRAY JOIN means, unless it means an array or a Map. */
  public Optional<Nested> nested(Identifier identifier) {
    if (resolve(identifier).filter(this::mayHaveElements).isPresent()) {
      return Optional.empty();
    }
    for (int table = 0; table < tables.size(); table++) {
      String whole =
          String.join(".", afterQualifier(table, identifier.parts()).orElse(identifier.parts()));
      String prefix = whole + ".";
      Map<String, String> arrays = new LinkedHashMap<>();
      columns
          .get(table)
          .forEach(
              (name, column) -> {
                if (name.startsWith(prefix) && types.get(column) instanceof DataType.ArrayType) {
                  arrays.put(name.substring(prefix.length()), column);
                }
              });
      if (!arrays.isEmpty()) {
        return Optional.of(new Nested(table, whole, arrays));
      }
    }
    return Optional.empty();
  }

  private boolean mayHaveElements(Identifier inPlan) {
    DataType type = types.get(inPlan.name());
    return type == null || (type.bare().isContainer() && !type.bare().isTuple());
  }

  /** The plan's names of the members, if a name means an element of a Nested column. */
  public Optional<Map<String, String>> elementOfNested(List<String> qualifier, String name) {
    return Optional.ofNullable(joinedNested.get(new Column(NO_TABLE, name)))
        .filter(any -> qualifier.isEmpty())
        .or(() -> withNested(qualifier, name).map(one -> joinedNested.get(new Column(one, name))));
  }

  /**
   * The plan's names of the visible arrays of a Nested column, by their own names.
   *
   * @param qualifier of the table; empty for the first that has such a column
   */
  public Map<String, String> arraysOf(List<String> qualifier, String name) {
    Map<String, String> arrays = new LinkedHashMap<>();
    withNested(qualifier, name)
        .ifPresent(
            table ->
                arraysOf(table, name)
                    .forEach(one -> arrays.put(one, original.get(table).get(one))));
    return arrays;
  }

  private Stream<String> arraysOf(int table, String name) {
    String prefix = name + ".";
    return tables.get(table).visible().stream()
        .filter(one -> one.name().startsWith(prefix) && one.type() instanceof DataType.ArrayType)
        .map(OutputColumn::name);
  }

  private Optional<Integer> withNested(List<String> qualifier, String name) {
    return IntStream.range(0, tables.size())
        .filter(table -> qualifier.isEmpty() || tables.get(table).qualifiers().contains(qualifier))
        .filter(table -> arraysOf(table, name).findAny().isPresent())
        .boxed()
        .findFirst();
  }

  /**
   * The column of the plan that a name means, or the subcolumn of one.
   *
   * @throws EngineException AMBIGUOUS_IDENTIFIER
   */
  public Optional<Identifier> resolve(Identifier identifier) {
    if (identifier.parts().size() == 2 && identifier.parts().get(0).equals(OF_PLAN)) {
      return Optional.of(Identifier.of(identifier.parts().get(1)));
    }
    return find(identifier).map(found -> joined(with(inPlan(found.column()), found.rest())));
  }

  /** A subcolumn, or what ARRAY JOIN has put in its place. */
  private Identifier joined(Identifier inPlan) {
    List<String> parts = inPlan.parts();
    for (int size = parts.size(); size > 1; size--) {
      String column = joinedSubcolumns.get(new Identifier(parts.subList(0, size)));
      if (column != null) {
        return joined(with(column, parts.subList(size, parts.size())));
      }
    }
    return inPlan;
  }

  private static Identifier with(String first, List<String> rest) {
    return new Identifier(Stream.concat(Stream.of(first), rest.stream()).toList());
  }

  private String inPlan(Column column) {
    return (column.table() == NO_TABLE ? shared : columns.get(column.table())).get(column.name());
  }

  private Optional<Found> find(Identifier identifier) {
    List<String> parts = identifier.parts();
    if (joinedNested.containsKey(new Column(NO_TABLE, identifier.name()))) {
      return Optional.empty();
    }
    String first = parts.get(0);
    // The part of an element hides a column of a table, as the element does.
    boolean ofElement =
        parts.size() > 1
            && elements.contains(first)
            && !shared.containsKey(identifier.name())
            && hasMember(types.get(shared.get(first)), parts.get(1));
    Optional<Found> found =
        unqualified(parts, parts.size())
            .flatMap(one -> ofElement ? unqualified(parts, 1) : Optional.of(one));
    for (int table = 0; found.isEmpty() && table < tables.size(); table++) {
      List<String> rest = afterQualifier(table, parts).orElse(List.of());
      for (int size = rest.size(); found.isEmpty() && size > 0; size--) {
        String name = String.join(".", rest.subList(0, size));
        if (columns.get(table).containsKey(name)) {
          found = Optional.of(new Found(new Column(table, name), rest.subList(size, rest.size())));
        }
      }
    }
    for (int size = parts.size() - 1; found.isEmpty() && size > 0; size--) {
      found = unqualified(parts, size).filter(one -> !isNestedOfTable(parts, one));
    }
    return found;
  }

  /** Whether {@code a.b} is a Nested column of table a, because column a has no such part. */
  private boolean isNestedOfTable(List<String> parts, Found subcolumn) {
    int last = parts.size() - 1;
    DataType type = types.get(inPlan(subcolumn.column()));
    return withNested(parts.subList(0, last), parts.get(last)).isPresent()
        && !hasMember(type, subcolumn.rest().get(0))
        && !SubcolumnCalls.applyTo(type);
  }

  /** Whether a type is a tuple with an element of a name, or an array of such. */
  private static boolean hasMember(DataType type, String name) {
    if (type instanceof DataType.ArrayType array) {
      return hasMember(array.element(), name);
    }
    return type.bare() instanceof DataType.TupleType tuple
        && tuple.elements().stream().anyMatch(one -> one.name().equals(Optional.of(name)));
  }

  private Optional<List<String>> afterQualifier(int table, List<String> parts) {
    return tables.get(table).qualifiers().stream()
        .filter(one -> parts.size() > one.size() && parts.subList(0, one.size()).equals(one))
        .findFirst()
        .map(one -> parts.subList(one.size(), parts.size()));
  }

  /** Of two tables the left one counts; of more, a name must be in one only. */
  private Optional<Found> unqualified(List<String> parts, int size) {
    String name = String.join(".", parts.subList(0, size));
    if (size > 1 && hiddenByParts.contains(name)) {
      return Optional.empty();
    }
    List<Column> candidates = candidates(name);
    if (candidates.size() > 1 && tables.size() > 2 && !elements.contains(name)) {
      throw EngineException.of(
          ErrorCode.AMBIGUOUS_IDENTIFIER,
          "column %s is in several of the joined tables; qualify it with the table's name or alias",
          name);
    }
    return candidates.stream()
        .findFirst()
        .map(column -> new Found(column, parts.subList(size, parts.size())));
  }

  private List<Column> candidates(String name) {
    List<Column> found = new ArrayList<>();
    if (shared.containsKey(name)) {
      found.add(new Column(NO_TABLE, name));
    }
    for (int table = 0; table < tables.size(); table++) {
      if (columns.get(table).containsKey(name) && !merged.contains(new Column(table, name))) {
        found.add(new Column(table, name));
      }
    }
    return found;
  }

  /**
   * The name that a column has in a result.
   *
   * @param aliases the names of the SELECT's aliases
   */
  public Identifier shown(Identifier identifier, Set<String> aliases) {
    if (identifier.parts().size() == 1 || !candidates(identifier.name()).isEmpty()) {
      return identifier;
    }
    return find(identifier)
        .map(found -> with(shown(found.column(), aliases), found.rest()))
        .orElse(identifier);
  }

  private String shown(Column column, Set<String> aliases) {
    String name = column.name();
    if (column.table() == NO_TABLE) {
      return name;
    }
    boolean several = columns.stream().filter(names -> names.containsKey(name)).count() > 1;
    boolean hidden =
        several && (column.table() > 0 || tables.size() > 2 || fromRight.contains(name));
    return hidden || aliases.contains(name) ? qualified(column.table(), name) : name;
  }

  /** Prefixes a name with the shortest qualifier of its table that no earlier table has. */
  private String qualified(int table, String name) {
    List<List<String>> own = tables.get(table).qualifiers();
    if (own.isEmpty()) {
      return name;
    }
    List<String> shortest = own.get(own.size() - 1);
    boolean taken =
        tables.subList(0, table).stream().anyMatch(one -> one.qualifiers().contains(shortest));
    return String.join(".", taken ? own.get(0) : shortest) + "." + name;
  }

  /**
   * The columns of {@code *} or {@code table.*}.
   *
   * @return for each, its own name and an item that gives it
   */
  public List<Map.Entry<String, Expression.Aliased>> expand(
      Optional<String> qualifier, Set<String> aliases) {
    List<Column> chosen = asterisk;
    for (int table = tables.size() - 1; table >= 0; table--) {
      int number = table;
      if (tables.get(table).qualifiers().stream()
          .anyMatch(one -> qualifier.equals(Optional.of(String.join(".", one))))) {
        chosen =
            tables.get(table).visible().stream()
                .map(one -> new Column(number, one.name()))
                .toList();
      }
    }
    return chosen.stream()
        .map(
            one ->
                Map.entry(
                    one.name(),
                    new Expression.Aliased(
                        new Identifier(List.of(OF_PLAN, inPlan(one))), shown(one, aliases))))
        .toList();
  }

  @Override
  public List<OutputColumn> visible() {
    return asterisk.stream()
        .map(one -> new OutputColumn(shown(one, Set.of()), types.get(inPlan(one))))
        .toList();
  }

  /** By the plan's names. */
  @Override
  public Map<String, DataType> types() {
    return types;
  }

  @Override
  public List<List<String>> qualifiers() {
    return tables.stream().flatMap(table -> table.qualifiers().stream()).toList();
  }
}
