package io.coppice.distributed.spool;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The servers that a numbered destination stood for when its files were queued. The files follow
 * them to another number. Immutable.
 *
 * <p>The file {@code NAME.servers} beside a spool directory has four lines: {@code format version:
 * 1}, the destination, its servers, and the other servers of the cluster. Servers are escaped, with
 * spaces between them.
 */
public record ShardServers(Destination destination, Set<String> own, Set<String> others) {
  private static final String SUFFIX = ".servers";
  private static final String HEAD = "format version: 1\n";
  private static final Pattern TEXT = Pattern.compile(HEAD + "(shard.+)\n(.+)\n(.*)\n");
  private static final int MAX_BYTES = 16 << 20;

  /** The servers of a destination in a cluster. */
  public static ShardServers of(Destination destination, Cluster cluster) {
    Set<String> own = names(destination.replicas(() -> cluster));
    Set<String> others = new TreeSet<>();
    cluster.shards().forEach(shard -> others.addAll(names(shard.replicas())));
    others.removeAll(own);
    return new ShardServers(destination, own, others);
  }

  private static Set<String> names(List<Cluster.Replica> replicas) {
    return replicas.stream()
        .map(
            one ->
                one.address()
                    + (one.defaultDatabase().isEmpty() ? "" : "#" + one.defaultDatabase()))
        .map(FileNames::escape)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Reads the file of a directory; empty if ClickHouse or an earlier release has filled that.
   *
   * @throws EngineException UNKNOWN_FORMAT_VERSION
   */
  public static Optional<ShardServers> read(Disk table, Destination directory) throws IOException {
    String file = directory.name() + SUFFIX;
    if (!directory.isNumbered() || !table.exists(file)) {
      return Optional.empty();
    }
    Matcher lines =
        TEXT.matcher(new String(table.readAll(file, MAX_BYTES), StandardCharsets.UTF_8));
    if (!lines.matches() || !new Destination(lines.group(1)).isNumbered()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it. It records which servers the rows in"
              + " a spool directory are for. Use that release, or delete the file; queued rows"
              + " then go to the shard whose number their directory names, even if its servers"
              + " have changed",
          table.describe(file));
    }
    return Optional.of(
        new ShardServers(
            new Destination(lines.group(1)), words(lines.group(2)), words(lines.group(3))));
  }

  private static Set<String> words(String line) {
    return line.isEmpty() ? Set.of() : new TreeSet<>(List.of(line.split(" ")));
  }

  /**
   * Deletes the records of the directories without files. ClickHouse or an earlier release may fill
   * those for other servers.
   */
  public static void deleteUnused(Disk table) throws IOException {
    for (Disk.Entry record :
        table.exists("") ? table.list("", name -> name.endsWith(SUFFIX)) : List.<Disk.Entry>of()) {
      String name = record.name().substring(0, record.name().length() - SUFFIX.length());
      SpoolDirectory directory = new SpoolDirectory(table.within(name), () -> false);
      if (directory.pendingFiles().isEmpty() && directory.brokenFiles().isEmpty()) {
        for (String emptied : List.of(name, name + "/" + SpoolDirectory.BROKEN)) {
          if (table.exists(emptied)) {
            table.syncDirectory(emptied); // no sent file may come back without the record
          }
        }
        table.delete(record.name());
      }
    }
  }

  /** Writes the file of a directory durably. */
  public void write(Disk table, Destination directory) throws IOException {
    String text =
        HEAD
            + destination.name()
            + "\n"
            + String.join(" ", own)
            + "\n"
            + String.join(" ", others)
            + "\n";
    AtomicFile.write(table, directory.name() + SUFFIX, text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * The destination that has most of these servers now. If all have left, new servers under the
   * same number have replaced them.
   *
   * @return empty if they have left, and their number has passed to other servers of that time
   */
  public Optional<Destination> in(Cluster cluster) {
    Destination best = destination;
    long most = 0;
    boolean passedOn = false;
    for (Destination one : destination.allLike(cluster)) {
      Set<String> servers = names(one.replicas(() -> cluster));
      long common = servers.stream().filter(own::contains).count();
      boolean same = one.equals(destination);
      if (common > most || (same && common == most)) {
        best = one;
        most = common;
      }
      passedOn |= same && !Collections.disjoint(servers, others);
    }
    return most == 0 && passedOn ? Optional.empty() : Optional.of(best);
  }

  /** The error of a send for which {@link #in} has no destination. */
  public EngineException departed() {
    return EngineException.of(
        ErrorCode.INVALID_SHARD_ID,
        "the queued rows are for the servers %s, which the cluster no longer lists, and"
            + " other servers have become %s. Add the former servers to the cluster again,"
            + " with the weight 0. Or set the table's send_to_renumbered_shard = 1, which"
            + " sends the rows to the new servers",
        own.stream().map(FileNames::unescape).toList(),
        destination);
  }
}
