package io.coppice.engine.view;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.Engine;
import io.coppice.engine.MergeTable;
import io.coppice.engine.Storage;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.ViewRefresh;
import io.coppice.engine.ViewTable;
import io.coppice.engine.alter.ViewRules;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.engine.table.TableState;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Completes and checks the definitions of views. It plans their queries, so it runs without the
 * {@code CatalogLock}. Thread-safe.
 */
public final class ViewDefinitions {
  private final Engine engine;
  private final Tables tables;
  private final Optional<ViewQueries> queries =
      ServiceLoader.load(ViewQueries.class, ViewQueries.class.getClassLoader()).findFirst();

  public ViewDefinitions(Engine engine, Tables tables) {
    this.engine = engine;
    this.tables = tables;
  }

  /** Whether the queries of views can be run. */
  public boolean runnable() {
    return queries.isPresent();
  }

  /** Throws if they are not on the class path. */
  public ViewQueries queries() {
    return queries.orElseThrow(
        () ->
            new EngineException(
                ErrorCode.NOT_IMPLEMENTED,
                "views and upserts need the module engine-query on the class path; add the"
                    + " dependency io.coppice:engine-query"));
  }

  /** Runs the query of a materialized view over new rows. */
  void run(
      Storage view,
      Query.Body whole,
      ViewQueries.NewRows rows,
      TableDefinition target,
      ViewQueries.Receiver to)
      throws IOException {
    Query.Body query = whole;
    while (query instanceof Query.Union union) {
      query =
          union.operands().get(0); // only ClickHouse creates such a view, and runs no more of it
    }
    queries().run(engine, view, query, rows, insertable(target.columns()), to);
  }

  /** Whether a view's query has {@code materialized_views_ignore_errors = 1}. */
  public static boolean ignoresErrors(TableVersion view) {
    return view.view().map(ViewStorage.Links::query).orElse(null) instanceof Select select
        && InsertKeys.MATERIALIZED_VIEWS_IGNORE_ERRORS.in(select.settings());
  }

  /**
   * Whether an insert goes on after an error in or behind a view. It does not once an administrator
   * has revoked the source from the definer: the error then tells that administrator of the view.
   */
  boolean mayFail(TableVersion view) {
    return ignoresErrors(view) && queries().readsSource(engine, (ViewTable) view.storage());
  }

  /** Runs the query of a dictionary or a refreshable view. */
  public void read(
      ViewQueries.Reading reading, List<ColumnDefinition> target, ViewQueries.Receiver to)
      throws IOException {
    queries().read(engine, reading, insertable(target), to);
  }

  public Engine engine() {
    return engine;
  }

  /**
   * Throws the error of a materialized view that lacks a table which it reads, or the rights to
   * run. A view that ignores its errors passes.
   */
  public void requireInputs(TableVersion view, Routes routes) {
    if (!runnable() || ignoresErrors(view)) {
      return;
    }
    ViewStorage.Links links = view.view().orElseThrow();
    List<Storage> read =
        links.reads().stream()
            .flatMap(name -> routes.find(name).stream())
            .<Storage>map(TableVersion::storage)
            .toList();
    queries().requireRights(engine, (ViewTable) view.storage(), read);
    Optional<TableVersion> source = links.source().flatMap(routes::find);
    // Planning is too costly for each view, and only it knows whether a name needs a table.
    if (source.isPresent() && read.size() < links.reads().size()) {
      columns(
          links.query(),
          Optional.of(noRows(source.get().name(), source.get().definition().columns())),
          List.of());
    }
  }

  /** Whether a view has its target, and could run over new rows of its source. */
  public boolean works(TableVersion view, Routes routes) {
    Optional<TableVersion> target = view.target().flatMap(routes::find);
    Optional<TableVersion> source =
        view.view().flatMap(ViewStorage.Links::source).flatMap(routes::find);
    if (target.isEmpty() || source.isEmpty() || !runnable()) {
      return target.isPresent();
    }
    try {
      requireColumnsKept(view, source.get(), target.get().definition());
      columns(
          view.view().orElseThrow().query(),
          Optional.of(noRows(source.get().name(), source.get().definition().columns())),
          insertable(target.get().definition().columns()));
      return true;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false;
    }
  }

