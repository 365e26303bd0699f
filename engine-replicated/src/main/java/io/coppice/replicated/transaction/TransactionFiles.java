package io.coppice.replicated.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The directory {@code coppice_transactions} of a server, which its first replicated transaction
 * creates. Each file is replaced atomically.
 *
 * <pre>
 * tables.txt         format version: 1
 *                    KEY UUID STATE PATH…  a line for each table that has taken part in a transaction.
 *                                        UUID is - if the server lacks it; STATE is whole or behind;
 *                                        each PATH is of a partner, escaped as a file name
 * pending-N.txt      format version: 1
 *                    TRANSACTION         a line for each, as {@link LoggedTransaction} has it
 * </pre>
 *
 * <p>Different files may be written at once.
 */
final class TransactionFiles {
  private static final String DIRECTORY = "coppice_transactions";
  private static final String TABLES = "tables.txt";
  private static final String HEADER = "format version: 1";
  private static final Pattern PENDING = Pattern.compile("pending-(\\d{1,18})\\.txt");
  private static final Pattern TABLE =
      Pattern.compile("(\\S+:\\S+:\\S+) (\\S+) (whole|behind)( .+)?");
  private static final int MAX_BYTES = 1 << 30;
  private static final System.Logger LOG = System.getLogger("io.coppice.replicated");

  private final Disk disk;
  private volatile boolean created;

  /**
   * What the directory has.
   *
   * @param damaged whether a file could not be understood
   */
  record Contents(
      Map<ReplicaKey, ListedTable> tables,
      SortedMap<Long, List<LoggedTransaction>> pending,
      boolean damaged) {}

  TransactionFiles(Disk disk) {
    this.disk = disk;
  }

  /**
   * The line of a table that is read without ZooKeeper. A table that was detached during its first
   * transaction is listed without its UUID.
   *
   * @param replicaPath in ZooKeeper, as the table's directory tells it
   */
  static Optional<ReplicaKey> find(
      Map<ReplicaKey, ListedTable> tables, UUID uuid, Optional<String> replicaPath) {
    return Stream.concat(
            withUuid(tables, uuid.toString()),
            withUuid(tables, ListedTable.NO_UUID)
                .filter(key -> replicaPath.filter(key.replicaPath()::equals).isPresent()))
        .findFirst();
  }

  private static Stream<ReplicaKey> withUuid(Map<ReplicaKey, ListedTable> tables, String uuid) {
    return tables.keySet().stream().filter(key -> tables.get(key).uuid().equals(uuid));
  }

  Contents read() throws IOException {
    Map<ReplicaKey, ListedTable> tables = new LinkedHashMap<>();
    SortedMap<Long, List<LoggedTransaction>> pending = new TreeMap<>();
    boolean damaged = false;
    for (Disk.Entry file : disk.exists(DIRECTORY) ? disk.list(DIRECTORY) : List.<Disk.Entry>of()) {
      Matcher number = PENDING.matcher(file.name());
      boolean understood = true;
      if (number.matches()) {
        List<LoggedTransaction> own = new ArrayList<>();
        pending.put(Long.parseLong(number.group(1)), own);
        for (String line : lines(file.name())) {
          Optional<LoggedTransaction> parsed = LoggedTransaction.parse(line);
          parsed.ifPresent(own::add);
          understood &= parsed.isPresent();
        }
      } else if (file.name().equals(TABLES)) {
        for (String line : lines(TABLES)) {
          understood &= parseTable(line, tables);
        }
      }
      if (!understood) {
        damaged = true;
        LOG.log(
            Level.WARNING,
            "{0} is damaged or of a later release; replicated tables refuse reads until they have caught up",
            disk.describe(DIRECTORY + "/" + file.name()));
      }
    }
    return new Contents(tables, pending, damaged);
  }

  private static boolean parseTable(String line, Map<ReplicaKey, ListedTable> into) {
    Matcher fields = TABLE.matcher(line);
    if (!fields.matches()) {
      return false;
    }
    SortedSet<String> partners = new TreeSet<>();
    if (fields.group(4) != null) {
      for (String name : fields.group(4).substring(1).split(" ", -1)) {
        Optional<String> path = FileNames.tryUnescape(name).filter(one -> one.startsWith("/"));
        if (path.isEmpty()) {
          return false;
        }
        partners.add(path.get());
      }
    }
    into.put(
        new ReplicaKey(fields.group(1)),
        new ListedTable(fields.group(2), fields.group(3).equals("behind"), partners));
    return true;
  }

  /** The lines after the header. Any other header gives a line that nothing can parse. */
  private List<String> lines(String name) throws IOException {
    try {
      List<String> lines =
          new String(disk.readAll(DIRECTORY + "/" + name, MAX_BYTES), UTF_8).lines().toList();
      return lines.indexOf(HEADER) == 0 ? lines.subList(1, lines.size()) : List.of("");
    } catch (NoSuchFileException shownMeanwhile) {
      return List.of();
    }
  }

  void writeTables(Map<ReplicaKey, ListedTable> tables) throws IOException {
    write(TABLES, tables.keySet().stream().map(key -> line(key, tables.get(key))).toList());
  }

  private static String line(ReplicaKey key, ListedTable table) {
    StringJoiner line = new StringJoiner(" ");
    line.add(key.text()).add(table.uuid()).add(table.behind() ? "behind" : "whole");
    table.partners().forEach(path -> line.add(FileNames.escape(path)));
    return line.toString();
  }

  void writePending(long number, Collection<LoggedTransaction> transactions) throws IOException {
    write(pendingName(number), transactions.stream().map(LoggedTransaction::text).toList());
  }

  /** The file may come back after a power cut, until {@link #sync}. */
  void deletePending(long number) throws IOException {
    String path = DIRECTORY + "/" + pendingName(number);
    if (disk.exists(path)) {
      disk.delete(path);
    }
  }

  void sync() throws IOException {
    if (created || disk.exists(DIRECTORY)) { // a full disk may have left it out
      disk.syncDirectory(DIRECTORY);
    }
  }

  private static String pendingName(long number) {
    return "pending-" + number + ".txt";
  }

  private void write(String name, List<String> lines) throws IOException {
    if (!created) {
      disk.createDirectories(DIRECTORY);
      disk.syncDirectory("");
      created = true;
    }
    StringBuilder text = new StringBuilder(HEADER).append('\n');
    lines.forEach(line -> text.append(line).append('\n'));
    AtomicFile.write(disk, DIRECTORY + "/" + name, text.toString().getBytes(UTF_8));
  }
}
