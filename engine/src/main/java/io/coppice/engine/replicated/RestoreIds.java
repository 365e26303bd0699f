package io.coppice.engine.replicated;

import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.table.RestoredParts;
import io.coppice.engine.table.TableState;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Records the restored parts of a replicated table, which gets one at a time. The transaction that
 * commits a part creates the znode {@code coppice_restores_v1/KEY/PART}, which holds its new name.
 */
public record RestoreIds(
    TableState table, ReplicatedTable protocol, ReplicatedPartitions partitions, String key)
    implements RestoredParts {
  private static final String ALL = TablePaths.RESTORED_PARTS;

  private static String directory(TablePaths paths, String key) {
    return paths.of(key.isEmpty() ? ALL : ALL + "/" + key);
  }

  /** Whether a restore has begun to fill the table at a path, and has not finished. */
  public static boolean exist(Coordinator session, TablePaths paths, String key) {
    return !session.children(directory(paths, key)).isEmpty();
  }

  /** Whether any restore has begun to add parts since the last SYSTEM ABANDON RESTORE. 1 RTT. */
  public static boolean wereWritten(ReplicatedTable protocol) {
    String all = directory(protocol.tenures().replica().paths(), "");
    return ReplicaWaits.ask(protocol, session -> session.get(all)).isPresent();
  }

  /**
   * Forgets the ids of inserts in chosen partitions. An insert that comes meanwhile keeps its own.
   */
  static void forgetInserts(
      ReplicatedTable protocol,
      CatalogLock.Step<Predicate<String>> choice,
      Predicate<String> alsoMoved,
      Duration fetchLimit)
      throws IOException {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Predicate<String> wanted = choice.run();
      List<String> chosen =
          ReplicaWaits.repeating(protocol, protocol.partitions()::ids).stream()
              .filter(wanted)
              .toList();
      Optional<Consumer<Coordinator>> deletion =
          ReplicaWaits.during(protocol, tenure -> DedupIds.deletionIn(tenure, chosen, alsoMoved));
      if (deletion.isEmpty()) {
        return;
      }
      // After the ids were read, so that this replica has their parts.
      ReplicaWaits.sync(protocol, fetchLimit);
      if (chosen.stream().allMatch(choice.run())) {
        ReplicaWaits.ask(
            protocol,
            session -> {
              deletion.get().accept(session);
              return session;
            });
      }
    }
    throw Znodes.overtaken("forget the deduplication ids of deleted rows");
  }

  private String directory() {
    return directory(protocol.tenures().replica().paths(), key);
  }

  /** The new name of each recorded part, by its name in the backup; empty if the table lacks it. */
  private Map<String, Optional<PartName>> recorded() {
    Map<String, Znode> ids =
        ReplicaWaits.ask(
            protocol,
            session -> {
              session.sync();
              return Znodes.data(session, directory());
            });
    // After the ids were read, so that this replica has their parts.
    ReplicaWaits.sync(protocol, ReplicaWaits.FETCH_LIMIT);
    Predicate<String> present = RestoredParts.present(table);
    Map<String, Optional<PartName>> recorded = new TreeMap<>();
    ids.forEach(
        (part, node) ->
            recorded.put(part, Optional.of(node.text()).filter(present).map(PartName::parse)));
    return recorded;
  }

  @Override
  public Map<String, PartName> added() {
    Map<String, PartName> added = new TreeMap<>();
    recorded().forEach((part, name) -> name.ifPresent(one -> added.put(part, one)));
    return added;
  }

  @Override
  public Set<String> removed() {
    if (ReplicaWaits.ask(protocol, session -> session.children(directory())).isEmpty()) {
      return Set.of();
    }
    Map<String, Optional<PartName>> recorded = recorded();
    recorded.values().removeIf(Optional::isPresent);
    return recorded.keySet();
  }

  @Override
  public void add(Map<PartName, String> parts, Admission admission) throws IOException {
    // Another run that ends from now on deletes the directory, and so this one can add no part.
    change(List.of(Op.create(DiskPath.parent(directory()), ""), Op.create(directory(), "")));
    Map<String, Optional<PartName>> recorded = recorded();
    SchemaHistory admitted = table.present().history().orElseThrow();
    admission.check(recorded.values().stream().anyMatch(Optional::isPresent));
    List<Op> ops = new ArrayList<>();

    recorded.forEach(
        (part, name) -> {
          if (name.isEmpty()) {
            ops.add(Op.delete(directory() + "/" + part));
          }
        });
    change(ops);
    for (Map.Entry<PartName, String> part : parts.entrySet()) {
      Cancellation.current().check();
      partitions.adopt(
          part.getKey(),
          part.getValue(),
          ALL + "/" + key + "/" + part.getKey(),
          admitted.version());
    }
  }

  private void change(List<Op> ops) {
    ReplicaWaits.ask(
        protocol,
        session -> {
          Znodes.each(session, ops);
          return ops;
        });
  }

  @Override
  public void forget() {
    // In as few transactions as fit: another run that sees only some receipts adds the other parts
    // again.
    ReplicaWaits.ask(
        protocol,
        session -> {
          List<Op> ops = Znodes.deletion(session, List.of(directory()));
          for (List<Op> piece : Op.split(ops, session.requestLimitBytes())) {
            if (!(session.multi(piece) instanceof MultiResult.Committed)) {
              Znodes.each(session, piece);
            }
          }
          return ops;
        });
  }
}
