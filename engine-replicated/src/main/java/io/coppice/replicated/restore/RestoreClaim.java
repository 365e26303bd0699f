package io.coppice.replicated.restore;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ZnodeText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Says which replica fills a restored table with its parts. It is created in the transaction by
 * which that replica joins, so a table has at most one. ClickHouse does not read these znodes, and
 * deletes them with the table. Immutable.
 *
 * <pre>
 *   temp/coppice_restore                format version: 1
 *                                       replica: NAME
 *                                       schema version: N
 *                                       finished: 0 or 1
 *     parts/OLD_NAME.HASHES              the part's new name; created by the part's commit
 *     members/REPLICA                   replicas whose parts have names of the restored table
 * </pre>
 *
 * @param schemaVersion of the table when the replica joined; its parts are of that version
 * @param nodeVersion of the znode as it was read
 */
record RestoreClaim(String replica, int schemaVersion, boolean finished, int nodeVersion) {
  static final String NODE = "temp/coppice_restore";
  private static final String PARTS = NODE + "/parts";
  private static final String MEMBERS = NODE + "/members";

  static Optional<RestoreClaim> read(Coordinator session, TablePaths paths) {
    return session.get(paths.of(NODE)).map(RestoreClaim::parse);
  }

  private static RestoreClaim parse(Znode node) {
    ZnodeText in = new ZnodeText(node.text(), "the record of SYSTEM RESTORE REPLICA in ZooKeeper");
    return new RestoreClaim(
        in.expect("format version: 1\nreplica: ").line(),
        in.expect("schema version: ").count(),
        in.expect("finished: ").flag(),
        node.version());
  }

  private String text() {
    return "format version: 1\nreplica: "
        + replica
        + "\nschema version: "
        + schemaVersion
        + "\nfinished: "
        + (finished ? 1 : 0)
        + "\n";
  }

  /** The operations that give the claim to a replica; refused unless it still is as it was read. */
  static List<Op> taking(
      TablePaths paths, Optional<RestoreClaim> read, String replica, int schemaVersion) {
    String text = new RestoreClaim(replica, schemaVersion, false, 0).text();
    if (read.isPresent()) {
      return List.of(Op.set(paths.of(NODE), text, read.get().nodeVersion));
    }
    return List.of(
        Op.create(paths.of(NODE), text),
        Op.create(paths.of(PARTS), ""),
        Op.create(paths.of(MEMBERS), ""));
  }

  /** The operation that requires that nobody has taken the claim since it was read. */
  static Op unchanged(TablePaths paths, Optional<RestoreClaim> read) {
    return read.map(claim -> Op.check(paths.of(NODE), claim.nodeVersion))
        .orElseGet(() -> Op.checkAbsent(paths.of(NODE)));
  }

  /** The operation after which no more parts are added. */
  Op finishing(TablePaths paths) {
    return Op.set(
        paths.of(NODE), new RestoreClaim(replica, schemaVersion, true, 0).text(), nodeVersion);
  }

  /** The deduplication id of a part, by which it is added once however often that is tried. */
  static String id(SavedParts.Saved part) {
    return PARTS
        + "/"
        + part.name()
        + "."
        + part.header().totalChecksumHex()
        + part.header().columnsHash().numberHex();
  }

  /** The new names of the parts that were added, by their ids. */
  static Map<String, PartName> added(Coordinator session, TablePaths paths) {
    Map<String, PartName> added = new TreeMap<>();
    Znodes.data(session, paths.of(PARTS))
        .forEach((name, node) -> added.put(PARTS + "/" + name, PartName.parse(node.text())));
    return added;
  }

  /** The name that the part of an id had before the restore. */
  static PartName oldName(String id) {
    return PartName.parse(id.substring(PARTS.length() + 1, id.lastIndexOf('.')));
  }

  /** The znode of a replica that has been active in the restored table. */
  static String member(Replica replica) {
    return replica.paths().of(MEMBERS) + "/" + replica.name();
  }
}
