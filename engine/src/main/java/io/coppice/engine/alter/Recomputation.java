package io.coppice.engine.alter;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.replicated.znode.Spelling;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What an ALTER makes stale although no stored byte changes. After a new time zone, a Date that
 * becomes a number, or a new expression of an ALIAS, functions of the column give other values.
 * Skip indexes, TTL times and MATERIALIZED columns over it are then computed again. Stateless.
 */
public final class Recomputation {
  private Recomputation() {}

  /**
   * A definition as it reads after some renames, which change the text of expressions but not their
   * values.
   *
   * @param columns as they were, by the names that they have got
   */
  private record Former(Map<String, ColumnDefinition> columns, List<ColumnRenaming> renamings) {
    static Former of(TableDefinition before, List<Command> commands) {
      Map<String, ColumnDefinition> columns = new HashMap<>();
      before.columns().forEach(column -> columns.put(column.name(), column));
      List<ColumnRenaming> renamings = new ArrayList<>();
      for (Command command : commands) {
        if (command instanceof Alter.RenameColumn rename && columns.containsKey(rename.from())) {
          Set<String> names = Set.copyOf(columns.keySet());
          renamings.add(new ColumnRenaming(rename.from(), rename.to(), names::contains));
          columns.put(rename.to(), columns.remove(rename.from()));
        } else if (command instanceof Alter.DropElement drop
            && drop.element() == Alter.Element.COLUMN) {
          columns.remove(drop.name());
        }
      }
      return new Former(columns, renamings);
    }

    Expression renamed(Expression written) {
      Expression expression = written;
      for (ColumnRenaming renaming : renamings) {
        expression = renaming.in(expression);
      }
      return expression;
    }

    boolean computesOtherwise(ColumnDefinition old, ColumnDefinition now) {
      // A replica reads a changed column back from ZooKeeper, in another spelling.
      return old.defaultKind() != now.defaultKind()
          || !old.expression()
              .map(this::renamed)
              .map(Spelling.COMPARED::text)
              .equals(now.expression().map(Spelling.COMPARED::text));
    }
  }

  /**
   * The commands to add to the mutation of an ALTER.
   *
   * @throws EngineException ALTER_OF_COLUMN_IS_FORBIDDEN if a column cannot be computed again
   */
  public static List<Command> of(
      TableDefinition before, TableDefinition after, List<Command> commands) {
    TableDependencies dependencies = TableDependencies.of(after);
    Map<String, Command> retyped = new LinkedHashMap<>();
    Set<String> revalued = new TreeSet<>();
    Former former = Former.of(before, commands);
    for (Command command : commands) {
      String name = modified(command);
      Optional<ColumnDefinition> old = before.column(name);
      Optional<ColumnDefinition> now = after.column(name);
      if (old.isEmpty() || now.isEmpty()) {
        continue;
      }
      if (alias(old.get()) || alias(now.get())) {
        if (revalued(old.get(), now.get(), former)) {
          revalued.add(name);
        }
      } else if (command instanceof Alter.ModifyColumn modify
          && modify.column().type().isPresent()) {
        if (TableDependencies.reinterpreted(old.get().type(), now.get().type())) {
          retyped.put(name, command);
        }
        if (revalued(old.get(), now.get(), former)) {
          revalued.add(name);
        }
      }
    }
    AlterRules.refuseRecomputing("modify", dependencies, revalued);

    List<Command> added = new ArrayList<>();
    Set<String> indexes = redefinedIndexes(before, after, revalued, former);
    retyped.forEach(
        (name, command) -> {
          if (!dependencies.indexesComputedFrom(name).isEmpty()) {
            added.add(command); // a scan uses such an index only once the part has the new type
            indexes.addAll(dependencies.indexesOver(Set.of(name), column -> true));
          }
        });
    indexes.forEach(index -> added.add(new Alter.DropElement(Alter.Element.INDEX, index, true)));
    dependencies.toMaterializeAfter(revalued).forEach(column -> added.add(materializing(column)));
    for (String index : indexes) {
      added.add(new Alter.MaterializeElement(Alter.Element.INDEX, index, false, Optional.empty()));
    }
    if (ttlReads(after, revalued)) {
      added.add(new Alter.MaterializeTtl(Optional.empty()));
    }
    return added;
  }

