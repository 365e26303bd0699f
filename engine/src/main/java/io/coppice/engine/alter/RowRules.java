package io.coppice.engine.alter;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What 26.7 allows a mutation of rows to do. Stateless. */
public final class RowRules {
  private RowRules() {}

  /** Whether a command is about rows, or what is kept of them, and leaves the definition alone. */
  public static boolean serves(Command command) {
    return command instanceof Alter.Delete
        || command instanceof Alter.Update
        || (command instanceof Alter.MaterializeElement materialize
            && materialize.element() != Alter.Element.STATISTICS)
        || command instanceof Alter.ApplyDeletedMask
        || command instanceof Alter.ApplyPatches;
  }

  /**
   * Refuses what could not be carried out.
   *
   * @throws EngineException with ClickHouse's code
   */
  public static void check(TableDefinition table, List<Command> commands) {
    for (Command command : commands) {
      if (command instanceof Alter.Update update) {
        checkUpdate(table, update);
      } else if (command instanceof Alter.Delete delete) {
        refuseIndexHint(delete.where());
      } else if (command instanceof Alter.MaterializeElement materialize) {
        checkMaterialized(table, materialize);
      }
    }
    MutationTask.check(table, commands, Surroundings.system());
  }

  /**
   * Refuses a lightweight UPDATE that could not be carried out.
   *
   * @throws EngineException with ClickHouse's code
   */
  public static void checkUpdate(TableDefinition table, Alter.Update update) {
    checkAssignments(table, update);
    refuseIndexHint(update.where());
  }

