package io.coppice.query.system;

import io.coppice.backup.BackupState;
import java.util.List;
import java.util.Optional;

/** The table backups: a row for each BACKUP and RESTORE that was started here. Stateless. */
final class BackupsTable {
  private BackupsTable() {}

  static List<SystemRow> rows(SystemTables.Asked asked) {
    return asked.engine().backups().list().stream().map(BackupsTable::row).toList();
  }

  private static SystemRow row(BackupState state) {
    BackupState.Totals totals = state.totals();
    SystemRow row =
        new SystemRow()
            .set("id", state.id())
            .set("name", state.name())
            .set("base_backup_name", state.base())
            .set("query_id", state.queryId())
            .set("status", state.status())
            .set(
                "error",
                state
                    .error()
                    .map(
                        e ->
                            "Code: %d. DB::Exception: %s. (%s)"
                                .formatted(
                                    e.code().number(), Secrets.mask(e.getMessage()), e.code()))
                    .or(
                        () ->
                            Optional.of(state.warnings())
                                .filter(all -> !all.isEmpty())
                                .map(all -> "Incomplete: " + Secrets.mask(String.join("; ", all)))))
            .micros("start_time", state.started().toEpochMilli())
            .set("num_files", totals.files())
            .set("total_size", totals.bytes())
            .set("num_entries", totals.storedFiles())
            .set("uncompressed_size", totals.storedBytes())
            .set("compressed_size", totals.compressedBytes())
            .set("files_read", state.doneFiles())
            .set("bytes_read", state.doneBytes());
    state.ended().ifPresent(end -> row.micros("end_time", end.toEpochMilli()));
    return row;
  }
}
