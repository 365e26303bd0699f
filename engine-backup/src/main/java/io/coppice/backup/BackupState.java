package io.coppice.backup;

import io.coppice.base.error.EngineException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A BACKUP or RESTORE at one moment: a row of {@code system.backups}.
 *
 * @param name the location, without keys
 * @param base the base backup's location; empty text if none was given
 * @param doneFiles the files that this engine has copied so far
 * @param doneBytes their bytes
 * @param plannedBytes what {@code doneBytes} will reach, once that is known
 * @param warnings what an operation that succeeds has left out
 * @param settings those that the statement names
 * @param events the statement's share of {@code system.events}, if a server has listed it
 */
public record BackupState(
    String id,
    String name,
    String base,
    String queryId,
    Status status,
    Optional<EngineException> error,
    Instant started,
    Optional<Instant> ended,
    Totals totals,
    long doneFiles,
    long doneBytes,
    long plannedBytes,
    List<String> warnings,
    Map<String, String> settings,
    Map<String, Long> events) {
  /** A state without settings and events. */
  public BackupState(
      String id,
      String name,
      String base,
      String queryId,
      Status status,
      Optional<EngineException> error,
      Instant started,
      Optional<Instant> ended,
      Totals totals,
      long doneFiles,
      long doneBytes,
      long plannedBytes,
      List<String> warnings) {
    this(
        id,
        name,
        base,
        queryId,
        status,
        error,
        started,
        ended,
        totals,
        doneFiles,
        doneBytes,
        plannedBytes,
        warnings,
        Map.of(),
        Map.of());
  }

  public BackupState {
    warnings = List.copyOf(warnings);
  }

  /** A state without warnings. */
  public BackupState(
      String id,
      String name,
      String base,
      String queryId,
      Status status,
      Optional<EngineException> error,
      Instant started,
      Optional<Instant> ended,
      Totals totals,
      long doneFiles,
      long doneBytes,
      long plannedBytes) {
    this(
        id,
        name,
        base,
        queryId,
        status,
        error,
        started,
        ended,
        totals,
        doneFiles,
        doneBytes,
        plannedBytes,
        List.of());
  }

  /** ClickHouse's states. */
  public enum Status {
    CREATING_BACKUP,
    BACKUP_CREATED,
    BACKUP_FAILED,
    RESTORING,
    RESTORED,
    RESTORE_FAILED,
    BACKUP_CANCELLED,
    RESTORE_CANCELLED
  }

  /**
   * The size of a backup.
   *
   * @param files those that the manifest lists
   * @param bytes their sum
   * @param storedFiles those that are neither empty, nor duplicates, nor in the base
   * @param storedBytes their sum; after a BACKUP, with the manifest
   * @param compressedBytes the same, or the size of the archive that was written
   */
  public record Totals(
      long files, long bytes, long storedFiles, long storedBytes, long compressedBytes) {
    /** Nothing is known yet. */
    public static final Totals NONE = new Totals(0, 0, 0, 0, 0);
  }
}