  /** A mutation reads whole parts, so it would change rows that a SELECT leaves out. */
  private static void refuseIndexHint(Expression condition) {
    if (condition instanceof Expression.FunctionCall call && call.name().equals("indexHint")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s is true for every row, so it cannot choose the rows of a DELETE or UPDATE; write its condition without indexHint",
          call.text());
    }
    condition.children().forEach(RowRules::refuseIndexHint);
  }

  private static void checkAssignments(TableDefinition table, Alter.Update update) {
    Set<String> assigned = new HashSet<>();
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> keys = dependencies.fixedColumns();
    for (CreateTable.Assignment assignment : update.assignments()) {
      String name = assignment.column();
      if (!assigned.add(name)) {
        throw EngineException.of(
            ErrorCode.MULTIPLE_ASSIGNMENTS_TO_COLUMN,
            "column %s is assigned twice in one UPDATE; keep one assignment",
            name);
      }
      Optional<ColumnDefinition> column = table.column(name).filter(ColumnDefinition::stored);
      boolean virtual = column.isEmpty() && Scan.virtualColumns(table).containsKey(name);
      if (virtual && !name.equals(VirtualColumns.ROW_EXISTS)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED, "column %s is virtual and can't be updated", name);
      }
      if (column.isEmpty() && !virtual) {
        throw missing(table, name);
      }
      if (column.filter(c -> c.defaultKind() == DefaultKind.MATERIALIZED).isPresent()) {
        throw EngineException.of(
            ErrorCode.CANNOT_UPDATE_COLUMN,
            "column %s is MATERIALIZED: update the columns that it is computed from",
            name);
      }
      if (keys.contains(name)) {
        throw EngineException.of(
            ErrorCode.CANNOT_UPDATE_COLUMN,
            "column %s is used in a key of table %s and can't be updated; insert the changed"
                + " rows, and delete the old ones",
            name,
            table.name());
      }
      for (ColumnDefinition made : dependencies.materializedFrom(Set.of(name))) {
        refuseRecomputing(dependencies, name, made);
      }
    }
  }

  private static void refuseRecomputing(
      TableDependencies dependencies, String changed, ColumnDefinition made) {
    Optional<String> obstacle = dependencies.obstacleToRecomputing(made);
    if (obstacle.isPresent()) {
      throw EngineException.of(
          ErrorCode.CANNOT_UPDATE_COLUMN,
          "column %s can't be updated: column %s is computed from it and %s; insert the"
              + " changed rows, and delete the old ones",
          changed,
          made.name(),
          obstacle.get());
    }
  }

  private static EngineException missing(TableDefinition table, String column) {
    return EngineException.of(
        ErrorCode.NO_SUCH_COLUMN_IN_TABLE, "table %s has no column %s", table.name(), column);
  }

  private static void checkMaterialized(
      TableDefinition table, Alter.MaterializeElement materialize) {
    String name = materialize.name();
    switch (materialize.element()) {
      case INDEX -> {
        if (!materialize.ifExists()
            && table.indexes().stream().noneMatch(index -> index.name().equals(name))) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS, "table %s has no index %s", table.name(), name);
        }
      }
      case PROJECTION -> {
        Optional<CreateTable.Projection> declared =
            table.declaredProjections().all().stream()
                .filter(one -> one.name().equals(name))
                .findFirst();
        if (declared.isEmpty() && !materialize.ifExists()) {
          throw EngineException.of(
              ErrorCode.NO_SUCH_PROJECTION_IN_TABLE,
              "table %s has no projection %s",
              table.name(),
              name);
        }
        declared.ifPresent(one -> Projection.of(one, table));
      }
      case COLUMN -> {
        ColumnDefinition column = table.column(name).orElseThrow(() -> missing(table, name));
        boolean sorting =
            table.sortingKey().stream()
                .anyMatch(
                    key ->
                        key.bare() instanceof Expression.Identifier own && own.name().equals(name));
        boolean computed = column.expression().isPresent() && column.stored();
        if (sorting || computed && TableDependencies.of(table).fixedColumns().contains(name)) {
          throw EngineException.of(
              ErrorCode.CANNOT_UPDATE_COLUMN,
              "can't materialize column %s: it is used in a key, and new values could"
                  + " leave the rows out of order; to compute it again, copy the other columns"
                  + " into a new table",
              name);
        }
        if (!computed) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "can't materialize column %s: it has no DEFAULT or MATERIALIZED expression; add"
                  + " one with MODIFY COLUMN first",
              name);
        }
        TableDependencies dependencies = TableDependencies.of(table);
        if (column.defaultKind() == DefaultKind.MATERIALIZED) {
          dependencies
              .obstacleToRecomputing(column)
              .ifPresent(
                  why -> {
                    throw EngineException.of(
                        ErrorCode.CANNOT_UPDATE_COLUMN,
                        "column %s can't be computed again: it %s; to get new values,"
                            + " insert the rows from their source into a new table",
                        name,
                        why);
                  });
          dependencies
              .materializedFrom(Set.of(name))
              .forEach(made -> refuseRecomputing(dependencies, name, made));
        }
      }
      default ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED, "%s is not supported yet", materialize.text());
    }
  }

  /** The columns and indexes that a command about rows needs. */
  public static void collect(Command command, Set<String> names) {
    if (command instanceof Alter.Delete delete) {
      delete.where().collectNames(names);
    } else if (command instanceof Alter.Update update) {
      update.where().collectNames(names);
      for (CreateTable.Assignment assignment : update.assignments()) {
        names.add(assignment.column());
        assignment.expression().collectNames(names);
      }
    } else if (command instanceof Alter.MaterializeElement materialize
        && materialize.element() != Alter.Element.PROJECTION) {
      names.add(materialize.name());
    }
  }

  /** The first of some commands that changes what earlier ones about rows read or write. */
  public static Optional<Command> affecting(
      TableDefinition table, List<Command> commands, List<Command> earlier) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> touched = named(table, earlier);
    // An UPDATE also writes MATERIALIZED columns.
    Set<String> assigned = new TreeSet<>();
    for (Command command : earlier) {
      if (command instanceof Alter.Update update) {
        update.assignments().forEach(assignment -> assigned.add(assignment.column()));
      }
    }
    dependencies.materializedFrom(assigned).forEach(column -> touched.add(column.name()));
    // What a part does not hold is computed from other columns.
    Set<String> needed = dependencies.closure(touched, column -> true);
    return commands.stream()
        .filter(
            command ->
                needed.contains(changed(command))
                    || hidesVirtual(table, command, earlier)
                    || !Collections.disjoint(needed, dependencies.columnsNamed(changed(command))))
        .findFirst();
  }

  /** The columns that some commands write. */
  public static Set<String> written(TableDefinition table, List<Command> commands) {
    return new HashSet<>(Footprint.of(commands, table).writes());
  }

  /** Whether a command adds an array to a Nested, whose lengths earlier ones may change. */
  public static boolean extendsUpdatedNested(Command command, List<Command> earlier) {
    if (!(command instanceof Alter.AddColumn add)
        || add.column().type().filter(DataType::isArray).isEmpty()) {
      return false;
    }
    Optional<String> nested = Encodings.nestedTable(add.column().name());
    return nested.isPresent()
        && earlier.stream()
            .flatMap(
                one ->
                    one instanceof Alter.Update update
                        ? update.assignments().stream()
                        : Stream.empty())
            .anyMatch(assignment -> Encodings.nestedTable(assignment.column()).equals(nested));
  }

  /** Whether a command sets a TTL, or has a column computed from others. */
  public static boolean computesFromRows(TableDefinition table, Command command) {
    if (command instanceof Alter.AddColumn add) {
      return add.column().kind() != DefaultKind.ALIAS && computesFromRows(add.column());
    }
    if (command instanceof Alter.ModifyColumn modify) {
      return computesFromRows(modify.column()) && !isUnreadAlias(table, modify.column());
    }
    if (command instanceof Alter.ClearElement clear && clear.element() == Alter.Element.COLUMN) {
      return TableDependencies.of(table).columnsNamed(clear.name()).stream()
          .flatMap(name -> table.column(name).flatMap(ColumnDefinition::expression).stream())
          .anyMatch(RowRules::readsColumns);
    }
    return command instanceof Alter.ModifyTtl;
  }

  private static boolean computesFromRows(Column column) {
    return column.ttl().isPresent()
        || column.defaults().flatMap(Column.Default::expression).stream()
            .anyMatch(RowRules::readsColumns);
  }

  /** Such an ALIAS is computed only by queries, which see all patches. */
  private static boolean isUnreadAlias(TableDefinition table, Column column) {
    TableDependencies dependencies = TableDependencies.of(table);
    Stream<Set<String>> inputs =
        Stream.concat(
            table.columns().stream()
                .flatMap(one -> one.expression().stream())
                .map(dependencies::named),
            table.ttl().stream().map(dependencies::ttlInputs));
    return column.kind() == DefaultKind.ALIAS
        && inputs.noneMatch(names -> names.contains(column.name()));
  }

  private static boolean readsColumns(Expression value) {
    Set<String> names = new TreeSet<>();
    value.collectNames(names);
    return !names.isEmpty();
  }

  /**
   * Refuses a RENAME from or to the name of a column that is yet to be cleared. A replica renames
   * first, so it would clear another column or none.
   *
   * @param unfinished the commands of earlier mutations
   */
  public static void refuseRenamingCleared(List<Command> unfinished, List<Command> commands) {
    List<Command> earlier = new ArrayList<>(unfinished);
    for (Command command : commands) {
      for (Command other : earlier) {
        if (renamesCleared(List.of(command), List.of(other))) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "%s cannot be combined with %s; run that command first in its own statement, and"
                  + " wait until system.mutations shows that it is done",
              command.text(),
              other.text());
        }
      }
      earlier.add(command);
    }
  }

  /** Whether commands rename from or to the name of a column that earlier ones clear. */
  public static boolean renamesCleared(List<Command> commands, List<Command> earlier) {
    return commands.stream()
        .flatMap(
            command ->
                command instanceof Alter.RenameColumn rename
                    ? Stream.of(rename.from(), rename.to())
                    : Stream.empty())
        .anyMatch(
            name ->
                earlier.stream()
                    .anyMatch(
                        other ->
                            other instanceof Alter.ClearElement clear
                                && clear.element() == Alter.Element.COLUMN
                                && (name + ".").startsWith(clear.name() + ".")));
  }

  /**
   * Whether a command takes away a name that earlier ones use. Only a replica that has finished
   * them accepts such a command.
   */
  public static boolean takesName(TableDefinition table, Command command, List<Command> earlier) {
    if (!(command instanceof Alter.RenameColumn
        || (command instanceof Alter.DropElement drop && drop.element() == Alter.Element.COLUMN))) {
      return false;
    }
    String taken = changed(command);
    Set<String> names = new TreeSet<>();
    earlier.forEach(one -> collect(one, names));
    return renamesCleared(List.of(command), earlier)
        || names.stream()
            .map(
                name ->
                    TableDependencies.owner(
                        name, c -> c.equals(taken) || table.column(c).isPresent()))
            .anyMatch(taken::equals);
  }

  /**
   * Whether a command gives another type to a column that earlier ones use. A wider integer does
   * not count, nor does a longer Enum, a new Nullable or LowCardinality.
   *
   * @param former the type that a column had, if it is known
   */
  public static boolean retypes(
      TableDefinition table,
      Function<String, Optional<DataType>> former,
      Command command,
      List<Command> earlier) {
    if (!(command instanceof Alter.ModifyColumn modify) || modify.column().type().isEmpty()) {
      return false;
    }
    DataType to = ColumnCommands.typeOf(modify).orElseThrow();
    return former.apply(changed(command)).filter(from -> widens(from, to)).isEmpty()
        && TableDependencies.of(table)
            .closure(named(table, earlier), column -> true)
            .contains(changed(command));
  }

  private static boolean widens(DataType source, DataType target) {
    DataType from = source.bare();
    DataType to = target.bare();
    return (!source.holdsNull() || target.holdsNull())
        && (from.equals(to)
            || (to.isEnum() && ArrowMapping.sameBytes(from, to))
            || (from.isInteger()
                && to.isInteger()
                && from.widthBytes() < to.widthBytes()
                && (to.isSignedInteger() || !from.isSignedInteger())));
  }

  private static Set<String> named(TableDefinition table, List<Command> commands) {
    Set<String> names = new TreeSet<>();
    commands.forEach(command -> collect(command, names));
    Set<String> owners = new TreeSet<>();
    names.forEach(
        name -> owners.add(TableDependencies.owner(name, c -> table.column(c).isPresent())));
    return owners;
  }

  /**
   * Whether a command must not run before the commands about rows that precede it in its statement.
   *
   * @param after the definition that the statement leaves
   */
  public static boolean overtakes(
      TableDefinition before,
      Supplier<TableDefinition> after,
      Command command,
      List<Command> rows) {
    if (hidesVirtual(before, command, rows)) {
      return true;
    }
    if (!waits(command)) {
      return takesName(before, command, rows);
    }
    return affecting(before, List.of(command), rows).isPresent()
        || retypes(
            after.get(), name -> before.column(name).map(ColumnDefinition::type), command, rows)
        || (command instanceof Alter.ClearElement
            && affecting(after.get(), List.of(command), rows).isPresent());
  }

  /** Whether a command gives a column the name of a virtual one that earlier commands read. */
  private static boolean hidesVirtual(
      TableDefinition table, Command command, List<Command> earlier) {
    String name =
        command instanceof Alter.AddColumn add
            ? add.column().name()
            : command instanceof Alter.RenameColumn rename ? rename.to() : "";
    return name.startsWith("_")
        && Scan.virtualColumns(table).containsKey(name)
        && named(table, earlier).contains(name);
  }

  /** The name of what a command renames, drops, clears or modifies; empty for other commands. */
  public static String changed(Command command) {
    if (command instanceof Alter.RenameColumn rename) {
      return rename.from();
    }
    if (command instanceof Alter.DropElement drop) {
      return drop.name();
    }
    if (command instanceof Alter.ClearElement clear) {
      return clear.name();
    }
    if (command instanceof Alter.RemoveProperty remove) {
      return switch (remove.property()) {
        case COMMENT, CODEC, SETTINGS -> "";
        default -> remove.column();
      };
    }
    return command instanceof Alter.ModifyColumn modify && mayChangeValues(modify.column())
        ? modify.column().name()
        : "";
  }

  private static boolean mayChangeValues(Column modified) {
    return modified.type().isPresent()
        || modified.defaults().isPresent()
        || modified.ttl().isPresent();
  }

  /** Whether such a command waits for them; DROP and RENAME are refused, as in ClickHouse. */
  public static boolean waits(Command command) {
    return !changed(command).isEmpty()
        && !(command instanceof Alter.RenameColumn || command instanceof Alter.DropElement);
  }
}
