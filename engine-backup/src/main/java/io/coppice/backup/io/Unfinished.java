package io.coppice.backup.io;

import io.coppice.backup.store.FileSource;
import io.coppice.backup.store.FileStore;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code .unfinished}, which says that a later attempt may take over a backup's files.
 * Each attempt replaces it once it has the lock, and the last one deletes it. It has these lines:
 *
 * <pre>
 * coppice unfinished 1
 * the UUID of the attempt
 * when it began, in milliseconds since 1970
 * the id of the server that began it; may be empty
 * the last name in the path of its base backup; may be empty
 * 1 if it found the files of an earlier attempt, else 0
 * </pre>
 */
public record Unfinished(
    UUID attempt, Instant started, String server, String base, boolean resumed) {
  public static final String NAME = ".unfinished";

  private static final String HEADER = "coppice unfinished 1";
  private static final int LIMIT_BYTES = 4096;
  private static final Pattern TEXT =
      Pattern.compile(
          HEADER
              + "\n"
              + "(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})\n"
              + "(-?\\d{1,18})\n"
              + "([^\n]*)\n([^\n]*)\n"
              + "([01])\n");

  /**
   * Reads the file, if there is one.
   *
   * @throws EngineException BACKUP_VERSION_NOT_SUPPORTED
   */
  public static Optional<Unfinished> read(FileSource store) throws IOException {
    if (store.size(NAME).isEmpty()) {
      return Optional.empty();
    }
    try (InputStream in = Channels.newInputStream(store.open(NAME))) {
      Matcher lines = TEXT.matcher(new String(in.readNBytes(LIMIT_BYTES), StandardCharsets.UTF_8));
      if (!lines.matches()) {
        throw EngineException.of(
            ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
            "%s is damaged, or a newer release wrote it: expected '%s'. The file describes"
                + " an unfinished backup; resume that backup with the release that began it, or"
                + " delete the unfinished backup and back up again",
            store.describe(NAME),
            HEADER);
      }
      return Optional.of(
          new Unfinished(
              UUID.fromString(lines.group(1)),
              Instant.ofEpochMilli(Long.parseLong(lines.group(2))),
              lines.group(3),
              lines.group(4),
              lines.group(5).equals("1")));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Creates the file, durably. */
  public void write(FileStore store) throws IOException {
    byte[] text =
        String.join(
                "\n",
                HEADER,
                attempt.toString(),
                Long.toString(started.toEpochMilli()),
                server,
                base,
                resumed ? "1" : "0",
                "")
            .getBytes(StandardCharsets.UTF_8);
    BackupOutput.write(store.createAtomically(NAME, text.length), out -> out.write(text));
    store.syncNames();
  }
}
