package io.coppice.engine.store;

import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entry of one table in a RESTORE that is neither finished nor abandoned. A {@link RestoreList}
 * has the line {@code version: 1}, and then the escaped fields of each entry on a line.
 *
 * @param operation is the same in each run of the statement
 * @param key names the receipts of the table's parts
 * @param uuid of the table that holds the rows
 * @param replica the replica that has made the entry; empty text if the list is not shared
 * @param closed whether the table refuses other rows meanwhile
 * @param renamed whether the table has another name than in the backup
 * @param contents a digest of the table in the backup; empty text if another replica fills it, and
 *     {@code lost} if the receipts are. In the engine's list it tells the version that the table's
 *     list had before the statement.
 */
public record UnfinishedRestore(
    String operation,
    String key,
    TableName table,
    UUID uuid,
    String replica,
    boolean closed,
    boolean renamed,
    Instant started,
    String location,
    String statement,
    String contents) {
  private static final String HEADER = "version: 1";
  private static final int FIELD_COUNT = 12;
  private static final String LOST = "lost";

  /** Stands for a list that is damaged or of a later release, until it is abandoned. */
  private static final UnfinishedRestore UNREADABLE =
      new UnfinishedRestore(
          "unknown",
          "unknown",
          TableName.of("unknown", "unknown"),
          new UUID(0, 0),
          "",
          true,
          false,
          Instant.EPOCH,
          "",
          "a RESTORE whose record cannot be read",
          "");

  public UnfinishedRestore withContents(String digest) {
    return new UnfinishedRestore(
        operation, key, table, uuid, replica, closed, renamed, started, location, statement,
        digest);
  }

  /** This entry for a table that does not have the receipts of its parts. */
  public UnfinishedRestore withoutReceipts() {
    return withContents(LOST);
  }

  public boolean hasLostReceipts() {
    return contents.equals(LOST);
  }

  /** The text of a list; empty if it has no entries. */
  public static String text(List<UnfinishedRestore> entries) {
    return entries.isEmpty()
        ? ""
        : entries.stream()
            .map(UnfinishedRestore::line)
            .collect(Collectors.joining("\n", HEADER + "\n", "\n"));
  }

  private String line() {
    return Stream.of(
            operation,
            key,
            table.database().orElseThrow(),
            table.table(),
            uuid.toString(),
            replica,
            closed ? "closed" : "open",
            renamed ? "renamed" : "original",
            Long.toString(started.toEpochMilli()),
            location,
            statement,
            contents)
        .map(FileNames::escape)
        .collect(Collectors.joining(" "));
  }

  public static List<UnfinishedRestore> parse(String text) {
    if (text.isEmpty()) {
      return List.of();
    }
    return text.startsWith(HEADER + "\n")
        ? text.lines().skip(1).map(UnfinishedRestore::ofLine).toList()
        : List.of(UNREADABLE);
  }

  private static UnfinishedRestore ofLine(String line) {
    List<String> fields =
        Stream.of(line.split(" ", -1)).flatMap(one -> FileNames.tryUnescape(one).stream()).toList();
    try {
      return fields.size() != FIELD_COUNT
          ? UNREADABLE
          : new UnfinishedRestore(
              fields.get(0),
              fields.get(1),
              TableName.of(fields.get(2), fields.get(3)),
              UUID.fromString(fields.get(4)),
              fields.get(5),
              !fields.get(6).equals("open"),
              fields.get(7).equals("renamed"),
              Instant.ofEpochMilli(Long.parseLong(fields.get(8))),
              fields.get(9),
              fields.get(10),
              fields.get(11));
    } catch (IllegalArgumentException e) {
      return UNREADABLE;
    }
  }
}
