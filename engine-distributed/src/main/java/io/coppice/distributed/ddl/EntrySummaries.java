package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.text.ByteText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Spares the hosts of a large cluster reading the list of all hosts in every entry.
 *
 * <p>The transaction that adds such an entry also sets the data of the queue's znode:
 *
 * <pre>
 * coppice 1
 * CREATION\tDIGEST\tCLUSTER\tENTRY      a line for each recent entry, the newest first
 * </pre>
 *
 * ENTRY is the entry's text with {@code hosts: []}, and DIGEST is the SipHash-128 of what stood
 * between those brackets. CLUSTER and ENTRY are escaped. CREATION is the entry's zxid and time, or
 * {@code -} for the transaction that has set the data.
 *
 * <p>A host that knows a list with this digest puts the entry together. Otherwise it reads the
 * entry, as ClickHouse and earlier releases always do. The entry itself is whole, so a summary that
 * is missing costs only that read. Confined to one scan at a time.
 */
final class EntrySummaries {
  private static final String HEAD = "coppice 1\n";
  private static final String NO_HOSTS = "\nhosts: []\n";
  private static final String NEWEST = "-";

  /** After this time, the hosts that are online have read a summary. */
  private static final Duration LIFETIME = Duration.ofSeconds(2);

  private static final int MAX_CHARS_OF_OLDER = 8192;
  private static final int MAX_LISTS = 8;

  private final DdlContext context;
  private final DdlHost host;

  /** The lists of hosts that this host has read, by digest, the latest last. */
  private final Map<String, String> lists = new LinkedHashMap<>();

  private record Summary(String creation, String digest, String cluster, String entry) {
    String line() {
      return String.join("\t", creation, digest, Escapes.escape(cluster), Escapes.escape(entry))
          + "\n";
    }
  }

  EntrySummaries(DdlContext context, DdlHost host) {
    this.context = context;
    this.host = host;
  }

  private static String digest(String hosts) {
    Hash128 hash = SipHash.hash128(ByteText.bytes(hosts));
    return "%016x%016x".formatted(hash.low(), hash.high());
  }

  /**
   * The operations that go with the creation of an entry. There are none if its hosts are few, or
   * shorter than the rest of it.
   */
  static List<Op> announce(DdlContext context, Coordinator session, DdlEntry entry) {
    if (entry.hosts().size() < DdlContext.MANY_HOSTS) {
      return List.of();
    }
    String hosts = DdlEntry.listed(entry.hosts());
    String rest = ByteText.of(entry.bytes()).replace("\nhosts: [" + hosts + "]\n", NO_HOSTS);
    if (rest.length() > 2 * hosts.length()
        || !(Parser.statement(entry.query()) instanceof OnCluster on)) {
      return List.of();
    }
    StringBuilder older = new StringBuilder();
    // Two initiators may overwrite each other's line. The hosts then read that entry.
    session
        .get(context.config().path())
        .filter(queue -> context.time().wallMillis() - queue.modifiedMillis() < LIFETIME.toMillis())
        .map(EntrySummaries::parse)
        .orElse(List.of())
        .stream()
        .map(Summary::line)
        .takeWhile(line -> older.length() + line.length() <= MAX_CHARS_OF_OLDER)
        .forEachOrdered(older::append);
    String text = HEAD + new Summary(NEWEST, digest(hosts), on.cluster(), rest).line() + older;
    return List.of(new Op(Op.Kind.SET, context.config().path(), ByteText.bytes(text), Op.ANY));
  }

  /** Removes the summaries once they are old, because a statement must not outlast its entry. */
  static void expire(DdlContext context, Coordinator session) {
    session
        .get(context.config().path())
        .filter(queue -> queue.text().startsWith(HEAD))
        .filter(
            queue ->
                context.time().wallMillis() - queue.modifiedMillis()
                    > context.config().cleanupPeriod().toMillis())
        .ifPresent(
            queue ->
                DdlContext.refusal(
                    session, List.of(Op.set(context.config().path(), "", queue.version()))));
  }

