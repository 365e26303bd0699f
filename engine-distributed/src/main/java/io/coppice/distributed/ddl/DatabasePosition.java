package io.coppice.distributed.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The step that a replica of a database began last. It is written before the step, so {@code
 * log_ptr} in ZooKeeper lies between its two numbers unless one side was restored from a copy.
 *
 * <pre>
 * format version: 1
 * FROM TO entry|recovery
 * </pre>
 *
 * @param from {@code log_ptr} before the step
 * @param recovering whether a recovery is unfinished, so that the tables fit no entry
 */
record DatabasePosition(long from, long to, boolean recovering) {
  private static final String FILE = "position.txt";
  private static final Pattern TEXT =
      Pattern.compile("format version: 1\n([0-9]{1,18}) ([0-9]{1,18}) (entry|recovery)\n");

  static Optional<DatabasePosition> read(Disk directory) throws IOException {
    if (!directory.exists(FILE)) {
      return Optional.empty();
    }
    Matcher text = TEXT.matcher(new String(directory.readAll(FILE, 1024), StandardCharsets.UTF_8));
    if (!text.matches()) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s is damaged, or a newer release wrote it: expected this replica's position in"
              + " the database's log, in format version 1. Use that release, or delete the file;"
              + " the replica then compares its tables with ZooKeeper",
          directory.describe(FILE));
    }
    return Optional.of(
        new DatabasePosition(
            Long.parseLong(text.group(1)),
            Long.parseLong(text.group(2)),
            text.group(3).equals("recovery")));
  }

  /** Whether this is the entry after a pointer, has left a receipt, and is not given up. */
  boolean isWithinEntry(Coordinator session, DatabaseNodes nodes, Receipts receipts, long pointer)
      throws IOException {
    if (recovering || from != pointer || pointer >= to) {
      return false;
    }
    String name = DatabaseLog.name(to);
    String path = nodes.of("log/" + name);
    List<Optional<Znode>> read = session.read(List.of(Read.data(path), Read.children(path)));
    Optional<String> prefix = read.get(0).map(node -> DdlSteps.receiptPrefix(name, node));
    return prefix.isPresent()
        && Stream.of(DatabaseLog.TRY, DatabaseLog.OPEN, DatabaseLog.COMMITTED)
            .anyMatch(DdlContext.children(read.get(1))::contains)
        && receipts.any(receipt -> receipt.startsWith(prefix.get()));
  }

  void write(Disk directory) throws IOException {
    String text =
        "format version: 1\n" + from + " " + to + (recovering ? " recovery\n" : " entry\n");
    AtomicFile.write(directory, FILE, text.getBytes(StandardCharsets.UTF_8));
  }
}
