package io.coppice.replicated.health;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.MissingObject;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.ParallelRequests;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.SharedState;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.ListCopies;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.shared.ObjectKeys;
import io.coppice.replicated.shared.PartList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Finds out that the part list of a shared table is from a copy of ZooKeeper, so that newer parts
 * look like garbage. The znode {@code coppice_shared/older_v1} then has the evidence, and no
 * replica deletes objects or saves the list. Stateless.
 */
final class OlderList {
  private OlderList() {}

  static String path(Replica replica) {
    return replica.paths().shared().root() + "/older_v1";
  }

  /** Stops the deletions of all replicas, if the table is shared. */
  static void note(Replica replica, Coordinator session, String evidence) {
    replica
        .shared()
        .ifPresent(
            shared -> {
              Znodes.each(session, List.of(Op.create(path(replica), evidence)));
              shared.olderList(Optional.of(evidence));
            });
  }

  /**
   * A part that the newest copy in the bucket has and ZooKeeper lacks. An entry is deleted only
   * after a copy has it as retired.
   */
  static Optional<PartName> inCopy(Tenure tenure, ObjectStore store, ObjectKeys keys)
      throws IOException {
    Optional<String> newest = ListCopies.newest(store, keys);
    if (newest.isEmpty()) {
      return Optional.empty();
    }
    PartList copied;
    try {
      copied =
          SharedState.parse(store.readAll(newest.get(), SharedState.MAX_BYTES), newest.get())
              .parts();
    } catch (EngineException e) {
      return noEvidence(e);
    }
    tenure.session().sync();
    Set<Long> listed =
        SharedParts.list(tenure).all().stream()
            .map(ListedPart::manifest)
            .collect(Collectors.toSet());
    for (ListedPart part : copied.all()) {
      if (part.state() != ListedPart.State.RETIRED
          && !listed.contains(part.manifest())
          && store.exists(keys.key(part.manifest()))) {
        return ListCopies.newest(store, keys).equals(newest)
            ? Optional.of(part.part())
            : Optional.empty();
      }
    }
    return Optional.empty();
  }

  /** A part among some orphans whose block number ZooKeeper has never given out. */
  static Optional<PartName> amongOrphans(
      Tenure tenure, ObjectStore store, ObjectKeys keys, LongPredicate orphan) throws IOException {
    List<ObjectStore.Listed> orphans = new ArrayList<>();
    store.list(
        keys.location(),
        object -> {
          if (object.sizeBytes() > 0 && keys.id(object.key()).stream().anyMatch(orphan)) {
            orphans.add(object);
          }
        });
    List<PartName> parts =
        ParallelRequests.map(store, orphans, object -> partOf(store, object)).stream()
            .flatMap(Optional::stream)
            .toList();
    for (PartName part : parts) {
      if (NewerParts.isUnused(tenure, part.partition(), part.maxBlock())) {
        tenure.forgotten().refresh(); // FORGET PARTITION may have deleted the counter just now
        if (part.maxBlock() > tenure.forgotten().last(part.partition())) {
          return Optional.of(part);
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<PartName> partOf(ObjectStore store, ObjectStore.Listed object)
      throws IOException {
    try {
      return Manifest.identify(store, object.key(), object.sizeBytes())
          .flatMap(Manifest.Noted::note)
          .map(Manifest.Note::part);
    } catch (EngineException e) {
      return noEvidence(e);
    }
  }

  /** Throws unless the object is damaged or gone. */
  private static Optional<PartName> noEvidence(EngineException failure) {
    if (failure.code().kind() != ErrorCode.Kind.CORRUPTION && !MissingObject.caused(failure)) {
      throw failure;
    }

    return Optional.empty();
  }
}