  /**
   * The commands of a replica's history, and then those that compute MATERIALIZED columns and TTL
   * times again, which that history does not keep.
   */
  public static List<Command> completed(
      TableDefinition before, TableDefinition after, List<Command> history) {
    Set<String> revalued = revaluedColumns(before, after, history);
    if (revalued.isEmpty()) {
      return history;
    }
    TableDependencies dependencies = TableDependencies.of(after);
    List<Command> commands = new ArrayList<>(history);
    dependencies
        .toMaterializeAfter(revalued)
        .forEach(column -> commands.add(materializing(column)));
    if (ttlReads(after, revalued)) {
      commands.add(new Alter.MaterializeTtl(Optional.empty()));
    }
    return commands;
  }

  /**
   * The columns whose functions give other values after some ALTERs.
   *
   * @param commands of those ALTERs; only renames and drops matter
   */
  public static Set<String> revaluedColumns(
      TableDefinition before, TableDefinition after, List<Command> commands) {
    Former former = Former.of(before, commands);
    Set<String> revalued = new TreeSet<>();
    for (ColumnDefinition now : after.columns()) {
      ColumnDefinition old = former.columns().get(now.name());
      if (old != null && revalued(old, now, former)) {
        revalued.add(now.name());
      }
    }
    return revalued;
  }

  /**
   * What a new part must compute again, because its insert began before some ALTERs. Empty unless
   * that includes a MATERIALIZED column.
   *
   * @param history the commands of those ALTERs that rename, convert or drop
   */
  public static List<Command> ofInserted(
      TableDefinition begun, TableDefinition now, List<Command> history) {
    if (begun.columns().equals(now.columns())) {
      return List.of();
    }
    List<Command> all = completed(begun, now, history);
    List<Command> added = all.subList(history.size(), all.size());
    return added.stream().anyMatch(Alter.MaterializeElement.class::isInstance) ? added : List.of();
  }

  /**
   * The columns that were there before some ALTERs, and have another expression after them.
   *
   * @param commands of those ALTERs; only renames and drops matter
   */
  public static List<ColumnDefinition> withNewExpression(
      TableDefinition before, TableDefinition after, List<Command> commands) {
    Former former = Former.of(before, commands);
    return after.storedColumns().stream()
        .filter(now -> now.expression().isPresent() && former.columns().containsKey(now.name()))
        .filter(now -> former.computesOtherwise(former.columns().get(now.name()), now))
        .toList();
  }

  /** Whether functions of a column give other values for the same stored bytes. */
  private static boolean revalued(ColumnDefinition old, ColumnDefinition now, Former former) {
    if (alias(old) || alias(now)) {
      return !old.type().equals(now.type()) || former.computesOtherwise(old, now);
    }
    return inOtherZones(old.type(), now.type());
  }

  /** Whether both types have times, and their zones differ. */
  public static boolean inOtherZones(DataType old, DataType now) {
    List<String> from = zones(old);
    List<String> to = zones(now);
    return !ArrowMapping.equalInUtc(old, now)
        && !from.equals(to)
        && !from.isEmpty()
        && !to.isEmpty();
  }

  private static Command materializing(ColumnDefinition column) {
    return new Alter.MaterializeElement(
        Alter.Element.COLUMN, column.name(), false, Optional.empty());
  }

  private static boolean ttlReads(TableDefinition table, Set<String> columns) {
    TableDependencies dependencies = TableDependencies.of(table);
    return table.ttl().stream()
        .anyMatch(rule -> !Collections.disjoint(dependencies.ttlInputs(rule), columns));
  }

  private static String modified(Command command) {
    if (command instanceof Alter.RemoveProperty remove) {
      return remove.column();
    }
    return command instanceof Alter.ModifyColumn modify ? modify.column().name() : "";
  }

  private static boolean alias(ColumnDefinition column) {
    return column.defaultKind() == DefaultKind.ALIAS;
  }

  /** The zones of the times in a type. One that names none is in UTC. */
  private static List<String> zones(DataType type) {
    List<String> zones = new ArrayList<>();
    SessionZone.mapZones(
        type,
        zone -> {
          zones.add(zone.orElse("UTC"));
          return zone;
        });
    return zones;
  }

  /** The indexes that name a column which is or was an ALIAS, and now stands for other values. */
  private static Set<String> redefinedIndexes(
      TableDefinition before, TableDefinition after, Set<String> revalued, Former former) {
    Set<String> names = new TreeSet<>();
    if (revalued.isEmpty()) {
      return names;
    }
    for (CreateTable.Index index : after.indexes()) {
      for (CreateTable.Index old : before.indexes()) {
        if (old.name().equals(index.name())
            && !former.renamed(old.expression()).text().equals(index.expression().text())) {
          names.add(index.name());
        }
      }
    }
    return names;
  }
}
