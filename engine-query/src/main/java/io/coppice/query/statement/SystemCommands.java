package io.coppice.query.statement;

import static io.coppice.query.statement.StatementDeclaration.declare;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.Reconfiguration;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.ViewRefresh;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.language.access.Privilege;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.SystemCommand.Kind;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.Rows;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Declares each {@link Kind} of SYSTEM command, with its privilege and its handler. An instance is
 * one run of a command.
 */
final class SystemCommands {
  /** The handler of a command that returns nothing. */
  private interface Command {
    void run(SystemCommands command) throws IOException;
  }

  private final Context context;
  private final Engine engine;
  private final SystemCommand statement;

  private SystemCommands(Context context, SystemCommand statement) {
    this.context = context;
    this.engine = context.engine();
    this.statement = statement;
  }

  /** The declaration of a command. That of an unknown command refuses it. */
  static StatementDeclaration<SystemCommand> declaration(SystemCommand statement) {
    return statement
        .kind()
        .map(SystemCommands::declaration)
        .orElseGet(() -> unsupported(statement.command()));
  }

  /** The switch has no default, so a new kind does not compile until it is declared here. */
  private static StatementDeclaration<SystemCommand> declaration(Kind kind) {
    boolean stop = kind.stops();
    return switch (kind) {
      case STOP_MERGES, START_MERGES ->
          command("SYSTEM MERGES", c -> c.tables().forEach(table -> table.stopMerges(stop)));
      case STOP_TTL_MERGES, START_TTL_MERGES ->
          command("SYSTEM TTL MERGES", c -> c.tables().forEach(table -> table.stopTtlMerges(stop)));
      case STOP_MOVES, START_MOVES ->
          command("SYSTEM MOVES", c -> c.tables().forEach(table -> table.stopMoves(stop)));

      case STOP_FETCHES, START_FETCHES -> activity("SYSTEM FETCHES", Activity.FETCHES, stop);
      case STOP_REPLICATED_SENDS, START_REPLICATED_SENDS ->
          activity("SYSTEM REPLICATED SENDS", Activity.REPLICATED_SENDS, stop);
      case STOP_REPLICATION_QUEUES, START_REPLICATION_QUEUES ->
          activity("SYSTEM REPLICATION QUEUES", Activity.REPLICATION_QUEUES, stop);
      case STOP_PULLING_REPLICATION_LOG, START_PULLING_REPLICATION_LOG ->
          activity("SYSTEM PULLING REPLICATION LOG", Activity.PULLING_REPLICATION_LOG, stop);
      case STOP_CLEANUP, START_CLEANUP -> activity("SYSTEM CLEANUP", Activity.CLEANUP, stop);
      case RESTART_REPLICA -> command("SYSTEM RESTART REPLICA", c -> c.replica().restart());
      case RESTART_REPLICAS ->
          command("SYSTEM RESTART REPLICA", c -> c.replicas().forEach(ReplicatedTable::restart));
      case RESTORE_REPLICA -> command("SYSTEM RESTORE REPLICA", SystemCommands::restoreReplica);
      // With the name that it needs, the parser makes it a SyncReplica.
      case SYNC_REPLICA -> command("SYSTEM SYNC REPLICA", SystemCommands::requireName);
      case ABANDON_RESTORE ->
          command("SYSTEM", c -> c.engine.backups().unfinishedRestores().abandon(c.name()));
      case ACKNOWLEDGE_LOST_ROWS ->
          command("SYSTEM", c -> new ReplicaCommands(c.context).acknowledgeLostRows(c.name()));

      case STOP_DISTRIBUTED_SENDS, START_DISTRIBUTED_SENDS ->
          command("SYSTEM DISTRIBUTED SENDS", c -> c.stopDistributedSends(stop));
      case FLUSH_DISTRIBUTED ->
          command("SYSTEM FLUSH DISTRIBUTED", c -> c.distributed().flush(c.context.settings()));
      case DROP_BROKEN_ROWS -> command("TRUNCATE", c -> c.distributed().dropBrokenRows());
      case STOP_SHARD_INSERTS, START_SHARD_INSERTS ->
          command(
              "SYSTEM",
              c ->
                  c.engine
                      .ddl()
                      .databases()
                      .stopShardInserts(c.word().orElse(c.context.database()), stop));
      case WAIT_DDL ->
          needing("CLUSTER", DdlLog.NONE)
              .runs(
                  (run, wait) ->
                      StatementResult.of(new ClusterStatements(run.context()).await(wait)));
      case FLUSH_ASYNC_INSERT_QUEUE ->
          command(
              "SYSTEM FLUSH ASYNC INSERT QUEUE",
              c -> c.engine.asyncInserts().flush(c.name().map(c.engine::table)));

      case RELOAD_DICTIONARY ->
          command("SYSTEM RELOAD DICTIONARY", c -> c.dictionaries().reload(c.requireName()));
      case RELOAD_DICTIONARIES ->
          command("SYSTEM RELOAD DICTIONARY", c -> c.dictionaries().reloadAll());
      case RELOAD_CONFIG ->
          needing("SYSTEM RELOAD CONFIG", DdlLog.CLUSTER)
              .gives((context, reload) -> new SystemCommands(context, reload).reloadConfig());
      case RELOAD_USERS -> command("SYSTEM RELOAD USERS", c -> c.configSource().reloadUsers());

      case REFRESH_VIEW -> command("SYSTEM VIEWS", c -> c.refresh().request());
      case WAIT_VIEW -> command("SYSTEM VIEWS", c -> c.refresh().await());
      case CANCEL_VIEW -> command("SYSTEM VIEWS", c -> c.refresh().cancel());
      case STOP_VIEW, START_VIEW -> command("SYSTEM VIEWS", c -> c.refresh().stop(stop));
      case STOP_VIEWS, START_VIEWS ->
          command("SYSTEM VIEWS", c -> c.refreshes().forEach(refresh -> refresh.stop(stop)));

      case UNFREEZE -> command("SYSTEM UNFREEZE", c -> c.engine.unfreeze(c.word().orElse("")));
      case DROP_ORPHANED_OBJECTS -> command("SYSTEM", c -> c.dropOrphans(false));
      case DROP_FOREIGN_ORPHANED_OBJECTS -> command("SYSTEM", c -> c.dropOrphans(true));

      // One cache holds marks and the contents of indexes.
      case CLEAR_MARK_CACHE, CLEAR_INDEX_MARK_CACHE ->
          command("SYSTEM DROP MARK CACHE", c -> c.engine.clearMarkCache());
      case CLEAR_PRIMARY_INDEX_CACHE ->
          command("SYSTEM DROP PRIMARY INDEX CACHE", c -> c.engine.clearMarkCache());
      case CLEAR_UNCOMPRESSED_CACHE ->
          command("SYSTEM DROP UNCOMPRESSED CACHE", c -> c.engine.clearUncompressedCache());
      case CLEAR_QUERY_CONDITION_CACHE ->
          command("SYSTEM DROP QUERY CONDITION CACHE", c -> c.engine.clearConditionCache());
      case CLEAR_COLUMNS_CACHE ->
          command("SYSTEM DROP UNCOMPRESSED CACHE", c -> c.engine.columnCache().clear());
      case CLEAR_FILESYSTEM_CACHE ->
          command("SYSTEM DROP FILESYSTEM CACHE", c -> c.engine.objectStorage().clearCaches());

      // The logs are in memory and up to date, and Coppice does not have these caches.
      case FLUSH_LOGS -> noOp("SYSTEM FLUSH LOGS");
      case CLEAR_COMPILED_EXPRESSION_CACHE -> noOp("SYSTEM DROP COMPILED EXPRESSION CACHE");
      case CLEAR_FORMAT_SCHEMA_CACHE -> noOp("SYSTEM DROP FORMAT SCHEMA CACHE");
      case CLEAR_INDEX_UNCOMPRESSED_CACHE -> noOp("SYSTEM DROP UNCOMPRESSED CACHE");
      case CLEAR_MMAP_CACHE -> noOp("SYSTEM DROP MMAP CACHE");
      case CLEAR_PAGE_CACHE -> noOp("SYSTEM DROP PAGE CACHE");
      case CLEAR_PARQUET_METADATA_CACHE -> noOp("SYSTEM DROP PARQUET METADATA CACHE");
      case CLEAR_QUERY_CACHE -> noOp("SYSTEM DROP QUERY CACHE");
      case CLEAR_SCHEMA_CACHE -> noOp("SYSTEM DROP SCHEMA CACHE");
      case CLEAR_VECTOR_SIMILARITY_INDEX_CACHE -> noOp("SYSTEM DROP VECTOR SIMILARITY INDEX CACHE");

      case STOP_MUTATIONS,
          START_MUTATIONS,
          LOAD_PRIMARY_KEY,
          UNLOAD_PRIMARY_KEY,
          WAIT_LOADING_PARTS ->
          unsupported(kind.words());
    };
  }

