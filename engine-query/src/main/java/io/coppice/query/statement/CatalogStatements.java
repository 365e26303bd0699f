package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.FirstRows;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UndropTable;
import io.coppice.query.analyze.KnownColumns;
import io.coppice.query.analyze.QualifiedNames;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.insert.InsertQuery;
import io.coppice.query.insert.Inserts;
import io.coppice.query.resolve.NewExpressions;
import io.coppice.query.resolve.StatementResolver;
import io.coppice.query.settings.Settings;
import io.coppice.query.system.BuiltInTables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** The statements that create, attach, rename, detach and drop databases and tables. */
final class CatalogStatements {
  private final Context context;
  private final Engine engine;

  CatalogStatements(Context context) {
    this.context = context;
    this.engine = context.engine();
  }

  /** CREATE or ATTACH of a table, a view or a dictionary with its definition. */
  StatementResult create(CreateTable create) throws IOException {
    new Safeguards(context).check(create);
    if (create.view().isPresent()) {
      return new ViewStatements(context).create(create);
    }
    if (create.source().orElse(null) instanceof CreateTable.Source.Rows source) {
      return createAs(create, source);
    }
    if (create.dictionary().isPresent()) {
      new DictionaryStatements(context).create(create);
    } else {
      create.orderBy().ifPresent(Safeguards::refuseAlias);
      engine.createStorage(
          StatementResolver.qualified(context, create), Settings.allowing(context.settings()));
    }
    return StatementResult.DONE;
  }

  private TableName full(TableName name) {
    return name.in(context.database());
  }

  /** CREATE TABLE … AS SELECT. */
  private StatementResult createAs(CreateTable create, CreateTable.Source.Rows source)
      throws IOException {
    if (create.ifNotExists() && engine.findStorage(full(create.name())).isPresent()) {
      return StatementResult.DONE;
    }
    List<Column> columns = create.columns().isEmpty() ? columns(source.body()) : create.columns();
    CreateTable typed =
        create.columns().isEmpty() ? withAmbiguous(create.with(columns), source.body()) : create;
    context.snapshot().release();

    CreateTable complete =
        (CreateTable)
            NewExpressions.of(
                context, StatementResolver.qualified(context, typed).from(Optional.empty()));
    Map<String, Literal> allowing = Settings.allowing(context.settings());
    if (source.empty()) {
      engine.createStorage(complete, allowing);
      return StatementResult.DONE;
    }
    FirstRows rows =
        new FirstRows() {
          @Override
          public Set<TableName> sources() {
            return tablesOf(source.body());
          }

          @Override
          public Optional<Query.Body> query() {
            return Optional.of(source.body());
          }

          @Override
          public void open() {
            context.snapshot().release(); // the rows that waited in buffers are in their tables now
          }

          @Override
          public InsertResult insert(InsertRoute table) throws IOException {
            try {
              return new Inserts(context, create.columns().isEmpty())
                  .insert(table, source.body(), found -> requireSame(create, columns, found));
            } finally {
              context.snapshot().release();
            }
          }
        };
    return engine
        .createStorage(complete, allowing, rows)
        .map(StatementResult::of)
        .orElse(StatementResult.DONE);
  }

  private Set<TableName> tablesOf(Query.Body query) {
    QualifiedNames names = new QualifiedNames(context, QualifiedNames.Place.VIEW);
    return QueryTables.of(names.query(query, KnownColumns.scope(context))).all().stream()
        .filter(name -> name.database().isPresent())
        .collect(Collectors.toSet());
  }

  /**
   * Announces that the copy of an ambiguous column is ambiguous. The table needs a UUID for that.
   */
  private CreateTable withAmbiguous(CreateTable create, Query.Body query) {
    if (!AmbiguousTimes.concerns(create)) {
      return create;
    }
    AmbiguousTimes times = engine.ambiguousTimes();
    List<TableEntry> sources =
        tablesOf(query).stream()
            .flatMap(name -> context.find(name).stream())
            .map(TableVersion::entry)
            .filter(table -> !times.of(table.uuid(), table.create()).isEmpty())
            .toList();
    if (sources.isEmpty()) {
      return create;
    }
    UUID uuid = create.uuid().map(UUID::fromString).orElseGet(engine.config().uuids());
    times.expectCopy(uuid, create, sources.stream());
    return create.withUuid(uuid);
  }

