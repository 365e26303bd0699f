package io.coppice.engine;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Layout;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes an insert into several plain tables atomic across a crash. Before the first table commits,
 * a file lists the parts of all, which are complete under their temporary names. The next start
 * commits those that are still there.
 *
 * <pre>
 * view_commits/TABLE-UUID.TEMPORARY.txt
 *
 * format version: 1
 * TABLE-UUID \t LAST-MUTATION \t PREFIX \t PART      for each part; its directory is PREFIX + PART
 * end
 * </pre>
 *
 * <p>A file without its last line counts for nothing. Thread-safe.
 */
final class JointCommits {
  private static final String DIRECTORY = "view_commits";
  private static final String HEAD = "format version: 1\n";
  private static final String END = "end\n";
  private static final int LIMIT_BYTES = 1 << 28;
  private static final Pattern MUTATION = Pattern.compile("mutation_([0-9]{1,18})\\.txt");
  private static final System.Logger LOG = System.getLogger(JointCommits.class.getName());

  private final Disk disk;
  private final boolean durable;
  private volatile boolean directoryMade;

  /**
   * The parts that one insert has written for a table.
   *
   * @param lastMutation of the table when the insert began
   */
  record Staged(UUID table, long lastMutation, String prefix, List<PartName> parts) {}

  JointCommits(Disk disk, boolean durable) {
    this.disk = disk;
    this.durable = durable;
  }

  /** The promise to commit some parts, until it is closed. */
  final class Intent implements AutoCloseable {
    private final Optional<String> path;
    private boolean fulfilled;

    private Intent(Optional<String> path) {
      this.path = path;
    }

    /** Says that all tables have committed. */
    void fulfilled() {
      fulfilled = true;
    }

    @Override
    public void close() throws IOException {
      if (path.isEmpty()) {
        return;
      }
      if (!fulfilled) {
        disk.deleteRecursively(path.get());
        disk.syncDirectory(DIRECTORY); // before the parts are deleted
        return;
      }
      try {
        disk.delete(path.get());
      } catch (IOException e) {
        LOG.log(System.Logger.Level.DEBUG, "a fulfilled commit stays until the next start", e);
      }
    }
  }

  /** Records the parts, if those of several inserts are to be committed. */
  Intent begin(List<Staged> inserts) throws IOException {
    if (inserts.size() < 2) {
      return new Intent(Optional.empty());
    }
    if (!directoryMade) {
      disk.createDirectories(DIRECTORY);
      disk.syncDirectory("");
      directoryMade = true;
    }
    StringBuilder text = new StringBuilder(HEAD);
    for (Staged insert : inserts) {
      if (durable) {
        disk.syncDirectory(Layout.store(insert.table()));
      }
      for (PartName part : insert.parts()) {
        text.append(insert.table() + "\t" + insert.lastMutation() + "\t" + insert.prefix());
        text.append("\t" + part.text() + "\n");
      }
    }
    String path = DIRECTORY + "/" + inserts.get(0).table() + "." + inserts.get(0).prefix() + ".txt";
    Intent intent = new Intent(Optional.of(path));
    try (WritableFile file = disk.create(path)) {
      file.write(ByteBuffer.wrap(text.append(END).toString().getBytes(StandardCharsets.UTF_8)));
      if (durable) {
        file.sync();
        disk.syncDirectory(DIRECTORY);
      }
    } catch (IOException | RuntimeException e) {
      try (intent) {
        throw e;
      }
    }
    return intent;
  }

  /** Finishes the commits that a crash has interrupted, before any table is opened. */
  void recover() throws IOException {
    if (!disk.exists(DIRECTORY)) {
      return;
    }
    for (Disk.Entry file : disk.list(DIRECTORY)) {
      String path = DIRECTORY + "/" + file.name();
      String text = new String(disk.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8);
      if (text.endsWith("\n" + END) && text.indexOf('\0') < 0) {
        if (!text.startsWith(HEAD)) {
          throw damaged(path);
        }
        for (String line :
            text.substring(HEAD.length(), text.length() - END.length()).lines().toList()) {
          recover(line.split("\t", -1), path);
        }
      }
      disk.delete(path);
    }
    disk.syncDirectory(DIRECTORY); // temporary names are used again from now on
  }

  private EngineException damaged(String path) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s is not a list of parts in format version 1; deleting it leaves its insert out of some tables",
        disk.describe(path));
  }

  private static Optional<PartName> partName(String text) {
    return PartName.tryParse(text).or(() -> PartName.tryParseWithDays(text));
  }

  private void recover(String[] fields, String path) throws IOException {
    if (fields.length != 4
        || !fields[0].matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
        || !fields[1].matches("-?[0-9]{1,18}")
        || !fields[2].matches("tmp_\\w+")) {
      throw damaged(path);
    }
    PartName part = partName(fields[3]).orElseThrow(() -> damaged(path));
    String directory = Layout.store(UUID.fromString(fields[0]));
    if (!disk.exists(directory)) {
      return;
    }
    Disk table = disk.within(directory);
    String staged = fields[2] + fields[3];
    if (table.exists(staged)) {
      long lastBlock = 0;
      long lastMutation = 0;
      for (Disk.Entry entry : table.list("")) {
        Matcher mutation = MUTATION.matcher(entry.name());
        if (mutation.matches()) {
          lastMutation = Math.max(lastMutation, Long.parseLong(mutation.group(1)));
        }
        lastBlock =
            Math.max(
                lastBlock,
                partName(entry.name())
                    .map(one -> Math.max(one.maxBlock(), one.mutation()))
                    .orElse(0L));
      }
      long block = Math.max(lastBlock, lastMutation) + 1;
      String name =
          new PartName(part.partition(), block, block, part.level(), 0, part.days()).text();
      if (lastMutation > Long.parseLong(fields[1])) {
        detach(table, staged, name);
      } else {
        table.rename(staged, name);
      }
    }
    table.syncDirectory(""); // also for a rename that the ended process has not synced
  }

  /** A part with a later number would not follow the ALTER that came during its insert. */
  private static void detach(Disk table, String staged, String name) throws IOException {
    table.createDirectories("detached");
    String free = "detached/ignored_" + name;
    for (int i = 1; table.exists(free); i++) {
      free = "detached/ignored_" + name + "_try" + i;
    }
    table.rename(staged, free);
    table.syncDirectory("detached");
    LOG.log(
        System.Logger.Level.WARNING,
        "{0} has rows of an interrupted insert that other tables got; the table was altered meanwhile",
        table.describe(free));
  }
}