  /**
   * Declares a command that may run ON CLUSTER and returns nothing.
   *
   * @param privilege a name in {@code privileges.tsv}; SYSTEM is the group of all such privileges
   */
  private static StatementDeclaration<SystemCommand> command(String privilege, Command handler) {
    return needing(privilege, DdlLog.CLUSTER)
        .does((context, statement) -> handler.run(new SystemCommands(context, statement)));
  }

  private static StatementDeclaration.Builder<SystemCommand> needing(String name, DdlLog log) {
    Privilege privilege = Privilege.named(name);
    return declare(SystemCommand.class, Effect.CHANGE, log)
        .needs(
            (rules, statement) -> {
              rules.system(privilege, statement.table());
              if (statement.kind().equals(Optional.of(Kind.WAIT_VIEW))) {
                statement.table().ifPresent(rules::noteHiddenInputs);
              }
            });
  }

  private static StatementDeclaration<SystemCommand> activity(
      String privilege, Activity activity, boolean stop) {
    return command(privilege, c -> c.replicas().forEach(replica -> replica.stop(activity, stop)));
  }

  private static StatementDeclaration<SystemCommand> noOp(String privilege) {
    return command(privilege, c -> {});
  }

  /** ClickHouse's hosts in a cluster may have the command, so it still needs their privilege. */
  private static StatementDeclaration<SystemCommand> unsupported(String words) {
    return command(
        Privilege.find("SYSTEM " + words).map(Privilege::name).orElse("SYSTEM"),
        c -> {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "SYSTEM %s is not supported; docs/reference/statements.md lists the commands",
              words);
        });
  }

  /** The table that the command names, with its database. */
  private Optional<TableName> name() {
    return statement.table().map(name -> name.in(context.database()));
  }

  private TableName requireName() {
    return name()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.SYNTAX_ERROR, "%s: expected the name of a table", statement.text()));
  }

  /** The name after the command, where it is that of a disk, a database or a backup. */
  private Optional<String> word() {
    return statement.table().map(TableName::table);
  }

  /** The named MergeTree table, or all of them if the command names none. */
  private List<Table> tables() {
    return name().map(engine::table).map(List::of).orElseGet(engine::tables);
  }

  private Stream<ReplicatedTable> replicas() {
    return ReplicaCommands.replicas(tables());
  }

  private void restoreReplica() {
    replica().restore(ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(context.settings()));
    if (engine.storage(requireName()) instanceof ReplicatedStorage table) {
      table.skippedAlters().refresh();
    }
  }

  private ReplicatedTable replica() {
    requireName();
    return new ReplicaCommands(context).replica(statement.table().orElseThrow());
  }

  private DictionaryStatements dictionaries() {
    return new DictionaryStatements(context);
  }

  private Stream<ViewRefresh> refreshes() {
    return engine.storages().stream().flatMap(table -> engine.refreshOf(table).stream());
  }

  private ViewRefresh refresh() {
    return engine
        .refreshOf(engine.storage(requireName()))
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "%s: the view has no REFRESH clause, which this command needs",
                    statement.text()));
  }

  /** Returns a row for each changed key that is not in force yet. */
  private Rows reloadConfig() {
    return FixedRows.texts(
        List.of("key", "status"),
        configSource().reloadConfig().stream().map(key -> List.of(key, "needs a restart")).toList(),
        context.allocator());
  }

  private Reconfiguration.Source configSource() {
    return engine
        .reconfiguration()
        .source()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "%s works only on a server; in a Java program, use Engine.reconfiguration()",
                    statement.text()));
  }

  private void dropOrphans(boolean foreign) {
    String disk =
        word()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "%s: expected the name of an S3 disk",
                        statement.text()));
    engine
        .objectStorage()
        .removeOrphans(
            disk, ChangeKeys.ORPHANED_OBJECTS_MIN_AGE_SECONDS.in(context.settings()), foreign);
  }

  private void stopDistributedSends(boolean stop) {
    for (Storage table : name().map(engine::storage).map(List::of).orElseGet(engine::storages)) {
      if (table instanceof DistributedTable distributed) {
        distributed.stopSends(stop);
      }
    }
  }

  private DistributedStorage distributed() {
    if (!(name().map(engine::storage).orElse(null) instanceof DistributedStorage distributed)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: expected the name of a Distributed table",
          statement.text());
    }
    return distributed;
  }
}
