package io.coppice.query.statement;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.FirstRows;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.ViewTable;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.query.analyze.Analysis;
import io.coppice.query.analyze.ViewQuery;
import io.coppice.query.context.Context;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.insert.Inserts;
import io.coppice.query.insert.TargetRows;
import io.coppice.query.resolve.StatementResolver;
import io.coppice.query.settings.Settings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Runs CREATE VIEW and CREATE MATERIALIZED VIEW, and checks the kind of table that a statement
 * names.
 */
final class ViewStatements {
  private final Context context;
  private final Engine engine;

  ViewStatements(Context context) {
    this.context = context;
    this.engine = context.engine();
  }

  private boolean exists(TableName name) {
    return context.find(name).isPresent();
  }

  /** Refuses what is of another kind than a statement says. */
  void requireKind(TableKind kind, TableName name) {
    Optional<Boolean> dictionary =
        engine.findStorage(name).map(table -> table.create().dictionary().isPresent());
    if (kind == TableKind.DICTIONARY && dictionary.equals(Optional.of(false))) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY, "table %s is not a dictionary", name.text());
    }
    if (kind == TableKind.TABLE && dictionary.equals(Optional.of(true))) {
      throw EngineException.of(
          ErrorCode.CANNOT_DETACH_DICTIONARY_AS_TABLE,
          "%s is a dictionary; write DICTIONARY instead of TABLE",
          name.text());
    }
    if (kind == TableKind.VIEW
        && engine.findStorage(name).filter(table -> !(table instanceof ViewTable)).isPresent()) {
      throw EngineException.of(ErrorCode.INCORRECT_QUERY, "table %s is not a view", name.text());
    }
  }

  StatementResult create(CreateTable given) throws IOException {
    TableName name = given.name().in(context.database());
    CreateTable.Source.View written = given.view().orElseThrow();
    CreateTable.Source.View view =
        written
            .with(written.body(), written.to().map(to -> to.in(context.database())))
            .unpopulated();
    CreateTable create =
        withColumns(StatementResolver.qualified(context, given).from(Optional.of(view)));
    Map<String, Literal> allowing = Settings.allowing(context.settings());
    if (readsTemporary(view)) {
      engine.createCheckedView(create, allowing);
      return StatementResult.DONE;
    }
    if (!written.populate() || (given.ifNotExists() && exists(name))) {
      boolean made = !given.ifNotExists() || !exists(name);
      Storage table = engine.createStorage(create, allowing);
      if (made
          && ChangeKeys.STOP_REFRESHABLE_MATERIALIZED_VIEWS_ON_STARTUP.in(context.settings())) {
        engine.refreshOf(table).ifPresent(refresh -> refresh.stop(true));
      } else if (made
          && !given.attach()
          && written.refresh().filter(refresh -> !refresh.empty()).isPresent()) {
        engine.refreshOf(table).orElseThrow().requestFirst();
      }
      return StatementResult.DONE;
    }
    try (Population rows = new Population(name, view.body())) {
      return engine
          .createStorage(create, allowing, rows)
          .map(StatementResult::of)
          .orElse(StatementResult.DONE);
    }
  }

  private boolean readsTemporary(CreateTable.Source.View view) {
    return !view.materialized()
        && QueryTables.of(view.body()).all().stream().anyMatch(context::isOfSession);
  }

  /**
   * The engine knows neither this session's temporary tables nor the types of its custom settings.
   */
  private CreateTable withColumns(CreateTable create) throws IOException {
    CreateTable.Source.View view = create.view().orElseThrow();
    boolean custom =
        !CustomSettings.inForce(context).isEmpty() && view.body().text(0).contains("getSetting");
    if (!create.columns().isEmpty()
        || !(custom || readsTemporary(view))
        || QueryTables.isParameterized(view.body())) {
      return create;
    }
    try (Analysis analysis = new Analysis(true)) {
      ViewQuery query = ViewQuery.of(context.checkingView(), view.body());
      List<OutputColumn> columns = query.planner().optimized(query.body(), analysis).columns();
      return create.with(
          columns.stream()
              .map(
                  one ->
                      new Column(
                          one.name(),
                          Optional.of(one.type()),
                          Optional.empty(),
                          Optional.empty(),
                          List.of(),
                          List.of(),
                          Optional.empty(),
                          Map.of()))
              .toList());
    }
  }

  /** The rows of POPULATE. They are opened before the view is fed, so that none comes twice. */
  private final class Population implements FirstRows, AutoCloseable {
    private final ViewQuery query;
    private Optional<Rows> rows = Optional.empty();

    Population(TableName view, Query.Body query) {
      // Later inserts will not have the filters and the limits that end a read either.
      Context whole =
          context.under(ViewQuery.withoutChoiceOfRows(context.settings())).readingWhole();
      this.query = ViewQuery.of(whole.inside(view), query);
    }

    @Override
    public Set<TableName> sources() {
      return QueryTables.of(query.body()).all();
    }

    @Override
    public void open() throws IOException {
      context.snapshot().includeHidden(); // their inserts will not feed this view
      context.snapshot().noteKept();
      context.snapshot().get(); // now, also if the plan reads its tables later
      rows = Optional.of(query.planner().plan(query.body()));
    }

    @Override
    public InsertResult insert(InsertRoute inner) throws IOException {
      try (StorageInsert into =
          inner.table().insert(Inserts.settings(context, inner)).withoutDeduplication()) {
        TargetRows.pass(
            query.context(), rows.orElseThrow(), inner.definition().columns(), 0, into::add);
        return into.finish();
      }
    }

    @Override
    public void close() throws IOException {
      Closing.all(rows.stream().toList());
    }
  }
}
