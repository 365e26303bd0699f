package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Reconfiguration;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TableName;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.Rows;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** SYSTEM: what is not about data, but about what an engine does by itself and keeps at hand. */
final class SystemCommands {
  /** One cache holds marks and the contents of indexes. */
  private static final Set<String> CLEARING_MARKS =
      Set.of("CLEAR MARK CACHE", "CLEAR INDEX MARK CACHE", "CLEAR PRIMARY INDEX CACHE");

  /**
   * Commands whose effect holds anyway: the logs are in memory and up to date, and these caches do
   * not exist.
   */
  private static final Set<String> ALREADY_TRUE =
      Set.of(
          "FLUSH LOGS",
          "CLEAR COMPILED EXPRESSION CACHE",
          "CLEAR FORMAT SCHEMA CACHE",
          "CLEAR INDEX UNCOMPRESSED CACHE",
          "CLEAR MMAP CACHE",
          "CLEAR PAGE CACHE",
          "CLEAR PARQUET METADATA CACHE",
          "CLEAR QUERY CACHE",
          "CLEAR SCHEMA CACHE",
          "CLEAR VECTOR SIMILARITY INDEX CACHE");

  private final Context context;

  SystemCommands(Context context) {
    this.context = context;
  }

  /**
   * Carries out a command.
   *
   * @throws EngineException UNKNOWN_TABLE for a table that is not there; NOT_IMPLEMENTED for a
   *     command that is not supported
   */
  void run(SystemCommand system) {
    if (system.command().matches("FLUSH DISTRIBUTED|(STOP|START) DISTRIBUTED SENDS")) {
      distributed(system);
      return;
    }
    if (system.command().matches("DROP (FOREIGN )?ORPHANED OBJECTS")) {
      dropOrphans(system);
      return;
    }
    if (system.command().equals(SystemCommand.UNFREEZE)) {
      context.engine().unfreeze(system.table().map(TableName::table).orElse(""));
      return;
    }
    Optional<Table> table =
        system.table().map(name -> context.engine().table(name.in(context.database())));
    String command = system.command().replaceFirst("^DROP (.* CACHE)$", "CLEAR $1");
    if (command.equals("FLUSH ASYNC INSERT QUEUE")) {
      context.engine().asyncInserts().flush(table);
      return;
    }
    if (command.equals("CLEAR UNCOMPRESSED CACHE")) {
      context.engine().clearUncompressedCache();
      return;
    }
    if (command.equals("CLEAR QUERY CONDITION CACHE")) {
      context.engine().clearConditionCache();
      return;
    }
    if (command.equals("CLEAR FILESYSTEM CACHE")) {
      context.engine().objectStorage().clearCaches();
      return;
    }
    if (CLEARING_MARKS.contains(command)) {
      context.engine().clearMarkCache();
      return;
    }
    List<Table> meant = table.map(List::of).orElseGet(context.engine()::tables);
    if (command.equals("STOP MERGES") || command.equals("START MERGES")) {
      meant.forEach(each -> each.stopMerges(command.startsWith("STOP")));
      return;
    }
    if (command.equals("STOP TTL MERGES") || command.equals("START TTL MERGES")) {
      meant.forEach(each -> each.stopTtlMerges(command.startsWith("STOP")));
      return;
    }
    if (command.equals("STOP MOVES") || command.equals("START MOVES")) {
      meant.forEach(each -> each.stopMoves(command.startsWith("STOP")));
      return;
    }
    if (command.equals("RELOAD USERS")) {
      source(command).reloadUsers();
      return;
    }
    if (!ALREADY_TRUE.contains(command)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "SYSTEM %s is not supported; docs/reference/statements.md lists the commands",
          command);
    }
  }

  /** SYSTEM RELOAD CONFIG: a row for each changed key that is not in force yet. */
  Rows reloadConfig() {
    return FixedRows.texts(
        List.of("key", "status"),
        source("RELOAD CONFIG").reloadConfig().stream()
            .map(key -> List.of(key, "needs a restart"))
            .toList(),
        context.allocator());
  }

  private Reconfiguration.Source source(String command) {
    return context
        .engine()
        .reconfiguration()
        .source()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "SYSTEM %s needs a server; a program uses Engine.reconfiguration()",
                    command));
  }

  /** The name that follows the command is a disk's. */
  private void dropOrphans(SystemCommand system) {
    String disk =
        system
            .table()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "%s: expected the name of an S3 disk",
                        system.text()))
            .table();
    context
        .engine()
        .objectStorage()
        .removeOrphans(
            disk,
            ChangeKeys.ORPHANED_OBJECTS_MIN_AGE_SECONDS.in(context.settings()),
            system.command().contains("FOREIGN"));
  }

  private void distributed(SystemCommand system) {
    Optional<Storage> named =
        system.table().map(name -> context.engine().storage(name.in(context.database())));
    if (!system.command().startsWith("FLUSH")) {
      for (Storage table : named.map(List::of).orElseGet(context.engine()::storages)) {
        if (table instanceof DistributedTable distributed) {
          distributed.stopSends(system.command().startsWith("STOP"));
        }
      }
    } else if (named.orElse(null) instanceof DistributedTable distributed) {
      distributed.flush(context.settings());
    } else {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s: expected the name of a Distributed table", system.text());
    }
  }
}
