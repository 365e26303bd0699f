package io.coppice.engine.producer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.mergetree.TablePositions;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.producer.PositionKey;
import io.coppice.replicated.producer.PositionList;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the producers' positions of tables that have lost their names, for the next table of each
 * name. A file is written before its name becomes free, and counts only while the name is free.
 *
 * <pre>
 * coppice_freed_names/DIGEST-OF-THE-NAME.txt
 *
 * format version: 1
 * MILLIS TABLE-UUID SOURCE-ID ROWS COMBINES DROPPED     the last two are true or false
 * the text of a {@link PositionList}
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class FreedNames {
  private static final String DIRECTORY = "coppice_freed_names";
  private static final String SUFFIX = ".txt";
  private static final Duration LIFETIME = Duration.ofDays(30);
  private static final Duration CLEANUP_PERIOD = Duration.ofDays(1);
  private static final int LIMIT_BYTES = 1 << 28;
  private static final Pattern HEAD =
      Pattern.compile(
          "format version: 1\n(-?\\d{1,18}) (\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})"
              + " (\\w+) (\\d{1,18}) (true|false) (true|false)\n");

  private final Disk disk;
  private final TimeSource time;

  @GuardedBy("this")
  private long nextCleanupMillis = Long.MIN_VALUE;

  private record Stored(long millis, TablePositions positions) {}

  public FreedNames(Disk disk, TimeSource time) {
    this.disk = disk;
    this.time = time;
  }

  private static String path(TableName name) {
    return DIRECTORY + "/" + PositionKey.Source.digest(name.text()) + SUFFIX;
  }

  /** Stores the positions of a table that is about to lose its name. */
  synchronized void put(TableName name, TablePositions positions) throws IOException {
    disk.createDirectories(DIRECTORY);
    disk.syncDirectory("");
    deleteExpired();
    String text =
        "format version: 1\n%s %s %s %s %s %s\n%s"
            .formatted(
                time.wallMillis(),
                positions.table(),
                positions.sourceId(),
                positions.rowCount(),
                positions.combinesRows(),
                positions.dropped(),
                PositionList.text(positions.positions()));
    AtomicFile.write(disk, path(name), text.getBytes(StandardCharsets.UTF_8));
  }

  /** Forgets an earlier table of a name, before a table without producers loses that name. */
  synchronized void remove(TableName name) throws IOException {
    if (disk.exists(path(name))) {
      disk.delete(path(name));
      disk.syncDirectory(DIRECTORY);
    }
  }

  /**
   * The positions of the last table that had a name.
   *
   * @throws EngineException CORRUPTED_DATA if their file is damaged
   */
  synchronized Optional<TablePositions> find(TableName name) throws IOException {
    return disk.exists(path(name))
        ? Optional.of(read(path(name))).filter(this::isValid).map(Stored::positions)
        : Optional.empty();
  }

  /** The positions that a table had when it last lost a name. */
  synchronized Optional<TablePositions> find(UUID table) throws IOException {
    List<Stored> found = new ArrayList<>();
    for (String path : paths()) {
      readIntact(path).filter(one -> one.positions.table().equals(table)).ifPresent(found::add);
    }
    return found.stream()
        .filter(this::isValid)
        .max(
            Comparator.comparingLong(Stored::millis)
                .thenComparingDouble(one -> one.positions.sum()))
        .map(Stored::positions);
  }

  private boolean isValid(Stored stored) {
    return time.wallMillis() - stored.millis <= LIFETIME.toMillis();
  }

  @GuardedBy("this")
  private void deleteExpired() throws IOException {
    if (time.wallMillis() < nextCleanupMillis) {
      return;
    }
    nextCleanupMillis = time.wallMillis() + CLEANUP_PERIOD.toMillis();
    for (String path : paths()) {
      if (readIntact(path).filter(stored -> !isValid(stored)).isPresent()) {
        disk.delete(path);
      }
    }
  }

  private List<String> paths() throws IOException {
    return disk.exists(DIRECTORY)
        ? disk.list(DIRECTORY, name -> name.endsWith(SUFFIX)).stream()
            .map(file -> DIRECTORY + "/" + file.name())
            .toList()
        : List.of();
  }

  /** Empty for a damaged file, which stops only the statements that take its name. */
  private Optional<Stored> readIntact(String path) throws IOException {
    try {
      return Optional.of(read(path));
    } catch (EngineException e) {
      if (e.code() != ErrorCode.CORRUPTED_DATA) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private Stored read(String path) throws IOException {
    String text = new String(disk.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8);
    Matcher head = HEAD.matcher(text);
    if (!head.lookingAt()) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s is damaged, or a newer release wrote it: expected the producer positions of"
              + " a dropped or renamed table in format version 1. Use that release, or delete"
              + " the file and set each position with SYSTEM SET PRODUCER",
          disk.describe(path));
    }
    return new Stored(
        Long.parseLong(head.group(1)),
        new TablePositions(
            UUID.fromString(head.group(2)),
            head.group(3),
            PositionList.parse(text.substring(head.end()), disk.describe(path)),
            Long.parseLong(head.group(4)),
            Boolean.parseBoolean(head.group(5)),
            Boolean.parseBoolean(head.group(6))));
  }
}
