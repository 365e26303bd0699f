package io.coppice.backup.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Backup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Plans the access entities and SQL functions of a RESTORE. What cannot be restored is an error if
 * the statement names its table, and a warning under ALL.
 *
 * @param withheld the value of {@link BackupSettings#WITHHELD} on the initiator
 */
record SystemRestore(
    Operation operation, RestoreTarget target, BackupContents backup, String withheld) {
  private interface Planner {
    Runnable plan(
        List<String> texts, RestoreTarget.Existing existing, Consumer<EngineException> leftOut);
  }

  /** Checks them, and returns the steps that store them. */
  List<Runnable> plan() throws IOException {
    List<Runnable> steps = new ArrayList<>();
    if (operation.settings().withData()) {
      plan(false, target::planFunctions).ifPresent(steps::add);
      plan(true, target::planAccess).ifPresent(steps::add);
    }
    return steps;
  }

  private Optional<Runnable> plan(boolean access, Planner planner) throws IOException {
    List<Backup.Element> elements = operation.statement().elements();
    String setting = access ? BackupSettings.ACCESS : BackupSettings.FUNCTION;
    RestoreTarget.Existing existing = operation.settings().existing(setting);
    List<SystemTable> tables =
        SystemTable.selected(elements).stream()
            .filter(one -> one.kind().isPresent() == access)
            .toList();
    List<String> texts = new ArrayList<>();
    for (SystemTable table : tables) {
      if (table.isNamed(elements) && !backup.hasData(table.table())) {
        backup.require(table.table());
      }
      texts.addAll(backup.texts(table));
    }
    boolean named = tables.stream().anyMatch(one -> one.isNamed(elements));
    Consumer<EngineException> leftOut =
        reason -> {
          if (named) {
            throw reason;
          }
          operation.warn(reason.getMessage());
        };
    if (texts.isEmpty()) {
      return Optional.empty();
    }
    if (withheld.contains(setting)) {
      leftOut.accept(
          new EngineException(
              ErrorCode.ACCESS_DENIED,
              access
                  ? "users, roles, policies, profiles and quotas are not restored without the grant"
                      + " ALL WITH GRANT OPTION; restore them as a user that has it"
                  : "SQL functions are not restored without the grants CREATE FUNCTION and DROP"
                      + " FUNCTION; restore them as a user that has both"));
      return Optional.empty();
    }
    return Optional.of(planner.plan(texts, existing, leftOut));
  }
}
