package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ViewRefresh;
import io.coppice.engine.ViewTable;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.FormerNames;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A view or a materialized view. The inner table of a materialized view is a table of its own,
 * {@code .inner_id.UUID} after the view's UUID. Thread-safe.
 */
public final class ViewStorage extends PartlessStorage implements ViewTable {
  private static final String INNER = ".inner_id.";

  private volatile Links links;
  private volatile boolean dropped;
  private final Optional<ViewRefresh> refresh;

  /**
   * The tables that a view is connected to.
   *
   * @param reads all tables that its query names
   * @param label identifies its blocks across renames
   * @param formerNames of the tables that it has followed
   */
  public record Links(
      Query.Body query,
      Optional<TableName> source,
      Optional<TableName> target,
      Set<TableName> reads,
      String label,
      Map<TableName, List<TableName>> formerNames) {}

  /** Under the catalog lock. */
  public ViewStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
    links = links(entry, context);
    refresh = view().refresh().map(any -> new ViewRefresh(this, context));
  }

  public static boolean isParameterized(CreateTable create) {
    return create
        .view()
        .filter(view -> !view.materialized() && QueryTables.isParameterized(view.body()))
        .isPresent();
  }

  public Optional<ViewRefresh> refresh() {
    return refresh;
  }

  @Override
  public void clean() {
    refresh.ifPresent(ViewRefresh::beginIfDue);
  }

  @Override
  public void retire(String why, Runnable whenUnused) {
    super.retire(why, whenUnused);
    refresh.ifPresent(ViewRefresh::end);
  }

  private static Links links(TableEntry entry, StorageContext context) {
    CreateTable.Source.View view = entry.create().view().orElseThrow();
    String database = entry.name().database().orElseThrow();
    FormerNames former = context.alters().formerNames(entry);
    return new Links(
        view.body(),
        sourceOf(entry),
        targetOf(entry),
        QueryTables.of(view.body()).all().stream()
            .map(name -> name.in(database))
            .collect(Collectors.toSet()),
        former.labelOf(entry.name()),
        former.tables());
  }

  /** The table whose new rows a definition is to get. */
  public static Optional<TableName> sourceOf(TableEntry entry) {
    return sourceOf(entry.name(), entry.create());
  }

  public static Optional<TableName> sourceOf(TableName name, CreateTable create) {
    return create
        .view()
        .filter(view -> view.materialized() && view.refresh().isEmpty())
        .flatMap(view -> QueryTables.of(view.body()).first())
        .map(table -> table.in(name.database().orElseThrow()));
  }

  /** The table that holds the rows of a definition's materialized view. */
  public static Optional<TableName> targetOf(TableEntry entry) {
    return entry
        .create()
        .view()
        .flatMap(CreateTable.Source.View::to)
        .map(to -> to.in(entry.name().database().orElseThrow()))
        .or(() -> innerName(entry));
  }

  public static TableName innerName(TableName view, UUID uuid) {
    return new TableName(view.database(), INNER + uuid);
  }

  /** The name of the inner table, if a definition is that of a view which has one. */
  public static Optional<TableName> innerName(TableEntry entry) {
    return entry
        .create()
        .view()
        .filter(CreateTable.Source.View::hasInnerTable)
        .map(view -> innerName(entry.name(), entry.uuid()));
  }

  /** The inner table that a new view gets. */
  public static Optional<TableEntry> innerTable(TableEntry view) {
    return innerName(view)
        .map(
            name -> {
              Optional<String> uuid = view.create().view().orElseThrow().innerUuid();
              return new TableEntry(
                  name,
                  UUID.fromString(uuid.orElseThrow()),
                  view.create().from(Optional.empty()).named(false, name, uuid),
                  false);
            });
  }

  private CreateTable.Source.View view() {
    return entry().create().view().orElseThrow();
  }

  @Override
  public Query.Body query() {
    return view().body();
  }

  @Override
  public Optional<TableName> source() {
    return links.source();
  }

  @Override
  public Optional<TableName> target() {
    return links.target();
  }

  @Override
  public TableVersion version() {
    return new TableVersion(this, Optional.of(links));
  }

  /** Whether the view was dropped together with the table for its rows. */
  boolean goneWithInner() {
    return dropped && view().hasInnerTable();
  }

  @Override
  public Runnable beginDrop() {
    dropped = true;
    return super.beginDrop();
  }

  /** The inner table, if it has one and that is open. */
  Optional<ManagedStorage> inner() {
    return innerName(entry()).flatMap(context.tables()::findAnywhere);
  }

  /** The table that gets a statement about rows. */
  private ManagedStorage holder(String statement) {
    TableName target = target().orElseThrow(() -> unsupported(statement));
    if (view().to().isPresent()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "view %s keeps its rows in table %s; run %s on that table",
          name().text(),
          target.text(),
          statement);
    }
    return context.tables().storage(target);
  }

  @Override
  public void alter(Alter alter) throws IOException {
    if (alter.commands().stream()
        .allMatch(c -> PartitionCommands.serves(c) || RowRules.serves(c))) {
      holder(alter.commands().get(0).text()).alter(alter);
      return;
    }
    CreateTable before = entry().create();
    CreateTable altered = before;
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifyQuery modify && view().materialized()) {
        altered = context.views().withQuery(this, altered, modify.query());
      } else if (command instanceof Alter.ModifyComment modify) {
        altered =
            altered.withComment(Optional.of(modify.comment()).filter(text -> !text.isEmpty()));
      } else {
        throw unsupported(command.text());
      }
    }
    CreateTable after = altered;
    context
        .catalog()
        .change(
            "alter table " + name().text(),
            () -> {
              requireOpen();
              if (!entry().create().equals(before)) {
                throw EngineException.of(
                    ErrorCode.ABORTED, "view %s was changed meanwhile; try again", name().text());
              }
              if (alter.commands().stream().anyMatch(Alter.ModifyQuery.class::isInstance)) {
                columnsOf(after); // what could not be opened is not stored
                become(context.alters().storeQuery(entry(), after));
              } else {
                adopt(after, ColumnRenames.NONE);
              }
            });
  }

  /** As in ClickHouse, the table after TO keeps its rows. */
  @Override
  public void truncate(Map<String, Literal> settings) throws IOException {
    if (view().to().isEmpty()) {
      holder("TRUNCATE").truncate(settings);
    }
  }

  @Override
  public Optional<String> optimize(OptimizeTable optimize) throws IOException {
    return holder("OPTIMIZE").optimize(optimize);
  }

  @Override
  public long rowCount() {
    return inner().map(ManagedStorage::rowCount).orElse(0L);
  }

  @Override
  public void checkDrop() {
    inner().ifPresent(ManagedStorage::checkDrop);
  }

  @Override
  public void become(TableEntry other) {
    super.become(other);
    links = links(other, context);
  }
}
