package io.coppice.distributed.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The entries of a database's log that have changed the rows of each plain table. They tell a
 * recovery which tables have missed one.
 *
 * <p>The znode {@code coppice_v1_trimmed/UUID} has their numbers, with spaces between. Of those
 * that the log no longer has, only the last stays.
 *
 * <p>A replica's file {@code row_changes.txt} has the line {@code format version: 1}, one with the
 * creation of the log, and one with an entry up to which its tables have all changes. It outlasts
 * the replica's znodes. Immutable.
 */
record RowChanges(DatabaseNodes nodes) {
  static final String FILE = "row_changes.txt";

  private String root() {
    return nodes.of(DatabaseNodes.TRIMMED);
  }

  private static NavigableSet<Long> entries(Optional<Znode> node) {
    return node.stream()
        .flatMap(one -> Stream.of(one.text().split(" ")))
        .map(Long::valueOf)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The operation that records an entry. */
  Op adding(Coordinator session, UUID table, long entry) {
    String path = root() + "/" + table;
    List<Optional<Znode>> read = session.read(List.of(Read.data(root()), Read.data(path)));
    NavigableSet<Long> entries = entries(read.get(1));
    Optional.ofNullable(entries.floor(DatabaseNodes.number(read.get(0))))
        .ifPresent(last -> entries.headSet(last).clear());
    entries.add(entry);
    String text = entries.stream().map(String::valueOf).collect(Collectors.joining(" "));
    return read.get(1).isPresent() ? Op.set(path, text) : Op.create(path, text);
  }

  /** The operation that forgets a dropped table, if it has a record. */
  Optional<Op> forgetting(Coordinator session, StoredDefinition table) {
    return Parser.createTable(table.create())
        .uuid()
        .map(uuid -> root() + "/" + uuid)
        .filter(path -> session.get(path).isPresent())
        .map(Op::delete);
  }

  /** The tables that an entry after {@code from} and up to {@code to} has changed. */
  Set<UUID> between(Coordinator session, long from, long to) {
    List<String> tables = from < to ? session.children(root()) : List.of();
    List<Optional<Znode>> read =
        DdlContext.readAll(
            session, tables.stream().map(table -> Read.data(root() + "/" + table)).toList());
    return IntStream.range(0, tables.size())
        .filter(i -> !entries(read.get(i)).subSet(from, false, to, true).isEmpty())
        .mapToObj(i -> UUID.fromString(tables.get(i)))
        .collect(Collectors.toSet());
  }

  /** A log that was lost and created anew uses the same numbers again. */
  private String head(Coordinator session) {
    return "format version: 1\n"
        + session
            .get(root())
            .map(node -> node.createdMillis() + "." + node.createdZxid())
            .orElse("")
        + "\n";
  }

  /**
   * Notes that the tables have the changes up to an entry. A failure can only set a table aside, so
   * it is logged.
   */
  void noteRun(Coordinator session, Disk directory, long entry) {
    byte[] text = ByteText.bytes(head(session) + entry + "\n");
    try {
      AtomicFile.write(directory, FILE, text);
    } catch (IOException | EngineException e) {
      DdlContext.LOG.log(System.Logger.Level.WARNING, "can''t write {0}: {1}", FILE, e);
    }
  }

  /** The entry that was noted last; 0 if there is none of this log. */
  long lastRun(Coordinator session, Disk directory) throws IOException {
    if (!directory.exists(FILE)) {
      return 0;
    }
    Matcher text =
        Pattern.compile(Pattern.quote(head(session)) + "([0-9]{1,18})\n")
            .matcher(ByteText.of(directory.readAll(FILE, 1024)));
    return text.matches() ? Long.parseLong(text.group(1)) : 0;
  }
}
