package io.coppice.engine.distributed;

import io.coppice.backup.run.Request;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardTable;
import io.coppice.distributed.send.SendErrors;
import io.coppice.engine.Distribution;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The connection to a replica that is this engine. */
public final class LocalShardConnection implements ShardConnection {
  private final Distribution distribution;
  private final Tables tables;
  private final String database;
  private Optional<StorageInsert> insert = Optional.empty();

  public LocalShardConnection(Distribution distribution, Tables tables, String database) {
    this.distribution = distribution;
    this.tables = tables;
    this.database = database;
  }

  @Override
  public boolean coppice() {
    return true;
  }

  @Override
  public String definitions(TableName table) {
    List<CreateTable> all = tables.open().stream().map(ManagedStorage::create).toList();
    String passing =
        all.stream()
            .filter(LocalShardConnection::passesRowsOn)
            .map(CreateTable::text)
            .collect(Collectors.joining());
    return all.stream()
            .filter(
                one ->
                    one.name().equals(table.in(database))
                        || one.name().table().startsWith(".inner")
                        || passing.contains(one.name().table()))
            .mapToLong(one -> one.text().hashCode())
            .sum()
        + "";
  }

  @Override
  public Optional<ShardTable> describe(TableName table) {
    return tables
        .findAnywhere(table.in(database))
        .map(
            found ->
                ShardTable.of(
                    defined(found),
                    tables.open().stream().map(LocalShardConnection::defined).toList()));
  }

  private static ShardTable.Defined defined(ManagedStorage table) {
    return new ShardTable.Defined(
        table.name().table(), table.uuid().toString(), table.create().text(), table.removalMark());
  }

  private static boolean passesRowsOn(CreateTable table) {
    return table.view().filter(CreateTable.Source.View::materialized).isPresent()
        || table.engine().filter(engine -> engine.name().matches("Distributed|Buffer")).isPresent();
  }

  @Override
  public List<Column> begin(Request request) {
    if (!(Parser.statement(request.query()) instanceof Insert statement)
        || statement.table().isEmpty()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the rows for the local shard came with a statement that is not an INSERT into"
              + " a table, so their spool file may be damaged; insert them again from their"
              + " source. The statement is: %s",
          request.query());
    }
    InsertRoute table = tables.insertRoute(statement.table().get().in(database));
    List<ColumnDefinition> columns = columns(table, statement);
    Map<String, Literal> settings = new HashMap<>();
    request.settings().forEach((name, text) -> settings.put(name, new Literal.StringLiteral(text)));
    InsertOptions options = new InsertOptions(settings, request.user(), request.depth());
    insert = Optional.of(begin(table, options));
    insert.get().ofColumns(columns.stream().map(ColumnDefinition::name).toList());
    return columns.stream().map(column -> new Column(column.name(), column.type().text())).toList();
  }

  /** A sender leaves the ids out only if the rows are not to be deduplicated. */
  private StorageInsert begin(InsertRoute table, InsertOptions options) {
    InsertSettings settings = ShardSettings.of(options.settings()).withUser(Optional.empty());
    if (options.settings().containsKey(BlockIds.SETTING)) {
      return table.receive(settings, options);
    }
    BufferAllocator allocator = distribution.services().allocator();
    return table
        .begin(
            settings,
            options,
            Surroundings.on(distribution.services().time()).atThisMoment(),
            allocator)
        .withoutDeduplication();
  }

  private static List<ColumnDefinition> columns(InsertRoute table, Insert statement) {
    if (statement.columns().isEmpty()) {
      return table.definition().columns().stream()
          .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
          .toList();
    }
    List<ColumnDefinition> columns = new ArrayList<>();
    for (Insert.InsertColumn listed : statement.columns()) {
      String name = listed instanceof Insert.InsertColumn.Named named ? named.name() : "*";
      columns.add(
          table.definition().columns().stream()
              .filter(column -> column.name().equals(name))
              .findFirst()
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
                          "table %s has no column %s",
                          table.table().name().text(),
                          name)));
    }
    return columns;
  }

  @Override
  public void write(VectorSchemaRoot block) {
    run(() -> insert.orElseThrow().add(block));
  }

  @Override
  public void finish() {
    run(() -> insert.orElseThrow().finish());
  }

  @Override
  public void close() {
    Optional<StorageInsert> open = insert;
    insert = Optional.empty();
    try {
      if (open.isPresent()) {
        open.get().close();
      }
    } catch (IOException e) {
      // The outcome of the insert stands; the next start deletes its temporary files.
      System.getLogger(LocalShardConnection.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "can't delete the temporary files of an insert: " + IoFailures.describe(e));
    }
  }

  private static void run(IoAction action) {
    try {
      action.run();
    } catch (IOException e) {
      throw SendErrors.typed(e);
    }
  }
}
