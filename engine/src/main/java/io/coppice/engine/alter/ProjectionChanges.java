package io.coppice.engine.alter;

import io.coppice.base.error.EngineException;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.create.ProjectionRules;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What an ALTER may do to the columns of projections, and which it makes stale. Immutable. */
final class ProjectionChanges {
  private final TableDefinition before;
  private final Map<CreateTable.Projection, Projection> supported = new LinkedHashMap<>();

  ProjectionChanges(TableDefinition before) {
    this.before = before;
    Projection.supported(before).forEach(one -> supported.put(one.declared(), one));
  }

  /** Refuses a command that rewrites parts, and that a projection could not follow. */
  void check(Command command, Draft draft) {
    AlterRules.checkProjections(
        command,
        before.declaredProjections().all().stream()
            .filter(one -> draft.projections.contains(one) && !supported.containsKey(one))
            .toList());
  }

  /**
   * The commands that build stale projections again. Dropping them first hides them from queries
   * until then.
   *
   * @throws EngineException if one cannot be built of the new columns
   */
  List<Command> rebuilding(CreateTable create, TableDefinition after, List<Command> commands) {
    if (commands.stream().anyMatch(Alter.AddProjection.class::isInstance)) {
      ProjectionRules.check(create, after);
    }
    List<Command> added = new ArrayList<>();
    for (CreateTable.Projection declared : create.projections()) {
      Projection old = supported.get(declared);
      if (old == null && before.declaredProjections().all().contains(declared)) {
        continue;
      }
      Projection now = Projection.of(declared, after);
      if (old != null && stale(old, now, after, commands)) {
        added.add(new Alter.DropElement(Alter.Element.PROJECTION, old.name(), true));
        added.add(
            new Alter.MaterializeElement(
                Alter.Element.PROJECTION, old.name(), true, Optional.empty()));
      }
    }
    return added;
  }

  private boolean stale(
      Projection old, Projection now, TableDefinition after, List<Command> commands) {
    // Columns that * has gained are missing in old parts, whose projections serve without them.
    List<ColumnDefinition> columns = new ArrayList<>(now.table().columns());
    columns.removeIf(
        column ->
            after.column(column.name()).isPresent() && before.column(column.name()).isEmpty());
    if (!columns.equals(old.table().columns())
        || !now.table().sortingKey().equals(old.table().sortingKey())) {
      return true;
    }
    // A part computes a column that it does not store, so its default counts too.
    Set<String> reaching =
        TableDependencies.of(before).closure(Set.copyOf(old.inputs()), column -> true);
    return reaching.stream().anyMatch(name -> !values(before, name).equals(values(after, name)))
        || commands.stream().anyMatch(command -> replaces(command, reaching));
  }

  /** What decides about the values of a column. */
  private static Optional<List<Object>> values(TableDefinition table, String name) {
    return table
        .column(name)
        .map(
            column ->
                List.of(
                    column.type(), column.expression(), column.defaultKind() == DefaultKind.ALIAS));
  }

  /** Another column may take the name in the same statement. */
  private boolean replaces(Command command, Set<String> columns) {
    String name =
        command instanceof Alter.RenameColumn rename
            ? rename.from()
            : command instanceof Alter.DropElement drop && drop.element() == Alter.Element.COLUMN
                ? drop.name()
                : "";
    return TableDependencies.of(before).columnsNamed(name).stream().anyMatch(columns::contains);
  }
}
