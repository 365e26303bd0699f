package io.coppice.replicated.insert;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionList;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.replica.CoordinatorClock;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ZnodeText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records where the parts that came from other shards were inserted. Their deduplication ids stay
 * on those shards, so that a retry there is known, and must go when the rows go here. An attached
 * part has such a record too, because its ids keep the name that it had before its DETACH.
 *
 * <p>The transaction of each move creates one znode below {@link TablePaths#movedParts}, named by
 * the partition and a sequence number. A cleanup deletes it after the deduplication window.
 * Stateless.
 *
 * <pre>
 *   coppice moved parts 1
 *   for each origin, a line: the block number here, a tab, the part's name there, a tab, and
 *   that table's path, escaped as in a log entry
 * </pre>
 *
 * <p>An origin finds these records by the empty znodes below {@link TablePaths#moveTargets}. Each
 * is named by the path of a table that may have got its rows, escaped like a file name. Their
 * parent has the producers' positions at the origin's last move, as a {@link PositionList}. It is
 * empty if they are too many, or if an earlier release has made the moves.
 */
public final class MovedParts {
  private static final String HEAD = "coppice moved parts 1\n";
  private static final int MAX_POSITIONS_CHARS = 100_000;

  private MovedParts() {}

  /**
   * A part of another shard whose rows are here now.
   *
   * @param block the number that the rows have got here
   * @param zxid of the move; later ids are of other rows, whatever part they name
   */
  record Origin(long block, PartName part, TablePaths table, long zxid) {}

  /**
   * The operations that record a move in its transaction. Parts that the source had got by a move
   * take their origins along.
   *
   * @param range that leaves the source; rows that have arrived there since keep their record
   * @param blocks the new block number of each of the source's parts
   */
  public static List<Op> recording(
      Tenure tenure, TablePaths source, PartName range, Map<PartName, Long> blocks) {
    String directory = tenure.paths().movedParts();
    tenure.multi(List.of(Op.create(directory, ""))); // refused if it is there
    String partition = range.partition();
    StringBuilder text = new StringBuilder(HEAD);
    blocks.forEach((part, block) -> append(text, block, part, source));
    List<Op> ops = new ArrayList<>();
    for (Map.Entry<String, Znode> record :
        records(tenure.session(), source, names(tenure.session(), source), partition).entrySet()) {
      List<Origin> origins = parse(record.getValue());
      for (Origin earlier : ofPresentTables(tenure.session(), origins)) {
        blocks.forEach(
            (part, block) -> {
              if (holds(part, earlier)) {
                append(text, block, earlier.part(), earlier.table());
              }
            });
      }
      if (origins.stream().allMatch(one -> holds(range, one))) {
        ops.add(Op.delete(source.movedParts() + "/" + record.getKey()));
      }
    }
    ops.add(
        Op.create(Op.Kind.CREATE_SEQUENTIAL, directory + "/" + partition + "_", text.toString()));
    return ops;
  }

  /** The operation that records an attached part, with the origins that it had before. */
  static Op attaching(Tenure tenure, PartName detached, PartName attached) {
    TablePaths table = tenure.paths();
    tenure.multi(List.of(Op.create(table.movedParts(), ""))); // refused if it is there
    StringBuilder text = new StringBuilder(HEAD);
    append(text, attached.minBlock(), detached, table);
    within(tenure.session(), table, List.of(detached)).stream()
        .filter(earlier -> earlier.table().equals(table))
        .forEach(earlier -> append(text, attached.minBlock(), earlier.part(), table));
    return Op.create(
        Op.Kind.CREATE_SEQUENTIAL,
        table.movedParts() + "/" + attached.partition() + "_",
        text.toString());
  }

  /**
   * Leaves out dropped tables. A new table at the same path gives their part names to other rows.
   */
  private static List<Origin> ofPresentTables(Coordinator session, List<Origin> origins) {
    Map<String, Optional<Znode>> blocks = new HashMap<>();
    return origins.stream()
        .filter(
            one ->
                blocks
                    .computeIfAbsent(one.table().blocks(), session::get)
                    .filter(node -> node.createdZxid() < one.zxid())
                    .isPresent())
        .toList();
  }

  /** Before a move, names its target at each table where the rows may have been inserted. */
  public static void noteTarget(Tenure tenure, PartName range, TablePaths target) {
    Set<TablePaths> tables = new LinkedHashSet<>(List.of(tenure.paths()));
    within(tenure.session(), tenure.paths(), List.of(range))
        .forEach(one -> tables.add(one.table()));
    tables.remove(target);
    // Each is refused if it is there, or if its table is gone.
    tenure.multi(List.of(Op.create(tenure.paths().moves(), "")));
    for (TablePaths table : tables) {
      String directory = table.moveTargets();
      tenure.multi(
          List.of(Op.create(directory, ""), Op.set(directory, ""))); // version 0 is an offer
      tenure.multi(List.of(Op.create(directory + "/" + FileNames.escape(target.root()), "")));
    }
  }

  /** After {@link #noteTarget}, records the positions that all leaving rows are below. */
  public static void notePositions(Tenure tenure, ProducerZnodes producers) {
    String path = tenure.paths().moveTargets();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      int version = tenure.require(Read.data(path)).version();
      String text = PositionList.text(producers.all(tenure));
      Op note = Op.set(path, text.length() > MAX_POSITIONS_CHARS ? "" : text, version);
      if (tenure.multi(List.of(note)) instanceof MultiResult.Committed) {
        return;
      }
    }
    throw Znodes.overtaken("record the producers of " + tenure.paths().root());
  }

  /** The positions that the table's rows on other shards are below; none without such rows. */
  public static Map<String, Position> positionsElsewhere(Tenure tenure, ProducerZnodes producers) {
    if (elsewhere(tenure.session(), tenure.paths()).isEmpty()) {
      return Map.of();
    }
    String path = tenure.paths().moveTargets();
    String text = Znodes.text(tenure.session().get(path));
    return text.isEmpty() ? producers.all(tenure) : PositionList.parse(text, path);
  }

  /** The parts of a table that other shards still have. A shard that is lost has none. */
  static List<Origin> elsewhere(Coordinator session, TablePaths table) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      List<Target> targets = targets(session, table);
      List<Origin> parts = new ArrayList<>();
      for (Target target : targets) {
        Map<String, List<PartName>> held = partsByPartition(session, target.table());
        Znodes.data(session, target.table().movedParts(), target.records()).values().stream()
            .flatMap(record -> parse(record).stream())
            .filter(one -> one.table().equals(table) && one.zxid() > target.zxid())
            .filter(
                one ->
                    held.getOrDefault(one.part().partition(), List.of()).stream()
                        .anyMatch(part -> holds(part, one)))
            .forEach(parts::add);
      }
      if (targets.isEmpty() || targets.equals(targets(session, table))) { // no rows have moved on
        return parts;
      }
    }
    throw Znodes.overtaken("find the moved rows of " + table.root());
  }

  /** The parts that any replica has, also one that is down. */
  private static Map<String, List<PartName>> partsByPartition(
      Coordinator session, TablePaths table) {
    return Znodes.names(session.read(List.of(Read.children(table.replicas()))).get(0)).stream()
        .flatMap(name -> session.read(List.of(Read.children(table.replica(name).parts()))).stream())
        .flatMap(node -> Replica.partNames(Znodes.names(node)).stream())
        .collect(Collectors.groupingBy(PartName::partition));
  }

  /** Whether a partition has ids of rows that another shard has now. */
  public static boolean haveIds(Tenure tenure, String partition) {
    return DedupIds.anyLeft(
        tenure.session(),
        elsewhere(tenure.session(), tenure.paths()).stream()
            .filter(one -> one.part().partition().equals(partition))
            .toList());
  }

  /**
   * A table that may have got rows.
   *
   * @param zxid of its znode at the origin; older records may be of an earlier table at that path
   */
  private record Target(TablePaths table, long zxid, List<String> records) {}

  private static List<Target> targets(Coordinator session, TablePaths table) {
    List<Target> targets = new ArrayList<>();
    Znodes.data(session, table.moveTargets())
        .forEach(
            (name, node) -> {
              TablePaths target = new TablePaths(FileNames.unescape(name));
              List<String> records = names(session, target).stream().sorted().toList();
              targets.add(new Target(target, node.createdZxid(), records));
            });
    return targets;
  }

  private static void append(StringBuilder text, long block, PartName part, TablePaths table) {
    text.append(block + "\t" + part.text() + "\t" + ZnodeText.escape(table.root()) + "\n");
  }

  private static List<Origin> parse(Znode record) {
    List<Origin> origins = new ArrayList<>();
    if (record.text().startsWith(HEAD)) { // a later version must not stop DROP PARTITION
      for (String line : record.text().substring(HEAD.length()).lines().toList()) {
        String[] fields = line.split("\t", 3);
        origins.add(
            new Origin(
                Long.parseLong(fields[0]),
                PartName.parse(fields[1]),
                new TablePaths(ZnodeText.unescape(fields[2])),
                record.createdZxid()));
      }
    }
    return origins;
  }

  private static Map<String, Znode> records(
      Coordinator session, TablePaths table, List<String> names, String partition) {
    return Znodes.data(
        session,
        table.movedParts(),
        names.stream().filter(name -> name.startsWith(partition + "_")).toList());
  }

  private static List<String> names(Coordinator session, TablePaths table) {
    return Znodes.names(session.read(List.of(Read.children(table.movedParts()))).get(0));
  }

  private static boolean holds(PartName range, Origin origin) {
    return range.minBlock() <= origin.block() && origin.block() <= range.maxBlock();
  }

  /** The origins of the rows in some ranges. 1 RTT if there are none. */
  static List<Origin> within(Coordinator session, TablePaths table, List<PartName> ranges) {
    List<String> names = names(session, table);
    List<Origin> origins = new ArrayList<>();
    for (PartName range : ranges) {
      records(session, table, names, range.partition()).values().stream()
          .flatMap(record -> parse(record).stream())
          .filter(origin -> holds(range, origin))
          .forEach(origins::add);
    }
    return origins;
  }

  /** The origins of all moved rows of a table. */
  static List<Origin> all(Coordinator session, TablePaths table) {
    return Znodes.data(session, table.movedParts(), names(session, table)).values().stream()
        .flatMap(record -> parse(record).stream())
        .toList();
  }

  /** The longer of the table's two deduplication windows. */
  static long windowMillis(Tenure tenure) {
    ReplicaSettings settings = tenure.replica().settings();
    return Math.max(
        settings.time(ReplicaSettings.DEDUP_SECONDS).toMillis(),
        settings.time(ReplicaSettings.ASYNC_DEDUP_SECONDS).toMillis());
  }

  /** Deletes the records that are older than any id. Returns the time until the next may go. */
  public static Optional<Duration> trim(Tenure tenure, CoordinatorClock clock) {
    TablePaths table = tenure.paths();
    List<String> names = new ArrayList<>(names(tenure.session(), table));
    names.sort(Comparator.comparing(name -> name.substring(name.lastIndexOf('_') + 1)));
    Optional<Duration> next = Optional.empty();
    long ageMillis = windowMillis(tenure);
    for (String name : names) {
      String path = table.movedParts() + "/" + name;
      Optional<Znode> record = tenure.session().get(path);
      if (record.isEmpty()) {
        continue;
      }
      clock.see(record.get());
      Duration left = clock.untilOlder(record.get().createdMillis(), ageMillis);
      if (!left.isZero()) {
        return Optional.of(next.orElse(left)); // the later ones are younger
      }
      // The source may have a longer window, or its cleanup may be stopped.
      if (DedupIds.anyLeft(tenure.session(), parse(record.get()))) {
        next = Optional.of(Duration.ZERO);
      } else {
        tenure.multi(List.of(Op.delete(path)));
      }
    }
    return next;
  }
}
