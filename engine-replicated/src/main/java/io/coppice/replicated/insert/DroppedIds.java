package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaMark;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stands for the deletion of {@link DedupIds} that do not fit in the transaction of their drop.
 * That creates the znode {@value #NODE} instead. Whoever finds it deletes the ids before trusting
 * one, and then the znode. Stateless.
 *
 * <pre>
 *   coppice dropped ids 1
 *   for each part or range, a line: its name, a tab, and a zxid
 * </pre>
 *
 * <p>Only ids that are older than that zxid and than the znode are deleted.
 */
public final class DroppedIds {
  static final String NODE = "temp/coppice_dropped_ids";
  private static final String HEAD = "coppice dropped ids 1\n";

  private DroppedIds() {}

  /** Whether all replicas look for the znode. 2 RTT. */
  static boolean isKnownToAll(Coordinator session, TablePaths table) {
    return Peer.all(session, table).stream()
        .allMatch(peer -> peer.loader() || peer.mark().filter(ReplicaMark::droppedIds).isPresent());
  }

  /** The operation that drops a table's ids of some parts. It must be {@link DedupIds#guarded}. */
  static Op noting(TablePaths table, List<MovedParts.Origin> origins) {
    StringBuilder text = new StringBuilder(HEAD);
    origins.stream()
        .filter(one -> one.table().equals(table))
        .forEach(one -> text.append(one.part().text() + "\t" + one.zxid() + "\n"));
    return Op.create(table.of(NODE), text.toString());
  }

  /** Deletes the ids that a committed transaction has left. It does not fail the statement. */
  public static void deleteAfter(Tenure tenure, List<Op> committed) {
    try {
      for (Op op : committed) {
        if (op.path().endsWith("/" + NODE)) {
          String root = op.path().substring(0, op.path().length() - NODE.length() - 1);
          delete(tenure.session(), new TablePaths(root));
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
      Map<String, Znode> found = Znodes.data(tenure.session(), tenure.paths().root(), paths);
      if (found.containsKey(NODE)) {
        delete(tenure.session(), tenure.paths());
      } else if (!CompanionIds.forgetOrphan(tenure, found)) {
        return found;
      }
    }
    return Map.of();
  }

  /** Deletes the dropped ids of a table. 1 RTT if there are none. */
  public static void delete(Coordinator session, TablePaths table) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Znode> note = session.get(table.of(NODE));
      if (note.isEmpty()) {
        return;
      }
      DedupIds.Found found = DedupIds.findDropped(session, parse(table, note.get()));
      // The guard fails if another drop replaces the znode after this look.
      if (session
          .get(table.of(NODE))
          .map(Znode::createdZxid)
          .equals(note.map(Znode::createdZxid))) {
        List<Op> ops = new ArrayList<>(found.changes());
        ops.add(Op.delete(table.of(NODE)));
        new DedupIds.Found(ops, found.versions()).commitInPieces(session);
      }
    }
    throw Znodes.overtaken("forget the deduplication ids of the dropped rows of " + table.root());
  }

  private static List<MovedParts.Origin> parse(TablePaths table, Znode note) {
    if (!note.text().startsWith(HEAD)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is of a later release; start a replica of that release",
          table.of(NODE));
    }
    return note.text()
        .lines()
        .skip(1)
        .map(line -> line.split("\t", 2))
        .map(
            fields ->
                new MovedParts.Origin(
                    0,
                    PartName.parse(fields[0]),
                    table,
                    Math.min(note.createdZxid(), Long.parseLong(fields[1]))))
        .toList();
  }
}
