package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A view or a materialized view. The inner table of a materialized view is a table of its own,
 * {@code .inner_id.UUID} after the view's UUID. Thread-safe.
 */
final class ViewStorage extends PartlessStorage implements ViewTable {
  private static final String INNER = ".inner_id.";

  private volatile Optional<TableName> source;

  ViewStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
    source = sourceOf(entry);
  }

  /** The table whose new rows a definition is to get. */
  static Optional<TableName> sourceOf(TableEntry entry) {
    return entry
        .create()
        .view()
        .filter(CreateTable.Source.View::materialized)
        .flatMap(view -> QueryTables.of(view.body()).first())
        .map(table -> table.in(entry.name().database().orElseThrow()));
  }

  static TableName innerName(TableName view, UUID uuid) {
    return new TableName(view.database(), INNER + uuid);
  }

  /** The name of the inner table, if a definition is that of a view which has one. */
  static Optional<TableName> innerName(TableEntry entry) {
    return entry
        .create()
        .view()
        .filter(CreateTable.Source.View::hasInnerTable)
        .map(view -> innerName(entry.name(), entry.uuid()));
  }

  /** The inner table that a new view gets. */
  static Optional<TableEntry> innerTable(TableEntry view) {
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
    return source;
  }

  @Override
  public Optional<TableName> target() {
    return view()
        .to()
        .map(to -> to.in(name().database().orElseThrow()))
        .or(() -> innerName(entry()));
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
        altered = context.tables().views().withQuery(this, altered, modify.query());
      } else if (command instanceof Alter.ModifyComment modify) {
        altered =
            altered.withComment(Optional.of(modify.comment()).filter(text -> !text.isEmpty()));
      } else {
        throw unsupported(command.text());
      }
    }
    CreateTable after = altered;
    store(
        stored -> {
          if (!stored.equals(before)) {
            throw EngineException.of(
                ErrorCode.ABORTED, "view %s was changed meanwhile; try again", name().text());
          }
          return after;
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
    source = sourceOf(other);
  }
}