  /**
   * Refuses to run a view whose star has lost a column, so that its target would get defaults. This
   * server refuses such an ALTER, but another replica of the source does not know the view.
   */
  void requireColumnsKept(TableVersion view, TableVersion source, TableDefinition target) {
    List<ColumnDefinition> lost =
        source.present().flatMap(TableState.Present::history).stream()
            .flatMap(history -> history.since(0).stream())
            .flatMap(command -> ViewRules.removed(command).stream())
            .flatMap(
                name ->
                    view.definition().columns().stream()
                        .filter(
                            one -> one.name().equals(name) || one.name().startsWith(name + ".")))
            .filter(one -> source.definition().column(one.name()).isEmpty())
            .filter(one -> target.column(one.name()).isPresent())
            .distinct()
            .toList();
    if (lost.isEmpty()) {
      return;
    }
    Query.Body query = view.view().orElseThrow().query();
    List<ColumnDefinition> now = source.definition().columns();
    List<String> given = resultNames(query, source.name(), now);
    for (ColumnDefinition column : lost) {
      if (!given.contains(column.name())
          && resultNames(
                  query, source.name(), Stream.concat(now.stream(), Stream.of(column)).toList())
              .contains(column.name())) {
        throw EngineException.of(
            ErrorCode.THERE_IS_NO_COLUMN,
            "column %s of the view's source %s was renamed or dropped on another replica, so"
                + " the view's target would get default values; make the same change in the"
                + " target, or change the view with MODIFY QUERY",
            column.name(),
            source.name().text());
      }
    }
  }

  private List<String> resultNames(
      Query.Body query, TableName source, List<ColumnDefinition> columns) {
    return columns(query, Optional.of(noRows(source, columns)), List.of()).stream()
        .map(ColumnDefinition::name)
        .toList();
  }

  private static List<ColumnDefinition> insertable(List<ColumnDefinition> columns) {
    return columns.stream()
        .filter(
            c -> c.defaultKind() == DefaultKind.DEFAULT || c.defaultKind() == DefaultKind.EPHEMERAL)
        .toList();
  }

