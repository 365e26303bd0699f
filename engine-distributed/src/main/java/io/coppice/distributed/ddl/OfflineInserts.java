package io.coppice.distributed.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The plain tables that have taken rows while this host could not read the queue. Those rows may be
 * newer than the entries that it has missed.
 *
 * <p>The file {@code ddl_offline_inserts.txt} has the line {@code format version: 1}, and one with
 * the escaped database and name of each table. Guarded by the {@link DdlWorker}.
 */
final class OfflineInserts {
  private static final String FILE = "ddl_offline_inserts.txt";
  private static final String HEAD = "format version: 1";
  private static final int MAX_BYTES = 64 << 20;

  private final Disk disk;
  private volatile List<TableName> tables = List.of();

  OfflineInserts(Disk disk) throws IOException {
    this.disk = disk;
    if (disk.exists(FILE)) {
      List<String> lines =
          new String(disk.readAll(FILE, MAX_BYTES), StandardCharsets.UTF_8).lines().toList();
      if (lines.indexOf(HEAD) != 0
          || !lines.stream().skip(1).allMatch(line -> line.matches("[\\w%]+ [\\w%]+"))) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_FORMAT_VERSION,
            "%s is damaged, or a newer release wrote it. It lists the non-replicated tables"
                + " that took inserts while this server could not follow the DDL queue. Use that"
                + " release, or delete the file. Without the file, ON CLUSTER statements that this"
                + " server has missed run unchecked, and can delete the rows of those inserts",
            disk.describe(FILE));
      }
      tables =
          lines.stream()
              .skip(1)
              .map(line -> line.split(" ", 2))
              .map(
                  names -> TableName.of(FileNames.unescape(names[0]), FileNames.unescape(names[1])))
              .toList();
    }
  }

  /** Any thread may ask. */
  List<TableName> tables() {
    return tables;
  }

  void add(Collection<TableName> more) {
    store(Stream.concat(tables.stream(), more.stream()).distinct().toList());
  }

  /** Returns whether there was such a table. */
  boolean removeIf(Predicate<TableName> which) {
    return store(tables.stream().filter(which.negate()).toList());
  }

  private boolean store(List<TableName> now) {
    if (now.equals(tables)) {
      return false;
    }
    StringBuilder text = new StringBuilder(HEAD + "\n");
    now.forEach(
        table ->
            text.append(
                FileNames.escape(table.database().orElseThrow())
                    + " "
                    + FileNames.escape(table.table())
                    + "\n"));
    try {
      if (now.isEmpty()) {
        disk.deleteRecursively(FILE);
        disk.syncDirectory("");
      } else {
        AtomicFile.write(disk, FILE, text.toString().getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite("write " + FILE, e);
    }
    tables = now;
    return true;
  }
}
