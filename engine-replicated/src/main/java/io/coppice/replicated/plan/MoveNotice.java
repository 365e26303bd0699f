package io.coppice.replicated.plan;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells each {@link MoveWatch} of two shards that a move may be committed, until it is closed.
 * Confined to one thread. Below {@code coppice_moves}:
 *
 * <pre>
 *   count                      its version grows with each move from or to this shard
 *   targets_v1/PATH            a table that may have got rows; see MovedParts
 *   notice-ID                  ephemeral; its creation also changes the parent's version
 *   reader-NAME:EPOCH:VERSION  ephemeral: a replica has kept the count since that version
 * </pre>
 */
final class MoveNotice implements AutoCloseable {
  private static final String FORMAT = "format version: 1\n";
  private static final String NOTICE = "notice-";
  private final Tenure tenure;
  private final List<TablePaths> tables;
  private final List<String> created = new ArrayList<>();

  MoveNotice(Tenure tenure, TablePaths to) {
    this.tenure = tenure;
    this.tables = List.of(tenure.paths(), to);
  }

  /** The operation by which the commit of a move counts itself. */
  static Op counting(TablePaths table) {
    return Op.set(table.moveCount(), FORMAT);
  }

  static boolean isNotice(String name) {
    return name.startsWith(NOTICE);
  }

  static String readerPrefix(String replica, int epoch) {
    return "reader-" + replica + ":" + epoch + ":";
  }

  /**
   * Creates a child beside an operation on its parent. It is set too, since version 0 means an
   * offer.
   */
  static boolean create(Tenure tenure, Op ofParent, Op.Kind kind, String name) {
    String path = ofParent.path() + "/" + name;
    return tenure.multi(List.of(ofParent, Op.create(kind, path, ""), Op.set(path, FORMAT)))
        instanceof MultiResult.Committed;
  }

  void give() {
    String name =
        NOTICE + tenure.replica().identity() + "-" + tenure.replica().time().monotonicNanos();
    for (TablePaths table : tables) {
      // The first two are refused if they are there.
      tenure.multi(List.of(Op.create(table.moves(), "")));
      create(tenure, Op.check(table.moves(), Op.ANY), Op.Kind.CREATE, "count");
      if (!create(tenure, Op.set(table.moves(), ""), Op.Kind.CREATE_EPHEMERAL, name)) {
        throw new MoveConflict("one of the tables is being dropped");
      }
      created.add(table.moves() + "/" + name);
    }
  }

  /** Whether no active replica keeps the count any more. */
  boolean isHeard() {
    for (TablePaths table : tables) {
      List<String> names =
          Znodes.names(
              tenure.session().read(List.of(tenure.watched(Read.children(table.moves())))).get(0));
      for (Peer peer : Peer.all(tenure.session(), table)) {
        String prefix = readerPrefix(peer.name(), peer.hostVersion());
        if (peer.active() && names.stream().anyMatch(name -> name.startsWith(prefix))) {
          return false;
        }
      }
    }
    return true;
  }

  @Override
  public void close() {
    if (!tenure.session().ended()) {
      tenure.session().pipeline(created.stream().map(path -> List.of(Op.delete(path))).toList());
    }
  }
}
