package io.coppice.engine.table;

import io.coppice.engine.alter.Recomputation;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the MATERIALIZED columns that ALTERs have recomputed while a part was outside its table.
 *
 * <p>An ALTER names the columns that it recomputes in every part. In a part that does not store a
 * DEFAULT column, it also recomputes the columns that read that default. Those are found here, from
 * the table's present definition. A column whose expression is newer than the ALTER is left out,
 * because it may hold inserted values.
 */
final class StaleColumns {
  private StaleColumns() {}

  /**
   * The commands that recompute a column or record its expression, in order. They use the names
   * that the columns have after the last command.
   */
  static List<Command> causes(List<Command> commands) {
    List<Command> causes = new ArrayList<>();
    for (Command command : commands) {
      Optional<String> column = column(command);
      if (column.isPresent()) {
        causes.add(about(column.get(), command));
      } else if (command instanceof Alter.RenameColumn rename) {
        causes.replaceAll(one -> isAbout(rename.from(), one) ? about(rename.to(), one) : one);
      } else if (command instanceof Alter.DropElement drop
          && drop.element() == Alter.Element.COLUMN) {
        causes.removeIf(one -> isAbout(drop.name(), one));
      }
    }
    return causes;
  }

  /**
   * The columns to compute again in a part. Each comes after those that it reads.
   *
   * @param stored whether the part stores a column, by the column's present name
   */
  static List<ColumnDefinition> after(
      List<Command> missed, TableDefinition table, Predicate<String> stored) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> stale = new LinkedHashSet<>();
    List<Command> causes = causes(missed);
    Set<String> defaults = new HashSet<>();
    for (int i = 0; i < causes.size(); i++) {
      String name = column(causes.get(i)).orElseThrow();
      if (causes.get(i) instanceof Alter.ModifyColumn modify) {
        if (modify.column().kind() == DefaultKind.DEFAULT) {
          defaults.add(name);
        } else {
          defaults.remove(name);
        }
        continue;
      }
      Set<String> newer = new HashSet<>();
      causes.subList(i, causes.size()).stream()
          .filter(Alter.ModifyColumn.class::isInstance)
          .forEach(later -> newer.add(column(later).orElseThrow()));
      // The stored values of a DEFAULT column stay.
      table
          .column(name)
          .filter(
              column -> !stored.test(name) || (isMaterialized(column) && !defaults.contains(name)))
          .ifPresent(column -> stale.addAll(reached(column, dependencies, newer, stored)));
    }
    stale.removeIf(name -> !isMaterialized(table.column(name).orElseThrow()));
    for (ColumnDefinition reader : dependencies.renewedAfter(Set.copyOf(stale), any -> true)) {
      if (stale.remove(reader.name())) {
        stale.add(reader.name());
      }
    }
    return stale.stream().map(name -> table.column(name).orElseThrow()).toList();
  }

  /** A recomputed column, and the columns that its new values reach through unstored defaults. */
  private static Set<String> reached(
      ColumnDefinition start,
      TableDependencies dependencies,
      Set<String> newer,
      Predicate<String> stored) {
    Set<String> changed = Set.of(start.name());
    // The ALTER has named these too, if they were MATERIALIZED at its time.
    List<ColumnDefinition> named =
        isMaterialized(start) ? dependencies.materializedFrom(changed) : List.of();
    Set<String> reached = new LinkedHashSet<>(changed);
    for (ColumnDefinition column :
        dependencies.renewedAfter(changed, one -> !stored.test(one.name()))) {
      if (!named.contains(column)
          && !newer.contains(column.name())
          && dependencies.obstacleToRecomputing(column).isEmpty()
          && dependencies.inputs(column.expression().orElseThrow()).stream()
              .anyMatch(reached::contains)) {
        reached.add(column.name());
      }
    }
    return reached;
  }

  /**
   * Adds the expressions that {@link #after} must know to the commands of an ALTER: the new ones,
   * and those of the DEFAULT columns that it stores.
   */
  static List<Command> withExpressions(
      List<Command> commands, TableDefinition before, TableDefinition after) {
    Set<ColumnDefinition> columns =
        new LinkedHashSet<>(Recomputation.withNewExpression(before, after, commands));
    commands.stream()
        .flatMap(command -> column(command).flatMap(after::column).stream())
        .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
        .forEach(columns::add);
    // An ALTER recomputes columns last, after all its renames and drops.
    int place = (int) commands.stream().takeWhile(command -> column(command).isEmpty()).count();
    List<Command> all = new ArrayList<>(commands);
    for (ColumnDefinition column : columns) {
      all.add(
          place++,
          expressionOf(
              column.name(), new Column.Default(column.defaultKind(), column.expression())));
    }
    return all;
  }

  /** The command that records a column's expression. It changes no part. */
  private static Command expressionOf(String name, Column.Default expression) {
    return new Alter.ModifyColumn(
        new Column(
            name,
            Optional.empty(),
            Optional.of(expression),
            Optional.empty(),
            List.of(),
            List.of(),
            Optional.empty(),
            Map.of()),
        true,
        Optional.empty(),
        Optional.empty());
  }

  /** The column that a command recomputes, or whose expression it records. */
  static Optional<String> column(Command command) {
    if (command instanceof Alter.MaterializeElement materialize
        && materialize.element() == Alter.Element.COLUMN) {
      return Optional.of(materialize.name());
    }
    return command instanceof Alter.ModifyColumn modify
            && modify.column().type().isEmpty()
            && modify.column().defaults().isPresent()
        ? Optional.of(modify.column().name())
        : Optional.empty();
  }

  static Command materializing(String name) {
    return new Alter.MaterializeElement(Alter.Element.COLUMN, name, true, Optional.empty());
  }

  private static boolean isAbout(String name, Command cause) {
    return column(cause).orElseThrow().equals(name);
  }

  private static Command about(String name, Command cause) {
    return cause instanceof Alter.ModifyColumn modify
        ? expressionOf(name, modify.column().defaults().orElseThrow())
        : materializing(name);
  }

  private static boolean isMaterialized(ColumnDefinition column) {
    return column.defaultKind() == DefaultKind.MATERIALIZED;
  }
}
