package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.CoordinatorClock;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaMark;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stands for the deletion of {@link DedupIds} that stay for a while after their rows have left.
 * Those of a large drop do not fit in its transaction, and those of a DETACH are needed again after
 * an ATTACH. The statement lists its ranges in the znode {@value #NODE} instead. Whoever finds an
 * id of such a range deletes the range's ids before trusting one. Stateless.
 *
 * <pre>
 *   coppice dropped ids 1
 *   for each part or range, a line: its name, a tab, a plus sign for a DETACH, and a zxid
 * </pre>
 *
 * <p>Only ids that are older than that zxid and than the znode are deleted. The ids of a part stay
 * if a later record of {@link MovedParts} says that it was attached. Release 1.0.0 deletes them
 * too.
 */
public final class DroppedIds {
  static final String NODE = "temp/coppice_dropped_ids";
  private static final String HEAD = "coppice dropped ids 1\n";

  private static final int MAX_LINES = 1000;

  private DroppedIds() {}

  /** Whether all replicas look for the znode. 2 RTT. */
  static boolean isKnownToAll(Coordinator session, TablePaths table) {
    return Peer.all(session, table).stream()
        .allMatch(peer -> peer.loader() || peer.mark().filter(ReplicaMark::droppedIds).isPresent());
  }

  /** A range whose ids are dropped if they are older than a zxid. */
  private record Line(PartName range, long zxid, boolean detached) {}

  /**
   * The operations that drop a table's ids of some parts. They must be {@link DedupIds#guarded}.
   */
  static List<Op> noting(
      Coordinator session, TablePaths table, List<MovedParts.Origin> origins, boolean detached) {
    Optional<Znode> note = session.get(table.of(NODE));
    List<Line> lines = new ArrayList<>(parse(table, note));
    if (lines.size() > MAX_LINES) {
      delete(session, table, any -> true); // the guard then asks for a retry
    }
    origins.stream()
        .filter(one -> one.table().equals(table))
        .forEach(one -> lines.add(new Line(one.part(), one.zxid(), detached)));
    Op create = Op.create(table.of(NODE), text(lines));
    return note.isEmpty() ? List.of(create) : List.of(Op.delete(table.of(NODE)), create);
  }

  private static String text(List<Line> lines) {
    StringBuilder text = new StringBuilder(HEAD);
    lines.forEach(
        one ->
            text.append(one.range().text() + (one.detached() ? "\t+" : "\t") + one.zxid() + "\n"));
    return text.toString();
  }

  /**
   * Before the commit of an ATTACH: what keeps the ids of a detached part, once it has a new name.
   * That does nothing if rows have left the table meanwhile, because they may be the part's. 1 RTT.
   */
  public static Optional<BiConsumer<Tenure, PartName>> keeping(Tenure before, PartName detached) {
    TablePaths table = before.paths();
    String drops = table.of("alter_partition_version");
    List<Optional<Znode>> nodes =
        before.session().read(List.of(Read.data(drops), Read.data(table.of(NODE))));
    if (nodes.stream().anyMatch(Optional::isEmpty)
        || parse(table, nodes.get(1)).stream().allMatch(one -> one.range().disjoint(detached))) {
      return Optional.empty();
    }
    return Optional.of(
        (tenure, attached) ->
            tenure.multi(
                List.of(
                    Op.check(drops, nodes.get(0).get().version()),
                    Op.check(tenure.replica().own().parts() + "/" + attached.text(), Op.ANY),
                    MovedParts.attaching(tenure, detached, attached))));
  }

  /** Deletes the ids that a committed transaction has left. It does not fail the statement. */
  public static void deleteAfter(Tenure tenure, List<Op> committed) {
    try {
      for (Op op : committed) {
        if (op.kind() == Op.Kind.CREATE && op.path().endsWith("/" + NODE)) {
          String root = op.path().substring(0, op.path().length() - NODE.length() - 1);
          delete(tenure.session(), new TablePaths(root), line -> !line.detached());
        }
      }
    } catch (EngineException e) {
      tenure
          .replica()
          .log(
              Level.WARNING,
              "the deduplication ids of dropped rows are deleted later: %s",
              e.getMessage());
    }
  }

  /** Reads some ids by their paths below the table's, without dropped ones. Usually 1 RTT. */
  public static Map<String, Znode> readLive(Tenure tenure, List<String> ids) {
    List<String> paths = new ArrayList<>(List.of(NODE));
    paths.addAll(ids);
    while (!ids.isEmpty()) {
      Map<String, Znode> found =
          new LinkedHashMap<>(Znodes.data(tenure.session(), tenure.paths().root(), paths));
      Optional<Znode> note = Optional.ofNullable(found.remove(NODE));
      if (!deleteAmong(tenure, note, found) && !CompanionIds.forgetOrphan(tenure, found)) {
        return found;
      }
    }
    return Map.of();
  }

  /** Returns whether one of the found ids may be dropped. They must then be read again. */
  static boolean deleteAmong(Tenure tenure, Optional<Znode> note, Map<String, Znode> found) {
    Predicate<Line> met =
        line ->
            found.entrySet().stream()
                .anyMatch(
                    id ->
                        id.getValue().createdZxid() < line.zxid()
                            && DedupIds.mayBeIn(id.getKey(), line.range().partition()));
    if (parse(tenure.paths(), note).stream().noneMatch(met)) {
      return false;
    }
    delete(tenure.session(), tenure.paths(), met);
    return true;
  }

  /**
   * Deletes the dropped ids if a replica would trust them, or if they are older than the window.
   * Returns the time until then.
   */
  public static Optional<Duration> trim(Tenure tenure, CoordinatorClock clock) {
    Optional<Znode> note = tenure.session().get(tenure.paths().of(NODE));
    if (note.isEmpty()) {
      return Optional.empty();
    }
    clock.see(note.get());
    Duration left = clock.untilOlder(note.get().createdMillis(), MovedParts.windowMillis(tenure));
    if (!left.isZero() && isKnownToAll(tenure.session(), tenure.paths())) {
      return Optional.of(left);
    }
    delete(tenure.session(), tenure.paths(), any -> true);
    return Optional.empty();
  }

  /**
   * Deletes what a drop has left, and all that a replica would trust. 1 RTT if there is nothing.
   */
  public static void deleteAtStart(Coordinator session, TablePaths table) {
    if (session.get(table.of(NODE)).isPresent()) {
      boolean known = isKnownToAll(session, table);
      delete(session, table, line -> !line.detached() || !known);
    }
  }

  private static void delete(Coordinator session, TablePaths table, Predicate<Line> chosen) {
    String path = table.of(NODE);
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Znode> note = session.get(path);
      Map<Boolean, List<Line>> lines =
          parse(table, note).stream().collect(Collectors.partitioningBy(chosen));
      if (lines.get(true).isEmpty()) {
        return;
      }
      List<MovedParts.Origin> attached = MovedParts.all(session, table);
      DedupIds.Found found =
          DedupIds.findDropped(
              session,
              lines.get(true).stream().flatMap(line -> without(table, line, attached)).toList());
      // The guard fails if another drop replaces the znode after this look.
      if (session.get(path).map(Znode::modifiedZxid).equals(note.map(Znode::modifiedZxid))) {
        List<Op> ops = new ArrayList<>(found.changes());
        ops.add(
            lines.get(false).isEmpty() ? Op.delete(path) : Op.set(path, text(lines.get(false))));
        new DedupIds.Found(ops, found.versions()).commitInPieces(session);
      }
    }
    throw Znodes.overtaken("forget the deduplication ids of the dropped rows of " + table.root());
  }

  /**
   * The blocks of a line that have not been attached since. A merged part that only spans them does
   * not have their rows.
   */
  private static Stream<MovedParts.Origin> without(
      TablePaths table, Line line, List<MovedParts.Origin> records) {
    PartName range = line.range();
    List<PartName> back =
        records.stream()
            .filter(one -> one.table().equals(table) && one.zxid() > line.zxid())
            .map(MovedParts.Origin::part)
            .filter(part -> !part.disjoint(range))
            .filter(
                part -> range.minBlock() <= part.minBlock() && part.maxBlock() <= range.maxBlock())
            .sorted(Comparator.comparingLong(PartName::minBlock))
            .toList();
    if (back.isEmpty() || !line.detached()) {
      return Stream.of(new MovedParts.Origin(0, range, table, line.zxid()));
    }
    // A gap outside the range gets a zxid that no id precedes.
    return DedupIds.around(range.partition(), back).stream()
        .map(
            gap ->
                gap.disjoint(range)
                    ? new MovedParts.Origin(0, gap, table, 0)
                    : new MovedParts.Origin(
                        0,
                        new PartName(
                            range.partition(),
                            Math.max(gap.minBlock(), range.minBlock()),
                            Math.min(gap.maxBlock(), range.maxBlock()),
                            gap.level()),
                        table,
                        line.zxid()));
  }

  private static List<Line> parse(TablePaths table, Optional<Znode> note) {
    if (note.isEmpty()) {
      return List.of();
    }
    if (!note.get().text().startsWith(HEAD)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "the znode %s was written by a later release, and this server cannot read it;"
              + " upgrade this server, or start a replica of that release",
          table.of(NODE));
    }
    return note.get()
        .text()
        .lines()
        .skip(1)
        .map(line -> line.split("\t", 2))
        .map(
            fields ->
                new Line(
                    PartName.parse(fields[0]),
                    Math.min(note.get().createdZxid(), Long.parseLong(fields[1])),
                    fields[1].startsWith("+")))
        .toList();
  }
}
