package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.znode.ZnodeText;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Says that one replica has yet to fill a table, because it has begun to restore the tables that
 * were written together with it. The znode lies beside the table's, which may be missing or
 * outdated. It goes when that replica has added its parts. Immutable.
 *
 * <pre>
 *   TABLE.coppice_restore       format version: 1
 *                               replica: NAME
 * </pre>
 *
 * @param table its path
 * @param nodeVersion of the znode as it was read
 */
public record RestoreReservation(String table, String replica, int nodeVersion) {
  private static final String SUFFIX = ".coppice_restore";
  private static final String HEADER = "format version: 1\nreplica: ";

  /** The reservation of a replica's table, whoever has it. 1 RTT. */
  public static Optional<RestoreReservation> of(Coordinator session, Replica replica) {
    return read(session, List.of(replica.paths().root())).values().stream().findFirst();
  }

  /** The reservation that a replica has of its own table. 1 RTT. */
  public static Optional<RestoreReservation> heldBy(Coordinator session, Replica replica) {
    return of(session, replica).filter(one -> one.replica.equals(replica.name()));
  }

  /** The reservations of some tables, by their paths. 1 RTT. */
  public static Map<String, RestoreReservation> read(
      Coordinator session, Collection<String> tables) {
    Map<String, RestoreReservation> found = new LinkedHashMap<>();
    if (tables.isEmpty()) {
      return found;
    }
    Iterator<Optional<Znode>> nodes =
        session.read(tables.stream().map(RestoreReservation::reading).toList()).iterator();
    for (String table : tables) {
      nodes.next().ifPresent(node -> found.put(table, parse(table, node)));
    }
    return found;
  }

  static Read reading(String table) {
    return Read.data(table + SUFFIX);
  }

  private static RestoreReservation parse(String table, Znode node) {
    String replica =
        new ZnodeText(node.text(), "the reservation for SYSTEM RESTORE REPLICA in ZooKeeper")
            .expect(HEADER)
            .line();
    return new RestoreReservation(table, replica, node.version());
  }

  /** The operation that reserves a table; refused if it is reserved. */
  public static Op creating(String table, String replica) {
    return Op.create(table + SUFFIX, HEADER + replica + "\n");
  }

  /** The operation that requires that a table is not reserved. */
  public static Op absent(String table) {
    return Op.checkAbsent(table + SUFFIX);
  }

  /** The operation that gives it to a replica; refused unless it still is as it was read. */
  public Op givenTo(String name) {
    return Op.set(table + SUFFIX, HEADER + name + "\n", nodeVersion);
  }

  /** The operation that ends it; refused unless it still is as it was read. */
  public Op deleting() {
    return Op.delete(table + SUFFIX, nodeVersion);
  }
}