  /**
   * Data of another version, and damaged data, has no summaries. Nor has data that was never set:
   * it is a copy from another ensemble.
   */
  private static List<Summary> parse(Znode queue) {
    String text = ByteText.of(queue.data());
    if (!text.startsWith(HEAD) || !text.endsWith("\n") || queue.version() == 0) {
      return List.of();
    }
    String last = queue.modifiedZxid() + "." + queue.modifiedMillis();
    try {
      return Stream.of(text.split("\n", -1))
          .map(line -> line.split("\t", -1))
          .filter(fields -> fields.length == 4)
          .map(
              fields ->
                  new Summary(
                      fields[0].equals(NEWEST) ? last : fields[0],
                      fields[1],
                      Escapes.unescape(fields[2]),
                      Escapes.unescape(fields[3])))
          .toList();
    } catch (EngineException e) {
      return List.of();
    }
  }

  /**
   * Reads some entries.
   *
   * @param queue the data of the queue's znode, read after the entries were listed
   * @return for each name its znode, or empty if the entry is gone
   */
  List<Optional<Znode>> read(Coordinator session, Optional<Znode> queue, List<String> names) {
    List<Summary> summaries = queue.map(EntrySummaries::parse).orElse(List.of());
    List<Optional<Znode>> entries =
        new ArrayList<>(Collections.nCopies(names.size(), Optional.empty()));
    // The znode's children are few, and they come with the zxid and the time of its creation.
    List<Optional<Znode>> stats =
        summaries.isEmpty()
            ? List.of()
            : DdlContext.readAll(
                session, names.stream().map(name -> Read.children(context.entry(name))).toList());
    for (int i = 0; i < stats.size(); i++) {
      entries.set(i, stats.get(i).flatMap(stat -> assembled(stat, summaries)));
    }
    List<Integer> unknown =
        IntStream.range(0, names.size()).filter(i -> entries.get(i).isEmpty()).boxed().toList();
    Iterator<Optional<Znode>> whole =
        DdlContext.readAll(
                session, unknown.stream().map(i -> Read.data(context.entry(names.get(i)))).toList())
            .iterator();
    for (int i : unknown) {
      entries.set(i, whole.next());
      entries.get(i).ifPresent(this::remember);
    }
    return entries;
  }

  private Optional<Znode> assembled(Znode stat, List<Summary> summaries) {
    return summaries.stream()
        .filter(
            one ->
                one.creation().equals(stat.createdZxid() + "." + stat.createdMillis())
                    && stat.version() == 0)
        .findFirst()
        .flatMap(
            one ->
                hosts(one)
                    .map(hosts -> one.entry().replace(NO_HOSTS, "\nhosts: [" + hosts + "]\n")))
        .map(
            text ->
                new Znode(
                    ByteText.bytes(text),
                    List.of(),
                    stat.version(),
                    stat.childrenVersion(),
                    stat.childCount(),
                    stat.createdZxid(),
                    stat.modifiedZxid(),
                    stat.childrenZxid(),
                    stat.createdMillis(),
                    stat.modifiedMillis(),
                    stat.ephemeralOwner()));
  }

  /** A list that was read before, or else this host's own definition of the cluster. */
  private Optional<String> hosts(Summary summary) {
    if (lists.containsKey(summary.digest())) {
      return Optional.of(lists.get(summary.digest()));
    }
    try {
      return Optional.of(DdlEntry.listed(DdlNode.hosts(host.cluster(summary.cluster()).shards())))
          .filter(own -> digest(own).equals(summary.digest()));
    } catch (EngineException e) {
      return Optional.empty(); // this host has no such cluster
    }
  }

  private void remember(Znode entry) {
    DdlEntry.hosts(entry.data())
        .filter(hosts -> hosts.size() >= DdlContext.MANY_HOSTS)
        .map(DdlEntry::listed)
        .ifPresent(hosts -> lists.put(digest(hosts), hosts));
    if (lists.size() > MAX_LISTS) {
      lists.remove(lists.keySet().iterator().next());
    }
  }
}
