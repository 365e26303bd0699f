package io.coppice.engine.view;

import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.List;
import java.util.Optional;

/**
 * A table or view as it was defined at one moment.
 *
 * @param entry the stored definition
 * @param columns as they are declared. Those of {@code definition} may be fitted to a target
 * @param present of a MergeTree table
 * @param view of a view
 */
public record TableVersion(
    ManagedStorage storage,
    TableEntry entry,
    List<ColumnDefinition> columns,
    TableDefinition definition,
    Optional<TableState.Present> present,
    Optional<ViewStorage.Links> view) {

  /** The version of a table without parts. */
  TableVersion(ManagedStorage storage, Optional<ViewStorage.Links> view) {
    this(storage, storage.entry(), storage.columns(), storage.definition(), Optional.empty(), view);
  }

  public TableName name() {
    return entry.name();
  }

  /** The statement that creates such a table. */
  public CreateTable create() {
    return entry.create().named(false, name(), Optional.empty());
  }

  /**
   * A view or a Buffer table with the types of its target, which may have been altered since. Its
   * own would narrow the values on their way. A column without a default gets the target's, for the
   * formats that fill omitted fields.
   */
  TableVersion fittedTo(TableDefinition target) {
    List<ColumnDefinition> fitted =
        definition.columns().stream()
            .map(own -> target.column(own.name()).map(its -> fitted(own, its, target)).orElse(own))
            .toList();
    return fitted.equals(definition.columns())
        ? this
        : new TableVersion(
            storage, entry, columns, definition.with(fitted, definition.indexes()), present, view);
  }

  private ColumnDefinition fitted(
      ColumnDefinition own, ColumnDefinition its, TableDefinition target) {
    Optional<Expression> inherited =
        its.expression()
            .filter(any -> own.defaultKind() == its.defaultKind())
            .filter(
                value ->
                    TableDependencies.of(target).named(value).stream()
                        .allMatch(input -> definition.column(input).isPresent()));
    return new ColumnDefinition(
        own.name(),
        its.type(),
        own.codec(),
        own.defaultKind(),
        own.expression().or(() -> inherited));
  }

  /** The table whose new rows a materialized view gets. */
  Optional<TableName> source() {
    return view.flatMap(ViewStorage.Links::source);
  }

  /** The table that gets the rows of a materialized view. */
  public Optional<TableName> target() {
    return view.flatMap(ViewStorage.Links::target);
  }
}
