package io.coppice.distributed.ddl;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Subtrees;
import io.coppice.coordination.Znode;
import java.util.List;

/**
 * The place for the {@link CommitMarks} of a table whose ZooKeeper is not that of the queue. They
 * lie in {@code temp/coppice_v1_statements/MILLIS.ZXID} of the table, which is named after the
 * creation of the entry and holds its path. Stateless.
 */
final class AuxiliaryMarks {
  /** More than one, so that they become fewer. */
  private static final int CHECKED_ENTRIES = 4;

  private AuxiliaryMarks() {}

  static String id(Znode entry) {
    return entry.createdMillis() + "." + entry.createdZxid();
  }

  /**
   * Creates and returns the parent of an entry's marks. It deletes the oldest ones whose entries
   * are gone.
   */
  static String prepare(Coordinator queue, DdlHost.Place table, String entryPath, String id) {
    Coordinator session = table.ensemble().session();
    String root = table.path() + "/temp/coppice_v1_statements";
    session
        .pipeline(
            List.of(List.of(Op.create(root, "")), List.of(Op.create(root + "/" + id, entryPath))))
        .forEach(DdlContext::answered);
    List<String> oldest = session.children(root).stream().sorted().limit(CHECKED_ENTRIES).toList();
    queue.sync();
    for (String old : oldest) {
      if (!old.equals(id)
          && session
              .get(root + "/" + old)
              .flatMap(marks -> queue.get(marks.text()))
              .filter(entry -> id(entry).equals(old))
              .isEmpty()) {
        Op.split(Subtrees.deletion(session, List.of(root + "/" + old)), session.requestLimitBytes())
            .forEach(ops -> DdlContext.refusal(session, ops));
      }
    }
    return root + "/" + id;
  }
}
