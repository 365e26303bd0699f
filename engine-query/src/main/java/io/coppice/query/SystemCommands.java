package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.language.statement.SystemCommand;
import java.util.List;
import java.util.Optional;

/** SYSTEM: what is not about data, but about what an engine does by itself and keeps at hand. */
final class SystemCommands {
  private final Context context;

  SystemCommands(Context context) {
    this.context = context;
  }

  /**
   * Carries out a command.
   *
   * @throws EngineException UNKNOWN_TABLE for a table that is not there; NOT_IMPLEMENTED for a
   *     command that is not served
   */
  void run(SystemCommand system) {
    Optional<Table> table =
        system.table().map(name -> context.engine().table(name.in(context.database())));
    String command = system.command();
    if (command.equals("FLUSH ASYNC INSERT QUEUE")) {
      context.engine().asyncInserts().flush(table);
      return;
    }
    if (command.equals("CLEAR MARK CACHE") || command.equals("CLEAR INDEX MARK CACHE")) {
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
    // Logs are tables in memory that are always up to date; other caches are not kept.
    boolean nothing =
        command.equals("FLUSH LOGS")
            || command.startsWith("CLEAR ") && command.endsWith(" CACHE")
            || command.equals("RELOAD CONFIG")
            // There is one disk: nothing moves.
            || command.equals("STOP MOVES")
            || command.equals("START MOVES");
    if (!nothing) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "SYSTEM %s is not served; there are STOP MERGES, START MERGES, FLUSH LOGS,"
              + " FLUSH ASYNC INSERT QUEUE, CLEAR MARK CACHE and those about replicas",
          command);
    }
  }
}
