package io.coppice.parts.write;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What the commands of a mutation make of a part's columns and files: found out command by command,
 * then carried out at once by {@link PartRewriter}.
 *
 * <p>Immutable.
 *
 * @param columns those that stay, by their new names, in the order that the part has them
 * @param gone the names of those that do not, the names that later commands give in their place,
 *     and converted columns that the part does not store
 * @param droppedIndexes skip indexes whose files go
 * @param ttl whether the times of rows are found out anew
 * @param droppedProjections projections whose directories go
 */
public record PartChange(
    Map<String, Column> columns,
    Set<String> gone,
    Set<String> droppedIndexes,
    boolean ttl,
    Set<String> droppedProjections) {
  /** A change that drops no projection. */
  public PartChange(
      Map<String, Column> columns, Set<String> gone, Set<String> droppedIndexes, boolean ttl) {
    this(columns, gone, droppedIndexes, ttl, Set.of());
  }

  /**
   * A column that stays.
   *
   * @param oldName in the part that is there
   * @param stored its type there
   * @param wanted the type that it is to have
   * @param between the types that earlier conversions give it, in their order
   */
  public record Column(String oldName, DataType stored, DataType wanted, List<DataType> between) {
    public Column {
      between = List.copyOf(between);
    }

    /** A column that is converted in one step, if at all. */
    public Column(String oldName, DataType stored, DataType wanted) {
      this(oldName, stored, wanted, List.of());
    }

    /** This, and then a conversion to another type. */
    public Column then(DataType type) {
      DataType last = between.isEmpty() ? stored : between.get(between.size() - 1);
      boolean isStep = !ArrowMapping.sameBytes(last, wanted) && !wanted.equals(type);
      return new Column(oldName, stored, type, isStep ? steps() : between);
    }

    /** The types to which its values are converted in turn. */
    public List<DataType> steps() {
      return Stream.concat(between.stream(), Stream.of(wanted)).toList();
    }

    /** Its values after some conversions that keep their NULLs. */
    public Expression through(List<DataType> types) {
      Expression value = Expression.Identifier.of(oldName);
      for (DataType type : types) {
        boolean nullable = stored.nullable() && type.bare().canBecomeNullable();
        value = ExpressionCompiler.stored(value, nullable ? new NullableType(type.bare()) : type);
      }
      return value;
    }

    boolean converted() {
      return !stored.equals(wanted) || !between.isEmpty();
    }

    /**
     * From the old values to the new, over the column by its old name: NULL becomes the default of
     * the table's column where the new type has none. See {@link #refusesNulls} for the exception.
     *
     * @param name that the column has now
     */
    ColumnExpression conversion(String name, TableDefinition table) {
      if (table.column(name).filter(now -> refusesNulls(stored, wanted, now)).isPresent()) {
        return ColumnExpression.labelled(
            "the default of column "
                + name
                + " reads other columns, so it cannot replace NULLs in a change of type;"
                + " give those rows a value with UPDATE first",
            ExpressionCompiler.of(Map.of(oldName, stored))
                .compile(ExpressionCompiler.stored(through(between), wanted)));
      }
      Optional<Expression> otherwise =
          table
              .column(name)
              .flatMap(ColumnDefinition::expression)
              .filter(e -> stored.nullable() && !wanted.nullable());
      if (otherwise.isEmpty() && between.isEmpty()) {
        return ColumnExpression.conversion(oldName, stored, wanted);
      }
      return ColumnExpression.of(
          name,
          otherwise.isEmpty() ? "converted in steps" : "in place of NULL",
          wanted,
          otherwise.isEmpty()
              ? ExpressionCompiler.stored(through(between), wanted)
              : Expression.FunctionCall.of(
                  "ifNull", through(between.isEmpty() ? between : steps()), otherwise.get()),
          ExpressionCompiler.of(Map.of(oldName, stored)));
    }
  }

  public PartChange {
    columns = Collections.unmodifiableMap(new LinkedHashMap<>(columns));
    gone = Collections.unmodifiableSet(new TreeSet<>(gone));
    droppedProjections = Set.copyOf(droppedProjections);
    droppedIndexes = Collections.unmodifiableSet(new TreeSet<>(droppedIndexes));
  }

  /**
   * Whether a change of type has no value for a NULL of a column. A conversion sees only its own
   * column, so it cannot compute a default that reads others.
   */
  public static boolean refusesNulls(DataType from, DataType to, ColumnDefinition column) {
    return from.nullable()
        && !to.nullable()
        && column
            .expression()
            .filter(value -> !ExpressionRewriter.freeNames(value).isEmpty())
            .isPresent();
  }

  /** No change of a part with these columns. */
  public static PartChange none(Map<String, DataType> columns) {
    Map<String, Column> same = new LinkedHashMap<>();
    columns.forEach((name, type) -> same.put(name, new Column(name, type, type)));
    return new PartChange(same, Set.of(), Set.of(), false);
  }

  /** This and then those of some commands that {@link #serves} knows. */
  public PartChange thenAll(List<Alter.Command> commands) {
    PartChange change = this;
    for (Alter.Command command : commands) {
      change = serves(command) ? change.then(command) : change;
    }
    return change;
  }

  /** Whether a mutation with this command can be carried out. */
  public static boolean serves(Alter.Command command) {
    return command instanceof Alter.RenameColumn
        || command instanceof Alter.ModifyColumn
        || command instanceof Alter.MaterializeTtl
        || command instanceof Alter.DropElement drop && serves(drop.element())
        || command instanceof Alter.ClearElement clear && serves(clear.element());
  }

  private static boolean serves(Alter.Element element) {
    return element == Alter.Element.COLUMN
        || element == Alter.Element.INDEX
        || element == Alter.Element.PROJECTION;
  }

  /**
   * This and then a command, which {@link #serves} knows and which is for the part's partition.
   * What the part does not have is left alone.
   */
  public PartChange then(Alter.Command command) {
    if (command instanceof Alter.RenameColumn rename) {
      return renamed(rename.from(), rename.to());
    }
    if (command instanceof Alter.ModifyColumn modify) {
      return modify.column().type().isEmpty() ? this : converted(modify);
    }
    if (command instanceof Alter.MaterializeTtl) {
      return new PartChange(columns, gone, droppedIndexes, true, droppedProjections);
    }
    if (command instanceof Alter.DropElement drop) {
      return without(drop.element(), drop.name());
    }
    Alter.ClearElement clear = (Alter.ClearElement) command;
    return without(clear.element(), clear.name());
  }

  private PartChange renamed(String from, String to) {
    Map<String, Column> changed = new LinkedHashMap<>();
    columns.forEach((name, column) -> changed.put(name.equals(from) ? to : name, column));
    // The table's indexes and projections name a column as it is called now.
    Set<String> lost = new TreeSet<>(gone);
    if (gone.contains(from) && !columns.containsKey(from)) {
      lost.add(to);
    }
    return new PartChange(
        changed, lost, withImplicitIndexes(List.of(from, to)), ttl, droppedProjections);
  }

  /** An implicit index is named after its column, and must not serve another of that name. */
  private Set<String> withImplicitIndexes(Collection<String> names) {
    Set<String> dropped = new TreeSet<>(droppedIndexes);
    names.forEach(name -> dropped.add(TableDefinition.implicitIndex(name)));
    return dropped;
  }

  private PartChange converted(Alter.ModifyColumn modify) {
    DataType said = modify.column().type().orElseThrow();
    DataType type =
        modify.nullability().orElse(false) && !said.nullable() ? new NullableType(said) : said;
    Map<String, Column> changed = new LinkedHashMap<>(columns);
    Set<String> lost = new TreeSet<>(gone);
    String name = modify.column().name();
    if (changed.computeIfPresent(name, (any, column) -> column.then(type)) == null) {
      lost.add(name); // an index or a projection may hold its defaults, in the former type
    }
    return new PartChange(changed, lost, droppedIndexes, ttl, droppedProjections);
  }

  private PartChange without(Alter.Element element, String name) {
    if (element == Alter.Element.PROJECTION) {
      Set<String> dropped = new TreeSet<>(droppedProjections);
      dropped.add(name);
      return new PartChange(columns, gone, droppedIndexes, ttl, dropped);
    }
    if (element == Alter.Element.INDEX) {
      Set<String> dropped = new TreeSet<>(droppedIndexes);
      dropped.add(name);
      return new PartChange(columns, gone, dropped, ttl, droppedProjections);
    }
    Map<String, Column> kept = new LinkedHashMap<>();
    Set<String> lost = new TreeSet<>(gone);
    columns.forEach(
        (other, column) -> {
          if (other.equals(name) || nested(name, other, column)) {
            lost.add(other);
          } else {
            kept.put(other, column);
          }
        });
    return new PartChange(kept, lost, withImplicitIndexes(lost), ttl, droppedProjections);
  }

  private static boolean nested(String table, String name, Column column) {
    return name.startsWith(table + ".") && column.stored().isArray();
  }

  /** Columns of the new part whose values are others than before, or that it does not hold. */
  Set<String> changedColumns() {
    Set<String> changed = new TreeSet<>(gone);
    columns.forEach(
        (name, column) -> {
          if (column.converted()) {
            changed.add(name);
          }
        });
    return changed;
  }

  /** Skip indexes that go: those that are dropped, and those over values that change. */
  Set<String> indexesGone(TableDefinition table) {
    Set<String> dropped = new TreeSet<>(droppedIndexes);
    dropped.addAll(TableDependencies.of(table).indexesOver(changedColumns(), columns::containsKey));
    return dropped;
  }

  /**
   * The part as it reads before it is written anew.
   *
   * @param part which this is the change of
   * @param table as it is now
   */
  public LoadedPart seen(LoadedPart part, TableDefinition table) {
    Map<String, LoadedPart.Seen> seen = new LinkedHashMap<>();
    columns.forEach(
        (name, column) -> {
          Column now =
              column.then(table.column(name).map(ColumnDefinition::type).orElse(column.wanted()));
          boolean stays =
              now.between().isEmpty() && ArrowMapping.sameBytes(now.stored(), now.wanted());
          seen.put(
              name,
              new LoadedPart.Seen(
                  now.oldName(),
                  now.stored(),
                  stays ? now.stored() : now.wanted(),
                  stays || !now.converted()
                      ? Optional.empty()
                      : Optional.of(now.conversion(name, table))));
        });
    Set<String> hidden = indexesGone(table);
    projectionsGone(part, table).forEach(name -> hidden.add(LoadedPart.projectionDirectory(name)));
    return part.seen(seen, hidden);
  }

  /**
   * Projections that do not fit afterwards: those that are dropped, and those over what changes.
   */
  private Set<String> projectionsGone(LoadedPart part, TableDefinition table) {
    Set<String> dropped = new TreeSet<>(droppedProjections);
    Set<String> changed = changedColumns();
    columns.forEach(
        (name, column) -> {
          if (!name.equals(column.oldName())) {
            changed.add(name);
          }
        });
    if (!changed.isEmpty() && !part.projections().isEmpty()) {
      for (Projection projection : Projection.supported(table)) {
        if (!Collections.disjoint(projection.reachedBy(part, table), changed)) {
          dropped.add(projection.name());
        }
      }
    }
    return dropped;
  }

  /** A part as it reads after commands that {@link #serves} knows; itself if there are none. */
  public static LoadedPart seen(
      LoadedPart part, List<Alter.Command> commands, TableDefinition table) {
    if (commands.isEmpty()) {
      return part;
    }
    PartChange change = none(part.columns());
    for (Alter.Command command : commands) {
      change = change.then(command);
    }
    return change.seen(part, table);
  }

  /** The names that the columns have in the part that is there, in order. */
  List<String> oldNames() {
    return columns.values().stream().map(Column::oldName).toList();
  }
}
