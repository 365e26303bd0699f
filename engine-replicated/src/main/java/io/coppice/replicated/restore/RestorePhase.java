package io.coppice.replicated.restore;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * How far a restore has come. The file {@code restore_replica.txt} in the table's directory has the
 * lines {@code format version: 1} and {@code phase: NAME}. Without the file there is no restore.
 */
public enum RestorePhase {
  /** No restore is under way. */
  NONE,
  /** The statement was accepted. The table's parts are unchanged. */
  REQUESTED,
  /** All parts are saved in {@link SavedParts}. The table may lack any of them. */
  SAVED,
  /** The replica has joined, and is fetching rows that it had in other parts before. */
  FETCHING;

  private static final String FILE = "restore_replica.txt";
  private static final int LIMIT_BYTES = 1024;

  /** Whether a read could miss rows that the replica had before the restore. */
  public boolean hidesRows() {
    return this == SAVED || this == FETCHING;
  }

  /**
   * Reads the phase of a table.
   *
   * @throws EngineException UNKNOWN_FORMAT_VERSION if the file is damaged or of a later release
   */
  public static RestorePhase read(Disk directory) throws IOException {
    if (!directory.exists(FILE)) {
      return NONE;
    }
    String text = new String(directory.readAll(FILE, LIMIT_BYTES), StandardCharsets.UTF_8);
    return Stream.of(values())
        .filter(phase -> phase.text().equals(text))
        .findFirst()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_FORMAT_VERSION,
                    "%s is damaged or was written by a later release; finish SYSTEM RESTORE REPLICA"
                        + " with the release that began it",
                    directory.describe(FILE)));
  }

  /** Stores the phase durably. */
  void write(Disk directory) throws IOException {
    if (this == NONE) {
      directory.deleteRecursively(FILE + AtomicFile.TEMPORARY_SUFFIX);
      directory.deleteRecursively(FILE);
      directory.syncDirectory("");
    } else {
      AtomicFile.write(directory, FILE, text().getBytes(StandardCharsets.UTF_8));
    }
  }

  private String text() {
    return "format version: 1\nphase: " + name().toLowerCase(Locale.ROOT) + "\n";
  }
}