  /** The columns of a new table are found before its rows are read, and must still fit them. */
  private static void requireSame(
      CreateTable create, List<Column> columns, List<OutputColumn> found) {
    if (create.columns().isEmpty()
        && !columns.stream()
            .map(one -> new OutputColumn(one.name(), one.type().orElseThrow()))
            .toList()
            .equals(found)) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "can't create %s: the columns of its query changed while the statement ran; run it again",
          create.name().text());
    }
  }

  /** The columns of a table for the result of a query. */
  List<Column> columns(Query.Body query) throws IOException {
    List<Column> columns = new ArrayList<>();
    try (Rows rows = InsertQuery.planForNewTable(context, query, planner -> planner.plan(query))) {
      for (OutputColumn column : rows.columns()) {
        columns.add(
            new Column(
                column.name(),
                Optional.of(column.type()),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                Optional.empty(),
                Map.of()));
      }
    }
    return columns;
  }

  void attach(AttachTable attach) {
    if (attach.from().isPresent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the statement %s is not supported yet; create the table, and attach the parts"
              + " with ALTER TABLE … ATTACH PARTITION",
          attach.text());
    }
    engine.attachStorage(full(attach.table()), attach.ifNotExists());
  }

  void detach(Detach detach) {
    if (!detach.database()) {
      if (detach.ifExists() && lacksDatabase(context, detach.name())) {
        return;
      }
      new ViewStatements(context).requireKind(detach.kind(), full(detach.name()));
      engine.detachTable(full(detach.name()), detach.ifExists(), detach.permanently());
      return;
    }
    if (detach.permanently()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "DETACH DATABASE %s PERMANENTLY is not supported; leave PERMANENTLY out, and the"
              + " database stays detached until the next start",
          detach.name().text());
    }
    engine.detachDatabase(detach.name().table(), detach.ifExists());
  }

  static boolean lacksDatabase(Context context, TableName table) {
    String database = table.database().orElse(context.database());
    return !context.engine().databases().contains(database)
        && !BuiltInTables.databases(context.engine()).contains(database);
  }

  void drop(Drop drop) {
    List<TableName> names =
        drop.names().stream()
            .filter(name -> drop.database() || !drop.ifExists() || !lacksDatabase(context, name))
            .toList();
    if (!names.isEmpty()) {
      dropNamed(drop.of(names));
    }
  }

  private void dropNamed(Drop drop) {
    new Safeguards(context).check(drop);
    if (!drop.database()) {
      List<TableName> names = drop.names().stream().map(this::full).toList();
      names.forEach(name -> new ViewStatements(context).requireKind(drop.kind(), name));
      engine.objects().requireUnused(names);
      engine.dropTables(
          drop,
          names,
          !drop.sync()
              && !ChangeKeys.DATABASE_ATOMIC_WAIT_FOR_DROP_AND_DETACH_SYNCHRONOUSLY.in(
                  context.settings()),
          context.settings());
      return;
    }
    if (drop.ifEmpty()) {
      drop.names().forEach(name -> engine.dropEmptyDatabase(name.table(), drop.ifExists()));
      return;
    }
    List<String> databases = drop.names().stream().map(TableName::table).toList();
    engine
        .objects()
        .requireUnused(
            engine.storages().stream()
                .map(Storage::name)
                .filter(name -> databases.contains(name.database().orElseThrow()))
                .toList());
    drop.names()
        .forEach(name -> engine.dropDatabase(name.table(), drop.ifExists(), context.settings()));
  }

  void undrop(UndropTable undrop) {
    engine.undropTable(full(undrop.table()), undrop.uuid());
  }

  void exchange(ExchangeTables exchange) {
    engine.exchangeTables(full(exchange.first()), full(exchange.second()));
  }

  void rename(Rename rename) {
    if (!rename.database()) {
      engine.renameTables(
          rename.pairs().stream()
              .map(pair -> new Rename.Pair(full(pair.from()), full(pair.to()), pair.ifExists()))
              .toList());
      return;
    }
    for (Rename.Pair pair : rename.pairs()) {
      if (!pair.ifExists() || engine.databases().contains(pair.from().table())) {
        engine.renameDatabase(pair.from().table(), pair.to().table());
      }
    }
  }
}
