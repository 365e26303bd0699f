package io.coppice.query.system;

import io.coppice.backup.BackupState;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.backup.UnfinishedRestores;
import io.coppice.engine.store.UnfinishedRestore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The table backups: a row for each BACKUP and RESTORE that was started here. Stateless. */
final class BackupsTable {
  private BackupsTable() {}

  static List<SystemRow> rows(SystemTables.Asked asked) {
    List<BackupState> started = asked.engine().backups().list();
    Map<String, BackupState> earlier = new TreeMap<>();
    for (UnfinishedRestores.Status one : asked.engine().backups().unfinishedRestores().list()) {
      if (one.state() == UnfinishedRestores.State.INTERRUPTED
          && started.stream()
              .noneMatch(
                  state ->
                      state.error().isPresent() && state.name().equals(one.entry().location()))) {
        earlier.putIfAbsent(one.entry().operation(), interrupted(one.entry()));
      }
    }
    return Stream.concat(earlier.values().stream(), started.stream())
        .map(BackupsTable::row)
        .toList();
  }

  /** The state of a RESTORE that only its durable record shows. */
  private static BackupState interrupted(UnfinishedRestore entry) {
    return new BackupState(
        entry.operation(),
        entry.location(),
        "",
        "",
        BackupState.Status.RESTORE_FAILED,
        Optional.of(
            new EngineException(
                ErrorCode.UNFINISHED,
                "this RESTORE was interrupted; run it again, or give it up with SYSTEM ABANDON RESTORE: "
                    + entry.statement())),
        entry.started(),
        Optional.empty(),
        BackupState.Totals.NONE,
        0,
        0,
        0);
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
                            "Code: %s. DB::Exception: %s. (%s)"
                                .formatted(
                                    e.code().number(), Secrets.mask(e.getMessage()), e.code()))
                    .or(
                        () ->
                            Optional.of(state.warnings())
                                .filter(all -> !all.isEmpty())
                                .map(all -> "Incomplete: " + Secrets.mask(String.join("; ", all)))))
            .micros("start_time", state.started().toEpochMilli())
            .texts("settings", new TreeMap<>(state.settings()))
            .counts("ProfileEvents", state.events())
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
