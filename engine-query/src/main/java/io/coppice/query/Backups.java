package io.coppice.query;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.BackupTable;
import io.coppice.language.statement.TableName;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** BACKUP and RESTORE, with a directory of this machine. Stateless. */
final class Backups {
  private static final String BESIDE_ROWS = "allow_non_empty_tables";

  private Backups() {}

  /** Carries one out; its row has an id and a status. */
  static Rows run(Context context, BackupTable statement) throws IOException {
    context.requireFiles();
    if (!Set.of(BESIDE_ROWS).containsAll(statement.settings().keySet())
        || statement.path().matches("(?s)|.*\0.*|.*\\.(zipx?|tar|tgz|tzst|tar\\.\\w+)")) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: expected a directory, no archive, and no other setting than %s",
          statement.text(),
          BESIDE_ROWS);
    }
    Path path = Path.of(statement.path()).toAbsolutePath().normalize();
    TableName table = statement.table().in(context.database());
    TableName as = statement.as().orElse(table).in(context.database());
    UUID id;
    if (statement.restore()) {
      Literal beside = statement.settings().get(BESIDE_ROWS);
      context
          .engine()
          .restoreTable(
              new LocalDisk(path), table, as, beside != null && beside.text().matches("1|true"));
      id = context.engine().config().uuids().get();
    } else {
      createDurably(path);
      id = context.engine().backupTable(table, as, new LocalDisk(path));
    }
    return FixedRows.texts(
        List.of("id", "status"),
        List.of(List.of(id.toString(), statement.restore() ? "RESTORED" : "BACKUP_CREATED")),
        context.allocator());
  }

  private static void createDurably(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      createDurably(directory.getParent());
      Files.createDirectories(directory);
      new LocalDisk(directory.getParent()).syncDirectory("");
    }
  }
}