  /**
   * A new view with its columns, and with a database for each table.
   *
   * @throws EngineException what is wrong with its query; for a materialized view, also why it
   *     could never get or store rows
   */
  public CreateTable complete(CreateTable create) {
    TableName name = Tables.inDefault(create.name());
    if (create.attach() || (create.ifNotExists() && tables.find(name).isPresent())) {
      return create;
    }
    CreateTable.Source.View given = create.view().orElseThrow();
    if (given.populate()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "view %s: POPULATE runs a query, which this method cannot do; run the statement"
              + " through a Session",
          name.text());
    }
    CreateTable.Source.View view =
        given
            .with(inDefault(given.body()), given.to().map(Tables::inDefault))
            .withRefresh(
                given.refresh().map(refresh -> refresh.storedIn(name.database().orElseThrow())));
    if (ViewStorage.isParameterized(create)) {
      return create.from(Optional.of(view));
    }
    try {
      view.refresh()
          .ifPresent(
              refresh ->
                  ViewRefresh.check(
                      refresh, view.to().map(to -> target(name, to).create()).orElse(create)));
      Optional<List<ColumnDefinition>> target =
          view.to().isPresent()
              ? Optional.of(target(name, view.to().get()).columns())
              : view.materialized() && !create.columns().isEmpty()
                  ? Optional.of(declared(create))
                  : Optional.empty();
      List<Column> columns = checked(name, view, target);
      if (!view.materialized()) {
        requireGiven(create.columns(), columns);
      }
      return create
          .from(Optional.of(view))
          .with(create.columns().isEmpty() ? columns : create.columns());
    } catch (EngineException e) {
      throw e.within("view " + name.text());
    }
  }

  private static List<ColumnDefinition> declared(CreateTable create) {
    return PartlessStorage.columnsOf(PartlessDefinitions.withColumns(create, create.columns()))
        .columns();
  }

  private Query.Body inDefault(Query.Body query) {
    return QueryTables.of(query)
        .in(Catalog.DEFAULT_DATABASE, table -> tables.findAnywhere(table).isPresent());
  }

  private static void requireGiven(List<Column> declared, List<Column> given) {
    for (Column column : declared) {
      if (given.stream().noneMatch(one -> one.name().equals(column.name()))) {
        throw EngineException.of(
            ErrorCode.THERE_IS_NO_COLUMN,
            "the view's query returns no column %s; add it to the SELECT list",
            column.name());
      }
    }
  }

  /** The definition of a materialized view after MODIFY QUERY. */
  CreateTable withQuery(ViewStorage view, CreateTable stored, Query.Body query) {
    CreateTable.Source.View old = stored.view().orElseThrow();
    CreateTable.Source.View changed = old.with(inDefault(query), old.to());
    try {
      TableName target = view.target().orElseThrow();
      List<Column> columns =
          checked(
              view.name(),
              changed.with(changed.body(), Optional.of(target)),
              Optional.of(target(view.name(), target).columns()));
      return stored
          .from(Optional.of(changed))
          .with(old.to().isPresent() ? columns : stored.columns());
    } catch (EngineException e) {
      throw e.within("view " + view.name().text());
    }
  }

  private Storage target(TableName view, TableName name) {
    if (name.equals(view)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the view cannot be its own target; name another table after TO");
    }
    return requireInsertable(tables.storage(name), "its target");
  }

  private static Storage requireInsertable(Storage table, String role) {
    if (table instanceof MergeTable
        || (table instanceof ViewTable view && view.target().isEmpty())) {
      throw EngineException.of(
          ErrorCode.QUERY_IS_NOT_SUPPORTED_IN_MATERIALIZED_VIEW,
          "%s %s has engine %s and takes no inserts, so the view would never get a row;"
              + " name a table that takes inserts, such as a MergeTree table",
          role,
          table.name().text(),
          table.create().engineName());
    }
    return table;
  }

  /** The columns of a view's query, if the view can work. */
  private List<Column> checked(
      TableName name, CreateTable.Source.View view, Optional<List<ColumnDefinition>> target) {
    Optional<ViewQueries.NewRows> rows = Optional.empty();
    if (view.materialized() && view.refresh().isEmpty()) {
      Storage source = source(view.body());
      refuseFeedingCycle(name, source.name(), view.to());
      rows = Optional.of(noRows(source.name(), source.columns()));
    } else if (!view.materialized()) {
      refuseReadingCycle(name, view.body(), new HashSet<>());
    }
    List<ColumnDefinition> taking = insertable(target.orElse(List.of()));
    List<Column> columns = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (ColumnDefinition column : columns(view.body(), rows, taking)) {
      if (!names.add(column.name())) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN,
            "the view's query returns column %s twice; rename one with AS",
            column.name());
      }
      if (target.isPresent() && taking.stream().noneMatch(c -> c.name().equals(column.name()))) {
        throw EngineException.of(
            ErrorCode.THERE_IS_NO_COLUMN,
            "the view's query returns column %s, but its target takes only %s; name the"
                + " column with AS like one of those, or add it to the target table",
            column.name(),
            taking.stream().map(ColumnDefinition::name).collect(Collectors.joining(", ")));
      }
      columns.add(PartlessDefinitions.column(column));
    }
    return columns;
  }

  private static ViewQueries.NewRows noRows(TableName source, List<ColumnDefinition> columns) {
    return new ViewQueries.NewRows(source, columns, columns, List.of());
  }

  private List<ColumnDefinition> columns(
      Query.Body query, Optional<ViewQueries.NewRows> rows, List<ColumnDefinition> target) {
    try {
      return queries().columns(engine, query, rows, target);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't determine the columns of the view's query, because a table or file that the query uses can't be read: "
              + IoFailures.describe(e)
              + ". Check the disk or the server that holds the data, and run the statement again",
          e);
    }
  }

  private Storage source(Query.Body query) {
    if (query instanceof Query.Union) {
      throw new EngineException(
          ErrorCode.QUERY_IS_NOT_SUPPORTED_IN_MATERIALIZED_VIEW,
          "the query of a materialized view cannot be a UNION, because the view gets the"
              + " inserts of only one table; create a view for each SELECT, all with the same"
              + " TO table");
    }
    Optional<TableName> first =
        QueryTables.of(query)
            .first()
            .filter(name -> !name.database().equals(Optional.of("system")));
    if (first.isEmpty()) {
      throw new EngineException(
          ErrorCode.QUERY_IS_NOT_SUPPORTED_IN_MATERIALIZED_VIEW,
          "the view's FROM does not begin with a table that takes inserts, so the view"
              + " would never get a row; select from such a table, or use REFRESH");
    }
    return requireInsertable(tables.storage(first.get()), "its source");
  }

  private void refuseFeedingCycle(TableName view, TableName source, Optional<TableName> target) {
    Deque<TableName> open = new ArrayDeque<>(List.of(view));
    target.ifPresent(open::add);
    Set<TableName> reached = new HashSet<>();
    while (!open.isEmpty()) {
      TableName table = open.remove();
      if (table.equals(source)) {
        throw EngineException.of(
            ErrorCode.INFINITE_LOOP,
            "the view's rows would flow back into its source %s in an endless cycle; choose"
                + " another target",
            source.text());
      }
      if (reached.add(table)) {
        tables.materializedViewsOf(table).forEach(next -> open.add(next.name()));
        if (!table.equals(view)
            && tables.findAnywhere(table).orElse(null) instanceof ViewTable next) {
          next.target().ifPresent(open::add);
        }
      }
    }
  }

  private void refuseReadingCycle(TableName view, Query.Body query, Set<TableName> reached) {
    for (TableName table : QueryTables.of(query).all()) {
      if (table.equals(view)) {
        throw new EngineException(
            ErrorCode.INFINITE_LOOP,
            "the view's query would read the view itself; select from another table");
      }
      if (reached.add(table)
          && tables.findAnywhere(table).orElse(null) instanceof ViewTable next
          && next.target().isEmpty()) {
        refuseReadingCycle(view, next.query(), reached);
      }
    }
  }

  /**
   * Refuses to drop or rename a column that a materialized view reads, and a type with which a view
   * would fail.
   *
   * @throws EngineException ALTER_OF_COLUMN_IS_FORBIDDEN naming the view
   */
  public void checkAlter(Storage table, List<Alter.Command> commands) {
    ViewRules.check(table.name(), commands, tables.knownUnserved());
    checkTypes(table, commands);
    refuseRemoving(table, commands);
    refuseBreakingReaders(table, commands);
    List<Alter.Command> renames =
        commands.stream().filter(Alter.RenameColumn.class::isInstance).toList();
    for (Storage filling : renames.isEmpty() ? List.<Storage>of() : viewsInto(table)) {
      refuseRemoving(filling, renames); // its columns are renamed too
      refuseBreakingReaders(filling, renames);
    }
  }

  private void refuseRemoving(Storage table, List<Alter.Command> commands) {
    for (ViewStorage view : tables.materializedViewsOf(table.name())) {
      for (Alter.Command command : commands) {
        if (ViewRules.removed(command)
            .filter(column -> reads(view.query(), table, column))
            .isPresent()) {
          throw EngineException.of(
              ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
              "table %s: %s: the materialized view %s reads the column; change the view with MODIFY QUERY first",
              table.name().text(),
              command.text(),
              view.name().text());
        }
      }
    }
  }

  /**
   * Refuses to free the name of a column that a dictionary or a view reads beside its source. They
   * keep the name, so the statement may give it to another column. A plain view shows its error to
   * its reader, and so may lose a column that is dropped.
   */
  private void refuseBreakingReaders(Storage table, List<Alter.Command> commands) {
    Map<String, Alter.Command> freed = ViewRules.freed(commands);
    for (Storage reader : freed.isEmpty() ? List.<Storage>of() : possibleUsers(table)) {
      Optional<Query.Body> query = queryOver(reader, table.name());
      if (query.isEmpty()) {
        continue;
      }
      boolean plain = reader.create().view().filter(view -> !view.materialized()).isPresent();
      freed.forEach(
          (column, command) -> {
            if ((!plain || command instanceof Alter.RenameColumn)
                && needs(reader, query.get(), table, column)) {
              throw EngineException.of(
                  ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
                  "table %s: %s: %s reads the column; first change or detach the view or dictionary that reads it",
                  table.name().text(),
                  command.text(),
                  reader.name().text());
            }
          });
    }
  }

  /** The views that read or fill a table, and all dictionaries. */
  private List<Storage> possibleUsers(Storage table) {
    Routes routes = tables.routes();
    return Stream.concat(routes.usersOf(table.name()).stream(), routes.dictionaries().stream())
        .<Storage>map(TableVersion::storage)
        .toList();
  }

  /** The query of a view or a dictionary, if it reads a table other than for its new rows. */
  private Optional<Query.Body> queryOver(Storage reader, TableName table) {
    if (reader instanceof ViewStorage view) {
      return Optional.of(view.query())
          .filter(any -> !view.source().equals(Optional.of(table)))
          .filter(any -> view.version().view().orElseThrow().reads().contains(table));
    }
    return reader instanceof DictionaryStorage storage && !storage.dictionary().readsOutside()
        ? Optional.of(storage.dictionary().query())
            .filter(query -> QueryTables.of(query).all().contains(table))
        : Optional.empty();
  }

  /** A star may give columns that were added after the reader, and that it does not take. */
  private boolean needs(Storage reader, Query.Body query, Storage table, String column) {
    Set<String> taken =
        reader.columns().stream().map(ColumnDefinition::name).collect(Collectors.toSet());
    return reads(query, table, column, one -> taken.contains(one.name()));
  }

  /**
   * The open materialized views and Buffer tables that insert into a table, also through others.
   */
  private List<Storage> viewsInto(Storage table) {
    List<Storage> filled = new ArrayList<>(List.of(table));
    for (int i = 0; i < filled.size(); i++) {
      for (TableVersion view : tables.routes().viewsInto(filled.get(i).name())) {
        if (!filled.contains(view.storage())) {
          filled.add(view.storage());
        }
      }
    }
    return filled.subList(1, filled.size());
  }

  public ColumnRenames renames(Storage table, List<Alter.Command> commands) {
    List<Alter.RenameColumn> renames = new ArrayList<>();
    Set<String> names = new HashSet<>();
    table.columns().forEach(column -> names.add(column.name()));
    for (Alter.Command command : commands) {
      // A replica that catches up gets several ALTERs at once, and may not have the column yet.
      if (command instanceof Alter.RenameColumn rename
          && (names.remove(rename.from()) || !rename.ifExists())) {
        names.add(rename.to());
        renames.add(rename);
      }
    }
    Map<UUID, List<String>> results = new HashMap<>();
    for (Storage filling : renames.isEmpty() ? List.<Storage>of() : viewsInto(table)) {
      if (filling instanceof ViewStorage view) {
        result(view).ifPresent(columns -> results.put(view.uuid(), columns));
      }
    }
    return new ColumnRenames(renames, results);
  }

  private Optional<List<String>> result(ViewStorage view) {
    try {
      return view.source()
          .flatMap(tables::findAnywhere)
          .map(
              source ->
                  columns(
                      view.query(),
                      Optional.of(noRows(source.name(), source.columns())),
                      List.of()))
          .map(columns -> columns.stream().map(ColumnDefinition::name).toList());
    } catch (EngineException doesNotRunHere) {
      Heap.rethrowIfFull(doesNotRunHere);
      return Optional.empty();
    }
  }

  private void checkTypes(Storage table, List<Alter.Command> commands) {
    Map<String, DataType> types = new HashMap<>();
    for (Alter.Command command : commands) {
      if (command instanceof Alter.ModifyColumn modify) {
        modify.column().type().ifPresent(type -> types.put(modify.column().name(), type));
      }
    }
    if (types.isEmpty()) {
      return;
    }
    List<ColumnDefinition> altered =
        table.columns().stream()
            .map(
                c ->
                    new ColumnDefinition(
                        c.name(),
                        types.getOrDefault(c.name(), c.type()),
                        c.codec(),
                        c.defaultKind(),
                        c.expression()))
            .toList();
    Optional<TableName> name = Optional.of(table.name());
    for (Storage storage : possibleUsers(table)) {
      if (storage instanceof ViewStorage view
          && (view.source().equals(name) || view.target().equals(name))
          && failure(view, Storage::columns).isEmpty()) {
        Optional<EngineException> failure =
            failure(view, one -> one.name().equals(table.name()) ? altered : one.columns());
        if (failure.isPresent()) {
          throw EngineException.of(
              ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
              "table %s: with the new type, the materialized view %s would fail every insert: %s; change the view with MODIFY QUERY first, or detach it",
              table.name().text(),
              view.name().text(),
              failure.get().getMessage());
        }
      }
    }
  }

  /** Why a materialized view cannot be planned if its source and target have these columns. */
  private Optional<EngineException> failure(
      ViewStorage view, Function<Storage, List<ColumnDefinition>> columnsOf) {
    Optional<ManagedStorage> source = view.source().flatMap(tables::findAnywhere);
    Optional<ManagedStorage> target = view.target().flatMap(tables::findAnywhere);
    try {
      if (source.isPresent() && target.isPresent()) {
        columns(
            view.query(),
            Optional.of(noRows(source.get().name(), columnsOf.apply(source.get()))),
            insertable(columnsOf.apply(target.get())));
      }
      return Optional.empty();
    } catch (EngineException e) {
      return Optional.of(e);
    }
  }

  /** Whether the view would fail without a column or a Nested, or give other columns. */
  private boolean reads(Query.Body query, Storage table, String column) {
    return reads(query, table, column, any -> true);
  }

  private boolean reads(
      Query.Body query, Storage table, String column, Predicate<ColumnDefinition> counted) {
    List<ColumnDefinition> left =
        table.columns().stream()
            .filter(one -> !one.name().equals(column) && !one.name().startsWith(column + "."))
            .toList();
    if (left.size() == table.columns().size()) {
      return false;
    }
    List<ColumnDefinition> before;
    try {
      before = columns(query, Optional.of(noRows(table.name(), table.columns())), List.of());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return ViewRules.mentions(query.text(0), column); // its query does not run here
    }
    try {
      ViewQueries.NewRows without =
          new ViewQueries.NewRows(table.name(), left, table.columns(), List.of());
      return !before.stream()
          .filter(counted)
          .toList()
          .equals(
              columns(query, Optional.of(without), List.of()).stream().filter(counted).toList());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true;
    }
  }
}
