package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.MemoryTable;
import io.coppice.engine.MergeTable;
import io.coppice.engine.TemporaryTable;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.Privilege;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Relation;
import io.coppice.query.source.BatchSource;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.ViewSecurity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The relations for a view, a temporary table, and the engines Null, Memory and Merge. */
final class PartlessRelations {
  private PartlessRelations() {}

  /** The relation of a name that the statement's {@code TableScope} knows. */
  static Optional<Relation> inScope(Context context, Select.Source.Table named, Analysis analysis) {
    TableName full = named.name().in(context.database());
    Optional<ViewQueries.NewRows> rows =
        context.scope().newRows().filter(some -> some.source().equals(full));
    if (rows.isPresent()) {
      ReadGuard.requireSome(context, full);
      Relation block =
          new BatchSource(
              context,
              new DeclaredColumns(full, named.alias(), rows.get().columns()),
              rows.get().held(),
              context
                  .find(full)
                  .filter(table -> table.present().isPresent())
                  .map(TableVersion::definition),
              rows.get().batches());
      return Optional.of(ReadGuard.around(context, full, rows.get().columns(), block, analysis));
    }
    return context
        .scope()
        .temporary()
        .named(named.name())
        .map(table -> temporary(context, table, named.alias(), analysis));
  }

  private static Relation temporary(
      Context context, TemporaryTable table, Optional<String> alias, Analysis analysis) {
    TableVersion version = ((ManagedStorage) table.table()).version();
    if (table.merge().isEmpty()) {
      return inMemory(context, version, alias);
    }
    Optional<VectorSchemaRoot> rows =
        table.merge().get().of(context.snapshot().get().batches(version), context.allocator());
    rows.ifPresent(analysis::hold);
    return new BatchSource(
            context,
            new DeclaredColumns(version.name(), alias, version.columns()),
            version.columns(),
            rows.stream().toList())
        .alreadyMerged();
  }

  private static Context inside(Context context, TableName table) {
    return context
        .under(TableFilters.qualified(context, table.database().orElseThrow()))
        .inside(table);
  }

  private static Relation inMemory(Context context, TableVersion table, Optional<String> alias) {
    return new BatchSource(
        context,
        new DeclaredColumns(table.name(), alias, table.columns()),
        table.columns(),
        table.storage() instanceof MemoryTable
            ? context.snapshot().get().batches(table)
            : List.of());
  }

  /** The relation of a table that is neither a MergeTree nor a Distributed table. */
  static Relation of(Context context, TableVersion table, Optional<String> alias, Analysis analysis)
      throws IOException {
    DeclaredColumns columns = new DeclaredColumns(table.name(), alias, table.columns());
    if (table.storage() instanceof MergeTable) {
      return new MergeTableSource(
          inside(context, table.name()),
          columns,
          context.snapshot().get().catalog().members(table),
          Optional.of(analysis));
    }
    return table.view().isEmpty()
        ? inMemory(context, table, alias)
        : ofView(context, table, columns, alias, analysis);
  }

  private static Relation ofView(
      Context context,
      TableVersion view,
      DeclaredColumns columns,
      Optional<String> alias,
      Analysis analysis)
      throws IOException {
    if (view.columns().isEmpty()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_QUERY_PARAMETER,
          "view %s has parameters; read it as %s(parameter = value)",
          view.name().text(),
          view.name().table());
    }
    if (view.target().isEmpty()) {
      return new ViewSource(context, columns, view, view.view().orElseThrow().query());
    }
    Permissions reader = readerRights(context, view);
    // The conditions of the reader's filters must not be computed with the definer's grants.
    boolean widened = reader != context.access() && !context.access().readsAll();
    Context inside =
        inside(widened ? context.under(TableFilters.without(context)) : context, view.name())
            .as(reader);
    Relation target =
        QueryPlanner.of(inside)
            .relation(
                new Select.Source.Table(
                    view.target().get(), alias.or(() -> Optional.of(view.name().table()))),
                analysis);
    return target.visible().equals(columns.visible())
        ? target
        : new MergeTableSource(
            inside,
            new DeclaredColumns(view.name(), alias, view.definition().columns()),
            List.of(view.target().get()),
            widened ? Optional.empty() : Optional.of(analysis));
  }

  /**
   * The rights with which a view is read. The rows of a materialized view are those of its target,
   * so the reader's policies on that apply, and so do the columns that are revoked there.
   */
  private static Permissions readerRights(Context context, TableVersion view) {
    Permissions reader = context.access();
    if (view.target().isEmpty() || view.create().view().isEmpty()) {
      return ViewSecurity.rightsOf(context.engine(), view.create(), reader);
    }
    if (AccessPaths.hasInnerTable(view.storage())) {
      return reader.withGrantsOf(Permissions.ALL);
    }
    List<String> target = context.accessPath(view.target().get());
    return reader.begins(Privilege.SELECT, target) && !reader.has(Privilege.SELECT, target)
        ? reader
        : reader.withGrantsOf(ViewSecurity.rightsOf(context.engine(), view.create(), reader));
  }
}
