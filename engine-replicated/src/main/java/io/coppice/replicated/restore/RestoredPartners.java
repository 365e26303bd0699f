package io.coppice.replicated.restore;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.transaction.PendingTransactions.Member;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Has one replica fill all tables that may have been written together. Another replica may lack a
 * transaction without knowing of it, so the first one leaves their paths below its {@link
 * RestoreClaim}. Stateless.
 *
 * <pre>
 *   temp/coppice_restore/partners       format version: 1
 *                                       PATH      a line for each table, escaped as a file name
 * </pre>
 */
final class RestoredPartners {
  private static final String NODE = RestoreClaim.NODE + "/partners";
  private static final String HEADER = "format version: 1\n";

  private RestoredPartners() {}

  private static Set<String> partners(Replica replica) {
    return replica.transactions().map(Member::possiblePartners).orElse(Set.of());
  }

  /** The operations that follow those which take the claim. */
  static List<Op> noting(Replica replica, Coordinator session) {
    Set<String> partners = partners(replica);
    if (partners.isEmpty()) {
      return List.of();
    }
    String path = replica.paths().of(NODE);
    String text =
        partners.stream().map(FileNames::escape).collect(Collectors.joining("\n", HEADER, "\n"));
    return List.of(session.get(path).isPresent() ? Op.set(path, text) : Op.create(path, text));
  }

  /**
   * Returns unless another replica has filled a table that may share a transaction with this one.
   *
   * @param sinceMillis when this replica's former znodes were created. An older claim is of an
   *     earlier loss
   * @throws EngineException CANNOT_RESTORE_TABLE
   */
  static void requireNoOtherSource(Replica replica, Coordinator session, long sinceMillis) {
    List<TablePaths> others =
        replica.transactions().map(Member::otherTables).orElse(Set.of()).stream()
            .map(TablePaths::new)
            .toList();
    if (others.isEmpty()) {
      return;
    }
    Set<String> partners = partners(replica);
    String own = replica.paths().root();
    List<Optional<Znode>> lists =
        session.read(others.stream().map(other -> Read.data(other.of(NODE))).toList());
    for (int i = 0; i < others.size(); i++) {
      TablePaths other = others.get(i);
      if (partners.contains(other.root())
          || lists.get(i).filter(list -> paths(list).contains(own)).isPresent()) {
        Optional<RestoreClaim> claim =
            session
                .get(other.of(RestoreClaim.NODE))
                .filter(node -> node.modifiedMillis() >= sinceMillis)
                .map(RestoreClaim::parse)
                .filter(one -> !one.replica().equals(replica.name()));
        if (claim.isPresent()
            && !(claim.get().finished() && isEmptyHere(replica, session, other))) {
          throw replica.error(
              ErrorCode.CANNOT_RESTORE_TABLE,
              "can't restore the table from this replica: %s was restored from replica %s, so the two may get only a part of a transaction. Restore this table there first, or set %s = 1",
              other.root(),
              claim.get().replica(),
              ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
        }
      }
    }
  }

  /**
   * Runs before this replica takes the rows that another one has restored. The table and its
   * partners that are not restored here yet refuse reads, each until it has caught up.
   */
  static void fallBehind(Replica replica, Coordinator session) throws IOException {
    if (replica.transactions().isEmpty()) {
      return;
    }
    Set<String> partners = new TreeSet<>(partners(replica));
    session.get(replica.paths().of(NODE)).ifPresent(list -> partners.addAll(paths(list)));
    if (!partners.isEmpty()) {
      partners.removeIf(
          path ->
              session.get(RestoreClaim.member(new TablePaths(path), replica.name())).isPresent());
      replica.transactions().get().fallBehindWith(partners);
    }
  }

  private static List<String> paths(Znode list) {
    return list.text()
        .lines()
        .skip(1)
        .flatMap(line -> FileNames.tryUnescape(line).stream())
        .toList();
  }

  /** The claim of a table without parts passes to each replica that joins it. */
  private static boolean isEmptyHere(Replica replica, Coordinator session, TablePaths other) {
    return session.get(other.replica(replica.name()).host()).isPresent()
        && session.children(other.blockNumbers()).isEmpty();
  }
}
